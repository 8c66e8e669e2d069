"""A shop for second_year.py that buys and pays with each SDK at one machine. It never repeats a call that an SDK has given up."""

import asyncio
import itertools
import json
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from going_live import API
from harness import SKU, until
from install import Installed
from machines import address
from workers import clients, working

# The default of both SDKs.
RETRY_SECONDS = 10


def run_again_with_workers() -> int:
    """Installing needs the network that the script gives up, so the script runs again with `--workers` afterwards."""
    with tempfile.TemporaryDirectory() as folder:
        commands = clients(Installed(Path(folder), programs=("worker.py", "worker.ts")))
        return subprocess.call([sys.executable, *sys.orig_argv[1:], "--workers", json.dumps(commands)])


class Shop(threading.Thread):
    def __init__(self, commands: dict[str, list[str]], key: str, authority: Path, place: int) -> None:
        super().__init__(daemon=True)
        self.commands, self.key, self.authority = commands, key, authority
        self.place: int | None = place
        # The outcome by buyer, and the machine at which each SDK has bought last.
        self.outcomes: dict[str, str] = {}
        self.last_places: dict[str, int] = {}
        self.start()
        self.calls(place)

    def calls(self, place: int) -> None:
        """Restarts the shop with this machine's address."""
        self.place = place
        until("each SDK's order at the address", lambda: self.last_places == dict.fromkeys(self.commands, place))

    def stop(self) -> None:
        assert self.is_alive(), "the shop has crashed"
        self.place = None
        self.join()

    def run(self) -> None:
        async def all_buy() -> None:
            await asyncio.gather(*map(self.buy, self.commands))

        asyncio.run(all_buy())

    async def buy(self, sdk: str) -> None:
        buyers = (f"{sdk}-{number}" for number in itertools.count())
        while place := self.place:
            urls = [f"https://{address(place)}:{API}"]
            async with working(self.commands[sdk], urls, RETRY_SECONDS, self.key, authority=self.authority) as worker:
                while self.place == place:
                    buyer = next(buyers)
                    result = await worker.once(asked="order", buyer=buyer, key=buyer, sku=SKU)
                    if result["outcome"] == "ok":
                        result = await worker.once(asked="confirm", id=result["answer"]["id"])
                    self.outcomes[buyer], self.last_places[sdk] = result["outcome"], place
                    await asyncio.sleep(0.2)
