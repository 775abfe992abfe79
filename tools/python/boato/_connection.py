# SPDX-License-Identifier: Apache-2.0
"""A connection to the control socket of a node. docs/control.md describes the requests."""
from __future__ import annotations

import base64
import contextlib
import glob
import itertools
import json
import os
import select
import socket
import stat
import struct
from typing import Any, Callable, Mapping

from . import _frames
from ._errors import Error, error_of
from ._messages import Event
from ._sockets import private_socket
from ._steps import Call, Channel, Process, Steps, deadline_in, require_own, seconds_until, when_dropped

Json = dict[str, Any]
PART_BYTES = 512 * 1024  # a request has at most 1 MiB
BATCH_IDS = 1024  # the ids of a batch start at a multiple of this
FAILURES = ("error", "refused", "unknown")


def _socket_paths(name: str | None) -> list[str]:
    if path := os.environ.get("BOATO_SOCKET"):
        return [path]
    runtime, temporary = os.environ.get("XDG_RUNTIME_DIR"), os.environ.get("TMPDIR") or "/tmp"
    own = [f"{runtime}/boato"] if runtime else [f"{top}/boato-{os.geteuid()}" for top in (temporary, "/dev/shm")]
    folders = [os.environ.get("BOATO_NODE_SYSTEM_DIR") or "/run/boato"]
    file = glob.escape(name) if name else "*"
    # Any user can create such a folder in /tmp.
    for folder in reversed(own):
        with contextlib.suppress(OSError):
            if os.lstat(folder).st_uid == os.geteuid():
                folders.insert(0, folder)
    return [path for folder in folders for path in sorted(glob.glob(f"{glob.escape(folder)}/{file}.sock"))]


