"""Headless Chromium with one tab, driven by the DevTools protocol over a pipe. It resolves no name."""
import json
import os
import signal
import socket
import subprocess
import time

DEADLINE_SECONDS = 120
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-extensions", "--disable-dev-shm-usage",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND", "--remote-debugging-pipe"]


class Browser:
    def __init__(self, program, profile):
        self._socket, theirs = socket.socketpair()
        self._socket.settimeout(DEADLINE_SECONDS)
        flags = [*FLAGS, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        with theirs:  # Chromium reads descriptor 3 and writes 4.
            self._child = subprocess.Popen(["sh", "-c", 'exec "$@" 3<&0 4<&0', "sh", program, *flags, "about:blank"],
                                           stdin=theirs, start_new_session=True, env={**os.environ, "TMPDIR": profile})
        self._unread, self._calls_n, self._tab = b"", 0, {}
        self.events = []

    def close(self):
        os.killpg(self._child.pid, signal.SIGKILL)
        self._child.wait()
        self._socket.close()

    def _receive(self):
        while b"\0" not in self._unread:
            more = self._socket.recv(1 << 20)
            assert more, "Chromium has ended"
            self._unread += more
        message, self._unread = self._unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **params):
        self._calls_n += 1
        request = {"id": self._calls_n, "method": method, "params": params, **self._tab}
        self._socket.sendall(json.dumps(request).encode() + b"\0")
        while (message := self._receive()).get("id") != self._calls_n:
            self.events.append(message)
        assert "error" not in message, (method, message)
        return message["result"]

    def seen(self, method):
        return [event["params"] for event in self.events if event.get("method") == method]

    def open(self, url):
        if not self._tab:
            target = self.call("Target.createTarget", url="about:blank")
            self._tab = self.call("Target.attachToTarget", flatten=True, **target)
            for domain in ("Page", "Runtime", "Log", "Network"):
                self.call(domain + ".enable")
        self.resize(1200, 900)
        self.events.clear()
        self.call("Page.navigate", url=url)
        while not self.seen("Page.loadEventFired"):
            self.events.append(self._receive())

    def resize(self, width, height):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def value(self, expression):
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def wait(self, expression, is_wanted=bool):
        deadline = time.monotonic() + DEADLINE_SECONDS / 4
        while not is_wanted(value := self.value(expression)):
            assert time.monotonic() < deadline, f"{expression} is {value!r}; errors: {self.errors()}"
            time.sleep(0.02)
        return value

    def wait_for_text(self, selector, text):
        return self.wait(f"document.querySelector({selector!r})?.textContent ?? ''", lambda value: text in value)

    def box(self, selector):
        """Scrolls to the element, and returns its place in the window."""
        return self.value(f"""new Promise(done => {{
            const element = document.querySelector({selector!r});
            element.scrollIntoView({{block: "nearest"}});
            requestAnimationFrame(() => requestAnimationFrame(() => done(element.getBoundingClientRect().toJSON())));
        }})""")

    def mouse(self, kind, x, y, **more):
        self.call("Input.dispatchMouseEvent", type="mouse" + kind, x=x, y=y, **more)

    def click(self, selector):
        box = self.box(selector)
        for kind in ("Pressed", "Released"):
            self.mouse(kind, box["x"] + box["width"] / 2, box["y"] + box["height"] / 2, button="left", clickCount=1)

    def press(self, *keys):
        for key in keys:
            self.call("Input.dispatchKeyEvent", type="keyDown", key=key)

    def errors(self):
        """Exceptions, and breaches of the page's policy."""
        logged = [seen["entry"] for seen in self.seen("Log.entryAdded") if seen["entry"]["level"] == "error"]
        return logged + self.seen("Runtime.exceptionThrown")
