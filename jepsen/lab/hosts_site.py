"""Whole hosts with systemd, by the script `host`: each has one service, and a disk for its data."""
import contextlib
import glob
import os
import platform
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from jepsen.lab import base
from jepsen.lab.hosts_disk import Disk
from jepsen.nemesis import namespaces
from jepsen.stage.scene import Failure, Scene, tail

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "host")
SWITCHES = "/var/lib/switches"
# Units of the base that no host needs. With mariadb.socket a killed server looks silent
# (docs/operate/rare-failures.md).
MASKED = ("mariadb.socket", "mariadb.service", "ssh.service", "e2scrub_reap.service", "timers.target", "getty.target")


@dataclass(frozen=True)
class Service:
    unit: str
    program: str
    port: int
    data: str  # Where the host sees its disk.
    disk_mb: int


MARIADB = Service("mariadb.service", "mariadbd", 3306, "/var/lib/mysql", 3072)
REGENTD = Service("regentd.service", "regentd", 7401, "/var/lib/regent", 256)
AGENT_UNIT = "regent-agent.service"


class Site:
    """The hosts of a scene, and their network."""

    def __init__(self, scene: Scene) -> None:
        self.scene, self.dir = scene, scene.path("hosts")
        release = platform.freedesktop_os_release()
        self.suite: str = os.environ.get("REGENT_HOSTS_SUITE") or release.get("VERSION_CODENAME") or ""
        if release["ID"] != "debian" or not self.suite:
            raise Failure(f"whole hosts need Debian, and this is {release['PRETTY_NAME']}")
        self.call("check")
        # Hosts outlive the process that boots them. The sweeper also sees the end of a harness that was killed.
        with open(scene.log_path("sweeper"), "wb") as log:
            self._sweeper = subprocess.Popen(["sh", "-c", 'read -r line; exec "$0" down --all', SCRIPT],
                                             stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True,
                                             env=os.environ | {"REGENT_HOSTS": self.dir})
        scene.at_close(self._sweep)

    def _sweep(self) -> None:
        self._sweeper.communicate(b"\n")
        if self._sweeper.returncode != 0:
            raise Failure(f"hosts are left in {self.dir}: {tail(self.scene.log_path('sweeper')).strip()}")

    def call(self, *words: str, seconds: float = 180) -> str:
        """Runs the script; returns its output."""
        errors = Path(self.scene.log_path("host"))
        errors.unlink(missing_ok=True)
        with tempfile.TemporaryFile("w+", dir=self.scene.dir) as output:
            child = self.scene.spawn("host", [SCRIPT, *words], env={"REGENT_HOSTS": self.dir}, stdout=output)
            try:
                code = child.wait(seconds)
            except subprocess.TimeoutExpired:
                raise Failure(f"not within {seconds} s: host {' '.join(words)}") from None
            finally:
                self.scene.end(child)
            if code != 0:
                raise Failure(f"host {' '.join(words[:3])}: {tail(errors).strip().removeprefix('host: ') or code}")
            output.seek(0)
            return output.read().strip()

    def enter(self) -> None:
        """Moves this process onto the network of the hosts, until the scene closes."""
        home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.scene.at_close(lambda: os.close(home))
        self.scene.at_close(lambda: namespaces.enter(home))
        with open(self.call("netns", "lan"), "rb") as lan:
            namespaces.enter(lan.fileno())


class WholeHost(base.Host):
    """It is off at first. A power cut spares its root, so that the journal stays whole."""

    def __init__(self, site: Site, name: str, number: int, service: Service) -> None:
        self.name, self.address, self.port, self.service = name, f"10.77.0.{number}", service.port, service
        self._site, self._dir = site, Path(site.dir, name)
        self._identity = name, str(number), site.suite
        site.call("prepare", *self._identity)
        self.netns = site.call("netns", name)
        self.drive = Disk(str(self._dir / "disk"), service.disk_mb)
        self.disk = self.drive.path
        self.data = os.path.join(self.disk, "data")
        os.mkdir(self.data)
        self.switches = self.path(SWITCHES)
        self.write(f"{SWITCHES}/clock", "+0\n")
        for unit in set(MASKED) - {service.unit}:
            os.symlink("/dev/null", self.path(f"/etc/systemd/system/{unit}"))

    def path(self, inside: str) -> str:
        """A file of its root, as the harness sees it."""
        return f"{self._dir}/root{inside}"

    def live_path(self, inside: str) -> str:
        """The same for what only the running host has, such as /run. It leads nowhere while the host is off."""
        leader = tail(self._dir / "leader").strip()
        return f"/proc/{leader}/root{inside}" if leader else self.path(inside)

    def write(self, inside: str, content: str | bytes, mode: int = 0o644) -> None:
        file = Path(self.path(inside))
        file.parent.mkdir(exist_ok=True)
        file.parent.chmod(0o755)
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        file.chmod(mode)

    def put(self, source: str, inside: str, mode: int = 0o644) -> None:
        self.write(inside, Path(source).read_bytes(), mode)

    def run(self, *argv: str) -> str:
        return self._site.call("run", self.name, *argv)

    def nft_command(self) -> list[str]:
        """The host's own, also while it is off: the nft of Debian 12 crashes on sets that Debian 13's has made."""
        return ["nsenter", f"--net={self.netns}", "chroot", self.path("/"), "/usr/sbin/nft"]

    def signal(self, number: int) -> None:
        self._signal(self.service.unit, self.service.program, number)

    def signal_agent(self, number: int) -> None:
        self._signal(AGENT_UNIT, "regent-agent", number)

    def _signal(self, unit: str, program: str, number: int) -> None:
        """Not by systemctl: it is too slow for faults that hit two hosts at once."""
        pids = set()
        for group in tail(self._dir / "cgroups").splitlines():
            for file in glob.glob(f"{glob.escape(group)}/**/{unit}/cgroup.procs", recursive=True):
                pids.update(tail(file, 1000).split())
        for pid in pids:
            if tail(f"/proc/{pid}/comm").strip() == program:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), number)

    def power_off(self) -> None:
        self._site.call("kill", self.name)
        self.drive.lose_power()

    def power_on(self) -> None:
        """Returns when the host has booted."""
        self._site.call("up", *self._identity, f"--bind={self.data}:{self.service.data}")

    def save_journal(self, path: str) -> None:
        """What its service, and systemd about it, said in all boots."""
        with open(path, "wb") as log:
            subprocess.run(["journalctl", "--directory", self.path("/var/log/journal"), "--unit", self.service.unit,
                            "--unit", AGENT_UNIT, "--output=short-iso-precise", "--utc", "--no-hostname"],
                           stdout=log, stderr=log)
