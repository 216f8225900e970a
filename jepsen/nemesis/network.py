"""Faults of the network. Clients still reach every host, so they meet a master that does not know it is replaced."""
import contextlib
from typing import Iterable

from jepsen.lab.base import Host
from jepsen.nemesis.target import SERVER_ROLES, Act, Hit, Target


def _all(t: Target) -> list[Host]:
    return [*t.lab.servers.values(), *t.lab.managers.values()]


def _machines(t: Target, hosts: Iterable[Host]) -> str:
    """Such as "db1+m1, db4"."""
    return ", ".join(dict.fromkeys("+".join(dict.fromkeys(h.name for h in _all(t) if h.address in host.addresses))
                                   for host in hosts))


def rules(side: str, addresses: Iterable[str], condition: str) -> str:
    """They drop packets from (saddr) or to (daddr) these addresses."""
    families = {"ip": sorted(a for a in addresses if ":" not in a), "ip6": sorted(a for a in addresses if ":" in a)}
    return "".join(f"{family} {side} {{ {', '.join(some)} }} {condition} drop; "
                   for family, some in families.items() if some)


def drop(t: Target, hit: Hit, hosts: list[Host], others: Iterable[Host], hooks: Iterable[str] = ("input", "output"),
         condition: str = "") -> Act:
    """Drops packets between these hosts and the others. The table has the victim's role, so faults can overlap."""
    inside = {host.addresses: host for host in hosts}
    peers = [other for other in others if other.addresses not in inside]
    addresses = {address for peer in peers for address in peer.addresses}
    side = {"input": "saddr", "output": "daddr"}
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; "
                     f"{rules(side[hook], addresses, condition)}}}; " for hook in hooks)
    if len({host.addresses for host in _all(t)}) < len(_all(t)):  # Then it hits more than its budget allows for.
        hit = hit._replace(text=f"{hit.text} (whole hosts: {_machines(t, hosts)} against {_machines(t, peers)})",
                           effect="other")
    with contextlib.ExitStack() as stack:
        for host in inside.values():
            stack.enter_context(host.filtering(f"fault_{t.role}", chains))
        yield hit


def isolate(t: Target) -> Act:
    return drop(t, t.silence(f"{t} is cut off from all other hosts"), [t.host], _all(t))


def cut_from_managers(t: Target) -> Act:
    hit = t.silence(f"{t} is cut off from the managers")._replace(effect="none")
    return drop(t, hit, [t.host], t.lab.managers.values())


def cut_from_servers(t: Target) -> Act:
    hit = Hit(f"{t} is cut off from the servers", t.effect("other", "other"), t.dice.uniform(4, 10))
    return drop(t, hit, [t.host], t.lab.servers.values())


def split(t: Target) -> Act:
    partner = "leader" if t.role in SERVER_ROLES else "master"
    hit = Hit(f"{t} and {t.cast[partner].name} ({partner}) are cut off from the other hosts", "other",
              t.dice.uniform(4, 8))
    return drop(t, hit, [t.host, t.cast[partner]], _all(t))


def cut_one_way(t: Target) -> Act:
    hook, words = t.dice.choice([("input", "receives nothing from"), ("output", "can send nothing to")])
    return drop(t, t.silence(f"{t} {words} the other hosts"), [t.host], _all(t), [hook])


def slow_down(t: Target) -> Act:
    rate_kbit, loss_percent = t.dice.choice([256, 1000]), t.dice.choice([2, 10, 25])
    hit = Hit(f"{t} sends {rate_kbit} kbit/s, and loses {loss_percent} % of its packets", t.effect("other", "other"),
              t.dice.uniform(4, 8))
    with t.host.sending_slowly(rate_kbit):
        yield from drop(t, hit, [t.host], _all(t), ["input"], f"numgen random mod 100 < {loss_percent}")
