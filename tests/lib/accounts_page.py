"""The SQL of the manual's page on accounts, also that of a release."""
import re
from pathlib import Path

FLAVOURS = ("mariadb", "mysql", "ndb")  # In the order of the page.


def script(page: str, flavour: str) -> str:
    section = re.split(r"\n## (?:MySQL|NDB)\n", Path(page).read_text(encoding="utf-8"))[FLAVOURS.index(flavour)]
    return "".join(re.findall(r"^    (.*\n)", section, re.M))
