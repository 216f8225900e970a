# Packages of regent and regent-agent that bring their libraries (deploy/dist/, debian/, docs/start/install.md).
#
#   make dist   tarballs, .deb, .rpm and checksums in build/dist, for all systems with glibc 2.34; needs Debian 12
#   make deb    only the .deb, in build/deb, checked by lintian; from Debian 13 they need its newer glibc

.PHONY: dist deb dist-trees

# What RHEL 9 and Ubuntu 22.04 have.
DIST_SYMBOLS := GLIBC_2.34 OPENSSL_3.0.0
TREES := $(B)/trees

# For targets that install the package on hosts, unless DEB names a file.
BUILD_DEB = $(if $(DEB),:,$(MAKE) --no-print-directory deb)
DEB_FILE = $(or $(DEB),$$(ls $(B)/deb/regent_*.deb))

dist:
	@deploy/deps --also dpkg-dev patchelf rpm
	@$(MAKE) --no-print-directory dist-trees
	@deploy/dist/symbols $(TREES)/regent $(DIST_SYMBOLS)
	@deploy/dist/pack $(TREES) $(B)/dist $(VERSION) tar deb rpm

deb:
	@deploy/deps --also dpkg-dev patchelf lintian
	@$(MAKE) --no-print-directory dist-trees
	@deploy/dist/pack $(TREES) $(B)/deb $(VERSION) deb
	@lintian --allow-root --fail-on error,warning $(B)/deb/*.deb

dist-trees:
	@[ '$(SAN)' != 1 ] || { echo "dist: programs with sanitizers are not packed: leave out SAN=1" >&2; exit 1; }
	@rm -rf $(TREES)
	@$(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j2) install $(B)/portable/regent-notify \
	    PREFIX=/usr DESTDIR=$(TREES)/regent
	@install $(B)/portable/regent-notify $(TREES)/regent/usr/bin
	@deploy/dist/bundle $(TREES)

# Only Debian and its relatives give the symbols of libcurl a version; elsewhere the loader would warn at each start.
# So the program is linked against a library that has the bare names.
$(B)/portable/libcurl.so: $(B)/regent-notify
	@mkdir -p $(@D)
	$(call short,LINK)nm -Du $< | sed -n 's/.* \(curl_[a-z0-9_]*\).*/void \1(void) {}/p' | \
	    $(CC) -shared -fPIC -Wl,-soname,libcurl.so.4 -o $@ -x c -

$(B)/portable/regent-notify: $(NOTIFY_OBJS) $(LIB) $(B)/portable/libcurl.so
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^ -Wl,--as-needed $(LDLIBS)
