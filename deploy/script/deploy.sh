# --- A deployment: its steps, in their order. ---

PACKAGE=$(dirname "$0")

on_ca() {
    on "$KEEPER" "$@"
}

# On a host: a server is initialised only where nothing was before.
check_data() {
    if ! is_marked owner; then check_bare; else check_taken; fi
}

check_unchanged() { # MARK NOW
    local before
    before=$(cat "$STATE/$1" 2>/dev/null || true)
    [ -z "$before" ] || [ "$before" = "$2" ] ||
        danger "it was set up with \"$before\", and the answers now say \"$2\": a deployment cannot change that"
}

check_answers() {
    is_server_removed || check_unchanged initialised "$(! has_server || describe_server)"
    check_unchanged bootstrapped "$(! has_manager || describe_group)"
}

check_new_ports() {
    local port
    host_end_port_test
    for port in $(own_ports); do check_port "$port"; done
}

# As an editor of Windows may have saved it: with a byte order mark, and carriage returns.
read_file() {
    tr -d '\r' <"$PACKAGE/$1" | awk 'NR == 1 { sub(/^\357\273\277/, "") } { print }'
}

check_package() {
    local file files=(cluster.yaml hosts.txt) host
    for host in "${SERVERS[@]}"; do files+=("$host/server.cnf" "$host/agent.yaml"); done
    for host in "${MANAGERS[@]}"; do files+=("$host/regentd.yaml"); done
    for file in "${files[@]}"; do
        [ -r "$PACKAGE/$file" ] || stop 2 "the package lacks $PACKAGE/$file: make it again from its answers.yaml"
    done
    for file in "$PACKAGE"/regent_*.deb "$PACKAGE"/regent-[0-9]*.rpm; do
        [ -n "$REGENT_FILE" ] || [ ! -e "$file" ] || REGENT_FILE=$file
    done
}

check_tree() { # HOST
    local program
    [ "$FLAVOUR" = mysql ] && ! has "$1" initialised || return 0
    for program in bin/mysqld usr/sbin/mysqld root/usr/sbin/mysqld; do
        [ ! -x "$SERVER_TREE/$program" ] || return 0
    done
    fail "it needs MySQL, and $SERVER_TREE on this machine has neither bin/mysqld nor usr/sbin/mysqld"
}

# A host that was set up again must not get its old place back as if nothing had happened.
check_history() { # HOST
    if is_among "$1" "${MANAGERS[@]}" && any_has group-started && ! has "$1" bootstrapped; then
        refuse "its manager has no data, and the group has run: it must join, by regent member replace (managers.md)"
    fi
    if is_among "$1" "${SERVERS[@]}" && any_has enrolled && ! has "$1" initialised; then
        refuse "it has no server, and the cluster has run: use regent host add $1=$(address_of "$1")"
    fi
}

check_fit() {
    compare_hosts "$1"
    check_history "$1"
    ! is_among "$1" "${SERVERS[@]}" || check_tree "$1"
    check_format "$1"
    has "$1" regent || has "$1" regent-offered || [ -n "$REGENT_FILE" ] ||
        fail "it needs the .$(fact "$1" format) of Regent: name the file with --package (\`make dist\` builds it)"
}

# A machine answers ARP even when its firewall drops the connection.
host_check_vip_is_free() {
    accepts "$VIP" "$PORT" || true
    awk -v vip="$VIP" '$1 == vip && $3 != "0x0" { exit 1 }' /proc/net/arp ||
        fail "another machine of its network has $VIP: choose a free vip.address"
}

test_ports() { on "$1" host_test_ports >"$WORK/$1.closed" || true; }
end_port_test() {
    on "$1" host_end_port_test
    [ ! -s "$WORK/$1.closed" ] || fail "$(cat "$WORK/$1.closed")"
}

# The lock ends a minute after our last sign of life, if our end is not seen before.
hold_lock() {
    exec 8>/run/regent-deploy.run
    flock -w 8 8 || { echo busy && return; }
    echo held
    while read -r -t 60; do :; done
}

# Two deployments at once would each issue certificates, and stop each other's replication.
take_lock() {
    local holder
    : >"$WORK/lock"
    { while kill -0 $$ && echo; do sleep 2; done |
        run "$KEEPER" bash -c "$(declare -f hold_lock); hold_lock"; } >"$WORK/lock" 2>/dev/null </dev/null &
    holder=$!
    until grep -q 'held$' "$WORK/lock"; do
        ! grep -q 'busy$' "$WORK/lock" || stop "$REFUSED" "another deployment of these hosts runs: wait for its end"
        kill -0 $holder 2>/dev/null || return 0 # The preflight will say why there is no session.
        sleep 0.2
    done
}

step_preflight() {
    take_lock
    leave_out_removed
    each check_host "${HOSTS[@]}"
    each check_fit "${HOSTS[@]}"
    ! any_has enrolled || return 0
    [ -z "$VIP" ] || any_has declared || each host_check_vip_is_free "$MASTER"
    each host_begin_port_test "${HOSTS[@]}"
    each test_ports "${HOSTS[@]}"
    each end_port_test "${HOSTS[@]}"
}

