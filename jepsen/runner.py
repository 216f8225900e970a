"""Runs the rounds of a schedule against a lab while the clients work, and fills in the record of the run.

A round: one or two faults, their end, and the wait for the declared shape. The first round that is not repaired ends
the run, because later faults would only hide its cause. So does the first after which the servers differ.
"""
import contextlib
import datetime
import json
import random
import time
from typing import Callable, Iterable

from jepsen import compare, output, shape
from jepsen.clients.applications import Applications
from jepsen.history import History
from jepsen.lab.base import Host, Lab
from jepsen.nemesis.process import CLOCK_JUMPS_S
from jepsen.nemesis.schedule import OF_SITES, Draw
from jepsen.nemesis.target import SERVER_ROLES, Act, Target
from jepsen.rebuilds import Caretaker
from jepsen.record import Comparison, Event, Fault, Rebuild, Run

REPAIR_S = 120  # MariaDB looks for free space once a minute.
QUIET_S = 1


class Runner:
    def __init__(self, lab: Lab, run: Run, history: History, clients: Applications, answers_quarantine: bool = False,
                 compares_rounds: bool = False) -> None:
        """'compares_rounds': for a run with rebuilds, each of which would wipe out a difference before the end."""
        self.lab, self.run, self.history, self.clients = lab, run, history, clients
        self._answers_quarantine, self._compares_rounds = answers_quarantine, compares_rounds
        self._caretaker = Caretaker(lab)
        self.shape = shape.Shape({}, list(lab.clusters))  # When all was last whole.
        self._wall_s = time.time() + lab.clock_ahead_s - self.now_s()  # When the history began.
        self._event_index = lab.old_index
        self._may_end: set[str] = set()

    def now_s(self) -> float:
        return self.history.now_ns() / 1e9

    def say(self, text: str) -> None:
        output.say(f"[{self.now_s():7.1f} s] {text}")

    def sleep_until(self, at_s: float) -> None:
        while (left_s := at_s - self.now_s()) > 0:
            self.lab.supervise()
            time.sleep(min(left_s, 0.05))

    def wait(self, check: Callable[[], None], seconds: float = REPAIR_S) -> str:
        """Returns the last trouble; empty when there is none. A rebuild that the harness orders stops the clock."""
        began_s = self.now_s() - self._caretaker.spent_s
        while True:
            try:
                check()
                return ""
            except shape.Trouble as trouble:
                waited_s = self.now_s() - self._caretaker.spent_s - began_s
                if waited_s > seconds:
                    return str(trouble)
            self.sleep_until(self.now_s() + min(1, 0.1 + waited_s / 20))

    def _find_roles(self) -> None:
        try:
            self.shape = shape.find(self.lab)
        except shape.Trouble:
            began_ns = self.history.now_ns()
            if not self._answers_quarantine or not (ordered := self._caretaker.tend()):
                raise
            server, text = ordered
            self.run.setdefault("rebuilds", []).append(Rebuild(time_ns=began_ns, server=server, text=text))
            self.say(f"    the harness ordered a rebuild of {server}: {text}")
            self.shape = shape.find(self.lab)

    def _have_written(self, since_ns: int) -> bool:
        return all(self.clients.of[cluster].last_ok_ns >= since_ns for cluster in self.shape.writable)

    def _wait_for_write(self, seconds: float) -> None:
        since_ns, until_s = self.history.now_ns(), self.now_s() + seconds
        while not self._have_written(since_ns) and self.now_s() < until_s:
            self.sleep_until(self.now_s() + 0.02)

    def wait_whole(self) -> str:
        since_ns = self.history.now_ns()

        def check() -> None:
            self._find_roles()
            if not self._have_written(since_ns):
                raise shape.Trouble("no write is acknowledged")

        # A fault may end with a kill. Each `regent status` would then take a processor from the outage that is timed.
        self._wait_for_write(QUIET_S)
        return self.wait(check)

    def collect(self) -> None:
        """After each round: Regent keeps only its last events."""
        self.run["crashes"] += [f"{name}: {how}" for name, how in self.lab.crashes() if name not in self._may_end]
        self._may_end.clear()
        with contextlib.suppress(shape.Trouble):
            events = [json.loads(line) for line in shape.ask(self.lab, "events", "--last", "300").splitlines()]
            for event in [e for e in events if e["index"] > self._event_index]:
                self._event_index = event["index"]
                self.run["events"].append(Event(time_ns=self._event_ns(event["time"]), kind=event["kind"],
                                                text=event["text"], cluster=event.get("cluster") or ""))

    def _event_ns(self, stamp: str) -> int:
        """The leader's clock may have jumped."""
        at_s = datetime.datetime.fromisoformat(stamp).timestamp() - self._wall_s
        return int(1e9 * min((at_s - jump_s for jump_s in (0, *CLOCK_JUMPS_S)), key=lambda s: abs(s - self.now_s())))

    def _begin(self, draw: Draw, casts: dict[str, dict[str, Host]], overlaps: bool) -> tuple[float, Fault, Act]:
        """Returns when the fault is to end, too."""
        cast = casts[random.Random(draw.seed + 2).choice(self.shape.writable if draw.nemesis in OF_SITES else [*casts])]
        masters = {cluster: hosts["master"] for cluster, hosts in casts.items()}
        began_ns, victim = self.history.now_ns(), cast[draw.role].name
        act = draw.act(Target(self.lab, draw.role, cast, random.Random(draw.seed), masters))
        hit = next(act)
        fault = Fault(number=len(self.run["faults"]) + 1, nemesis=draw.nemesis, role=draw.role, victim=victim,
                      text=hit.text, effect=hit.effect, began_ns=began_ns, ended_ns=began_ns, repaired_ns=None,
                      overlaps=overlaps, trouble="")
        if hit.move:
            fault["move"] = hit.move
        self.run["faults"].append(fault)
        self.history.nemesis(f"start-{draw.nemesis}", hit.text)
        self.say(f"fault {fault['number']}: {hit.text}")
        if hit.may_end_manager:
            self._may_end.add(victim)
        return self.now_s() + hit.lasts_s, fault, act

    def play_round(self, draws: list[Draw]) -> bool:
        """True when it was repaired."""
        self._caretaker = Caretaker(self.lab)
        dice = random.Random(draws[0].seed + 1)
        casts = {cluster: {role: (self.lab.servers if role in SERVER_ROLES else self.lab.managers)[dice.choice(names)]
                           for role, names in roles.items()} for cluster, roles in self.shape.roles.items()}
        active = []
        for draw in draws:
            self.sleep_until(self.now_s() + draw.after_s)
            active.append(self._begin(draw, casts, len(draws) > 1))
        for end_s, fault, act in sorted(active, key=lambda entry: entry[0]):
            self.sleep_until(end_s)
            next(act, None)
            fault["ended_ns"] = self.history.now_ns()
            self.history.nemesis(f"stop-{fault['nemesis']}", fault["text"])
        trouble = self.wait_whole()
        for _, fault, _ in active:
            fault["trouble"], fault["repaired_ns"] = trouble, None if trouble else self.history.now_ns()
        places = "; ".join(f"{'master' if cluster in self.shape.writable else 'head'} {roles['master'][0]}, "
                           f"backup {roles['backup'][0]}" for cluster, roles in self.shape.roles.items())
        self.say(f"    NOT repaired within {REPAIR_S} s: {trouble}" if trouble else f"    repaired: {places}")
        self.collect()
        if not trouble:
            self.lab.note_repair()
        return not trouble

    def _compare(self, began_ns: int, is_final: bool) -> None:
        self._find_roles()
        master = self.shape.master(self.shape.writable[0])
        others = [name for name in self.lab.servers if name != master]
        reading = compare.read(self.lab.sql, self.lab.account.database, master, others)
        found = reading.found
        if found:  # A transaction whose client has given up may have committed between the reads of two servers.
            shape.find(self.lab)
            found = compare.read(self.lab.sql, self.lab.account.database, master, others).found
        self.run.setdefault("comparisons", []).append(Comparison(
            began_ns=began_ns, ended_ns=self.history.now_ns(), is_final=is_final, master=master,
            tables_n=reading.tables_n, rows_n=reading.rows_n, differences=compare.differences(found)))

    def _are_equal(self, is_final: bool) -> bool:
        began_ns = self.history.now_ns()
        with self.clients.held():
            trouble = self.wait(lambda: self._compare(began_ns, is_final))
        if trouble:
            self.run["shape_trouble"].append(trouble)
            return False
        differing = sorted({d["server"] for d in self.run["comparisons"][-1]["differences"]})
        if differing:
            self.say(f"    NOT the rows of the master: {', '.join(differing)}")
        return not differing

    def _ends_well(self, draws: list[Draw]) -> bool:
        if not self.play_round(draws):
            return False
        if not self._compares_rounds:
            return True
        # An outage lasts until the first write after the repair, and the pause of the clients is none.
        self._wait_for_write(REPAIR_S)
        return self._are_equal(is_final=False)

    def _switch_back(self) -> None:
        for cluster, (declared, *_) in self.lab.clusters.items():
            if shape.find(self.lab).master(cluster) != declared:
                shape.ask(self.lab, "switchover", cluster, "--to", declared, "--yes")

    def play(self, rounds: Iterable[list[Draw]]) -> None:
        self.clients.start()
        trouble = self.wait_whole()
        is_whole = not trouble and all(map(self._ends_well, rounds))
        self.clients.stop()
        if is_whole:
            seconds = 30 * len(self.lab.clusters)
            trouble = self.wait(self._switch_back, seconds) or self.wait(lambda: shape.check_declared(self.lab), 30)
        self.run["shape_trouble"] += [trouble] if trouble else []
        if is_whole and not trouble:
            self.say("the servers are compared")
            self._are_equal(is_final=True)
        self.say("the clients read all data")
        for cluster in self.shape.writable if is_whole else self.lab.clusters:
            self.clients.of[cluster].read_all()
