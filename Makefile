# Regent. `make demo` shows it, `make test` proves it; both install what they need (`make deps`).
#
#   make            build regentd, regent, regent-agent, regent-notify and regent-host-add in build/
#   make SAN=1      the same with ASan, UBSan and invariant checks, in build/asan
#   make CC=NAME    with that compiler, not the first of cc, gcc, gcc-16 and clang-22 that is new enough
#   make V=1        print the commands, not one short line a file
#   make B=DIR      build into DIR
#   make install    PREFIX=/usr/local DESTDIR=; make uninstall (docs/start/install.md)
#   make dist       tarballs, .deb and .rpm in build/dist; make test-dist tries them (deploy/dist.mk)
#   make docs       write the generated pages again (docs/docs.mk)
#   make check      all tests that need no server, and the linters: for use after each small step
#   make test       also the tests on real servers; `make test-full` also their variants, other builds, a benchmark
#   make test-versions [MYSQL_VERSIONS="8.0.33 8.4.2"]   all tests of MySQL on each of these (needs micromamba)
#   make hunt MINUTES=10                            fresh seeds of the simulator (tests/sim/README.md)
#   make test-hosts the package on three hosts with systemd (tests/hosts)
#   make fuzz T=60, fuzz-selftest, fuzz-corpus     libFuzzer on every decoder (tests/fuzz)
#   make lint, tsan                                 static analysis; data races of mysql/ (tests/lint)
#   make bench, bench-load, bench-repair, bench-switchover, bench-scale and others: figures (tests/bench/bench.mk)
#   make soak, jepsen-mutant                        faults on real servers (jepsen/jepsen.mk)
#   make model      the protocol, searched exhaustively within bounds (tests/model/README.md)
#   make demo       the main job, live (README.md); make bench-failover [SCENARIO=...] [RUNS=n]
#   make demo-ring, bench-ring, test-channels       channels between clusters (docs/operate/channels.md)
#   make demo-sites [FLAVOUR=mysql]                 a primary and a standby site (docs/operate/sites.md)
#   make demo-restore [FLAVOUR=mysql]               a dropped table, then all data, come back (docs/operate/backups.md)
#   make demo-ring FLAVOUR=ndb, bench-ndb, test-ndb  the same for NDB; they need NDB_HOME (docs/operate/ndb.md)
#   make demo-haproxy, bench-api                    a writer behind HAProxy; the cost of streams and checks
#   make demo-deploy                                five bare hosts become a verified cluster (deploy/demo.mk)
#   make web, bench-web                             the dashboard (web/web.mk)
#   FLAVOUR=mysql   for the demos, bench-load, bench-failover, bench-switchover, bench-ring and soak

FLAVOUR ?= mariadb
SAN ?=
ifeq ($(SAN),1)
B ?= build/asan
else
B ?= build
endif

# One short line a file; with V=1 the commands, with -s nothing.
is_silent = $(findstring s,$(filter-out --%,$(firstword $(MAKEFLAGS))))
short = $(if $(filter 1,$(V)),,@$(if $(is_silent),,printf '  %-5s %s\n' $(1) $@ && ))

CLANG := clang-22
CLANG_PACKAGES := clang-22 libclang-rt-22-dev
# "gcc" or "clang"; nothing for one that is too old, or missing.
kind_of = $(shell $(1) -E -P deploy/compiler.h 2>/dev/null)
first_good = $(if $(1),$(if $(call kind_of,$(word 1,$(1))),$(word 1,$(1)),$(call first_good,$(wordlist 2,9,$(1)))),cc)
ifeq ($(origin CC),default)
CC := $(call first_good,cc gcc gcc-16 $(CLANG))
endif
COMPILER := $(call kind_of,$(CC))
PROTOC_C ?= protoc-c
VERSION := 0.2.0

PKGS := libuv raft libmariadb libprotobuf-c yaml-0.1 jansson smartcols libssl libcrypto libzstd
PKG_CFLAGS := $(shell pkg-config --cflags $(PKGS) 2>/dev/null)
PKG_LIBS := $(shell pkg-config --libs $(PKGS) 2>/dev/null)

WARN := -Wall -Wextra -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wswitch-enum -Wvla \
        -Wformat=2 -Werror
