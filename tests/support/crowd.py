"""Many requests at once, on connections that stay open."""

import asyncio
import itertools
import json
from collections.abc import Iterable

from harness import HOST, Answer, Cluster

CONNECTIONS = 192


def post_all(cluster: Cluster, path: str, bodies: Iterable[object], key: str = "") -> list[Answer]:
    """Posts each body to a node that is up, and repeats it for as long as the node asks for that. The answers keep the order."""
    numbered, answers = enumerate(bodies), dict[int, Answer]()
    head = f"POST {path} HTTP/1.1\r\nhost: {HOST}\r\ncontent-type: application/json\r\n" + (key and f"authorization: Bearer {key}\r\n")

    async def work(node: int) -> None:
        reader, writer = await asyncio.open_connection(HOST, cluster.port(node))
        for number, body in numbered:
            text = json.dumps(body)
            while number not in answers:
                writer.write(f"{head}content-length: {len(text)}\r\n\r\n{text}".encode())
                reply = (await reader.readuntil(b"\r\n\r\n")).lower()
                length = int(reply.split(b"content-length:")[1].split()[0])
                answer = Answer(int(reply.split()[1]), (await reader.readexactly(length)).decode())
                if answer.status in (429, 503):
                    await asyncio.sleep(0.1)
                else:
                    answers[number] = answer
        writer.close()

    async def work_all() -> None:
        await asyncio.gather(*map(work, itertools.islice(itertools.cycle(cluster.up()), CONNECTIONS)))

    asyncio.run(work_all())
    return [answers[number] for number in range(len(answers))]
