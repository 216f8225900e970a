"""`regent pki refresh` against managers and agents that have their certificates apart from the CA."""
import json
import shutil
import subprocess
from pathlib import Path

import pytest
import released
from jepsen.nemesis.faults import Stage
from jepsen.stage.agents import Agents
from jepsen.stage.managers import Group
from jepsen.stage.pki import Pki
from jepsen.stage.scene import Scene, wait_for

pytestmark = pytest.mark.mariadb_in_full
ALL_DUE = ("--within", "400", "--days", "500")


def hand_out(pki: Pki, name: str, *more: str) -> str:
    """Moves the key to a directory of its owner. Returns the value of `tls` for its configuration."""
    home = Path(pki.scene.path("tls-" + name))
    home.mkdir()
    for file in ("ca.crt", "crl.pem", name + ".crt", *more):
        shutil.copy(Path(pki.dir, file), home)
    shutil.move(pki.files(name)[1], home)
    return str(pki.tls(name).replace(pki.dir, str(home)))


def set_apart(group: Group) -> None:
    for manager in group.managers:
        manager.write_config(tls=hand_out(group.pki, manager.name, "operator.crt", "operator.key"))


def refresh(group: Group, code: int, *options: str) -> dict[str, str]:
    """What it says of each owner."""
    got, out, err = group.regent("--json", "pki", "refresh", "--dir", group.pki.dir, *options, check=False, seconds=120)
    assert got == code, out + err
    return {c["owner"]: c["text" if c["state"] == "failed" else "state"] for c in json.loads(out)["certificates"]}


def files(scene: Scene, pattern: str = "*") -> dict[Path, bytes]:
    return {path: path.read_bytes() for home in ("tls-*", "pki") for path in
            Path(scene.path()).glob(f"{home}/{pattern}") if path.is_file() and path.name != "lock"}


def test_those_that_are_away_are_renewed_next_time(scene: Scene) -> None:
    stage = Stage(scene, servers_n=3, tls=True)
    group = stage.group
    set_apart(group)
    stage.set_up()
    agents = Agents(group, stage.cluster.servers)
    for name, agent in agents.items():
        agent.write_config(tls=hand_out(group.pki, name))
    agents.start()
    stage.write(5)
    before, keys = files(scene), files(scene, "*.key")
    assert list(refresh(group, 0).values()) == ["unchanged"] * 10
    assert list(refresh(group, 0, *ALL_DUE, "--dry-run").values()) == ["due"] * 10
    assert files(scene) == before

    away = next(m for m in group.managers if m is not group.wait_leader())
    away.stop()
    agents["db2"].stop()
    group.pki.revoke("db3")
    term = group.status()["term"]
    said = refresh(group, 1, *ALL_DUE)
    assert {o for o in said if said[o] != "renewed"} == {f"manager {away.name}", "agent shop.db2", "agent shop.db3"}
    assert group.status()["term"] == term
    assert group.wait_leader().lines("db3.* was revoked"), "the CRL has come with the certificate"

    away.start()
    agents["db2"].start()
    agents.wait_connected("db2")
    said = refresh(group, 1, *ALL_DUE)
    assert {o for o in said if said[o] == "renewed"} == {f"manager {away.name}", f"operator on {away.name}",
                                                         "agent shop.db2"}
    assert files(scene, "*.key") == keys
    kept = {path.name for path, content in files(scene, "*.crt").items() if content == before[path]}
    assert kept == {"ca.crt", "db3.crt", "agent.crt"}  # The last one belongs to no declared server.
    stage.write(5)
    assert not stage.finish_undisturbed()


def test_an_agent_has_an_alarm_until_it_is_renewed(scene: Scene) -> None:
    stage = Stage(scene, servers_n=2, tls=True)
    group = stage.group
    stage.set_up()
    agents = Agents(group, [stage.cluster.backup])
    group.pki.regent("renew", "db2", "--days", "20")
    agents["db2"].write_config(tls=hand_out(group.pki, "db2"))
    agents.start()

    def has_alarm() -> bool:
        return "the agent of db2 expires in" in group.regent("--json", "alarm", "list", check=False)[1]

    wait_for("the alarm is raised", 60, has_alarm, 0.5)
    assert refresh(group, 0)["agent shop.db2"] == "renewed"
    wait_for("the alarm is resolved", 60, lambda: not has_alarm(), 0.5)


def test_the_operator_has_expired_and_a_new_key_was_not_copied(scene: Scene) -> None:
    group = Group(scene, managers_n=1, tls=True)
    set_apart(group)
    group.start()
    pki = group.pki
    pki.renew("m1")
    cert, _ = pki.odd("anna", "operator", "anna", 0, -7200, -3600)
    as_anna = ("--tls-dir", pki.tls_dir("anna"))
    assert "has not issued" in group.regent(*as_anna, "pki", "refresh", "--dir", pki.dir, check=False)[1]
    serial = subprocess.check_output(["openssl", "x509", "-in", cert, "-noout", "-serial"], text=True)
    with open(Path(pki.dir, "index"), "a") as index:
        index.write(f"{serial.strip().split('=')[1].lower()} operator anna 0 2020-01-01T00:00:00Z current -\n")
    assert refresh(group, 0, *as_anna)["operator on this machine"] == "renewed"
    assert "has issued another key" in refresh(group, 1, *ALL_DUE)["manager m1"]
    assert not group.managers[0].lines("event=tls.reload")


def test_an_outdated_copy_of_the_ca_is_named_at_once(scene: Scene) -> None:
    """It can neither renew nor revoke what was issued after it was made."""
    group = Group(scene, managers_n=1, tls=True)
    set_apart(group)
    group.start()
    index = Path(group.pki.dir, "index")
    backup = index.read_bytes()
    assert refresh(group, 0, *ALL_DUE)["manager m1"] == "renewed"
    index.write_bytes(backup)
    assert "has not issued" in refresh(group, 1, "--dry-run")["manager m1"]


def test_the_end_of_the_ca_is_a_failure_and_no_reason_to_renew(scene: Scene) -> None:
    scene.pki = pki = Pki(scene)
    shutil.rmtree(pki.dir)
    pki.regent("init", "--days", "100")
    pki.issue_group(1)
    group = Group(scene, managers_n=1, tls=True)
    group.start()
    assert set(refresh(group, 1).values()) == {"unchanged"}
    assert "the CA ends in" in group.regent("pki", "refresh", "--dir", pki.dir, "--within", "30")[2]


@pytest.mark.only_in_full
def test_an_operator_certificate_that_cannot_be_read_is_named(scene: Scene) -> None:
    group = Group(scene, tls=True)
    set_apart(group)
    group.start()
    group.wait_leader()
    Path(scene.path("tls-m2", "operator.key")).write_text("no key")
    for file in "operator.crt", "operator.key":
        Path(scene.path("tls-m3", file)).unlink()
    said = refresh(group, 1, *ALL_DUE)
    assert "operator.key" in said["operator on m2"] and "operator on m3" not in said


def test_an_agent_of_the_last_release_is_named_and_left_alone(scene: Scene) -> None:
    try:
        program = released.SECOND.program("regent-agent")
    except released.NotInHistory as e:
        pytest.skip(str(e))
    stage = Stage(scene, servers_n=2, tls=True)
    stage.set_up()
    agents = Agents(stage.group, [stage.cluster.backup])
    agents["db2"].program = program
    agents["db2"].write_config(tls=hand_out(stage.group.pki, "db2"))
    agents.start()
    assert "upgrade it" in refresh(stage.group, 1, *ALL_DUE)["agent shop.db2"]
    assert "sends no order" not in agents["db2"].log(1000)