HARDEN := -fstack-protector-strong -D_FORTIFY_SOURCE=2 -fPIE
# For tests: half the time to compile, as fast to run; the sanitizers' reports need lines, no variables.
CFLAGS ?= $(if $(filter 1,$(SAN)),-O1 -g1,-O2 -g)
CPPFLAGS += -I. -I$(B)/gen --embed-dir=$(B)/gen -D_GNU_SOURCE -DREGENT_VERSION='"$(VERSION)"'
# Of a union, {0} would clear only the first member; and padding is compared and stored too. clang clears both.
ZERO_ALL := $(if $(filter gcc,$(COMPILER)),-fzero-init-padding-bits=all)
ALL_CFLAGS = -std=gnu23 $(WARN) $(ZERO_ALL) $(CFLAGS) -fno-omit-frame-pointer -pthread
# The sanitizers add ten megabytes of pointers. To relocate them would be a third of each short run.
LDFLAGS += $(if $(filter 1,$(SAN)),-no-pie,-pie) -Wl,-z,relro,-z,now
ifeq ($(SAN),1)
ALL_CFLAGS += -fPIE -fsanitize=address,undefined -fno-sanitize-recover=undefined -DREGENT_CHECK_INVARIANTS
# Where it is installed, gold saves half a second on each of the many test programs. With clang's
# sanitizers it prints thousands of warnings.
LDFLAGS += -fsanitize=address,undefined
LDFLAGS += $(if $(filter clang,$(COMPILER)),,$(if $(shell command -v ld.gold),-fuse-ld=gold))
else
ALL_CFLAGS += $(HARDEN)
endif
LDLIBS = $(PKG_LIBS) -lhttp_parser -lz -lm

sources = $(sort $(shell find $(1) -name "*.c"))
PARTS := lib fsm model plan proto mysql raft config archive manager deploy/configure
SRCS := $(call sources,$(PARTS))
PROTOS := $(wildcard proto/*.proto)
GEN_C := $(PROTOS:%.proto=$(B)/gen/%.pb-c.c)
GEN_H := $(PROTOS:%.proto=$(B)/gen/%.pb-c.h) $(PROTOS:%.proto=$(B)/gen/%.fields.h) $(B)/gen/fsm/command.needs.h
OBJS := $(SRCS:%.c=$(B)/obj/%.o) $(GEN_C:$(B)/gen/%.c=$(B)/obj/gen/%.o) $(PROTOS:%.proto=$(B)/obj/gen/%.fields.o)
LIB := $(B)/libregent.a

CLI_OBJS := $(patsubst %.c,$(B)/obj/%.o,$(call sources,cmd/regent))
DAEMON_OBJS := $(patsubst %.c,$(B)/obj/%.o,$(wildcard cmd/regentd/*.c))
AGENT_OBJS := $(patsubst %.c,$(B)/obj/%.o,$(call sources,agent cmd/regent-agent))
NOTIFY_OBJS := $(patsubst %.c,$(B)/obj/%.o,$(wildcard cmd/regent-notify/*.c))
UNIT := $(patsubst tests/unit/%.c,$(B)/tests/unit/%,$(wildcard tests/unit/test_*.c))
TOOLS := $(patsubst tests/tools/%.c,$(B)/tests/tools/%,$(wildcard tests/tools/*.c))
TOOL_LIBS := $(shell pkg-config --libs libmariadb 2>/dev/null)

.PHONY: all build lib deps check test test-full test-versions unit unit_bins golden sql integ compat tidy tools clean
.PHONY: demo demo-stop bench-failover demo-ring demo-sites demo-restore demo-haproxy test-channels test-ndb
.SECONDARY:
.DELETE_ON_ERROR:

all: build
build: $(B)/regentd $(B)/regent $(B)/regent-agent $(B)/regent-notify $(B)/regent.1
build: $(B)/regent-demo.py $(B)/tests/tools/writer
lib: $(LIB)
tools: $(TOOLS)

deps:
	@deploy/deps

# Before the first file is made, and not for targets such as 'deps' and 'clean'.
.PHONY: compiler compiler-of-tests
NO_COMPILER = Regent needs GCC 16 or clang 22, and '$(CC)' is neither. On Debian: apt install $(CLANG)$(if \
    $(filter file,$(origin CC)),,$(NO_CC)) (docs/start/install.md)
NO_CC := , and do not set CC
NO_GCC := The tests need GCC 16 as 'gcc', also where clang builds Regent. tests/README.md says how to get it
# The tests build with CC=gcc, whatever else there is; so then the advice to take clang would not help.
compiler:
	@:$(if $(COMPILER),,$(error $(if $(and $(filter gcc,$(CC)),$(filter-out 0,$(MAKELEVEL))),$(NO_GCC),$(NO_COMPILER))))

# These call gcc themselves, or would first install and build for minutes.
compiler-of-tests:
	@:$(if $(call kind_of,gcc),,$(error $(NO_GCC)))
check test test-full test-versions test-dist integ tidy lint model: compiler-of-tests

$(PROTOS:%=$(B)/gen/%): $(B)/gen/%: % fsm/settings.h fsm/server_settings.h proto/settings.awk | compiler
	@mkdir -p $(@D)
	$(call short,AWK)awk -f proto/settings.awk fsm/settings.h fsm/server_settings.h $< >$@

$(B)/gen/%.pb-c.c $(B)/gen/%.pb-c.h: $(B)/gen/%.proto | $(PROTOS:%=$(B)/gen/%)
	$(call short,PROTO)$(PROTOC_C) -I$(B)/gen --c_out=$(B)/gen $<

# From the tags of the fields (proto/README.md).
$(B)/gen/%.fields.c $(B)/gen/%.fields.h: $(B)/gen/%.proto proto/fields.awk
	@awk -v part=header -f proto/fields.awk $< >$(B)/gen/$*.fields.h
	$(call short,AWK)awk -v part=source -f proto/fields.awk $< >$(B)/gen/$*.fields.c

$(B)/gen/fsm/%.needs.h: $(B)/gen/proto/%.proto proto/fields.awk
	@mkdir -p $(@D)
	$(call short,AWK)awk -v part=needs -f proto/fields.awk $< >$@

$(B)/obj/gen/%.fields.o: $(B)/gen/%.fields.c | $(GEN_H)
	@mkdir -p $(@D)
	$(call short,CC)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(PKG_CFLAGS) -MMD -MP -c -o $@ $<

# What protoc-c makes is not ours to style.
$(B)/obj/gen/%.o: $(B)/gen/%.c | $(GEN_H)
	@mkdir -p $(@D)
	$(call short,CC)$(CC) $(CPPFLAGS) $(filter-out -W%,$(ALL_CFLAGS)) $(PKG_CFLAGS) -c -o $@ $<

$(B)/obj/%.o: %.c | $(GEN_H)
	@mkdir -p $(@D)
	$(call short,CC)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(PKG_CFLAGS) -MMD -MP -c -o $@ $<

# What names the version is made again when that changes.
.PHONY: new_version
$(B)/gen/version: $(if $(filter $(VERSION),$(file <$(B)/gen/version)),,new_version)
	@mkdir -p $(@D) && echo $(VERSION) >$@
$(patsubst %.c,$(B)/obj/%.o,$(shell grep -l REGENT_VERSION $(SRCS) $(call sources,agent cmd))): $(B)/gen/version

# For the dashboard, which shows it: each page behind a form feed and its path.
$(B)/gen/manual.txt: $(sort $(wildcard docs/*.md docs/*/*.md))
	@mkdir -p $(@D)
	$(call short,GEN)for page in $(^:docs/%=%); do printf '\f%s\n' $$page; cat docs/$$page; done >$@

