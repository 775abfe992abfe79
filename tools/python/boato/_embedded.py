# SPDX-License-Identifier: Apache-2.0
"""The operations of a peer in this process, on the C API."""
from __future__ import annotations

import contextlib
import ctypes
import functools
import itertools
import logging
import os
import socket
import weakref
from typing import Any, Callable, Sequence, TypeVar

from . import _operations as ops
from . import _remote, _sender
from ._admin import Json
from ._cursor import Cursor
from ._errors import Error, Timeout, error_of
from ._library import (CMessage, Handle, MessageStruct, c_options, c_text, functions, last_error, make, milliseconds,
                       read_event, read_items)
from ._messages import Attributes, Event, Item, Message, Payload
from ._node import Node
from ._owner import report
from ._sockets import private_socket
from ._steps import Call, Channel, Process, Steps, deadline_in, seconds_until, when_dropped

T = TypeVar("T")
RETRY_SECONDS = 0.002
# A wait that the library cannot cancel is made in slices of this length.
SLICE_SECONDS = 1
OFFLINE_SECONDS = 2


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


def _send(port: Port, handle: Handle, function: str, messages: tuple[Any, ...], options: ops.Options,
          deadline: float) -> Steps[ops.Publication]:
    arguments = *messages, c_options(options), 0
    while True:
        try:
            return Publication(port, handle.make("publication", function, *arguments))
        except Error as error:
            if error.code != "would_block" or seconds_until(deadline) == 0:
                raise
        yield None, deadline_in(RETRY_SECONDS)


class Sender(_sender.Sender):
    def __init__(self, peer: Peer) -> None:
        super().__init__()
        self._peer = weakref.ref(peer)

    def leave(self) -> Steps[None]:
        if peer := self._peer():
            yield from peer.close()


class Batch(_sender.Batch):
    outlet: Topic

    def __init__(self, topic: Topic) -> None:
        super().__init__(topic.sender, topic)
        self._sent = 0
        self._publications: list[tuple[int, Handle]] = []  # each with its first index

    def transmit(self) -> bool:
        while self._sent < len(self.payloads):
            accepted, publication, error = self.outlet.handle.try_publish_many(self.payloads[self._sent:])
            if publication:
                self._publications.append((self._sent, publication))
            self._sent += accepted
            if error and error.code == "would_block":
                return False
            if error:
                self.fail([self._sent], error)
                self._sent += 1
        self.payloads = []
        return True

    def receipt(self, index: int, deadline: float) -> Steps[int]:
        first, many = next(each for each in reversed(self._publications) if each[0] <= index)
        one = many.make("publication", "publication_at", index - first)
        return Publication(self.outlet.port, one).wait(seconds_until(deadline))


