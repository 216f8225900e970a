"""Orders the rebuilds that an operator would order."""
import contextlib
import json
import subprocess
import time
from typing import Any, Iterator

import pymysql

from jepsen import shape
from jepsen.lab.base import Lab
from jepsen.stage.servers import DIALECTS

COMMAND_S = 120
PATIENCE_S = 10  # Regent has this time to take a server back, or to begin a rebuild by itself.


def _cluster(lab: Lab) -> Any:
    return json.loads(shape.ask(lab, "status"))["clusters"][0]


def _command(lab: Lab, server: str) -> str:
    try:
        code, out, err = lab.regent("server", "rebuild", lab.cluster_name, server, seconds=COMMAND_S)
    except subprocess.TimeoutExpired:
        return f"it has not ended within {COMMAND_S} s"
    return f"exit code {code}: {' '.join((out + err).split())}" if code else ""


@contextlib.contextmanager
def _as_innodb(lab: Lab, master: str, tables: list[str], donors: list[str]) -> Iterator[None]:
    dialect = DIALECTS[lab.scene.flavour]
    lab.sql(master, *(f"ALTER TABLE {table} ENGINE=InnoDB" for table in tables))
    position = lab.sql(master, f"SELECT {dialect.POSITION} AS position")[0]["position"]
    for donor in donors:
        with contextlib.suppress(pymysql.MySQLError):  # It may wait for a rebuild itself.
            lab.sql(donor, f"SELECT {dialect.WAIT_FOR_POSITION}('{position}', 3)")
    yield
    lab.sql(master, *(f"ALTER TABLE {table} ENGINE=MyISAM" for table in tables))


def rebuild(lab: Lab, server: str, master: str) -> str:
    """Waits for the end. Returns why it failed; empty when it did not.

    CLONE cannot copy MyISAM, and a dump cannot copy FLOAT. So tables that a refusal names are InnoDB for a second try.
    The first try is made all the same: if Regent does not refuse it, the comparison finds those tables empty."""
    failure = _command(lab, server)
    if not failure or lab.scene.flavour != "mysql":
        return failure
    rows = lab.sql(master, "SELECT CONCAT(table_schema, '.', table_name) AS name FROM information_schema.tables "
                           f"WHERE table_schema = '{lab.account.database}' AND engine = 'MyISAM'")
    named = [row["name"] for row in rows if row["name"] in failure]
    if not named:
        return failure
    with _as_innodb(lab, master, named, [name for name in lab.servers if name not in (master, server)]):
        return _command(lab, server)


def _is_busy(server: dict[str, Any]) -> bool:
    return (server.get("job") or {}).get("state") == "running"


def _needs_rebuild(server: dict[str, Any]) -> bool:
    return server["state"] == "quarantined" or server["differs"] or "regent server rebuild" in (server["reason"] or "")


class Caretaker:
    """Rebuilds a server that Regent keeps out: Regent does that by itself only once in 24 hours. One for each round."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        self.spent_s = 0.0  # On rebuilds that succeeded.
        self._since_s: dict[str, float] = {}
        self._rebuilt: set[str] = set()  # One that is kept out again is a fault of Regent, and stays so.

    def _replace_master(self, cluster: dict[str, Any]) -> tuple[str, str] | None:
        """A master cannot be rebuilt, and its crash may have taken rows of MyISAM that the replicas have."""
        sound = [s["name"] for s in cluster["servers"] if s["health"] == "ok" and not s["doubt"]]
        if cluster["plan"] or not sound:
            return None
        words = ("switchover", self._lab.cluster_name, "--to", sound[0], "--yes")
        code = self._lab.regent(*words, seconds=COMMAND_S)[0]
        return None if code else (cluster["master"], f"its data differs, so {sound[0]} has become the master first")

    def tend(self) -> tuple[str, str] | None:
        """If it has ordered a rebuild: the server, and why, with what came of it. Raises shape.Trouble."""
        cluster, now_s = _cluster(self._lab), time.monotonic()
        if any(s["differs"] for s in cluster["servers"] if s["name"] == cluster["master"]):
            return self._replace_master(cluster)
        waiting = {s["name"]: s for s in cluster["servers"] if _needs_rebuild(s) and not _is_busy(s)
                   and s["name"] != cluster["master"] and s["name"] not in self._rebuilt}
        self._since_s = {name: self._since_s.get(name, now_s) for name in waiting}
        name = next((name for name, since_s in self._since_s.items() if now_s - since_s >= PATIENCE_S), None)
        if name is None or cluster["plan"] or any(map(_is_busy, cluster["servers"])):
            return None
        del self._since_s[name]
        try:
            failure = rebuild(self._lab, name, cluster["master"])
        except pymysql.MySQLError as e:
            failure = f"the master {cluster['master']} answers: {e}"
        if not failure:
            self._rebuilt.add(name)
            self.spent_s += time.monotonic() - now_s
        return name, (waiting[name]["reason"] or "") + (f"; the rebuild FAILED: {failure}" if failure else "")
