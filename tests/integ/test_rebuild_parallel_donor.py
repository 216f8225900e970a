"""A copy of a MariaDB replica with parallel appliers has prepared transactions: those that await an earlier commit."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.mariadb_in_full


def test_copy_with_prepared_transactions_starts_and_fetches_them_again(scene):
    stage = Stage(scene, servers_n=4, tls=True)
    master, _, donor, copy = stage.cluster.servers
    donor.append_option("slave_parallel_threads=8")
    stage.set_up(timeout="3s")
    stage.add_agents()
    master.sql("CREATE TABLE shop.counts (id INT PRIMARY KEY, n INT)",
               "INSERT INTO shop.counts VALUES (1, 0), (2, 0), (3, 0)")
    stage.cluster.wait_caught_up(master, [donor, copy])
    with donor.connect() as locker:
        locker.begin()
        locker.query("SELECT n FROM shop.counts WHERE id = 1 LOCK IN SHARE MODE")
        master.sql(*(f"UPDATE shop.counts SET n = n + 1 WHERE id = {key}" for key in (1, 2, 3)))
        wait_for("two transactions are prepared", 20,
                 lambda: donor.sql("SHOW ENGINE INNODB STATUS")[0]["Status"].count("(PREPARED)") == 2)
        stage.group.regent("server", "rebuild", "shop", copy.name, "--from", donor.name, "--yes", seconds=45)
    stage.cluster.wait_caught_up(master, [donor, copy])
    assert copy.value("GROUP_CONCAT(n) FROM shop.counts") == "1,1,1"
