"""A connection to one server, with waits that its owner can end."""
import contextlib
import select
import socket
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import pymysql
from pymysql.constants import CLIENT

Rows = Sequence[Sequence[Any]]
TROUBLE = (pymysql.MySQLError, OSError)
CONNECT_TIMEOUT_S = 1.0
OVERDUE_MS = 30
RETRY_MS = 10
SETTINGS = ["SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE", "SET autocommit=1, innodb_lock_wait_timeout=2"]


def epoch_sql(cluster: str | None) -> str:
    """The epoch of an open server (the first reign has no row), or NULL. Channels bring the rows of other clusters.

    It is asked before the transaction begins: inside, SERIALIZABLE would lock the end of the table, and a waiting
    commit would hold up the row of the next reign."""
    newest = f"WHERE cluster = '{cluster}' ORDER BY epoch" if cluster else "WHERE epoch > 0 ORDER BY id"
    return f"SELECT IF(@@read_only, NULL, IFNULL((SELECT epoch FROM regent.reign {newest} DESC LIMIT 1), 1)) e"


class Account(NamedTuple):
    user: str
    password: str
    database: str  # The only one in which the clients write.


class Line(socket.socket):
    """A socket that asks its owner, while an answer is overdue, whether to wait on."""
    gives_up: Callable[[float], bool]  # Gets the seconds of the wait.

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        began_s = time.monotonic()
        poll = select.poll()
        poll.register(self, select.POLLIN)
        wait_ms = OVERDUE_MS
        while not poll.poll(wait_ms):
            if self.gives_up(time.monotonic() - began_s):
                raise TimeoutError("timed out")
            wait_ms = RETRY_MS
        return super().recv_into(buffer, nbytes, flags)


class Session:
    def __init__(self, place: tuple[str, int], account: Account, gives_up: Callable[[float], bool]) -> None:
        self._line = Line(fileno=socket.create_connection(place, CONNECT_TIMEOUT_S).detach())
        self._line.gives_up = gives_up
        self._line.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._connection = pymysql.connect(host=place[0], port=place[1], user=account.user, password=account.password,
                                           database=account.database, autocommit=None,
                                           client_flag=CLIENT.MULTI_STATEMENTS, defer_connect=True)
        try:
            self._connection.connect(self._line)
            self.ask(SETTINGS)
        except TROUBLE:
            self.close()
            raise

    def ask(self, statements: list[str]) -> list[Rows]:
        """One round trip; returns the rows of each statement. The server stops at the first error."""
        cursor = self._connection.cursor()
        cursor.execute(";".join(statements))
        answers = [cursor.fetchall()]
        while cursor.nextset():
            answers.append(cursor.fetchall())
        return answers

    def close(self) -> None:
        with contextlib.suppress(*TROUBLE):
            self._connection.close()
        self._line.close()
