"""The dashboard in Chromium. A Page has the methods of Playwright's page, which web/test/driver.js performs."""
import json
import os
import shutil
import subprocess

from jepsen.stage.scene import ROOT
from jepsen.stage.outside import token_of

WEB = os.path.join(ROOT, "web")
IS_POSSIBLE = bool(shutil.which("chromium")) and os.path.isdir(os.path.join(WEB, "node_modules"))
SECONDS = 90  # For what a call waits for.
LAZY = ("getBy", "locator", "filter", "first", "last")  # They name an element, and do nothing yet.


class Chain:
    """Keyword arguments become the last argument, Playwright's options."""

    def __init__(self, perform, calls=()):
        self._perform, self._calls = perform, list(calls)

    def __getattr__(self, name):
        if name.startswith("_"):
            raise AttributeError(name)
        return Chain(self._perform, [*self._calls, [name, None]])

    def __call__(self, *arguments, **options):
        *before, (name, _) = self._calls
        calls = [*before, [name, [*arguments, *([options] if options else [])]]]
        return Chain(self._perform, calls) if name.startswith(LAZY) else self._perform(calls)


class Page(Chain):
    def __init__(self, scene):
        super().__init__(self._send)
        self._driver = subprocess.Popen(
            ["node", os.path.join(WEB, "test", "driver.js"), shutil.which("chromium"), str(SECONDS * 1000)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        scene.at_close(self._end)

    def _end(self):
        try:
            self._driver.communicate(timeout=30)
        except subprocess.TimeoutExpired:
            self._driver.terminate()  # Playwright then ends the browser.
            self._driver.wait()

    def _send(self, calls):
        print(json.dumps(calls, default=lambda regex: {"pattern": regex.pattern}), file=self._driver.stdin, flush=True)
        answer = json.loads(self._driver.stdout.readline())
        assert "error" not in answer, answer["error"]
        return answer["value"]

    def log_in(self, url, role):
        self.goto(url)
        self.getByLabel("Token").fill(token_of(role))
        self.keyboard.press("Enter")
        self.getByRole("navigation").waitFor()

    def visit(self, path):
        self.evaluate(f"location.hash = {json.dumps(path)}")

    def button(self, name):
        return self.getByRole("button", name=name, exact=True)

    def see(self, text, within="body"):
        """Waits until an element that the selector 'within' finds has the text, or a match of the pattern."""
        self.locator(within).filter(hasText=text).first().waitFor()
