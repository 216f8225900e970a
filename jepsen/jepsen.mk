# The failure harness (docs/harness.md).

# Without sanitizers: it is loaded into mariadbd.
$(B)/stall.so: jepsen/nemesis/stall.c
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) -std=c11 -D_GNU_SOURCE -O2 $(WARN) -shared -fPIC -o $@ $<

build: $(B)/stall.so
