"""`regent demo haproxy`: one writer knows only HAProxy, another tries all servers itself. Both meet the same faults."""
import os
import statistics
import time
from typing import Callable

from jepsen.nemesis.faults import Stage
from jepsen.stage import outage
from jepsen.stage.cluster import TABLE, Writer
from jepsen.stage.outside import Api, Haproxy
from jepsen.stage.scene import wait_for
from jepsen.stage.servers import Server

KILLS = int(os.environ.get("DEMO_KILLS") or 5)
ROWS = 50
PROXIED_TABLE = TABLE + "_proxied"


class Play:
    def __init__(self, stage: Stage, say: Callable[[str], None], example: str = "agent-check") -> None:
        self.stage, self.say = stage, say
        self.api = Api(stage.group)
        stage.set_up(durability="lossless")
        stage.cluster.master.sql(f"CREATE TABLE {PROXIED_TABLE} LIKE {TABLE}")
        self.proxy = Haproxy(self.api, stage.cluster, example)
        self.proxy.wait_up("writes", stage.cluster.master.name)
        say(f"HAProxy runs with {example}.cfg: writes at {self.proxy.address}")
        self.writers = {TABLE: Writer(stage.cluster),
                        PROXIED_TABLE: Writer(stage.cluster, "proxied", table=PROXIED_TABLE, only=self.proxy)}

    def master(self) -> Server:
        """When the cluster is whole."""
        name = self.stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "the cluster is whole",
                                             90)["master"]
        return next(s for s in self.stage.cluster.servers if s.name == name)

    def write(self) -> None:
        goals = [(writer, writer.acknowledged_n() + ROWS) for writer in self.writers.values()]
        wait_for("both writers get rows acknowledged", 60, lambda: all(w.acknowledged_n() >= n for w, n in goals))

    def measure(self, title: str, fault: Callable[[], object]) -> tuple[float, float]:
        """The outage without HAProxy, and behind it."""
        self.write()
        since_us = time.monotonic_ns() // 1000
        fault()
        self.write()
        bare, proxied = (outage.longest_gap_ms(outage.read(w.record), since_us) for w in self.writers.values())
        self.say(f"{title}: outage {bare:.0f} ms without HAProxy, {proxied:.0f} ms behind it")
        return bare, proxied

    def kill(self) -> tuple[float, float]:
        old = self.master()
        figures = self.measure(f"SIGKILL to {old.name}", old.kill)
        old.process.wait()
        old.start()
        old.wait_ready()
        self.stage.group.regent("ack", self.stage.cluster.name)
        return figures

    def freeze(self) -> None:
        old = self.master()
        self.measure(f"SIGSTOP to {old.name}", old.freeze)
        old.thaw()
        self.stage.group.regent("ack", self.stage.cluster.name)

    def switch(self, switch_over: Callable[[], None]) -> None:
        self.measure(f"switchover from {self.master().name}", switch_over)

    def finish(self) -> int:
        """Returns the number of lost rows."""
        master, secrets = self.master(), self.stage.cluster.secrets
        self.proxy.wait_up("writes", master.name)
        rows_n = lost_n = 0
        for table, writer in self.writers.items():
            writer.stop()
            rows = outage.read(writer.record)
            rows_n += len(outage.acknowledged(rows))
            lost_n += len(outage.lost(rows, master, secrets["writer"], secrets["writer_password"], table))
        self.stage.cluster.check(master)
        print(f"acknowledged: {rows_n} rows, lost: {lost_n}", flush=True)
        return lost_n


def play(stage: Stage, say: Callable[[str], None], switch_over: Callable[[], None]) -> bool:
    """Returns whether no row was lost."""
    p = Play(stage, say)
    kills = [p.kill() for _ in range(KILLS)]
    bare, proxied = (statistics.median(kill[i] for kill in kills) for i in range(2))
    p.freeze()
    p.switch(switch_over)
    print(f"killed masters: {KILLS}, outage p50: {bare:.0f} ms without HAProxy, {proxied:.0f} ms behind it"
          f" ({proxied - bare:+.0f} ms)")
    return p.finish() == 0
