#!/usr/bin/python3
"""Checks of the source tree that a compiler does not make: who includes whom, undefined symbols, sizes, comments.

    tests/tidy/check.py [--build DIR]   all checks; the symbols of objects only with --build
    tests/tidy/check.py --selftest      each check must fail on a tree made to break it

Prints one line a finding, "FILE:LINE: RULE: text". Exit 1 when there is one.
"""
import argparse
import glob
import os
import re
import subprocess
import sys
import tempfile

import layers
import links
import messages
import words

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 1000
LINE_COLUMNS_MAX = 120
PARAMETERS_MAX = 5
NESTING_MAX = 3
EXCUSE_LONG = "tidy: long-switch"  # On one exhaustive switch: /* tidy: long-switch */ inside the function.
EXCUSE_PARAMETERS = "tidy: callback"  # A library gives the signature.

# Which of our headers a folder may include besides its own: single ones, and whole folders. A subfolder with a line of
# its own is no part of its parent. All may include lib/base/; the order within plan/ is in layers.py.
DECISIONS = ["lib/", "fsm/", "model/", "plan/"]
GROUP = [*DECISIONS, "proto/", "raft/", "config/", "manager/group/"]
MAY_INCLUDE = {
    "lib/base": [],
    "lib": [],
    "fsm": [],
    "model/gtid": ["lib/longtext.h"],
    "model": ["model/gtid/", "fsm/"],
    "plan": ["model/gtid/", "model/", "fsm/"],
    "proto": DECISIONS,
    "proto/client": ["lib/", "fsm/", "proto/"],
    "mysql": ["lib/", "model/gtid/", "model/", "fsm/"],
    "raft": ["lib/"],
    "archive": ["lib/", "model/position.h"],
    "config": ["lib/", "fsm/"],
    "deploy/configure": ["lib/", "fsm/", "config/", "model/settings.h", "model/words.h"],
    "manager/group": ["lib/", "fsm/", "proto/", "raft/", "manager/ports.h"],
    "manager/ops": [*GROUP, "mysql/outline.h"],
    "manager/alarms": [*DECISIONS, "config/", "manager/group/", "manager/ops/"],
    "manager/hooks": [*DECISIONS, "config/", "manager/group/", "manager/alarms/"],
    "manager/verify": ["lib/", "fsm/", "model/gtid/gtid.h", "model/words.h", "mysql/"],
    "manager/http": ["lib/", "fsm/", "plan/traffic.h", "model/view.h", "proto/", "config/", "deploy/configure/",
                     "manager/ops/"],
    "manager": [*GROUP, "mysql/", "manager/ops/", "manager/alarms/", "manager/hooks/", "manager/http/",
                "manager/verify/worker.h", "manager/verify/frames.h"],
    "agent": ["lib/", "fsm/", "config/", "plan/host.h", "proto/agent.h", "proto/client/wire.h", "mysql/cascades.h",
              "mysql/binlog/excerpt.h", "mysql/conn/local_log.h", "plan/host_times.h", "plan/host_versions.h",
              "proto/search.h", "mysql/binlog/digest.h",
              "mysql/conn/local.h", "mysql/conn/history.h", "mysql/binlog/tail.h", "mysql/binlog/zoned.h",
              "manager/verify/frames.h", "manager/verify/reader.h", "model/settings.h", "model/words.h", "archive/",
              "model/settable.h"],
    "cmd": [*GROUP, "mysql/", "manager/", "manager/ops/", "proto/client/", "deploy/configure/",
            "manager/http/routes.h", "manager/http/users.h"],
    "cmd/regentd": ["lib/", "fsm/", "proto/", "proto/client/", "raft/", "config/", "manager/",
                    "manager/hooks/device.h", "manager/verify/worker.h"],
    "cmd/regent-host-add": ["lib/", "proto/client.h", "manager/http/host_request.h"],
    "cmd/regent-notify": ["lib/", "config/foreign/file.h", "config/foreign/placeholders.h"],
    "cmd/regent-agent": ["lib/", "config/", "agent/"],
    "cmd/regent-sim": ["lib/", "tests/sim/"],
    "tests/sim": [*GROUP, "model/gtid/", "mysql/", "manager/", "manager/ops/"],
}
# The simulator links these objects of manager/: they reach the world only through manager/ports.h.
PORTABLE = re.compile(r"manager/(driver|execute|observe)\w*\.[ch]$")
PORTABLE_MAY_NOT = ["mysql/conn/", "raft/", "lib/log.h", "lib/clock.h", "lib/file.h"]
# The module of a flavour is behind mysql/flavour.h. The simulated server is a MariaDB, and knows its words.
FLAVOUR_FOLDER = re.compile(r"mysql/(?!verbs/|conn/|binlog/)\w+/")
SEES_FLAVOURS = re.compile(r"mysql/(flavour\.c|verb\.h)$|tests/sim/mysqld")
BUILDS_ON = {"mysql/mysql/": ("mysql/ndb/",)}  # An SQL node of NDB is a MySQL server.
# A switch over kinds of plans, or a comparison that relies on the order of steps.
KNOWS_KINDS = re.compile(r"\bcase PLAN_(?!STATE_)\w+| [<>]=? STEP_\w+|\bSTEP_\w+ [<>]=? ")
KIND_FILES = re.compile(r"(fsm|plan)/\w+/kind_(?!parts)")
# Calls that belong to one mechanism: (names, who may call them, what to use instead).
OWNED_CALLS = [
    ("v?fork|posix_spawnp?|uv_spawn|popen|system", ("lib/subprocess.c",), "lib/subprocess.h"),
    ("db_open", ("manager/", "mysql/conn/"), "mysql/conn/session.h"),
]
# System headers that belong to one place.
OWNED_HEADERS = [
    (re.compile(r"^raft(\.h|/)"), ["raft/", "tests/sim/"], "only raft/ (and the simulator) sees libraft"),
    (re.compile(r"^(mysql|mariadb)(\.h|/)"), ["mysql/"], "only mysql/ sees the client library"),
]
PURE = re.compile(r"fsm/|plan/|model/(?!gtid/)")
PURE_PARSERS = re.compile(r"(mysql/(probe|survey|verb|flavour|script|facts\w*|commits|result|outline"
                          r"|(?!conn/|binlog/)\w+/\w+)|model/gtid/\w+)\.[ch]$")
