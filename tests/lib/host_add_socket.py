"""The real regent-host-add behind a socket, as systemd starts it, with a stand-in for `regent host add`."""
import os
import socket
import subprocess
import threading
from pathlib import Path

from jepsen.stage.scene import binary

# The name of the host says what becomes of it. Its installation lasts until the test lets it end.
COMMAND = r"""#!/bin/bash
cd "$(dirname "$0")"
echo "$*" >>host-add.calls
echo '[ 0 done,  5 left] preflight'
case $3 in
full=*) printf '    full: it has <b>data</b>\0\033\377\r\n' >&2; exit 5 ;;
loud=*) seq 30000; exit 0 ;;
stuck=*) sleep 60 & echo $! >host-add.child; wait ;;
esac
[ "$6" != --dry-run ] || { echo '    done, 1 s'; exit 0; }
printf '    done, 1 s\n[ 1 done,  4 left] install\n'
[ -z "$REGENT_REPORT_PROGRESS" ] || echo '@progress 1 6'
until rm host-add.go 2>/dev/null; do sleep 0.1; done
echo '    done, 20 s'
echo ended >>host-add.calls
"""


class HostAddSocket:
    def __init__(self, scene):
        self.scene, self.path, self.limit_s, self.services = scene, scene.path("host-add.sock"), 60, []
        self._command = scene.write("host-add.command", COMMAND, 0o755)
        scene.write("host-add.calls", "")

    def switch_on(self):
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(self.path)
        listener.listen()
        thread = threading.Thread(target=self._accept, args=(listener,), daemon=True)
        thread.start()
        self.scene.at_close(lambda: self._end(listener, thread))

    def _accept(self, listener):
        while True:
            try:
                connection = listener.accept()[0]
            except OSError:
                return
            with connection:
                argv = [binary("regent-host-add"), self._command, self.scene.path("host-add.lock"), str(self.limit_s)]
                self.services.append(subprocess.Popen(argv, stdin=connection, stdout=subprocess.DEVNULL))

    def _end(self, listener, thread):
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()
        listener.close()
        if os.path.isdir(self.scene.dir):
            self.let_end()
        assert {service.wait(90) for service in self.services} <= {0}

    def let_end(self):
        self.scene.write("host-add.go", "")

    def calls(self):
        return Path(self.scene.path("host-add.calls")).read_text().splitlines()

    def ask(self, request):
        """As a manager would. Returns the output and the exit code."""
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(30)
            client.connect(self.path)
            client.sendall(request)
            client.shutdown(socket.SHUT_WR)
            said = b""
            while said[-2:-1] != b"\0":
                said += (more := client.recv(4096))
                assert more, said
        return said[:-2].decode(), said[-1]
