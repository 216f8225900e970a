"""Where the files of `make dist` are, and the settings of the hosts."""
import os
import shutil
import signal
import sys
from pathlib import Path

import pytest

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder))
                for folder in ("", "tests/lib", "deploy/demo/deploy")]

from jepsen.stage.scene import build_dir  # noqa: E402

os.environ["REGENT_HOSTS_NO_SYNC"] = "1"
os.environ["REGENT_TEST_CALM_WRITER"] = "1"
for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:  # Only KeyboardInterrupt ends pytest, with its fixtures.
    signal.signal(number, signal.default_int_handler)


@pytest.fixture(scope="session")
def dist():
    return Path(build_dir(), "dist")


@pytest.fixture
def conda_forge():
    if not shutil.which("micromamba"):
        pytest.skip("MySQL 8.4 and glibc 2.34 come from conda-forge, and micromamba is not on the PATH")
