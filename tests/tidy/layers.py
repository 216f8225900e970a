"""The order within plan/, by its includes and by the symbols of its objects; and that it names no flavour."""
import os
import re

# Lowest first. Folders of one layer may use each other. "" is plan/ itself, which runs the kinds.
LAYERS = [("evidence",), ("rules", "due"), ("jobs",), ("failover",), ("switchover",), ("members",), ("ackers",),
          ("repair",), ("ring", "ndb"), ("site",), ("check",), ("roll",), ("",), ("explain",), ("watch",)]
RANKS = {os.path.join("plan", folder).rstrip("/"): rank for rank, layer in enumerate(LAYERS) for folder in layer}


def is_above(used, user):
    return RANKS.get(os.path.dirname(used), -1) > RANKS.get(os.path.dirname(user), len(LAYERS))


def is_kind(path):
    return path.startswith("plan/") and os.path.basename(path).startswith("kind_")


def check_includes(path, includes, found):
    """The headers at the top of plan/ are public, and those in its folders are not."""
    folder = os.path.dirname(path)
    if path.startswith("plan/") and folder not in RANKS:
        found.add(path, 1, "layer", f"{folder}/ has no place in tests/tidy/layers.py")
    is_outside = not path.startswith("plan/") or (folder == "plan" and path.endswith(".h"))
    for line, header, _ in includes:
        if not os.path.dirname(header).startswith("plan/"):
            continue
        if is_outside:
            found.add(path, line, "layer", f"{header} is private to plan/")
        elif is_above(header, path):
            found.add(path, line, "layer", f"{header} is of a higher layer")


def check_flavours(path, text, found):
    for line, code in enumerate(text.splitlines(), 1):
        if path.startswith("plan/") and re.search(r"\b(FLAVOUR_[A-Z]|words_is_mysql)", code):
            found.add(path, line, "flavour", "ask for a property of model/traits.h instead")


def check_symbols(defined, needed, found):
    """Both: source file -> symbols."""
    homes = {symbol: path for path, symbols in defined.items() for symbol in symbols}
    for path in sorted(needed):
        for symbol in sorted(needed[path] & homes.keys()):
            if is_above(homes[symbol], path):
                found.add(path, 1, "layer", f"{symbol} of {homes[symbol]} is of a higher layer")
            elif is_kind(path) and is_kind(homes[symbol]):
                found.add(path, 1, "layer", f"{symbol} is of another kind of plan: move it to plan/due/")


CALLER, CALLED = "/* Role. */\nvoid g(void);\nvoid f(void)\n{\n    g();\n}\n", "/* Role. */\nvoid g(void)\n{\n}\n"
BROKEN = {
    "flavour": {"plan/rules/a.c": "/* Role. */\nenum { FLAVOUR_MYSQL };\n"},
    "layer": {"plan/evidence/a.c": CALLER, "plan/explain/a.c": CALLED},
    "layer ": {"plan/repair/kind_a.c": CALLER, "plan/repair/kind_b.c": CALLED},
    "layer  ": {"plan/rules/a.c": '/* Role. */\n#include "plan/failover/a.h"\n'},
    "layer   ": {"manager/a.c": '/* Role. */\n#include "plan/rules/work.h"\n'},
    "layer    ": {"plan/a.h": '/* Role. */\n#include "plan/rules/work.h"\n'},
    "layer     ": {"plan/other/a.c": CALLED},
}
CLEAN = {"plan/explain/a.c": CALLER, "plan/evidence/a.c": CALLED}
