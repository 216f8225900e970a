# make test-dist [K=WORDS]: what `make dist` builds, as files (test_files.py) and on bare hosts of Debian 12 and 13
# (test_on_hosts.py). Part of `make test-full`.

.PHONY: test-dist

test-dist:
ifeq ($(filter VERSION_CODENAME=bookworm,$(file </etc/os-release)),)
	@echo "SKIPPED test-dist: tarballs and .rpm were NOT tested. They are built on Debian 12."
else
	@deploy/deps --also lintian rpmlint build-essential debhelper debootstrap systemd-container e2fsprogs openssh-client
	@$(MAKE) --no-print-directory dist
	@$(TEST_ENV) $(PYTHON) -m pytest -v -rsP -p no:cacheprovider -k '$(K)' tests/dist
endif
