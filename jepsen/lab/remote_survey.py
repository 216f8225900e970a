"""What is on the hosts of `--cluster`, and whether a run may begin there. It only reads."""
import collections
import ipaddress
import json
import shlex
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from jepsen.lab.remote_faults import Place
from jepsen.lab.remote_file import ClusterFile
from jepsen.lab.remote_ssh import Machine, Unmarked, how_to_mark
from jepsen.stage.scene import FLAVOURS, Failure

LOOK = Path(__file__).with_name("remote_look.sh").read_text()


class Seen(NamedTuple):
    caller: str  # Our address, as the host sees it.
    time_s: int  # On its clock.
    has_manager: bool
    addresses: frozenset[str]


def _look(machine: Machine) -> Seen | Failure:
    try:
        caller, time_s, manager, devices = machine.run("take part in a run", LOOK).split("\n", 3)
    except Failure as e:
        return e
    addresses = {a["local"] for device in json.loads(devices) for a in device.get("addr_info", []) if "local" in a}
    return Seen(caller, int(time_s), manager == "manager", frozenset(addresses))


def look_at_all(file: ClusterFile, machines: list[Machine]) -> dict[Machine, Seen]:
    """Names all hosts that are in the way at once."""
    with ThreadPoolExecutor(len(machines)) as pool:
        found = dict(zip(machines, pool.map(_look, machines)))
    troubles = [str(e) for e in found.values() if isinstance(e, Failure) and not isinstance(e, Unmarked)]
    if unmarked := [machine.name for machine, e in found.items() if isinstance(e, Unmarked)]:
        troubles.append(f"There is no marker for {file.cluster} on {', '.join(unmarked)}. {how_to_mark(file.cluster)}")
    if troubles:
        raise Failure("no run, and nothing was changed.\n" + "\n".join(troubles))
    seen = {machine: one for machine, one in found.items() if isinstance(one, Seen)}
    # An address that several hosts have, such as that of a bridge for containers, leads to none of them.
    counts = collections.Counter(address for one in seen.values() for address in one.addresses)
    seen = {machine: one._replace(addresses=frozenset(a for a in one.addresses if counts[a] == 1))
            for machine, one in seen.items()}
    for machine, one in seen.items():
        if not one.addresses:
            raise Failure(f"{machine.name} has no address of its own: is that host twice in {file.path}?")
        if any(other.caller in one.addresses for other in seen.values()):
            raise Failure(f"SSH comes from {machine.name}, so a partition would cut the harness off: run it on a "
                          "machine outside the cluster, and use no host of the cluster as a jump host")
    return seen


def _resolve(machine: Machine, name: str) -> list[str]:
    try:
        return [str(ipaddress.ip_address(name))]
    except ValueError:
        return [line.split()[0] for line in machine.attempt(f"getent ahosts {shlex.quote(name)}").output.splitlines()]


def _find_place(file: ClusterFile, seen: dict[Machine, Seen], kind: str, entry: dict[str, Any]) -> Place:
    called, _, port = entry["address"].rpartition(":")
    called = called.strip("[]")
    for asked in seen:  # The name may be known on the hosts only, and lead to the loopback on its own.
        for address in _resolve(asked, called):
            for machine, one in seen.items():
                if address in one.addresses:
                    return Place(machine, one.addresses, called, address, int(port))
    raise Failure(f"the {kind} {entry['name']} at {entry['address']} is on none of the hosts in {file.path}: add its "
                  "host there; it needs the marker too")


def find_places(file: ClusterFile, seen: dict[Machine, Seen], kind: str,
                entries: list[dict[str, Any]]) -> dict[str, Place]:
    """Of the servers, or of the managers."""
    places = {entry["name"]: _find_place(file, seen, kind, entry) for entry in entries}
    for machine in seen:
        if len(names := [name for name, place in places.items() if place.machine is machine]) > 1:
            raise Failure(f"{machine.name} has the {kind}s {' and '.join(names)}: a run needs a host for each")
    return places


def check_status(name: str, status: dict[str, Any]) -> None:
    names = [cluster["name"] for cluster in status["clusters"]]
    if name not in names:
        raise Failure(f"the managers have no cluster {name}; they have: {', '.join(names) or 'none'}")
    if names != [name]:
        raise Failure(f"the managers also manage {', '.join(n for n in names if n != name)}, which would suffer from "
                      f"their faults: a run needs managers that have only {name}")
    cluster = status["clusters"][0]
    if cluster["paused"] or cluster["maintenance"] or cluster["brakes"]:
        raise Failure(f"{name} is paused, in maintenance or braked: see `regent status`, and end that first")
    for server in cluster["servers"]:
        if not (server.get("agent") or {}).get("unit"):
            raise Failure(f"{server['name']} has no agent that starts it by systemd, and a killed server needs one: "
                          "see `regent agent list`")


def check_declaration(declared: dict[str, Any], members: list[dict[str, Any]]) -> None:
    """The checks know one shape, and each role must have a victim."""
    roles = [server["role"] for server in declared["servers"]]
    needs = {
        f"the flavour {' or '.join(FLAVOURS)}": declared["flavour"] in FLAVOURS,
        "a master, a backup and a replica": {"master", "backup", "replica"} <= set(roles),
        "the durability lossless or prefer-lossless": declared["durability"] in ("lossless", "prefer-lossless"),
        "ackers: 1": declared["ackers"] == 1,
        "replicas_from: master": declared["replicas_from"] == "master",
        "servers without a power device, as no host can switch itself on again":
            not any(server.get("device") for server in declared["servers"]),
        "three or more managers that all vote": len(members) >= 3 and all(m["role"] == "voter" for m in members),
    }
    if lacking := [need for need, is_met in needs.items() if not is_met]:
        raise Failure(f"no run on {declared['cluster']}: it needs {'; '.join(lacking)}")


def clock_ahead_s(machine: Machine) -> float:
    """Only what the time for the question cannot explain."""
    asked_s = time.time()
    there_s = float(machine.run("tell its time", "date +%s.%N"))
    return there_s - min(max(there_s, asked_s), time.time())
