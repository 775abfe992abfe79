# SPDX-License-Identifier: Apache-2.0
"""The operations of the API with their public signatures. All times are in seconds.

_embedded.py and _remote.py supply the abstract methods. _peer.py and aio.py turn the public ones into blocking
methods and coroutines.
"""
from __future__ import annotations

import contextlib
import datetime
import itertools
import logging
from abc import ABC, abstractmethod
from collections import deque
from typing import Any, Generic, Iterable, Iterator, Literal, Mapping, TypeVar, Union

from ._admin import Admin, Json, Setting, with_units
from ._cursor import Cursor, current_worker
from ._errors import Error, MissedEvents, Timeout, error_of, log
from ._items import event_of, gap_of
from ._messages import Attributes, Bounds, Data, Event, Gap, Item, Member, Message, Page, Payload, Status, checked_text
from ._owner import report, start, step
from ._sender import SHORT_BYTES_MAX, Outlet, Sender
from ._sender import Publication as Publication
from ._steps import Channel, Process, Steps, Taken, deadline_in, microseconds, require_own, seconds_until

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


def _receipt_of(sending: Steps[Publication], timeout: float) -> Steps[int]:
    sent = yield from sending
    return (yield from sent.wait(timeout))


class Topic(Outlet):
    def __init__(self, name: str, sender: Sender) -> None:
        self.name, self.sender = name, sender

    @abstractmethod
    def _send(self, message: Message, options: Options, deadline: float) -> Steps[Publication]:
        pass

    @abstractmethod
    def _send_all(self, messages: list[Message], options: Options, deadline: float) -> Steps[Publication]:
        pass

    @abstractmethod
    def _ask(self, request: Json, timeout: float) -> Steps[list[Json]]:
        """A request of the control socket that changes nothing."""

    def _accepted(self, message: Message, options: Options, deadline: float) -> Steps[Publication]:
        yield from self.sender.flush(deadline)
        sent = yield from self._send(message, options, deadline)
        self.accepted_bytes = min(max(self.accepted_bytes, 2 * len(message.payload)), SHORT_BYTES_MAX)
        return sent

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
        self.sender.end_burst()
        return self._tracked(Message(payload, key, content_type, attributes, ttl), options, deadline_in(timeout))

    def _tracked(self, message: Message, options: Options, deadline: float) -> Steps[Publication]:
        self.sender.flush_at_exit()
        sent = yield from self._accepted(message, options, deadline)
        sent.track()
        return sent

    def send_plain(self, payload: bytes) -> Steps[Publication]:
        """send() without options, if the sender has declined the offer."""
        self.sender.end_burst()
        return self._send_plain(payload, deadline_in(10))

    def _send_plain(self, payload: bytes, deadline: float) -> Steps[Publication]:
        self.sender.flush_at_exit()
        yield from self.sender.flush(deadline)
        sent = len(payload) <= self.accepted_bytes and self.send_alone(payload)
        return sent or (yield from self._tracked(Message(payload), {}, deadline))

    def publish(self, /, payload: Payload, *, key: Data = b"", content_type: str = "",
                attributes: Attributes | None = None, ttl: float = 0, to: str | None = None, members: str | None = None,
                any: Pick | None = None, expect: int | None = None, receipt: Receipt | None = None,
                producer: str | None = None, sequence: int | None = None, timeout: float = 10) -> Steps[int]:
        """Like send(), but waits for the receipt. Returns the event's number in the total order, or 0."""
        options = {"to": to, "members": members, "any": any, "expect": expect, "receipt": receipt,
                   "producer": producer, "sequence": sequence}
        message = Message(payload, key, content_type, attributes, ttl)
        self.sender.end_burst()
        return _receipt_of(self._accepted(message, options, deadline_in(timeout)), timeout)

    def publish_all(self, /, events: Iterable[Payload | Message], *, receipt: Receipt | None = None,
                    producer: str | None = None, sequence: int | None = None, timeout: float = 10) -> Steps[int]:
        """Publishes up to 65,536 events in a total order. They get adjacent numbers, or none does.

        It waits for the receipt, and returns the number of the last event.
        """
        if isinstance(events, (str, bytes, dict)):
            raise TypeError("publish_all takes a list of events, not one payload")
        messages = [event if isinstance(event, Message) else Message(event) for event in events]
        if len({message.ttl for message in messages}) != 1:
            raise Error("not_allowed", "publish_all takes 1 to 65536 events with the same time to live")
        options, deadline = {"receipt": receipt, "producer": producer, "sequence": sequence}, deadline_in(timeout)
        self.sender.end_burst()
        return _receipt_of(self._all_accepted(messages, options, deadline), timeout)

    def _all_accepted(self, messages: list[Message], options: Options, deadline: float) -> Steps[Publication]:
        yield from self.sender.flush(deadline)
        return (yield from self._send_all(messages, options, deadline))

    def read(self, /, first: int = 1, bytes_max: int = 1 << 20, timeout: float = 10) -> Steps[Page]:
        """Reads a total order from a number on, until the payloads reach `bytes_max`. It waits for no new event."""
        request = {"do": "read", "topic": self.name, "first": first, "bytes": bytes_max}
        *items, page = yield from self._ask({**request, "within_us": microseconds(timeout)}, timeout)
        return Page([event_of(item) for item in items if item["t"] == "event"],
                    [gap_of(item) for item in items if item["t"] == "gap"], page["next"], page["end"])

    def bounds(self, /, time: datetime.datetime | None = None, timeout: float = 10) -> Steps[Bounds]:
        """Which numbers a total order has. With `time`, `at_time` is the first that was committed then or later."""
        request = {"do": "bounds", "topic": self.name, "within_us": microseconds(timeout),
                   "time_us": max(round(time.timestamp() * 1e6), 0) if time else None}
        item, = yield from self._ask(request, timeout)
        return Bounds(item["first"], item["last"], item["checkpoint"], item["at_time"])

    @abstractmethod
    def wait_subscribers(self, /, count: int = 1, timeout: float = 10) -> Steps[None]:
        """Waits until the topic has so many subscribers."""


