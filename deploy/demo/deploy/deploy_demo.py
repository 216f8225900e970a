"""`make demo-deploy`: five bare hosts become a verified cluster by one command; then its master is killed.

Exit 0 only if the deployment succeeds, the backup takes over, no acknowledged row is lost, and the cluster passes its
verification again. No host is left.
"""
import argparse
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../../..")))

from bare_hosts import FIVE_HOSTS, Application, BareHosts  # noqa: E402
from jepsen.stage import outage  # noqa: E402
from jepsen.stage.scene import Failure, Interrupted, Scene, binary, install_signal_handlers, wait_for  # noqa: E402


def say(text: str) -> None:
    print(f"\n== {text}", flush=True)


def deploy(hosts: BareHosts) -> float:
    scene = hosts.scene
    answers = scene.write("answers.yaml", hosts.answers())
    say(f"regent configure answers.yaml\n\n{hosts.answers()}")
    began = time.monotonic()
    subprocess.run([binary("regent"), "configure", answers], cwd=scene.dir, check=True)
    say("regent deploy shop-deployment")
    subprocess.run(hosts.deploy_command(scene.path("shop-deployment")), check=True)
    return time.monotonic() - began


def kill_master(hosts: BareHosts) -> tuple[float, int, int]:
    """Returns the outage, and the numbers of rows that were acknowledged, and lost."""
    application = Application(hosts, "db1", [name for name, role in FIVE_HOSTS if role != "manager"])
    application.write(300)
    say("an application writes; SIGKILL to the master's mysqld, on db1")
    killed_us = int(time.monotonic() * 1e6)
    hosts.shell("db1", "kill -KILL $(systemctl show -P MainPID mysql.service)")
    wait_for("db2 is master", 60, lambda: hosts.status()["master"] == "db2", 0.5)
    application.write(300)
    wait_for("db1 is back, as the backup master", 180, lambda: hosts.status()["backup"] == "db1", 1)
    lost = application.finish("db2")
    subprocess.run([binary("regent"), "status"], check=True)
    say("regent verify-deployment shop")
    print(hosts.shell("ops", "regent verify-deployment shop"))
    rows = outage.read(application.record)
    return outage.longest_gap_ms(rows, killed_us), len(outage.acknowledged(rows)), len(lost)


def show(scene: Scene, options: argparse.Namespace) -> bool:
    say("five hosts with Debian and sshd, and nothing else")
    hosts = BareHosts(scene, options.suite, options.deb)
    if options.flavour == "mysql":
        hosts.use_mysql(options.tree)
    hosts.enter()
    for name, _ in FIVE_HOSTS:
        hosts.boot(name)
    took_s = deploy(hosts)
    outage_ms, rows_n, lost_n = kill_master(hosts)
    print(f"\ndemo-deploy suite={hosts.suite} flavour={options.flavour} deployed_s={took_s:.0f} "
          f"outage_ms={outage_ms:.0f} acknowledged={rows_n} lost={lost_n}")
    return lost_n == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--deb", required=True, help="the package of Regent")
    parser.add_argument("--suite", default="", choices=("", "bookworm", "trixie"), help="by default this machine's")
    parser.add_argument("--flavour", default="mariadb", choices=("mariadb", "mysql"))
    parser.add_argument("--tree", default="", help="an unpacked MySQL; by default Debian's is fetched")
    options = parser.parse_args()
    install_signal_handlers()
    try:
        with Scene("deploy") as scene:
            return 0 if show(scene, options) else 1
    except (Failure, subprocess.CalledProcessError) as e:
        print(f"demo-deploy: {e}", file=sys.stderr)
        return 1
    except Interrupted:
        return 130


if __name__ == "__main__":
    sys.exit(main())
