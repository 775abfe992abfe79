# SPDX-License-Identifier: Apache-2.0
"""The operations of the local node, on its control socket.

The node reads a connection's requests in order, and stops while one of them waits. Publishing, leases and each
subscription therefore have their own connections, and so has each request that may take long.
"""
from __future__ import annotations

import base64
import contextlib
import json
import socket
import weakref
from collections import deque
from typing import Callable, TypeVar

from . import _operations as ops
from ._connection import Connection, Json
from ._errors import Error, Timeout
from ._messages import (Data, Event, Gap, Item, Message, Payload, Status, bytes_of, checked_text, json_attributes,
                        new_event)
from ._steps import Call, Channel, Process, Steps, deadline_in, microseconds, run, seconds_until

T = TypeVar("T")
BUFFERED_ITEMS_MAX = 1000
UNCONFIRMED_MAX = 1000  # beyond that, each send waits for the node
SHORT_BYTES_MAX = 8192
GET_GRACE_SECONDS = 1  # how long a get with a short timeout waits for a message that is known to wait


def _bytes_in(item: Json, name: str) -> bytes:
    return base64.b64decode(item[f"{name}_b64"]) if f"{name}_b64" in item else str(item.get(name, "")).encode()


def _event_of(item: Json) -> Event:
    attributes = {name: bytes.fromhex(value["hex"]) if isinstance(value, dict) else value
                  for name, value in item["attrs"].items()}
    return new_event(item["topic"], _bytes_in(item, "payload"), _bytes_in(item, "key"), item["type"], attributes,
                     item["publisher"], item["incarnation"], item["seq"], item["number"], item["time_us"] / 1e6)


def _fields_of(message: Message) -> Json:
    return {"key_b64": base64.b64encode(message.key).decode() or None, "type": message.content_type or None,
            "attrs": json_attributes(message.attributes) or None, "ttl_us": microseconds(message.ttl) or None}


def _answer(connection: Connection, request: Json, deadline: float,
            on_item: Callable[[Json], None] | None = None) -> Steps[Json]:
    call = connection.ask(request, on_item=on_item)
    yield from connection.drain(deadline)
    item: Json = yield from call.outcome(deadline, "the node's answer")
    return item


class Publication(ops.Publication):
    def __init__(self, peer: Peer, call: Call) -> None:
        self._peer, self._call = peer, call

    def wait(self, timeout: float = 10) -> Steps[int]:
        try:
            receipt = yield from self._call.outcome(deadline_in(timeout), "the receipt")
        finally:
            if self._call.done:
                self._peer.unconfirmed.discard(self._call)
        return int(receipt["number"])


