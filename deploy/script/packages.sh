# --- On a host: all that differs between apt and dnf. This part keeps to sh, for upgrade.sh. ---
#
# pkg architecture            of the host
# pkg has NAME                it is wholly installed
# pkg version NAME            nothing, unless some of it is installed
# pkg candidate NAME          the version in the repositories
# pkg field FILE KEY          Package, Version or Architecture
# pkg is_whole FILE
# pkg has_file FILE           exactly this build is installed
# pkg is_older VERSION OTHER
# pkg prepare [SERIES]        before an install, which is to find that series of MariaDB
# pkg install NAME|FILE...
# pkg replace FILE            also by another build of the same version; it finishes when the connection breaks
# pkg simulate FILE           prints the other packages by which that may restart a server; or fails, and prints why

pkg() {
    pkg_verb=$1
    shift
    "${FORMAT}_$pkg_verb" "$@"
}

# By the system, since each may have the other's tools.
choose_packager() {
    if grep -Eqs '^ID(_LIKE)?=.*(rhel|fedora)' /etc/os-release; then
        FORMAT=rpm PACKAGER=dnf
    else
        FORMAT=deb PACKAGER=apt
        # No question, and no restart of other services.
        export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 NEEDRESTART_MODE=l
    fi
    KEPT=/var/cache/regent/regent.$FORMAT # The last package that has worked.
    UNFINISHED=/var/cache/regent/unfinished.$FORMAT
}

format_of() { # FILE
    case $(od -A n -t x1 -N 7 "$1" 2>/dev/null | tr -d ' ') in 213c617263683e) echo deb ;; edabeedb*) echo rpm ;; esac
}

# A database host may have only the agent's.
own_package() {
    if [ -z "$(pkg version regent)" ] && [ -n "$(pkg version regent-agent)" ]; then echo regent-agent
    else echo regent; fi
}

# --- apt ---

apt_get() { # SECONDS_FOR_THE_LOCK WORD...
    lock_s=$1
    shift
    setsid -w apt-get -q -y -o DPkg::Lock::Timeout="$lock_s" -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef \
        -o Dpkg::Options::=--force-confold --no-install-recommends --no-remove "$@" </dev/null 2>&1
}

deb_state() { dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null || true; }
deb_architecture() { dpkg --print-architecture; }
deb_has() { [ "$(deb_state "$1")" = installed ]; }
deb_candidate() { apt-cache policy "$1" | awk '$1 == "Candidate:" && $2 != "(none)" { print $2 }'; }
deb_field() { dpkg-deb -f "$1" "$2"; }
deb_is_whole() { dpkg-deb --fsys-tarfile "$1" >/dev/null; }
deb_is_older() { dpkg --compare-versions "$1" lt "$2"; }
deb_install() { apt_get 600 install "$@"; }
deb_replace() { apt_get 120 install --reinstall "$@"; }

deb_version() {
    case $(deb_state "$1") in '' | not-installed | config-files) ;; *) dpkg-query -W -f '${Version}' "$1" ;; esac
}

deb_has_file() {
    set -- "$1" "$(deb_field "$1" Package)"
    deb_has "$2" && [ "$(deb_version "$2")" = "$(deb_field "$1" Version)" ] &&
        [ "$(dpkg-query --control-show "$2" md5sums)" = "$(dpkg-deb -I "$1" md5sums)" ]
}

# apt does nothing at all while a package that came as a file is half unpacked. An upgrade has another file.
deb_unpack_again() {
    [ "$(dpkg-query -W -f '${db:Status-Eflag}' "$(own_package)" 2>/dev/null)" = reinstreq ] || return 0
    [ -e "$UNFINISHED" ] || dpkg --unpack "$KEPT"
}

deb_prepare() {
    deb_unpack_again || true
    [ -z "$(dpkg --audit)" ] || dpkg --configure -a || true # After an interruption.
    apt_get 600 update || true # With a source that does not answer, the others may still have all that is needed.
    [ -z "$(dpkg --audit)" ] || deb_install --fix-broken
}

# The scripts of libc6 and libssl restart the services that use them, when they are upgraded. So would needrestart.
deb_simulate() {
    if ! said=$(deb_replace -s "$1"); then
        echo "try 'apt update' there:" && echo "$said" | grep -E '^E:|Depends:' | head -n 3
        return 1
    fi
    echo "$said" | grep -E '^((Inst|Conf) (mariadb|mysql|percona|galera)|Inst (libc6|libssl[0-9][^ ]*) \[)' |
        cut -d ' ' -f 2 | sort -u
}

# --- dnf ---

run_dnf() {
    setsid -w dnf --setopt=install_weak_deps=0 --setopt='*.skip_if_unavailable=1' "$@" </dev/null 2>&1
}

rpm_architecture() { rpm --eval '%{_arch}'; }
rpm_has() { rpm -q --quiet --whatprovides "$1"; }
rpm_version() { ! rpm -q --quiet "$1" || rpm -q --qf '%{EVR}\n' "$1" | tail -n 1; }
rpm_is_whole() { rpm -K --nosignature "$1" >/dev/null; }
rpm_is_older() { [ "$(A=$1 B=$2 rpm --eval '%{lua:print(rpm.vercmp(os.getenv("A"), os.getenv("B")))}')" = -1 ]; }
rpm_install() { run_dnf -y install "$@"; }

rpm_candidate() {
    { run_dnf -q repoquery --latest-limit 1 --qf 'version %{version}\n' "$1" || true; } |
        sed -n 's/^version //p' | tail -n 1
}

rpm_field() {
    case $2 in Package) tag=NAME ;; Version) tag=EVR ;; Architecture) tag=ARCH ;; esac
    rpm -qp --nosignature --qf "%{$tag}" "$1"
}

rpm_has_file() {
    [ "$(rpm -q --qf '%{SHA256HEADER}' "$(rpm_field "$1" Package)")" = \
        "$(rpm -qp --nosignature --qf '%{SHA256HEADER}' "$1")" ]
}

# RHEL 9 has MariaDB 10.5, and later series as streams of a module.
rpm_prepare() {
    [ -n "${1:-}" ] || return 0
    case $(rpm_candidate mariadb-server) in "$1".*) ;; *) run_dnf -y module enable "mariadb:$1" || true ;; esac
}

rpm_replace() { # FILE [ANSWER]
    if [ "$(rpm_version "$(rpm_field "$1" Package)")" = "$(rpm_field "$1" Version)" ]; then
        run_dnf "${2:--y}" reinstall "$1"
    else
        run_dnf "${2:--y}" install "$1"
    fi
}

rpm_simulate() {
    said=$(rpm_replace "$1" --assumeno) || true # It fails for the "no", too.
    if ! echo "$said" | grep -q '^Transaction Summary' || echo "$said" | grep -q '^ *Problem'; then
        echo "try 'dnf makecache' there:" && echo "$said" | grep -v '^(try' | tail -n 3
        return 1
    fi
    echo "$said" | awk 'tolower($0) ~ /^ (mariadb|mysql|percona|galera)/ { print $1 }' | sort -u
}
