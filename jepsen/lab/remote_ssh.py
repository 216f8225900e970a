"""The only way to a host of `--cluster`: a script over SSH, as root, that begins with a look at the marker."""
import contextlib
import os
import shlex
import subprocess
import tempfile
from typing import NamedTuple

from jepsen.lab.remote_file import ClusterFile
from jepsen.stage.scene import ROOT, Failure

MARKER = "/etc/regent-jepsen-may-break-this-host"  # It holds the name of the cluster. Only people write it.
UNMARKED = 99  # The exit code of a script that found no marker.
SSH_SCRIPT = os.path.join(ROOT, "deploy/script/ssh.sh")
NO_SHELL = (251, 252, 253, 255)  # Its own exit codes.
SLACK_S = 15  # For SSH itself, beside the time of a script.
# A connection serves all scripts, and ends by itself after a harness that was killed.
OPTIONS = ("ConnectTimeout=10", "ServerAliveInterval=3", "ServerAliveCountMax=4", "ControlMaster=auto",
           "ControlPersist=20", "ClearAllForwardings=yes", "ForwardAgent=no")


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
        return ("{ export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\n"
                f'[ -f {MARKER} ] && [ "$(cat {MARKER})" = {shlex.quote(self._cluster)} ] || exit {UNMARKED}\n'
                f"set -e\n{script}\n}} </dev/null\n")

    def attempt(self, script: str, seconds: float = 15) -> Answer:
        """The script goes through the standard input, so no command line shows it."""
        limit_s = round(seconds + SLACK_S)
        argv = ["bash", SSH_SCRIPT, "--ssh", shlex.join(self._ssh), str(limit_s), "over_ssh", self.name, "sh", "-s"]
        # Files, because the connection that stays behind may keep a pipe open.
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            try:
                code = subprocess.run(argv, stdout=out, stderr=err, input=self._guarded(script).encode(),
                                      timeout=limit_s,
                                      start_new_session=True).returncode  # The first Ctrl-C lets a round finish.
            except subprocess.TimeoutExpired:
                raise Failure(f"{self.name} does not answer over SSH within {limit_s} s") from None
            out.seek(0)
            err.seek(0)
            output, errors = out.read().decode(errors="replace"), err.read().decode(errors="replace")
        if code in NO_SHELL:
            raise Failure(f"{self.name} gives no shell of root: {errors.strip() or 'no reason was given'}\n"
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
