"""A standby site is made with the dump of docs/operate/sites.md."""
from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from jepsen.stage import mysql
from jepsen.stage.scene import ROOT, Scene, wait_for
from jepsen.stage.sites import Sites


def load_dump(sites: Sites) -> None:
    page = Path(ROOT, "docs/operate/sites.md").read_text(encoding="utf-8")
    program, *options = re.findall(r"^    (mariadb-dump .*)", page, re.MULTILINE)[0].split()
    client, before = "mariadb", "SET sql_log_bin = 0;\n"
    if sites.scene.flavour == "mysql":
        program, client = f"{mysql.tools()}/mysqldump", str(Path(mysql.program()).with_name("mysql"))
        options[-2:] = re.findall(r"the last two options are `(.*?)`", page)[0].split()
        before += "SET GLOBAL super_read_only = 0;\n"
    login = ["--no-defaults", "--user=root", "--socket"]
    dump = subprocess.check_output([program, *login, sites["east"].master.socket, *options], timeout=120)
    west = sites["west"]
    for server in west.servers:
        subprocess.run([client, *login, server.socket], input=before.encode() + dump, check=True, timeout=120)
        if sites.scene.flavour == "mariadb":
            server.type(*re.findall(r"^    (RESET MASTER.*)", page, re.MULTILINE))
    for server in west.servers[1:]:
        west.attach(server, west.master, acker=False)


@pytest.mark.only_in_full
@pytest.mark.both_in_full
def test_the_dump_of_the_manual_makes_a_standby(scene: Scene) -> None:
    sites = Sites(scene, servers_n=3)
    east, west = sites["east"], sites["west"]
    sites.start_primary()
    load_dump(sites)
    sites.group.add_cluster(sites.cluster_file("west"))
    sites.wait_whole(120)
    sites.wait_flowing()

    west.give_own_accounts()  # Only the credentials file has them: a dump of east brings none for west's servers.
    wait_for("plan account fails", 60, lambda: "1396" in sites.regent("plan", "list", "west")[1], 0.2)
    assert "regent cluster accounts FILE --sql" in " ".join(sites.regent("status", "west", check=False)[1].split())
    sql = sites.regent("cluster", "accounts", sites.cluster_file("west"), "--sql")[1]
    assert "-- On the master of the primary site" in sql
    east.master.type(*(line for line in sql.splitlines() if "regent-replication-west" in line))
    wait_for("the replicas use their own accounts", 90,
             lambda: all(server.slave()["Master_User"].endswith(server.name) for server in west.servers[1:]))
    sites.group.wait_cluster(lambda c: "1396" not in str(c["problems"]), "the problem has ended", 30, "west")
    sites.wait_flowing()