class Lease(Taken):
    """Dropping an unsettled lease gives the message back, which counts as a try."""

    def __init__(self, event: Event, tries: int) -> None:
        self.event, self.tries, self.is_settled = event, tries, False

    @abstractmethod
    def _act(self, action: str, seconds: float, deadline: float) -> Steps[None]:
        """`action` is "ack", "nack" or "extend"."""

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
            try:
                yield from self.ack()
            except Error as error:
                if error.code != "unknown":
                    raise
                self.is_settled = True
                report(logging.WARNING, str(error))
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
        return _receipt_of(self._put(message, delay, once, deadline_in(timeout)), timeout)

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
    """Items that arrive on a channel of their own. The owner thread fills `arrived`, and the application takes from it.

    Python 3.11 and later run signal handlers only after a call of a C function, at the start of a Python function, and
    at the end of a loop's body. None of these may lie between taking an item and returning it to the application.
    """

    pid, is_closed = 0, False

    def __init__(self) -> None:
        self.arrived: deque[T] = deque()
        # A for statement pops from it without a call.
        self._taking: Iterator[T] = itertools.starmap(self.arrived.popleft, itertools.repeat(()))
        self.pid = Process.current

    def __del__(self, process: type[Process] = Process) -> None:
        if self.pid == process.current and not self.is_closed:
            start(self.closing())

    @abstractmethod
    def channel(self) -> Channel:
        """Raises the error "closed" after close()."""

    def fileno(self) -> int:
        return self.channel().fileno()

    @abstractmethod
    def _fill(self) -> None:
        """Adds to `arrived` without waiting. Raises if no item has come and none will."""

    def _recover(self, error: Error, deadline: float) -> Steps[None]:
        """Runs after _fill() has raised."""
        raise error

    @abstractmethod
    def close(self) -> None:
        pass

    def closing(self) -> Steps[None]:
        return step(self.close)

    def leave(self, failed: bool) -> Steps[None]:
        """Ends a `with` block."""
        return self.closing()

    def await_item(self, deadline: float) -> Steps[None]:
        """It takes nothing, so it can be interrupted at no cost."""
        require_own(self.pid)
        while not self.arrived:
            with self.channel().watching() as arrival:
                try:
                    self._fill()
                except Error as error:
                    yield from self._recover(error, deadline)
                    continue
                if self.arrived:
                    return
                if seconds_until(deadline) == 0:
                    raise Timeout("timeout", "no item came in time")
                yield arrival, deadline

    def take(self) -> T | None:
        """Any thread. None: await_item() must run."""
        require_own(self.pid)
        try:
            for item in self._taking:
                return item
        except IndexError:
            pass
        return None


def _raise_for(item: Gap | Status) -> None:
    if isinstance(item, Gap):
        count = item.missing or "an unknown number of"
        raise MissedEvents(item.reason, f"{count} events of {item.topic} will not come: {item.reason}")
    if item.state == "fenced":
        raise Error("fenced", f"another subscriber has taken over the cursor of {item.topic}")
    if item.state == "topic_refused":
        log.warning("%s: %s", item.topic, item.detail)


