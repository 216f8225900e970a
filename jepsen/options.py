"""The command line of the harness, and what it needs of the machine."""
import argparse
import importlib.util
import os
import random
import re
import shlex
import shutil
import subprocess
import time

from jepsen.clients import WORKLOADS
from jepsen.lab.base import find_faketime
from jepsen.lab.layouts import LAYOUTS
from jepsen.nemesis import namespaces
from jepsen.nemesis.schedule import ALL, NEMESES, NOT_OVER_SSH, OF_AGENTS, OF_CLUSTERS, OF_SITES, SOAK
from jepsen.stage.scene import FLAVOURS, Failure, binary
from jepsen.stage.system import install_command

TIME_MAX_S, CYCLES_MAX = 6 * 3600, 2000  # Binary logs and the history are kept in memory.
PACKAGES = {"ip": "iproute2", "tc": "iproute2", "nft": "nftables", "mount": "mount"}
MARIADB_PACKAGES = {"mariadbd": "mariadb-server-core", "my_print_defaults": "mariadb-client-core"}


def _seconds(text: str) -> int:
    match = re.fullmatch(r"([0-9]{1,9})([smh])", text)
    seconds = int(match[1]) * {"s": 1, "m": 60, "h": 3600}[match[2]] if match else 0
    if not 0 < seconds <= TIME_MAX_S:
        raise argparse.ArgumentTypeError(f"'{text}' is no time from 1s to {TIME_MAX_S // 3600}h, such as 90s or 10m")
    return seconds


def _cycles(text: str) -> int:
    if not re.fullmatch("[0-9]{1,9}", text) or not 0 < int(text) <= CYCLES_MAX:
        raise argparse.ArgumentTypeError(f"'{text}' is no number from 1 to {CYCLES_MAX}")
    return int(text)


def _nemeses(text: str) -> list[str]:
    names = [name.strip() for name in text.split(",")]
    for name in names:
        if name not in ALL:
            raise argparse.ArgumentTypeError(f"there is no fault '{name}'; choose from {','.join(ALL)}")
    return [name for name in ALL if name in names]  # Their order must not change the schedule.


def _parser() -> argparse.ArgumentParser:
    p = argparse.ArgumentParser(
        prog="regent-jepsen", allow_abbrev=False,
        description="Starts a cluster of its own with three managers, or takes one on marked hosts; hits it with "
                    "faults while clients write, checks what the clients saw, and writes a report.",
        epilog="exit codes: 0 passed; 1 a promise was broken; 2 no verdict, or a wrong command line; 3 safe and "
               "repaired, but slower than the budget")
    place = p.add_mutually_exclusive_group(required=True)
    place.add_argument("--local", choices=FLAVOURS, help="run in network namespaces on this machine")
    place.add_argument("--hosts", action="store_true", help="run on whole hosts with systemd, in containers")
    place.add_argument("--cluster", metavar="FILE", help="run over SSH on a cluster of yours whose hosts all have a "
                       "marker; FILE has the keys cluster, hosts and ssh")
    place.add_argument("--check", metavar="DIR", help="judge an earlier run again")
    p.add_argument("--layout", choices=list(LAYOUTS), default="single", help="with --local: one cluster (the default); "
                   f"a ring of three, which adds the faults {', '.join(OF_CLUSTERS)}; or a primary and a standby site, "
                   f"which also adds {', '.join(OF_SITES)}")
    p.add_argument("--workload", choices=list(WORKLOADS), default="append",
                   help="default: append; awkward gives each server an agent")
    p.add_argument("--nemesis", type=_nemeses, metavar="FAULT,...", help=f"of {', '.join(NEMESES)}; the last needs "
                   f"--hosts. Default: all but {', '.join(OF_AGENTS)}, which give each server an agent; "
                   f"with --cluster all but {', '.join(NOT_OVER_SSH)}")
    length = p.add_mutually_exclusive_group()
    length.add_argument("--time", type=_seconds, default="10m", help="how long faults begin; default: 10m")
    length.add_argument("--cycles", type=_cycles, metavar="N", help="a soak: N single faults, even over the roles")
    p.add_argument("--seed", type=int, default=random.randrange(1 << 31), metavar="N", help="repeats a schedule")
    p.add_argument("--durability", choices=["lossless", "prefer-lossless"], help="default: lossless")
    p.add_argument("--mutant", metavar="NAME", help="take a rule out of the managers; needs a build with mutants")
    p.add_argument("--out", metavar="DIR", default=time.strftime("regent-jepsen-%Y%m%d-%H%M%S"),
                   help="a new directory for report, history and logs; default: regent-jepsen-DATE-TIME")
    return p


