#!/usr/bin/python3
"""`make sim-conform`: every script of tests/sim/conform on the model and on real servers, and where they differ.

    tests/conform/run.py [SCRIPT ...]       SCRIPT: a flavour, or one script of it, such as mysql/count

Last line "N facts, N agree, N differ". Exit 0 only when all agree.
"""
import os
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

import conform  # noqa: E402
from jepsen.stage.scene import Scene, binary, install_signal_handlers  # noqa: E402
from jepsen.stage.servers import DIALECTS  # noqa: E402


def compare(flavour, paths):
    results = []
    with Scene("conform", conform.directory(), flavour=flavour) as scene:
        stand = conform.stand_for(scene)
        for path in paths:
            found = conform.compare(binary("tests/conform/model"), stand, path)
            results += found
            for fact in found:
                if not fact.agrees:
                    print(fact.describe(path))
            print(f"{conform.name_of(path)}: {len(found)} facts", flush=True)
    return results


def main():
    install_signal_handlers()
    wanted = set(sys.argv[1:] or DIALECTS)
    unknown = wanted - {*DIALECTS, *(conform.name_of(p) for flavour in DIALECTS for p in conform.scripts(flavour))}
    if unknown:
        return f"no such script in tests/sim/conform: {', '.join(sorted(unknown))}"
    results = []
    for flavour in DIALECTS:
        paths = [p for p in conform.scripts(flavour) if wanted & {flavour, conform.name_of(p)}]
        if paths and conform.obstacle(flavour):
            return conform.obstacle(flavour)
        results += compare(flavour, paths) if paths else []
    differ = sum(not f.agrees for f in results)
    print(f"{len(results)} facts, {len(results) - differ} agree, {differ} differ")
    return 1 if differ or not results else 0


if __name__ == "__main__":
    sys.exit(main())
