# --- On a host: its database server, until Regent has it. ---

# From then on only Regent opens a server or changes a channel. An enrolment that has failed leaves its schema, too:
# ENROLMENT=paused is the word of the managers that it was one, and that they begin no other.
is_enrolled() {
    is_marked managed || { [ -d "${DATA_DIR:-/var/lib/mysql}/regent" ] && [ "${ENROLMENT:-}" != paused ]; }
}

server_option() {
    local defaults
    defaults=$(sed -n 's/.*defaults_file: *\([^ ,}#]*\).*/--defaults-file=\1/p' $ETC/agent.yaml 2>/dev/null || true)
    "$(server_program)" ${defaults:+"$defaults"} --print-defaults | tr ' ' '\n' | sed -n "s/^--$1=//p" | tail -n 1
}

# The statements are its input.
sql() { # [OPTION...]
    local socket=/run/mysqld/mysqld.sock
    if [ "$FLAVOUR" = mariadb ]; then
        socket=$(server_option socket)
        set -- --skip-ssl-verify-server-cert "$@" # Since 11.4 it would refuse a server without TLS, even at its socket.
    fi
    "$CLIENT" --no-defaults --protocol=socket ${socket:+"--socket=$socket"} --user=root --batch --connect-timeout=5 "$@"
}

# MariaDB's client prints a statement that fails.
sql_with_passwords() { # [OPTION...]
    sql "$@" 2>&1 | sed -E "s/(BY |PASSWORD( = |[ (]))'[^']*'/\1.../" >&2
}

value() {
    sql --skip-column-names <<<"$1" | awk '{ print $NF }'
}

# 1 or 0. Since MariaDB 12 the variable is a word.
read_only() { value "SELECT CONCAT(@@read_only) NOT IN ('0', 'OFF')"; }

in_words() { # MARIADB MYSQL
    if [ "$FLAVOUR" = mysql ]; then echo "$2"; else echo "$1"; fi
}

channel() { # FIELD, as a pattern
    sql --vertical <<<'SHOW REPLICA STATUS' | sed -En "s/^ *($1): //p"
}

# Neither opens a port or touches the data.
try_options() {
    local dir code=0
    dir=$(mktemp -d)
    if [ "$FLAVOUR" = mysql ]; then
        mysqld --defaults-file="$INBOX/server.cnf" --datadir="$dir" --validate-config || code=$?
    else
        mariadbd --defaults-file="$INBOX/server.cnf" --datadir="$dir" --help --verbose || code=$?
    fi
    rm -r "$dir"
    return $code
}

describe_server() {
    echo "place $(place_in "${HOSTS[@]}") in the list, address $(address_of "$HOST"), port $PORT, data_dir $DATA_DIR"
}

host_render() {
    check_file server.cnf try_options
    place server.cnf "$OPTION_FILE"
}

host_name_option_file() { echo "$OPTION_FILE"; }

# For another host. Its agent chooses a free server_id, and writes report_host.
host_print_option_file() { # NAME
    echo "# $1 of the cluster $CLUSTER: the settings of $HOST."
    sed -E '1{/^#/d}; /^ *(server[_-]id|report[_-]host) *=/d' "$OPTION_FILE"
}

make_data_directory() {
    mkdir -p "$DATA_DIR"
    chown mysql: "$DATA_DIR"
    runuser -u mysql -- test -w "$DATA_DIR" || fail "the user mysql cannot reach $DATA_DIR: check the modes above it"
}

initialise_mysql() {
    local first=/run/regent-first.sql
    # Else root would have an empty password, for every user of the host.
    write_file $first 644 <<<"UPDATE mysql.user SET plugin = 'auth_socket' WHERE user = 'root';"
    logged mysqld --defaults-file=/etc/mysql/mysqld.cnf --initialize-insecure --init-file=$first --skip-log-bin \
        --super-read-only=0 --read-only=0
    rm $first
}

# The directory was empty when the host was taken, and its server has never run. So what is there now is from the
# package, or from an initialisation that was interrupted.
host_initialise() {
    if ! is_marked initialised; then
        check_no_databases
        [ "$WORST" = 0 ] || exit "$WORST"
        ! is_listening "$PORT" || refuse "a server listens at port $PORT, so $DATA_DIR is not initialised"
        make_data_directory
        find "$DATA_DIR/" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name 'debian-*.flag' -exec rm -r {} +
        if [ "$FLAVOUR" = mysql ]; then
            initialise_mysql
        else
            logged mariadb-install-db --user=mysql --datadir="$DATA_DIR" --skip-test-db --skip-name-resolve \
                --disable-log-bin
        fi
    fi
    host_mark initialised "$(describe_server)"
    release_server
}

