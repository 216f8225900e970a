/* What an upgrade runs on a host: upgrade.h. Each script gets the package as its input, and its size as $1.
 *
 * UPGRADE_CACHE/unfinished.deb is there from the install until all checks have passed. It tells a later run which host
 * may be down because of us, and regent.deb stays the last package that has worked. */
#include <errno.h>
#include <stdio.h>

#include "cmd/regent/deploy/upgrade.h"

enum { REFUSED = 3, INSPECT_LIMIT_S = 180, NUMBER_SIZE = 24 };

/* The scripts of libc6 and libssl restart the services that use them, when they are upgraded. So does needrestart. */
#define FUNCTIONS                                                                                                     \
    "set -eu; umask 022; size=$1; cache=" UPGRADE_CACHE "; log=$cache/upgrade.log\n"                                  \
    "export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 NEEDRESTART_MODE=l\n"  \
    "apt='apt-get install -y -q --reinstall --no-remove --no-install-recommends -o DPkg::Lock::Timeout=120\n"         \
    "     -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold'\n"                                   \
    "refuse() { printf '%s' \"$*\"; exit 3; }\n"                                                                      \
    "receive() {\n"                                                                                                   \
    "    cat >\"$1.new\" && [ \"$(wc -c <\"$1.new\")\" = \"$size\" ] && mv \"$1.new\" \"$1\" && return\n"             \
    "    rm -f \"$1.new\"; refuse \"the package could not be written to $1: is the disk full?\"\n"                    \
    "}\n"                                                                                                             \
    "installed() { dpkg-query -W -f \"\\${$1}\" regent 2>/dev/null || true; }\n"                                      \
    "has_package() {\n"                                                                                               \
    "    [ \"$(installed db:Status-Status) $(installed Version)\" = \"installed $(dpkg-deb -f $1 Version)\" ] &&\n"   \
    "    [ \"$(dpkg-query --control-show regent md5sums)\" = \"$(dpkg-deb -I $1 md5sums)\" ]\n"                       \
    "}\n"                                                                                                             \
    "simulate() {\n"                                                                                                  \
    "    said=$($apt -s $1 2>&1) || refuse \"apt can not install the package; try 'apt update' there: $(\n"           \
    "        echo \"$said\" | grep -E '^E:|Depends:' | head -n 3 | xargs -d '\\n' | tr -s ' ')\"\n"                   \
    "    servers='(Inst|Conf) (mariadb|mysql|percona|galera)|Inst (libc6|libssl[0-9][^ ]*) \\['\n"                    \
    "    touched=$(echo \"$said\" | grep -E \"^($servers)\" | cut -d' ' -f2 | sort -u | xargs)\n"                     \
    "    [ -z \"$touched\" ] || refuse \"apt would also change $touched, which may restart the database server:\" \\\n"\
    "        'do that first, with the server in maintenance (docs/maintenance.md)'\n"                            \
    "}\n"                                                                                                             \
    "pid_of() { systemctl show --value -p MainPID $1; }\n"                                                            \
    "state_of() {\n"                                                                                                  \
    "    if ! systemctl -q is-active $1; then echo down\n"                                                            \
    "    elif ! systemctl show -p ExecStart $1 | grep -q \"path=/usr/sbin/$1 \"; then echo foreign\n"                 \
    "    elif [ \"$(readlink /proc/$(pid_of $1)/exe)\" = /usr/sbin/$1 ]; then echo current\n"                         \
    "    else echo old; fi\n"                                                                                         \
    "}\n"

static const char inspect_script[] = FUNCTIONS
    "command -v apt-get >/dev/null && [ -d /run/systemd/system ] ||\n"
    "    refuse 'it has no apt or no systemd: upgrade by hand (docs/upgrade.md)'\n"
    "dir=$(mktemp -d); trap 'rm -rf \"$dir\"' EXIT; deb=$dir/regent.deb; receive $deb\n"
    "dpkg-deb --fsys-tarfile $deb >/dev/null && name=$(dpkg-deb -f $deb Package) ||\n"
    "    refuse 'dpkg can not read the package: the file is damaged, get it again'\n"
    "[ \"$name\" = regent ] || refuse \"the file is the package $name, not regent\"\n"
    "needed=$(dpkg --print-architecture); built=$(dpkg-deb -f $deb Architecture)\n"
    "[ \"$built\" = \"$needed\" ] || refuse \"the package is for $built, and the host needs one for $needed\"\n"
    "case $(installed db:Status-Status) in ''|not-installed|config-files)\n"
    "    refuse 'Regent is not installed from a package there: upgrade this group by hand (docs/upgrade.md)'\n"
    "esac\n"
    "old=$(installed Version); new=$(dpkg-deb -f $deb Version)\n"
    "dpkg --compare-versions \"$new\" ge \"$old\" ||\n"
    "    refuse \"it has regent $old, and the package is older, $new: an older program may not read the data of the\""
    " \\\n"
    "        'group. Take a newer package, or read \"Going back\" in docs/upgrade.md'\n"
    "same=1; has_package $deb || { same=0; simulate $deb; }\n"
    "unfinished=0; [ ! -e $cache/unfinished.deb ] || unfinished=1\n"
    /* Clones share the machine's id, and some containers that of the boot. */
    "machine=$({ cat /etc/machine-id /proc/sys/kernel/random/boot_id; uname -n; } | sha256sum | cut -c -32)\n"
    "echo $machine $old $new $(state_of regentd) $(state_of regent-agent) $same $unfinished\n";

