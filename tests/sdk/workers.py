"""Runs worker.py or worker.ts, and has it make calls."""

import asyncio
import itertools
import json
import os
import subprocess
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

from harness import PATIENCE_SECONDS
from install import Installed


def clients(installed: Installed) -> dict[str, list[str]]:
    """The command of each worker. That named Python has threads."""
    commands = installed.commands("worker")
    return commands | {"asyncio": [*commands["Python"], "asyncio"]}


def now_us() -> int:
    return time.monotonic_ns() // 1000


class Worker:
    """A process that makes calls with one client."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process = process
        self.calls: list[dict[str, Any]] = []
        self.waiting: dict[int, asyncio.Future[dict[str, Any]]] = {}
        self.numbers = itertools.count()

    async def listen(self) -> None:
        assert self.process.stdout
        async for line in self.process.stdout:
            result = json.loads(line)
            self.waiting.pop(result["number"]).set_result(result)
        raise RuntimeError("the worker has ended")

    async def once(self, **job: object) -> dict[str, Any]:
        assert self.process.stdin
        number, began_us = next(self.numbers), now_us()
        self.waiting[number] = asyncio.get_running_loop().create_future()
        self.process.stdin.write(json.dumps(job | {"number": number}).encode() + b"\n")
        result = await self.waiting[number] | {"began_us": began_us, "ended_us": now_us()}
        self.calls.append(result)
        return result

    async def settle(self, **job: str) -> dict[str, Any]:
        """Repeats a call whose outcome is unknown, as a shop does."""
        async with asyncio.timeout(2 * PATIENCE_SECONDS):
            while (result := await self.once(**job))["outcome"] == "unknown":
                await asyncio.sleep(0.1)
        return result


@asynccontextmanager
async def working(
    command: list[str], urls: list[str], retry_for: float, key: str = "", joins: bool = True, authority: Path | None = None
) -> AsyncIterator[Worker]:
    words = [*command[:2], ",".join(urls), str(retry_for), *command[2:]]
    env = os.environ | {"HOLDFAST_KEY": key, "JOIN_CALLS": "on" if joins else "off"} | ({"HOLDFAST_CA": str(authority)} if authority else {})
    worker = Worker(await asyncio.create_subprocess_exec(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env))
    try:
        async with asyncio.TaskGroup() as tasks:
            listening = tasks.create_task(worker.listen())
            yield worker
            listening.cancel()
    finally:
        if worker.process.returncode is None:
            worker.process.kill()
        await worker.process.wait()
