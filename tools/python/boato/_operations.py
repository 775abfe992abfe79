# SPDX-License-Identifier: Apache-2.0
"""The operations of the API with their public signatures. All times are in seconds.

_embedded.py and _remote.py supply the abstract methods. _peer.py and aio.py turn the public ones into blocking
methods and coroutines.
"""
from __future__ import annotations

import datetime
from abc import ABC, abstractmethod
from collections import deque
from typing import Generic, Literal, Mapping, TypeVar, Union

from ._admin import Admin, Json
from ._errors import Error, MissedEvents, Timeout
from ._messages import Attributes, Data, Event, Gap, Item, Message, Payload, Status, checked_text
from ._steps import Channel, Steps, deadline_in, seconds_until

T = TypeVar("T")
Options = Mapping[str, object]
Position = Union[str, int, datetime.datetime, datetime.timedelta]
Pick = Literal["random", "nearest", "least-loaded"]
Receipt = Literal["accepted", "stored", "ordered", "all"]


def position_text(position: Position) -> str:
    if isinstance(position, datetime.datetime):
        return position.astimezone(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    if isinstance(position, datetime.timedelta):
        return f"{round(position.total_seconds() * 1000)}ms-ago"
    return str(position)


class Publication(ABC):
    @abstractmethod
    def wait(self, /, timeout: float = 10) -> Steps[int]:
        """Waits for the receipt. Returns the message's number in the total order, or 0."""


class Topic(ABC):
    @abstractmethod
    def _send(self, message: Message, options: Options, deadline: float) -> Steps[Publication]:
        pass

    @abstractmethod
    def try_send(self, payload: bytes) -> Publication | None:
        """The shortcut for a payload without options. None: nothing was sent, and send() must take over."""

    def send(self, /, payload: Payload, *, key: Data = b"", content_type: str = "",
             attributes: Attributes | None = None, ttl: float = 0, to: str | None = None, members: str | None = None,
             any: Pick | None = None, expect: int | None = None, receipt: Receipt | None = None,
             producer: str | None = None, sequence: int | None = None, timeout: float = 10) -> Steps[Publication]:
        """Publishes without waiting for the receipt.

        The event goes to all subscribers, unless `to` is a peer's id, `members` is a predicate on their attributes, or
        `any` picks one of them. With `expect`, a totally ordered topic takes it only if its newest number is that one.
        Such a topic drops it as a duplicate if `producer` has reached this `sequence` before. Its number is then 0.
        """
        options = {"to": to, "members": members, "any": any, "expect": expect, "receipt": receipt,
                   "producer": producer, "sequence": sequence}
        return self._send(Message(payload, key, content_type, attributes, ttl), options, deadline_in(timeout))

    def publish(self, /, payload: Payload, *, key: Data = b"", content_type: str = "",
                attributes: Attributes | None = None, ttl: float = 0, to: str | None = None, members: str | None = None,
                any: Pick | None = None, expect: int | None = None, receipt: Receipt | None = None,
                producer: str | None = None, sequence: int | None = None, timeout: float = 10) -> Steps[int]:
        """Like send(), but waits for the receipt. Returns the event's number in the total order, or 0."""
        sent = yield from self.send(payload, key=key, content_type=content_type, attributes=attributes, ttl=ttl, to=to,
                                    members=members, any=any, expect=expect, receipt=receipt, producer=producer,
                                    sequence=sequence, timeout=timeout)
        return (yield from sent.wait(timeout))

    @abstractmethod
    def wait_subscribers(self, /, count: int = 1, timeout: float = 10) -> Steps[None]:
        """Waits until the topic has so many subscribers."""


class Lease(ABC):
    """Dropping an unsettled lease gives the message back, which counts as a try."""

    def __init__(self, event: Event, tries: int) -> None:
        self.event, self.tries, self.is_settled = event, tries, False

    @abstractmethod
    def _act(self, action: str, seconds: float, deadline: float) -> Steps[None]:
        """`action` is "ack", "nack" or "extend"."""

    @abstractmethod
    def give_back(self, counts_as_try: bool) -> None:
        """Does not wait."""

    def _settle(self, action: str, seconds: float, timeout: float) -> Steps[None]:
        if self.is_settled:
            raise Error("closed", "the lease is closed")
        self.is_settled = action != "extend"
        try:
            yield from self._act(action, seconds, deadline_in(timeout))
        except Error:
            self.is_settled = False
            raise

    def ack(self, /, timeout: float = 10) -> Steps[None]:
        """The message is done. The error "fenced" means that the lease had expired."""
        return self._settle("ack", 0, timeout)

    def nack(self, /, delay: float = 0, timeout: float = 10) -> Steps[None]:
        """Gives the message back. It comes again after `delay`, unless this was its last try."""
        return self._settle("nack", delay, timeout)

    def extend(self, /, by: float, timeout: float = 10) -> Steps[None]:
        """The lease lasts at least so long from now."""
        return self._settle("extend", by, timeout)

    def leave(self, failed: bool) -> Steps[None]:
        """Ends a `with` block."""
        if not self.is_settled and not failed:
            yield from self.ack()
        elif not self.is_settled:
            self.is_settled = True
            self.give_back(counts_as_try=True)


class Queue(ABC):
    @abstractmethod
    def _put(self, message: Message, delay: float, once: str | None, deadline: float) -> Steps[Publication]:
        pass

    def put(self, /, payload: Payload, *, key: Data = b"", content_type: str = "", attributes: Attributes | None = None,
            ttl: float = 0, delay: float = 0, once: str | None = None, timeout: float = 10) -> Steps[int]:
        """Waits until the message is in the queue, and returns its number.

        No consumer gets it before `delay` has passed. For ten minutes, another put with the same `once` adds nothing.
        """
        message = Message(payload, key, content_type, attributes, ttl)
        sent = yield from self._put(message, delay, once, deadline_in(timeout))
        return (yield from sent.wait(timeout))

    @abstractmethod
    def get(self, /, timeout: float | None = None) -> Steps[Lease]:
        """Waits for a message. A call that times out or is cancelled takes none."""


class Request(ABC):
    """A request at its responder. Neither answer waits. Dropping it unanswered passes it to another responder."""

    event: Event

    @abstractmethod
    def reply(self, payload: Payload) -> None:
        """Sends the answer."""

    @abstractmethod
    def fail(self, reason: str) -> None:
        """The requester gets the error "not_allowed" with this reason."""


class Source(ABC, Generic[T]):
    """Items that arrive on a channel of their own."""

    def __init__(self) -> None:
        self.ahead: deque[T] = deque()

    @abstractmethod
    def channel(self) -> Channel:
        """Raises the error "closed" after close()."""

    @abstractmethod
    def _take(self) -> T | None:
        pass

    @abstractmethod
    def close(self) -> None:
        pass

    def item(self, /, timeout: float | None = None) -> Steps[T]:
        deadline, channel = deadline_in(timeout), self.channel()
        item = self.ahead.popleft() if self.ahead else self._take()
        while item is None:
            with channel.watching() as arrival:
                if (item := self._take()) is None:
                    if seconds_until(deadline) == 0:
                        raise Timeout("timeout", "no item came in time")
                    yield arrival, deadline
        return item


class Subscription(Source[Item]):
    def item(self, /, timeout: float | None = None) -> Steps[Item]:
        """Waits for the next event, gap or status."""
        return super().item(timeout)

    def try_get(self) -> Event | None:
        """The shortcut for an event that has arrived. None: get() must take over."""
        item = None if self.ahead else self._take()
        if item is None or isinstance(item, Event):
            return item
        self.ahead.append(item)
        return None

    def get(self, /, timeout: float | None = None) -> Steps[Event]:
        """Waits for the next event. Raises MissedEvents at a gap."""
        deadline = deadline_in(timeout)
        while not isinstance(item := (yield from self.item(seconds_until(deadline))), Event):
            if isinstance(item, Gap):
                count = item.missing or "an unknown number of"
                raise MissedEvents(item.reason, f"{count} events of {item.topic} will not come: {item.reason}")
            if item.state == "fenced":
                raise Error("fenced", f"another subscriber has taken over the cursor of {item.topic}")
        return item

    @abstractmethod
    def commit(self, /, timeout: float = 10) -> Steps[None]:
        """For a durable subscription or a group: all events so far are processed."""

    @abstractmethod
    def _seek(self, to: str, deadline: float) -> Steps[None]:
        pass

    def seek(self, /, to: Position, timeout: float = 10) -> Steps[None]:
        """Continues at a position, which is given as `start` is."""
        yield from self._seek(position_text(to), deadline_in(timeout))
        self.ahead.clear()


class Group(Topic):
    @abstractmethod
    def join(self, /, timeout: float = 10) -> Steps[Subscription]:
        """Makes the peer a member until the subscription closes. Its statuses tell who joins and leaves."""

    @abstractmethod
    def members(self, /, timeout: float = 10) -> Steps[list[str]]:
        """The ids of the members. The error "not_allowed" means that they are hidden."""


class KeyValue(ABC):
    @abstractmethod
    def get(self, /, key: Data, timeout: float = 10) -> Steps[Event | None]:
        """The key's newest event, whose `payload` is the value and whose `number` is the revision."""

    @abstractmethod
    def put(self, /, key: Data, value: Data, *, expect: int | None = None, timeout: float = 10) -> Steps[int]:
        """Returns the new revision. The error "expect_failed" means that the key's revision is not `expect`.

        An absent key has the revision 0.
        """

    @abstractmethod
    def remove(self, /, key: Data, *, expect: int | None = None, timeout: float = 10) -> Steps[int]:
        """Deletes the key. It is otherwise like put()."""

    @abstractmethod
    def watch(self, /, timeout: float = 10) -> Steps[Subscription]:
        """The newest event of each key, and then every change. See Event.deleted."""


class Peer(ABC):
    id: str
    address: str

    @abstractmethod
    def ask(self, request: Json, deadline: float) -> Steps[list[Json]]:
        """Sends a request of the control socket, and returns the items of its answer."""

    @property
    def admin(self) -> Admin:
        return Admin(self.ask)

    @abstractmethod
    def _group(self, name: str) -> Group:
        pass

    def group(self, /, name: str, *, create: bool = False, hidden: bool = False, timeout: float = 10,
              **contract: str | int) -> Steps[Group]:
        """Opens a named set of peers. With `create`, `hidden` or a contract, it creates a missing one."""
        request: Json = {"do": "topic", "topic": f"boato/group/{name}"}
        if create or hidden or contract:
            request = {"do": "group", "group": name, "create": True, "hidden": hidden, "contract": contract}
        yield from self.ask(request, deadline_in(timeout))
        return self._group(name)

    @abstractmethod
    def _key_value(self, name: str) -> KeyValue:
        pass

    def key_value(self, /, name: str, timeout: float = 10) -> Steps[KeyValue]:
        """Opens a compacted topic as a map. It creates a missing one on disk."""
        yield from self.ask({"do": "kv", "action": "open", "topic": checked_text(name)}, deadline_in(timeout))
        return self._key_value(name)

    @abstractmethod
    def wait_joined(self, /, timeout: float | None = None) -> Steps[None]:
        """Waits until the peer has joined the overlay."""

    @abstractmethod
    def topic(self, /, name: str, *, timeout: float = 10, **contract: str | int) -> Steps[Topic]:
        """With a contract, such as order="total", durability="disk" or retain_for="7d", it declares the topic."""

    @abstractmethod
    def _subscribe(self, pattern: str, options: Options, deadline: float) -> Steps[Subscription]:
        pass

    def subscribe(self, /, pattern: str, *, where: str | None = None, start: Position = "now",
                  durable: str | None = None, group: str | None = None, commit: Literal["after", "manual"] = "after",
                  timeout: float = 10) -> Steps[Subscription]:
        """For a name without wildcards, no event that is published after the call is missed.

        `start` is "now", "beginning", "last", "last:10", a number, a datetime, or a timedelta before now. The call
        raises if the topic has no such history, or cannot keep the cursor `durable`. With commit="after", an event
        counts as processed when the next one is asked for.
        """
        deadline = deadline_in(timeout)
        options = {"where": where, "from": position_text(start), "durable": durable, "group": group, "commit": commit}
        subscription = yield from self._subscribe(checked_text(pattern), options, deadline)
        reads_the_past = durable or (start != "now" and not group)
        if not reads_the_past and ("+" in pattern or "#" in pattern):
            return subscription
        try:
            first = yield from subscription.item(seconds_until(deadline))
            if reads_the_past and isinstance(first, Status) and first.state == "topic_refused":
                raise Error("not_allowed", first.detail)
        except BaseException as error:
            subscription.close()
            if isinstance(error, Timeout):
                raise Timeout("timeout", "the subscription was not ready in time") from None
            raise
        subscription.ahead.append(first)
        return subscription

    @abstractmethod
    def _queue(self, name: str, options: Options, deadline: float) -> Steps[Queue]:
        pass

    def queue(self, /, name: str, *, create: bool = False, timeout: float = 10, **options: str | int) -> Steps[Queue]:
        """With `create` or options, it creates a missing queue.

        The options are those of `boato queue create`, such as durability="disk", lease="30s", tries=5 or bind="logs/#".
        """
        return self._queue(checked_text(name), {**({"replicas": 3} if create else {}), **options}, deadline_in(timeout))

    @abstractmethod
    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        pass

    def request(self, /, name: str, payload: Payload, *, attributes: Attributes | None = None,
                timeout: float = 2) -> Steps[Event]:
        """Asks one responder, and returns its reply."""
        return self._request(checked_text(name), Message(payload, attributes=attributes), timeout)

    @abstractmethod
    def respond(self, /, pattern: str, group: str = "") -> Steps[Source[Request]]:
        """Receives the requests that match the pattern. Responders with the same group share them."""

    @abstractmethod
    def close(self, /, timeout: float = 10) -> Steps[None]:
        """Raises Timeout if other peers have not acknowledged all events."""
