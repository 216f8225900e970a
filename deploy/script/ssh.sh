# --- The one way to a host: a command as root, through the user's own ssh. It keeps to bash 3.2, for macOS. ---
#
# It is a part of the scripts that deploy. `regent upgrade` and the failure harness run it by itself:
#
#     bash ssh.sh [--ssh COMMAND] SECONDS FUNCTION WORD...
#
# Its functions need pipefail.

# Exit codes. A command's own from here up become 254.
BAD_CALL=251 NO_ROOT=252 NO_LOGIN=253 # Nothing was run.
BROKEN=255                            # The command may still run.

# The far side prints two marks, because an exit code alone cannot tell a failure of ssh from one of sudo or of the
# command. Each is one line for sh, since the shell of the login may be any.
LOGGED_IN='regent: logged in' IS_ROOT='regent: is root'
# shellcheck disable=SC2016
BECOME_ROOT='echo "$0"; set -- env "SSH_CONNECTION=$SSH_CONNECTION" "$@"; [ "$(id -u)" != 0 ] || exec "$@"; '\
'exec sudo -n -- "$@"'
# shellcheck disable=SC2016
RUN_COMMAND='echo "$0"; "$@"; code=$?; exit $((code < '$BAD_CALL' ? code : 254))'
SSH_LIMIT=(command)
RUN_HERE=(command)

bad_call() {
    echo "$*" >&2
    return $BAD_CALL
}

# Without a process for each word: a deployment quotes thousands. Versions of bash differ in the quotes of ${word//}.
quote() {
    local word
    for word in "$@"; do
        while [[ $word == *\'* ]]; do
            printf "'%s'\\\\'" "${word%%\'*}"
            word=${word#*\'}
        done
        printf "'%s' " "$word"
    done
}

# ssh takes the first value of an option, so the user's come first.
choose_ssh() { # [COMMAND]
    local source=REGENT_SSH
    [ $# = 0 ] || source=--ssh
    SSH_COMMAND=${1-${REGENT_SSH:-ssh}}
    (eval "SSH=($SSH_COMMAND)") 2>/dev/null ||
        bad_call "$source has a quote that is not closed, or is no simple command" || return
    eval "SSH=($SSH_COMMAND)"
    [[ ${SSH[0]:-} == [!-]* ]] || bad_call "$source must begin with a program, like 'ssh -l admin -i KEY'" || return
    SSH+=(-T -o BatchMode=yes -o ConnectTimeout=15 -o ServerAliveInterval=15)
}

find_ssh() {
    command -v "${SSH[0]}" >/dev/null ||
        bad_call "there is no program for \"$SSH_COMMAND\": install openssh-client, or correct --ssh"
}

# True when all its addresses are this machine's. Debian gives its own name the address 127.0.1.1.
is_here() { # NAME_OR_ADDRESS
    local own addresses address
    own=$({ ip -o address | awk '{ sub("/.*", "", $4); printf "%s ", $4 }' || hostname -I; } 2>/dev/null) || return 1
    addresses=$(getent ahosts "$1" | awk '{ print $1 }') || true
    for address in ${addresses:-"$1"}; do
        [[ $address =~ ^127\.[0-9.]+$ || " ::1 $own " == *" $address "* ]] || return 1
    done
}

skip_to() { # MARK
    local line
    while read -r line; do [[ $line != *"$1" ]] || return 0; done
    return 1
}

# What a login prints before the marks is dropped.
pass_output() {
    skip_to "$LOGGED_IN" || return $NO_LOGIN
    skip_to "$IS_ROOT" || return $NO_ROOT
    cat
}

# Both run the words as root, with our input and output. `ps` shows the words, so secrets belong in the input.
over_ssh() { # DESTINATION WORD...
    local line codes
    find_ssh || return
    line=$(quote sh -c "$BECOME_ROOT" "$LOGGED_IN" sh -c "$RUN_COMMAND" "$IS_ROOT" "${@:2}")
    "${SSH_LIMIT[@]}" "${SSH[@]}" -- "$1" "$line" | pass_output && return
    codes=("${PIPESTATUS[@]}")
    [ "${codes[*]}" != "$BROKEN $NO_ROOT" ] || return $BROKEN
    return $((codes[1] != 0 ? codes[1] : codes[0]))
}

as_root() { # NAME_OR_ADDRESS WORD...: root needs no key for its own host
    [[ $1 =~ ^[[:alnum:]._:][[:alnum:]._:-]*$ ]] || bad_call "\"$1\" is no host name or address" || return
    if [ "$(id -u)" = 0 ] && is_here "$1"; then "${RUN_HERE[@]}" "${@:2}"; else over_ssh "$@"; fi
}

if [ "${0##*/}" = ssh.sh ]; then
    set -eu -o pipefail
    if [ "$1" = --ssh ]; then
        choose_ssh "$2"
        shift 2
    else
        choose_ssh
    fi
    # The caller kills this shell after SECONDS. ssh must not stay behind, and must get the terminal's Ctrl-C.
    SSH_LIMIT=(timeout --foreground $(($1 + 5)))
    # As after a login: the caller's variables, like APT_CONFIG, are not the command's.
    RUN_HERE=(env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin)
    "${@:2}"
fi
