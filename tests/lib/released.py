#!/usr/bin/python3
"""The releases, built from the history of this repository, for tests that new and old work together.

Each is built once per compiler and system, and kept in the user's cache directory.

    released.SECOND.program("regentd")     # the path of a program of it
    released.FIRST.file("docs", "accounts.md")

Run as a program it builds them all, so that no test has to wait for that.
"""
import dataclasses
import functools
import glob
import hashlib
import os
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))

import accounts_page  # noqa: E402
from jepsen.stage import cache  # noqa: E402
from jepsen.stage.scene import ROOT, Failure  # noqa: E402

# The cheapest build. Without warnings a compiler that is newer than the release takes it too; the compilers
# of its time cleared the whole of a union.
MAKE = ("make", "-j2", "B=build", "CC=gcc", "CFLAGS=-O0 -pipe -fzero-init-padding-bits=unions", "WARN=",
        "HARDEN=-fPIE")
GIT = ("git", "-c", "safe.directory=*", "-C", ROOT)


class NotInHistory(Exception):
    """The text says what to do."""


@dataclasses.dataclass(frozen=True)
class Release:
    commit: str
    version: int  # The highest version of the format that it speaks.
    programs: tuple[str, ...]

    @property
    def name(self) -> str:
        return self.commit[:8]

    def program(self, name: str) -> str:
        return os.path.join(self.built(), name)

    def file(self, *parts: str) -> str:
        """A file of its source tree."""
        return os.path.join(self.built(), "source", *parts)

    def accounts(self, flavour: str) -> str:
        """The script by which its users have made their accounts."""
        return accounts_page.script(self.file("docs", "accounts.md"), flavour)

    def built(self) -> str:
        """The directory with the programs and the source; makes it when it is not there."""
        return str(cache.kept(f"release-{self.name}-{_system()}", self._build))

    def package(self) -> str:
        """Its .deb, made by its own debian/rules. The first release has none."""
        return glob.glob(cache.kept(f"release-{self.name}-{_system()}-deb", self._pack) + "/regent_*.deb")[0]

    def _pack(self, path: str) -> None:
        """Of the programs that are built already. Four other files would need all objects again, and stay empty."""
        source = path + ".new/source"
        shutil.rmtree(path + ".new", ignore_errors=True)
        shutil.copytree(self.file(), source)
        os.mkdir(f"{source}/build")
        for name in self.programs:
            shutil.copy(self.program(name), f"{source}/build")
        for name in "regent-host-add", "regentd.yaml.5", "regent-cluster.yaml.5", "regent-agent.yaml.5":
            open(f"{source}/build/{name}", "w").close()
        made = " ".join(f"--old-file=build/{name}" for name in os.listdir(f"{source}/build"))
        with open(f"{source}/GNUmakefile", "w") as f:
            f.write(f".PHONY: build\nbuild install: ; $(MAKE) -f Makefile {made} $@\n")
        done = subprocess.run(["debian/rules", "binary"], cwd=source, capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], "DEB_BUILD_OPTIONS": "nostrip"})
        if done.returncode != 0:
            raise Failure(f"release {self.name} is not packed ({source}):\n" + (done.stdout + done.stderr)[-3000:])
        shutil.rmtree(source)
        os.rename(path + ".new", path)

    def _build(self, path: str) -> None:
        new = path + ".new"
        shutil.rmtree(new, ignore_errors=True)
        source = os.path.join(new, "source")
        self._extract(source)
        # Nothing of the make that may run these tests: it would build with its sanitizers, into its directory.
        env = {k: v for k, v in os.environ.items()
               if k not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "SAN", "CPPFLAGS", "LDFLAGS")}
        done = subprocess.run([*MAKE, *(f"build/{name}" for name in self.programs)], cwd=source, env=env,
                              capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure(f"release {self.name} does not build ({source}):\n" + (done.stdout + done.stderr)[-3000:])
        for name in self.programs:
            os.rename(os.path.join(source, "build", name), os.path.join(new, name))
        shutil.rmtree(os.path.join(source, "build"))
        os.rename(new, path)

    def _extract(self, to: str) -> None:
        """The files of the commit, out of the repository that this checkout belongs to."""
        if not shutil.which("git") or subprocess.run([*GIT, "cat-file", "-e", self.commit + "^{commit}"],
                                                     capture_output=True).returncode != 0:
            raise NotInHistory(f"commit {self.name}, a release, is not in the history of this checkout, so nothing "
                               "shows that its files and programs go on working: run `git fetch --unshallow`, or "
                               "test in a full clone")
        os.makedirs(to)
        with subprocess.Popen([*GIT, "archive", self.commit], stdout=subprocess.PIPE) as archive:
            unpacked = subprocess.run(["tar", "-x", "-C", to], stdin=archive.stdout)
        if archive.returncode != 0 or unpacked.returncode != 0:
            raise Failure(f"git archive of {self.name} ended with {archive.returncode}, tar with {unpacked.returncode}")


FIRST = Release("b1e501101e4653b12f21cd9900837aa069480714", 1, ("regentd", "regent"))
SECOND = Release("8a1a373c9cec38f7cf49d1a1b1fad18a5e2a6cb5", 2,
                 ("regentd", "regent", "regent-agent", "regent-notify"))
RELEASES = (FIRST, SECOND)


@functools.lru_cache(maxsize=None)
def _system() -> str:
    """A few characters that differ between compilers and between the systems whose libraries the programs need."""
    said = subprocess.run(["gcc", "--version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
    with open("/etc/os-release") as f:
        return hashlib.sha256((said + f.read()).encode()).hexdigest()[:8]


def main() -> None:
    for release in RELEASES:
        try:
            print(f"release {release.name}: {release.built()}", flush=True)
        except NotInHistory as e:
            print(f"skipped: {e}", flush=True)
        except Failure as e:
            sys.exit(str(e))


if __name__ == "__main__":
    main()
