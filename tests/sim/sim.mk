# The simulator (tests/sim/README.md).
#
#   make sim SEEDS=n        seeds 1 to n on all cores   make hunt MINUTES=n     fresh seeds; failures are minimised
#   make sim-mutants        every mutant must be found  make MUTANTS=1 B=DIR    a build that has the mutants in it
#   make sim-marks          how many seeds reach each mark; no excuse of tests/sim/marks.txt may be stale
#   make sim-compilers      gcc and clang, -O0 and -O2: the same traces

SIM_SRCS := $(wildcard tests/sim/*.c)
# All of them are linked, before the archive: they take the place of lib/clock, lib/log, mysql/conn/db, raft/storage,
# ...
SIM_OBJS := $(SIM_SRCS:%.c=$(B)/obj/%.o)
SIM_MAIN := $(patsubst %.c,$(B)/obj/%.o,$(wildcard cmd/regent-sim/*.c))
SIM_BUILD = $(shell git describe --always --dirty --abbrev=12 2>/dev/null || echo unknown)
-include $(SIM_OBJS:.o=.d) $(SIM_MAIN:.o=.d)

ifeq ($(MUTANTS),1)
CPPFLAGS += -DREGENT_MUTANTS
# SHARE=DIR: what knows neither mutants nor marks is the same in that build, with the same flags, and comes from there.
ifneq ($(SHARE),)
SHARED := $(shell cd $(SHARE)/obj && grep -rL --include="*.d" -E "lib/base/(mark|mutant)[.][ch]" . | \
    sed "s|^[.]/||; s|d$$|o|")
SHARED += $(GEN_C:$(B)/gen/%.c=gen/%.o)
$(SHARED:%=$(B)/obj/%): $(B)/obj/%.o: $(SHARE)/obj/%.o
	@mkdir -p $(@D) && cp $< $@
endif
endif

$(B)/gen/sim_build.h: FORCE
	@mkdir -p $(@D)
	@echo '#define REGENT_BUILD "$(SIM_BUILD)"' >$@.new; cmp -s $@.new $@ || cp $@.new $@
FORCE:
$(SIM_MAIN): $(B)/gen/sim_build.h

$(B)/regent-sim: $(SIM_MAIN) $(SIM_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -Wl,-Map=$@.map -o $@ $(SIM_MAIN) $(SIM_OBJS) $(LIB) $(LDLIBS)

# Unit tests of the simulator's own parts.
$(B)/tests/unit/test_sim_%: tests/unit/test_sim_%.c $(SIM_OBJS) $(LIB) | $(GEN_H)
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(PKG_CFLAGS) $(LDFLAGS) -MMD -MP -MF $@.d -o $@ $< $(SIM_OBJS) $(LIB) $(LDLIBS) \
	    -lcmocka

# The two builds that the suite "sim" of tests/run needs beside its own; regent-sim is part of every build of the tests.
unit_bins: $(B)/regent-sim
sim-builds:
	@$(MAKE) --no-print-directory -j2 B=build SAN=0 CC=gcc build/regent-sim
	@$(MAKE) --no-print-directory -j2 B=build/mutants SAN=0 MUTANTS=1 SHARE=build CC=gcc build/mutants/regent-sim

# Same seed, same bytes: whole traces by both compilers, with and without optimisation. Part of make test-full.
# (_FORTIFY_SOURCE of HARDEN wants optimisation.)
SIM_OTHERS := build/sim-gcc-O0 build/sim-$(CLANG)-O0 build/sim-$(CLANG)-O2
sim-compilers: deps
	@deploy/deps --also $(CLANG)
	@$(MAKE) --no-print-directory -j2 B=build SAN=0 CC=gcc build/regent-sim
	@set -e; for b in $(SIM_OTHERS); do c=$${b#build/sim-}; \
	    $(MAKE) --no-print-directory -j2 B=$$b SAN=0 CC=$${c%-*} CFLAGS="-$${c##*-} -g" HARDEN=-fPIE $$b/regent-sim; \
	done
	@tests/sim/run.py --others $(shell echo $(SIM_OTHERS) | tr ' ' ,) compilers

.PHONY: hunt sim sim-soak sim-mutants sim-marks sim-builds sim-compilers FORCE
SEEDS ?= 300
HOURS ?= 1
MINUTES ?= 10
sim: deps
	@$(MAKE) --no-print-directory -j2 B=build build/regent-sim
	@build/regent-sim --from 1 --seeds $(SEEDS)
# No part of any test: its seeds come from the clock. make names the simulator's exit code ("Error 3").
hunt: deps
	@$(MAKE) --no-print-directory -j2 B=build SAN=0 CC=gcc build/regent-sim
	@build/regent-sim --from $$(date +%s)00000 --mixed --minimise \
	    $(if $(filter file,$(origin SEEDS)),--minutes $(MINUTES),--seeds $(SEEDS))
sim-soak: MINUTES = $(shell awk 'BEGIN { print $(HOURS) * 60 }')
sim-soak: hunt
# Part of make test-full. KEEP=1: each rare mark without a scenario gets one in tests/sim/marks/.
sim-marks: deps sim-builds
	@tests/sim/marks.py --seeds 2000 $(if $(KEEP),--keep)
# Searches drawn worlds for every mutant. KEEP=1: each one without a scenario gets one in tests/sim/mutants/.
MUTANT_SEEDS ?= 2000
sim-mutants: deps sim-builds
	@tests/sim/mutants.py --seeds $(MUTANT_SEEDS) $(if $(KEEP),--keep)