class Subscription(Source[Item]):
    cursor: Cursor | None = None
    is_durable = False

    @abstractmethod
    def _tell_processed(self, cursor: Cursor) -> None:
        """Commits without waiting."""

    @abstractmethod
    def _save_processed(self, deadline: float) -> Steps[None]:
        """Commits, and waits for the replicas."""

    def report_processed(self) -> None:
        if (cursor := self.cursor) and self.pid == Process.current and cursor.replay() and cursor.commits_itself:
            with contextlib.suppress(Error):
                self._tell_processed(cursor)

    def await_item(self, deadline: float) -> Steps[None]:
        self.report_processed()
        yield from super().await_item(deadline)

    def take(self) -> Item | None:
        if self.pid != Process.current:
            require_own(self.pid)
        if cursor := self.cursor:
            cursor.finish()
            if self.arrived and cursor.is_report_due():
                start(step(self.report_processed))
            worker = current_worker()
        try:
            for item in self._taking:
                if cursor:
                    cursor.journal += (item,)  # append() would be a call
                    cursor.worker = worker
                return item
        except IndexError:
            pass
        return None

    def take_event(self) -> Event | None:
        """Like take(), but it passes over statuses, and raises MissedEvents at a gap."""
        while True:
            item: Any = self.take()
            if item is None or item.__class__ is Event:
                return item  # type: ignore[no-any-return]
            try:
                _raise_for(item)
            except Error:
                raise
            except BaseException:
                self.arrived.appendleft(item)
                raise

    def leave(self, failed: bool) -> Steps[None]:
        if not (self.cursor and self.cursor.commits_itself and self.is_durable and self.pid == Process.current):
            return self.closing()
        if not failed:
            self.cursor.finish_own()
        return self._commit_and_close(deadline_in(1 if failed else 10))

    def _commit_and_close(self, deadline: float) -> Steps[None]:
        try:
            yield from self._save_processed(deadline)
        except Error as error:
            if error.code != "closed":
                report(logging.WARNING, f"the last events may come again: {error}")
        finally:
            self.close()

    def commit(self, /, timeout: float = 10) -> Steps[None]:
        """For a durable subscription or a group: all events so far are processed."""
        require_own(self.pid)
        if self.cursor:
            self.cursor.finish()
        return self._save_processed(deadline_in(timeout))

    @abstractmethod
    def _seek(self, to: str, deadline: float) -> Steps[None]:
        pass

    def seek(self, /, to: Position, timeout: float = 10) -> Steps[None]:
        """Continues at a position, which is given as `start` is."""
        return self._seek(position_text(to), deadline_in(timeout))


