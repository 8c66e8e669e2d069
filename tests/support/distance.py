"""Relays in front of the peer ports, which give every link between nodes a round trip."""

import asyncio
import multiprocessing
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from harness import HOST

# A relay has the port of its node, at another address of this machine.
RELAY_HOST = "127.0.0.2"
PIECE_BYTES = 1 << 16


async def carry(source: asyncio.StreamReader, sink: asyncio.StreamWriter, delay: float) -> None:
    """Delays each piece, and the end, from its own arrival: the delay does not limit the throughput."""
    clock = asyncio.get_running_loop().time
    under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def deliver() -> None:
        while True:
            due, piece = await under_way.get()
            await asyncio.sleep(due - clock())
            if not piece or sink.is_closing():
                return sink.close()
            sink.write(piece)

    delivering = asyncio.create_task(deliver())
    with suppress(OSError):
        while piece := await source.read(PIECE_BYTES):
            under_way.put_nowait((clock() + delay, piece))
    under_way.put_nowait((clock() + delay, b""))
    await delivering


async def relay(listener: socket.socket, round_trip: float) -> None:
    async def connect(near_in: asyncio.StreamReader, near_out: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            # The handshake of TCP.
            await asyncio.sleep(round_trip)
            far_in, far_out = await asyncio.open_connection(HOST, listener.getsockname()[1])
            await asyncio.gather(carry(near_in, far_out, round_trip / 2), carry(far_in, near_out, round_trip / 2))
        near_out.close()

    await (await asyncio.start_server(connect, sock=listener)).serve_forever()


def serve(listeners: list[socket.socket], round_trip: float) -> None:
    async def serve_all() -> None:
        await asyncio.gather(*(relay(listener, round_trip) for listener in listeners))

    asyncio.run(serve_all())


@contextmanager
def relays(ports: list[int], round_trip: float) -> Iterator[int]:
    """Passes connections to these ports of RELAY_HOST on to the same ports of HOST. `round_trip` is in seconds. Yields the process id."""
    # With the protocol named, asyncio switches Nagle's algorithm off on the connections that it accepts.
    listeners = [socket.socket(proto=socket.IPPROTO_TCP, fileno=socket.create_server((RELAY_HOST, port)).detach()) for port in ports]
    # A process of its own, so that the buyers do not delay it.
    process = multiprocessing.get_context("fork").Process(target=serve, args=(listeners, round_trip), daemon=True)
    process.start()
    for listener in listeners:
        listener.close()
    try:
        assert process.pid
        yield process.pid
    finally:
        process.kill()
        process.join()