def _fit_cluster(parser: argparse.ArgumentParser, o: argparse.Namespace) -> None:
    if o.durability is not None or o.mutant is not None:
        parser.error(f"--{'durability' if o.durability else 'mutant'} is not for --cluster, which takes the cluster "
                     "as it is")
    if o.workload == "awkward":
        parser.error("the workload awkward is not for --cluster: its servers need rebuilds; use --hosts for it")
    for name in o.nemesis or ():
        if name in NOT_OVER_SSH:
            parser.error(f"the fault {name} is not for --cluster: {NOT_OVER_SSH[name]}; use --hosts for it")
    o.nemesis = o.nemesis or [name for name in (SOAK if o.cycles else NEMESES) if name not in NOT_OVER_SSH]


def _fit_layout(parser: argparse.ArgumentParser, o: argparse.Namespace) -> list[str]:
    """Returns the faults that it adds."""
    added = {"ring": [*OF_CLUSTERS], "standby": [*OF_CLUSTERS, *OF_SITES]}.get(o.layout, [])
    for name in o.nemesis or ():
        if name not in (*NEMESES, *added) or (added and name in OF_AGENTS):
            parser.error(f"the fault {name} is not for --layout {o.layout}")
    if added and not o.local:
        parser.error(f"--layout {o.layout} needs --local")
    if added and o.workload != "append":
        parser.error(f"--layout {o.layout} has only the workload append")
    return added


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = _parser()
    o = parser.parse_args(arguments)
    known = [*NEMESES, *_fit_layout(parser, o)]
    if o.cluster is not None:
        _fit_cluster(parser, o)
    o.durability = o.durability or "lossless"
    possible = [name for name in known if (o.hosts if name == "power" else not o.cycles or name in SOAK)]
    o.nemesis = o.nemesis or [name for name in possible if name not in OF_AGENTS]
    for name in o.nemesis:
        if name not in possible:
            parser.error("the fault power needs --hosts" if name == "power" else
                         f"the fault {name} is not for --cycles; choose from {','.join(possible)}")
    return o


def may_damage(o: argparse.Namespace) -> bool:
    """Whether a crash can leave a server that only a rebuild brings back."""
    return o.workload == "awkward" or "relax" in o.nemesis


def has_agents(o: argparse.Namespace) -> bool:
    return may_damage(o) or bool(set(o.nemesis) & set(OF_AGENTS))


def repeat(o: argparse.Namespace) -> str:
    """The command with the same schedule."""
    place = "--hosts" if o.hosts else f"--local {o.local}" if o.local else f"--cluster {shlex.quote(o.cluster)}"
    place += "" if o.layout == "single" else f" --layout {o.layout}"
    durability = "" if o.cluster else f" --durability {o.durability}"
    return (f"regent-jepsen {place} --workload {o.workload}{durability} --nemesis {','.join(o.nemesis)} "
            + (f"--cycles {o.cycles}" if o.cycles else f"--time {o.time}s")
            + f" --seed {o.seed}" + (f" --mutant {o.mutant}" if o.mutant else ""))


def check_machine(o: argparse.Namespace) -> None:
    if os.geteuid() != 0:
        raise Failure("only root can make the namespaces and disks of a run: use sudo")
    programs = PACKAGES | (MARIADB_PACKAGES if o.local == "mariadb" else {})
    missing = {package for program, package in programs.items() if not shutil.which(program)}
    if o.local and "clock" in o.nemesis and not find_faketime():
        missing.add("libfaketime")
    may_copy = may_damage(o) or "agent" in o.nemesis or "rebuild" in o.nemesis
    if o.local == "mariadb" and may_copy and not shutil.which("mariadb-backup"):
        missing.add("mariadb-backup")
    if o.local == "mysql" and importlib.util.find_spec("cryptography") is None:
        missing.add("python3-cryptography")
    if missing:
        raise Failure(f"programs are missing: {install_command(*sorted(missing))}")
    if reason := namespaces.missing():
        raise Failure(reason)
    regentd = binary("regentd")
    if o.mutant is not None:
        said = subprocess.run([regentd, "--version"], env={"REGENT_MUTANT": o.mutant}, capture_output=True, text=True)
        if "runs as mutant" not in said.stderr:
            raise Failure(said.stderr.strip() or f"{regentd} has no mutants: use `make jepsen-mutant` in the sources")
