"""What the releases offer on the command line: each command with each option, at least once.

calls() gives them in an order that may be played again and again on one group: what is made is taken back. What a call
prints with --json, and its exit code, are compared between programs (shape.py).
"""
import re
import subprocess

from released import FIRST, RELEASES, SECOND

NONE = "/nonexistent/socket"  # For calls that must get past the command line, and no further.

# By the release that brought them. {x}: filled in by calls().
ONLINE, OFFLINE = {}, {}
ONLINE[FIRST] = """\
status
status shop
status nothing
topology
topology shop
events
events shop --last 5
explain shop
explain later
explain nothing
failover shop --dry-run
failover shop --dry-run --to db3 --accept-loss --yes
failover shop
failover nothing --yes
plan list
plan list shop
plan show {plan}
plan show 1
plan abort {plan}
note shop seen
note seen
member list
token create m6 --ttl 30m
token list
token revoke m6
token revoke m6
member add m6 127.77.0.6:7401 --ttl 1h
token revoke m6
member promote nothing
member demote m3
member promote m3
member remove nothing
member replace m2 m7 127.77.0.7:7401 --ttl 1h
member set-address m4 127.77.0.4:7401
member transfer
cluster add {file}
cluster apply {file}
cluster show shop
cluster pause shop
cluster resume shop
state export
state import {export}
version
"""
OFFLINE[FIRST] = """\
events --follow --connect {none}
pki init test --dir {pki} --days 90
pki issue manager m1 --dir {pki} --id 1 --host 127.0.0.1 --days 30
pki issue operator ann --dir {pki}
pki renew m1 --dir {pki} --days 40
pki revoke ann --dir {pki}
pki show --dir {pki}
log dump {data}
log check {data} {data}
recover --data-dir {pki} --survivor
recover
version --connect {none} --tls-dir {pki}
status --help
--help
--man
"""
# Those that would wait for a reading of the servers, which do not run here, name nothing; tour.py has servers.
ONLINE[SECOND] = """\
actions shop
alarm list
history shop db2
switchover shop --dry-run --to db2 --kill-after 5s
switchover nothing --yes
adopt nothing db2 --dry-run --accept-loss --yes
maintenance on nothing db1 --dry-run --kill-after 5s --for 1h --reason work --in-place
maintenance off shop db1 --dry-run --reason work
ack shop
limits show
limits set plans=100
limits set plans=default
limits set plans=1
cluster add {file} --untested-version --anyway
cluster apply {none} --untested-version
cluster confirm shop
cluster remove nothing --credentials {none} --drop-schema
server enrol nothing db9 127.77.0.9:9
server remove shop nothing --anyway --gone
server rename shop db3 db5
server rename shop db5 db3
server move shop nothing 127.77.0.9:9
server trust nothing db3
server rejoin shop db3 --dry-run --discard
server rejoin shop nothing --rebuild
server add nothing db9 127.77.0.9:9 --dry-run --discard --anyway --from db3 --dump
server rebuild nothing db3 --dry-run --discard --anyway --from db2 --dump
server stop shop nothing --kill-after 5s
server start shop nothing
server restart shop nothing --kill-after 5s
server cancel shop db3
agent list shop
backup take shop nothing --name tuesday
backup list shop
backup restore shop nothing monday --discard --anyway
repl-status --all --cluster shop
start-repl --master db1 --slave nothing --cluster shop
stop-repl --master db1 --slave nothing --cluster shop
failover-repl --all --master nothing --cluster shop
start-mysqld --host nothing --cluster shop
stop-mysqld --host nothing --cluster shop
start-slave --host db1 --cluster nothing
stop-slave --host db1 --cluster shop
ring status
channel check {none} --credentials {none} --create-index
channel seed nothing --dir {none} --credentials {none} --from shop --backup 1
channel add {channels} --dry-run --anyway
channel apply {none} --dry-run --anyway
channel list
channel show shop-east
channel remove nothing --dry-run
channel heal nothing --dry-run --accept-loss --anyway
channel return nothing --dry-run --policy merge
verify nothing --table shop.writes --repair
verification show shop
verification cancel shop
salvage list shop
salvage show 1
salvage export 1 {none}
verify-deployment nothing
"""
# Each command that would log in somewhere lacks a file before that, and has no ssh.
OFFLINE[SECOND] = """\
init m1=127.0.0.1:7411 m2=127.0.0.1:7412 m3=127.0.0.1:7413 --dir {pki}-group --days 90
status --all --connect {none}
api token ann operator
cluster check {none} --credentials {none} --untested-version --write {none}
cluster accounts {none} --credentials {none} --apply
cluster accounts {none} --sql
configure {answers} --dir {pki}-package --mail dba@example.com --mail-from db@example.com --mail-server {smtp}
deploy {none} --dry-run --deb {none} --ssh false
host add db9=127.77.0.9 --dry-run --dir {none} --cluster shop --deb {none} --ssh false --connect {none}
upgrade {none} --dry-run --ssh false --connect {none}
demo stop too many --dir {none} --keep --flavour mariadb
--openapi
--completion bash
--completion zsh
"""
OLD_SCRIPTS = ("repl-status", "start-repl", "stop-repl", "failover-repl", "start-mysqld", "stop-mysqld", "start-slave",
               "stop-slave")  # They print no JSON.


def of(table, release):
    """All that a release has of ONLINE or OFFLINE."""
    return "".join(table[older] for older in RELEASES[:RELEASES.index(release) + 1])


def calls(text, **places):
    return [line.format(none=NONE, **places).split() for line in text.splitlines()]


def usages(program):
    """Each command of the program, with its options and whether they take a value; from its manual page."""
    page = subprocess.run([program, "--man"], capture_output=True, text=True, check=True).stdout.replace("\\-", "-")
    found = {}
    for name, rest in re.findall(r"^\.TP\n\\fB(.*?)\\fR(.*)$", page.split(".SH COMMANDS")[1].split("\n.SH ")[0], re.M):
        if name.startswith("--"):
            found[next(reversed(found))][name] = bool(rest)
        else:
            found[name] = {}
    return found


def missing(release):
    """Pairs (command, option) that the release's manual names and that no call above has."""
    lines = [line.split() for line in (of(ONLINE, release) + of(OFFLINE, release)).splitlines()]
    left = []
    for command, options in usages(release.program("regent")).items():
        ours = [call for call in lines if call[:len(command.split())] == command.split()]
        left += [(command, option) for option in ("", *options) if not any(option in ("", *call) for call in ours)]
    return left