def dial(path: str) -> socket.socket:
    """Another user's node is trusted only in a folder where no third user could have put a socket."""
    link = private_socket(lambda: socket.socket(socket.AF_UNIX))
    try:
        # A node whose backlog is full must not hold up the other peers of this process for long.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 1, 0))
        link.connect(path)
        _, user, _ = struct.unpack("iII", link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        folder = os.stat(os.path.dirname(path) or ".")
        if user != os.geteuid() and (folder.st_uid != user or folder.st_mode & (stat.S_IWGRP | stat.S_IWOTH)):
            raise PermissionError("its folder does not belong to the node's user alone")
    except OSError as error:
        link.close()
        raise Error("unreachable", f"cannot use the node at {path}: {error.strerror or error}") from None
    return link


class NodeFinder:
    """Finds the node that the commands would use without a configuration file, and finds it again after a restart."""

    def __init__(self, name: str | None) -> None:
        self._name = name = name or os.environ.get("BOATO_NODE_NAME")
        self._known = _socket_paths(name)
        self.is_unnamed = False  # it is named after its id, which a restart may change
        cause = ""
        for path in self._known:
            try:
                dial(path).close()
                self._path = path
                return
            except Error as error:
                cause = f" ({error})"
        socket.socket(socket.AF_UNIX).close()  # raises if glob() has found nothing for lack of a descriptor
        raise Error("closed", f"no node {f'named {name} ' if name else ''}answers on this host{cause}: "
                    "start one with 'boato node', or embed a peer with boato.Peer(join=...)")

    def dial(self) -> socket.socket:
        """It never takes one of the nodes that ran beside the first one."""
        try:
            return dial(self._path)
        except Error:
            for path in _socket_paths(self._name) if self.is_unnamed else ():
                if path not in self._known:
                    with contextlib.suppress(Error):
                        link, self._path = dial(path), path
                        return link
            raise


# Gets the outcome of payloads of a batch: the first index, their count, and the first number or their error.
OnOutcome = Callable[[int, int, "int | Error"], None]


class Connection(Channel):
    """`lost` is the error code of the calls in flight when the other side stops. It is "closed" in an embedded peer."""

    def __init__(self, link: socket.socket, lost: str) -> None:
        super().__init__()
        link.setblocking(False)
        self._socket, self._lost = link, lost
        when_dropped(self, link.close)
        self._ids, self._batch_ids = itertools.count(1), itertools.count(1 << 40, BATCH_IDS)
        self._unsent, self._unread = bytearray(), bytearray()
        self._listeners: dict[int, Callable[[Json], None]] = {}
        self._batches: dict[int, OnOutcome] = {}
        self._greeting: Call | None = None
        self.on_events: Callable[[list[Event]], None] | None = None
        self.after_read: Callable[[], None] | None = None
        self.failure: Error | None = None

    def greet(self) -> Call:
        """Asks for frames. A node of an older release refuses this version."""
        self._greeting = self._greeting or self.ask({"do": "frames", "version": 2})
        return self._greeting

    @property
    def is_current(self) -> bool:
        """Whether the node has accepted the greeting, and so knows all requests of this release."""
        return bool(self._greeting and self._greeting.done and not self._greeting.error)

    def fileno(self) -> int:
        return self._socket.fileno()

    def events(self) -> int:
        """It also reads while it has to send, or the node would stop reading."""
        return select.EPOLLIN | select.EPOLLOUT if self._unsent else super().events()

    def tell(self, request: Mapping[str, object], payload: bytes | None = None) -> int:
        """Sends a request whose answer is of no interest, and returns its id. It leaves out fields that are None."""
        require_own(self.pid)
        if self.failure:
            raise Error("closed" if self.failure.code == "closed" else "unreachable", str(self.failure))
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
        number = self.tell(request, payload)
        if on_item:
            self._listeners[number] = on_item
        return Call(self, number)

    def try_publish(self, topic: str, payloads: list[bytes], on_outcome: OnOutcome) -> Call | None:
        """Sends short payloads. The caller finishes the call. None: the socket has no room now."""
        self._flush()
        if self._unsent or self.failure:
            return None
        first = next(self._batch_ids)
        self._batches[first], call = on_outcome, Call(self, first)
        call.on_done.append(lambda: self._forget_batch(first))
        if self.is_current:
            self._unsent += _frames.publish_frame(first, b'{"topic":%s}' % json.dumps(topic).encode(), payloads)
        else:
            for number, payload in enumerate(payloads, first):
                self._unsent += b'{"id":%d,"do":"pub","topic":%s,"payload_b64":"%s"}\n' % (
                    number, json.dumps(topic).encode(), base64.b64encode(payload))
        self._flush()
        return call

    def _forget_batch(self, first: int) -> None:
        del self._batches[first]

    def drain(self, deadline: float) -> Steps[None]:
        """Waits until the node has taken all requests."""
        while self._unsent and seconds_until(deadline) > 0:
            yield None, deadline_in(0.001)

    def answer(self, request: Json, deadline: float, payload: bytes | None = None,
               on_item: Callable[[Json], None] | None = None) -> Steps[Json]:
        """Like ask(), but waits for the last answer."""
        item: Json = yield from self.ask(request, payload, on_item).outcome(deadline, "the node's answer")
        return item

    def close(self) -> None:
        if self.pid == Process.current:
            self.fail(Error("closed", "the connection is closed"))

    def _flush(self) -> None:
        if self._unsent:
            Channel.changed.add(self)
        try:
            while self._unsent:
                del self._unsent[:self._socket.send(self._unsent, socket.MSG_NOSIGNAL)]
        except BlockingIOError:
            pass
        except OSError:
            self._unsent.clear()  # reading finds the end, behind the node's last answers

    def _receive(self) -> bool:
        self._flush()
        try:
            data = self._socket.recv(1 << 18)
        except BlockingIOError:
            return False
        except OSError:
            data = b""
        if not data:
            self.fail(Error(self._lost, "the node has ended the connection"))
        self._unread += data
        while size := self._answer_size():
            answer = bytes(self._unread[:size])
            del self._unread[:size]
            if answer[0] == _frames.MARKER:
                self._on_frame(answer)
            else:
                self._on_answer(json.loads(answer.decode()))
        if self.after_read:
            self.after_read()
        return True

    def _answer_size(self) -> int:
        """0: the next line or frame is incomplete."""
        if not self._unread or self._unread[0] != _frames.MARKER:
            return self._unread.find(b"\n") + 1
        size = _frames.HEAD_BYTES + int.from_bytes(self._unread[1:_frames.HEAD_BYTES], "big")
        return size if size <= len(self._unread) else 0

    def _on_frame(self, frame: bytes) -> None:
        values = _frames.values_in(frame)
        kind, number, *run = next(values)
        if kind == _frames.TABLES and self.on_events:
            self.on_events(_frames.events_in(values))
        elif kind == _frames.RECEIPTS and (batch := self._batches.get(number - number % BATCH_IDS)):
            batch(number % BATCH_IDS, run[0], run[5])

    def _error_in(self, item: Json) -> Error:
        """The code "closed" would end the application's loops in silence, so a node that stops must not cause it."""
        code = item["code"]
        if code == "closed" and self._lost != "closed":
            code = "unreachable" if item["t"] == "refused" else self._lost
        return error_of(code, item.get("detail") or code)

    def _on_answer(self, answer: Json) -> None:
        number, item = answer["id"], answer.get("item", {})
        error = self._error_in(item) if item.get("t") in FAILURES else None
        if number == 0 and error:
            self.fail(error)
        elif batch := self._batches.get(number - number % BATCH_IDS):
            if answer.get("done"):
                batch(number % BATCH_IDS, 1, error or item["number"])
        elif answer.get("done"):
            self._listeners.pop(number, None)
            if call := self.calls.get(number):
                call.finish(item, error)
        elif listener := self._listeners.get(number):
            listener(item)

    def fail(self, error: Error) -> None:
        self.failure = self.failure or error
        self._flush()
        self._unsent.clear()
        # The descriptor stays open while the owner or the application may still watch it.
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._listeners.clear()
        self.on_events = self.after_read = None
        self.wake_watchers()
        super().fail(self.failure)
