"""The way to the master: of a list of servers, the one with read_only = 0. No manager is asked.

Each server is watched by a thread of its own, so a silent one does not delay the news that another has opened.
"""
import threading
import time

from jepsen.clients.session import RETRY_MS, TROUBLE, Account, Session, epoch_sql

IDLE_S = 1.0  # Between two looks while no client searches: the connection is ready when one does.
FRESH_S = 0.1
TIMEOUT_S = 2.0


class Route:
    def __init__(self, servers: dict[str, tuple[str, int]], account: Account, cluster: str | None = None) -> None:
        self.servers = servers
        self.account = account
        self.epoch_sql = epoch_sql(cluster)
        self._open: dict[str, tuple[float, int]] = {}  # When a server was seen open, and in which epoch.
        self._news = threading.Condition()
        self._wanted = {name: threading.Event() for name in servers}
        self._closed = False
        self._threads = [threading.Thread(target=self._watch, args=(name,), daemon=True) for name in servers]
        for thread in self._threads:
            thread.start()

    def open_servers(self, wait_s: float = 0) -> dict[str, int]:
        """The servers that were open a moment ago, with their epochs. Makes all watchers look again."""
        for wanted in self._wanted.values():
            wanted.set()
        with self._news:
            return self._news.wait_for(self._fresh, wait_s)

    def forget(self, name: str) -> None:
        with self._news:
            self._open.pop(name, None)

    def close(self) -> None:
        self._closed = True
        for wanted in self._wanted.values():
            wanted.set()
        for thread in self._threads:
            thread.join()

    def _fresh(self) -> dict[str, int]:
        return {name: epoch for name, (seen_s, epoch) in self._open.items() if time.monotonic() - seen_s < FRESH_S}

    def _gives_up(self, waited_s: float) -> bool:
        return self._closed or waited_s > TIMEOUT_S

    def _watch(self, name: str) -> None:
        session = None
        while not self._closed:
            self._wanted[name].clear()
            try:
                session = session or Session(self.servers[name], self.account, self._gives_up)
                epoch = session.ask([self.epoch_sql])[0][0][0]
            except TROUBLE:
                if session:
                    session.close()
                session = epoch = None
            if epoch is None:
                self.forget(name)
            else:
                with self._news:
                    self._open[name] = time.monotonic(), int(epoch)
                    self._news.notify_all()
            time.sleep(RETRY_MS / 1000)
            self._wanted[name].wait(IDLE_S)
        if session:
            session.close()
