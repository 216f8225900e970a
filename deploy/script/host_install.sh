# --- On a host: packages, units, names. ---

missing_packages() {
    local package packages=("$(own_package)" "${NEEDED[@]}")
    ! has_server || [ "$FLAVOUR" = mysql ] || packages+=("${MARIADB_PACKAGES[@]}")
    for package in "${packages[@]}"; do pkg has "$package" || echo "$package"; done
}

check_series() { # VERSION WHERE
    case ${1#*:} in "$SERIES".*) return ;; esac
    if is_marked managed; then # The servers may have been upgraded since.
        note "$2 has version $1 of the server, not $SERIES, and keeps it"
        return
    fi
    fail "$2 has version ${1:-none} of the server, and the cluster is to have $SERIES"
}

take_regent() {
    case $(pkg field "$INBOX/regent.package" Package 2>/dev/null) in
    regent) ;;
    regent-agent) ! has_manager || fail "the file of --package is regent-agent, and a manager needs regent" ;;
    *) fail "the file of --package is not the package regent, or is damaged" ;;
    esac
    write_file "$KEPT" 644 <"$INBOX/regent.package" # `regent host add` takes it from there.
    rm "$INBOX/regent.package"
}

install_packages() {
    local packages series=''
    mapfile -t packages < <(missing_packages)
    [ ${#packages[@]} -gt 0 ] || return 0
    ! is_among mariadb-server "${packages[@]}" || series=$SERIES
    logged pkg prepare "$series"
    [ -z "$series" ] || check_series "$(pkg candidate mariadb-server)" "$PACKAGER"
    if [[ ${packages[0]} = regent* ]] && [ -e "$INBOX/regent.package" ]; then
        take_regent
        packages[0]=$KEPT
    elif [ "${packages[0]}" = regent ] && [ -z "$(pkg candidate regent)" ]; then
        fail "$PACKAGER has no package regent: name its file with --package"
    fi
    logged pkg install "${packages[@]}" ||
        fail "the host must reach the repositories of its system, and Regent's package must be for its architecture"
}

# docs/reference/servers.md says why.
print_unit_lines() {
    cat <<END
[Service]
# The agent starts the server, once the managers know which is master.
Restart=no
END
    [ "$FLAVOUR" != mysql ] || cat <<END
# On SIGTERM MySQL answers OK to commits that no replica has. Only a read-only server is shut down cleanly.
KillSignal=SIGKILL
ExecStop=-+/usr/sbin/regent-agent --stop-replica
TimeoutStopSec=900
END
}

# True for the file of an earlier release, which killed replicas too, unless an operator has changed its settings.
kills_every_server() { # FILE
    [ "$(grep -v '^#' "$1" | paste -s -d ' ')" = '[Service] KillSignal=SIGKILL Restart=no' ]
}

# Until the data directory is whole, neither the package nor a boot starts the server.
prepare_unit() {
    local dir=/etc/systemd/system/$UNIT.d
    if [ ! -e "$dir/regent.conf" ] || kills_every_server "$dir/regent.conf"; then
        print_unit_lines | write_file "$dir/regent.conf" 644
    fi
    is_marked initialised || write_file "$dir/regent-wait.conf" 644 <<END
[Unit]
ConditionPathExists=$STATE/initialised
END
    systemctl daemon-reload
    # From the next boot on it would hold port 3306, whatever the option file says, and accept for a dead server.
    [ "$FLAVOUR" = mysql ] || logged systemctl mask --now mariadb.socket
}

host_install() {
    ! has_server || is_marked initialised || describe_data_directory | write_file "$STATE/empty" 644
    host_mark owner "$CLUSTER $HOST"
    ! has_server || prepare_unit
    install_packages
    ! has_server || check_server
}

check_server() {
    [ ! -e "$INBOX/tree.tar" ] || install_tree
    check_series "$(server_version)" "$(server_program)"
}

server_program() {
    command -v "$([ "$FLAVOUR" = mysql ] && echo mysqld || echo mariadbd)" || fail "it has no server of $FLAVOUR"
}

server_version() {
    "$(server_program)" --no-defaults --version | sed -n 's/.* Ver \([0-9.]*\).*/\1/p'
}

# --- MySQL from a tree: Oracle's archive, or packages unpacked with their libraries. ---

write_starter() { # PATH BASE [OPTION]
    local name=${1##*/} program loader
    program=$(find "$2/bin" "$2/sbin" -maxdepth 1 -name "$name" 2>/dev/null | sed -n 1p || true)
    loader=$(find "$2/lib" -type f -name 'ld*.so.[0-9]' | sed -n 1p)
    [ -n "$program" ] || return 0
    write_file "$1" 755 <<END
#!/bin/sh
export MYSQL_UNIX_PORT=/run/mysqld/mysqld.sock
exec ${loader:+$loader --library-path ${loader%/*}} $program "\$@" ${3:-}
END
}

unpack_tree() {
    rm -rf $TREE # No server has run from it yet.
    mkdir -p $TREE
    tar -x --no-same-owner -f "$INBOX/tree.tar" -C $TREE
    chmod -R a+rX,go-w $TREE
    rm "$INBOX/tree.tar"
}

install_tree() {
    local base name said
    unpack_tree
    for base in $TREE/root/usr $TREE/usr $TREE; do
        [ ! -x "$base/sbin/mysqld" ] && [ ! -x "$base/bin/mysqld" ] || break
    done
    write_starter /usr/local/sbin/mysqld "$base" "--basedir=$base"
    for name in mysql mysqldump mysqlbinlog mysqladmin; do write_starter /usr/local/bin/$name "$base"; done
    for name in mysqld mysql; do
        said=$($name --no-defaults --version 2>&1) || fail "$name of the tree does not run: $said"
    done
    getent passwd mysql >/dev/null || useradd --system --user-group --home /nonexistent --shell /bin/false mysql
    [ -e /etc/mysql/mysqld.cnf ] || write_file /etc/mysql/mysqld.cnf 644 <<END
[mysqld]
user = mysql
!includedir ${OPTION_FILE%/*}/
END
    [ -e "/etc/systemd/system/$UNIT" ] || write_file "/etc/systemd/system/$UNIT" 644 <<END
[Unit]
Description=MySQL server
After=network.target

[Service]
Type=exec
User=mysql
ExecStart=/usr/local/sbin/mysqld --defaults-file=/etc/mysql/mysqld.cnf
RuntimeDirectory=mysqld
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
END
    systemctl daemon-reload
}

# --- /etc/hosts: Regent's lines end with "# regent", and no other line is touched. ---

is_in_dns() { # ADDRESS NAME
    { timeout 3 getent -s dns ahosts "$2" || true; } | awk -v own="$1" '$1 == own { found = 1 } END { exit !found }'
}

host_write_names() {
    local address name lines
    lines=$(cat /etc/hosts)
    while read -r address name _; do
        case $address in '' | '#'*) continue ;; esac
        ! grep -qxF "$address $name # regent" <<<"$lines" || continue
        lines=$(grep -v " $name # regent\$" <<<"$lines" || true)
        is_in_dns "$address" "$name" || lines+=$'\n'"$address $name # regent"
    done <"$INBOX/hosts"
    rm "$INBOX/hosts"
    [ "$lines" != "$(cat /etc/hosts)" ] || return 0
    # A container has it as a mount point, which cannot be replaced.
    if mountpoint -q /etc/hosts; then echo "$lines" >/etc/hosts; else write_file /etc/hosts 644 <<<"$lines"; fi
    ! grep -qs 'manage_etc_hosts' /etc/hosts ||
        note "cloud-init writes /etc/hosts anew at each boot: add Regent's lines to its template"
}
