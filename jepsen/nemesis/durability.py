"""Settings that an operator weakens for an import."""
import signal

from jepsen.nemesis.target import Act, Hit, Target

# Without the second, InnoDB writes its log each second, and a kill may lose nothing.
WEAK = {"innodb_flush_log_at_trx_commit": 0, "innodb_flush_log_at_timeout": 60}
BINLOG_SHARE = 0.3


def _set(t: Target, values: dict[str, int]) -> None:
    t.lab.sql(t.host.name, "SET " + ", ".join(f"GLOBAL {name}={value}" for name, value in values.items()))


def _relax(t: Target) -> tuple[str, dict[str, int]]:
    """Returns what it did, and the values before."""
    weak = WEAK | ({"sync_binlog": 0} if t.dice.random() < BINLOG_SHARE else {})
    before = t.lab.sql(t.host.name, "SELECT " + ", ".join(f"@@global.{name} AS {name}" for name in weak))[0]
    _set(t, weak)
    return f"{t} runs with {' and '.join(f'{name}=0' for name, value in weak.items() if value == 0)}", before


def relax_and_kill(t: Target) -> Act:
    text, _ = _relax(t)
    yield Hit(f"{text}, and is then killed", t.effect("master-killed", "acker-killed"), t.dice.uniform(2, 5))
    t.host.signal(signal.SIGKILL)


def relax_for_a_while(t: Target) -> Act:
    text, before = _relax(t)
    yield Hit(f"{text} for a while", "none", t.dice.uniform(2, 5))
    _set(t, before)
