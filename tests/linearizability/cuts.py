"""Relays in front of the peer ports, which can cut one node off from the others in both directions. Needs no root."""

import os
import socket
import threading
from contextlib import suppress
from pathlib import Path

from distance import PIECE_BYTES, RELAY_HOST
from harness import HOST, NODES, Cluster


class Cuts:
    """A cut delays all bytes until it is healed, as lost packets do."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.is_connected = {node: threading.Event() for node in NODES}
        for node in NODES:
            self.heal(node)
            listener = cluster.enter_context(socket.create_server((RELAY_HOST, cluster.port(node, "peer"))))
            cluster.callback(listener.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=self.accept, args=(listener, node), daemon=True).start()

    def cut(self, node: int) -> None:
        self.is_connected[node].clear()

    def heal(self, node: int) -> None:
        self.is_connected[node].set()

    def accept(self, listener: socket.socket, node: int) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=(listener.accept()[0], node), daemon=True).start()

    def connect(self, near: socket.socket, node: int) -> None:
        with suppress(OSError), near, socket.create_connection((HOST, self.cluster.port(node, "peer"))) as far:
            ends = (self.owner(near.getpeername()[1], near.getsockname()[1]), node)
            back = threading.Thread(target=self.carry, args=(far, near, ends), daemon=True)
            back.start()
            self.carry(near, far, ends)
            back.join()

    def carry(self, source: socket.socket, sink: socket.socket, ends: tuple[int, int]) -> None:
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := source.recv(PIECE_BYTES):
                for end in ends:
                    self.is_connected[end].wait()
                sink.sendall(piece)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def owner(self, port: int, to: int) -> int:
        """The node that has made the connection between these ports."""
        rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
        sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{to:04X}")}
        for node, process in list(self.cluster.processes.items()):
            for descriptor in Path(f"/proc/{process.pid}").glob("fd/*"):
                with suppress(OSError):
                    if os.readlink(descriptor) in sockets:
                        return node
        raise OSError("its node has ended")
