# The dashboard. web/dist is committed, so only those who change it, and the tests, need Node.js 26.
#
#   make web          formats web/src, and builds web/dist from it
#   make bench-web    its size, and the time to its first paint

.PHONY: web deps-web bench-web

# The tests of the dashboard and of the harness's page need a browser. It is large, so 'deps', which the demo waits for,
# leaves it out. Without root, or without Node.js, the tests say what they skip; npm refuses a Node.js that is too old.
deps-web: deps
	@[ "$$(id -u)" != 0 ] || deploy/deps --also chromium
	@if command -v npm >/dev/null && [ ! web/node_modules/.package-lock.json -nt web/package-lock.json ]; then \
	    cd web && npm ci --engine-strict --ignore-scripts --no-audit --no-fund --loglevel=error; fi

check test test-full integ tidy: deps-web

web: deps-web
	@cd web && npm run --silent build

bench-web: deps-web
	@$(MAKE) --no-print-directory -j2 build
	@$(TEST_ENV) $(PYTHON) tests/bench/dashboard.py
