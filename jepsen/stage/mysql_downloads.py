"""Gets a MySQL server into the user's cache directory. Nothing is installed on the system, and no root is needed."""
import os
import shlex
import shutil
import subprocess
import sys

from jepsen.stage import cache
from jepsen.stage.scene import Failure

CLIENTS = ("mysql", "mysqlbinlog", "mysqldump")
OTHER_WAYS = "Install MySQL 8.0.19 or newer, or name a mysqld in REGENT_TEST_MYSQLD."


def has_micromamba() -> bool:
    return shutil.which("micromamba") is not None


def from_conda_forge(version: str) -> str:
    """The path of the mysqld of that version, such as 8.0.33; the clients lie beside it."""
    return os.path.join(cache.kept(f"conda-mysql-{version}", lambda path: _create(version, path)), "mysqld")


def from_debian() -> str:
    """The path of the mysqld of Debian unstable."""
    return os.path.join(cache.kept("debian-mysql", _unpack), "mysqld")


def _create(version: str, path: str) -> None:
    if not has_micromamba():
        raise Failure(f"MySQL {version} comes from conda-forge, and micromamba is not on the PATH. {OTHER_WAYS}")
    # An environment holds its own path, so it cannot be renamed when it is whole. The directory of starters can.
    prefix, starters = path + ".env", path + ".new"
    print(f"Fetching MySQL {version} from conda-forge into {prefix} (once).", file=sys.stderr, flush=True)
    for unfinished in (prefix, starters):
        shutil.rmtree(unfinished, ignore_errors=True)
    done = subprocess.run(["micromamba", "create", "--yes", "--prefix", prefix, "--override-channels",
                           "--channel", "conda-forge", f"mysql-server={version}", f"mysql-client={version}"],
                          capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"micromamba got no MySQL {version}:\n{(done.stderr or done.stdout)[-2000:]}\n"
                      f"`micromamba search -c conda-forge mysql-server` lists the versions. {OTHER_WAYS}")
    os.makedirs(starters)
    for name in CLIENTS:
        os.symlink(f"{prefix}/bin/{name}", f"{starters}/{name}")
    # The oldest builds look for both in the wrong place. The options come last, because --defaults-file must be first.
    places = shlex.join([f"--plugin-dir={prefix}/lib/plugin", f"--lc-messages-dir={prefix}/share/mysql"])
    with open(f"{starters}/mysqld", "w") as f:
        f.write(f'#!/bin/sh\nexec {shlex.quote(prefix)}/bin/mysqld "$@" {places}\n')
    os.chmod(f"{starters}/mysqld", 0o755)
    os.rename(starters, path)


def _unpack(path: str) -> None:
    print(f"No MySQL is installed: unpacking Debian's into {path} (once, 400 MB).", file=sys.stderr, flush=True)
    script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "fetch-mysql")
    done = subprocess.run([script, path], capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{done.stderr[-2000:]}{OTHER_WAYS}")