$(B)/obj/manager/http/pages.o: $(B)/gen/manual.txt

$(LIB): $(OBJS)
	@rm -f $@
	$(call short,AR)ar rcs $@ $(OBJS)

$(B)/regentd: $(DAEMON_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $(DAEMON_OBJS) $(LIB) $(LDLIBS)

$(B)/regent: $(CLI_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $(CLI_OBJS) $(LIB) $(LDLIBS)

# It runs on every database host, so it loads only the libraries that it uses.
$(B)/regent-agent: $(AGENT_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $(AGENT_OBJS) $(LIB) -Wl,--as-needed $(LDLIBS)

# A program of its own, so that no manager loads libcurl, or waits for a mail server.
$(B)/regent-notify: $(NOTIFY_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $(NOTIFY_OBJS) $(LIB) -Wl,--as-needed $(LDLIBS) -lcurl

# Where `regent demo` of a build looks for its script.
$(B)/regent-demo.py:
	@mkdir -p $(@D) && ln -sfr deploy/demo/demo.py $@

# From the command table, as --help is.
$(B)/regent.1: $(B)/regent
	$(call short,MAN)$< --man >$@

$(B)/tests/unit/%: tests/unit/%.c $(LIB) | $(GEN_H)
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(PKG_CFLAGS) $(LDFLAGS) -MMD -MP -MF $@.d -o $@ $< $(LIB) $(LDLIBS) -lcmocka

ifeq ($(SAN),1)
$(UNIT): private CFLAGS := -O0 -g1 # Half the time again; what they test is compiled as ever.
# These spend more time in their own loops than in the compiler.
$(addprefix $(B)/tests/unit/test_,conn gtid_prop plan_safety fsm_random): private CFLAGS := -O1 -g1
endif

# Tools stand alone: no code of Regent in them.
$(B)/tests/tools/%: tests/tools/%.c | compiler
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) -D_GNU_SOURCE $(ALL_CFLAGS) $(shell pkg-config --cflags libmariadb) $(LDFLAGS) -o $@ $< $(TOOL_LIBS)

unit_bins: $(UNIT)

# ---- tests, demo, bench (tests/run, demo, tests/bench) ----

PYTHON := /usr/bin/python3
TEST_ENV = PYTHONDONTWRITEBYTECODE=1 REGENT_PROFILE= REGENT_BUILD=$(abspath $(B))

# What the tests run on; and two programs without sanitizers, for what each test repeats: its set-up, and polling.
define test_builds
@$(MAKE) --no-print-directory -j2 SAN=1 B=build/asan CC=gcc build tools unit_bins
@$(MAKE) --no-print-directory -j2 SAN=0 B=build CC=gcc build/regent build/regentd
endef
RUN_TESTS := tests/run --build build/asan --poll-client build/regent

# 'deps' first: pkg-config is asked anew by the sub-make.
check: deps
	$(test_builds)
	@$(MAKE) --no-print-directory sim-builds
	@$(RUN_TESTS) --quick

test: deps
	$(test_builds)
	@$(MAKE) --no-print-directory sim-builds
	@$(TEST_ENV) $(PYTHON) tests/lib/released.py
	@$(RUN_TESTS)

# The oldest and a late 8.0, the long-term release, and the newest. It goes on after a version that fails.
MYSQL_VERSIONS ?= 8.0.19 8.0.33 8.4.2 9.6.0
test-versions: deps
	@deploy/deps --also fence-agents
	$(test_builds)
	@failed=; for version in $(MYSQL_VERSIONS); do \
	    REGENT_TEST_MYSQLD=$$version $(RUN_TESTS) --flavour mysql --workers 2 integ || failed="$$failed $$version"; \
	done; echo "test-versions: $(MYSQL_VERSIONS); failed:$${failed:- none}"; [ -z "$$failed" ]

# Also: release and clang builds, unit tests of both, servers on a disk, every test on all its flavours,
# the simulator's bytes from four builds, its marks in 2,000 seeds, the package on whole hosts, a bench with a few runs.
test-full: deps
	@deploy/deps --also fence-agents $(CLANG_PACKAGES)
	@$(MAKE) --no-print-directory -j2 B=build CC=gcc build tools unit_bins
	@$(MAKE) --no-print-directory -j2 SAN=1 B=build/clang CC=$(CLANG) build tools unit_bins
	$(test_builds)
	@$(MAKE) --no-print-directory sim-builds
	@$(TEST_ENV) $(PYTHON) tests/lib/released.py
	@STORM_ROUNDS=30 tests/run --full --build build unit sql
	@tests/run --full --build build/clang unit sql
	@$(RUN_TESTS) --full
	@$(MAKE) --no-print-directory sim-compilers
	@$(MAKE) --no-print-directory sim-marks
	@$(MAKE) --no-print-directory test-hosts
	@$(MAKE) --no-print-directory test-dist
	@$(MAKE) --no-print-directory jepsen-mutant SEED=1
	@$(TEST_ENV) REGENT_BUILD=$(abspath build) RUNS=3 ALARM_SECONDS=10 $(PYTHON) tests/bench/failover.py

unit golden sql integ compat tidy: deps
	$(test_builds)
	@$(RUN_TESTS) $@

# One ring at a time: six servers under load take both processors.
test-channels: deps
	$(test_builds)
	@$(RUN_TESTS) --flavour mariadb,mysql --workers 1 -k "test_channels or test_verify_channel.py" integ

test-ndb: deps
	$(test_builds)
	@$(RUN_TESTS) --flavour ndb ndb

demo: deps
	@$(MAKE) --no-print-directory -j2 build
	@$(B)/regent demo $(DEMO_FAULT) $(if $(filter 1,$(KEEP)),--keep) --dir '$(DEMO_DIR)' --flavour '$(FLAVOUR)'

demo-ring:
	@$(MAKE) --no-print-directory demo DEMO_FAULT=ring

demo-sites:
	@$(MAKE) --no-print-directory demo DEMO_FAULT=sites

demo-restore:
	@$(MAKE) --no-print-directory demo DEMO_FAULT=restore

demo-haproxy:
	@$(MAKE) --no-print-directory demo DEMO_FAULT=haproxy

demo-stop:
	@$(B)/regent demo stop '$(DIR)'

bench-failover: deps
	@$(MAKE) --no-print-directory -j2 build tools
	@$(TEST_ENV) FLAVOUR='$(FLAVOUR)' SCENARIO='$(SCENARIO)' RUNS='$(RUNS)' PHASES='$(PHASES)' \
	    $(PYTHON) tests/bench/failover.py

# Targets of the larger parts lie beside them.
include $(wildcard deploy/*.mk docs/*.mk tests/*/*.mk jepsen/*.mk web/*.mk)

clean:
	rm -rf build

-include $(OBJS:.o=.d) $(CLI_OBJS:.o=.d) $(DAEMON_OBJS:.o=.d) $(AGENT_OBJS:.o=.d) $(NOTIFY_OBJS:.o=.d) \
    $(UNIT:%=%.d)
