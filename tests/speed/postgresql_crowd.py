"""PostgreSQL with three copies, and a crowd from pgbench. The schema, statements and settings are those of `compare`."""

import os
import shutil
import tempfile
from contextlib import ExitStack
from pathlib import Path

from harness import TOP, run, until

SETTINGS = """
listen_addresses = ''
checkpoint_timeout = 1h
shared_buffers = 1GB
max_wal_size = 8GB
plan_cache_mode = force_generic_plan
enable_seqscan = off
synchronous_standby_names = 'ANY 1 (*)'
"""
STANDBYS = 2
# The defaults of `holdfast bench overload`.
PER_REQUEST, PATIENCE_MS = 256, 500


class PostgreSql(ExitStack):
    """A primary and its standbys, which listen only on sockets in their folder."""

    def __init__(self) -> None:
        super().__init__()
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: float(path.parent.name))
        self.dir = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-")))
        self.owner = ["runuser", "-u", "postgres", "--"] if os.geteuid() == 0 else []
        if self.owner:
            shutil.chown(self.dir, "postgres")

    def run(self, program: str, *words: object) -> str:
        environment = {"PATH": os.environ["PATH"], "PGHOST": str(self.dir), "PGPORT": "1", "PGUSER": "postgres"}
        return run(*self.owner, self.programs / program, *words, cwd=self.dir, env=environment)

    def start(self, copy: int) -> None:
        self.run("pg_ctl", "start", f"--pgdata={copy}", f"--log={copy}.log", f"--options=-k {self.dir} -p {copy}")
        self.callback(self.run, "pg_ctl", "stop", f"--pgdata={copy}", "--mode=immediate")

    def open(self) -> None:
        self.run("initdb", "--pgdata=1", "--username=postgres", "--auth=trust", "--no-locale", "--encoding=UTF8")
        (self.dir / "1/postgresql.conf").write_text(SETTINGS)
        self.start(1)
        for copy in range(2, 2 + STANDBYS):
            self.run("pg_basebackup", f"--pgdata={copy}", "--write-recovery-conf", "--checkpoint=fast")
            self.start(copy)
        quorum = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
        until("the standbys", lambda: int(self.run("psql", "--tuples-only", "--command", quorum)) == STANDBYS)
        self.run("psql", "--command", (TOP / "tests/bench/postgresql-schema.sql").read_text())


def purchases(seconds: int, connections: int, offered: float | None = None) -> float:
    """Purchases a second at a new server, in a closed loop or from a crowd. A request that finds no connection in time is never sent."""
    with PostgreSql() as server:
        server.open()
        options = [f"--time={seconds}", f"--client={connections}", f"--file={shutil.copy(TOP / 'tests/bench/joined.sql', server.dir)}"]
        if offered:
            options += [f"--rate={offered / PER_REQUEST}", f"--latency-limit={PATIENCE_MS}"]
        report = server.run("pgbench", "--no-vacuum", "--protocol=prepared", f"--define=joined={PER_REQUEST}", *options)
    rate = float(report.split("\ntps = ")[1].split()[0]) * PER_REQUEST
    load = f"{offered:.0f} offered" if offered else "capacity"
    print(f"       PostgreSQL, {connections} connections, {load}: {rate:.0f} purchases/s", flush=True)
    return rate
