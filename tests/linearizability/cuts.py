"""Relays in front of the peer ports, which can cut one node off from the others in both directions. Needs no root."""

import os
import socket
import struct
import threading
from contextlib import suppress
from pathlib import Path

from distance import PIECE_BYTES, RELAY_HOST
from harness import HOST, NODES, Cluster

SOCK_DIAG, BY_FAMILY, REQUEST, ANY = 4, 20, 1, 0xFFFFFFFF
INODE_AT = 84


def inode_of_other_end(near: socket.socket) -> int:
    """Asks the kernel for that one socket, as sock_diag(7) says. On a busy machine, reading /proc/net/tcp outlasts a node's handshake."""
    (source, port), (target, to) = near.getpeername(), near.getsockname()
    ends = struct.pack("!HH16s16s", port, to, socket.inet_aton(source), socket.inet_aton(target))
    question = struct.pack("=BBxxI", socket.AF_INET, socket.IPPROTO_TCP, ANY) + ends + struct.pack("=III", 0, ANY, ANY)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, SOCK_DIAG) as kernel:
        kernel.send(struct.pack("=IHHII", 16 + len(question), BY_FAMILY, REQUEST, 0, 0) + question)
        answer = kernel.recv(4096)
    if struct.unpack_from("=H", answer, 4) != (BY_FAMILY,):
        raise OSError("the other end is closed")
    return int(struct.unpack_from("=I", answer, INODE_AT)[0])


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
            ends = (self.owner(near), node)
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

    def owner(self, near: socket.socket) -> int:
        """The node that has made this connection."""
        link = f"socket:[{inode_of_other_end(near)}]"
        for node, process in list(self.cluster.processes.items()):
            for descriptor in Path(f"/proc/{process.pid}").glob("fd/*"):
                with suppress(OSError):
                    if os.readlink(descriptor) == link:
                        return node
        raise OSError("its node has ended")
