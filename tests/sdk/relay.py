"""A network that loses answers, and delivers some requests after their sender has given up."""

import asyncio
import random
import re
from collections import Counter
from contextlib import closing, suppress

from harness import HOST

LOST_ANSWERS = 0.02
LATE_REQUESTS = 0.02
# Some come before their deadline of 2 s, and some after it.
LATEST_SECONDS = 2.5


class Relays:
    """One listener in front of each node."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.counts: Counter[str] = Counter()
        # A task that nothing refers to may vanish with its late request.
        self.tasks: list[asyncio.Task[None]] = []
        self.last_port = 0
        """The node that got the last request."""

    async def listen(self, port: int) -> asyncio.Server:
        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self.tasks.append(asyncio.create_task(self.serve(port, reader, writer)))

        return await asyncio.start_server(accept, HOST, 0)

    async def serve(self, port: int, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        with suppress(OSError, asyncio.IncompleteReadError), closing(to_client):
            from_node, to_node = await asyncio.open_connection(HOST, port)
            with closing(to_node):
                while not to_client.is_closing():
                    request, chance = await message(from_client), self.random.random()
                    self.last_port = port
                    if chance < LATE_REQUESTS:
                        self.counts["late requests"] += 1
                        to_client.close()
                        await asyncio.sleep(self.random.uniform(0, LATEST_SECONDS))
                    to_node.write(request)
                    answer = await message(from_node)
                    if chance > 1 - LOST_ANSWERS:
                        self.counts["lost answers"] += 1
                        return
                    if not to_client.is_closing():
                        to_client.write(answer)


async def message(reader: asyncio.StreamReader) -> bytes:
    head = await reader.readuntil(b"\r\n\r\n")
    length = re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)
    return head + await reader.readexactly(int(length[1]) if length else 0)
