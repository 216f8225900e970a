"""What `regent upgrade` refuses before it logs in anywhere. The upgrade itself: tests/hosts/test_upgrade.py."""
import json
import subprocess

import pytest
from jepsen.stage.scene import binary

FAILED, USAGE, NO_LEADER = 1, 2, 3


@pytest.mark.parametrize("words, code, text", [
    (["missing.deb"], FAILED, "missing.deb"),
    (["notes.txt"], FAILED, "notes.txt is no Debian package"),
    (["empty.deb"], FAILED, "empty.deb is no Debian package"),
    (["regent.deb", "--ssh", "ssh -i 'my key"], USAGE, "--ssh has a quote that is not closed"),
    (["regent.deb", "--ssh", " "], USAGE, "--ssh must begin with a program"),
    (["regent.deb", "--json"], USAGE, "prints no JSON"),
    (["regent.deb"], NO_LEADER, "Nothing was changed"),
])
def test_refusals(tmp_path, words, code, text):
    (tmp_path / "notes.txt").write_text("no package\n")
    (tmp_path / "empty.deb").touch()
    (tmp_path / "regent.deb").write_text("!<arch>\ndebian-binary   ")
    done = subprocess.run([binary("regent"), "--connect", str(tmp_path / "none.sock"), "--tls-dir", "", "upgrade",
                           *words], cwd=tmp_path, capture_output=True, text=True, timeout=30)
    assert done.returncode == code and text in done.stderr, done.stderr
    if "--json" in words:
        assert text in json.loads(done.stdout)["error"]
    else:
        assert done.stdout == ""
