"""Servers of a test that receive what Regent sends."""
import email
import email.policy
import socketserver
import threading


class Receiver:
    """A server of this test that answers with 'codes' in turn, and then accepts."""

    def __init__(self, scene, handler, *codes):
        self.server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler)
        self.server.codes, self.server.got = list(codes), []
        self.got, self.port = self.server.got, self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        scene.at_close(self.close)

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class Smtp(socketserver.StreamRequestHandler):
    def greet(self):
        self.wfile.write(b"220 test\r\n")
        return True

    def handle(self):
        if not self.greet():
            return
        while (line := self.rfile.readline()) and not line.startswith(b"QUIT"):
            code = self.server.codes.pop(0) if line.startswith(b"RCPT") and self.server.codes else 250
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 send\r\n")
                lines = (text.removeprefix(b".") for text in iter(self.rfile.readline, b".\r\n"))
                self.server.got.append(email.message_from_bytes(b"".join(lines), policy=email.policy.default))
            self.wfile.write(b"%d said\r\n" % code)
