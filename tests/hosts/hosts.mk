# make test-hosts: the package on three whole hosts with systemd (test_hosts.py), and the failure harness on seven
# (test_lab.py), also with agents (test_agents.py) and leases (tests/integ/test_lease.py).
# Over SSH: deployment (test_deploy.py), upgrade (test_upgrade.py), and the harness (test_remote.py).
# apt and systemctl on a deployed cluster: test_packages.py. All chores, under a writer: test_month.py.
# The layouts of Ubuntu and RHEL: test_systems.py.
# Part of `make test-full`.
#
#   make test-hosts [SUITE=trixie] [DEB=FILE]   hosts of that release; a package that is built already

.PHONY: test-hosts

test-hosts:
	@[ "$$(id -u)" != 0 ] || deploy/deps --also debootstrap systemd-container e2fsprogs openssh-client rpm
	@if why=$$(jepsen/lab/host check 2>&1); then \
	    $(MAKE) --no-print-directory -j2 build && \
	    $(BUILD_DEB) && \
	    $(TEST_ENV) DEB="$(DEB_FILE)" SUITE='$(SUITE)' \
	        $(PYTHON) -m pytest -v -p no:cacheprovider tests/hosts && \
	    $(TEST_ENV) REGENT_TEST_LAB=hosts REGENT_TEST_FLAVOUR=mariadb REGENT_HOSTS_SUITE='$(SUITE)' \
	        $(PYTHON) -m pytest -v -rP -p no:cacheprovider tests/integ/test_lease.py; \
	else echo "SKIPPED test-hosts: the package, its service and power cuts were NOT tested. $$why"; fi
