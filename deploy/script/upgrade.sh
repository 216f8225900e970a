# What `regent upgrade` runs on a host, as root, after packages.sh: STEP SIZE [WORDS]. The package is its input.
#
# unfinished.deb is there from the install until all checks have passed. It tells a later run which host may be down
# because of us, and regent.deb stays the last package that has worked. With dnf both end in .rpm.
set -eu
umask 022
cd /
unset REGENT_CONNECT REGENT_TLS_DIR
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
choose_packager
NAME=$(own_package)
SIZE=$2
CACHE=/var/cache/regent
LOG=$CACHE/upgrade.log

refuse() {
    printf '%s' "$*"
    exit 3
}

receive() { # PATH
    FILE=$1
    cat >"$FILE.new" && [ "$(wc -c <"$FILE.new")" = "$SIZE" ] && mv "$FILE.new" "$FILE" && return
    rm -f "$FILE.new"
    refuse "the package could not be written to $FILE: is the disk full?"
}

# Another file of the command may be for this host.
pass_over() {
    printf '%s' "$*: add the .$FORMAT of $NAME for $(pkg architecture) to the command"
    exit 4
}

offered() { pkg field "$FILE" "$1"; }
pid_of() { systemctl show --value -p MainPID "$1"; }
has_package() { pkg has_file "$FILE"; }
in_one_line() { echo "$1" | paste -s -d ' ' | tr -s ' '; }

simulate() {
    said=$(pkg simulate "$FILE") || refuse "$PACKAGER can not install the package; $(in_one_line "$said")"
    [ -z "$said" ] ||
        refuse "$PACKAGER would also change $(in_one_line "$said"), which may restart the database server:" \
            'do that first, with the server in maintenance (docs/operate/maintenance.md)'
}

state_of() { # UNIT
    if ! systemctl -q is-active "$1"; then echo down
    elif ! systemctl show -p ExecStart "$1" | grep -q "path=/usr/sbin/$1 "; then echo foreign
    elif [ "$(readlink "/proc/$(pid_of "$1")/exe")" = "$(readlink -f "/usr/sbin/$1")" ]; then echo current
    else echo old; fi
}

step_inspect() {
    command -v "$PACKAGER" >/dev/null && [ -d /run/systemd/system ] ||
        refuse 'it has neither apt nor dnf, or no systemd: upgrade by hand (docs/operate/upgrade.md)'
    dir=$(mktemp -d)
    trap 'rm -rf "$dir"' EXIT
    receive "$dir/regent.$FORMAT"
    old=$(pkg version "$NAME")
    [ -n "$old" ] ||
        refuse 'Regent is not installed from a package there: upgrade this group by hand (docs/operate/upgrade.md)'
    [ "$(format_of "$FILE")" = "$FORMAT" ] || pass_over "the package is not for $PACKAGER"
    pkg is_whole "$FILE" && name=$(offered Package) ||
        refuse "$PACKAGER can not read the package: the file is damaged, get it again"
    [ "$name" = "$NAME" ] || pass_over "the file is the package $name, not $NAME"
    [ "$(offered Architecture)" = "$(pkg architecture)" ] || pass_over "the package is for $(offered Architecture)"
    new=$(offered Version)
    ! pkg is_older "$new" "$old" ||
        refuse "it has $NAME $old, and the package is older, $new: an older program may not read the data of the" \
            'group. Take a newer package, or read "Going back" in docs/operate/upgrade.md'
    same=1 is_unfinished=0
    has_package || { same=0 && simulate; }
    [ ! -e "$UNFINISHED" ] || is_unfinished=1
    # Clones share the machine's id, and some containers that of the boot.
    machine=$({ cat /etc/machine-id /proc/sys/kernel/random/boot_id; uname -n; } | sha256sum | cut -c -32)
    echo "$machine $old $new $(state_of regentd) $(state_of regent-agent) $same $is_unfinished"
}

# The package does not start a service that an earlier attempt has left down, nor any under a policy-rc.d.
step_install() { # UNITS
    mkdir -p $CACHE
    exec 9>$CACHE/upgrade.lock
    flock -n 9 || refuse "another upgrade is at work there: wait for its end, see $LOG"
    receive "$UNFINISHED"
    if ! has_package; then
        simulate
        pkg replace "$FILE" >$LOG ||
            refuse "$PACKAGER has failed, see $LOG there: $(grep -E '^(E|dpkg|[Ee]rror):' $LOG | head -n 1)"
        has_package || refuse "$PACKAGER has not installed the package: see $LOG there"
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
    receive "$KEPT"
    rm -f "$UNFINISHED"
}

"step_$1" "${3:-}"