release_server() {
    is_marked managed && [ -n "$(entries_of "$DATA_DIR")" ] || [ ! -e /sys/fs/selinux/enforce ] ||
        logged restorecon -R "$DATA_DIR"
    rm -f "/etc/systemd/system/$UNIT.d/regent-wait.conf"
    systemctl daemon-reload
    logged systemctl enable "$UNIT"
}

has_answered_or_ended() {
    ! systemctl -q is-active "$UNIT" || sql <<<'DO 1'
}

host_start() {
    ! is_enrolled || return 0
    systemctl reset-failed "$UNIT" 2>/dev/null || true
    systemctl start "$UNIT" 2>/dev/null || fail_with_journal "$UNIT" "the server does not start"
    await 600 has_answered_or_ended || true
    sql <<<'DO 1' || fail_with_journal "$UNIT" "the server does not answer"
}

# After an interruption semi-sync may be on, and its acker gone.
host_open_master() {
    ! is_enrolled || return 0
    [ -z "$(channel 'Master_Host|Source_Host')" ] ||
        refuse "it replicates from $(channel 'Master_Host|Source_Host'), so it is not made a writable master"
    sql <<<"SET GLOBAL rpl_semi_sync_$(in_words master source)_enabled = 0; SET GLOBAL read_only = 0"
}

# A manager of an earlier release prints passwords, not hashes, and MariaDB would write them into its binary log.
hash_passwords() {
    [ "$FLAVOUR" = mariadb ] || { cat && return; }
    sed -E "s/^(CREATE USER .* BY) ('[^']*');/EXECUTE IMMEDIATE CONCAT(\"\1 PASSWORD \", QUOTE(PASSWORD(\2)));/"
}

# root may write on a read-only MariaDB, and that would part a replaced master from its cluster.
host_create_accounts() {
    local statements
    statements=$(sed 's/^CREATE USER /&IF NOT EXISTS /' "$INBOX/accounts.sql" | hash_passwords)
    rm "$INBOX/accounts.sql"
    [ "$(read_only)" = 0 ] || fail "it is read-only, so no account was created there"
    sql_with_passwords --skip-reconnect <<<"$statements"
}

host_print_position() {
    value "SELECT @@$(in_words gtid_binlog_pos gtid_executed)"
}

has_executed() { # POSITION
    [ "$(value "$(in_words "SELECT MASTER_GTID_WAIT('$1', 1)" "SELECT WAIT_FOR_EXECUTED_GTID_SET('$1', 1)")")" = 0 ]
}

# Its copy of the master is the binary log, which has all since the first start.
host_follow() { # POSITION
    local user password source
    { read -r user && read -r password; } <"$INBOX/replication"
    rm "$INBOX/replication"
    ! is_enrolled || return 0
    [ "$(read_only)" = 1 ] || refuse "it is writable, so it is not made a replica"
    source=$(in_words MASTER SOURCE)
    sql_with_passwords <<END
STOP REPLICA;
CHANGE $(in_words MASTER 'REPLICATION SOURCE') TO ${source}_HOST = '$(address_of "$MASTER")', ${source}_PORT = $PORT,
    ${source}_USER = '$user', ${source}_PASSWORD = '$password', ${source}_HEARTBEAT_PERIOD = 0.25,
    ${source}_CONNECT_RETRY = 1,
    $(in_words 'MASTER_USE_GTID = slave_pos' 'SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_RETRY_COUNT = 86400');
START REPLICA;
END
    await 60 has_executed "$1" || fail "it does not catch up with $MASTER: $(channel 'Last_IO_Error|Last_SQL_Error')"
    sync # MariaDB does not sync a new channel.
}

host_acknowledge() {
    ! is_enrolled || return 0
    sql <<<"STOP REPLICA; SET GLOBAL rpl_semi_sync_$(in_words slave replica)_enabled = 1; START REPLICA"
}

has_acker() {
    [ "$(value "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_$(in_words master source)_clients'")" -ge 1 ]
}

host_wait_for_acker() {
    ! is_enrolled || return 0
    sql <<<"SET GLOBAL rpl_semi_sync_$(in_words master source)_enabled = 1"
    await 30 has_acker || fail "$BACKUP does not attach as its semi-sync replica: see SHOW REPLICA STATUS there"
}
