"""A disk that can lose power: ext4 in a sparse file, on a loop device."""
import contextlib
import fcntl
import glob
import os
import struct

from jepsen.nemesis.namespaces import run_tool
from jepsen.stage.scene import Failure, wait_for

EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSH = struct.pack("I", 2)  # EXT4_GOING_FLAGS_NOLOGFLUSH: of neither data nor journal.


class Disk:
    """Mounted at 'path'. The loop device goes with the mount."""

    def __init__(self, path: str, size_mb: int) -> None:
        self.path, self._image = path, path + ".img"
        with open(self._image, "xb") as image:
            image.truncate(size_mb << 20)
        # No blocks are kept for root: a full disk is full for all.
        run_tool(["mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-E", "lazy_itable_init,lazy_journal_init", self._image])
        self._mount()

    def sync(self) -> None:
        run_tool(["sync", "--file-system", self.path])

    def lose_power(self) -> None:
        """Drops what was not synced, and recovers from the journal. Its users must have ended."""
        self._shut_down()
        run_tool(["umount", self.path])
        os.rmdir(self.path)  # This also ends the copies of the mount in other namespaces.
        wait_for(f"the loop device of {self._image} is free", 30,
                 lambda: not any(self._is_behind(device) for device in glob.glob("/sys/block/loop*")))
        self._mount()

    def _mount(self) -> None:
        os.mkdir(self.path)
        # A sync ends in the cache of the machine, which a host's power cut spares, as a battery would. With barriers
        # seven hosts queue for one real disk, and the replicas never catch up.
        run_tool(["mount", "-t", "ext4", "-o", "loop,nobarrier,noinit_itable", self._image, self.path])

    def _shut_down(self) -> None:
        """Without our mount the path leads to a file system of the machine, which this call would take down. So the
        very descriptor that gets the call must be of the loop device with our image."""
        fd = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            device = os.fstat(fd).st_dev
            if not self._is_behind(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}"):
                raise Failure(f"no power cut: {self.path} is not the file system in {self._image}")
            fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH)
        finally:
            os.close(fd)

    def _is_behind(self, device: str) -> bool:
        with contextlib.suppress(OSError), open(f"{device}/loop/backing_file", "rb") as name:
            return os.path.samefile(name.read().removesuffix(b"\n"), self._image)
        return False
