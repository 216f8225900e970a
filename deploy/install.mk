# make install [PREFIX=/usr/local] [DESTDIR=], make uninstall: what users and packages get (docs/install.md).
# Single directories can be set as GNU names them: sbindir, mandir, ...

PREFIX ?= /usr/local
prefix = $(PREFIX)
bindir = $(prefix)/bin
sbindir = $(prefix)/sbin
datadir = $(prefix)/share
mandir = $(datadir)/man
docdir = $(datadir)/doc/regent
bashdir = $(datadir)/bash-completion/completions
zshdir = $(datadir)/zsh/site-functions
systemddir = $(prefix)/lib
# Not to be set: regent finds it from its own place.
override demodir = $(abspath $(bindir)/../libexec/regent)

PAGES := $(B)/regent.1 $(B)/regentd.8 $(B)/regentd.yaml.5 $(B)/regent-cluster.yaml.5 docs/regent-jepsen.1
COMPLETIONS := $(B)/regent.bash $(B)/regent.zsh
EXAMPLES := $(wildcard docs/*.example)
# The demo makes its accounts by the page. It has a copy, for documentation may be compressed or left out.
DEMO_FILES := $(wildcard demo/*.py) $(B)/tests/tools/writer docs/accounts.md
HARNESS_SCRIPTS := jepsen/run jepsen/lab/host jepsen/stage/fetch-mysql
HARNESS_FILES := $(HARNESS_SCRIPTS) deploy/regentd.service.in \
    $(wildcard jepsen/*.py jepsen/*/*.py $(addprefix jepsen/report/*.,js css html))

.PHONY: install uninstall

# Beside regent.1, which the Makefile makes. All come of the tables and pages that people read elsewhere, too.
$(B)/regentd.8: $(B)/regentd
	$(call short,MAN)$< --man >$@

$(B)/regentd.yaml.5: deploy/config-page docs/config.md docs/regentd.yaml.example
	@mkdir -p $(@D)
	$(call short,MAN)$< regentd.yaml regentd.yaml 'configuration of a manager of Regent' $(VERSION) $(lastword $^) >$@

$(B)/regent-cluster.yaml.5: deploy/config-page docs/config.md docs/cluster.yaml.example
	@mkdir -p $(@D)
	$(call short,MAN)$< regent-cluster.yaml 'Cluster files' 'declaration of a cluster for Regent' $(VERSION) \
	    $(lastword $^) >$@

$(COMPLETIONS): $(B)/regent.%: $(B)/regent
	$(call short,GEN)$< --completion $* >$@

# Made anew each time: where regentd will be is known only now.
.PHONY: $(B)/regentd.service
$(B)/regentd.service: deploy/regentd.service.in
	$(call short,GEN)sed 's|@sbindir@|$(sbindir)|' $< >$@

# SOURCE:TARGET of all that is installed: `install` and `uninstall` read the same list.
INSTALLED = $(B)/regent:$(bindir)/regent $(B)/regentd:$(sbindir)/regentd \
    $(foreach p,$(PAGES),$(p):$(mandir)/man$(subst .,,$(suffix $(p)))/$(notdir $(p))) \
    $(B)/regent.bash:$(bashdir)/regent $(B)/regent.zsh:$(zshdir)/_regent \
    $(B)/regentd.service:$(systemddir)/systemd/system/regentd.service \
    deploy/regent.sysusers:$(systemddir)/sysusers.d/regent.conf \
    deploy/regent.tmpfiles:$(systemddir)/tmpfiles.d/regent.conf \
    $(foreach f,$(DEMO_FILES) $(B)/stall.so,$(f):$(demodir)/$(notdir $(f))) \
    $(foreach f,$(HARNESS_FILES),$(f):$(demodir)/$(f)) \
    $(foreach e,$(EXAMPLES),$(e):$(docdir)/examples/$(notdir $(e:.example=))) \
    $(foreach d,$(wildcard docs/*.md),$(d):$(docdir)/$(notdir $(d)))
PROGRAMS := $(B)/regent $(B)/regentd $(B)/tests/tools/writer $(B)/stall.so $(HARNESS_SCRIPTS)

install: build $(PAGES) $(COMPLETIONS) $(B)/regentd.service
	@set -e; for pair in $(INSTALLED); do \
	    from=$${pair%%:*}; mode=644; case " $(PROGRAMS) " in *" $$from "*) mode=755 ;; esac; \
	    install -D -m $$mode "$$from" "$(DESTDIR)$${pair#*:}"; done
	@ln -sfr "$(DESTDIR)$(bindir)/regent" "$(DESTDIR)$(sbindir)/regentd" "$(DESTDIR)$(demodir)"
	@ln -sfr "$(DESTDIR)$(demodir)/jepsen/run" "$(DESTDIR)$(bindir)/regent-jepsen"

# Configuration, data and the user stay: they are not of `install`.
uninstall:
	@set -e; for pair in $(INSTALLED); do rm -f "$(DESTDIR)$${pair#*:}"; done
	@rm -f "$(DESTDIR)$(demodir)/regent" "$(DESTDIR)$(demodir)/regentd" "$(DESTDIR)$(bindir)/regent-jepsen"
	@find "$(DESTDIR)$(demodir)" -type d -empty -delete 2>/dev/null || true
	@rmdir "$(DESTDIR)$(docdir)/examples" "$(DESTDIR)$(docdir)" 2>/dev/null || true
