# --- On a host: the preflight. It prints facts, reports all problems at once, and changes nothing. ---

WORST=0

problem() {
    echo "$*" >&2
    [ $WORST != 0 ] || WORST=1
}

danger() {
    echo "$*" >&2
    WORST=$REFUSED
}

is_listening() {
    awk -v port="$(printf ':%04X$' "$1")" '$4 == "0A" && $2 ~ port { found = 1 } END { exit !found }' /proc/net/tcp*
}

check_system() {
    local ID='' ID_LIKE='' VERSION_ID='' PRETTY_NAME=unknown mark
    # shellcheck disable=SC1091
    . /etc/os-release
    case " $ID $ID_LIKE " in *' rhel '*) ID=RHEL VERSION_ID=${VERSION_ID%%.*} ;; esac
    case "$ID $VERSION_ID" in
    'debian 12' | 'debian 13' | 'ubuntu 2'[246].04 | 'RHEL 9' | 'RHEL 10') ;;
    *) fail "its system is $PRETTY_NAME, expected Debian 12 or 13, Ubuntu 22.04, 24.04 or 26.04, or RHEL 9 or 10" ;;
    esac
    [ -d /run/systemd/system ] || fail "it does not run systemd"
    echo "system ${ID^} $VERSION_ID on $(pkg architecture)"
    echo "format $FORMAT"
    echo "identity $(cat /proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net)"
    if pkg has "$(own_package)"; then echo regent; elif [ -n "$(pkg candidate regent)" ]; then echo regent-offered; fi
    [ ! -e $ETC/tls/"$HOST".crt ] || echo manager-certificate
    [ ! -e "$ETC/agent-tls/$CLUSTER.$HOST.crt" ] || echo agent-certificate
    [ ! -e $ETC/agent.yaml ] || echo agent-file
    [ ! -e $STATE/placed/cluster.yaml ] || echo declared # Or about to be.
    ! is_enrolled || echo enrolled
    for mark in initialised bootstrapped group-started managed; do ! is_marked $mark || echo $mark; done
}

check_owner() {
    local file
    if is_marked owner; then
        [ "$(cat $STATE/owner)" = "$CLUSTER $HOST" ] ||
            refuse "it was deployed as \"$(cat $STATE/owner)\" (cluster and host), not as \"$CLUSTER $HOST\""
        return 0
    fi
    for file in $ETC/regentd.yaml $ETC/agent.yaml /var/lib/regent/*; do
        [ ! -e "$file" ] || [ "${file##*/}" = lost+found ] ||
            refuse "it has $file, so Regent was set up there by hand, and stays as it is"
    done
}

entries_of() { # DIRECTORY: but for what a new file system or Debian's package leaves there
    [ ! -d "$1" ] || find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name 'debian-*.flag' -printf '%f\n' | sort
}

databases_in() {
    local entry
    entries_of "$1" | while read -r entry; do
        case $entry in mysql | sys | performance_schema | '#innodb_'*) continue ;; esac
        [ ! -d "$1/$entry" ] || echo "$entry"
    done | paste -s -d ' '
}

# Installing the package would start a server on the usual directories, and upgrade what is in them.
data_directories() {
    { echo "$DATA_DIR" && echo /var/lib/mysql && echo /var/lib/mariadb &&
        { grep -Rhs '^\s*datadir\s*=' /etc/mysql /etc/my.cnf /etc/my.cnf.d || true; } |
        sed -E "s/^[^=]*=\s*//; s/\s*(#.*)?\$//; s/^[\"'](.*)[\"']\$/\1/"; } | sort -u
}

check_no_databases() {
    local dir
    while read -r dir; do
        [ -z "$(databases_in "$dir")" ] || danger "$dir holds data ($(databases_in "$dir")), which is never \
initialised over. To keep it, adopt the servers instead (docs/start/adopt.md); else stop the server, and move the \
directory away"
    done <<<"$(data_directories)"
}

check_empty() { # DIRECTORY
    [ -z "$(entries_of "$1")" ] || danger "$1 is not empty, and is never initialised over: it may hold accounts or \
logs. If nothing there is needed: systemctl stop $UNIT; mv $1 $1.old"
}

# The data directory, or the nearest one above it that exists.
existing_part() {
    local dir=$DATA_DIR
    while [ ! -d "$dir" ]; do dir=$(dirname "$dir"); done
    echo "$dir"
}

describe_data_directory() {
    echo "$DATA_DIR on $(findmnt -n -o TARGET -T "$(existing_part)" | tail -n 1)"
}

# The package of the server, and the initialisation, give it to that user before they write there.
is_given_to_server() {
    [ "$(stat -L -c %U "$DATA_DIR" 2>/dev/null)" = mysql ]
}

# An interrupted run may have left files of its own, but not in another directory, or on a disk that was mounted since.
# A host that was taken for a manager alone has no such directory.
check_taken() {
    check_no_databases
    [ $WORST != "$REFUSED" ] || return 0
    [ "$(cat $STATE/empty 2>/dev/null)" = "$(describe_data_directory)" ] && is_given_to_server ||
        check_empty "$DATA_DIR"
}

