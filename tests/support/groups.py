"""Control groups that limit the memory of nodes. Needs root."""

import os
from pathlib import Path

from harness import Cluster

MIB = 1 << 20


class Group:
    """A control group of either version, and a program that runs in it."""

    def __init__(self, site: Cluster, name: str, program: Path) -> None:
        own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
        self.is_first = "memory" in own
        self.path = Path("/sys/fs/cgroup" + (f"/memory{own['memory']}" if self.is_first else "")) / f"holdfast-{os.getpid()}-{name}"
        self.path.mkdir()
        site.callback(self.path.rmdir)
        self.program = site.dir / f"holdfast-{name}"
        self.program.write_text(f'#!/bin/sh -e\necho $$ >"{self.path}/cgroup.procs"\nexec "{program}" "$@"\n')
        self.program.chmod(0o755)

    def limit(self, mib: int) -> None:
        (self.path / ("memory.limit_in_bytes" if self.is_first else "memory.max")).write_text(str(mib * MIB))

    def figure(self, file: str, name: str) -> int:
        return int(dict(line.split() for line in (self.path / file).read_text().splitlines())[name])

    def used_mib(self) -> int:
        return self.figure("memory.stat", "total_rss" if self.is_first else "anon") // MIB

    def kills(self) -> int:
        return self.figure("memory.oom_control" if self.is_first else "memory.events", "oom_kill")
