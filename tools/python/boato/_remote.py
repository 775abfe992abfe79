# SPDX-License-Identifier: Apache-2.0
"""The operations of the local node, on its control socket.

The node reads a connection's requests in order, and stops while one of them waits. Publishing, leases and each
subscription therefore have their own connections, and so has each request that may take long.
"""
from __future__ import annotations

import base64
import weakref
from typing import Any

from . import _operations as ops
from . import _sender
from ._connection import Json, NodeFinder
from ._errors import Error, Timeout
from ._items import event_of, fields_of, member_of
from ._messages import Attributes, Data, Event, Member, Message, Payload, bytes_of, checked_text
from ._node import Node
from ._remote_queues import GET_GRACE_SECONDS, Prefetcher, take_one
from ._remote_streams import Responder, Source, Subscription
from ._steps import Call, Steps, at_once, deadline_in, microseconds, seconds_until


class Sender(_sender.Sender):
    def __init__(self, node: Node) -> None:
        super().__init__()
        self.node = node
        self._unconfirmed: set[Call] = set()

    def expect(self, call: Call) -> None:
        self._unconfirmed.add(call)
        call.on_done.append(lambda: self._unconfirmed.discard(call))

    def _await_transport(self, deadline: float) -> Steps[None]:
        yield from self.node.persist(lambda: at_once(self.node.shared("publishing")), deadline)

    def _await_receipts(self, deadline: float) -> Steps[None]:
        for call in self._unconfirmed.copy():
            yield call, deadline
            if not call.done:
                raise Timeout("timeout", "a receipt did not come in time")

    def publish(self, fields: Json, payload: bytes | None, deadline: float,
                staged: list[Message] | None = None) -> Steps[ops.Publication]:
        """Waits until the node has accepted the event."""
        def attempt() -> Steps[ops.Publication]:
            connection = self.node.shared("publishing")
            for message in staged or ():
                connection.tell({"do": "pub", "stage": True, **fields_of(message)}, message.payload)
            call = connection.ask({"do": "pub", **fields}, payload, lambda _: accepted.finish())
            accepted = Call(connection)
            self.expect(call)
            call.on_done.append(lambda: accepted.finish(error=call.error))  # a refusal comes instead
            yield from accepted.outcome(deadline, "the node's acceptance")
            return Publication(self, call)
        return self.node.persist(attempt, deadline, repeatable=False)


class Publication(ops.Publication):
    def __init__(self, sender: Sender, call: Call) -> None:
        self._sender, self._call = sender, call

    def track(self) -> None:
        if self._call.done:
            return self._note_failure()
        self._call.on_done.append(self._note_failure)

    def _note_failure(self) -> None:
        if self._call.error:
            self._sender.note_failure(self, self._call.error)

    def wait(self, timeout: float = 10) -> Steps[int]:
        try:
            receipt = yield from self._call.outcome(deadline_in(timeout), "the receipt")
        finally:
            self._sender.failures.pop(self, None)
        return int(receipt["number"])


class Batch(_sender.Batch):
    sender: Sender
    outlet: Topic

    def transmit(self) -> bool:
        try:
            connection = self.sender.node.shared("publishing")
        except Error as error:
            if self.sender.node.is_transient(error):
                return False
            self.fail(range(len(self.payloads)), error)
            return True
        call = connection.try_publish(self.outlet.name, self.payloads, self._on_outcome)
        if call:
            self._numbers: list[int | None] = [None] * len(self.payloads)
            self._call, self._missing, self.payloads = call, len(self.payloads), []
            call.on_done.append(self._on_done)
            self.sender.expect(call)
        return call is not None

    def _on_outcome(self, index: int, count: int, outcome: int | Error) -> None:
        if isinstance(outcome, Error):
            is_outage = self.sender.node.is_transient(outcome, repeatable=False)
            self.fail([index], Error("unknown", str(outcome)) if is_outage else outcome)
            outcome = 0
        self._numbers[index:index + count] = range(outcome, outcome + count) if outcome else [0] * count
        self._missing -= count
        if self._missing == 0:
            self._call.finish()

    def _on_done(self) -> None:
        if self._call.error:
            self.fail([index for index, number in enumerate(self._numbers) if number is None], self._call.error)

    def receipt(self, index: int, deadline: float) -> Steps[int]:
        if self._numbers[index] is None:
            yield self._call, deadline
        if self._numbers[index] is None and not self._call.done:
            raise Timeout("timeout", "the receipt did not come in time")
        return self._numbers[index] or 0


