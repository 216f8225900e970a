"""The file of `--cluster`: which cluster, on which hosts, and how to reach them."""
import importlib
import re
import shlex
from typing import Any, NamedTuple

from jepsen.stage.scene import Failure
from jepsen.stage.system import install_command

KEYS = ("cluster", "hosts", "ssh")
BYTES_MAX, HOSTS_MAX = 65536, 32
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,63}")
DESTINATION = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:@/-]{0,254}")  # Never an option of ssh.


class ClusterFile(NamedTuple):
    path: str
    cluster: str
    hosts: list[str]  # As ssh takes them.
    ssh: list[str]


def _load(path: str) -> Any:
    try:
        yaml = importlib.import_module("yaml")  # The other labs work without it.
    except ImportError:
        raise Failure("PyYAML is missing: " + install_command("python3-yaml")) from None
    try:
        with open(path, "rb") as f:
            text = f.read(BYTES_MAX + 1)
        if len(text) > BYTES_MAX:
            raise Failure(f"{path} has more than {BYTES_MAX} bytes: name the file with {', '.join(KEYS)}")
        return yaml.load(text, yaml.BaseLoader)  # All values are text: a host may be called "no".
    except OSError as e:
        raise Failure(f"{path} cannot be read: {e.strerror}") from None
    except (yaml.YAMLError, RecursionError) as e:
        raise Failure(f"{path} is not YAML: {' '.join(str(e).split())}") from None


def _hosts(path: str, hosts: Any) -> list[str]:
    if not isinstance(hosts, list) or not 0 < len(hosts) <= HOSTS_MAX:
        raise Failure(f"{path}: 'hosts' must be a list of 1 to {HOSTS_MAX} hosts, such as [db1, admin@db2]")
    for host in hosts:
        if not isinstance(host, str) or not DESTINATION.fullmatch(host):
            raise Failure(f"{path}: {host!r} is no host: write HOST or USER@HOST, and put options into 'ssh'")
        if hosts.count(host) > 1:
            raise Failure(f"{path}: the host {host} is there twice")
    return hosts


def _ssh(path: str, command: Any) -> list[str]:
    try:
        words = shlex.split(command) if isinstance(command, str) else []
    except ValueError:
        words = []
    if not words:
        raise Failure(f"{path}: 'ssh' must be a command in one line, such as: ssh -i KEY -l admin")
    return words


def read(path: str) -> ClusterFile:
    keys = _load(path)
    if not isinstance(keys, dict):
        raise Failure(f"{path} must have the keys cluster and hosts, and may have ssh")
    for key in keys:
        if key not in KEYS:
            raise Failure(f"{path}: there is no key '{key}'; the keys are {', '.join(KEYS)}")
    cluster = keys.get("cluster")
    if not isinstance(cluster, str) or not NAME.fullmatch(cluster):
        raise Failure(f"{path}: 'cluster' must be the name of the cluster, as `regent status` shows it")
    return ClusterFile(path, cluster, _hosts(path, keys.get("hosts")), _ssh(path, keys.get("ssh", "ssh")))