class Topic(ops.Topic):
    port: Port
    handle: Handle
    any_thread_sends = True

    def __init__(self, peer: Peer, name: str, handle: Handle) -> None:
        super().__init__(name, peer.sender)
        self._peer, self.port, self.handle = peer, peer.port, handle

    def _send(self, message: Message, options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        return _send(self.port, self.handle, "publish_with", (MessageStruct(message),), options, deadline)

    def _send_all(self, messages: list[Message], options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        owners = [MessageStruct(message) for message in messages]
        structs = (CMessage * len(owners))(*(owner.struct for owner in owners))
        return (yield from _send(self.port, self.handle, "publish_all", (structs, len(owners)), options, deadline))

    def _ask(self, request: Json, timeout: float) -> Steps[list[Json]]:
        return self._peer.ask(request, deadline_in(timeout))

    def new_batch(self) -> Batch:
        return Batch(self)

    def send_alone(self, payload: bytes) -> ops.Publication | None:
        handle = self.handle.try_publish(payload)
        return Publication(self.port, handle) if handle else None

    def wait_subscribers(self, count: int = 1, timeout: float = 10) -> Steps[None]:
        yield from self.port.start(self.handle, "topic_wait_subscribers", count, milliseconds(timeout)).outcome()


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
    def __init__(self, peer: Peer, handle: Handle, prefetching: ops.Queue | None, extend: bool) -> None:
        self._port, self._sender, self._handle = peer.port, peer.sender, handle
        self._prefetching, self._extend = prefetching, extend
        # The unfinished gets of cancelled callers. The next caller continues one.
        self._abandoned: set[Call] = set()

    def _put(self, message: Message, delay: float, once: str | None, deadline: float) -> Steps[ops.Publication]:
        options = {"delay": f"{milliseconds(delay)}ms" if delay else None, "once": once}
        yield from self._sender.flush(deadline)
        messages = MessageStruct(message),
        return (yield from _send(self._port, self._handle, "queue_put_with", messages, options, deadline))

    def get(self, timeout: float | None = None) -> Steps[ops.Lease]:
        if self._prefetching:
            return (yield from self._prefetching.get(timeout))
        deadline = deadline_in(timeout)
        while True:
            call = self._next_get(seconds_until(deadline))
            try:
                handle = yield from call.outcome()
                if not self._extend:
                    handle.call("let_expire")
                return Lease(self._port, handle)
            except Timeout:
                if seconds_until(deadline) == 0:
                    raise Timeout("timeout", f"the queue had no message within {timeout} s") from None
            except GeneratorExit:
                self._abandon(call)
                raise

    def _next_get(self, seconds: float) -> Call:
        if self._abandoned and seconds > SLICE_SECONDS:
            return self._abandoned.pop()
        call = self._port.start(self._handle, "queue_get", milliseconds(min(seconds, SLICE_SECONDS)), makes="item")
        call.on_done.append(functools.partial(self._release_if_abandoned, call))
        return call

    def _abandon(self, call: Call) -> None:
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
        if (descriptor := functions["subscription_fd"](handle)) < 0:
            raise Error("too_large", "the process has run out of file descriptors (ulimit -n)")
        self._descriptor = os.dup(descriptor)
        when_dropped(self, functools.partial(os.close, self._descriptor))

    def fileno(self) -> int:
        return self._descriptor


class Source(ops.Source[T]):
    def __init__(self, handle: Handle, read: Callable[[Handle], Sequence[T]], function: str = "next") -> None:
        self._open: tuple[Handle, Feed] | None = handle, Feed(handle)
        super().__init__()
        self._read, self._function = read, function

    def _parts(self) -> tuple[Handle, Feed]:
        if (parts := self._open) is None:
            raise Error("closed", "the subscription is closed")
        return parts

    def channel(self) -> Feed:
        return self._parts()[1]

    def _fill(self) -> None:
        handle, feed = self._parts()
        if not self.arrived and (item := handle.next_item(self._function)):
            self.arrived.extend(self._read(item))
            feed.wake_watchers()

    def close(self) -> None:
        parts, self._open, self.is_closed = self._open, None, True
        self.arrived.clear()
        if parts and parts[1].pid == Process.current:
            parts[1].wake_watchers()


class Subscription(Source[Item], ops.Subscription):
    """The library commits a batch when the next one is fetched. The cursor commits within a batch."""

    _seeks = 0  # in progress; the end of a seek drops what has arrived

    def __init__(self, handle: Handle, options: ops.Options) -> None:
        # A member of a group must leave the other events to the other members.
        in_batches = not options["group"] and options["commit"] != "before"
        super().__init__(handle, read_items, "next_events" if in_batches else "next")
        if in_batches and options["durable"]:
            self.cursor, self.is_durable = Cursor(options["commit"] == "after"), True

    def _fill(self) -> None:
        if not self._seeks:
            super()._fill()

    def _commit_events(self, positions: dict[str, list[str]], within_ms: int) -> None:
        for topic, ids in positions.items():
            for event in ids:
                self._parts()[0].call("commit_event", c_text(topic), c_text(event), within_ms * (event == ids[-1]))

    def _tell_processed(self, cursor: Cursor) -> None:
        self._commit_events(cursor.take(to_wait=False)[1], 0)

    def _save_processed(self, deadline: float) -> Steps[None]:
        handle, positions = self._parts()[0], {}
        if self.cursor:
            positions = self.cursor.take(to_wait=True)[1]
        # Committing everything also moves the cursor past the events that the filter has left out.
        commits_all = not self.arrived and not (self.cursor and self.cursor.commits_itself)

        def attempt() -> bool:
            within_ms = milliseconds(min(seconds_until(deadline), SLICE_SECONDS))
            try:
                self._commit_events(positions, within_ms)
                if commits_all:
                    handle.call("commit", within_ms)
            except Timeout:
                if seconds_until(deadline) < 0.01:
                    raise
                return False
            return True
        while not (yield attempt):
            pass

    def _seek(self, to: str, deadline: float) -> Steps[None]:
        self._seeks += 1
        try:
            yield functools.partial(self._parts()[0].call, "seek", c_text(to), milliseconds(seconds_until(deadline)))
        finally:
            self._seeks -= 1
        self.arrived.clear()
        if self.cursor:
            self.cursor.forget()

    def close(self) -> None:
        self.report_processed()
        super().close()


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
        self.port, self._handle = Port(), make("peer", "peer_launch", c_options(options))
        self._identity = functions["peer_id"](self._handle).decode(), functions["peer_address"](self._handle).decode()
        self.sender = Sender(self)
        self._subscriptions: weakref.WeakSet[Subscription] = weakref.WeakSet()
        self._responders: weakref.WeakSet[Source[ops.Request]] = weakref.WeakSet()
        self._client: _remote.Peer | None = None

    def identity(self) -> tuple[str, str]:
        return self._identity

    def _control(self) -> _remote.Peer:
        """The less frequent calls use the control protocol, which the library serves in this process."""
        if not self._client:
            dial = functools.partial(_control_socket, self._handle)
            self._client = _remote.Peer(Node(functools.partial(private_socket, dial), "closed"))
        return self._client

    def ask(self, request: Json, deadline: float) -> Steps[list[Json]]:
        return (yield from self._control().ask(request, deadline))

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

    def join_or_go_offline(self, timeout: float) -> Steps[None]:
        """A leaf waits briefly for seeds that cannot be reached, and up to `timeout` for an attempt in progress."""
        deadline = deadline_in(timeout)
        while True:
            try:
                return (yield from self.wait_joined(min(seconds_until(deadline), OFFLINE_SECONDS)))
            except Error as error:
                if error.code not in ("timeout", "unreachable"):
                    raise
                if error.code == "unreachable" or seconds_until(deadline) == 0:
                    return report(logging.WARNING, f"the leaf starts offline: {error}")

    def _topic(self, name: str, contract: Json, deadline: float) -> Steps[ops.Topic]:
        call = self.port.start(self._handle, "topic_open", c_text(name), c_options(contract),
                               milliseconds(seconds_until(deadline)), makes="topic")
        return Topic(self, name, (yield from call.outcome()))

    def _subscribe(self, pattern: str, options: ops.Options, deadline: float) -> Steps[ops.Subscription]:
        call = self.port.start(self._handle, "subscribe", c_text(pattern), c_options(options), makes="subscription")
        self._subscriptions.add(subscription := Subscription((yield from call.outcome()), options))
        return subscription

    def _queue(self, name: str, options: ops.Options, prefetch: int, extend: bool, deadline: float) -> Steps[ops.Queue]:
        call = self.port.start(self._handle, "queue_open", c_text(name), c_options(options),
                               milliseconds(seconds_until(deadline)), makes="queue")
        prefetching = _remote.Queue(self._control(), name, prefetch, extend) if prefetch else None
        return Queue(self, (yield from call.outcome()), prefetching, extend)

    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        yield from self.sender.flush(deadline_in(timeout))
        call = self.port.start(self._handle, "request", c_text(name), MessageStruct(message), milliseconds(timeout),
                               makes="item")
        return read_event((yield from call.outcome()))

    def request_all(self, name: str, payload: Payload, *, replies: int | None = None,
                    attributes: Attributes | None = None, timeout: float = 2) -> Steps[list[Event]]:
        client = self._control()
        return (yield from client.request_all(name, payload, replies=replies, attributes=attributes, timeout=timeout))

    def respond(self, pattern: str, group: str = "") -> Steps[ops.Source[ops.Request]]:
        yield from ()
        responder: Source[ops.Request] = Source(
            self._handle.make("subscription", "respond", c_text(pattern), c_text(group)), lambda item: [Request(item)])
        self._responders.add(responder)
        return responder

    def abandon(self) -> None:
        """Frees the peer's address and data folder at once, even if a traceback refers to this object."""
        del self._handle

    def _close(self, timeout: float) -> Steps[None]:
        for responder in list(self._responders):
            responder.close()
        for subscription in list(self._subscriptions):
            if subscription.cursor:  # it could commit no further event
                subscription.close()
        failure = None
        for steps in self.sender.close(deadline_in(timeout)), self._client.close(timeout) if self._client else ():
            try:
                yield from steps
            except Error as error:
                failure = error
        try:
            yield functools.partial(self._handle.call, "peer_close", milliseconds(timeout))
        except Error as error:
            failure = error_of(error.code, str(error))
        self._handle.free()  # the data folder is locked until then
        if failure:
            raise failure
