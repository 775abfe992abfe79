# SPDX-License-Identifier: Apache-2.0
"""A TCP proxy that delays bytes and resets connections."""
import collections
import concurrent.futures
import select
import socket
import struct
import threading
import time

from .environment import PATIENCE


class Proxy:
    """Forwards connections from `address` to one node. Each byte arrives `delay` seconds late."""

    def __init__(self, lab, delay=0):
        self._lab, self._delay, self._closed = lab, delay, False
        self._listener = lab.resources.enter_context(socket.create_server(("127.0.0.1", lab.port())))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self._routes = {}  # maps a socket to its partner, and to the (time, bytes) that the partner has yet to get
        self._resets = collections.deque()

    def forward_to(self, node):
        self.forward_to_port(int(node.address.split(":")[1]))

    def forward_to_port(self, port, namespace=None):
        """With a namespace, the port is on that namespace's loopback device."""
        thread = threading.Thread(target=self._run, args=(port, namespace), daemon=True)
        thread.start()
        self._lab.resources.callback(thread.join)
        self._lab.resources.callback(setattr, self, "_closed", True)

    def reset(self):
        """Resets all connections, and returns the number of sockets that it closed."""
        self._resets.append(future := concurrent.futures.Future())
        return future.result(PATIENCE)

    def _run(self, port, namespace):
        if namespace:
            namespace.move_thread_in()
        while not self._closed:
            for end in select.select([self._listener, *self._routes], [], [], 0.005)[0]:
                if end is self._listener:
                    self._accept(port)
                else:
                    self._receive(end)
            for end in list(self._routes):
                self._forward(end)
            while self._resets:
                self._resets.popleft().set_result(self._reset_all())
        self._reset_all()

    def _accept(self, port):
        near, far = self._listener.accept()[0], socket.socket()
        far.connect_ex(("127.0.0.1", port))  # a failure shows as the end of the connection
        self._routes.update({near: (far, collections.deque()), far: (near, collections.deque())})

    def _receive(self, end):
        try:
            data = end.recv(65536)
        except OSError:
            data = b""
        self._routes[end][1].append((time.monotonic() + self._delay, data))

    def _forward(self, end):
        partner, pending = self._routes.get(end, (None, ()))
        try:
            while pending and pending[0][0] <= time.monotonic():
                if not (data := pending.popleft()[1]):
                    raise EOFError
                partner.sendall(data)
        except (EOFError, OSError):
            for each in (end, partner):
                del self._routes[each]
                each.close()

    def _reset_all(self):
        for end in self._routes:
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            end.close()
        count, self._routes = len(self._routes), {}
        return count
