"""Single functions of deploy.sh, on a directory that stands for a host. tests/hosts/test_deploy.py has whole hosts."""
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import ROOT, binary
from jepsen.stage.servers import Server

ANSWERS = Path(ROOT, "docs/answers.yaml.example").read_text()
REFUSED = 5


def on_host(scene, commands):
    """Runs them as db2, whose /etc and /var are in the directory "root"."""
    if not os.path.exists(scene.path("package")):
        subprocess.run([binary("regent"), "configure", scene.write("answers.yaml", ANSWERS), "--dir",
                        scene.path("package")], check=True, stdout=subprocess.DEVNULL)
    functions, _ = Path(scene.path("package/deploy.sh")).read_text().split('{ main "$@"; exit; }')
    functions = re.sub(r"(?<![\w/])/(etc|var)/", lambda found: scene.path("root") + found[0], functions)
    script = scene.write("host.sh", f"{functions}set -eu -o pipefail\nHOST=db2 FORMAT=deb\nchoose_layout\n{commands}\n")
    return subprocess.run(["bash", script], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=90,
                          env=os.environ | {"LC_ALL": "C"})


def test_a_manager_with_the_name_of_the_cluster_is_no_cluster(scene):
    stage = Stage(scene, servers_n=2)
    stage.cluster.start()
    stage.group.start()

    def is_declared(name):
        status = scene.write("status.json", stage.group.regent("--json", "status")[1])
        return on_host(scene, f"ask_leader() {{ cat {status}; }}; CLUSTER={name}; is_declared").returncode == 0

    assert not is_declared("shop") and not is_declared("m1")
    stage.group.add_cluster(stage.cluster.file())
    assert is_declared("shop") and not is_declared("m1") and not is_declared("db1")


@pytest.mark.parametrize("line", ["datadir = {}", "datadir\t\t= {}", "\tdatadir={}/  # moved", 'datadir = "{}"',
                                  "datadir='{}'", "datadir = {}\r"],
                         ids=["plain", "tabs", "comment", "quotes", "single-quotes", "windows"])
@pytest.mark.parametrize("name", ["data", "my data"])
def test_data_is_found_where_an_option_file_has_it(scene, line, name):
    scene.write(f"{name}/orders/db.opt", "")
    scene.write("root/etc/mysql/mysql.conf.d/mysqld.cnf", f"[mysqld]\n{line.format(scene.path(name))}\n")
    done = on_host(scene, "check_no_databases; exit $WORST")
    assert done.returncode == REFUSED and "holds data (orders)" in done.stderr, done.stderr
    shutil.rmtree(scene.path(f"{name}/orders"))
    scene.write(f"{name}/ibdata1", "")
    done = on_host(scene, "check_bare; exit $WORST")
    assert done.returncode == REFUSED and "is not empty" in done.stderr, done.stderr


def test_data_is_found_through_an_option_file_that_is_a_link(scene):
    scene.write("data/orders/db.opt", "")
    os.makedirs(scene.path("root/etc/mysql"))
    os.symlink(scene.write("own.cnf", f"[mysqld]\ndatadir = {scene.path('data')}\n"),
               scene.path("root/etc/mysql/my.cnf"))
    assert on_host(scene, "check_no_databases; exit $WORST").returncode == REFUSED


def test_a_repeated_run_refuses_files_that_it_cannot_have_left(scene):
    data = scene.path("root/var/lib/mysql")
    os.makedirs(data)
    on_host(scene, 'mkdir -p $STATE; describe_data_directory >$STATE/empty; touch $STATE/owner').check_returncode()
    assert on_host(scene, "check_data; exit $WORST").returncode == 0
    scene.write("root/var/lib/mysql/dump.sql", "")
    done = on_host(scene, "check_data; exit $WORST")
    assert done.returncode == REFUSED and f"{data} is not empty" in done.stderr, done.stderr
    # As the package of the server, or an initialisation that was interrupted, leaves it. We may have no user mysql.
    os.rename(f"{data}/dump.sql", f"{data}/ibdata1")
    assert on_host(scene, "stat() { echo mysql; }; check_data; exit $WORST").returncode == 0


def test_a_new_file_system_for_the_manager_is_no_sign_of_regent(scene):
    os.makedirs(scene.path("root/var/lib/regent/lost+found"))
    done = on_host(scene, "check_owner")
    assert done.returncode == 0, done.stderr
    scene.write("root/var/lib/regent/node", "")
    assert on_host(scene, "check_owner").returncode == REFUSED


def test_a_channel_that_cannot_be_set_up_shows_no_password(scene):
    server = Server(scene, "db2", 2)
    server.append_option("read_only=1")
    server.start()
    server.wait_ready()
    os.mkdir(f"{server.data}/master.info")  # So that it cannot be written.
    scene.write("root/var/lib/regent-deploy/inbox/replication", "regent_repl\nsesame\n")
    done = on_host(scene, f"server_option() {{ echo {server.socket}; }}; ADDRESSES[0]=127.0.0.1 PORT={server.port}\n"
                          "host_follow ''")
    assert done.returncode == 1 and "ERROR" in done.stderr and "sesame" not in done.stderr, done.stderr
