"""Writes that are quick on the master and slow on chosen replicas. They wait there, and need no processor."""
import contextlib
import itertools
import threading
import time

import pymysql

TABLE = "slow.t"


class SlowLoad:
    """Commits about 'per_s' rows a second, until stop() or the end of the master. Each takes 'cost_s' on 'replicas'."""

    def __init__(self, cluster, replicas, cost_s, per_s=100):
        self.master = cluster.master
        self.master.sql("CREATE DATABASE slow", f"CREATE TABLE {TABLE} (id INT PRIMARY KEY, slept INT)")
        cluster.wait_caught_up(self.master, cluster.servers[1:])
        self.sleep = f"SLEEP(IF(@@global.port IN ({', '.join(str(r.port) for r in replicas)}), {cost_s}, 0))"
        self.period_s = 1 / per_s
        self.acknowledged_n = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._write, daemon=True)

    def _write(self):
        with contextlib.suppress(pymysql.OperationalError), self.master.connect(timeout=60) as session:
            cursor, began = session.cursor(), time.monotonic()
            cursor.execute("SET SESSION binlog_format = STATEMENT")
            for key in itertools.count(1):
                cursor.execute(f"INSERT INTO {TABLE} VALUES ({key}, {self.sleep})")
                self.acknowledged_n = key
                if self.ended.wait(began + key * self.period_s - time.monotonic()):
                    return

    def start(self):
        self.thread.start()

    def stop(self):
        self.ended.set()
        self.thread.join()

    def count_missing(self, server):
        return self.acknowledged_n - server.value(f"(SELECT COUNT(*) FROM {TABLE} WHERE id <= {self.acknowledged_n})")
