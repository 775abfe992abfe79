# SPDX-License-Identifier: Apache-2.0
"""The operations of a peer in this process, on the C API."""
from __future__ import annotations

import contextlib
import ctypes
import functools
import itertools
import os
import socket
import weakref
from typing import Any, Callable, TypeVar

from . import _operations as ops
from . import _remote
from ._admin import Json
from ._errors import Error, Timeout
from ._library import (Handle, MessageStruct, c_options, c_text, functions, last_error, make, milliseconds, read_event,
                       read_item)
from ._messages import Event, Item, Message, Payload
from ._steps import Call, Channel, Process, Steps, at_once, deadline_in, seconds_until

T = TypeVar("T")
RETRY_SECONDS = 0.002
# A wait that the library cannot cancel is made in slices of this length.
SLICE_SECONDS = 1


class Port(Channel):
    """Receives the outcomes of all calls of one peer."""

    def __init__(self) -> None:
        super().__init__()
        self._handle = make("port", "port_open")
        self._descriptor: int = functions["port_fd"](self._handle)
        self._tags = itertools.count(1)
        self._kinds: dict[int, str] = {}

    def fileno(self) -> int:
        return self._descriptor

    def start(self, handle: Handle, function: str, *arguments: Any, makes: str = "") -> Call:
        """The call's value is a handle of the kind `makes`, or a number."""
        with self.lock:
            tag = next(self._tags)
            handle.call(f"{function}_async", *arguments, self._handle, tag)
            self._kinds[tag] = makes
            return Call(self, tag)

    def _receive(self) -> bool:
        tag, number, made = ctypes.c_uint64(), ctypes.c_uint64(), ctypes.c_void_p()
        while (code := functions["port_next"](self._handle, tag, number, made)) or tag.value:
            if (kind := self._kinds.pop(tag.value, None)) is not None:
                error = last_error(code) if code else None
                self.calls[tag.value].finish(Handle(kind, made.value) if made.value else number.value, error)
        return True


class Publication(ops.Publication):
    def __init__(self, port: Port, handle: Handle) -> None:
        self._port, self._handle = port, handle

    def wait(self, timeout: float = 10) -> Steps[int]:
        number: int = yield from self._port.start(self._handle, "publication_wait", milliseconds(timeout)).outcome()
        return number


def _send(port: Port, handle: Handle, function: str, message: Message, options: ops.Options,
          deadline: float) -> Steps[ops.Publication]:
    arguments = MessageStruct(message), c_options(options), 0
    while True:
        try:
            return Publication(port, handle.make("publication", function, *arguments))
        except Error as error:
            if error.code != "would_block" or seconds_until(deadline) == 0:
                raise
        yield None, deadline_in(RETRY_SECONDS)


