"""No code searches in an event or a reason, and none prints one as it is stored: fsm/phrase.h."""
import glob
import os
import re
from typing import Any

TRANSLATOR = "fsm/phrase_old.c"
SEARCHES = re.compile(r"\b(?:strstr|strcasestr|strncmp|sscanf|strsep)\("
                      r'(?:[^,;]*(?:(?:->|\.)(?:reason|why|evidence)|event->text)\b|\w+\([^;]*?, "(?:reason|text)"\))')
# The usual names of a server and a plan. The reason of a maintenance is plain text.
PRINTS = re.compile(r"\b(?:text_addf|TEXT_FORMAT|WORK_WHY|put_string|report_string|log_\w+)"
                    r"\((?:\"[^\"]*\"|[^;\"])*?"
                    r"(?<![\w>.(])(?<!OF_PLAN, )(?:(?:w->)?(?:s|p|server|plan|last|failed)->reason|event->text)[,)]")
TEXT = r"\.(?:text|summary|evidence|reason)"
SEARCHES_IN_WEB = re.compile(rf"{TEXT}\s*\.(?:includes|startsWith|endsWith|indexOf|match|matchAll|split)\("
                             rf"|\.(?:test|exec)\([^)]*{TEXT}\b")


def report(pattern: re.Pattern[str], path: str, text: str, advice: str, found: Any) -> None:
    for match in pattern.finditer(text):
        found.add(path, text.count("\n", 0, match.start()) + 1, "message", advice)


def check_c(path: str, text: str, found: Any) -> None:
    if path == TRANSLATOR or path.startswith("tests/"):
        return
    report(SEARCHES, path, text, "reads a sentence: use phrase_has() or a field", found)
    report(PRINTS, path, text, "prints codes: use PHRASE_SHOWN()", found)


def check_web(root: str, found: Any) -> None:
    for path in sorted(glob.glob("web/src/**/*.ts*", root_dir=root, recursive=True)):
        with open(os.path.join(root, path)) as f:
            report(SEARCHES_IN_WEB, path, f.read(), "reads a sentence: use codes and fields", found)


# For the selftest of check.py: trees that break the rule, and one that does not.
BROKEN = {
    "message": {"lib/a.c": '/* Role. */\nchar *a = strstr(s->reason, "rebuild");\n'},
    "message ": {"lib/a.c": '/* Role. */\nint a = strncmp(field(server, "reason"), "replaced", 8);\n'},
    "message  ": {"lib/a.c": '/* Role. */\nint a = text_addf(t, "; it failed: %s", plan->reason);\n'},
    "message   ": {"web/src/a.ts": 'const a = event.text.includes("lost");\n'},
    "message    ": {"web/src/a.tsx": "const a = /^ok/.test(event.text);\n"},
}
CLEAN = {"lib/m.c": '/* Role. */\nint a = text_addf(t, "%s", PHRASE_SHOWN(plan->reason));\n'}
