"""Fixtures of every suite that pytest runs; a conftest.py imports them.

A test runs on MariaDB unless one of MARKS, on it or on its module, says otherwise. REGENT_TEST_FLAVOUR=mariadb, or a
list such as mariadb,mysql,ndb, runs all tests that are written for these flavours, as `make test-full` does. Tests of
NDB are skipped only where NDB_HOME is not set, those on MySQL 8.0 only where there is no micromamba to fetch it.
"""
import contextlib
import os
import signal
import threading

from jepsen.stage import managers, mysql, mysql_downloads, ndb, servers
import pytest
from jepsen.stage.scene import FLAVOURS, Scene

# Name: the flavours that the test is written for, and those of them that `make test` runs.
MARKS = {"both": (FLAVOURS, FLAVOURS), "both_in_full": (FLAVOURS, ("mariadb",)), "only_in_full": (FLAVOURS, ()),
         "both_mysql_first": (FLAVOURS, ("mysql",)),
         "mariadb": (("mariadb",), ("mariadb",)), "mariadb_in_full": (("mariadb",), ()),
         "mysql": (("mysql",), ("mysql",)), "mysql_in_full": (("mysql",), ()),
         "ndb": (("ndb",), ("ndb",)), "ndb_in_full": (("ndb",), ())}


def variant(*values, **more):
    """A case of a test for both flavours that only `make test-full` runs."""
    return pytest.param(*values, marks=pytest.mark.only_in_full, **more)


def pytest_configure(config):
    def end(number, _frame):
        raise KeyboardInterrupt(f"signal {number}")

    if threading.current_thread() is threading.main_thread():  # Under load xdist may run a worker in another one.
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, end)
    for name, (written_for, quick) in MARKS.items():
        config.addinivalue_line("markers", f"{name}: written for {written_for}; `make test` runs it on {quick}")
    config.addinivalue_line("markers", "also_on_8_0: a main scenario, which runs on MySQL 8.0 too")
    config.addinivalue_line("markers", "on_8_0_in_full: beside also_on_8_0; `make test` leaves out that version")
    config.addinivalue_line("markers", "rings: on MySQL one at a time; four of them starve the managers of two cores")
    known = (*FLAVOURS, mysql.OLDER_FLAVOUR, "ndb")
    for name in set(_asked_flavours()) - set(known):
        raise pytest.UsageError(f"REGENT_TEST_FLAVOUR: no flavour '{name}'; there are {', '.join(known)}")


def _asked_flavours():
    return os.environ.get("REGENT_TEST_FLAVOUR", "").replace(",", " ").split()


def _marks_of(node):
    """Those of the function and of its case, else that of the module."""
    own = [mark for mark in node.own_markers if mark.name in MARKS]
    return [MARKS[mark.name] for mark in own or node.iter_markers() if mark.name in MARKS] or [MARKS["mariadb"]]


def pytest_generate_tests(metafunc):
    written_for = _marks_of(metafunc.definition)[0][0]
    if metafunc.definition.get_closest_marker("also_on_8_0"):
        written_for += (mysql.OLDER_FLAVOUR,)
    if written_for != ("mariadb",):
        metafunc.parametrize("flavour", written_for, indirect=True, scope="module")


def _flavour_of(item):
    return item.callspec.params.get("flavour", "mariadb") if hasattr(item, "callspec") else "mariadb"


@pytest.hookimpl(tryfirst=True)  # Before xdist reads the groups.
def pytest_collection_modifyitems(items):
    def is_wanted(item):
        written_for, quick = _marks_of(item)[-1]  # The mark of a case outranks that of its function.
        name = _flavour_of(item)
        flavour = "mysql" if name == mysql.OLDER_FLAVOUR else name
        asked = _asked_flavours()
        is_quick = flavour in quick and not (name == mysql.OLDER_FLAVOUR and item.get_closest_marker("on_8_0_in_full"))
        return flavour in written_for and (name in asked if asked else is_quick)

    items[:] = filter(is_wanted, items)
    for item in items:
        if item.get_closest_marker("rings") and _flavour_of(item) != "mariadb":
            item.add_marker(pytest.mark.xdist_group("mysql_rings"))


@pytest.fixture(scope="module", autouse=True)
def flavour(request):
    name = getattr(request, "param", "mariadb")
    with contextlib.ExitStack() as stack:
        if name == mysql.OLDER_FLAVOUR:
            if not mysql_downloads.has_micromamba():
                pytest.skip(f"MySQL {mysql.OLDER_VERSION} comes from conda-forge, and micromamba is not on the PATH")
            stack.enter_context(mysql.chosen(mysql.OLDER_VERSION))
            name = "mysql"
        if name != "ndb":
            servers.template(name)  # Now, for the test may enter a namespace from which nothing can be fetched.
        elif os.environ.get("NDB_HOME"):
            ndb.prepare()
        else:
            pytest.skip(ndb.HOW)
        yield name


@pytest.fixture(autouse=True)
def repeats(request):
    """Reports to tests/run what the library had to repeat."""
    yield
    request.node.user_properties += [("repeated", operation) for operation in managers.repeated]
    managers.repeated.clear()


@pytest.fixture(scope="session", autouse=True)
def template(tmp_path_factory):
    managers.made_pki = str(tmp_path_factory.mktemp("regent") / "pki")


@pytest.fixture
def scene(flavour):
    with Scene("test", flavour=flavour) as scene:
        yield scene
