#!/usr/bin/python3
"""The simulator's part of `make test` (suite "sim" of tests/run).

    tests/sim/run.py [--quick | --full] [--build DIR] [--asan DIR] [--mutants DIR] [--others DIR,...] [NAME ...]

--quick (make check) runs objects and exits, and needs only `make sim-builds`. --full (make test-full) runs more
seeds. The result depends on the sources alone.

objects: regent-sim links the very objects of libregent.a (all that it needs), and no file of sim/ defines a symbol of
theirs.
kept: the seeds of sim/seeds/. mutants: each is found by its kept seed; NAME.mysql is a second one, on MySQL.
repeat: a seed gives the same bytes twice, and with the other builds. compilers: the whole trace of seeds with several
clusters is the same, byte for byte, from every build of --others (make sim-compilers).
seeds: fixed seeds; two thirds in worlds that heal as a whole (liveness), the others in
worlds that heal partly (safety); the shares that the simulator promises, and its speed. minimise: what is left of a
failing seed fails alike. exits: a test for each exit code.
foreign: failovers of both flavours leave the channels from outside of a cluster alone.
marks: each is reached, or excused in sim/marks.txt. Those that the fixed seeds missed are sought in the seeds kept
there, then in 2,000 others (that no excuse is stale, and how often each mark is reached: make sim-marks).
Prints "ok NAME" or "FAILED NAME" and what was said. Exit 0 only when nothing failed.
"""
import argparse
import concurrent.futures
import glob
import hashlib
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SECONDS = 600
LONG_SECONDS = 2400
AGAIN = 2000  # Seeds that are tried for a mutant whose kept seed finds it no longer.
# Objects that must be the production ones, as source files.
PRODUCTION = ["fsm/*.c", "plan/*.c", "mysql/verb.c", "mysql/script.c", "mysql/probe.c", "mysql/facts*.c", "gtid/*.c",
              "mysql/flavour.c", "mysql/*/*.c", "mysql/result.c", "manager/driver.c", "manager/round.c",
              "manager/execute*.c", "manager/observe*.c", "manager/sessions.c", "manager/hand_over.c",
              "group/consensus.c", "group/report_delay.c", "request/report_state.c", "raft/node*.c", "raft/guard.c",
              "raft/preflight.c", "proto/command.c", "proto/snapshot*.c", "proto/observation.c"]
QUICK = ("objects", "exits")
SEVERAL_CLUSTERS = (3, 4, 9, 12, 16, 18)
CLOSING = ("shares:", "rates:", "speed:", "digest:", "sim:")
PROMISES = {"failover": 60, "change": 30, "seconds": 120, "faults": 5, "writes": 10, "probes": 20}


