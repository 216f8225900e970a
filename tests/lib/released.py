"""The first release, built from the history of this repository, for tests that new and old work together.

It is built once per compiler and system, without sanitizers, and kept in the user's cache directory.

    released.program("regentd")     # the path of a program of it
    released.file("docs", "accounts.md")
"""
import fcntl
import functools
import hashlib
import os
import shutil
import subprocess

from jepsen.stage.scene import ROOT, Failure

COMMIT = "b1e501101e4653b12f21cd9900837aa069480714"
PROGRAMS = ("regentd", "regent")


class NotInHistory(Exception):
    """The text says what to do."""


def program(name):
    return os.path.join(_built(), name)


def file(*parts):
    """A file of its source tree."""
    return os.path.join(_built(), "source", *parts)


@functools.lru_cache(maxsize=None)
def _built():
    """The directory with the programs and the source; makes it when it is not there."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.join(os.path.expanduser("~"), ".cache")
    cache = os.path.join(cache, "regent", "compat")
    path = os.path.join(cache, f"{COMMIT[:7]}-{_system()}")
    if os.path.isdir(path):
        return path
    os.makedirs(cache, exist_ok=True)
    with open(os.path.join(cache, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(path):
            _build(path)
    return path


def _system():
    """A few characters that differ between compilers and between the systems whose libraries the programs need."""
    said = subprocess.run(["gcc", "--version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
    with open("/etc/os-release") as f:
        return hashlib.sha256((said + f.read()).encode()).hexdigest()[:8]


def _build(path):
    new = path + ".new"
    shutil.rmtree(new, ignore_errors=True)
    source = os.path.join(new, "source")
    os.makedirs(source)
    _extract(source)
    # Nothing of the make that may run these tests: it would build with its sanitizers, into its directory.
    env = {k: v for k, v in os.environ.items()
           if k not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "SAN", "B", "CC", "CFLAGS", "CPPFLAGS")}
    done = subprocess.run(["make", "-j2", "CC=gcc", "B=build", "build"], cwd=source, env=env, capture_output=True,
                          text=True)
    if done.returncode != 0:
        raise Failure(f"the first release does not build ({source}):\n" + (done.stdout + done.stderr)[-3000:])
    for name in PROGRAMS:
        os.rename(os.path.join(source, "build", name), os.path.join(new, name))
    shutil.rmtree(os.path.join(source, "build"))
    os.rename(new, path)


def _extract(to):
    """The files of the commit, out of the repository that this checkout belongs to."""
    git = ["git", "-c", "safe.directory=*", "-C", ROOT]
    known = subprocess.run([*git, "cat-file", "-e", COMMIT + "^{commit}"], capture_output=True, text=True)
    if known.returncode != 0:
        raise NotInHistory(f"commit {COMMIT[:7]}, the first release, is not in the history of this checkout, so "
                           "nothing shows that its files and managers go on working: run `git fetch --unshallow`, or "
                           "test in a full clone")
    with subprocess.Popen([*git, "archive", COMMIT], stdout=subprocess.PIPE) as archive:
        unpacked = subprocess.run(["tar", "-x", "-C", to], stdin=archive.stdout)
    if archive.returncode != 0 or unpacked.returncode != 0:
        raise Failure(f"git archive of {COMMIT[:7]} ended with {archive.returncode}, tar with {unpacked.returncode}")
