# What remote_survey.py reads on a host: our address, its time, whether it has a manager, and its addresses.
if [ -e /etc/debian_version ]; then tool=apt ip=iproute2; else tool=dnf ip=iproute; fi
for need in systemd-run:systemd nft:nftables ip:$ip timeout:coreutils; do
    command -v "${need%:*}" >/dev/null || { echo "${need%:*} is missing: $tool install ${need#*:}" >&2; exit 1; }
done
nft list tables >/dev/null
echo "${SSH_CONNECTION%% *}"
date +%s
systemctl -q is-active regentd.service && echo manager || echo none
ip -json address show scope global
