"""The applications of a run: one client that sets the pace and so measures outages, and three that contend."""
import contextlib
import random
import threading
import time
from collections.abc import Iterator

from jepsen.clients.append import Append
from jepsen.clients.awkward import Awkward
from jepsen.clients.bank import Bank
from jepsen.clients.client import TIMEOUT_MAX_S, Client
from jepsen.clients.route import Route
from jepsen.clients.session import Account
from jepsen.clients.workload import Request, Workload
from jepsen.history import History

WORKLOADS: dict[str, type] = {"append": Append, "bank": Bank, "awkward": Awkward}

# One for each client; the first sets the pace. The patient ones are still there when a fenced master answers.
TIMEOUTS_S = (1.0, 3.0, TIMEOUT_MAX_S, TIMEOUT_MAX_S)
PACE_PERIOD_S = 0.01
CONTEND_PERIOD_S = 1 / 15
STOP_GRACE_S = 1.0
FINAL_TIMEOUT_S = 5.0
FINAL_PATIENCE_S = 20.0  # For each final read, with its retries.
FINAL_RETRY_S = 0.05


class Clients:
    def __init__(self, workload: Workload, history: History, servers: dict[str, tuple[str, int]],
                 account: Account, cluster: str | None = None, first: int = 0, slowdown: int = 1) -> None:
        """Where there are several clusters: that of these servers, and the number of its first client."""
        self._cluster = cluster
        self._first = first
        self._slowdown = slowdown
        self._workload = workload
        self._history = history
        self._servers = servers
        self._account = account
        self._route: Route | None = None
        self._clients: list[Client] = []
        self._threads: list[threading.Thread] = []
        self._stopped = False
        self._is_held = False
        self._at_work = [threading.Lock() for _ in TIMEOUTS_S]
        self._error: Exception | None = None

    @property
    def last_ok_ns(self) -> int:
        """When the newest acknowledged write was invoked; 0 before the first."""
        return max((client.last_ok_ns for client in self._clients), default=0)

    def start(self) -> None:
        self._route = Route(self._servers, self._account, self._cluster)
        for number, timeout_s in enumerate(TIMEOUTS_S):
            client = Client(self._first + number, self._history, self._route, timeout_s, is_eager=number == 0)
            thread = threading.Thread(target=self._work, args=(client,), daemon=True)
            thread.start()
            self._clients.append(client)
            self._threads.append(thread)

    def stop(self) -> None:
        """Raises, once, what ended a client early, such as a full disk under the history."""
        self._stopped = True
        for client in self._clients:
            client.deadline_s = time.monotonic() + STOP_GRACE_S
        for thread in self._threads:
            thread.join()
        if self._route:
            self._route.close()
        error, self._error = self._error, None
        if error:
            raise error

    @contextlib.contextmanager
    def held(self) -> Iterator[None]:
        """Meanwhile no client has a request under way. They keep their sessions."""
        self._is_held = True
        try:
            for lock in self._at_work:
                with lock:
                    pass
            yield
        finally:
            self._is_held = False

    def read_all(self) -> None:
        """After stop(). Ends at the first read that cannot be had: the checkers then miss it, and say so."""
        route = Route(self._servers, self._account, self._cluster)
        client = Client(self._first + len(TIMEOUTS_S), self._history, route, FINAL_TIMEOUT_S, is_eager=True)
        try:
            for request in self._workload.final_reads(client.number):
                if not _insist(client, request):
                    break
        finally:
            client.close()
            route.close()

    def _work(self, client: Client) -> None:
        dice = random.Random(f"{self._workload.seed} {client.number}")
        try:
            while not self._stopped:
                self._turn(client, dice)
        except Exception as error:
            self._error = error
        finally:
            client.close()

    def _turn(self, client: Client, dice: random.Random) -> None:
        workload, number = self._workload, client.number
        period_s = PACE_PERIOD_S if client.is_eager else dice.uniform(0, 2 * CONTEND_PERIOD_S)
        next_s = time.monotonic() + self._slowdown * period_s
        with self._at_work[number - self._first]:
            if not self._is_held and client.connect():
                request = workload.pace(number) if client.is_eager else workload.contend(number, dice)
                workload.note(number, client.perform(request))
        time.sleep(max(0, next_s - time.monotonic()))


def _insist(client: Client, request: Request) -> bool:
    client.deadline_s = time.monotonic() + FINAL_PATIENCE_S
    while time.monotonic() < client.deadline_s:
        if client.connect() and client.perform(request) == "ok":
            return True
        time.sleep(FINAL_RETRY_S)
    return False
