"""What a forked process must not inherit: a lock that another thread holds, and the connections of its parent."""

import os
import threading
from typing import Any
from weakref import WeakSet

# The lock for all short changes of state. A fork waits for it, or the child could inherit it locked by a thread that it lacks.
LOCK = threading.RLock()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=LOCK.acquire, after_in_parent=LOCK.release, after_in_child=LOCK.release)

_confined: dict[int, WeakSet[Any]] = {}


def confine(connection: Any) -> None:
    """Keeps a connection from being used after a fork, also in the user's own httpx client."""
    with LOCK:
        _confined.setdefault(os.getpid(), WeakSet()).add(connection)


def this_process() -> int:
    """Closes this process's copies of its parent's connections, on which each would read the other's responses.

    It goes by the process id, because uWSGI forks without Python's hooks.
    """
    pid = os.getpid()
    if list(_confined) != [pid]:
        with LOCK:
            for parent in [other for other in _confined if other != pid]:
                for connection in list(_confined[parent]):
                    connection.close()
                del _confined[parent]
    return pid
