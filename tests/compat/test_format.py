"""A released version of the format never changes: what is stored otherwise needs a new one (fsm/version.h)."""
import glob
import json
import os
import re
import subprocess

from each_release import each_release
from jepsen.stage.scene import ROOT, binary
from released import RELEASES
from shape import differences
from stored import unpack

REPLICATED = ("command.proto", "snapshot.proto")
# Their enums are stored or sent as numbers.
HEADERS = ("fsm/state.h", "fsm/command.h", "proto/client.h", "model/view.h", "plan/host.h")


def output(*argv, stdin=""):
    done = subprocess.run(argv, input=stdin, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def read(*parts):
    with open(os.path.join(*parts), encoding="utf-8") as f:
        return f.read()


@each_release()
def test_the_stored_log_makes_the_same_state(scene, release):
    """`log check` prints size and digest of the last state: from the snapshot on, then from the first entry on."""
    data = os.path.join(unpack(release, scene.path("data")), "m1")
    old = output(release.program("regent"), "log", "check", data)
    assert re.search(r"entries 1 to \d+, snapshots? 1024", old), old
    figures = re.search(r"state at index \d+: \d+ bytes\nlogs agree: \d+ entries, digest \w+", old)[0]
    assert figures in output(binary("regent"), "log", "check", data)
    for snapshot in glob.glob(os.path.join(data, "raft", "snapshot-*")):
        os.unlink(snapshot)
    assert figures in output(binary("regent"), "log", "check", data)


@each_release()
def test_the_stored_commands_mean_the_same(scene, release):
    data = os.path.join(unpack(release, scene.path("data")), "m1")
    old, new = ([json.loads(line) for line in output(program, "--json", "log", "dump", data).splitlines()]
                for program in (release.program("regent"), binary("regent")))
    assert len(old) > 100 and differences(old, new) == []


def fields_of(tree):
    """(file, message, number) -> the type and the name."""
    found = {}
    for file in os.listdir(os.path.join(tree, "proto")):
        if file.endswith(".proto"):
            text = output("awk", "-f", f"{ROOT}/proto/settings.awk", f"{ROOT}/fsm/settings.h",
                          f"{ROOT}/fsm/server_settings.h", f"{tree}/proto/{file}")
            text = re.sub(r"//.*", "", text)
            for inner in re.findall(r"^  message .*?\}", text, re.M | re.S):  # It would end the outer one.
                text = text.replace(inner, "") + inner.lstrip() + "\n"
            for message, body in re.findall(r"^message (\w+) \{(.*?)\}", text, re.M | re.S):
                found |= {(file, message, int(number)): field.split()
                          for field, number in re.findall(r"([\w. ]+?) *= *(\d+)", body)}
    assert len(found) > 100
    return found


@each_release()
def test_fields_stay(release):
    """Each number keeps its type. A field may get another name, but not that of another one."""
    old, new = fields_of(release.file()), fields_of(ROOT)
    numbers = {(*key[:2], field[-1]): key[2] for key, field in new.items()}
    assert [(key, field) for key, field in old.items()
            if new.get(key, [])[:-1] != field[:-1] or numbers.get((*key[:2], field[-1]), key[2]) != key[2]] == []


def numbers_of(tree, scene):
    """Each constant of a named enum -> its value; not those that count the others."""
    headers = [header if tree == ROOT else header.replace("model/", "plan/") for header in HEADERS]
    includes = "".join(f"#include <{header}>\n" for header in headers)  # With quotes gcc would take today's.
    gcc = ("gcc", "-x", "c", "-D_GNU_SOURCE", f"-I{tree}", "-")
    bodies = re.findall(r"\benum \w+ *\{(.*?)\}", output(*gcc, "-E", "-P", stdin=includes), re.S)
    names = [name for body in bodies for name in re.findall(r"(?:^|,)\s*(\w+)", body)
             if not name.endswith(("_N", "_count"))]
    prints = "".join(f'printf("{name} %d\\n", (int){name});\n' for name in names)
    output(*gcc, "-o", scene.path("numbers"), stdin=f"{includes}#include <stdio.h>\nint main(void) {{ {prints} }}\n")
    return dict(line.split() for line in output(scene.path("numbers")).splitlines())


@each_release(*RELEASES[1:])  # The first has other headers.
def test_numbers_stay(scene, release):
    """Of kinds, steps, states, requests and the like: a new one goes to the end. A constant may get another name."""
    old, new = numbers_of(release.file(), scene), numbers_of(ROOT, scene)
    kept = old.keys() & new.keys()
    assert len(kept) > 200
    assert {name: (old[name], new[name]) for name in kept if old[name] != new[name]} == {}


@each_release(RELEASES[-1])
def test_a_new_field_needs_a_new_version(release):
    speaks = int(re.search(r"FSM_VERSION_MAX = (\d+)", read(ROOT, "fsm", "version.h"))[1])
    added = {key for key in fields_of(ROOT).keys() - fields_of(release.file()).keys() if key[0] in REPLICATED}
    assert speaks > release.version or added == set()


def tables_of(program):
    with open(program, "rb") as f:
        return set(re.findall(rb"CREATE TABLE IF NOT EXISTS regent\.[^;\0]+", f.read()))


@each_release()
def test_tables_stay(release):
    """Servers keep the tables that a release has made in the schema regent: IF NOT EXISTS brings them no change."""
    old = tables_of(release.program("regentd"))
    assert len(old) >= 2 and old - tables_of(binary("regentd")) == set()
