# --- The steps, their progress, and those that a deployment and a new host have in common. ---

STEPS=()
STEP_AT=-1 # The one that runs.
REGENT_FILE=
DRY_RUN=
KEEPER=${MANAGERS[0]} # The manager that has the CA, and draws the passwords.

stop() { # CODE TEXT
    echo "regent: $2" >&2
    exit "$1"
}

# Each step is a function step_NAME, and can be repeated.
run_steps() {
    local name began
    STEPS=("$@")
    for STEP_AT in "${!STEPS[@]}"; do
        name=${STEPS[STEP_AT]}
        began=$SECONDS
        # For the dashboard: manager/http/host_request.h.
        [ -z "${REGENT_REPORT_PROGRESS:-}" ] || echo "@progress $STEP_AT ${#STEPS[@]}"
        printf '[%2d done, %2d left] %s\n' "$STEP_AT" $((${#STEPS[@]} - STEP_AT - 1)) "$name"
        "step_${name//-/_}"
        echo "    done, $((SECONDS - began)) s"
        [ -z "$DRY_RUN" ] || break
    done
    STEP_AT=-1
    [ -n "$DRY_RUN" ] || return 0
    echo "The hosts are ready, and nothing was changed. The further steps are: ${STEPS[*]:1}"
    exit 0
}

report_stop() {
    if [ "$STEP_AT" = 0 ]; then
        echo "regent: stopped in the preflight; nothing was changed. Correct the above, and repeat the command."
    elif [ "$STEP_AT" -gt 0 ]; then
        echo "regent: stopped in the step ${STEPS[STEP_AT]}. Repeat the command to continue."
        echo "    done: ${STEPS[*]:0:STEP_AT}"
        echo "    left: ${STEPS[*]:STEP_AT}"
    fi >&2
}

take_options() {
    local ssh=''
    while [ $# -gt 0 ]; do
        case $1,$# in
        --dry-run,*) DRY_RUN=1 ;;
        --package=* | --deb=*) REGENT_FILE=${1#*=} ;;
        --ssh=*) ssh=${1#*=} ;;
        --package,1 | --deb,1 | --ssh,1) stop 2 "$1 wants a value" ;;
        --package,* | --deb,*) REGENT_FILE=$2 && shift ;;
        --ssh,*) ssh=$2 && shift ;;
        *) stop 2 "there is no option $1. Usage: bash deploy.sh [--package FILE] [--ssh COMMAND] [--dry-run]" ;;
        esac
        shift
    done
    [ -z "$REGENT_FILE" ] || [ -n "$(format_of "$REGENT_FILE")" ] ||
        stop 2 "$REGENT_FILE cannot be read, or is no Debian package and no RPM: --package wants Regent's .deb or .rpm"
    prepare_ssh "$ssh"
}

# --- preflight ---

# The host's time lies between our two readings, so its clock is ahead of ours by at least and at most so much.
read_clock() {
    local before now
    before=$(date +%s)
    now=$(on "$1" date +%s)
    printf 'ahead-least %d\nahead-most %d\n' $((now - $(date +%s))) $((now - before)) >>"$WORK/$1.facts"
}

check_host() {
    on "$1" host_check >"$WORK/$1.facts"
    read_clock "$1"
}

compare_hosts() { # HOST, with all those before it
    local other
    for other in "${HOSTS[@]}"; do
        [ "$other" != "$1" ] || break
        [ "$(fact "$1" identity)" != "$(fact "$other" identity)" ] || fail "its address leads to the host of $other"
        ! any_has enrolled || continue # Later the hosts are upgraded one by one.
        [ "$(fact "$1" system)" = "$(fact "$other" system)" ] ||
            fail "it has $(fact "$1" system), and $other has $(fact "$other" system): all need the same"
    done
    compare_clocks "$1" "${HOSTS[0]}"
}

compare_clocks() { # HOST OTHER
    local off_s=$(($(fact "$1" ahead-least) - $(fact "$2" ahead-most)))
    [ $off_s -gt 0 ] || off_s=$(($(fact "$2" ahead-least) - $(fact "$1" ahead-most)))
    [ $off_s -le 2 ] || fail "its clock is $off_s s from that of $2, so certificates may be refused and the times of \
events mislead: set up NTP, with chrony or systemd-timesyncd"
}

check_format() { # HOST
    has "$1" regent || [ -z "$REGENT_FILE" ] || [ "$(format_of "$REGENT_FILE")" = "$(fact "$1" format)" ] ||
        fail "it has $(fact "$1" system): name Regent's .$(fact "$1" format) with --package"
}

# --- install ---

send_regent() { # HOST
    has "$1" regent || [ -z "$REGENT_FILE" ] || send "$1" regent.package <"$REGENT_FILE"
}

# --- certificates and passwords ---

# The key is made beside the CA, and deleted there before its host uses it: a repeated run passes that host over.
certify() { # HOST ROLE
    on_ca host_issue "$2" "$1" | send "$1" "$2.tar"
    on_ca host_forget_key "$2" "$1"
    on "$1" host_take_certificate "$2"
}

share_passwords() {
    [ "$1" != "$KEEPER" ] || return 0
    on "$KEEPER" cat "$ACCOUNTS" | send "$1" my.cnf
    on "$1" host_take_passwords
}

# --- names ---

write_names() {
    send "$1" hosts <"$WORK/hosts"
    on "$1" host_write_names
}

main() {
    set -eu -o pipefail
    export LC_ALL=C
    if [ "${1:-}" = --on-host ]; then
        host_main "${@:2}" </dev/null
    else
        take_options "$@"
        lead
    fi
}
