"""Settings for all hosts of these tests, and their journals when a test fails."""
import glob
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Generator
from typing import Any

import pytest

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage.scene import build_dir  # noqa: E402

os.environ["REGENT_HOSTS_SUITE"] = os.environ.get("SUITE", "")
os.environ["REGENT_HOSTS_NO_SYNC"] = "1"
os.environ["REGENT_TEST_CALM_WRITER"] = "1"
# No sync of a host reaches the real disk anyway, and to write and delete all their packages there takes long.
if shutil.disk_usage("/dev/shm").free >= 10 << 30:
    os.environ.setdefault("REGENT_TEST_DIR", "/dev/shm")
for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:  # Only KeyboardInterrupt ends pytest, with its fixtures.
    signal.signal(number, signal.default_int_handler)


def save_journals(hosts_dir: str, to: str) -> None:
    for name in glob.glob("*", root_dir=hosts_dir):
        with open(f"{to}/{name}.log", "wb") as log:
            subprocess.run(["journalctl", "--directory", f"{hosts_dir}/{name}/root/var/log/journal", "--no-hostname",
                            "--output=short-iso-precise"], stdout=log, stderr=log)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if not report.failed:
        return
    to = os.path.join(build_dir(), "hosts-failed", item.name)
    os.makedirs(to, exist_ok=True)
    with open(f"{to}/failure.txt", "w") as file:  # pytest prints it only at the end of a long run.
        file.write(report.longreprtext)
    for hosts_dir in {fixture.site.dir for fixture in (item.funcargs or {}).values() if hasattr(fixture, "site")}:
        save_journals(hosts_dir, to)
        report.sections.append(("journals of the hosts", to))
