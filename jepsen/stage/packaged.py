"""Programs whose Debian packages would start a service: where one is not installed, it is unpacked into the cache."""
import fcntl
import glob
import os
import re
import shutil
import subprocess
import tempfile

from jepsen.stage.scene import Failure
from jepsen.stage.system import has_apt

PATH = "/usr/sbin:/usr/bin:/usr/local/sbin:/usr/local/bin"


def _apt(*words: str, directory: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["apt-get", "-q", "--no-install-recommends", *words], capture_output=True, text=True,
                          cwd=directory, env={**os.environ, "LC_ALL": "C"}, timeout=600)


def _unpack(name: str, packages: tuple[str, ...], root: str) -> None:
    """The first of the packages that this release has, with the libraries that the system lacks."""
    for package in packages:
        if (tried := _apt("--simulate", "install", package)).returncode == 0:
            break
    else:
        raise Failure(f"{name} is not installed, and apt does not know its package (apt-get update):\n{tried.stderr}")
    with tempfile.TemporaryDirectory(dir=os.path.dirname(root)) as temp:
        libraries = re.findall(r"^Inst (lib(?!js-)\S+)", tried.stdout, re.M)
        if (done := _apt("download", package, *libraries, directory=temp)).returncode != 0:
            raise Failure(f"{name} is not installed, and its package cannot be fetched:\n{done.stderr}")
        for deb in glob.glob(f"{temp}/*.deb"):
            subprocess.run(["dpkg-deb", "--extract", deb, f"{temp}/root"], check=True)
        os.rename(f"{temp}/root", root)


def command(name: str, *packages: str) -> list[str]:
    """The words that start the program."""
    if installed := shutil.which(name, path=PATH):
        return [installed]
    if not has_apt():
        raise Failure(f"{name} is not installed: install its package")
    cache = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "regent-tests")
    root = os.path.join(cache, name)
    os.makedirs(cache, exist_ok=True)
    with open(f"{root}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(root):
            _unpack(name, packages or (name,), root)
    libraries = ":".join(glob.glob(f"{root}/usr/lib/*-linux-*"))
    return ["env", f"LD_LIBRARY_PATH={libraries}", glob.glob(f"{root}/usr/*bin/{name}")[0]]
