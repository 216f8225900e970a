# --- A new host, NEW: it is made like MODEL, a host of the cluster. `regent server add` then gives it the data. ---

OTHERS=()

on_ca() {
    if [ -z "$CA_DIR" ]; then
        on "$KEEPER" "$@"
    else
        (PKI=$CA_DIR PATH=$(dirname "$REGENT"):$PATH && "$@")
    fi
}

# --- on the hosts ---

# The empty data directory of a fresh package does no harm: nothing is initialised here.
check_data() {
    check_no_databases
}

check_answers() { :; }

check_new_ports() {
    check_port 7402
}

host_describe() {
    local dir pool
    dir=$(server_option datadir) pool=$(server_option innodb_buffer_pool_size)
    check_system
    echo "series $(server_version | cut -d . -f 1,2)"
    echo "data-dir ${dir:=/var/lib/mysql}"
    echo "disk-mb $({ du -sm "$dir/" 2>/dev/null || true; } | awk '{ print int($1 * 1.1) + 128 }')"
    echo "memory-mb $(($(numfmt --from=iec "${pool:-0}" 2>/dev/null || echo 0) / 1048576 + 512))"
    [ ! -e "$OPTION_FILE" ] || echo option-file
    [ ! -e "$KEPT" ] || echo "kept $KEPT"
    [ ! -d $TREE ] || echo tree
    [ ! -e $STATE/placed/server.cnf ] || echo deployed
}

host_is_rotating() {
    compgen -G '/var/lib/regent/credentials*.next' >/dev/null
}

host_print_templates() {
    find $ETC -maxdepth 1 \( -name my.cnf.master -o -name my.cnf.slave \) -printf '%f\n' | tar -c -f - -C $ETC -T -
}

# With the record of what a deployment has placed, so that the next one may replace it here, too.
host_print_programs() {
    local file
    for file in "$PROGRAMS" "$STATE"/placed/program-*; do [ ! -e "$file" ] || echo "${file#/}"; done |
        tar -c -f - -C / -T -
}

host_prepare_server() {
    tar -x --skip-old-files -f "$INBOX/programs.tar" -C /
    tar -x --skip-old-files -f "$INBOX/templates.tar" -C $ETC
    rm "$INBOX/programs.tar" "$INBOX/templates.tar"
    [ ! -e "$INBOX/server.cnf" ] || host_render
    make_data_directory
    host_mark model "$MODEL"
    host_mark managed
    host_mark initialised
    release_server
}

# --- the steps ---

describe_model() {
    on "$1" host_describe >"$WORK/$1.facts"
}

find_keeper() { # COMMAND... that succeeds there
    local manager
    for manager in "${MANAGERS[@]}"; do
        if on "$manager" "$@" 2>/dev/null; then
            KEEPER=$manager
            return 0
        fi
    done
    return 1
}

check_fit() {
    [ "$(fact "$1" identity)" != "$(fact "$MODEL" identity)" ] || fail "its address leads to the host of $MODEL"
    compare_clocks "$1" "$MODEL"
    check_format "$1"
    ! has "$1" regent && ! has "$1" regent-offered && [ -z "$REGENT_FILE" ] || return 0
    has "$MODEL" kept && [ "$(fact "$1" system)" = "$(fact "$MODEL" system)" ] ||
        fail "it needs Regent's package for $(fact "$1" system): name the file with --package"
}

# The rest of a rotation would not know the new host's account.
check_passwords() { # MANAGER
    ! on "$1" host_is_rotating 2>/dev/null ||
        refuse "its new passwords are not in use yet: finish regent cluster accounts $CLUSTER --rotate"
}

step_preflight() {
    local host
    for host in "${HOSTS[@]}"; do [ "$host" = "$NEW" ] || OTHERS+=("$host"); done
    each describe_model "$MODEL"
    each read_clock "$MODEL"
    FOUND+=("SERIES=$(fact "$MODEL" series)" "DATA_DIR=$(fact "$MODEL" data-dir)")
    FOUND+=("DISK_MB=$(fact "$MODEL" disk-mb)" "MEMORY_MB=$(fact "$MODEL" memory-mb)")
    each check_host "$NEW"
    each check_fit "$NEW"
    each check_passwords "${MANAGERS[@]}"
    [ -z "$CA_DIR" ] || [ -r "$CA_DIR/ca.key" ] || stop 2 "$CA_DIR has no readable ca.key: --dir wants the CA"
    [ -n "$CA_DIR" ] || find_keeper test -e "$PKI/ca.key" || has "$NEW" agent-certificate ||
        stop 1 "no manager that answers by SSH has the CA in $PKI: name its directory on this machine with --dir"
}

