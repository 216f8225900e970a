"""Checks that cluster and managers are whole: by Regent's status, and by what the servers say themselves."""
import json
import subprocess
import time
from typing import Any, Iterable, NamedTuple

import pymysql

from jepsen.lab.base import Lab
from jepsen.stage.servers import DIALECTS, with_old_columns

CONTACT_MS = 500  # A leader hears of its followers more often.


class Shape(NamedTuple):
    roles: dict[str, dict[str, list[str]]]  # For each cluster, the hosts of each role.
    writable: list[str]  # All clusters but the standby sites.

    def master(self, cluster: str) -> str:
        return self.roles[cluster]["master"][0]


class Trouble(Exception):
    """The first difference from the declared shape."""


def ask(lab: Lab, *command: str) -> str:
    try:
        code, out, err = lab.regent("--json", *command, seconds=3)
    except subprocess.TimeoutExpired:
        raise Trouble(f"regent {command[0]} gets no answer") from None
    if code != 0:
        raise Trouble(f"regent {command[0]} ends with {code}: {err.strip()}")
    return out


def _query(lab: Lab, server: str, statement: str) -> list[dict[str, Any]]:
    try:
        return lab.sql(server, statement)
    except pymysql.MySQLError as e:
        raise Trouble(f"{server} does not answer: {e}") from None


def _check_replica(lab: Lab, name: str, master: str, position: str) -> None:
    dialect = DIALECTS[lab.scene.flavour]
    channels = [(c["Master_Host"], c["Slave_IO_Running"], c["Slave_SQL_Running"])
                for c in map(with_old_columns, _query(lab, name, dialect.CHANNELS))]
    if [(lab.servers[master].is_called(source), *threads) for source, *threads in channels] != [(True, "Yes", "Yes")]:
        raise Trouble(f"{name} does not follow {master}: its source, receiver and applier are {channels}")
    row = _query(lab, name, f"SELECT @@{dialect.CLOSED} AS closed,"
                            f" {dialect.WAIT_FOR_POSITION}('{position}', 0.1) AS behind")[0]
    if not row["closed"] or row["behind"]:
        raise Trouble(f"{name} lags behind {master}" if row["closed"] else f"{name} is writable beside {master}")


def _check_servers(lab: Lab, names: list[str], master: str, is_standby: bool) -> None:
    """All others follow it, and have what it had when it was asked."""
    row = _query(lab, master, f"SELECT @@read_only AS closed, {DIALECTS[lab.scene.flavour].POSITION} AS position")[0]
    if bool(row["closed"]) != is_standby:
        raise Trouble(f"the head {master} is writable" if is_standby else f"the master {master} is read-only")
    for name in names:
        if name != master:
            _check_replica(lab, name, master, row["position"])


def _position(lab: Lab, server: str) -> str:
    return str(_query(lab, server, f"SELECT {DIALECTS[lab.scene.flavour].POSITION} AS position")[0]["position"])


def _by_domain(position: str) -> dict[str, int]:
    return {gtid.split("-")[0]: int(gtid.split("-")[2]) for gtid in position.split(",") if gtid}


def _has_logged(lab: Lab, server: str, position: str) -> bool:
    """MASTER_GTID_WAIT would not count what the server wrote itself."""
    if lab.scene.flavour == "mysql":
        return bool(_query(lab, server, f"SELECT GTID_SUBSET('{position}', @@global.gtid_executed) AS has")[0]["has"])
    logged = _by_domain(_position(lab, server))
    return all(logged.get(domain, 0) >= number for domain, number in _by_domain(position).items())


def check_arrival(lab: Lab, master: str, readers: Iterable[str], seconds: float = 1) -> None:
    """What the master has now reaches these servers of other clusters in that time."""
    position, until_s = _position(lab, master), time.monotonic() + seconds
    for name in readers:
        while not _has_logged(lab, name, position):
            if time.monotonic() > until_s:
                raise Trouble(f"{name} lags behind {master}")
            time.sleep(0.05)


