# --- On a host, as root: what all its functions share. ---

# The marks in STATE say what must never be done again:
#   owner          "CLUSTER HOST": the host was bare when this deployment took it
#   empty          the data directory that was found empty, and its file system
#   initialised    the data directory is whole, and from then on the user's; it names the answers that must stay
#   bootstrapped   its manager has a data directory; it names the group
#   group-started  the managers have run, so a manager that loses its data must join as a new one
#   managed        Regent has had the cluster, so the roles of the package may be those of the past
#   renewals       the timer that renews the certificates was switched on
# Others are reminders:
#   paused         the deployment has paused the cluster, and must resume it
#   model          the host whose files `host add` has copied
STATE=/var/lib/regent-deploy
INBOX=$STATE/inbox
LOG=/var/log/regent-deploy.log
ETC=/etc/regent
PROGRAMS=$ETC/programs
TREE=/opt/regent-mysql
CLIENT=$FLAVOUR

choose_layout() {
    UNIT=$FLAVOUR.service OPTION_FILE=/etc/mysql/$FLAVOUR.conf.d/90-regent.cnf
    NEEDED=(nftables iproute2) MARIADB_PACKAGES=(mariadb-server mariadb-client mariadb-backup)
    [ "$FORMAT" = rpm ] || return 0
    NEEDED=(nftables iproute tar diffutils) MARIADB_PACKAGES=(mariadb-server mariadb mariadb-backup)
    if [ "$FLAVOUR" = mariadb ]; then
        OPTION_FILE=/etc/my.cnf.d/z90-regent.cnf # After mariadb-server.cnf, which sets datadir.
    elif [ ! -d $TREE ] && [ ! -e $INBOX/tree.tar ] && systemctl cat mysqld.service >/dev/null 2>&1; then
        UNIT=mysqld.service # `host add` beside servers from a package.
    fi
}

note() {
    echo "note: $*" >&2
}

fail() {
    echo "$*" >&2
    exit 1
}

refuse() {
    echo "$*" >&2
    exit "$REFUSED"
}

# The output goes to the log, where a lost connection does not break it off.
logged() {
    local code=0 from
    echo "$(date -u '+%F %T') $*" >>"$LOG"
    from=$(($(wc -c <"$LOG") + 1))
    "$@" >>"$LOG" 2>&1 9>&- || code=$?
    [ $code != 0 ] || return 0
    # The server's tools print pages of advice after their error.
    { tail -c +$from "$LOG" | grep -m 6 '\[ERROR\]' || tail -c +$from "$LOG" | tail -n 12; } >&2
    echo "${1/#pkg/$PACKAGER} has failed; $LOG has its output" >&2
    return 1
}

await() { # SECONDS COMMAND...
    local end=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.3
    done
}

fail_with_journal() { # UNIT TEXT
    journalctl -q -o cat -n 8 -u "$1" >&2 || true
    fail "$2; see journalctl -u $1"
}

is_marked() {
    [ -e $STATE/"$1" ]
}

# What the mark speaks of is on the disk before it.
host_mark() {
    ! is_marked "$1" || return 0
    sync
    write_file "$STATE/$1" 644 <<<"${2:-}"
}

write_file() { # PATH MODE [OWNER]: whole or not at all
    mkdir -p "${1%/*}"
    (umask 077 && cat >"$1.new")
    chown "${3:-root}:" "$1.new"
    chmod "$2" "$1.new"
    sync "$1.new"
    mv "$1.new" "$1"
    sync "${1%/*}"
}

# A file of the package replaces what an earlier run has written, and never what the user has changed on the host.
place() { # NAME PATH [MODE]
    local last=$STATE/placed/$1
    if [ -e "$2" ] && ! is_as_placed "$1" "$2" && ! cmp -s "$2" "$INBOX/$1"; then
        note "$2 was changed on the host, and stays as it is"
        rm "$INBOX/$1"
        return
    fi
    if ! cmp -s "$2" "$INBOX/$1"; then
        [ ! -e "$2" ] || [ -x "$2" ] || note "$2 has changed; that takes effect when its service starts the next time"
        write_file "$2" "${3:-644}" <"$INBOX/$1"
    fi
    write_file "$last" "${3:-644}" <"$INBOX/$1"
    rm "$INBOX/$1"
}

is_as_placed() { # NAME PATH
    cmp -s "$2" "$STATE/placed/$1"
}

# A wrong file of the package must not replace one that works.
check_file() { # NAME COMMAND...
    local said
    said=$(cd "$INBOX" && "${@:2}" 2>&1 >/dev/null) ||
        fail "$(grep -F '[ERROR]' <<<"$said" || echo "$said")"$'\n'"correct $HOST/$1 in the package"
}

place_in() { # WORD...: that of this host, from 1
    local word place=1
    for word in "$@"; do
        [ "$word" != "$HOST" ] || echo $place
        place=$((place + 1))
    done
}

# Its server has left the cluster, and its manager stays.
is_server_removed() {
    [[ " ${LEFT_SERVERS:-} " = *" $HOST "* ]]
}

has_server() {
    ! is_server_removed || return 1
    is_among "$HOST" "${SERVERS[@]}" || is_marked initialised
}

has_manager() {
    is_among "$HOST" "${MANAGERS[@]}"
}

host_main() { # HOST FUNCTION WORD...
    HOST=$1
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/libexec
    unset REGENT_CONNECT REGENT_TLS_DIR
    export REGENT_PROFILE=
    umask 022
    cd /
    # A function of an interrupted run may still work.
    exec 9>/run/regent-deploy.lock
    flock -w 900 9 || fail "another deployment has worked there for 15 minutes: see fuser /run/regent-deploy.lock"
    choose_packager
    choose_layout
    "${@:2}"
}
