"""Three regions with a manager each: network namespaces, between which tests/tools/delay_line.c carries the packets."""
import itertools
import os

from jepsen.nemesis import namespaces
from jepsen.nemesis.faults import Stage
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage.scene import Failure, binary, tail, wait_for

NAMES = "ABC"
ROUND_TRIPS_MS = (40, 80, 150)  # A-B, A-C, B-C.


def missing():
    """Why there can be no regions here, or None."""
    return namespaces.missing() or (None if os.access("/dev/net/tun", os.W_OK) else "there is no /dev/net/tun")


def address_of(region):
    return f"10.78.{NAMES.index(region)}.1"


class RegionStage(Stage):
    """m1 is in A, m2 in B, m3 in C. Servers, writer and this program are in 'home', until the scene closes."""

    def __init__(self, scene, home, round_trips_ms=ROUND_TRIPS_MS, jitter_ms=0, loss_ppm=0, servers_n=4):
        scene.at_close(namespaces.World().__enter__().__exit__)
        self.home = home
        self.round_trips_ms = dict(zip(map(frozenset, itertools.combinations(NAMES, 2)), round_trips_ms))
        self.netns = {r: os.open("/proc/thread-self/ns/net", os.O_RDONLY) if r == home else namespaces.new_namespace()
                      for r in NAMES}
        for fd in self.netns.values():
            scene.at_close(lambda fd=fd: os.close(fd))
        self._wire(scene, jitter_ms, loss_ppm)
        cells = {i: (address_of(r), self.netns[r]) for i, r in enumerate(NAMES) if r != home}
        super().__init__(scene, host=address_of(home), cells=cells, servers_n=servers_n, tls=True)

    def _wire(self, scene, jitter_ms, loss_ppm):
        paths = [f"/proc/{os.getpid()}/fd/{self.netns[r]}" for r in NAMES]
        line = scene.spawn("delay_line", [binary("tests/tools/delay_line"), str(jitter_ms), str(loss_ppm), *paths, "--",
                                          *map(str, self.round_trips_ms.values())])
        log = scene.log_path(line.name)
        wait_for("the delay line starts", 20, lambda: tail(log) or line.poll() is not None)
        if tail(log) != "ready\n":
            raise Failure("the delay line does not run: " + tail(log))
        for region, path in zip(NAMES, paths):
            run_tool(["nsenter", f"--net={path}", "ip", "-batch", "-"],
                     input=f"link set lo up\naddress add {address_of(region)}/16 dev wan\nlink set wan up\n")

    def manager_in(self, region):
        return self.group.managers[NAMES.index(region)]

    def region_of(self, manager):
        return NAMES[self.group.managers.index(manager)]

    def round_trip_ms(self, one, other):
        return self.round_trips_ms[frozenset((one, other))]

    def nearest(self, region):
        """The region with which it makes a majority soonest."""
        return min((r for r in NAMES if r != region), key=lambda r: self.round_trip_ms(region, r))

    def farthest(self, region):
        return next(r for r in NAMES if r not in (region, self.nearest(region)))

    def move_server(self, server, region):
        """Before set_up()."""
        server.move_into(address_of(region), self.netns[region])

    def lead_from(self, region):
        """As an operator does it."""
        manager = self.manager_in(region)
        wait_for(f"{manager.name} leads", 30, lambda: self.group.leader() is manager or
                 self.group.regent("member", "transfer", manager.name, check=False)[0] == 0)

    def elect_away(self):
        """Restarts the manager at home if it leads, so that another one is elected."""
        near = self.manager_in(self.home)
        if self.group.wait_leader() is near:
            near.kill()
            self.scene.end(near.process)
            self.group.wait_leader()
            near.start()

    def wait_settled(self, seconds=60):
        near = self.manager_in(self.home)
        wait_for(lambda: f"{near.name}, beside the servers, leads\n{self.group.describe()}", seconds,
                 lambda: self.group.leader() is near, 0.2)
