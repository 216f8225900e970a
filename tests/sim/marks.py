#!/usr/bin/python3
"""Looks whether the simulator reaches every mark (lib/base/mark.h) within 2,000 seeds.

    tests/sim/marks.py [--binary FILE] [--seeds N] [--begin N] [--all] [--keep] [--reached MARK ...]

Its own seeds are worlds of MariaDB, which has all marks.
FILE is a build with MUTANTS=1. --reached: marks that other seeds of this build have reached already.

Runs first the seeds that sim/marks.txt keeps because they reach what few seeds do, then seeds 1 to N, fifty at a time,
in a circle that begins with --begin, and ends as soon as all is reached. Another beginning for each commit spreads all
of them over many commits. With --all it runs them all and prints the table, for only then a frequency is one; --keep
also writes the seeds to be kept anew.

sim/marks.txt excuses marks, one a line: "NAME: why no seed reaches it". Its lines "seeds: N N ..." hold what is kept.
Wrong: a mark that N seeds do not reach and nobody excuses; an excuse without a reason, or of a mark that does not
exist; with --all an excused mark that 1 % of the seeds reach. Exit 1 when something is wrong or a seed fails.
"""
import argparse
import concurrent.futures
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BINARY = os.path.join(ROOT, "build", "mutants", "regent-sim")
EXCUSES = os.path.join(ROOT, "sim", "marks.txt")
CHUNK = 50
OTHER_SEED = 0  # Stands for the seeds behind --reached.
STALE_SHARE = 0.01
RARE_SHARE = 0.1  # What fewer seeds reach may be missing in a chunk.
KEPT_EACH = 2  # Seeds of a rare mark: a change of the product gives a seed another world.


def read_excuses(text):
    """Name to reason, the seeds that are kept, and what is wrong with the lines themselves."""
    excuses, kept, wrong = {}, [], []
    for line in text.splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, _, reason = line.partition(":")
        if name == "seeds":
            kept += [int(seed) for seed in reason.split()]
            continue
        if len(reason.split()) < 3:
            wrong.append(f"{name}: the excuse has no reason")
        if name in excuses:
            wrong.append(f"{name}: excused twice")
        excuses[name] = reason.strip()
    return excuses, kept, wrong


def missing(reached, excuses):
    return sorted(name for name, seeds in reached.items() if not seeds and name not in excuses)


def unknown(reached, excuses):
    return [f"{name}: excused, and there is no such mark" for name in sorted(set(excuses) - set(reached))]


def judge(reached, excuses, seeds, is_all):
    """'reached': name to the seeds that reached it. Returns what is wrong, a line each."""
    wrong = unknown(reached, excuses)
    wrong += [f"{name}: not reached in {seeds} seeds, and not excused in sim/marks.txt"
              for name in missing(reached, excuses)]
    stale = [name for name in sorted(set(excuses) & set(reached)) if len(reached[name]) >= STALE_SHARE * seeds]
    if is_all:
        wrong += [f"{name}: excused, and reached in {len(reached[name])} of {seeds} seeds: take it out of sim/marks.txt"
                  for name in stale]
    return wrong


def choose_kept(reached, excuses, seeds):
    """Few seeds that reach each rare mark KEPT_EACH times, where so many do."""
    rare = {name: set(found) for name, found in reached.items()
            if found and name not in excuses and len(found) < RARE_SHARE * seeds}
    left = {name: min(KEPT_EACH, len(found)) for name, found in rare.items()}
    kept = []
    while any(left.values()):
        worth = {}
        for name, found in rare.items():
            for seed in found if left[name] else ():
                worth[seed] = worth.get(seed, 0) + 1
        best = min(worth, key=lambda seed: (-worth[seed], seed))
        kept.append(best)
        for name, found in rare.items():
            if best in found:
                found.remove(best)
                left[name] = max(0, left[name] - 1)
    return sorted(kept)


def write_kept(path, kept):
    with open(path, encoding="utf-8") as f:
        lines = [line for line in f.read().splitlines() if not line.startswith("seeds:")]
    rows = [kept[i:i + 20] for i in range(0, len(kept), 20)]
    with open(path, "w", encoding="utf-8") as f:
        f.write("\n".join(lines + ["seeds: " + " ".join(map(str, row)) for row in rows]) + "\n")


