# For tests/integ/test_broken_invariant.py.

$(B)/tests/break-invariant: $(B)/obj/tests/snapshot/break_invariant.o $(LIB)
	@mkdir -p $(@D)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $< $(LIB) $(LDLIBS)

tools: $(B)/tests/break-invariant

-include $(B)/obj/tests/snapshot/break_invariant.d
