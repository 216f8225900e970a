"""Checks that cluster and managers are whole: by Regent's status, and by what the servers say themselves."""
import json
import subprocess
from typing import Any

import pymysql

from jepsen.lab.base import Lab
from jepsen.stage.servers import DIALECTS, with_old_columns

CONTACT_MS = 500  # A leader hears of its followers more often.


class Trouble(Exception):
    """The first difference from the declared shape."""


def ask(lab: Lab, *command: str) -> str:
    try:
        code, out, err = lab.regent("--json", *command, seconds=3)
    except subprocess.TimeoutExpired:
        raise Trouble(f"regent {command[0]} gets no answer") from None
    if code != 0:
        raise Trouble(f"regent {command[0]} ends with {code}: {err.strip()}")
    return out


def _query(lab: Lab, server: str, statement: str) -> list[dict[str, Any]]:
    try:
        return lab.sql(server, statement)
    except pymysql.MySQLError as e:
        raise Trouble(f"{server} does not answer: {e}") from None


def _check_replica(lab: Lab, name: str, master: str, position: str) -> None:
    dialect = DIALECTS[lab.scene.flavour]
    channels = [(c["Master_Host"], c["Slave_IO_Running"], c["Slave_SQL_Running"])
                for c in map(with_old_columns, _query(lab, name, dialect.CHANNELS))]
    if [(lab.servers[master].is_called(source), *threads) for source, *threads in channels] != [(True, "Yes", "Yes")]:
        raise Trouble(f"{name} does not follow {master}: its source, receiver and applier are {channels}")
    row = _query(lab, name, f"SELECT @@{dialect.CLOSED} AS closed,"
                            f" {dialect.WAIT_FOR_POSITION}('{position}', 0.1) AS behind")[0]
    if not row["closed"] or row["behind"]:
        raise Trouble(f"{name} lags behind {master}" if row["closed"] else f"{name} is writable beside {master}")


def check_servers(lab: Lab, master: str) -> None:
    """All others follow it, and have what it had when it was asked."""
    row = _query(lab, master, f"SELECT @@read_only AS closed, {DIALECTS[lab.scene.flavour].POSITION} AS position")[0]
    if row["closed"]:
        raise Trouble(f"the master {master} is read-only")
    for name in lab.servers:
        if name != master:
            _check_replica(lab, name, master, row["position"])


def _check_managers(lab: Lab, index: int) -> None:
    """Their lag says nothing: the question adds an entry to the log, and is answered as soon as a majority has it."""
    voters = [m["name"] for m in json.loads(ask(lab, "member", "list"))["members"] if m["role"] == "voter"
              and m["contact_ms"] is not None and m["contact_ms"] < CONTACT_MS and (m["match_index"] or 0) >= index]
    if sorted(voters) != sorted(lab.managers):
        raise Trouble(f"only these managers vote and keep up: {', '.join(voters)}")


def _check_members(cluster: dict[str, Any]) -> None:
    for server in cluster["servers"]:
        doubt = server.get("doubt") or {}
        if doubt.get("state") in ("crashed", "open", "counts"):
            raise Trouble(f"{server['name']} is in doubt: {doubt['text']}")
        if server["state"] != "member":
            raise Trouble(f"{server['name']} is {server['state']}: {server['reason']}")


def _check_agents(cluster: dict[str, Any]) -> None:
    for server in cluster["servers"]:
        job = server.get("job") or {}
        if not (server.get("agent") or {}).get("connected"):
            raise Trouble(f"the agent of {server['name']} does not report")
        if job.get("state") == "running" or job.get("retries"):
            raise Trouble(f"the {job['kind']} of {server['name']} has not ended: {job['text']}")


def find_roles(lab: Lab) -> dict[str, list[str]]:
    """The hosts of each role. Raises Trouble unless all are in their places."""
    status = json.loads(ask(lab, "status"))
    cluster = status["clusters"][0]
    if cluster["brakes"]:
        ask(lab, "ack", lab.cluster_name)  # Regent's only help: it stops after three failovers in 30 minutes.
    if cluster["state"] != "ok" or cluster["plan"] or status["stale"]:
        raise Trouble(f"the cluster is {cluster['state']}: {cluster['text']}")
    master, backup = cluster["master"], cluster["backup"]
    if cluster["ackers"] != [backup] or not cluster["lossless"]:
        raise Trouble(f"the backup {backup} is not the one proven acker: the ackers are {cluster['ackers']}")
    first, second, *_ = lab.servers
    if backup != (first if master == second else second):
        raise Trouble(f"{backup} still stands in as the backup of {master}")
    _check_members(cluster)
    if lab.has_agents:
        _check_agents(cluster)
    check_servers(lab, master)
    _check_managers(lab, status["index"])
    return {"master": [master], "backup": [backup], "replica": [s for s in lab.servers if s not in (master, backup)],
            "leader": [status["leader"]], "manager": [m for m in lab.managers if m != status["leader"]]}


def check_declared(lab: Lab) -> None:
    """After the clients have stopped: the first master and backup."""
    master, declared = find_roles(lab)["master"][0], next(iter(lab.servers))
    if master != declared:
        raise Trouble(f"the master is {master}, and not {declared} as declared")