def read_marks(output):
    return {m[0]: int(m[1]) for m in re.findall(r"^mark (\w+) (\d+)$", output, re.M)}


def run_seed(binary, seed):
    """Marks, each with 1 when it was reached, and what failed."""
    argv = [binary, "--quiet", "--no-live", "--marks", "--flavour", "mariadb", "--seed", str(seed)]
    done = subprocess.run(argv, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    marks = read_marks(done.stdout)
    if not marks or done.returncode == 2:
        sys.exit(f"marks: {binary} has no marks: make sim-builds\n{done.stdout}")
    return marks, re.findall(r"^FAILED .*$", done.stdout, re.M)


def chunks(seeds, begin):
    """1 to 'seeds' in pieces, that of 'begin' first."""
    pieces = [range(first, min(first + CHUNK, seeds + 1)) for first in range(1, seeds + 1, CHUNK)]
    at = begin // CHUNK % len(pieces)
    return pieces[at:] + pieces[:at]


def run_seeds(o, excuses, kept):
    """Number of seeds, mark to the seeds that reached it, what failed."""
    reached, failed, done = {name: [OTHER_SEED] for name in o.reached}, [], set()
    pieces = chunks(o.seeds, o.begin)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for piece in pieces if o.all else [kept, *pieces]:
            if done and not o.all and not missing(reached, excuses):
                break
            new = [seed for seed in piece if seed not in done]
            for seed, (marks, problems) in zip(new, pool.map(lambda seed: run_seed(o.binary, seed), new)):
                for name, count in marks.items():
                    reached.setdefault(name, []).extend([seed] * count)
                failed += problems
            done.update(new)
            if piece is not kept:
                print(f"marks: seeds {piece[0]} to {piece[-1]}; missing: "
                      + (", ".join(missing(reached, excuses)) or "none"), flush=True)
    return len(done), reached, failed


def selftest():
    reached = {"a": list(range(20)), "b": [], "c": list(range(19))}
    assert judge(reached, {"b": "r"}, 2000, True) == []
    assert len(judge(reached, {}, 2000, False)) == 1
    assert len(judge(reached, {"b": "r", "a": "r"}, 2000, True)) == 1
    assert judge(reached, {"b": "r", "a": "r"}, 2000, False) == []
    assert judge(reached, {"b": "r", "c": "r"}, 2000, True) == []
    assert len(judge(reached, {"b": "r", "d": "r"}, 10, False)) == 1
    assert read_excuses("# x\n\na: it cannot be\nseeds: 4 7\n") == ({"a": "it cannot be"}, [4, 7], [])
    assert len(read_excuses("a:\n")[2]) == 1
    assert len(read_excuses("a: it cannot be\na: it cannot be\n")[2]) == 1
    assert read_marks("mark a 3\nmarks: 1 of 1 reached\n") == {"a": 3}
    assert choose_kept({"a": [1, 2, 3], "b": [3], "c": [], "d": list(range(99))}, {}, 1000) == [1, 3]
    assert [piece[0] for piece in chunks(150, 60)] == [51, 101, 1]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binary", default=BINARY)
    parser.add_argument("--seeds", type=int, default=2000)
    parser.add_argument("--begin", type=int, default=0)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--reached", nargs="*", default=[])
    o = parser.parse_args()
    o.all |= o.keep
    selftest()
    with open(EXCUSES, encoding="utf-8") as f:
        excuses, kept, wrong = read_excuses(f.read())
    seeds, reached, failed = run_seeds(o, excuses, kept)
    wrong += judge(reached, excuses, seeds, o.all)
    if o.all:
        print("| mark | seeds | |\n|---|---|---|")
        for name, found in sorted(reached.items(), key=lambda item: (len(item[1]), item[0])):
            print(f"| {name} | {len(found)} | {excuses.get(name, '')} |")
    if o.keep:
        write_kept(EXCUSES, choose_kept(reached, excuses, seeds))
    for line in failed + wrong:
        print(f"marks: {line}")
    print(f"marks: {sum(bool(found) for found in reached.values())} of {len(reached)} reached, {len(excuses)} excused, "
          f"in {seeds} seeds; {len(wrong)} wrong")
    return 1 if wrong or failed else 0


if __name__ == "__main__":
    sys.exit(main())
