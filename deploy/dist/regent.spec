# Wraps a finished tree; deploy/dist/pack fills in the rest.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.xzdio
%global _buildhost regent.example

Name: @NAME@
Version: @VERSION@
Release: 1
Summary: %{headline}
License: LicenseRef-unstated AND LGPL-2.1-or-later AND LGPL-3.0-only AND MIT AND BSD-2-Clause AND BSD-3-Clause AND Zlib
Group: Applications/Databases
Packager: %{maintainer}
# rpm would offer our libraries to other packages, and demand Python for the demo.
AutoReqProv: no
Requires: libc.so.6(GLIBC_%{glibc})(64bit)
Requires: libssl.so.3(OPENSSL_%{openssl})(64bit)
Requires: libcrypto.so.3(OPENSSL_%{openssl})(64bit)
Requires(post,preun): systemd
Suggests: nftables, iproute
%if "%{name}" == "regent"
Requires: libcurl.so.4()(64bit)
Conflicts: regent-agent
%else
Conflicts: regent
%endif

%description
%include %{_topdir}/description

%install
cp -a %{tree}/. %{buildroot}

%if "%{name}" == "regent-agent"
%pre
if systemctl -q is-active regentd.service 2>/dev/null; then
    echo "regent-agent is not installed: a manager runs here. Keep the package regent, which has the agent too." >&2
    exit 1
fi
%endif

%post
if [ "$1" = 1 ]; then occasion=first; else occasion=upgrade; fi
/usr/libexec/regent/after-install $occasion

%preun
[ "$1" = 0 ] || exit 0
# When one of the two packages takes the place of the other, rpm has already installed the new one, whose agent stays.
if grep -qsx 'name=@NAME@' /usr/libexec/regent/after-install; then
    /usr/libexec/regent/before-removal @UNITS@ || exit 1
    systemctl -q --no-reload disable @UNITS@ || :
else
    for unit in @UNITS@; do [ $unit = regent-agent.service ] || systemctl -q disable --now $unit || :; done
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%files
/usr/sbin/*
/usr/lib/regent
/usr/lib/systemd/system/*
/usr/libexec/regent
/usr/share/man/*/*
/usr/share/doc/regent
%if "%{name}" == "regent"
/usr/bin/*
/usr/lib/sysusers.d/*
/usr/lib/tmpfiles.d/*
/usr/share/regent
/usr/share/bash-completion/completions/*
/usr/share/zsh/site-functions/*
%endif

%changelog
* %{day} %{maintainer} - @VERSION@-1
- Steps of the upgrade: /usr/share/doc/regent/operate/upgrade.md
