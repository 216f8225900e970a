# Stalled storage for tests/integ/test_sick_master.py. Without sanitizers: it is loaded into mariadbd.

$(B)/tests/stall.so: tests/stall/stall.c
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) -std=c11 -D_GNU_SOURCE -Wall -Wextra -Werror -shared -fPIC -o $@ $<

tools: $(B)/tests/stall.so