/* $2: the units. apt gets a session and an output of its own, to finish also when the connection breaks. The package
 * does not start a service that an earlier attempt has left down, nor any under a policy-rc.d. */
static const char install_script[] = FUNCTIONS
    "mkdir -p $cache; deb=$cache/unfinished.deb; exec 9>$cache/upgrade.lock\n"
    "flock -n 9 || refuse \"another upgrade is at work there: wait for its end, see $log\"\n"
    "receive $deb\n"
    "if ! has_package $deb; then\n"
    "    simulate $deb\n"
    "    setsid -w $apt $deb </dev/null >$log 2>&1 ||\n"
    "        refuse \"apt has failed, see $log there: $(grep -E '^(E|dpkg):' $log | head -n 1)\"\n"
    "    has_package $deb || refuse \"apt has not installed the package: see $log there\"\n"
    "fi\n"
    "for unit in $2; do\n"
    "    [ $(state_of $unit) = current ] || { systemctl restart $unit && [ $(state_of $unit) = current ]; } ||\n"
    "        refuse \"the new $unit does not start: see 'journalctl -u $unit' there\"\n"
    "done\n"
    "for unit in $2; do printf '%s ' $unit=$(pid_of $unit); done\n";

/* $2: what install_script has printed. */
static const char finish_script[] = FUNCTIONS
    "for pair in $2; do\n"
    "    unit=${pair%=*}\n"
    "    [ $pair = $unit=$(pid_of $unit) ] ||\n"
    "        refuse \"the new $unit has ended since its start: see 'journalctl -u $unit' there\"\n"
    "done\n"
    "mkdir -p $cache; receive $cache/regent.deb; rm -f $cache/unfinished.deb\n";

static int run(const struct upgrade_package *package, struct ssh_command command, const char *argument,
               struct ssh_result *result, struct err *e)
{
    char size[NUMBER_SIZE];
    const char *const arguments[] = {size, argument, NULL};
    (void)snprintf(size, sizeof size, "%zu", package->size);
    command.arguments = arguments;
    command.input = package->data;
    command.input_size = package->size;
    int rv = ssh_run(&package->ssh, &command, result, e);
    if (rv != -EIO || result->exit_code != REFUSED || result->out[0] == '\0') return rv;
    return err_set(e, rv, "%s: %s", command.host, result->out);
}

int upgrade_inspect(const struct upgrade_package *package, struct upgrade_host *host, struct err *e)
{
    struct ssh_command command = {.host = host->address, .script = inspect_script, .limit_s = INSPECT_LIMIT_S};
    struct ssh_result result;
    char same, unfinished;
    int rv = run(package, command, "", &result, e);
    if (rv != 0) return rv;
    _Static_assert(UPGRADE_WORD_SIZE == 160, "the widths below");
    if (sscanf(result.out, "%159s %159s %159s %159s %159s %c %c", host->machine, host->installed, host->offered,
               host->manager_unit, host->agent_unit, &same, &unfinished) != 7) {
        return err_set(e, -EPROTO, "%s: its answer can not be read: %.200s", host->address, result.out);
    }
    host->has_package = same == '1';
    host->is_unfinished = unfinished == '1';
    return 0;
}

int upgrade_install(const struct upgrade_package *package, const struct upgrade_host *host,
                    char pids[UPGRADE_WORD_SIZE], struct err *e)
{
    struct ssh_command command = {.host = host->address, .script = install_script, .limit_s = UPGRADE_INSTALL_LIMIT_S};
    struct ssh_result result;
    const char *units = host->server[0] == '\0' ? "regentd" : "regentd regent-agent";
    int rv = run(package, command, host->manager[0] == '\0' ? "regent-agent" : units, &result, e);
    (void)text_copy(pids, UPGRADE_WORD_SIZE, result.out);
    return rv;
}

int upgrade_finish(const struct upgrade_package *package, const struct upgrade_host *host, const char *pids,
                   struct err *e)
{
    struct ssh_result result;
    return run(package, (struct ssh_command){.host = host->address, .script = finish_script}, pids, &result, e);
}
