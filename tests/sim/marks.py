#!/usr/bin/python3
"""Counts how many seeds reach each mark (lib/base/mark.h), and prints the table (`make sim-marks`).

    tests/sim/marks.py [--binary FILE] [--seeds N] [--keep]

The seeds are worlds of MariaDB. FILE is a build with MUTANTS=1. --keep gives each rare mark that has no scenario one in
tests/sim/marks/, from the seed that reaches it soonest.

tests/sim/marks.txt excuses marks, one a line: "NAME: why no seed reaches it".
Wrong: a mark that no seed reaches, without a scenario or an excuse; an excuse without a reason, or of a mark that does
not exist, has a scenario, or is reached by 1 % of the seeds. Exit 1 when something is wrong or a seed fails.
"""
import argparse
import os
import re
import sys

import scenarios

EXCUSES = os.path.join(scenarios.ROOT, "tests", "sim", "marks.txt")
WORLD = ["--no-live", "--flavour", "mariadb"]
STALE_SHARE = 0.01
RARE_SHARE = 0.15  # What fewer seeds reach may be missing in the few of make test.


def read_excuses(text):
    """Name to reason, and what is wrong with the lines themselves."""
    excuses, wrong = {}, []
    for line in text.splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, _, reason = line.partition(":")
        if len(reason.split()) < 3:
            wrong.append(f"{name}: the excuse has no reason")
        if name in excuses:
            wrong.append(f"{name}: excused twice")
        excuses[name] = reason.strip()
    return excuses, wrong


def judge(reached, excuses, kept):
    """'reached': name to how many runs reached it. 'kept': marks with a scenario. Returns what is wrong."""
    wrong = [f"{name}: excused, and there is no such mark" for name in sorted(set(excuses) - set(reached))]
    wrong += [f"{name}: excused, and it has a scenario: take it out of tests/sim/marks.txt"
              for name in sorted(set(excuses) & kept)]
    wrong += [f"{name}: not reached: give it a scenario in tests/sim/marks/, or excuse it in tests/sim/marks.txt"
              for name, count in sorted(reached.items()) if count == 0 and name not in excuses and name not in kept]
    return wrong


def stale(reached, excuses, seeds):
    return [f"{name}: excused, and reached in {reached[name]} of {seeds} seeds: take it out of tests/sim/marks.txt"
            for name in sorted(set(excuses) & set(reached)) if reached[name] >= STALE_SHARE * seeds]


def read_marks(output):
    return {m[0]: int(m[1]) for m in re.findall(r"^mark (\w+) (\d+)", output, re.M)}


def soonest(output, name):
    return re.findall(r"(\d+)@", re.search(rf"^mark {name} .*$", output, re.M).group(0))


def keep(binary, output, name):
    path = os.path.join(scenarios.ROOT, "tests", "sim", "marks", name)
    for seed in soonest(output, name):
        problem = scenarios.keep(binary, path, ["--line", f"expect mark={name}", "--seed", seed, *WORLD])
        print(problem or f"marks: {name} has a scenario now", flush=True)
        if not problem:
            return


def selftest():
    reached = {"a": 20, "b": 0, "c": 19}
    assert judge(reached, {"b": "r"}, set()) == []
    assert judge(reached, {}, {"b"}) == []
    assert len(judge(reached, {}, set())) == 1
    assert len(judge(reached, {"b": "r"}, {"b"})) == 1
    assert len(judge(reached, {"b": "r", "d": "r"}, set())) == 1
    assert len(stale(reached, {"a": "r", "b": "r", "c": "r"}, 2000)) == 1
    assert read_excuses("# x\n\na: it cannot be\n") == ({"a": "it cannot be"}, [])
    assert len(read_excuses("a:\n")[1]) == 1
    assert len(read_excuses("a: it cannot be\na: it cannot be\n")[1]) == 1
    assert read_marks("mark a 2 7@20 4@31\nmarks: 1 of 1 reached\n") == {"a": 2}
    assert soonest("mark ab 1 9@3\nmark a 2 7@20 4@31\n", "a") == ["7", "4"]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binary", default=scenarios.BINARY)
    parser.add_argument("--seeds", type=int, default=2000)
    parser.add_argument("--keep", action="store_true")
    o = parser.parse_args()
    selftest()
    excuses, wrong = read_excuses(scenarios.read(EXCUSES))
    code, output = scenarios.simulate(o.binary, ["--marks", "--seeds", str(o.seeds), *WORLD])
    reached, kept = read_marks(output), scenarios.all_expected("mark")
    if not reached:
        sys.exit(f"marks: {o.binary} has no marks: make sim-builds\n{output}")
    print("| mark | seeds | |\n|---|---|---|")
    for name, count in sorted(reached.items(), key=lambda item: (item[1], item[0])):
        print(f"| {name} | {count} | {excuses.get(name, 'has a scenario' if name in kept else '')} |")
    for name, count in reached.items():
        if o.keep and 0 < count < RARE_SHARE * o.seeds and name not in kept and name not in excuses:
            keep(o.binary, output, name)
    wrong += judge(reached, excuses, kept) + stale(reached, excuses, o.seeds)
    for line in re.findall(r"^FAILED .*$", output, re.M) + wrong:
        print(f"marks: {line}")
    print(f"marks: {sum(count > 0 for count in reached.values())} of {len(reached)} reached, {len(excuses)} excused, "
          f"in {o.seeds} seeds; {len(wrong)} wrong")
    return 1 if wrong or code != 0 else 0


if __name__ == "__main__":
    sys.exit(main())
