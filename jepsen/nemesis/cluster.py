"""Faults of a whole cluster, where there are several."""
import contextlib
import signal
from typing import Iterator

from jepsen.lab.base import Host
from jepsen.nemesis import network
from jepsen.nemesis.target import Act, Hit, Target

LASTS_S = (8, 25)  # Mostly beyond cluster_timeout, and sometimes the cluster is back just as the ring closes.


def _servers(t: Target) -> list[Host]:
    return [t.lab.servers[name] for name in t.lab.clusters[t.cluster]]


def _hit(t: Target, what: str) -> Hit:
    return Hit(f"all servers of {t.cluster} are {what}", "other", t.dice.uniform(*LASTS_S))


@contextlib.contextmanager
def down(t: Target) -> Iterator[None]:
    for host in _servers(t):
        host.stays_down = True
        host.signal(signal.SIGKILL)
    yield
    for host in _servers(t):
        host.stays_down = False


def cut_channels(t: Target, hit: Hit | None = None) -> Act:
    return network.drop(t, hit or _hit(t, "cut off from the other clusters"), _servers(t), t.lab.servers.values())


def isolate(t: Target) -> Act:
    return network.drop(t, _hit(t, "cut off from the other clusters and the managers"), _servers(t),
                        t.lab.hosts.values())


def kill(t: Target) -> Act:
    with down(t):
        yield _hit(t, "killed")
