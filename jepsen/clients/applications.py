"""The clients of all clusters of a lab. Those of one cluster know only its servers."""
import contextlib
from collections.abc import Iterator

from jepsen.clients import Clients
from jepsen.clients.workload import Workload
from jepsen.history import History
from jepsen.lab.base import Lab

NUMBERS_N = 10_000_000  # Of lists and of processes, for each cluster.


class Applications:
    def __init__(self, lab: Lab, workload: Workload, history: History) -> None:
        self.of: dict[str, Clients] = {}
        for place, (cluster, names) in enumerate(lab.clusters.items()):
            first = place * NUMBERS_N
            if lab.layout == "ring":  # Channels resolve no conflicts, so each cluster has its own lists.
                workload = type(workload)(workload.seed, workload.flavour, first)
            servers = {name: (lab.servers[name].address, lab.servers[name].port) for name in names}
            self.of[cluster] = Clients(workload, history, servers, lab.account, first=first, slowdown=lab.slowdown,
                                       cluster=None if lab.layout == "single" else cluster)

    def start(self) -> None:
        for clients in self.of.values():
            clients.start()

    def stop(self) -> None:
        with contextlib.ExitStack() as stack:  # Stops the others too when one raises.
            for clients in self.of.values():
                stack.callback(clients.stop)

    @contextlib.contextmanager
    def held(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for clients in self.of.values():
                stack.enter_context(clients.held())
            yield
