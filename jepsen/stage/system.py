"""What differs between the systems that the demo and the harness run on. Any Python 3 can import it."""
import os

# An ordinary user's PATH has no sbin, and RHEL has its servers in libexec.
PROGRAM_PATH = "/usr/sbin:/usr/bin:/usr/local/sbin:/usr/local/bin:/usr/libexec"
NAMES_OF_DNF = {"mariadb-server-core": "mariadb-server", "mariadb-client-core": "mariadb", "mariadb-client": "mariadb",
                "python3-pymysql": "python3-PyMySQL", "python3-yaml": "python3-pyyaml", "iproute2": "iproute",
                "openssh-client": "openssh-clients", "procps": "procps-ng", "iputils-ping": "iputils"}


def has_apt() -> bool:
    return os.path.exists("/etc/debian_version")


def install_command(*packages: str) -> str:
    """For a message. The names are Debian's."""
    names = packages if has_apt() else [NAMES_OF_DNF.get(name, name) for name in packages]
    return f"{'apt' if has_apt() else 'dnf'} install {' '.join(dict.fromkeys(names))}"
