"""One client: it stays with its server until that errs, and records what it knows of each outcome."""
import math
import random
import time

import pymysql
from pymysql.constants import ER

from jepsen.clients.route import Route
from jepsen.clients.session import RETRY_MS, TROUBLE, Session
from jepsen.clients.workload import Request
from jepsen.history import History

CLIENTS_MAX = 10  # The last digit of a process is its client.
TIMEOUT_MAX_S = 30.0
CONTENTION = (ER.LOCK_DEADLOCK, ER.LOCK_WAIT_TIMEOUT)
READ_ONLY = 1290  # The one error of a commit that is certain: it is raised before the binary log is written.


class Client:
    """An eager client leaves a server whose answer is overdue as soon as another is open in a newer epoch, so the
    outage that it sees is not its own time-out. The others take any open server, a stale master too, and wait."""

    def __init__(self, number: int, history: History, route: Route, timeout_s: float, is_eager: bool) -> None:
        self.number = number
        self.is_eager = is_eager
        self.last_ok_ns = 0
        self.deadline_s = math.inf  # No wait lasts beyond it.
        self._process = number
        self._history = history
        self._route = route
        self._timeout_s = self._first_timeout_s = timeout_s
        self._session: Session | None = None
        self._server = ""
        self._epoch = 0

    def connect(self) -> bool:
        """One try, unless it has a session."""
        if self._session:
            return True
        servers = list(self._route.open_servers(RETRY_MS / 1000).items())
        if not servers:
            return False
        self._server, self._epoch = max(servers, key=lambda s: s[1]) if self.is_eager else random.choice(servers)
        try:
            self._session = Session(self._route.servers[self._server], self._route.account, self._gives_up)
        except TROUBLE:
            self._route.forget(self._server)
        return self._session is not None

    def close(self) -> None:
        if self._session:
            self._session.close()
        self._session = None

    def perform(self, request: Request) -> str:
        """After connect(). Returns "ok", "fail" or "info"."""
        assert self._session
        began_ns = self._history.client(self._process, "invoke", request.f, request.value, server=self._server,
                                        final=request.final)
        may_commit = len(request.statements) == 1  # A single statement commits by itself, in one round trip.
        begin = [] if may_commit else ["BEGIN"]
        try:
            answers = self._session.ask([self._route.epoch_sql, *begin, *request.statements])
            if not may_commit:
                may_commit = True
                self._session.ask(["COMMIT"])
        except TROUBLE as error:
            return self._note_error(request, error, may_commit)
        epoch = answers[0][0][0]  # None: the server opened between that question and the write.
        value = request.result(answers[-len(request.statements):]) if request.result else request.value
        self._history.client(self._process, "ok", request.f, value, server=self._server, epoch=epoch,
                             final=request.final)
        self.last_ok_ns = began_ns
        self._timeout_s = self._first_timeout_s
        return "ok"

    def _note_error(self, request: Request, error: Exception, may_commit: bool) -> str:
        code = error.args[0] if isinstance(error, pymysql.MySQLError) and error.args else None
        outcome = "info" if may_commit and code != READ_ONLY else "fail"
        self._history.client(self._process, outcome, request.f, request.value, server=self._server,
                             error=" ".join(map(str, error.args)), final=request.final)
        if outcome == "info":
            self._process += CLIENTS_MAX  # To Jepsen the old process is at work for ever.
        if code not in CONTENTION or not self._roll_back():
            self.close()
            self._route.forget(self._server)
        return outcome

    def _roll_back(self) -> bool:
        assert self._session
        try:
            self._session.ask(["ROLLBACK"])
        except TROUBLE:
            return False
        return True

    def _gives_up(self, waited_s: float) -> bool:
        if waited_s > self._timeout_s:
            # A waiting commit keeps its connection on the server after the client has left, and those are few.
            self._timeout_s = min(2 * self._timeout_s, TIMEOUT_MAX_S)
            return True
        if time.monotonic() > self.deadline_s:
            return True
        return self.is_eager and any(name != self._server and epoch > self._epoch
                                     for name, epoch in self._route.open_servers().items())