def run(argv, seconds=SECONDS):
    done = subprocess.run(argv, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", timeout=seconds, check=False)
    return done.returncode, done.stdout


def sha(data):
    return hashlib.sha256(data).hexdigest()


def defined(path):
    """Global symbols that an object defines."""
    out = subprocess.run(["nm", "--defined-only", "-g", path], stdout=subprocess.PIPE, text=True, check=True).stdout
    return {line.split()[-1] for line in out.splitlines() if len(line.split()) == 3}


def test_objects(o):
    problems = []
    archive = os.path.join(o.build, "libregent.a")
    with open(os.path.join(o.build, "regent-sim.map"), encoding="utf-8", errors="replace") as f:
        linked = set(re.findall(r"libregent\.a\(([\w.-]+\.o)\)", f.read()))
    binary = defined(os.path.join(o.build, "regent-sim"))
    ours = {}
    for path in glob.glob(os.path.join(o.build, "obj", "sim", "*.o")):
        for symbol in defined(path):
            ours[symbol] = path
    for source in sorted(s for p in PRODUCTION for s in glob.glob(os.path.join(ROOT, p))):
        name = os.path.relpath(source, ROOT)[:-2] + ".o"
        path = os.path.join(o.build, "obj", name)
        member = os.path.basename(name)
        with open(path, "rb") as f:
            built = sha(f.read())
        packed = sha(subprocess.run(["ar", "p", archive, member], stdout=subprocess.PIPE, check=True).stdout)
        if built != packed and not any(os.path.basename(p) == member for p in twins(path)):
            problems.append(f"{name}: the archive holds another object")
        if member not in linked and defined(path) & binary:
            problems.append(f"{name}: regent-sim has its symbols from elsewhere")
        problems += [f"{name}: {ours[s]} defines {s}, too" for s in defined(path) & set(ours)]
    return "\n".join(problems)


def twins(path):
    """Other objects of that base name: the archive holds both under one name."""
    objects = path[:path.rindex("/obj/")]
    same = glob.glob(os.path.join(objects, "obj", "**", os.path.basename(path)), recursive=True)
    return [p for p in same if p != path]


def kept_seeds(folder):
    for path in sorted(glob.glob(os.path.join(ROOT, "sim", folder, "*"))):
        with open(path, encoding="utf-8") as f:
            yield os.path.basename(path), f.readline().split()


def on_all_cores(function, items):
    """What is said of each, without what is empty."""
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return "\n".join(said for said in pool.map(function, items) if said)


def test_kept(o):
    def live(kept):
        name, args = kept
        code, output = run([os.path.join(o.build, "regent-sim"), "--quiet", *args], LONG_SECONDS)
        return f"{name} ({' '.join(args)}): exit {code}\n{output}" if code != 0 else ""

    return on_all_cores(live, kept_seeds("seeds"))


def digest(output):
    return re.search(r"^digest: .*$", output, re.M).group(0)


def trace_of(folder, seed, *options):
    """The standard output: the speed goes to the other one."""
    done = subprocess.run([os.path.join(folder, "regent-sim"), "--seed", str(seed), "--trace", *options], cwd=ROOT,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=SECONDS,
                          check=False)
    return done.stdout.decode(errors="replace")


def difference(name, first, other_name, other):
    """The first line in which two outputs differ; "" when they are equal."""
    if first == other:
        return ""
    lines, others = first.splitlines(), other.splitlines()
    n = next((i for i, (a, b) in enumerate(zip(lines, others)) if a != b), min(len(lines), len(others)))
    said = ["\n".join(side[max(0, n - 3):n + 1]) for side in (lines, others)]
    return f"they differ in line {n + 1}\n--- {name}\n{said[0]}\n--- {other_name}\n{said[1]}"


def test_repeat(o):
    problems = []
    for seed, *options in ((2,), (5, "--flavour", "mysql"), (9,)):
        first = trace_of(o.build, seed, *options)
        told = difference("first", first, "second", trace_of(o.build, seed, *options))
        if told:
            problems.append(f"seed {seed}, run twice: {told}")
        for build in (o.asan, o.mutants):
            if digest(run([os.path.join(build, "regent-sim"), "--seed", str(seed), *options])[1]) != digest(first):
                problems.append(f"seed {seed}: {o.build} and {build} differ")
    return "\n".join(problems)


def test_compilers(o):
    problems, large = [], 0
    for seed in SEVERAL_CLUSTERS:
        first = trace_of(o.build, seed)
        large += " cluster b: epoch " in first
        for other in o.others:
            told = difference(o.build, first, other, trace_of(other, seed))
            if told:
                problems.append(f"seed {seed}: {told}")
    if large < 5:
        problems.append(f"only {large} of the seeds {SEVERAL_CLUSTERS} have several clusters: choose others")
    return "\n".join(problems)


def shares(output):
    text = re.search(r"shares: (\d+) % .* (\d+) % .*\nrates: \d+ events, (\d+) writes, (\d+) probes .* least (\d+) s, "
                     r"(\d+) faults", output)
    return dict(zip(("failover", "change", "writes", "probes", "seconds", "faults"), map(int, text.groups())))


def test_seeds(o):
    """Safety in all worlds, liveness in those that heal as a whole: make sim-soak looks at the others for long."""
    seeds = 300 if o.full else 90
    partly = seeds // 3
    problems = [run_seeds(o, 1, seeds - partly, "--heal-all"), run_seeds(o, 1 + seeds - partly, partly, "--no-live")]
    return "\n".join(problem for problem in problems if problem)


def run_seeds(o, begin, seeds, option):
    code, output = run([os.path.join(o.mutants, "regent-sim"), option, "--marks", "--from", str(begin), "--seeds",
                        str(seeds), "--flavour", "mariadb"], LONG_SECONDS)
    o.reached.update(re.findall(r"^mark (\w+) [1-9]", output, re.M))
    print(f"sim: {option}, seeds from {begin} on", flush=True)
    print("\n".join(line for line in output.splitlines() if line.startswith(CLOSING)), flush=True)
    if code != 0:
        return f"exit {code}\n" + re.sub(r"^mark .*\n", "", output, flags=re.M)
    found = shares(output)
    return "\n".join(f"{k}: {found[k]}, promised {v}" for k, v in PROMISES.items() if found[k] < v)


def test_foreign(o):
    for flavour in ("mariadb", "mysql"):
        code, output = run([os.path.join(o.build, "regent-sim"), "--foreign", "--no-live", "--quiet", "--seeds", "8",
                            "--flavour", flavour])
        if code != 0 or shares(output)["failover"] == 0:
            return f"{flavour}: exit {code}, or no failover\n{output[-2000:]}"
    return ""


def test_mutants(o):
    binary = os.path.join(o.mutants, "regent-sim")
    _, names = run([binary, "--mutants"])
    kept = dict(kept_seeds("mutants"))
    chosen = sorted({*(line.split("\t")[0] for line in names.splitlines()), *kept})
    worlds = sorted({tuple(kept[name]) for name in chosen if name in kept})
    return "\n".join(said for said in (on_all_cores(lambda args: live_without_mutant(binary, args), worlds),
                                       on_all_cores(lambda name: find_mutant(binary, name, kept.get(name)), chosen))
                     if said)


def live_without_mutant(binary, args):
    code, output = run([binary, "--quiet", *args])
    return f"{' '.join(args)}: a mutant's seed fails without it\n{output}" if code != 0 else ""


def find_mutant(binary, name, kept):
    """What is wrong; "" when its seed, or another one, finds it. 'kept': the arguments of its seed, or None."""
    output = ""
    command = [binary, "--quiet", "--mutant", name.removesuffix(".mysql"), *(kept or [])]
    if kept:
        code, output = run(command)
        if code in (1, 3):
            return ""
    # Any change of the product or of the faults may give a seed another world: then it is to be found anew.
    code, again = run([*command, "--first", "--from", "1", "--seeds", str(AGAIN)], LONG_SECONDS)
    if code not in (1, 3):
        return f"{name}: not found by its seed, nor by {AGAIN} others (exit {code})\n{output}{again}"
    print(f"note: mutant {name} has no kept seed that finds it: make sim-mutants KEEP=1", flush=True)
    return ""


def faults_left(text):
    return 0 if text == "none" else len(text.split(","))


def test_minimise(o):
    """Of the first kept mutant: what --minimise leaves has fewer faults, and fails by the same rule."""
    name, args = next(iter(kept_seeds("mutants")))
    command = [os.path.join(o.mutants, "regent-sim"), "--mutant", name, *args]
    code, output = run([*command, "--minimise"])
    failed = re.search(r"^FAILED seed (\d+): (\w+)", output, re.M)
    found = re.search(r"^minimised: seed (\d+) with the faults (.*)$", output, re.M)
    if not failed or not found or failed.group(1) != found.group(1):
        return f"{name}: exit {code}, and nothing was minimised\n{output[:2000]}"
    if f"--- trace of seed {failed.group(1)}" not in output or "VIOLATION " + failed.group(2) not in output:
        return f"{name}: the minimised seed did not run again with its trace"
    left = found.group(2)
    before = len(set(re.findall(r"FAULT (\d+): ", run([*command, "--trace"])[1])))
    if faults_left(left) >= before:
        return f"{name}: {before} faults before, {left} after"
    only = [*command, "--only", "" if left == "none" else left, "--quiet"]
    again, output = run(only)
    rule = re.search(r"^FAILED seed \d+: (\w+)", output, re.M)
    if again != code or not rule or rule.group(1) != failed.group(2):
        return f"{name}: {' '.join(only)}: exit {again} instead of {code}\n{output}"
    print(f"minimise: {name}: {before} faults, {faults_left(left)} left, {failed.group(2)}", flush=True)
    return minimised_is_minimal(command, left, code)


def minimised_is_minimal(command, left, code):
    """Without any one of what is left it does not fail so."""
    faults = [] if left == "none" else left.split(",")
    for fault in faults:
        fewer = ",".join(f for f in faults if f != fault)
        if run([*command, "--only", fewer, "--quiet"])[0] == code:
            return f"fault {fault} of {left} is not needed"
    return ""


def test_exits(o):
    binary = os.path.join(o.build, "regent-sim")
    cases = [(0, ["--seed", "2", "--quiet"], "0 violations")]
    cases += [(2, args, what) for args, what in (
        (["--nonsense", "1"], "unknown option --nonsense"), (["--seed"], "its value is missing: --seed"),
        (["--seed", "x"], "not a number for --seed"), (["--only", "1,x"], "not a list of faults: 1,x"),
        (["--mutant", "no-such"], "no such mutant here: no-such"), (["--flavour", "x"], "no such flavour: x"))]
    cases += [(code, ["--seed", "2", "--pretend", str(code)], "FAILED seed 2: ") for code in (1, 3, 4)]
    cases += [(4, ["--from", "2", "--seeds", "3", "--pretend", "4", "--quiet"], "3 violations")]
    problems = []
    for wanted, args, what in cases:
        code, output = run([binary, *args])
        if code != wanted or what not in output:
            problems.append(f"{' '.join(args)}: exit {code} instead of {wanted}, or not \"{what}\"\n{output[-2000:]}")
        is_again = "--- trace of seed 2" in output and "raft term" in output
        if wanted in (1, 3, 4) and "--quiet" not in args and not is_again:
            problems.append(f"{' '.join(args)}: it did not run again with its trace\n{output[-2000:]}")
    return "\n".join(problems)


def test_marks(o):
    judge = os.path.join(ROOT, "tests", "sim", "marks.py")
    code, output = run([judge, "--binary", os.path.join(o.mutants, "regent-sim"),
                        "--reached", *sorted(o.reached)], LONG_SECONDS)
    print(output if code == 0 else output.splitlines()[-1], flush=True)
    return output if code != 0 else ""


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", default=os.path.join(ROOT, "build"))
    parser.add_argument("--asan", default=os.path.join(ROOT, "build", "asan"))
    parser.add_argument("--mutants", default=os.path.join(ROOT, "build", "mutants"))
    parser.add_argument("--others", type=lambda text: text.split(","))
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--full", action="store_true")
    parser.add_argument("names", nargs="*")
    o = parser.parse_args()
    o.reached = set()  # Marks of the fixed seeds.
    failed = 0
    for name, test in (("objects", test_objects), ("kept", test_kept), ("repeat", test_repeat),
                       ("compilers", test_compilers), ("exits", test_exits), ("minimise", test_minimise),
                       ("foreign", test_foreign), ("mutants", test_mutants), ("seeds", test_seeds),
                       ("marks", test_marks)):
        if o.names and name not in o.names:
            continue
        if o.quick and name not in QUICK:
            continue
        if name == "compilers" and not o.others:
            continue
        problem = test(o)
        print(f"ok {name}" if not problem else f"FAILED {name}\n{problem}", flush=True)
        failed += bool(problem)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
