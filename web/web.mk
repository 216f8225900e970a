# The dashboard. web/dist is committed, so only those who change it, and the tests, need Node.js.
#
#   make web          formats web/src, and builds web/dist from it
#   make bench-web    its size, and the time to its first paint

.PHONY: web deps-web bench-web

deps-web: deps-page
	@command -v npm >/dev/null || [ "$$(id -u)" != 0 ] || deploy/deps --also npm
	@if command -v npm >/dev/null && [ ! web/node_modules/.package-lock.json -nt web/package-lock.json ]; then \
	    cd web && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error; fi

check test test-full integ tidy: deps-web

web: deps-web
	@cd web && npm run --silent build

bench-web: deps-web
	@$(MAKE) --no-print-directory -j2 build
	@$(TEST_ENV) $(PYTHON) tests/bench/dashboard.py
