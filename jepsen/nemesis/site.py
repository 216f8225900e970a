"""An operator makes the standby site the primary. The target is the master of the old primary site."""
import contextlib
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from jepsen import shape
from jepsen.clients.workload import TABLES
from jepsen.nemesis import cluster, operator
from jepsen.nemesis.target import Act, Hit, Target
from jepsen.record import SiteMove
from jepsen.stage.scene import Failure

LISTS_MAX = 100  # Of each table; the clients use far fewer during one fault.
CATCH_UP_S = 60
SETTLE_S = 3  # For the head to execute what it has received, and for the managers to miss a site.


def _standby(t: Target) -> str:
    return next(name for name in t.lab.clusters if name != t.cluster)


def switch_over(t: Target) -> Act:
    to = _standby(t)
    yield Hit(f"site switchover from {t.cluster} to {to}", "other", 0, move=SiteMove(old=t.cluster, new=to))
    operator.order_switchover(t, "site", "switchover", "--to", to, "--yes")


def switch_over_and_kill(t: Target) -> Act:
    """It may end either way, so the exit code says nothing."""
    to = _standby(t)
    victim = t.dice.choice([t.host, t.masters[to], t.cast["leader"]])
    with ThreadPoolExecutor() as pool:
        command = pool.submit(t.lab.regent, "site", "switchover", "--to", to, "--yes", seconds=operator.COMMAND_S)
        time.sleep(t.dice.uniform(0.05, 0.6))
        victim.signal(signal.SIGKILL)
        yield Hit(f"site switchover from {t.cluster} to {to}, and {victim.name} is killed", "other", SETTLE_S,
                  move=SiteMove(old=t.cluster, new=to))
        command.result()


def _newest_lists(t: Target, server: str) -> dict[str, str]:
    selects = (f"SELECT k, v FROM {t.lab.account.database}.{table} ORDER BY k DESC LIMIT {LISTS_MAX}"
               for table in TABLES)
    return {str(row["k"]): row["v"] for select in selects for row in t.lab.sql(server, select)}


def _fail_over(t: Target, is_down: bool) -> Act:
    """The channel is cut first, so that there are unsent writes to undo. The head has all from before the fault."""
    to = _standby(t)
    head, move = t.masters[to].name, SiteMove(old=t.cluster, new=to)
    try:
        shape.check_arrival(t.lab, t.host.name, [head], CATCH_UP_S)
    except shape.Trouble as trouble:
        raise Failure(f"{trouble}, although no fault was active") from None
    text = f"{t.cluster} is cut off from {to}{' and killed' if is_down else ''}; site failover to {to}"
    for hit in cluster.cut_channels(t, Hit(text, "other", t.dice.uniform(0, 2), move=move)):
        yield hit
        with cluster.down(t) if is_down else contextlib.nullcontext():
            time.sleep(SETTLE_S)
            move["received"] = _newest_lists(t, head)
            operator.order(t, "site", "failover", "--to", to, "--yes", *(["--primary-is-down"] if is_down else []))
            time.sleep(t.dice.uniform(0, 5))


def fail_over_dead(t: Target) -> Act:
    return _fail_over(t, is_down=True)


def fail_over_alive(t: Target) -> Act:
    """The old primary takes writes until Regent fences it."""
    return _fail_over(t, is_down=False)
