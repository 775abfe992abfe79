# SPDX-License-Identifier: Apache-2.0
"""Sockets that a forked child closes. The node keeps the leases of a connection while any process has it open."""
from __future__ import annotations

import os
import socket
import threading
import weakref
from typing import Callable

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_creating = threading.RLock()  # a fork waits until a new socket is in the set


def private_socket(create: Callable[[], socket.socket]) -> socket.socket:
    is_locked = _creating.acquire(timeout=1)  # the forking thread may be in a signal handler that waits for this one
    try:
        _sockets.add(link := create())
        return link
    finally:
        if is_locked:
            _creating.release()


def close_inherited() -> None:
    for link in list(_sockets):
        link.close()


os.register_at_fork(before=_creating.acquire, after_in_parent=_creating.release, after_in_child=_creating.release)
os.register_at_fork(after_in_child=close_inherited)
