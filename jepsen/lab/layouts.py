"""Local labs with several clusters under the same managers: a ring, or a primary site with its standby site."""
import abc

from jepsen.lab.local import LocalLab
from jepsen.stage.cluster import Cluster
from jepsen.stage.ring import NAMES, Ring
from jepsen.stage.sites import Sites

SERVERS_N = 3  # Of each cluster: the fewest with which a lossless one takes writes after a failover.


class SeveralLab(LocalLab):
    names: tuple[str, ...]
    timeout_ms = 2000  # More servers share the processors.

    @property
    def clusters(self) -> dict[str, list[str]]:
        return {name: [f"{name}{i + 1}" for i in range(SERVERS_N)] for name in self.names}

    @abc.abstractmethod
    def _new_stage(self) -> Ring:
        """Nothing of it runs yet."""

    def _enrol(self) -> Cluster:
        stage = self._stage = self._new_stage()
        stage.timeout, stage.write_timeout = f"{self.timeout_ms}ms", f"{self.write_timeout_ms}ms"
        self._place_servers(stage.servers())
        self._place_managers()
        stage.group = self._group
        stage.start(self.durability)
        first: Cluster = stage[self.names[0]]
        first.master.sql(f"GRANT SELECT ON *.* TO {first.secrets['probe']}@'%'")  # Regent compares rows after an undo.
        return first


class RingLab(SeveralLab):
    layout, names, slowdown = "ring", NAMES, 10

    def _new_stage(self) -> Ring:
        return Ring(self.scene, self.names, SERVERS_N)

    def _enrol(self) -> Cluster:
        first = super()._enrol()
        self._stage.link(on_cluster_back="merge")
        return first


class StandbyLab(SeveralLab):
    layout, names, slowdown = "standby", NAMES[:2], 5

    def _new_stage(self) -> Ring:
        return Sites(self.scene, self.names, SERVERS_N)


LAYOUTS: dict[str, type[LocalLab]] = {"single": LocalLab, "ring": RingLab, "standby": StandbyLab}
