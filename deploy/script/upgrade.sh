# What `regent upgrade` runs on a host, as root: sh upgrade.sh STEP SIZE [WORDS]. The package is its input.
#
# unfinished.deb is there from the install until all checks have passed. It tells a later run which host may be down
# because of us, and regent.deb stays the last package that has worked.
set -eu
umask 022
cd /
unset REGENT_CONNECT REGENT_TLS_DIR
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 NEEDRESTART_MODE=l
SIZE=$2
CACHE=/var/cache/regent
LOG=$CACHE/upgrade.log

refuse() {
    printf '%s' "$*"
    exit 3
}

receive() { # PATH
    DEB=$1
    cat >"$DEB.new" && [ "$(wc -c <"$DEB.new")" = "$SIZE" ] && mv "$DEB.new" "$DEB" && return
    rm -f "$DEB.new"
    refuse "the package could not be written to $DEB: is the disk full?"
}

installed() { dpkg-query -W -f "\${$1}" regent 2>/dev/null || true; }
offered() { dpkg-deb -f "$DEB" "$1"; }
pid_of() { systemctl show --value -p MainPID "$1"; }

has_package() {
    [ "$(installed db:Status-Status) $(installed Version)" = "installed $(offered Version)" ] &&
        [ "$(dpkg-query --control-show regent md5sums)" = "$(dpkg-deb -I "$DEB" md5sums)" ]
}

# With a session and an output of its own, apt finishes also when the connection breaks.
apt_install() {
    setsid -w apt-get install -y -q --reinstall --no-remove --no-install-recommends -o DPkg::Lock::Timeout=120 \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@" </dev/null 2>&1
}

# The scripts of libc6 and libssl restart the services that use them, when they are upgraded. So would needrestart.
simulate() {
    said=$(apt_install -s "$DEB") || refuse "apt can not install the package; try 'apt update' there:" \
        "$(echo "$said" | grep -E '^E:|Depends:' | head -n 3 | xargs -d '\n' | tr -s ' ')"
    servers='(Inst|Conf) (mariadb|mysql|percona|galera)|Inst (libc6|libssl[0-9][^ ]*) \['
    touched=$(echo "$said" | grep -E "^($servers)" | cut -d' ' -f2 | sort -u | xargs)
    [ -z "$touched" ] || refuse "apt would also change $touched, which may restart the database server:" \
        'do that first, with the server in maintenance (docs/operate/maintenance.md)'
}

state_of() { # UNIT
    if ! systemctl -q is-active "$1"; then echo down
    elif ! systemctl show -p ExecStart "$1" | grep -q "path=/usr/sbin/$1 "; then echo foreign
    elif [ "$(readlink "/proc/$(pid_of "$1")/exe")" = "/usr/sbin/$1" ]; then echo current
    else echo old; fi
}

step_inspect() {
    command -v apt-get >/dev/null && [ -d /run/systemd/system ] ||
        refuse 'it has no apt or no systemd: upgrade by hand (docs/operate/upgrade.md)'
    dir=$(mktemp -d)
    trap 'rm -rf "$dir"' EXIT
    receive "$dir/regent.deb"
    dpkg-deb --fsys-tarfile "$DEB" >/dev/null && name=$(offered Package) ||
        refuse 'dpkg can not read the package: the file is damaged, get it again'
    [ "$name" = regent ] || refuse "the file is the package $name, not regent"
    needed=$(dpkg --print-architecture) built=$(offered Architecture)
    [ "$built" = "$needed" ] || refuse "the package is for $built, and the host needs one for $needed"
    case $(installed db:Status-Status) in '' | not-installed | config-files)
        refuse 'Regent is not installed from a package there: upgrade this group by hand (docs/operate/upgrade.md)' ;;
    esac
    old=$(installed Version) new=$(offered Version)
    dpkg --compare-versions "$new" ge "$old" ||
        refuse "it has regent $old, and the package is older, $new: an older program may not read the data of the" \
            'group. Take a newer package, or read "Going back" in docs/operate/upgrade.md'
    same=1 unfinished=0
    has_package || { same=0 && simulate; }
    [ ! -e $CACHE/unfinished.deb ] || unfinished=1
    # Clones share the machine's id, and some containers that of the boot.
    machine=$({ cat /etc/machine-id /proc/sys/kernel/random/boot_id; uname -n; } | sha256sum | cut -c -32)
    echo "$machine $old $new $(state_of regentd) $(state_of regent-agent) $same $unfinished"
}

# The package does not start a service that an earlier attempt has left down, nor any under a policy-rc.d.
step_install() { # UNITS
    mkdir -p $CACHE
    exec 9>$CACHE/upgrade.lock
    flock -n 9 || refuse "another upgrade is at work there: wait for its end, see $LOG"
    receive $CACHE/unfinished.deb
    if ! has_package; then
        simulate
        apt_install "$DEB" >$LOG || refuse "apt has failed, see $LOG there: $(grep -E '^(E|dpkg):' $LOG | head -n 1)"
        has_package || refuse "apt has not installed the package: see $LOG there"
    fi
    for unit in $1; do
        [ "$(state_of "$unit")" = current ] || { systemctl restart "$unit" && [ "$(state_of "$unit")" = current ]; } ||
            refuse "the new $unit does not start: see 'journalctl -u $unit' there"
    done
    for unit in $1; do printf '%s ' "$unit=$(pid_of "$unit")"; done
}

step_finish() { # WHAT_INSTALL_HAS_PRINTED
    for pair in $1; do
        unit=${pair%=*}
        [ "$pair" = "$unit=$(pid_of "$unit")" ] ||
            refuse "the new $unit has ended since its start: see 'journalctl -u $unit' there"
    done
    mkdir -p $CACHE
    receive $CACHE/regent.deb
    rm -f $CACHE/unfinished.deb
}

"step_$1" "${3:-}"