class Topic(ops.Topic):
    sender: Sender

    def __init__(self, peer: Peer, name: str) -> None:
        super().__init__(name, peer.sender)
        self._peer = peer

    def _send(self, message: Message, options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        return self.sender.publish({"topic": self.name, **options, **fields_of(message)}, message.payload, deadline)

    def _send_all(self, messages: list[Message], options: ops.Options, deadline: float) -> Steps[ops.Publication]:
        fields = {"topic": self.name, "staged": len(messages), "ttl_us": microseconds(messages[0].ttl), **options}
        return self.sender.publish(fields, None, deadline, messages)

    def _ask(self, request: Json, timeout: float) -> Steps[list[Json]]:
        return self._peer.query(request, deadline_in(timeout))

    def new_batch(self) -> Batch:
        return Batch(self.sender, self)

    def send_alone(self, payload: bytes) -> ops.Publication | None:
        batch, sent = self.new_batch(), _sender.BatchedPublication(self, payload)
        sent.join(batch)
        if not batch.transmit() or batch.payloads:
            self.sender.failures.pop((batch, 0), None)  # the caller tries again, and raises
            return None
        return sent

    def wait_subscribers(self, count: int = 1, timeout: float = 10) -> Steps[None]:
        if count > 0:
            yield from self._ask({"do": "topic", "topic": self.name, "wait_subs": count}, timeout)


class Queue(ops.Queue):
    def __init__(self, peer: Peer, name: str, prefetch: int, extend: bool) -> None:
        self._peer, self._name = peer, name
        self._take = {"do": "queue", "action": "take", "queue": name, "extend": extend}
        self._prefetcher = Prefetcher(peer.node, {**self._take, "at_once": prefetch}) if prefetch else None
        if self._prefetcher:
            peer.sources.add(self._prefetcher)

    def _put(self, message: Message, delay: float, once: str | None, deadline: float) -> Steps[ops.Publication]:
        fields = {"queue": self._name, "delay_us": microseconds(delay) or None, "once": once, **fields_of(message)}
        yield from self._peer.sender.flush(deadline)
        return (yield from self._peer.sender.publish(fields, message.payload, deadline))

    def get(self, timeout: float | None = None) -> Steps[ops.Lease]:
        return self._prefetcher.get(timeout) if self._prefetcher else take_one(self._peer.node, self._take, timeout)


class Group(Topic, ops.Group):
    def __init__(self, peer: Peer, name: str) -> None:
        super().__init__(peer, f"boato/group/{name}")
        self._request = {"do": "group", "group": name}

    def join(self, timeout: float = 10) -> Steps[ops.Subscription]:
        return self._peer.stream({**self._request, "join": True}, deadline_in(timeout))

    def describe_members(self, timeout: float = 10) -> Steps[list[Member]]:
        items = yield from self._peer.query({**self._request, "members": True}, deadline_in(timeout))
        return [member_of(item) for item in items]


class KeyValue(ops.KeyValue):
    def __init__(self, peer: Peer, name: str) -> None:
        self._peer, self._name = peer, name

    def _ask(self, action: str, key: Data, value: Data, expect: int | None, timeout: float) -> Steps[Json]:
        request = {"do": "kv", "action": action, "topic": self._name, "expect": expect,
                   "key_b64": base64.b64encode(bytes_of(key)).decode(), "within_us": microseconds(timeout)}
        return (yield from self._peer.ask(request, deadline_in(timeout), bytes_of(value), action == "get"))[-1]

    def get(self, key: Data, timeout: float = 10) -> Steps[Event | None]:
        try:
            return event_of((yield from self._ask("get", key, b"", None, timeout)))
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
    sender: Sender

    def __init__(self, node: Node) -> None:
        self.node, self.sender = node, Sender(node)
        self.sources: weakref.WeakSet[Source[Any]] = weakref.WeakSet()

    def identity(self) -> tuple[str, str]:
        return self.node.status["id"], next(iter(self.node.status["listen"]), "")

    def ask(self, request: Json, deadline: float, payload: bytes | None = None,
            repeatable: bool = False) -> Steps[list[Json]]:
        def attempt() -> Steps[list[Json]]:
            self.node.shared("publishing")  # its end shows that the node has restarted
            return self.node.ask(request, deadline, payload)
        return self.node.persist(attempt, deadline, repeatable)

    def query(self, request: Json, deadline: float) -> Steps[list[Json]]:
        """A request that does no harm if it takes effect twice."""
        return self.ask(request, deadline, repeatable=True)

    def declare(self, kind: str, name: str, request: Json, deadline: float) -> Steps[list[Json]]:
        items = yield from self.query(request, deadline)
        if "create" in request or "options" in request:
            self.node.declarations[kind, name] = request
        return items

    def _key_value(self, name: str) -> ops.KeyValue:
        return KeyValue(self, name)

    def wait_joined(self, timeout: float | None = None) -> Steps[None]:
        deadline = deadline_in(timeout)
        while not (yield from self.query({"do": "status"}, deadline))[-1]["joined"]:
            if seconds_until(deadline) == 0:
                raise Timeout("timeout", "the node has not joined its overlay")
            yield None, deadline_in(0.1)

    def _topic(self, name: str, contract: Json, deadline: float) -> Steps[ops.Topic]:
        if contract:
            count = contract.pop("partitions", None)
            request = {"do": "topic", "topic": name, "create": True, "contract": contract,
                       "partitions": int(count) if str(count).isdigit() else count}
            yield from self.declare("topic", name, request, deadline)
        return Topic(self, name)

    def _subscribe(self, pattern: str, options: ops.Options, deadline: float) -> Steps[ops.Subscription]:
        fields = dict(options)
        mode = fields.pop("commit")
        return self.stream({"do": "sub", "pattern": pattern, **fields}, deadline, mode)

    def _group(self, name: str) -> ops.Group:
        return Group(self, name)

    def stream(self, request: Json, deadline: float, mode: object = "after") -> Steps[ops.Subscription]:
        self.sources.add(subscription := Subscription(self.node, request, mode))
        yield from subscription.start(deadline)
        return subscription

    def _queue(self, name: str, options: ops.Options, prefetch: int, extend: bool, deadline: float) -> Steps[ops.Queue]:
        action = {"action": "create", "options": options} if options else {"action": "info"}
        yield from self.declare("queue", name, {"do": "queue", "queue": name, **action}, deadline)
        return Queue(self, name, prefetch, extend)

    def _replies(self, name: str, message: Message, count: int | None, timeout: float) -> Steps[list[Event]]:
        replies: list[Json] = []
        request = {"do": "req", "topic": name, "within_us": microseconds(timeout), "replies": count,
                   "all": count is None, **fields_of(message)}
        yield from self.sender.flush(deadline := deadline_in(timeout))
        try:
            yield from self.node.persist(lambda: self.node.shared("leases").answer(
                request, deadline_in(timeout + 10), message.payload, replies.append), deadline, repeatable=False)
        except Error:
            if not replies:
                raise
        return [event_of(reply) for reply in replies]

    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        return (yield from self._replies(name, message, 1, timeout))[0]

    def request_all(self, name: str, payload: Payload, *, replies: int | None = None,
                    attributes: Attributes | None = None, timeout: float = 2) -> Steps[list[Event]]:
        return self._replies(checked_text(name), Message(payload, attributes=attributes), replies, timeout)

    def respond(self, pattern: str, group: str = "") -> Steps[ops.Source[ops.Request]]:
        request = {"do": "respond", "pattern": checked_text(pattern), "group": group}
        self.sources.add(responder := Responder(self.node, request))
        yield from responder.start(deadline_in(10))
        return responder

    def _close(self, timeout: float) -> Steps[None]:
        deadline = deadline_in(timeout)
        try:
            yield from self.sender.close(deadline)
            for source in list(self.sources):
                if isinstance(source, Prefetcher):
                    yield from source.hand_back(max(deadline, deadline_in(GET_GRACE_SECONDS)))
        finally:
            for source in list(self.sources):
                source.close()
            self.node.close()


def connect(name: str | None, reconnect: bool, timeout: float) -> Steps[Peer]:
    finder = NodeFinder(name)
    node = Node(finder.dial, "unknown" if reconnect else "unreachable")
    node.status = yield from node.shared("publishing").answer({"do": "status"}, deadline_in(timeout))
    finder.is_unnamed = node.status["name"] == node.status["id"][:8]
    return Peer(node)
