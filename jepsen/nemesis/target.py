"""What a fault gets, and what it reports. A fault is a generator: it acts, yields once, and takes its act back."""
import random
from dataclasses import dataclass, field
from typing import Iterator, NamedTuple

from jepsen.lab.base import Host, Lab
from jepsen.record import SiteMove

SERVER_ROLES = ("master", "backup", "replica")
ROLES = (*SERVER_ROLES, "leader", "manager")


class Hit(NamedTuple):
    text: str
    effect: str  # record.Fault
    lasts_s: float
    may_end_manager: bool = False
    move: SiteMove | None = None


Act = Iterator[Hit]


@dataclass
class Target:
    lab: Lab
    role: str
    cast: dict[str, Host]  # A host for each role.
    dice: random.Random
    masters: dict[str, Host] = field(default_factory=dict)  # Of all clusters.

    @property
    def cluster(self) -> str:
        """That of the servers in the cast."""
        return next(name for name, servers in self.lab.clusters.items() if self.cast["master"].name in servers)

    @property
    def host(self) -> Host:
        return self.cast[self.role]

    def __str__(self) -> str:
        return f"{self.host.name} ({self.role})"

    def effect(self, master: str, backup: str) -> str:
        """Clients depend on these two only."""
        return {"master": master, "backup": backup}.get(self.role, "none")

    def silence(self, text: str) -> Hit:
        """For longer than Regent needs to notice it and to act."""
        return Hit(text, self.effect("master-silent", "acker-silent"), self.dice.uniform(4, 7))
