"""The only way to a host of `--cluster`: a script over SSH, as root, that begins with a look at the marker."""
import contextlib
import os
import shlex
import subprocess
import tempfile
from typing import NamedTuple

from jepsen.lab.remote_file import ClusterFile
from jepsen.stage.scene import Failure

MARKER = "/etc/regent-jepsen-may-break-this-host"  # It holds the name of the cluster. Only people write it.
UNMARKED = 99  # The exit code of a script that found no marker.
BEGAN = "regent-jepsen: the script began"  # What a login prints before it is not ours.
SLACK_S = 15  # For SSH itself, beside the time of a script.
# A connection serves all scripts, and ends by itself after a harness that was killed.
OPTIONS = ("BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=3", "ServerAliveCountMax=4", "ControlMaster=auto",
           "ControlPersist=20", "ClearAllForwardings=yes", "ForwardAgent=no", "RequestTTY=no")
AS_ROOT = '[ "$(id -u)" = 0 ] && exec sh -s "$SSH_CONNECTION"; exec sudo -n sh -s "$SSH_CONNECTION"'


class Unmarked(Failure):
    """The host was left as it is."""


class Answer(NamedTuple):
    code: int
    output: str
    errors: str


def how_to_mark(cluster: str) -> str:
    return (f"If the harness may kill its programs and cut its network, and the data of {cluster} may be lost, run "
            f"there as root:\n    echo {cluster} >{MARKER}")


class Machine:
    def __init__(self, file: ClusterFile, name: str, socket: str) -> None:
        self.name, self._cluster, self._socket = name, file.cluster, socket
        self._ssh = [*file.ssh, *(f"-o{option}" for option in OPTIONS), "-S", socket]

    def _guarded(self, script: str) -> str:
        """The braces keep a script that arrives in part from running."""
        return (f"{{ echo {BEGAN}; export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\n"
                f'[ -f {MARKER} ] && [ "$(cat {MARKER})" = {shlex.quote(self._cluster)} ] || exit {UNMARKED}\n'
                f"set -e\n{script}\n}} </dev/null\n")

    def attempt(self, script: str, seconds: float = 15) -> Answer:
        """The script goes through the standard input, so no command line shows it. Its $1 is SSH_CONNECTION."""
        # Files, because the connection that stays behind may keep a pipe open.
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            try:
                code = subprocess.run([*self._ssh, self.name, f"sh -c {shlex.quote(AS_ROOT)}"], stdout=out, stderr=err,
                                      input=self._guarded(script).encode(), timeout=seconds + SLACK_S,
                                      start_new_session=True).returncode  # The first Ctrl-C lets a round finish.
            except subprocess.TimeoutExpired:
                raise Failure(f"{self.name} does not answer over SSH within {seconds + SLACK_S:.0f} s") from None
            out.seek(0)
            err.seek(0)
            _, began, output = out.read().decode(errors="replace").partition(BEGAN + "\n")
            errors = err.read().decode(errors="replace")
        if not began or code == 255:
            raise Failure(f"{self.name} gives no shell of root: {errors.strip() or f'ssh ended with {code}'}\n"
                          "    SSH must work without a question, as root or as a user whose sudo needs no password.")
        if code == UNMARKED:
            raise Unmarked(f"{self.name} has no marker for {self._cluster}, and is left alone. "
                           + how_to_mark(self._cluster))
        return Answer(code, output, errors)

    def run(self, what: str, script: str, seconds: float = 15) -> str:
        """'what' completes "HOST cannot"."""
        code, output, errors = self.attempt(script, seconds)
        if code != 0:
            raise Failure(f"{self.name} cannot {what}: {errors.strip() or f'exit code {code}'}")
        return output

    def close(self) -> None:
        if os.path.exists(self._socket):
            with contextlib.suppress(subprocess.TimeoutExpired):
                subprocess.run([*self._ssh, "-O", "exit", self.name], stdin=subprocess.DEVNULL, capture_output=True,
                               timeout=SLACK_S)
