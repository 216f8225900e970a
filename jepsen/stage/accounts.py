"""The statements that create Regent's accounts, with the least privileges: demo, harness and tests run under them."""
from pathlib import Path

from jepsen.stage.scene import Failure


def script(flavour: str) -> str:
    """It has '...' for each password."""
    return Path(__file__).with_name(f"accounts-{flavour}.sql").read_text(encoding="utf-8")


def statements(sql: str, passwords: dict[str, str]) -> list[str]:
    """Those of a script, each on one line. 'passwords': by the name of the account."""
    found = [" ".join(s.split()) for s in sql.split(";") if s.strip()]
    for name, password in passwords.items():
        made = [s for s in found if s.startswith(f"CREATE USER '{name}'@'%' IDENTIFIED ") and " BY '...'" in s]
        if len(made) != 1:
            raise Failure(f"the script of the accounts creates '{name}' {len(made)} times")
        found[found.index(made[0])] = made[0].replace("'...'", f"'{password}'")
    return found
