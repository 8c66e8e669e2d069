"""File systems on loop devices, whose power can be cut. They need root."""

import fcntl
import os
import struct
import subprocess
import sys
from pathlib import Path

from harness import PATIENCE_SECONDS, TOP, run, until

# EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: all that is not synced is lost. XFS has the same numbers.
SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2


class Disk:
    """A cut loses what the file system has not written or committed. The device keeps every write that it got."""

    def __init__(self, at: Path, size_bytes: int, system: str = "ext4") -> None:
        self.at, self.image = at, at.with_suffix(".img")
        at.mkdir()
        with self.image.open("wb") as image:
            image.truncate(size_bytes)
        run(f"mkfs.{system}", "-q", self.image)
        self.device = self.attach()
        self.mount()

    def attach(self) -> Path:
        """The file behind the loop device."""
        return self.image

    def mount(self) -> None:
        run("mount", "-o", "loop", self.device, self.at)

    def cut(self) -> None:
        folder = os.open(self.at, os.O_RDONLY)
        fcntl.ioctl(folder, SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(folder)

    def power_on(self) -> None:
        """After a cut, when no process has a file open."""
        run("umount", self.at)
        self.mount()

    def close(self) -> None:
        run("umount", self.at)


class CachingDisk(Disk):
    """ext4 on a device with a volatile cache. A cut also loses a random part of the writes that the device has not flushed."""

    def __init__(self, at: Path, size_bytes: int, seed: int) -> None:
        self.seed, self.served = seed, at.with_suffix(".fuse")
        super().__init__(at, size_bytes)

    def attach(self) -> Path:
        self.served.mkdir()
        command = [sys.executable, str(TOP / "tests/faults/volatile_cache.py"), str(self.image), str(self.served), str(self.seed)]
        self.server = subprocess.Popen(command, env=os.environ | {"FUSE_LIBRARY_NAME": "fuse3"})
        until("the device", lambda: self.served.is_mount() or self.server.poll() is not None)
        return self.served / "device"

    def switch(self, position: bytes) -> None:
        with (self.served / "switch").open("r+b", buffering=0) as switch:
            switch.write(position)

    def cut(self) -> None:
        self.switch(b"off")

    def power_on(self) -> None:
        run("umount", self.at)
        self.switch(b"on")
        self.mount()

    def close(self) -> None:
        super().close()
        # Lazily, because the kernel releases the loop device in the background.
        run("umount", "--lazy", self.served)
        self.server.wait(PATIENCE_SECONDS)
