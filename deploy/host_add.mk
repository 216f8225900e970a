# The service by which the dashboard adds a host (docs/operate/dashboard.md). A small program of its own, since it
# runs as root.

HOST_ADD_OBJS := $(B)/obj/cmd/regent-host-add/main.o

build: $(B)/regent-host-add

$(B)/regent-host-add: $(HOST_ADD_OBJS) $(LIB)
	$(call short,LINK)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $(HOST_ADD_OBJS) $(LIB) -Wl,--as-needed $(LDLIBS)

-include $(HOST_ADD_OBJS:.o=.d)