class Topic(ops.Topic):
    def __init__(self, peer: Peer, name: str) -> None:
        self._peer, self._name = peer, name
        self._plain_request = b'"do":"pub","topic":%s,"payload_b64":"' % json.dumps(name).encode()
        self._accepted_bytes = -1

    def _send(self, message: Message, options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        sent = yield from self._peer.send({"topic": self._name, **options}, message, deadline)
        self._accepted_bytes = min(max(self._accepted_bytes, 2 * len(message.payload)), SHORT_BYTES_MAX)
        return sent

    def try_send(self, payload: bytes) -> ops.Publication | None:
        """Once the node has accepted a similar event, the next ones do not wait for their acceptance."""
        if len(payload) > self._accepted_bytes:
            return None
        return self._peer.try_send(self._plain_request + base64.b64encode(payload) + b'"')

    def wait_subscribers(self, count: int = 1, timeout: float = 10) -> Steps[None]:
        if count > 0:
            request = {"do": "topic", "topic": self._name, "wait_subs": count}
            yield from self._peer.ask_apart(request, deadline_in(timeout))


class Lease(ops.Lease):
    def __init__(self, connection: Connection, item: Json) -> None:
        super().__init__(_event_of(item), item["tries"])
        self._connection, self._request = connection, {"do": "queue", "queue": item["queue"], "leases": [item["lease"]]}

    def __del__(self) -> None:
        if not self.is_settled:
            self.give_back(counts_as_try=True)

    def _act(self, action: str, seconds: float, deadline: float) -> Steps[None]:
        duration = None if action == "ack" else microseconds(seconds)
        yield from _answer(self._connection, {**self._request, "action": action, "duration_us": duration}, deadline)

    def give_back(self, counts_as_try: bool) -> None:
        self.is_settled = True
        with contextlib.suppress(Error):  # the node gives back the leases of a connection that has ended
            self._connection.tell({**self._request, "action": "nack" if counts_as_try else "release"})


class Take:
    """A request for one message. A message that arrives after cancel() goes back without a try."""

    def __init__(self, connection: Connection, queue: str) -> None:
        self._connection, self._is_stopped, self._is_cancelled = connection, False, False
        self.lease: Lease | None = None
        self.call = connection.ask({"do": "queue", "action": "take", "queue": queue, "count": 1}, on_item=self._on_item)
        self.arrival = Call(connection)
        self.call.on_done.append(lambda: self.arrival.finish(error=self.call.error))

    def _on_item(self, item: Json) -> None:
        if item["t"] == "event":
            self.lease = Lease(self._connection, item)
            self.arrival.finish()
        if self._is_cancelled:
            self._release()

    def _release(self) -> None:
        if self.lease:
            self.lease.give_back(counts_as_try=False)
        self.lease = None

    def stop(self) -> None:
        """Ends the request. A message can still arrive before the node's answer."""
        with self._connection.lock, contextlib.suppress(Error):
            if not self.call.done and not self._is_stopped:
                self._is_stopped = True
                self._connection.tell({"do": "queue", "action": "cancel", "take": self.call.key})

    def cancel(self) -> None:
        with self._connection.lock, contextlib.suppress(Error):
            self._is_cancelled = True
            self._release()
            self.stop()


class Queue(ops.Queue):
    def __init__(self, peer: Peer, name: str) -> None:
        self._peer, self._name = peer, name

    def _put(self, message: Message, delay: float, once: str | None, deadline: float) -> Steps[ops.Publication]:
        fields = {"queue": self._name, "delay_us": microseconds(delay) or None, "once": once}
        return self._peer.send(fields, message, deadline)

    def get(self, timeout: float | None = None) -> Steps[ops.Lease]:
        connection, deadline = self._peer.leases, deadline_in(timeout)
        with connection.lock:
            take = Take(connection, self._name)
        try:
            yield from connection.drain(deadline)
            yield take.arrival, deadline
            if not take.arrival.done and (timeout or 0) < GET_GRACE_SECONDS:
                request = {"do": "queue", "action": "info", "queue": self._name}
                info = yield from self._peer.ask_apart(request, deadline_in(10))
                may_deliver = info.get("waiting") or info.get("coming")
                yield take.arrival, deadline_in(GET_GRACE_SECONDS if may_deliver else 0)
            if not take.arrival.done:
                take.stop()
                yield take.call, deadline_in(10)
                if take.lease is None:
                    raise Timeout("timeout", f"the queue had no message within {timeout} s")
            yield from take.arrival.outcome()
            lease, take.lease = take.lease, None
            if lease is None:
                raise Error("closed", "the queue is closed")
            return lease
        finally:
            take.cancel()


class Source(ops.Source[T]):
    def __init__(self, connection: Connection, request: Json, read: Callable[[Json], T | None]) -> None:
        super().__init__()
        self._connection, self._read = connection, read
        self.received: deque[Json] = deque()
        self.stream = connection.ask(request, on_item=self.received.append)
        # An endless request must not keep an event loop reading: the node's buffer is the backpressure.
        connection.endless.add(self.stream)
        weakref.finalize(self, connection.close)

    def channel(self) -> Channel:
        if (failure := self._connection.failure) and failure.code == "closed":
            raise Error("closed", "the subscription is closed")
        return self._connection

    def started(self, deadline: float) -> Steps[None]:
        """Waits for the first item, which tells that the node has accepted the request."""
        try:
            while not self.received and not self.stream.done:
                with self._connection.watching() as arrival:
                    yield from arrival.outcome(deadline, "the node's answer")
            if not self.received:
                yield from self.stream.outcome()
        except BaseException:
            self.close()
            raise

    def _take(self) -> T | None:
        with self.channel().lock:
            if not self.received:
                self._connection.pump()
            while self.received:
                if (item := self._read(self.received.popleft())) is not None:
                    return item
            if self.stream.done:
                error = self.stream.error or Error("closed", "the subscription has ended")
                raise type(error)(error.code, str(error))
            return None

    def close(self) -> None:
        self._connection.close()


class Cursor:
    """The events that the application has got from a durable subscription or a group, and has not committed."""

    def __init__(self, is_group: bool) -> None:
        self.count, self._is_group = 0, is_group
        self._newest: dict[str, int] = {}

    def note(self, item: Json) -> None:
        if item["t"] == "event" or (item["t"] == "gap" and "publisher" in item and not self._is_group):
            self.count += 1
            self._newest[f"{item['publisher']}:{item['incarnation']}"] = item.get("seq") or item["last"]

    def forget(self) -> None:
        self.count, self._newest = 0, {}

    def take(self) -> Json:
        """The fields of a commit request. The last position stays, so that a later request can wait for it."""
        count, self.count, newest = self.count, 0, self._newest
        self._newest = dict(list(newest.items())[-1:])
        return {"events": count} if self._is_group else {"upto": [f"{stream}:{seq}" for stream, seq in newest.items()]}


def _item_reader(cursor: Cursor | None) -> Callable[[Json], Item | None]:
    def read(item: Json) -> Item | None:
        if cursor:
            cursor.note(item)
        if item["t"] == "event":
            return _event_of(item)
        if item["t"] == "gap":
            return Gap(item["topic"], item["reason"], item["count"])
        return Status(item["topic"], item["state"], item.get("detail", "")) if item["t"] == "status" else None
    return read


class Subscription(Source[Item], ops.Subscription):
    def __init__(self, connection: Connection, request: Json, mode: object = "after") -> None:
        if mode not in ("after", "manual"):
            raise Error("bad_config", f"'{mode}' is not a valid value for commit")
        commits = request["do"] == "sub" and (request["group"] or request["durable"])
        self._cursor = Cursor(bool(request["group"])) if commits else None
        self._commits_itself, self._is_paused = mode == "after", False
        super().__init__(connection, request, _item_reader(self._cursor))

    def _take(self) -> Item | None:
        with self.channel().lock:
            cursor = self._cursor if self._commits_itself else None
            if cursor and cursor.count and not self.stream.done:
                self._connection.tell({"do": "commit", "sub": self.stream.key, **cursor.take()})
            if self._is_paused and not self.received:
                self._pause(False)
            return super()._take()

    def _pause(self, on: bool) -> None:
        self._is_paused = on
        self._connection.tell({"do": "pause", "sub": self.stream.key, "on": on})

    def _control(self, request: Json, deadline: float) -> Steps[None]:
        """The answer follows the items that the node has sent, so waiting for it reads them ahead."""
        with self.channel().lock:
            if len(self.received) > BUFFERED_ITEMS_MAX and not self._is_paused:
                self._pause(True)
        yield from _answer(self._connection, {**request, "sub": self.stream.key}, deadline)

    def commit(self, timeout: float = 10) -> Steps[None]:
        if not self._cursor:
            raise Error("not_allowed", "only a durable subscription or a group commits")
        if not self.ahead:
            yield from self._control({"do": "commit", "wait": True, **self._cursor.take()}, deadline_in(timeout))

    def _seek(self, to: str, deadline: float) -> Steps[None]:
        with self.channel().lock:
            call = self._connection.ask({"do": "seek", "sub": self.stream.key, "to": to})
            call.on_done.append(lambda: None if call.error else self._forget_position())
        yield from call.outcome(deadline, "the node's answer")

    def _forget_position(self) -> None:
        self.received.clear()
        if self._cursor:
            self._cursor.forget()


class Request(ops.Request):
    def __init__(self, connection: Connection, item: Json) -> None:
        self._connection, self._number, self.event = connection, item["request"], _event_of(item)

    def __del__(self) -> None:
        if self._number:
            with contextlib.suppress(Error):
                self._answer({"decline": True})

    def _answer(self, fields: Json, payload: bytes | None = None) -> None:
        number, self._number = self._number, 0
        if not number:
            raise Error("not_allowed", "the request is answered already")
        self._connection.tell({"do": "reply", "request": number, **fields}, payload)
        run(self._connection.drain(deadline_in(10)))  # only a large reply waits, until the node has read it

    def reply(self, payload: Payload) -> None:
        self._answer({}, Message(payload).payload)

    def fail(self, reason: str) -> None:
        self._answer({"fail": checked_text(reason)})


class Group(Topic, ops.Group):
    def __init__(self, peer: Peer, name: str) -> None:
        super().__init__(peer, f"boato/group/{name}")
        self._request = {"do": "group", "group": name}

    def join(self, timeout: float = 10) -> Steps[ops.Subscription]:
        return self._peer.stream({**self._request, "join": True}, deadline_in(timeout))

    def members(self, timeout: float = 10) -> Steps[list[str]]:
        items = yield from self._peer.ask({**self._request, "members": True}, deadline_in(timeout))
        return [item["id"] for item in items]


class KeyValue(ops.KeyValue):
    def __init__(self, peer: Peer, name: str) -> None:
        self._peer, self._name = peer, name

    def _ask(self, action: str, key: Data, value: Data, expect: int | None, timeout: float) -> Steps[Json]:
        request = {"do": "kv", "action": action, "topic": self._name, "expect": expect,
                   "key_b64": base64.b64encode(bytes_of(key)).decode(), "within_us": microseconds(timeout)}
        return self._peer.ask_with_payload(request, bytes_of(value), deadline_in(timeout))

    def get(self, key: Data, timeout: float = 10) -> Steps[Event | None]:
        try:
            return _event_of((yield from self._ask("get", key, b"", None, timeout)))
        except Error as error:
            if error.code != "no_such":
                raise
            return None

    def put(self, key: Data, value: Data, *, expect: int | None = None, timeout: float = 10) -> Steps[int]:
        return int((yield from self._ask("put", key, value, expect, timeout))["number"])

    def remove(self, key: Data, *, expect: int | None = None, timeout: float = 10) -> Steps[int]:
        return int((yield from self._ask("rm", key, b"", expect, timeout))["number"])

    def watch(self, timeout: float = 10) -> Steps[ops.Subscription]:
        return self._peer.subscribe(self._name, start="last", timeout=timeout)


class Peer(ops.Peer):
    def __init__(self, dial: Callable[[], socket.socket]) -> None:
        self._dial = dial
        self._connections: weakref.WeakSet[Connection] = weakref.WeakSet()
        self._is_closed = False
        self._publishing, self.leases = self._connect(), self._connect()
        # The publications whose receipt has not come, or whose failure the application has not seen.
        self.unconfirmed: set[Call] = set()

    def _connect(self) -> Connection:
        if self._is_closed:
            raise Error("closed", "the peer is closed")
        self._connections.add(connection := Connection(self._dial()))
        return connection

    def ask(self, request: Json, deadline: float) -> Steps[list[Json]]:
        items: list[Json] = []
        with contextlib.closing(self._connect()) as connection:
            last = yield from _answer(connection, request, deadline, items.append)
        return [*items, last] if last else items

    def ask_apart(self, request: Json, deadline: float) -> Steps[Json]:
        items = yield from self.ask(request, deadline)
        return items[-1] if items else {}

    def ask_with_payload(self, request: Json, payload: bytes, deadline: float) -> Steps[Json]:
        with contextlib.closing(self._connect()) as connection:
            call = connection.ask(request, payload)
            yield from connection.drain(deadline)
            item: Json = yield from call.outcome(deadline, "the node's answer")
        return item

    def _key_value(self, name: str) -> ops.KeyValue:
        return KeyValue(self, name)

    def identify(self, timeout: float) -> Steps[Peer]:
        status = yield from self.ask_apart({"do": "status"}, deadline_in(timeout))
        self.id, self.address = status["id"], next(iter(status["listen"]), "")
        return self

    def send(self, fields: Json, message: Message, deadline: float) -> Steps[ops.Publication]:
        connection = self._publishing
        with connection.lock:
            call = connection.ask({"do": "pub", **fields, **_fields_of(message)}, message.payload,
                                  lambda _: accepted.finish())
            accepted = Call(connection)
            self.unconfirmed.add(call)

            def on_done() -> None:
                # A refusal comes instead of the acceptance, and this call raises it.
                if not call.error or not accepted.done:
                    self.unconfirmed.discard(call)
                accepted.finish(error=call.error)
            call.on_done.append(on_done)
        yield from connection.drain(deadline)
        yield from accepted.outcome(deadline, "the node's acceptance")
        return Publication(self, call)

    def try_send(self, fields: bytes) -> ops.Publication | None:
        with self._publishing.lock:
            call = self._publishing.try_ask(fields) if len(self.unconfirmed) < UNCONFIRMED_MAX else None
            if call is None:
                return None
            self.unconfirmed.add(call)
            call.on_done.append(lambda: None if call is None or call.error else self.unconfirmed.discard(call))
        return Publication(self, call)

    def wait_joined(self, timeout: float | None = None) -> Steps[None]:
        deadline = deadline_in(timeout)
        while not (yield from self.ask_apart({"do": "status"}, deadline))["joined"]:
            if seconds_until(deadline) == 0:
                raise Timeout("timeout", "the node has not joined its overlay")
            yield None, deadline_in(0.1)

    def topic(self, name: str, *, timeout: float = 10, **contract: str | int) -> Steps[ops.Topic]:
        request = {"do": "topic", "topic": checked_text(name), "create": True, "contract": contract}
        if contract:
            yield from self.ask_apart(request, deadline_in(timeout))
        return Topic(self, name)

    def _subscribe(self, pattern: str, options: ops.Options, deadline: float) -> Steps[ops.Subscription]:
        fields = dict(options)
        mode = fields.pop("commit")
        return self.stream({"do": "sub", "pattern": pattern, **fields}, deadline, mode)

    def _group(self, name: str) -> ops.Group:
        return Group(self, name)

    def stream(self, request: Json, deadline: float, mode: object = "after") -> Steps[ops.Subscription]:
        subscription = Subscription(self._connect(), request, mode)
        yield from subscription.started(deadline)
        return subscription

    def _queue(self, name: str, options: ops.Options, deadline: float) -> Steps[ops.Queue]:
        action = {"action": "create", "options": options} if options else {"action": "info"}
        yield from self.ask_apart({"do": "queue", "queue": name, **action}, deadline)
        return Queue(self, name)

    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        replies: list[Json] = []
        request = {"do": "req", "topic": name, "within_us": microseconds(timeout), **_fields_of(message)}
        call, deadline = self.leases.ask(request, message.payload, replies.append), deadline_in(timeout + 10)
        yield from self.leases.drain(deadline)
        yield from call.outcome(deadline, "the node's answer")
        return _event_of(replies[0])

    def respond(self, pattern: str, group: str = "") -> Steps[ops.Source[ops.Request]]:
        connection = self._connect()
        responder: Source[ops.Request] = Source(
            connection, {"do": "respond", "pattern": checked_text(pattern), "group": group},
            lambda item: Request(connection, item) if item["t"] == "request" else None)
        yield from responder.started(deadline_in(10))
        return responder

    def close(self, timeout: float = 10) -> Steps[None]:
        deadline, was_closed, self._is_closed = deadline_in(timeout), self._is_closed, True
        if was_closed or self.leases.pid != Process.current:
            return
        try:
            for call in list(self.unconfirmed):
                yield from call.outcome(deadline, "a receipt")
        finally:
            for connection in list(self._connections):
                connection.close()
