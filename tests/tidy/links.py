"""Each link of a page, and each page that a source names, leads to a file and a heading that exist."""
import glob
import os
import re
from collections.abc import Iterator
from typing import Any

PAGES = ("*.md", "docs/**/*.md", "tests/**/*.md", "proto/*.md", "raft/*.md", "web/*.md")
OTHERS = ("Makefile", "docs/*.example", "deploy/**/*.yml", "deploy/**/*.sh", "deploy/**/*.mk", "deploy/*.in",
          "deploy/**/*.py", "jepsen/**/*.py")
RELEASED = "fsm/phrase_old.c"  # Its sentences are frozen.
CODE = re.compile(r"```.*?```", re.S)
LINK = re.compile(r"\]\(([^):#\s]*)(?:#([^)]*))?\)")
NAMED = re.compile(r"(?:\bdocs|@docdir@|/doc/regent)/([\w/-]+\.md)(?:#([\w-]+))?")
RUNBOOK = "docs/operate/runbook.md"
# File: one of its rows, and the entry of the runbook in it.
ENTRIES = {"manager/ops/problems/codes.h": (r"^PROBLEM\([^)]*\)", r'"([\w-]+)",\s+"[^"]*"\)'),
           "deploy/prometheus/alerts.yml": (r"^ {6}- alert:.*(?:\n {8}.*)*", r'runbook: ".*#([\w-]+)"')}


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as f:
        return f.read()


def anchors_of(path: str) -> set[str]:
    headings = re.findall(r"^#+ (.*)", CODE.sub("", read(path)), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def files(root: str, patterns: tuple[str, ...]) -> Iterator[str]:
    for pattern in patterns:
        yield from sorted(glob.glob(pattern, root_dir=root, recursive=True))


def check_file(root: str, path: str, found: Any) -> None:
    is_page = path.endswith(".md")
    folder = os.path.dirname(path) if is_page else "docs"
    text = read(os.path.join(root, path))
    for match in (LINK if is_page else NAMED).finditer(text):
        target = os.path.normpath(os.path.join(folder, match[1])) if match[1] else path
        line = text.count("\n", 0, match.start()) + 1
        if not os.path.exists(os.path.join(root, target)):
            found.add(path, line, "link", f"there is no {target}")
        elif match[2] and match[2] not in anchors_of(os.path.join(root, target)):
            found.add(path, line, "link", f"{target} has no heading #{match[2]}")


def check_runbook(root: str, found: Any) -> None:
    """Each problem has its entry, and with it each alarm (manager/alarms/alarm.h); so has each alert."""
    anchors = {anchor for page in files(root, (RUNBOOK,)) for anchor in anchors_of(os.path.join(root, page))}
    for path in files(root, tuple(ENTRIES)):
        text = read(os.path.join(root, path))
        row, entry = ENTRIES[path]
        for match in re.finditer(row, text, re.M):
            named = re.search(entry, match[0])
            if named is None or named[1] not in anchors:
                found.add(path, text.count("\n", 0, match.start()) + 1, "link", f"names no heading of {RUNBOOK}")


def check(root: str, c_files: list[str], found: Any) -> None:
    check_runbook(root, found)
    for path in [*files(root, PAGES + OTHERS), *c_files]:
        if path != RELEASED:
            check_file(root, path, found)


# For the selftest of check.py.
BROKEN = {
    "link": {"docs/a.md": "# Page\n\n[other](b.md)\n"},
    "link ": {"docs/a.md": "# Page\n\n[here](#other)\n"},
    "link  ": {"lib/a.c": "/* Role: docs/a.md. */\n"},
    "link   ": {"manager/ops/problems/codes.h": '/* Role. */\nPROBLEM(A, "a", INFO, NONE, "other", "a")\n'},
    "link    ": {"deploy/prometheus/alerts.yml": "      - alert: A\n        expr: up\n"},
}
CLEAN = {"docs/start/l.md": "# A `page`, this\n\n[here](../start/l.md#a-page-this), [there](https://example.com/a)\n",
         "lib/l.c": "/* Role: docs/start/l.md#a-page-this. */\n"}