class Group(Topic):
    @abstractmethod
    def join(self, /, timeout: float = 10) -> Steps[Subscription]:
        """Makes the peer a member until the subscription closes. Its statuses tell who joins and leaves."""

    def members(self, /, timeout: float = 10) -> Steps[list[str]]:
        """The ids of the members. The error "not_allowed" means that they are hidden."""
        return [member.id for member in (yield from self.describe_members(timeout))]

    @abstractmethod
    def describe_members(self, /, timeout: float = 10) -> Steps[list[Member]]:
        """Like members(), with the name and the attributes of each."""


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
    sender: Sender
    _is_closing = _has_closed = False
    _closers = 0  # the calls of close() that are waiting
    _close_failure: Error | None = None  # until a caller has seen it

    @abstractmethod
    def identity(self) -> tuple[str, str]:
        """The id and the address."""

    def declare(self, kind: str, name: str, request: Json, deadline: float) -> Steps[list[Json]]:
        """A request that creates or opens something, and may be repeated."""
        return self.ask(request, deadline)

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
              **contract: Setting) -> Steps[Group]:
        """Opens a named set of peers. With `create`, `hidden` or a contract, it creates a missing one."""
        request: Json = {"do": "topic", "topic": f"boato/group/{name}"}
        if create or hidden or contract:
            request = {"do": "group", "group": name, "create": True, "hidden": hidden, "contract": with_units(contract)}
        yield from self.declare("group", name, request, deadline_in(timeout))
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
    def _topic(self, name: str, contract: Json, deadline: float) -> Steps[Topic]:
        pass

    def topic(self, /, name: str, *, timeout: float = 10, **contract: Setting) -> Steps[Topic]:
        """With a contract, such as order="total", durability="disk", retain_for="7d" or partitions=4, it declares it.

        The name of a partitioned topic stands for all its partitions. An event's key chooses one.
        With signed=False, events carry no signature, and a member that forwards them could forge.
        """
        return self._topic(checked_text(name), with_units(contract), deadline_in(timeout))

    @abstractmethod
    def _subscribe(self, pattern: str, options: Options, deadline: float) -> Steps[Subscription]:
        pass

    def subscribe(self, /, pattern: str, *, where: str | None = None, start: Position = "now",
                  durable: str | None = None, group: str | None = None, commit: Literal["after", "manual"] = "after",
                  timeout: float = 10) -> Steps[Subscription]:
        """For a name without wildcards, no event that is published after the call is missed.

        `start` is "now", "beginning", "last", "last:10", a number, a datetime, or a timedelta before now. The call
        raises if the topic has no such history, or cannot keep the cursor `durable`. With commit="after", an event
        counts as processed when the next one is asked for. The clean end of a `with` block also commits the last
        event of a durable subscription.
        """
        deadline = deadline_in(timeout)
        options = {"where": where, "from": position_text(start), "durable": durable, "group": group, "commit": commit}
        subscription = yield from self._subscribe(checked_text(pattern), options, deadline)
        reads_the_past = durable or (start != "now" and not group)
        if not reads_the_past and ("+" in pattern or "#" in pattern):
            return subscription
        try:
            yield from subscription.await_item(deadline)
            first = subscription.arrived[0]
            if reads_the_past and isinstance(first, Status) and first.state == "topic_refused":
                raise Error("not_allowed", first.detail)
        except BaseException as error:
            subscription.close()
            if isinstance(error, Timeout):
                raise Timeout("timeout", "the subscription was not ready in time") from None
            raise
        return subscription

    @abstractmethod
    def _queue(self, name: str, options: Options, prefetch: int, extend: bool, deadline: float) -> Steps[Queue]:
        pass

    def queue(self, /, name: str, *, create: bool = False, prefetch: int = 0, extend: bool = True, timeout: float = 10,
              **options: Setting) -> Steps[Queue]:
        """With `create` or options, it creates a missing queue.

        The options are those of `boato queue create`, such as durable=True, lease=60, bytes="1MiB" or bind="logs/#".
        With `prefetch`, messages are fetched ahead from the first get() on, until so many are unsettled. A lease is
        extended until it is settled or dropped, unless `extend` is false.
        """
        declared = {**({"replicas": 3} if create else {}), **with_units(options)}
        return self._queue(checked_text(name), declared, prefetch, extend, deadline_in(timeout))

    @abstractmethod
    def _request(self, name: str, message: Message, timeout: float) -> Steps[Event]:
        pass

    def request(self, /, name: str, payload: Payload, *, attributes: Attributes | None = None,
                timeout: float = 2) -> Steps[Event]:
        """Asks one responder, and returns its reply."""
        return self._request(checked_text(name), Message(payload, attributes=attributes), timeout)

    @abstractmethod
    def request_all(self, /, name: str, payload: Payload, *, replies: int | None = None,
                    attributes: Attributes | None = None, timeout: float = 2) -> Steps[list[Event]]:
        """Asks all responders, and waits for all replies or so many. If only some come in time, it returns those."""

    @abstractmethod
    def respond(self, /, pattern: str, group: str = "") -> Steps[Source[Request]]:
        """Receives the requests that match the pattern. Responders with the same group share them."""

    @abstractmethod
    def _close(self, timeout: float) -> Steps[None]:
        pass

    def _close_to_the_end(self, timeout: float) -> Steps[None]:
        try:
            yield from self._close(timeout)
        except Error as error:
            self._close_failure = error_of(error.code, str(error))
        finally:
            self._has_closed = True
        if not self._closers:
            self._raise_close_failure()  # start() logs it

    def _raise_close_failure(self) -> None:
        if self._close_failure:
            code, detail, self._close_failure = self._close_failure.code, str(self._close_failure), None
            raise error_of(code, detail)

    def close(self, /, timeout: float = 10) -> Steps[None]:
        """Raises Timeout if other peers have not acknowledged all events. If it is interrupted, the closing goes on."""
        if self.sender.pid != Process.current:
            return
        if not self._is_closing:
            self._is_closing = True
            start(self._close_to_the_end(timeout))
        self._closers += 1
        try:
            while not self._has_closed:
                yield None, deadline_in(0.001)
        finally:
            self._closers -= 1
        self._raise_close_failure()
