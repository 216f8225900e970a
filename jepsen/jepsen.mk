# The failure harness (docs/internals/harness.md).
#
#   make soak [CYCLES=100] [SEED=n] [FLAVOUR=mysql]        single faults, even over the roles
#   make jepsen-mutant [MUTANT=name] [TIME=10m] [SEED=n]   a run with a rule taken out; it must fail

# Without sanitizers: it is loaded into the servers.
$(B)/stall.so: jepsen/nemesis/stall.c
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) -std=c23 -D_GNU_SOURCE -O2 $(WARN) -shared -fPIC -o $@ $<

build: $(B)/stall.so

JEPSEN = jepsen/run $(if $(SEED),--seed '$(SEED)') --out "build/jepsen/$@-$$(date +%Y%m%d-%H%M%S)"

.PHONY: soak jepsen-mutant
soak: deps
	@$(MAKE) --no-print-directory -j2 build
	@$(TEST_ENV) $(JEPSEN) --local '$(FLAVOUR)' --cycles '$(or $(CYCLES),100)'

jepsen-mutant: deps
	@$(MAKE) --no-print-directory -j2 B=build/mutants SAN=0 MUTANTS=1 CC=gcc build
	@REGENT_BUILD=$(abspath build/mutants) $(JEPSEN) --local mariadb --time '$(or $(TIME),10m)' \
	    --mutant '$(or $(MUTANT),close_semi_sync_off)'; test $$? = 1