install_host() {
    send_regent "$1"
    if ! has "$1" regent && [ -z "$REGENT_FILE" ] && has "$MODEL" kept &&
        [ "$(fact "$1" format)" = "$(fact "$MODEL" format)" ]; then
        on "$MODEL" cat "$(fact "$MODEL" kept)" | send "$1" regent.package
    fi
    if ! has "$1" initialised && has "$MODEL" tree; then
        on "$MODEL" tar -c -f - -C $TREE . | send "$1" tree.tar
    fi
    on "$1" host_install
}

step_install() {
    each install_host "$NEW"
}

render() {
    if has "$1" initialised; then return 0; fi
    if has "$MODEL" option-file; then
        on "$MODEL" host_print_option_file "$NEW" | send "$1" server.cnf
    else
        note "$MODEL has no $(on "$MODEL" host_name_option_file) to copy: put your sizes into an option file there"
    fi
    on "$MODEL" host_print_templates | send "$1" templates.tar
    on "$MODEL" host_print_programs | send "$1" programs.tar
    on "$1" host_prepare_server
}

step_render() {
    each render "$NEW"
}

# A host that is down must not keep its replacement out.
LEFT_OUT='left out; repeat this command when it is back'

try_names() { try "$1" write_names "$LEFT_OUT"; }

# The model's lines also name hosts that were added, and have no server yet.
step_names() {
    local address name
    on "$MODEL" sed -n 's/ # regent$//p' /etc/hosts | awk -v new="$NEW" '$2 != new' >"$WORK/hosts"
    while read -r address name; do
        is_among "$address" "${ADDRESSES[@]}" || is_among "$name" "${HOSTS[@]}" ||
            HOSTS+=("$name") ADDRESSES+=("$address") OTHERS+=("$name")
    done <"$WORK/hosts"
    ! is_ip "$(address_of "$NEW")" || echo "$(address_of "$NEW") $NEW" >>"$WORK/hosts"
    each write_names "$NEW"
    each try_names "${OTHERS[@]}"
}

print_cluster_file() {
    local server role
    printf 'cluster: %s\nflavour: %s\ncredentials: {defaults_file: %s}\nservers:\n' "$CLUSTER" "$FLAVOUR" "$ACCOUNTS"
    for server in "${SERVERS[@]}"; do
        if [ "$server" = "$MASTER" ]; then role=master; else role=replica; fi
        echo "  - {name: $server, address: '$(with_port "$(address_of "$server")" "$PORT")', role: $role}"
    done
}

# The keeper may have been down while another manager drew a password, and must not draw a second for that account.
gather_passwords() {
    local manager passwords
    for manager in "${MANAGERS[@]}"; do
        [ "$manager" != "$KEEPER" ] && passwords=$(on "$manager" cat "$ACCOUNTS" 2>/dev/null) || continue
        printf '%s\n' "$passwords" | send "$KEEPER" my.cnf
        on "$KEEPER" host_take_passwords
    done
}

create_account() {
    print_cluster_file | send "$KEEPER" cluster.yaml
    on "$KEEPER" test -s "$ACCOUNTS" || fail "the passwords of Regent are not in $ACCOUNTS on $KEEPER"
    gather_passwords
    on "$KEEPER" host_draw_passwords
    on "$KEEPER" host_print_accounts | grep '^CREATE USER\|^GRANT REPLICATION SLAVE ON\|^GRANT BACKUP_ADMIN ON' |
        send "$1" accounts.sql
    on "$1" host_create_accounts
}

try_passwords() { try "$1" share_passwords "$LEFT_OUT"; }

# With an account of its own a lost acker can be locked out. Only a deployment is known to let root in for that.
step_account() {
    local KEEPER=$KEEPER
    if ! has "$MODEL" deployed; then
        echo "    $NEW will use the shared account: regent cluster accounts gives it its own"
        return 0
    fi
    find_keeper test -s "$ACCOUNTS" || true # The first manager may be the host that is lost.
    each create_account "$MASTER"
    each try_passwords "${MANAGERS[@]}"
}

print_agent_file() {
    local tls=$ETC/agent-tls name
    name=$(certificate_name agent "$NEW")
    # shellcheck disable=SC2016
    printf '# /etc/regent/agent.yaml. See `man regent-agent.yaml`.\ncluster: %s\nserver: %s\ngroup:\n' "$CLUSTER" "$NEW"
    printf '  - %s\n' "${GROUP[@]}"
    printf 'tls:\n  ca: %s\n  cert: %s\n  key: %s\n  crl: %s\n' "$tls/ca.crt" "$tls/$name.crt" "$tls/$name.key" \
        "$tls/crl.pem"
    on "$MODEL" host_print_agent_settings "$(address_of "$MODEL")" "$(address_of "$NEW")"
}

start_agent() {
    if ! has "$1" agent-certificate; then certify "$1" agent; fi
    if ! has "$1" agent-file; then print_agent_file | send "$1" agent.yaml; fi
    on "$1" host_start_agent
}

step_agent() {
    each start_agent "$NEW"
}

lead() {
    run_steps preflight install render names account agent
}
