# make test-hosts: the package on three whole hosts with systemd (tests/hosts/test_hosts.py). Part of `make test-full`.
#
#   make test-hosts DEB=FILE [SUITE=trixie]     a package that is built already, perhaps for the other release

.PHONY: test-hosts

test-hosts:
	@[ "$$(id -u)" != 0 ] || deploy/deps --also debootstrap systemd-container
	@if why=$$(tests/hosts/host check 2>&1); then \
	    $(if $(DEB),,$(MAKE) --no-print-directory deb &&) \
	    $(TEST_ENV) DEB="$(or $(DEB),$$(ls build/deb/regent_*.deb))" SUITE='$(SUITE)' \
	        $(PYTHON) -m pytest -v -x -p no:cacheprovider tests/hosts; \
	else echo "SKIPPED test-hosts: the package and its service were NOT tested. $$why"; fi
