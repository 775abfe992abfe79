# SPDX-License-Identifier: Apache-2.0
"""A connection to the control socket of a node. docs/control.md describes the requests."""
from __future__ import annotations

import base64
import contextlib
import functools
import glob
import itertools
import json
import os
import socket
import stat
import struct
import weakref
from typing import Any, Callable, Mapping

from ._errors import Error, error_of
from ._steps import Call, Channel, Process, Steps, deadline_in, require_own, seconds_until

Json = dict[str, Any]
PART_BYTES = 512 * 1024  # a request has at most 1 MiB
FAILURES = ("error", "refused", "unknown")


def _socket_paths(name: str | None) -> list[str]:
    if path := os.environ.get("BOATO_SOCKET"):
        return [path]
    runtime, temporary = os.environ.get("XDG_RUNTIME_DIR"), os.environ.get("TMPDIR") or "/tmp"
    folders = (f"{runtime}/boato" if runtime else f"{temporary}/boato-{os.geteuid()}",
               os.environ.get("BOATO_NODE_SYSTEM_DIR") or "/run/boato")
    file = glob.escape(name) if name else "*"
    # Any user can create the first folder in /tmp.
    with contextlib.suppress(OSError):
        if os.lstat(folders[0]).st_uid != os.geteuid():
            return sorted(glob.glob(f"{glob.escape(folders[1])}/{file}.sock"))
    return [path for folder in folders for path in sorted(glob.glob(f"{glob.escape(folder)}/{file}.sock"))]


def dial(path: str) -> socket.socket:
    """Another user's node is trusted only in a folder where no third user could have put a socket."""
    link = socket.socket(socket.AF_UNIX)
    try:
        link.connect(path)
        _, user, _ = struct.unpack("iII", link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        folder = os.stat(os.path.dirname(path) or ".")
        if user != os.geteuid() and (folder.st_uid != user or folder.st_mode & (stat.S_IWGRP | stat.S_IWOTH)):
            raise PermissionError("its folder does not belong to the node's user alone")
    except OSError as error:
        link.close()
        raise Error("closed", f"cannot use the node at {path}: {error.strerror or error}") from None
    return link


def find_node(name: str | None) -> Callable[[], socket.socket]:
    """Returns a function that connects to the node that the commands would use without a configuration file."""
    name = name or os.environ.get("BOATO_NODE_NAME")
    cause = ""
    for path in _socket_paths(name):
        try:
            dial(path).close()
            return functools.partial(dial, path)
        except Error as error:
            cause = f" ({error})"
    raise Error("closed", f"no node {f'named {name} ' if name else ''}answers on this host{cause}: "
                "start one with 'boato node', or embed a peer with boato.Peer(join=...)")


class Connection(Channel):
    def __init__(self, link: socket.socket) -> None:
        super().__init__()
        link.setblocking(False)
        self._socket = link
        weakref.finalize(self, self._socket.close)
        self._ids = itertools.count(1)
        self._unsent, self._unread = bytearray(), bytearray()
        self._is_flushing = False
        self._listeners: dict[int, Callable[[Json], None]] = {}
        self.failure: Error | None = None

    def fileno(self) -> int:
        return self._socket.fileno()

    def tell(self, request: Mapping[str, object], payload: bytes | None = None) -> int:
        """Sends a request whose answer is of no interest, and returns its id. It leaves out fields that are None."""
        require_own(self.pid)
        with self.lock:
            if self.failure:
                raise Error(self.failure.code, str(self.failure))
            number = next(self._ids)
            fields: Json = {name: value for name, value in request.items() if value is not None}
            fields["id"] = number
            lines = [fields] if payload is None else [
                {**fields, "payload_b64": base64.b64encode(payload[at:at + PART_BYTES]).decode(),
                 "more": at + PART_BYTES < len(payload) or None}
                for at in range(0, len(payload) or 1, PART_BYTES)]
            self._unsent += "".join(json.dumps(line, allow_nan=False) + "\n" for line in lines).encode()
            self._flush()
            return number

    def ask(self, request: Mapping[str, object], payload: bytes | None = None,
            on_item: Callable[[Json], None] | None = None) -> Call:
        """The call's value is the item of the last answer. `on_item` gets the earlier ones."""
        with self.lock:
            number = self.tell(request, payload)
            if on_item:
                self._listeners[number] = on_item
            return Call(self, number)

    def try_ask(self, fields: bytes) -> Call | None:
        """Sends a short request, given as the members of its JSON object. None: the socket has no room now."""
        require_own(self.pid)
        with self.lock:
            if self._unsent or self.failure:
                return None
            number = next(self._ids)
            line = b'{"id":%d,%s}\n' % (number, fields)
            try:
                # Linux takes a short write to a Unix socket whole or not at all.
                self._unsent += line[self._socket.send(line, socket.MSG_NOSIGNAL):]
            except OSError:
                return None
            return Call(self, number)

    def drain(self, deadline: float) -> Steps[None]:
        """Waits until the node has taken all requests. It reads meanwhile, or the node would stop reading."""
        while self._unsent and not self.failure and seconds_until(deadline) > 0:
            self.pump()
            if self._unsent:
                yield None, deadline_in(0.001)

    def close(self) -> None:
        if self.pid == Process.current:
            self._fail(Error("closed", "the connection is closed"))

    def _flush(self) -> None:
        # The garbage collector may drop a lease in the middle of this call, and the lease then sends a request.
        if self._is_flushing:
            return
        self._is_flushing = True
        try:
            while self._unsent:
                del self._unsent[:self._socket.send(self._unsent, socket.MSG_NOSIGNAL)]
        except BlockingIOError:
            pass
        except OSError:
            self._unsent.clear()  # reading finds the end, behind the node's last answers
        finally:
            self._is_flushing = False

    def _receive(self) -> bool:
        self._flush()
        try:
            data = self._socket.recv(1 << 18)
        except BlockingIOError:
            return False
        except OSError:
            data = b""
        if not data:
            self._fail(Error("unreachable", "the node has ended the connection"))
        self._unread += data
        if b"\n" in data:
            *lines, self._unread = self._unread.split(b"\n")
            for answer in json.loads(b"[%s]" % b",".join(lines)):
                self._on_answer(answer)
        return True

    def _on_answer(self, answer: Json) -> None:
        number, item = answer["id"], answer.get("item", {})
        error = error_of(item["code"], item.get("detail") or item["code"]) if item.get("t") in FAILURES else None
        if number == 0 and error:
            self._fail(error)
        elif answer.get("done"):
            self._listeners.pop(number, None)
            if call := self.calls.get(number):
                call.finish(item, error)
        elif listener := self._listeners.get(number):
            listener(item)

    def _fail(self, error: Error) -> None:
        with self.lock:
            self.failure = self.failure or error
            self._flush()
            # The descriptor stays open while a thread or an event loop may still watch it.
            with contextlib.suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)
            self._listeners.clear()
            for call in list(self.calls.values()):
                call.finish(error=self.failure)
            self.wake_watchers()