IMPURE_HEADERS = re.compile(r"^(uv|time|mysql|raft|stdio|stdlib|unistd|pthread|jansson|poll|fcntl|signal|yaml)\.h$"
                            r"|^(sys|netinet|arpa|mysql|mariadb|raft|protobuf-c|openssl)/")
# stdlib.h is allowed where text from a server is parsed (strtoull).
PURE_PARSERS_MAY = {"stdlib.h"}

IMPURE_SYMBOLS = re.compile(r"^(uv_|raft_|mysql_|mariadb_)")
PURE_LIBC = re.compile(r"^(mem(cpy|move|set|cmp|chr|mem)"
                       r"|str(n?cmp|n?len|r?chr|n?cpy|cspn|spn|str|pbrk|cat|chrnul)|stpcpy|abort|bcmp|rawmemchr"
                       r"|__mem\w+_chk|__st[rp]\w+_chk|__stack_chk_fail|_GLOBAL_OFFSET_TABLE_)$")
SANITIZER = re.compile(r"^(__asan|__ubsan|__sanitizer|__lsan|__tsan|__odr_asan)")

FOLDERS = ("agent", "archive", "cmd", "config", "deploy", "fsm", "lib", "manager", "model", "mysql", "plan", "proto",
           "raft", "tests")


class Findings:
    def __init__(self):
        self.lines = []

    def add(self, path, line, rule, text):
        self.lines.append(f"{path}:{line}: {rule}: {text}")


def c_files(root):
    for folder in FOLDERS:
        for directory, _, names in os.walk(os.path.join(root, folder)):
            for name in sorted(names):
                if name.endswith((".c", ".h")):
                    yield os.path.relpath(os.path.join(directory, name), root)


