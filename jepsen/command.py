"""regent-jepsen: makes a run, stores it in a directory, and judges that directory."""
import argparse
import contextlib
import datetime
import itertools
import json
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from typing import Iterator

import pymysql

from jepsen import history, options, summary
from jepsen.check import judge
from jepsen.clients import WORKLOADS
from jepsen.clients.applications import Applications
from jepsen.lab import base, remote_file
from jepsen.lab.hosts import HostsLab
from jepsen.lab.layouts import LAYOUTS
from jepsen.lab.remote import RemoteLab
from jepsen.nemesis import schedule
from jepsen.output import say
from jepsen.record import Op, Run
from jepsen.report import render
from jepsen.runner import Runner
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers
from jepsen.stage.system import install_command

EXIT_CODES = {"passed": 0, "failed": 1, "unknown": 2, "slow": 3}
ENDINGS = (Failure, Interrupted, OSError, subprocess.SubprocessError, pymysql.MySQLError)


def _rounds(o: argparse.Namespace, runner: Runner) -> Iterator[list[schedule.Draw]]:
    is_enough = threading.Event()

    def end_soon(*_: object) -> None:
        is_enough.set()
        install_signal_handlers()
        say("\nThe run ends after this round. Press Ctrl-C again to end it now, without a verdict.", is_error=True)
        runner.run["command"] += f"  # ended by Ctrl-C after {runner.now_s():.0f} s"

    signal.signal(signal.SIGINT, end_soon)
    rounds = (schedule.soak if o.cycles else schedule.mixed)(o.seed, o.nemesis)
    end_s = runner.now_s() + o.time
    for draws in itertools.islice(rounds, o.cycles):
        yield draws
        if is_enough.is_set() or (not o.cycles and runner.now_s() >= end_s):
            return


def _save_state(lab: base.Lab, path: Path) -> None:
    with path.open("w") as f, contextlib.suppress(subprocess.TimeoutExpired, Failure):
        for command in (["status"], *(["explain", name] for name in lab.clusters), ["ring", "status"],
                        ["member", "list"], ["events", "--verbose"]):
            print("$ regent", *command, "\n" + "".join(lab.regent(*command, seconds=5)[1:]), file=f)


def _play(o: argparse.Namespace, lab: base.Lab, out: Path) -> None:
    workload = WORKLOADS[o.workload](o.seed, lab.scene.flavour)
    lab.prepare_master(*workload.schema(lab.account))
    run = Run(command=options.repeat(o), started=datetime.datetime.now().astimezone().isoformat(timespec="seconds"),
              flavour=lab.scene.flavour, versions=lab.versions, workload=o.workload, durability=lab.durability,
              seed=o.seed, timeout_ms=lab.timeout_ms, write_timeout_ms=lab.write_timeout_ms,
              judges_speed=not o.cycles and lab.layout == "single", ended_ns=0, servers=list(lab.servers),
              layout=lab.layout, clusters=lab.clusters, faults=[], events=[],
              shape_trouble=[], comparisons=[], rebuilds=[], crashes=[], aborted="")
    log = history.History(str(out / "history.edn"))
    clients = Applications(lab, workload, log)
    runner = Runner(lab, run, log, clients, answers_quarantine=options.may_damage(o),
                    compares_rounds=options.may_damage(o) or "rebuild" in o.nemesis or lab.layout != "single")
    try:
        runner.play(_rounds(o, runner))
    except ENDINGS as e:
        run["aborted"] = str(e)
    finally:
        clients.stop()
    try:
        runner.collect()
    except Failure as e:  # A host that is out of reach must not cost the record.
        run["aborted"] = run["aborted"] or str(e)
    run["ended_ns"] = log.now_ns()
    log.close()
    (out / "run.json").write_text(json.dumps(run, indent=1) + "\n")
    _save_state(lab, out / "log" / "regent.txt")


