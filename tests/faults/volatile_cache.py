"""Serves an image through FUSE as a device with a volatile write cache: `volatile_cache.py IMAGE FOLDER SEED`.

A loop device on `FOLDER/device` turns each flush into an fsync. After `off` is written to `FOLDER/switch`, writes and flushes fail. After `on`,
each block of each unflushed write has either reached the image or not. So a later write may survive an earlier one, and a long one may be torn.
"""

import errno
import os
import stat
import sys
from random import Random

from mfusepy import FUSE  # type: ignore[import-untyped]

BLOCK_BYTES = 4096


class Device:
    """The operations of FUSE. Writes go to the image at once, so that reads are simple, and a cut takes them back."""

    use_ns = True

    def __init__(self, image: str, seed: int) -> None:
        self.image, self.random, self.has_power = os.open(image, os.O_RDWR), Random(seed), True
        # The offset, the old bytes and the new bytes of each write.
        self.unflushed: list[tuple[int, bytes, bytes]] = []

    def getattr(self, path: str, _handle: object = None) -> dict[str, int]:
        if path == "/":
            return {"st_mode": stat.S_IFDIR | 0o700, "st_nlink": 2}
        if path not in ("/device", "/switch"):
            raise OSError(errno.ENOENT, path)
        return {"st_mode": stat.S_IFREG | 0o600, "st_nlink": 1, "st_size": os.fstat(self.image).st_size if path == "/device" else 0}

    def read(self, _path: str, size: int, offset: int, _handle: int) -> bytes:
        return os.pread(self.image, size, offset)

    def write(self, path: str, data: bytes, offset: int, _handle: int) -> int:
        if path == "/switch":
            self.has_power = data == b"on"
            if self.has_power:
                self.lose_writes()
            return len(data)
        self.need_power()
        self.unflushed.append((offset, os.pread(self.image, len(data), offset), data))
        return os.pwrite(self.image, data, offset)

    def fsync(self, _path: str, _is_data_only: int, _handle: int) -> int:
        self.need_power()
        self.unflushed.clear()
        return 0

    def need_power(self) -> None:
        if not self.has_power:
            raise OSError(errno.EIO, "no power")

    def lose_writes(self) -> None:
        for offset, old, _ in reversed(self.unflushed):
            os.pwrite(self.image, old, offset)
        kept_share = self.random.uniform(0.1, 0.9)
        for offset, _, new in self.unflushed:
            for at in range(0, len(new), BLOCK_BYTES):
                if self.random.random() < kept_share:
                    os.pwrite(self.image, new[at : at + BLOCK_BYTES], offset + at)
        self.unflushed.clear()


if __name__ == "__main__":
    FUSE(Device(sys.argv[1], int(sys.argv[3])), sys.argv[2], foreground=True, nothreads=True, direct_io=True)