def _check_channels(lab: Lab, found: Shape) -> None:
    status = json.loads(ask(lab, "ring", "status"))
    for item in (*status["clusters"], *status["channels"]):
        if item["state"] not in ("in", "ok"):
            raise Trouble(f"{item['name']} is {item['state']}: {item['problem']}")
    for cluster in found.writable:
        check_arrival(lab, found.master(cluster), (name for name in lab.servers if name not in lab.clusters[cluster]))


def _check_managers(lab: Lab, index: int) -> None:
    """Their lag says nothing: the question adds an entry to the log, and is answered as soon as a majority has it."""
    voters = [m["name"] for m in json.loads(ask(lab, "member", "list"))["members"] if m["role"] == "voter"
              and m["contact_ms"] is not None and m["contact_ms"] < CONTACT_MS and (m["match_index"] or 0) >= index]
    if sorted(voters) != sorted(lab.managers):
        raise Trouble(f"only these managers vote and keep up: {', '.join(voters)}")


def _check_members(cluster: dict[str, Any]) -> None:
    for server in cluster["servers"]:
        doubt = server.get("doubt") or {}
        if doubt.get("state") in ("crashed", "open", "counts"):
            raise Trouble(f"{server['name']} is in doubt: {doubt['text']}")
        if server["state"] != "member":
            raise Trouble(f"{server['name']} is {server['state']}: {server['reason']}")


def _check_agents(cluster: dict[str, Any]) -> None:
    for server in cluster["servers"]:
        job = server.get("job") or {}
        if not (server.get("agent") or {}).get("connected"):
            raise Trouble(f"the agent of {server['name']} does not report")
        if job.get("state") == "running" or job.get("retries"):
            raise Trouble(f"the {job['kind']} of {server['name']} has not ended: {job['text']}")


def _is_standby(cluster: dict[str, Any]) -> bool:
    return (cluster.get("site") or {}).get("role") == "standby"


def _roles_in(lab: Lab, status: dict[str, Any], cluster: dict[str, Any]) -> dict[str, list[str]]:
    names = lab.clusters[cluster["name"]]
    master, backup = cluster["master"], cluster["backup"]
    if cluster["ackers"] != [backup] or not cluster["lossless"]:
        raise Trouble(f"the backup {backup} is not the one proven acker: the ackers are {cluster['ackers']}")
    first, second, *_ = names
    if backup != (first if master == second else second):
        raise Trouble(f"{backup} still stands in as the backup of {master}")
    _check_members(cluster)
    if lab.has_agents:
        _check_agents(cluster)
    _check_servers(lab, names, master, _is_standby(cluster))
    return {"master": [master], "backup": [backup], "replica": [s for s in names if s not in (master, backup)],
            "leader": [status["leader"]], "manager": [m for m in lab.managers if m != status["leader"]]}


def find(lab: Lab) -> Shape:
    """Raises Trouble unless all are in their places."""
    status = json.loads(ask(lab, "status"))
    clusters = {cluster["name"]: cluster for cluster in status["clusters"]}
    for name, cluster in clusters.items():
        if cluster["brakes"]:
            ask(lab, "ack", name)  # Regent's only help: it stops after three failovers in 30 minutes.
    for name, cluster in clusters.items():
        if cluster["state"] != "ok" or cluster["plan"] or status["stale"]:
            raise Trouble(f"{name if len(clusters) > 1 else 'the cluster'} is {cluster['state']}: {cluster['text']}")
    found = Shape({name: _roles_in(lab, status, clusters[name]) for name in lab.clusters},
                  [name for name in lab.clusters if not _is_standby(clusters[name])])
    if lab.layout != "single":
        _check_channels(lab, found)
    _check_managers(lab, status["index"])
    return found


def find_roles(lab: Lab) -> dict[str, list[str]]:
    """The same for a single cluster."""
    return find(lab).roles[lab.cluster_name]


def check_declared(lab: Lab) -> None:
    """After the clients have stopped: the first masters and backups."""
    found = find(lab)
    for cluster, (declared, *_) in lab.clusters.items():
        if found.master(cluster) != declared:
            raise Trouble(f"the master is {found.master(cluster)}, and not {declared} as declared")