class Topic(ops.Topic):
    def __init__(self, port: Port, handle: Handle) -> None:
        self._port, self._handle = port, handle

    def _send(self, message: Message, options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        return _send(self._port, self._handle, "publish_with", message, options, deadline)

    def try_send(self, payload: bytes) -> ops.Publication | None:
        handle = self._handle.try_publish(payload)
        return Publication(self._port, handle) if handle else None

    def wait_subscribers(self, count: int = 1, timeout: float = 10) -> Steps[None]:
        yield from self._port.start(self._handle, "topic_wait_subscribers", count, milliseconds(timeout)).outcome()


class Lease(ops.Lease):
    def __init__(self, port: Port, handle: Handle) -> None:
        super().__init__(read_event(handle), handle.item.tries)
        self._port, self._handle = port, handle

    def _act(self, action: str, seconds: float, deadline: float) -> Steps[None]:
        times = () if action == "ack" else (milliseconds(seconds),)
        yield from self._port.start(self._handle, action, *times).outcome(deadline, "the queue's decision")

    def give_back(self, counts_as_try: bool) -> None:
        if counts_as_try:
            with contextlib.suppress(Error):
                self._port.start(self._handle, "nack", 0)
        else:
            self._handle.call("release")


class Queue(ops.Queue):
    def __init__(self, port: Port, handle: Handle) -> None:
        self._port, self._handle = port, handle
        # The unfinished gets of cancelled callers. The next caller continues one.
        self._abandoned: set[Call] = set()

    def _put(self, message: Message, delay: float, once: str | None, deadline: float) -> Steps[ops.Publication]:
        options = {"delay": f"{milliseconds(delay)}ms" if delay else None, "once": once}
        return _send(self._port, self._handle, "queue_put_with", message, options, deadline)

    def get(self, timeout: float | None = None) -> Steps[ops.Lease]:
        deadline = deadline_in(timeout)
        while True:
            call = self._next_get(seconds_until(deadline))
            try:
                return Lease(self._port, (yield from call.outcome()))
            except Timeout:
                if seconds_until(deadline) == 0:
                    raise Timeout("timeout", f"the queue had no message within {timeout} s") from None
            except GeneratorExit:
                self._abandon(call)
                raise

    def _next_get(self, seconds: float) -> Call:
        with self._port.lock:
            if self._abandoned and seconds > SLICE_SECONDS:
                return self._abandoned.pop()
            call = self._port.start(self._handle, "queue_get", milliseconds(min(seconds, SLICE_SECONDS)), makes="item")
            call.on_done.append(functools.partial(self._release_if_abandoned, call))
            return call

    def _abandon(self, call: Call) -> None:
        with self._port.lock:
            self._abandoned.add(call)
            if call.done:
                self._release_if_abandoned(call)

    def _release_if_abandoned(self, call: Call) -> None:
        if call in self._abandoned:
            self._abandoned.remove(call)
            if not call.error:
                Lease(self._port, call.value).give_back(counts_as_try=False)


class Feed(Channel):
    """A copy of the descriptor of a subscription or a responder. A waiter may still watch it after close()."""

    def __init__(self, handle: Handle) -> None:
        super().__init__()
        self._descriptor = os.dup(functions["subscription_fd"](handle))
        weakref.finalize(self, os.close, self._descriptor)

    def fileno(self) -> int:
        return self._descriptor


class Source(ops.Source[T]):
    def __init__(self, handle: Handle, read: Callable[[Handle], T]) -> None:
        super().__init__()
        self._open: tuple[Handle, Feed] | None = handle, Feed(handle)
        self._read = read

    def _parts(self) -> tuple[Handle, Feed]:
        if (parts := self._open) is None:
            raise Error("closed", "the subscription is closed")
        return parts

    def channel(self) -> Feed:
        return self._parts()[1]

    def _take(self) -> T | None:
        handle = self._parts()[0].next_item()
        return self._read(handle) if handle else None

    def close(self) -> None:
        parts, self._open = self._open, None
        if parts and parts[1].pid == Process.current:
            parts[1].wake_watchers()


class Subscription(Source[Item], ops.Subscription):
    def commit(self, timeout: float = 10) -> Steps[None]:
        deadline, handle = deadline_in(timeout), self._parts()[0]
        if self.ahead:
            return  # the application has taken nothing yet

        def attempt() -> bool:
            try:
                handle.call("commit", milliseconds(min(timeout, SLICE_SECONDS)))
            except Timeout:
                if seconds_until(deadline) == 0:
                    raise
                return False
            return True
        while not (yield attempt):
            pass

    def _seek(self, to: str, deadline: float) -> Steps[None]:
        yield functools.partial(self._parts()[0].call, "seek", c_text(to), milliseconds(seconds_until(deadline)))


class Request(ops.Request):
    def __init__(self, handle: Handle) -> None:
        self._handle, self.event = handle, read_event(handle)

    def reply(self, payload: Payload) -> None:
        message = MessageStruct(Message(payload))
        self._handle.call("reply", message.struct.payload)

    def fail(self, reason: str) -> None:
        self._handle.call("fail", c_text(reason))


def _control_socket(peer: Handle) -> socket.socket:
    descriptor = ctypes.c_int()
    peer.call("peer_connect", descriptor)
    return socket.socket(fileno=descriptor.value)


class Peer(ops.Peer):
    def __init__(self, options: ops.Options) -> None:
        self._handle, self._port = make("peer", "peer_launch", c_options(options)), Port()
        self.id = functions["peer_id"](self._handle).decode()
        self.address = functions["peer_address"](self._handle).decode()
        self._responders: weakref.WeakSet[Source[ops.Request]] = weakref.WeakSet()
        self._client: _remote.Peer | None = None

    def _control(self) -> _remote.Peer:
        """Administration and groups use the control protocol, which the library serves in this process."""
        with self._port.lock:
            self._client = self._client or _remote.Peer(functools.partial(_control_socket, self._handle))
            return self._client

    def ask(self, request: Json, deadline: float) -> Steps[list[Json]]:
        return self._control().ask(request, deadline)

    def _group(self, name: str) -> ops.Group:
        return _remote.Group(self._control(), name)

    def _key_value(self, name: str) -> ops.KeyValue:
        return _remote.KeyValue(self._control(), name)

    def wait_joined(self, timeout: float | None = None) -> Steps[None]:
        deadline = deadline_in(timeout)
        while True:
            try:
                return self._handle.call("peer_wait_joined", 0)
            except Error as error:
                if error.code not in ("timeout", "unreachable") or seconds_until(deadline) == 0:
                    raise
            yield None, deadline_in(5 * RETRY_SECONDS)

    def topic(self, name: str, *, timeout: float = 10, **contract: str | int) -> Steps[ops.Topic]:
        call = self._port.start(self._handle, "topic_open", c_text(name), c_options(contract), milliseconds(timeout),
                                makes="topic")
        return Topic(self._port, (yield from call.outcome()))

    def _subscribe(self, pattern: str, options: ops.Options, deadline: float) -> Steps[ops.Subscription]:
        call = self._port.start(self._handle, "subscribe", c_text(pattern), c_options(options), makes="subscription")
        return Subscription((yield from call.outcome()), read_item)

    def _queue(self, name: str, options: ops.Options, deadline: float) -> Steps[ops.Queue]:
        call = self._port.start(self._handle, "queue_open", c_text(name), c_options(options),
                                milliseconds(seconds_until(deadline)), makes="queue")
        return Queue(self._port, (yield from call.outcome()))

    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        call = self._port.start(self._handle, "request", c_text(name), MessageStruct(message), milliseconds(timeout),
                                makes="item")
        return read_event((yield from call.outcome()))

    def respond(self, pattern: str, group: str = "") -> Steps[ops.Source[ops.Request]]:
        responder: Source[ops.Request] = Source(
            self._handle.make("subscription", "respond", c_text(pattern), c_text(group)), Request)
        self._responders.add(responder)
        return at_once(responder)

    def abandon(self) -> None:
        """Frees the peer's address and data folder at once, even if a traceback refers to this object."""
        del self._handle

    def close(self, timeout: float = 10) -> Steps[None]:
        if self._port.pid != Process.current:
            return
        for responder in list(self._responders):
            responder.close()
        failure = None
        if self._client:
            try:
                yield from self._client.close(timeout)
            except Error as error:
                failure = error
        yield functools.partial(self._handle.call, "peer_close", milliseconds(timeout))
        if failure:
            raise failure
