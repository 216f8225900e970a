"""Faults of the network. Clients still reach every host, so they meet a master that does not know it is replaced."""
import contextlib
from typing import Iterable, Iterator

from jepsen.lab.base import MANAGERS, SERVERS, Host
from jepsen.nemesis.namespaces import run_tool
from jepsen.nemesis.target import Act, Hit, Target


def _inside(host: Host, *argv: str) -> None:
    run_tool(["nsenter", f"--net={host.netns}", *argv])


@contextlib.contextmanager
def _dropping(t: Target, hosts: list[Host], others: Iterable[str], hooks: Iterable[str] = ("input", "output"),
              condition: str = "") -> Iterator[None]:
    """Drops packets between these hosts and the others. The table has the victim's name, so two faults can overlap."""
    peers = ", ".join(t.lab.hosts[name].address for name in others if t.lab.hosts[name] not in hosts)
    side = {"input": "saddr", "output": "daddr"}
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; "
                     f"ip {side[hook]} {{ {peers} }} {condition} drop; }}; " for hook in hooks)
    for host in hosts:
        _inside(host, "nft", f"table ip fault_{t.host.name} {{ {chains} }}")
    yield
    for host in hosts:
        _inside(host, "nft", f"delete table ip fault_{t.host.name}")


def isolate(t: Target) -> Act:
    with _dropping(t, [t.host], t.lab.hosts):
        yield t.silence(f"{t} is cut off from all other hosts")


def cut_from_managers(t: Target) -> Act:
    with _dropping(t, [t.host], MANAGERS):
        yield t.silence(f"{t} is cut off from the managers")._replace(effect="none")


def cut_from_servers(t: Target) -> Act:
    with _dropping(t, [t.host], SERVERS):
        yield Hit(f"{t} is cut off from the servers", t.effect("other", "other"), t.dice.uniform(4, 10))


def split(t: Target) -> Act:
    partner = "master" if t.host.name in MANAGERS else "leader"
    with _dropping(t, [t.host, t.cast[partner]], t.lab.hosts):
        yield Hit(f"{t} and {t.cast[partner].name} ({partner}) are cut off from the other hosts", "other",
                  t.dice.uniform(4, 8))


def cut_one_way(t: Target) -> Act:
    hook, words = t.dice.choice([("input", "receives nothing from"), ("output", "can send nothing to")])
    with _dropping(t, [t.host], t.lab.hosts, [hook]):
        yield t.silence(f"{t} {words} the other hosts")


def slow_down(t: Target) -> Act:
    """By a queue and by losses: many kernels of virtual machines have no netem."""
    rate_kbit, loss_percent = t.dice.choice([256, 1000]), t.dice.choice([2, 10, 25])
    _inside(t.host, *f"tc qdisc add dev eth0 root tbf rate {rate_kbit}kbit burst 3kb latency 400ms".split())
    with _dropping(t, [t.host], t.lab.hosts, ["input"], f"numgen random mod 100 < {loss_percent}"):
        yield Hit(f"{t} sends {rate_kbit} kbit/s, and loses {loss_percent} % of its packets",
                  t.effect("other", "other"), t.dice.uniform(4, 8))
    _inside(t.host, *"tc qdisc delete dev eth0 root".split())
