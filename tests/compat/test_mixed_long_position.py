"""Positions of more than 511 characters need every manager: the first release cannot read them."""
from each_release import each_release
from jepsen.stage.scene import wait_for
from released import FIRST
from test_mixed_group import NEW, mixed  # noqa: F401
from upgrade import hand_to, says, wait_version


def health(mixed):  # noqa: F811
    return {s["name"]: (s["health"], s["reason"]) for s in mixed.group.status_now()["servers"]}


@each_release(in_full=(FIRST,))
def test_understood_when_all_are_upgraded(mixed):  # noqa: F811
    """Until then a new leader says what to do; after it the master can be replaced."""
    m1, m2, m3 = mixed.group.managers
    mixed.replace(m2, NEW)
    mixed.replace(m3, NEW)
    mixed.group.client = "regent"
    hand_to(mixed.group, m2)
    mixed.cluster.master.sql("CREATE DATABASE old", *(
        statement for i in range(60)
        for statement in (f"SET SESSION gtid_domain_id={171966400 + i}", f"CREATE TABLE old.t{i} (i INT)")))
    wait_for(lambda: f"each server says what it takes: {health(mixed)}", 20,
             lambda: all("supported once all managers" in reason for _, reason in health(mixed).values()))
    mixed.replace(m1, NEW)
    wait_version(mixed.group, says(mixed.group, m1)["speaks"][1])
    mixed.group.wait_cluster(lambda c: c["state"] == "ok", "the cluster is well again")
    master = mixed.fail_over(m3, [NEW, NEW, NEW])
    mixed.check_rows(master)