check_bare() {
    local dir
    check_no_databases
    [ $WORST != "$REFUSED" ] || return 0
    while read -r dir; do check_empty "$dir"; done <<<"$(data_directories)"
    [ $WORST = "$REFUSED" ] || ! grep -qsx 'mysqld\|mariadbd' /proc/[0-9]*/comm ||
        danger "a database server runs there, and the installation would disturb it"
}

check_room() {
    local dir free_mb memory_mb
    dir=$(existing_part)
    free_mb=$(df -m --output=avail "$dir" | tail -n 1 | tr -d ' ')
    memory_mb=$(awk '$1 == "MemTotal:" { print int($2 / 1024) }' /proc/meminfo)
    if [ "$free_mb" -lt "$DISK_MB" ]; then
        problem "$dir has $free_mb MB free, and the data with its logs needs $DISK_MB MB"
    elif [ "$free_mb" -lt $((2 * DISK_MB)) ]; then
        note "$dir has $free_mb MB free: enough for the data, but not for a rebuild that keeps the old data meanwhile"
    fi
    # The kernel keeps some of the memory for itself.
    [ "$memory_mb" -ge $((MEMORY_MB * 85 / 100)) ] ||
        problem "it has $memory_mb MB of memory, and the sizes of the server are made for $MEMORY_MB MB"
}

# Else the cluster would be verified, and have no backups.
check_store() {
    case $STORE in
    '') ;;
    /*)
        if [ ! -d "$STORE" ] || [ ! -w "$STORE" ]; then
            problem "it cannot write to $STORE, the store of the backups: mount it, and create that directory"
        elif [ "$(findmnt -n -o TARGET -T "$STORE")" = / ]; then
            note "$STORE is on its root file system: all database hosts must see the same store there"
        fi
        ;;
    *)
        rclone listremotes 2>/dev/null | grep -xF "${STORE%%:*}:" >/dev/null ||
            problem "it lacks the remote of $STORE, the store of the backups: install rclone, and run rclone config"
        ;;
    esac
}

# The agent's check comes too late for the first start.
check_selinux() {
    [ "$FLAVOUR" = mariadb ] && grep -qsx 1 /sys/fs/selinux/enforce || return 0
    [ "$DATA_DIR" = /var/lib/mysql ] ||
        note "under SELinux the server needs: semanage fcontext -a -t mysqld_db_t '$DATA_DIR(/.*)?'"
    [ "$PORT" = 3306 ] || note "under SELinux the server needs: semanage port -a -t mysqld_port_t -p tcp $PORT"
}

own_ports() {
    ! has_server || echo "$PORT" 7402 "${LEASE_PORT:-}"
    ! has_manager || echo 7401 7403
}

check_port() {
    ! is_listening "$1" || problem "another program listens at port $1: see ss -ltnp"
}

check_names() {
    local i name address other
    for i in "${!HOSTS[@]}"; do
        name=${HOSTS[i]} address=${ADDRESSES[i]}
        if ! is_ip "$address"; then
            getent ahosts "$address" >/dev/null || problem "it does not find the name $address: give an IP address"
            continue
        fi
        other=$(grep -v '# regent$' /etc/hosts | sed 's/#.*//' | awk -v name="$name" -v own="$address" \
            '$1 != own && $1 !~ /^(127\.|::1$)/ { for (i = 2; i <= NF; i++) if ($i == name) print $1 }' || true)
        [ -z "$other" ] || note "/etc/hosts gives $name another address, ${other//$'\n'/ }; that line stays"
    done
}

# check_answers, check_data and check_new_ports differ between a deployment and a new host.
host_check() {
    check_system
    check_owner
    check_answers
    if has_server && ! is_marked initialised; then
        check_data
        check_room
        check_store
        check_selinux
    fi
    ! has_manager || [ "$(own_package)" = regent ] ||
        problem "it has the package regent-agent, and a manager needs regent: install that in its place"
    [ $WORST = "$REFUSED" ] || is_marked owner || check_new_ports
    check_names
    return $WORST
}

# --- A firewall is found before the installation: each host listens for a moment, and the others connect. ---

host_begin_port_test() {
    local port
    host_end_port_test
    for port in $(own_ports); do
        is_listening "$port" || systemd-run -q --collect --unit "regent-port-test-$port" -p RuntimeMaxSec=120 \
            systemd-socket-activate --accept --listen "$port" true
        await 10 is_listening "$port" || fail "no program can listen at port $port"
    done
}

host_end_port_test() {
    systemctl stop 'regent-port-test-*'
}

accepts() { # ADDRESS PORT
    # shellcheck disable=SC2016
    timeout 4 bash -c ': </dev/tcp/"$0"/"$1"' "$1" "$2" 2>/dev/null
}

can_connect() { # HOST PORT
    accepts "$(address_of "$1")" "$2" ||
        echo "it cannot connect to $1 at $(with_port "$(address_of "$1")" "$2"): check the address, and open the port"
}

# Prints a line for each port that cannot be reached.
host_test_ports() {
    local other closed
    closed=$(
        for other in "${SERVERS[@]}"; do
            can_connect "$other" "$PORT" &
            ! has_server || can_connect "$other" 7402 &
            ! has_server || [ -z "$LEASE_PORT" ] || can_connect "$other" "$LEASE_PORT" &
        done
        for other in "${MANAGERS[@]}"; do can_connect "$other" 7401 & done
        wait
    )
    [ -z "$closed" ] || sort <<<"$closed"
}