def _own_lab(o: argparse.Namespace, scene: Scene) -> base.Lab:
    settings = scene, o.durability, o.mutant, "clock" in o.nemesis, options.has_agents(o)
    lab = HostsLab(*settings) if o.hosts else LAYOUTS[o.layout](*settings)
    servers_n = len(base.SERVERS) if o.hosts else sum(map(len, lab.clusters.values()))
    say(f"seed {o.seed}: {servers_n} servers and {len(base.MANAGERS)} managers start in {scene.dir}")
    return lab


def _remote_lab(o: argparse.Namespace, scene: Scene) -> base.Lab:
    file = remote_file.read(o.cluster)
    if not shutil.which(file.ssh[0]):
        raise Failure(f"there is no program {file.ssh[0]}: {install_command('openssh-client')}, "
                      f"or change 'ssh' in {file.path}")
    lab = RemoteLab(scene, file)
    say(f"seed {o.seed}: all hosts of {file.cluster} are marked; servers {', '.join(lab.servers)}; managers "
        f"{', '.join(lab.managers)}\nNOT tested over SSH: {', '.join(schedule.NOT_OVER_SSH)}")
    return lab


def _make_run(o: argparse.Namespace, out: Path) -> None:
    if o.cluster is None:
        options.check_machine(o)
    if out.exists() and any(out.iterdir()):
        raise Failure(f"{out} is not empty: name a new directory with --out")
    with Scene("jepsen", flavour=o.local or "mariadb") as scene:
        lab = _own_lab(o, scene) if o.cluster is None else _remote_lab(o, scene)
        (out / "log").mkdir(parents=True)  # Only now: the same command works again after a refusal.
        try:
            lab.start()
            _play(o, lab, out)
        finally:
            lab.save_logs(str(out / "log"))


def _read_run(path: Path) -> Run:
    try:
        run = json.loads(path.read_text())
    except (FileNotFoundError, NotADirectoryError):
        raise Failure(f"{path.parent} is not the directory of a finished run: it has no {path.name}") from None
    except ValueError as e:
        raise Failure(f"{path} is not JSON: {e}") from None
    for key in sorted(Run.__required_keys__):
        if not isinstance(run, dict) or key not in run:
            raise Failure(f"{path} is not the record of a run: it lacks '{key}'")
    return run


def _is_same_run(run: Run, ops: list[Op]) -> bool:
    begun_n = sum(op.process == "nemesis" and op.f.startswith("start-") for op in ops)
    is_bank = any(op.f == "transfer" for op in ops)
    is_in_time = not ops or ops[-1].time_ns <= run["ended_ns"]
    return is_in_time and begun_n == len(run["faults"]) and (run["workload"] == "bank" or not is_bank)


def _judge_run(out: Path, is_soak: bool) -> int:
    run = _read_run(out / "run.json")
    try:
        ops = history.read(out / "history.edn")
        if not _is_same_run(run, ops):
            raise Failure(f"history.edn and run.json in {out} are not of the same run, or one of them is cut")
        results = judge(run, ops)
        page = render(run, ops, results)
    except (ValueError, TypeError, KeyError) as e:
        raise Failure(f"the files in {out} cannot be judged: {e}") from None
    report = str(out / "report.html")
    try:
        (out / "results.json").write_text(json.dumps(results, indent=1) + "\n")
        Path(report).write_text(page, encoding="utf-8")
    except OSError as e:
        report = f"not written to {out}: {e.strerror}"
    summary.show(run, results, report, is_soak)
    return EXIT_CODES[results["verdict"]]


def main() -> int:
    o = options.parse(sys.argv[1:])
    install_signal_handlers()
    out = Path(o.out if o.check is None else o.check).absolute()
    try:
        if o.check is None:
            _make_run(o, out)
        return _judge_run(out, bool(o.cycles))
    except ENDINGS as e:
        say(f"regent-jepsen: {e}", is_error=True)
        return EXIT_CODES["unknown"]
