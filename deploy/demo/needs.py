"""What the demo needs beside Regent, and the packages that have it. None of them starts a service."""
import importlib.util
import shutil
import sys

from jepsen.stage.system import PROGRAM_PATH, install_command

PROGRAMS = {"mariadb": {"mariadbd": "mariadb-server-core", "mariadb-install-db": "mariadb-server-core",
                        "my_print_defaults": "mariadb-client-core"}}  # MySQL is fetched.
BACKUP_PROGRAMS = {"mariadb": {"mariadb-backup": "mariadb-backup"}}


def require(flavour: str, takes_backups: bool = False) -> None:
    """Ends the program when something is missing, with one command that installs all of it."""
    if sys.hexversion < 0x030a0000:
        sys.exit(f"regent: the demo needs Python 3.10 or later as {sys.executable}: try it on another machine")
    programs = PROGRAMS.get(flavour, {}) | (BACKUP_PROGRAMS.get(flavour, {}) if takes_backups else {})
    missing = {name: package for name, package in programs.items() if not shutil.which(name, path=PROGRAM_PATH)}
    if importlib.util.find_spec("pymysql") is None:
        missing["PyMySQL"] = "python3-pymysql"
    if flavour in ("mysql", "ndb") and importlib.util.find_spec("cryptography") is None:  # For caching_sha2_password.
        missing["Python's cryptography"] = "python3-cryptography"
    if missing:
        sys.exit(f"regent: the demo needs {', '.join(missing)}. As root:\n"
                 f"    {install_command(*missing.values())}")
