"""Which fault hits which role, and when. It depends on the seed alone; the run decides which host has that role."""
import random
from typing import Callable, Iterator, NamedTuple, Sequence, TypeVar

from jepsen.nemesis import agent, cluster, disk, durability, network, operator, process, site
from jepsen.nemesis.target import ROLES, SERVER_ROLES, Act, Target

T = TypeVar("T")
OVERLAP_SHARE = 0.25


class Nemesis(NamedTuple):
    roles: Sequence[str]  # An entry that is repeated is drawn more often.
    acts: Sequence[Callable[[Target], Act]]
    may_overlap: bool = True


MOSTLY_MASTER = ("master", *SERVER_ROLES)
ANY = ("master", *ROLES)
NEMESES = {
    "kill": Nemesis(MOSTLY_MASTER, [process.kill] * 3 + [process.stop]),
    "pause": Nemesis(MOSTLY_MASTER, [process.pause] * 2 + [process.pause_briefly]),
    "partition": Nemesis(ANY, [network.isolate, network.isolate, network.cut_from_managers, network.cut_from_servers,
                               network.split]),
    "one-way": Nemesis(ANY, [network.cut_one_way]),
    "slow-net": Nemesis(ROLES, [network.slow_down]),
    "clock": Nemesis(ROLES, [process.move_clock]),
    "disk-full": Nemesis(ROLES, [disk.run_full]),
    "slow-disk": Nemesis(SERVER_ROLES, [disk.slow_down, disk.stall]),  # Managers write their log without fsync().
    "manager": Nemesis(["manager"], [process.kill, process.stop, process.pause]),
    "leader": Nemesis(["leader"], [process.kill, process.stop, process.pause, process.kill_with_master]),
    "switchover": Nemesis(["backup", "backup", "replica"], [operator.switch_over], may_overlap=False),
    "member": Nemesis(["leader", "manager"], [operator.transfer, operator.demote, operator.replace], may_overlap=False),
    "agent": Nemesis(("replica", *SERVER_ROLES), [agent.kill, agent.pause, agent.kill_in_rebuild], may_overlap=False),
    "host": Nemesis(MOSTLY_MASTER, [agent.kill_with_server]),
    "rebuild": Nemesis(["backup", "replica", "replica"], [operator.rebuild], may_overlap=False),
    # Alone: a second fault could take the only server that still has the rows.
    "relax": Nemesis(("master", "master", *MOSTLY_MASTER),
                     [durability.relax_and_kill] * 3 + [durability.relax_for_a_while], may_overlap=False),
    "power": Nemesis(ANY, [process.cut_power]),
}
OF_CLUSTERS = {
    "cluster-kill": Nemesis(["master"], [cluster.kill]),
    "cluster-partition": Nemesis(["master"], [cluster.isolate, cluster.isolate, cluster.cut_channels]),
}
OF_SITES = {
    "site-switchover": Nemesis(["master"], [site.switch_over, site.switch_over_and_kill], may_overlap=False),
    "site-failover": Nemesis(["master"], [site.fail_over_dead, site.fail_over_alive], may_overlap=False),
}
ALL = NEMESES | OF_CLUSTERS | OF_SITES
SOAK = ("kill", "pause", "partition", "one-way", "slow-net")  # They suit every role.
OF_AGENTS = ("agent", "host", "rebuild", "relax")  # With one of these, each server has an agent.
NOT_OVER_SSH = {  # And why.
    "clock": "it would move the clock of every program on the host",
    "disk-full": "it would fill a disk that other programs use",
    "slow-disk": "it needs a library inside the server",
    "member": "a manager that was removed cannot return by itself",
    "rebuild": "it would replace all data of a server",
    "relax": "it loses rows of every database on the server",
    "power": "a host cannot switch itself on again",
}


class Draw(NamedTuple):
    nemesis: str
    role: str
    act: Callable[[Target], Act]
    seed: int  # For its length and its strength.
    after_s: float  # From the repair before it; from the first fault of its round, if it is the second.


def _deal(dice: random.Random, cards: Sequence[T]) -> Iterator[T]:
    """Each card once before any comes again: a short run is spread evenly too."""
    while True:
        yield from dice.sample(cards, len(cards))


def _draw(dice: random.Random, name: str, role: str, after_s: float) -> Draw:
    return Draw(name, role, dice.choice(ALL[name].acts), dice.getrandbits(32), after_s)


def mixed(seed: int, names: Sequence[str]) -> Iterator[list[Draw]]:
    """Rounds of one fault, or of two on different hosts."""
    dice = random.Random(seed)
    roles = {name: _deal(dice, ALL[name].roles) for name in names}
    for name in _deal(dice, names):
        first = _draw(dice, name, next(roles[name]), dice.uniform(1, 2))
        others = [(n, role) for n in names if ALL[n].may_overlap for role in ALL[n].roles if role != first.role]
        if ALL[name].may_overlap and others and dice.random() < OVERLAP_SHARE:
            yield [first, _draw(dice, *dice.choice(others), dice.uniform(0, dice.choice([0.2, 2.5])))]
        else:
            yield [first]


def soak(seed: int, names: Sequence[str]) -> Iterator[list[Draw]]:
    """Single faults; every role is hit equally often."""
    dice = random.Random(seed)
    decks = {role: _deal(dice, names) for role in ROLES}
    for role in _deal(dice, ROLES):
        yield [_draw(dice, next(decks[role]), role, dice.uniform(1, 2))]
