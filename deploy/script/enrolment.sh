# --- The hand-over of the servers to Regent. ---
#
# The statements of this script have no guard (design.md, S3), so none may run while a manager can act on the servers.
# But servers that restart in the middle of their enrolment come back closed, and only this script can open them. So it
# pauses a cluster that is declared, and then asks: a paused cluster without a plan and an epoch stays that way.

IS_LEFT_TO_REGENT=

# --- on the host of a manager ---

# The status also lists the managers, and one may have the name of the cluster.
is_declared() {
    local status
    status=$(ask_leader status) || exit
    grep -qxF "      \"name\": \"$CLUSTER\"," <<<"$(sed -n '/^  "clusters": \[$/,/^  \]/p' <<<"$status")"
}

# Fails without a leader: what one manager remembers may be old.
status_has() { # KEY PATTERN
    regent --json status "$CLUSTER" | grep "^      \"$1\": $2" >/dev/null
}

# A cluster that is being restored has no epoch either.
awaits_enrolment() {
    local status
    status=$(ask_leader status "$CLUSTER") || exit
    grep -q '^      "epoch": 0,' <<<"$status" && ! grep -q '^      "restore":' <<<"$status"
}

# An operator's own pause is left to the operator.
host_resume() {
    is_marked paused || return 0
    logged regent cluster resume "$CLUSTER"
    rm $STATE/paused
    sync $STATE
}

# Prints "undeclared", "paused" or "enrolled".
host_pause_enrolment() {
    is_declared || { echo undeclared && return; }
    if awaits_enrolment; then
        status_has paused true || host_mark paused
        logged regent cluster pause "$CLUSTER"
        await 120 status_has plan null || fail "the managers still work on the servers: see regent status"
        ! awaits_enrolment || { echo paused && return; }
    fi
    host_resume
    echo enrolled
}

# The deployment has written the option files and units itself, so it can vouch for them.
host_declare() {
    local declared=$STATE/placed/cluster.yaml
    if ! is_declared; then
        write_file "$declared" 644 <"$INBOX/cluster.yaml"
        logged regent cluster add "$declared"
    fi
    cmp -s "$declared" "$INBOX/cluster.yaml" || note "cluster.yaml of the package has changed, and is NOT applied, for \
its roles may be those of the past: give regent cluster apply the edited output of regent cluster show $CLUSTER"
    rm "$INBOX/cluster.yaml"
    host_resume
    await 60 status_has epoch '[1-9]' || { regent status "$CLUSTER" >&2; fail "Regent does not take the cluster"; }
    is_marked managed || logged regent cluster confirm "$CLUSTER"
}

# --- on the machine that deploys ---

pause_enrolment() { on "$1" host_pause_enrolment >"$WORK/enrolment"; }

claim_servers() {
    ! any_has enrolled || IS_LEFT_TO_REGENT=1
    ! any_has managed || return 0
    any_has declared || any_has enrolled || return 0
    each pause_enrolment "$KEEPER"
    case $(cat "$WORK/enrolment") in
    undeclared) ;;
    paused)
        echo "    the managers had begun to take the cluster: it is paused until the step register"
        IS_LEFT_TO_REGENT='' FOUND=(env ENROLMENT=paused)
        ;;
    *) IS_LEFT_TO_REGENT=1 ;;
    esac
}

# Once Regent has had the cluster, the master may be another than the package says.
is_left_to_regent() {
    [ -n "$IS_LEFT_TO_REGENT" ] && echo "    left to Regent, which has the cluster"
}
