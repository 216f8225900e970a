#!/usr/bin/python3
"""The kept scenarios of the simulator (tests/sim/README.md), and a way to make one:

    tests/sim/scenarios.py FILE ARGUMENT ...

searches with these arguments of regent-sim for what their line "expect" asks for, minimises it, and writes it to FILE.
The comments at the top of an existing FILE stay. Exit 1 when nothing was found.

    tests/sim/scenarios.py --reseed [FILE ...]

gives each of these scenarios, or all, the first of its seeds that does what it expects. Exit 1 when one fails.
"""
import glob
import os
import re
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BINARY = os.path.join(ROOT, "build", "mutants", "regent-sim")
FOLDERS = ("regressions", "mutants", "marks")


def files(folder: str) -> list[str]:
    return sorted(glob.glob(os.path.join(ROOT, "tests", "sim", folder, "*")))


def read(path: str) -> str:
    with open(path, encoding="utf-8") as f:
        return f.read()


def expected(path: str) -> dict[str, str]:
    """The values of its line "expect"."""
    line = re.search(r"^expect .*$", read(path), re.M)
    return dict(re.findall(r"(\w+)=(\S+)", line.group(0))) if line else {}


def all_expected(key: str) -> set[str]:
    """The marks, or the mutants, that have a scenario."""
    return {expected(path)[key] for folder in FOLDERS for path in files(folder) if key in expected(path)}


def simulate(binary: str, arguments: list[str]) -> tuple[int, str]:
    done = subprocess.run([binary, "--quiet", *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    return done.returncode, done.stdout


def minimised(output: str) -> str:
    """The first scenario that --minimise has printed; "": none."""
    found = re.search(r"^minimised: .*\n((?:.+\n)+)\n", output, re.M)
    return found.group(1) if found else ""


def keep(binary: str, path: str, arguments: list[str]) -> str:
    """Returns what went wrong; "" when 'path' is written."""
    code, output = simulate(binary, ["--minimise", *arguments])
    scenario = minimised(output)
    if code != 0 or not scenario:
        return output
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as tried:
        tried.write(scenario)
        tried.flush()
        code, output = simulate(binary, ["--play", tried.name])
    if code != 0:
        return scenario + output
    comments = re.findall(r"^#.*\n", read(path), re.M) if os.path.exists(path) else []
    if comments:
        scenario = "".join(comments) + re.sub(r"^#.*\n", "", scenario, flags=re.M)
    with open(path, "w", encoding="utf-8") as f:
        f.write(scenario)
    return ""


def reseed(binary: str, path: str) -> str:
    """Returns what went wrong; "" when 'path' begins with a seed that does what it expects."""
    code, output = simulate(binary, ["--play", path])
    played = re.search(r"as expected with seed (\d+)", output)
    if code != 0 or not played:
        return f"{path}: exit {code}\n{output}"
    scenario = re.sub(r"^(world .*?\bseed=)\d+", rf"\g<1>{played.group(1)}", read(path), flags=re.M)
    with open(path, "w", encoding="utf-8") as f:
        f.write(scenario)
    return ""


def main(arguments: list[str]) -> str:
    if arguments[:1] == ["--reseed"]:
        paths = arguments[1:] or [path for folder in FOLDERS for path in files(folder)]
        return "".join(reseed(BINARY, path) for path in paths)
    if len(arguments) < 2:
        return str(__doc__)
    return keep(BINARY, arguments[0], arguments[1:])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) or 0)