def script_files(root):
    for pattern in ("tests/**/*.py", "tests/run", ".ci/run", "deploy/*", "deploy/script/*", "deploy/demo/*.py",
                    "jepsen/**/*.py"):
        for path in glob.glob(os.path.join(root, pattern), recursive=True):
            if os.path.isfile(path):
                yield os.path.relpath(path, root)


def read(root, path):
    with open(os.path.join(root, path), errors="replace") as f:
        return f.read()


def blank(match):
    """Spaces instead of a comment or a literal, so that lines and columns stay."""
    return re.sub(r"[^\n]", " ", match.group(0))


def code_of(text):
    """C text without comments, contents of literals, and preprocessor lines."""
    text = re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'',
                  lambda m: blank(m) if m[0][0] == "/" else '"' + blank(m)[2:] + '"', text, flags=re.S)
    return re.sub(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", blank, text, flags=re.M)


def line_of(text, position):
    return text.count("\n", 0, position) + 1


def closing(code, start, pair):
    """Position of the bracket that closes the one at 'start'; the text's end when there is none."""
    depth = 0
    for i in range(start, len(code)):
        if code[i] == pair[0]:
            depth += 1
        elif code[i] == pair[1]:
            depth -= 1
            if depth == 0:
                return i
    return len(code) - 1


def functions(code):
    """Function definitions: (name, position, parameters, start and end of the body)."""
    position = 0
    while True:
        brace = code.find("{", position)
        if brace < 0:
            return
        end = closing(code, brace, "{}")
        head = code[max(code.rfind(";", position, brace), code.rfind("}", position, brace), position - 1) + 1:brace]
        match = re.match(r"\s*+((?:[\w\s*]|\[\[\w+\]\]|__attribute__\s*\(\(.*?\)\))*?\b(\w+)\s*)\(", head, re.S)
        if match and head.rstrip().endswith(")") and match.group(2) not in ("struct", "enum", "union"):
            offset = brace - len(head)
            open_at = offset + match.end() - 1
            close_at = closing(code, open_at, "()")
            name_at = offset + match.start(2)
            yield match.group(2), name_at, code[open_at + 1:close_at], brace, end
        position = end + 1


def count_parameters(text):
    text = text.strip()
    if text in ("", "void"):
        return 0
    depth = commas = 0
    for c in text:
        depth += (c in "([{") - (c in ")]}")
        commas += c == "," and depth == 0
    return commas + 1


def deepest_nesting(body):
    """Blocks of control statements inside each other; braces of initialisers and of bare blocks do not count."""
    stack = []
    deepest = 0
    for match in re.finditer(r"[{}]", body):
        if match.group(0) == "}":
            if stack:
                stack.pop()
            continue
        before = body[:match.start()].rstrip()
        control = before.endswith(")") or re.search(r"\b(else|do)$", before) is not None
        if before.endswith(")") and re.search(r"\(\s*(const\s+)?(struct|union)\s+\w+(\s*\[\w*\])?\s*\)$|\[\w*\]\s*\)$",
                                              before):
            control = False  # A compound literal.
        stack.append(control and bool(stack))
        deepest = max(deepest, sum(stack))
    return deepest


def check_functions(path, text, found):
    code = code_of(text)
    for name, position, parameters, start, end in functions(code):
        line = line_of(code, position)
        length = line_of(code, end) - line + 1
        if length > FUNCTION_LINES_MAX and EXCUSE_LONG not in text[start:end]:
            found.add(path, line, "function-length", f"{name}() has {length} lines, at most {FUNCTION_LINES_MAX}")
        if count_parameters(parameters) > PARAMETERS_MAX and EXCUSE_PARAMETERS not in text[start:end]:
            number = count_parameters(parameters)
            found.add(path, line, "parameters", f"{name}() has {number}, at most {PARAMETERS_MAX}")
        depth = deepest_nesting(code[start:end + 1])
        if depth > NESTING_MAX:
            found.add(path, line, "nesting", f"{name}() nests {depth} deep, at most {NESTING_MAX}")


def check_lines(path, text, found):
    lines = text.split("\n")
    if len(lines) - 1 > FILE_LINES_MAX:
        found.add(path, len(lines), "file-length", f"{len(lines) - 1} lines, at most {FILE_LINES_MAX}")
    if text and not text.endswith("\n"):
        found.add(path, len(lines), "blanks", "no newline at the end")
    for number, line in enumerate(lines, 1):
        if len(line) > LINE_COLUMNS_MAX:
            found.add(path, number, "columns", f"{len(line)}, at most {LINE_COLUMNS_MAX}")
        if line != line.rstrip():
            found.add(path, number, "blanks", "blanks at the end of the line")
        if "\t" in line and path.endswith((".c", ".h", ".py")):
            found.add(path, number, "blanks", "a tab")
        if re.search(r"\b(TODO|FIXME|XXX)\b", line) and not path.endswith("tidy/check.py"):
            found.add(path, number, "unfinished", line.strip()[:60])


def check_opening(path, text, found):
    if path.endswith((".c", ".h")):
        good = text.startswith("/*")
    else:
        body = text.split("\n", 1)[1] if text.startswith("#!") and "\n" in text else text
        good = body.lstrip().startswith(("#", '"""'))
    if not good:
        found.add(path, 1, "opening-comment", "a file opens with a comment on its role")


PROTOTYPE = re.compile(r"(?!typedef|static|extern\s+\"|struct\s+\w+\s*\{)[A-Za-z_][\w\s*]*?\b(\w+)\(")


def check_header_comments(path, text, found):
    """Each prototype has a comment: above it (one may serve several that follow each other), or behind it."""
    lines = text.split("\n")
    code = code_of(text).split("\n")
    opening = text[:text.find("*/")]
    depth = 0
    for i, line in enumerate(code):
        starts = depth == 0 and PROTOTYPE.match(line)
        depth += line.count("{") - line.count("}")
        if not starts or code[i - 1].rstrip().endswith((",", "(")) or line.startswith(("FSM_ENUM", "MUST")):
            continue
        name = starts.group(1)
        if f"{name}()" in opening or "/*" in lines[i]:
            continue
        above = i - 1
        while above >= 0 and lines[above].strip() and not lines[above].rstrip().endswith("*/"):
            above -= 1
        if above < 0 or not lines[above].strip():
            found.add(path, i + 1, "header-comment", f"{name}() has no comment")


def includes(text):
    """(line, header, is ours)."""
    for match in re.finditer(r'^[ \t]*#[ \t]*include[ \t]*(?:"([^"]+)"|<([^>]+)>)', text, re.M):
        yield line_of(text, match.start()), match.group(1) or match.group(2), match.group(1) is not None


def folder_of(path):
    return max((f for f in MAY_INCLUDE if path.startswith(f + "/")), key=len, default=None)


def may_include(folder, header):
    home = folder_of(header)
    return home in (folder, "lib/base") or header in MAY_INCLUDE[folder] or f"{home}/" in MAY_INCLUDE[folder]


def check_includes(path, text, found):
    folder = folder_of(path)
    if path.startswith("tests/") and not folder:
        return
    layers.check_includes(path, includes(text), found)
    layers.check_flavours(path, text, found)
    for line, header, ours in includes(text):
        if header.endswith((".pb-c.h", ".fields.h")):
            if not path.startswith("proto/"):
                found.add(path, line, "include", f"{header}: generated types never leave proto/")
        elif ours:
            own_folder = "/" not in header and path.startswith("cmd/")
            if folder and not own_folder and not may_include(folder, header):
                found.add(path, line, "include", f"{folder}/ may not include {header}")
            module = FLAVOUR_FOLDER.match(header)
            is_own = module and path.startswith((module.group(), *BUILDS_ON.get(module.group(), ())))
            if module and not is_own and not SEES_FLAVOURS.match(path):
                found.add(path, line, "include", f"{header}: of one flavour; use mysql/flavour.h, probe.h or verb.h")
            if PORTABLE.search(path) and header.startswith(tuple(PORTABLE_MAY_NOT)):
                found.add(path, line, "include", f"{header}: the simulator links this file; use manager/ports.h")
        else:
            for pattern, owners, why in OWNED_HEADERS:
                if pattern.match(header) and not path.startswith(tuple(owners)):
                    found.add(path, line, "include", f"<{header}>: {why}")
            if PORTABLE.search(path) and re.match(r"uv\.h$|uv/", header):
                found.add(path, line, "include", f"<{header}>: the simulator links this file; use manager/ports.h")


def check_pure_includes(root, path, found):
    """A pure file reaches no clock, I/O, heap or library, also not through a header of ours."""
    is_parser = PURE_PARSERS.search(path) is not None
    if not PURE.match(path) and not is_parser:
        return
    seen, queue = {path}, [path]
    while queue:
        current = queue.pop()
        for line, header, ours in includes(read(root, current)):
            if ours and header not in seen and os.path.exists(os.path.join(root, header)):
                seen.add(header)
                queue.append(header)
            if not ours and IMPURE_HEADERS.match(header) and not (is_parser and header in PURE_PARSERS_MAY):
                via = "" if current == path else f" (through {current}:{line})"
                found.add(path, line if current == path else 1, "pure", f"<{header}>{via} in a pure file")


def symbols(objects, defined):
    """By object, the names that it defines, or those that it needs. In one call, for nm is slow to start."""
    option = "--defined-only" if defined else "--undefined-only"
    names = {path: set() for path in objects}
    if objects:
        out = subprocess.run(["nm", "-A", "-Pg", option, *objects], capture_output=True, text=True, check=True).stdout
        for line in out.splitlines():
            path, symbol = line.rsplit(": ", 1)
            names[path].add(symbol.split()[0].split("@")[0])
    return names


def check_symbols(root, build, found):
    objects = sorted(glob.glob(os.path.join(build, "obj", "**", "*.o"), recursive=True))
    name_of = {o: os.path.relpath(o, os.path.join(build, "obj"))[:-2] + ".c" for o in objects}
    pure_objects = [o for o in objects if name_of[o].startswith(("lib/base/", "fsm/", "plan/", "model/"))]
    pure_objects = [o for o in pure_objects if os.path.exists(os.path.join(root, name_of[o]))]  # Else it has moved.
    defined = symbols(pure_objects, defined=True)
    pure_own = set().union(*defined.values())
    needed = symbols(objects, defined=False)
    layers.check_symbols(*({name_of[o]: of[o] for o in pure_objects} for of in (defined, needed)), found)
    checked = 0
    for o in objects:
        name = name_of[o]
        pure = PURE.match(name)
        if not pure and not PORTABLE.search(name) and not PURE_PARSERS.search(name):
            continue
        checked += 1
        for symbol in sorted(needed[o]):
            if IMPURE_SYMBOLS.match(symbol):
                found.add(name, 1, "symbol", f"{symbol} is undefined in the object: not through the ports")
            elif pure and symbol not in pure_own and not PURE_LIBC.match(symbol) and not SANITIZER.match(symbol):
                found.add(name, 1, "symbol", f"{symbol} in a pure object")
    if checked == 0:
        found.add(build, 1, "symbol", "no objects of fsm/, plan/ or manager/ there: nothing was checked")


# RAFT_VERSION_NUMBER of an installed libraft: does raft/compat.h take it? None: no such macro, as before 0.17.
LIBRAFT = {None: False, 1700: False, 1701: False, 2102: False, 2200: False, 2201: True}


def check_libraft(root, found):
    """A libraft that loses data is refused by the compiler."""
    path = "raft/compat.h"
    if not os.path.exists(os.path.join(root, path)):
        return
    with tempfile.TemporaryDirectory() as fake:
        os.mkdir(os.path.join(fake, "raft"))
        with open(os.path.join(fake, "raft", "uv.h"), "w"):
            pass
        for version, good in LIBRAFT.items():
            with open(os.path.join(fake, "raft.h"), "w") as f:
                f.write(f"#define RAFT_VERSION_NUMBER {version}\n" if version else "")
            done = subprocess.run(["gcc", "-fsyntax-only", "-x", "c", "-I", fake, os.path.join(root, path)],
                                  capture_output=True, text=True, check=False)
            if (done.returncode == 0) != good or (not good and "too old" not in done.stderr + done.stdout
                                                  and "tested against" not in done.stderr):
                found.add(path, 1, "libraft", f"version {version or 'without a number'} is "
                          + ("refused" if good else "not refused with a reason"))


def check_kinds(path, text, found):
    """A new kind of plan must not need a change in code that serves all kinds."""
    if path.startswith("tests/") or KIND_FILES.match(path):
        return
    code = code_of(text)
    for match in KNOWS_KINDS.finditer(code):
        found.add(path, line_of(code, match.start()), "kind", f"'{match.group(0)}' belongs in the files of a kind")


def check_calls(path, text, found):
    code = code_of(text)
    for names, owners, instead in OWNED_CALLS:
        if path.startswith(("tests/", *owners)):
            continue
        for match in re.finditer(rf"\b({names})\s*\(", code):
            found.add(path, line_of(code, match.start()), "call", f"{match.group(1)}(): use {instead}")


def check_read_only(path, text, found):
    """No test runs MariaDB 12, on which the bare variable is false in every condition."""
    if path.startswith(("tests/", "mysql/mysql/", "model/words.h")):
        return
    for match in re.finditer(r"^(?!.*(super_read_only|gtid_executed)).*@@(GLOBAL\.)?read_only", text, re.M):
        found.add(path, line_of(text, match.start()), "read-only", "use WORDS_IS_READ_ONLY")


def check_tree(root, build=None):
    found = Findings()
    for path in c_files(root):
        text = read(root, path)
        check_lines(path, text, found)
        check_opening(path, text, found)
        check_functions(path, text, found)
        check_includes(path, text, found)
        check_kinds(path, text, found)
        messages.check_c(path, text, found)
        check_calls(path, text, found)
        check_read_only(path, text, found)
        check_pure_includes(root, path, found)
        if path.endswith(".h"):
            check_header_comments(path, text, found)
    for path in script_files(root):
        text = read(root, path)
        check_lines(path, text, found)
        check_opening(path, text, found)
    check_libraft(root, found)
    words.check(root, found)
    links.check(root, list(c_files(root)), found)
    messages.check_web(root, found)
    if build:
        check_symbols(root, build, found)
    return found.lines


# Selftest: one small tree for each rule, which breaks that rule and no other.

GOOD = "/* Role. */\n"
BROKEN = {
    "function-length": {"lib/a.c": GOOD + "int f(void)\n{\n" + "    g();\n" * 70 + "}\n"},
    "file-length": {"lib/a.c": GOOD + "int a;\n" * 1001},
    "parameters": {"lib/a.c": GOOD + "int f(int a, int b, int c, int (*d)(int, int), int e, int g)\n{\n}\n"},
    "nesting": {"lib/a.c": GOOD + "int f(void)\n{\n    if (a) {\n        for (;;) {\n            while (b) {\n"
                "                if (c) {\n                    d();\n                }\n            }\n        }\n"
                "    }\n}\n"},
    "columns": {"lib/a.c": GOOD + "int a; /* " + "x" * 120 + " */\n"},
    "blanks": {"lib/a.c": GOOD + "int a; \n"},
    "unfinished": {"lib/a.c": GOOD + "/* TO" + "DO: all of it */\n"},
    "opening-comment": {"lib/a.c": "int a;\n"},
    "header-comment": {"lib/a.h": GOOD + "\nint f(int a);\n"},
    "include": {"fsm/a.c": GOOD + '#include "mysql/conn/db.h"\n'},
    "include ": {"manager/a.c": GOOD + "#include <mysql.h>\n"},
    "include  ": {"manager/driver.c": GOOD + "#include <uv.h>\n"},
    "include   ": {"manager/a.c": GOOD + '#include "proto/a.pb-c.h"\n'},
    "include    ": {"lib/base/a.c": GOOD + '#include "lib/log.h"\n'},
    "include     ": {"manager/execute_a.c": GOOD + '#include "raft/node.h"\n'},
    "include      ": {"manager/a.c": GOOD + '#include "mysql/mariadb/events.h"\n'},
    "include       ": {"mysql/other/a.c": GOOD + '#include "mysql/mariadb/events.h"\n'},
    "include        ": {"plan/a.c": GOOD + '#include "mysql/verb.h"\n'},
    "kind": {"plan/a.c": GOOD + "int a = step >= STEP_REPOINT;\n"},
    "kind ": {"manager/a.c": GOOD + "void f(void)\n{\n    switch (k) {\n    case PLAN_CLOSE: break;\n    }\n}\n"},
    "call": {"agent/a.c": GOOD + "int a = fork();\n"},
    "call ": {"cmd/a.c": GOOD + "void *a = db_open();\n"},
    "read-only": {"agent/a.c": GOOD + 'const char *a = "SELECT NOT @@read_only";\n'},
    "pure": {"plan/a.c": GOOD + '#include "lib/base/a.h"\n', "lib/base/a.h": GOOD + "#include <time.h>\n"},
    "libraft": {"raft/compat.h": GOOD + "#include <raft.h>\n"},
    "symbol": {"fsm/a.c": GOOD + "void *malloc(unsigned long);\nvoid *f(void);\n"
               "void *f(void)\n{\n    return malloc(3);\n}\n"},
    "symbol ": {"manager/driver.c": GOOD + "void uv_run(void);\nvoid f(void);\n"
                "void f(void)\n{\n    uv_run();\n}\n"},
}
CLEAN = {
    "lib/a.c": GOOD + "struct s {\n    int a;\n};\n\nint f(int a, int (*b)(int, int, int, int, int, int))\n{\n"
    "    struct s s = {.a = 1};\n\n    if (a) {\n        for (;;) {\n            while (g(&(struct s){1})) {\n"
    "                h(\"{ {\" /* { */);\n            }\n        }\n    }\n    return s.a;\n}\n",
    "lib/b.c": GOOD + "int f(int a, int b, int c, int d, int e, int g)\n{\n    /* tidy: callback */\n}\n",
    "lib/a.h": GOOD + "\n/* Says a thing. */\nint f(int a);\nint g(int a,\n      int b);\n\n"
    "int h(void); /* So does this. */\n",
    "fsm/a.c": GOOD + '#include "lib/base/err.h"\n#include <string.h>\nint f(const char *);\n'
    "int f(const char *a)\n{\n    return strcmp(a, a);\n}\n",
}


def run_on(files):
    with tempfile.TemporaryDirectory() as root:
        build = None
        for path, text in files.items():
            full = os.path.join(root, path)
            os.makedirs(os.path.dirname(full), exist_ok=True)
            with open(full, "w") as f:
                f.write(text)
            if re.fullmatch(r"(fsm/a|manager/driver|plan/\w+/\w+)\.c", path) and "include" not in text:
                build = os.path.join(root, "build")
                out = os.path.join(build, "obj", path[:-2] + ".o")
                os.makedirs(os.path.dirname(out), exist_ok=True)
                subprocess.run(["gcc", "-w", "-fno-builtin", "-c", "-o", out, full], check=True)
        return check_tree(root, build)


def selftest():
    bad = 0
    broken = {**BROKEN, **layers.BROKEN, **links.BROKEN, **messages.BROKEN, **words.BROKEN}
    for rule, files in broken.items():
        lines = run_on(files)
        rules = {line.split(": ")[1] for line in lines}
        if rules != {rule.strip()}:
            bad += 1
            print(f"selftest: {rule.strip()}: found {lines or 'nothing'}")
    lines = run_on({**CLEAN, **layers.CLEAN, **links.CLEAN, **messages.CLEAN, **words.CLEAN})
    if lines:
        bad += 1
        print(f"selftest: a clean tree: found {lines}")
    print(f"selftest: {len(broken) + 1} cases, {bad} wrong")
    return 1 if bad else 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build")
    parser.add_argument("--selftest", action="store_true")
    options = parser.parse_args()
    if options.selftest:
        return selftest()
    lines = check_tree(ROOT, options.build)
    for line in lines:
        print(line)
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
