"""What an operator does to a cluster at work."""
import time

from jepsen import rebuilds
from jepsen.nemesis.target import Act, Hit, Target
from jepsen.stage.managers import LAGS, SWITCHOVER_TRIES, TOO_SLOW
from jepsen.stage.scene import Failure

COMMAND_S = 90  # Longer than `regent` waits itself.
RETRY_S = 5


def order(t: Target, *arguments: str) -> None:
    code, out, err = t.lab.regent(*arguments, seconds=COMMAND_S)
    if code != 0:
        raise Failure(f"regent {' '.join(arguments)} ended with {code}, although no fault was active: {out}{err}")


def order_switchover(t: Target, *arguments: str) -> None:
    """Regent undoes one whose servers get no processor. Several clusters have no budgets, so there it is repeated."""
    for _ in range(0 if t.lab.layout == "single" else SWITCHOVER_TRIES - 1):
        try:
            return order(t, *arguments)
        except Failure as failure:
            if TOO_SLOW not in str(failure) and LAGS not in str(failure):
                raise
        time.sleep(RETRY_S)
    order(t, *arguments)


def switch_over(t: Target) -> Act:
    order_switchover(t, "switchover", t.cluster, "--to", t.host.name, "--yes")
    yield Hit(f"switchover to {t}", "switchover", 0)


def rebuild(t: Target) -> Act:
    if failure := rebuilds.rebuild(t.lab, t.host.name, t.cast["master"].name):
        raise Failure(f"the rebuild of {t} failed, although no fault was active: {failure}")
    yield Hit(f"{t} is rebuilt", t.effect("other", "other"), 0)


def transfer(t: Target) -> Act:
    order(t, "member", "transfer", t.cast["manager"].name)
    yield Hit(f"{t.cast['leader'].name} hands the leadership to {t.cast['manager'].name}", "none", 0)


def demote(t: Target) -> Act:
    order(t, "member", "demote", t.host.name)
    yield Hit(f"{t} becomes a standby, then a voter again", "none", t.dice.uniform(1, 2))
    order(t, "member", "promote", t.host.name)


def replace(t: Target) -> Act:
    order(t, "member", "remove", t.host.name)
    yield Hit(f"{t} is removed, and joins with an empty disk", "none", t.dice.uniform(0.2, 0.8), may_end_manager=True)
    t.lab.join_anew(t.host.name)
