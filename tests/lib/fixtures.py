"""Fixtures of every suite that pytest runs; a conftest.py imports them."""
import signal

from jepsen.stage import managers
import pytest
from jepsen.stage import servers
from jepsen.stage.scene import Scene


def pytest_configure():
    def end(number, _frame):
        raise KeyboardInterrupt(f"signal {number}")

    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, end)


@pytest.fixture(scope="session", autouse=True)
def template(tmp_path_factory):
    servers.template()
    managers.made_pki = str(tmp_path_factory.mktemp("regent") / "pki")


@pytest.fixture
def scene():
    with Scene("test") as scene:
        yield scene