install_host() {
    send_regent "$1"
    if [ "$FLAVOUR" = mysql ] && is_among "$1" "${SERVERS[@]}" && ! has "$1" initialised; then
        tar -c -f - -C "$SERVER_TREE" . | send "$1" tree.tar
    fi
    on "$1" host_install
}

step_install() {
    each install_host "${HOSTS[@]}"
}

render() {
    read_file "$1/server.cnf" | send "$1" server.cnf
    on "$1" host_render
}

step_render() {
    read_file hosts.txt | awk -v left="$LEFT_HOSTS " '!index(left, " " $2 " ")' >"$WORK/hosts"
    each write_names "${HOSTS[@]}"
    each render "${SERVERS[@]}"
}

step_initialise() { each host_initialise "${SERVERS[@]}"; }

step_start() {
    claim_servers
    ! is_left_to_regent || return 0
    each host_start "${SERVERS[@]}"
}

draw_passwords() {
    read_file "cluster.yaml" | send "$1" cluster.yaml
    on "$1" host_draw_passwords
}

create_accounts() {
    on "$1" host_open_master
    on "$KEEPER" host_print_accounts --one-series | send "$1" accounts.sql
    on "$1" host_create_accounts
}

step_accounts() {
    ! is_left_to_regent || return 0
    each draw_passwords "$KEEPER"
    each share_passwords "${MANAGERS[@]}"
    each create_accounts "$MASTER"
}

follow() {
    local position
    [ "$1" != "$MASTER" ] || return 0
    position=$(on "$MASTER" host_print_position)
    on "$KEEPER" host_print_replication "$1" | send "$1" replication
    on "$1" host_follow "$position"
}

step_replication() {
    ! is_left_to_regent || return 0
    each follow "${SERVERS[@]}"
}

step_semi_sync() {
    [ "$DURABILITY" != async ] && ! is_left_to_regent || return 0
    each host_acknowledge "$BACKUP"
    each host_wait_for_acker "$MASTER"
}

# A CA that the user has taken to a safer place is not made again.
make_ca() {
    any_has manager-certificate || on "$1" host_make_ca
    on "$1" host_make_admin
}

prepare_manager() {
    if ! has "$1" manager-certificate; then certify "$1" manager; fi
    on "$KEEPER" cat "$ETC/users.yaml" | send "$1" users.yaml
    read_file "$1/regentd.yaml" | send "$1" regentd.yaml
    on "$1" host_prepare_manager
}

step_managers() {
    each make_ca "$KEEPER"
    each prepare_manager "${MANAGERS[@]}"
    each host_start_manager "${MANAGERS[@]}"
}

# Those that `regent cluster restart --run` may call.
send_programs() {
    local file
    for file in "$PACKAGE"/programs/*; do
        [ -f "$file" ] || continue
        send "$1" "program-${file##*/}" <"$file"
        on "$1" host_place_program "${file##*/}"
    done
}

start_agent() {
    send_programs "$1"
    if ! has "$1" agent-certificate; then certify "$1" agent; fi
    read_file "$1/agent.yaml" | send "$1" agent.yaml
    on "$1" host_start_agent
}

step_agents() { each start_agent "${SERVERS[@]}"; }

declare_cluster() {
    read_file "cluster.yaml" | send "$1" cluster.yaml
    on "$1" host_declare
}

mark_managed() { on "$1" host_mark managed; }

step_register() {
    each declare_cluster "$KEEPER"
    each mark_managed "${HOSTS[@]}"
    each host_start_renewals "$KEEPER"
}

host_reach_vip() {
    await 30 accepts "$VIP" "$PORT" ||
        fail "it finds no server at the virtual IP $VIP: see regent status. A new address needs a restart of the agents"
}

step_check() {
    [ -z "$VIP" ] || each host_reach_vip "${SERVERS[@]}"
    on "$KEEPER" regent verify-deployment "$CLUSTER" 2>&1 | sed 's/^./    &/' || exit 1
}

lead() {
    local first traffic='through a proxy or a virtual IP'
    [ -z "$VIP" ] || traffic="at $VIP:$PORT"
    check_package
    run_steps preflight install render initialise start accounts replication semi-sync managers agents register \
        profile added-hosts check
    first=$(address_of "$KEEPER")
    cat <<END

The cluster $CLUSTER is deployed and checked, in $SECONDS s.

    its state        $(print_status_command)
    SQL              $CLIENT, as root on the master's host; create the accounts of your applications there
    the dashboard    https://$(with_port "$first" 7403)/, with the API token in $ETC/admin.token on $KEEPER
    the CA           $PKI on $KEEPER is its only copy: back it up, and keep it secret

Applications find the master of the moment $traffic: see docs/operate/traffic.md.
END
}
