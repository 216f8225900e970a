# --- On a host: certificates, passwords, manager and agent. ---

PKI=$ETC/pki
ACCOUNTS=$ETC/my.cnf

# --- the CA ---

host_make_ca() {
    [ ! -d $PKI ] || return 0
    rm -rf $PKI.new
    logged regent pki init "$CLUSTER" --dir $PKI.new
    sync
    mv $PKI.new $PKI
}

certificate_name() { # ROLE HOST
    case $1 in manager | operator) echo "$2" ;; agent) echo "$CLUSTER.$2" ;; esac
}

# A key that still lies beside the CA has not reached its host.
issue() { # ROLE NAME [OPTION...]
    if [ ! -e "$PKI/$2.crt" ]; then
        regent pki issue "$@" --dir "$PKI" >&2
    elif [ ! -e "$PKI/$2.key" ]; then
        regent pki renew "$2" --dir "$PKI" >&2
    fi
}

# Prints an archive of the files. A manager's id is its place in the group.
host_issue() { # ROLE HOST
    local name files=(ca.crt crl.pem)
    [ -e "$PKI/ca.key" ] || fail "the key of the CA is not in $PKI, and $2 needs a certificate: put the CA back there"
    name=$(certificate_name "$@")
    if [ "$1" != manager ]; then
        issue "$1" "$name"
    else
        issue manager "$name" --id "$(HOST=$2 place_in "${MANAGERS[@]}")" --host "$(address_of "$2"),$2"
        issue operator operator
        files+=(operator.key operator.crt)
    fi
    tar -c -f - -C "$PKI" "${files[@]}" "$name.key" "$name.crt"
}

host_forget_key() { # ROLE HOST
    rm -f "$PKI/$(certificate_name "$@").key"
    sync "$PKI"
}

host_take_certificate() { # ROLE
    local dir=$ETC/agent-tls owner=root
    [ "$1" = agent ] || dir=$ETC/tls owner=regent
    rm -rf "$dir.new"
    mkdir -m 755 "$dir.new"
    tar -x --no-same-owner -f "$INBOX/$1.tar" -C "$dir.new"
    chown -R $owner: "$dir.new"
    rm "$INBOX/$1.tar"
    sync
    mv -T "$dir.new" "$dir"
}

# Once, so that an operator can switch it off. The host may have a release without it.
host_start_renewals() {
    ! is_marked renewals && [ -e $PKI/ca.key ] || return 0
    if ! systemctl cat regent-pki-refresh.timer >/dev/null 2>&1; then
        note "its Regent does not renew certificates yet: repeat this command after regent upgrade"
        return
    fi
    start_service regent-pki-refresh.timer
    host_mark renewals
}

# --- passwords ---

# Adds those that the file lacks. regent draws them, and prints them as comments before its statements.
host_draw_passwords() {
    local drawn
    drawn=$(regent cluster accounts "$INBOX/cluster.yaml" --sql | sed -n 's/^--   //p')
    [ -z "$drawn" ] || { cat $ACCOUNTS 2>/dev/null || true; echo "$drawn"; } | write_file $ACCOUNTS 600 regent
}

host_print_accounts() { # [OPTION]
    regent cluster accounts "$INBOX/cluster.yaml" --sql "$@"
}

# Groups are added, and none is replaced: the manager may be using it.
host_take_passwords() {
    local own
    own=$(cat $ACCOUNTS 2>/dev/null || true)
    own=$own awk 'BEGIN { if (ENVIRON["own"] != "") print ENVIRON["own"] }
        /^\[/ { is_new = !index(ENVIRON["own"], $0) } is_new' "$INBOX/my.cnf" | write_file $ACCOUNTS 600 regent
    rm "$INBOX/my.cnf"
}

# User and password, a line each: those of that server's own account, if it has one.
host_print_replication() { # SERVER
    local group=[regent-replication-$1]
    grep -qxF "$group" $ACCOUNTS || group='[regent-replication]'
    awk -v group="$group" '/^\[/ { within = $0 == group; next } within && NF == 3 { print $3 }' $ACCOUNTS
}

host_make_admin() {
    local token
    [ ! -e $ETC/users.yaml ] || return 0
    token=$(regent api token admin admin 2>/dev/null)
    write_file $ETC/admin.token 600 <<<"$token"
    write_file $ETC/users.yaml 644 <<END
users:
  - {name: admin, role: admin, token_sha256: $(printf %s "$token" | sha256sum | cut -d ' ' -f 1)}
END
}

# --- manager ---

describe_group() {
    local manager
    for manager in "${MANAGERS[@]}"; do echo "$manager=$(address_of "$manager")"; done | paste -s -d ' '
}

host_prepare_manager() {
    [ -e $ETC/users.yaml ] || write_file $ETC/users.yaml 644 <"$INBOX/users.yaml"
    rm "$INBOX/users.yaml"
    check_file regentd.yaml regentd --check regentd.yaml
    place regentd.yaml $ETC/regentd.yaml
    ! is_marked bootstrapped || return 0
    ! is_marked managed || refuse "its manager was not set up by this deployment, and stays as it is"
    systemctl stop regentd
    find /var/lib/regent -mindepth 1 ! -name lost+found -delete # Of a bootstrap that was interrupted.
    logged runuser -u regent -- regentd --config $ETC/regentd.yaml --bootstrap
    host_mark bootstrapped "$(describe_group)"
}

start_service() {
    logged systemctl enable "$1"
    systemctl start "$1" 2>/dev/null || fail_with_journal "$1" "$1 does not start"
}

# Prints the leader's answer as JSON. The manager of this host, or the leader, may be restarting.
ask_leader() { # WORD...
    local answer end=$((SECONDS + 60))
    until answer=$(regent --json "$@" 2>/dev/null); do
        [ $SECONDS -lt $end ] || fail "no leader answers \"regent $*\" there: a majority of the managers must run"
        sleep 0.3
    done
    echo "$answer"
}

host_start_manager() {
    host_mark group-started
    start_service regentd
    await 60 regent member list || fail_with_journal regentd "the managers elect no leader"
}

# --- agent ---

# The keys of agent.yaml that belong to this host alone, or all others.
print_agent_keys() { # own|shared FILE
    awk -v wanted="$1" '/^[^ #-]/ { kind = /^(cluster|server|group|tls):/ ? "own" : "shared" }
        kind == wanted && !/^#/' "$2"
}

# For another host.
host_print_agent_settings() { # OUR_ADDRESS ITS_ADDRESS
    print_agent_keys shared $ETC/agent.yaml | sed "s/\\b${1//./\\.}\\b/$2/"
}

host_place_program() { # NAME
    place "program-$1" "$PROGRAMS/$1" 700
}

host_start_agent() {
    mkdir -p $PROGRAMS
    if [ -e "$INBOX/agent.yaml" ]; then
        check_file agent.yaml regent-agent --config agent.yaml --check
        place agent.yaml $ETC/agent.yaml
    fi
    start_service regent-agent
    [[ $(regent-agent --check 2>&1) != *confined:* ]] ||
        note "its server is confined: regent-agent --check there prints what rebuilds and backups need"
}
