# SPDX-License-Identifier: Apache-2.0
"""Subscriptions and responders on the control socket. Each has a connection of its own, and resumes after an outage."""
from __future__ import annotations

import contextlib
import functools
import logging
import os
import select
from abc import abstractmethod
from collections import deque
from typing import Callable, Sequence, Sized, TypeVar

from . import _operations as ops
from ._connection import Connection, Json
from ._cursor import Cursor
from ._errors import Error, Timeout, error_of
from ._items import event_of, gap_of
from ._messages import Event, Gap, Item, Message, Payload, Status, checked_text
from ._node import PROBE_SECONDS, RETRY_SECONDS, Node
from ._owner import report, run, start, step
from ._steps import Call, Process, Steps, at_once, deadline_in, when_dropped

T = TypeVar("T")
BUFFERED_ITEMS_MAX = 1000


class Readiness:
    """A descriptor that is readable with the connection, and after a read for another call has brought items."""

    def __init__(self, arrived: Sized, connection: Connection) -> None:
        self._arrived, self.poller = arrived, select.epoll()
        self._rings, self._bell = ends = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
        for end in ends:
            when_dropped(self, functools.partial(os.close, end))
        self._has_rung = False
        self.poller.register(self._rings, select.EPOLLIN)
        self.watch(connection)

    def watch(self, connection: Connection) -> None:
        self.poller.register(connection.fileno(), select.EPOLLIN)
        connection.after_read = self._ring

    def _ring(self) -> None:
        if self._arrived and not self._has_rung:
            self._has_rung = True
            os.write(self._bell, b"!")

    def silence(self) -> None:
        if self._has_rung:
            self._has_rung = False
            os.read(self._rings, 1)


class Source(ops.Source[T]):
    """An endless request."""

    connection: Connection
    stream: Call

    def __init__(self, node: Node, request: Json) -> None:
        super().__init__()
        self.node, self.request = node, request
        self._is_opening = self._has_connection = False
        self._readable: Readiness | None = None

    @abstractmethod
    def _listen(self, connection: Connection) -> Callable[[Json], None]:
        """Returns what reads the items of a new connection. That must not keep this object alive."""

    def _request_for(self, connection: Connection, resumes: bool) -> Steps[Json]:
        return at_once(self.request)

    def _open(self, resumes: bool) -> Steps[Call]:
        """The result finishes when the node has accepted the request."""
        connection = self.node.connect()
        connection.greet()
        request = yield from self._request_for(connection, resumes)
        if self.is_closed:
            raise Error("closed", "the subscription is closed")
        listener, accepted = self._listen(connection), Call(connection)

        def on_item(item: Json) -> None:
            listener(item)
            accepted.finish()
        stream = connection.ask(request, on_item=on_item)
        stream.on_done.append(lambda: accepted.finish(error=stream.error))
        # An endless request must not keep the connection being read: the node's buffer is the backpressure.
        connection.endless.add(stream)
        if self._readable:
            self._readable.poller.unregister(self.connection.fileno())
            self._readable.watch(connection)
        if self._has_connection:
            self.connection.close()
        self.connection, self.stream, self._has_connection = connection, stream, True
        return accepted

    def start(self, deadline: float) -> Steps[None]:
        def attempt() -> Steps[None]:
            accepted = yield from self._open(resumes=False)
            while not accepted.done and not self.arrived:
                with self.connection.watching() as arrival:
                    yield from arrival.outcome(deadline, "the node's answer")
            accepted.finish()
            yield from accepted.outcome()
        try:
            yield from self.node.persist(attempt, deadline)
        except BaseException:
            self.close()
            raise

    def channel(self) -> Connection:
        if self.is_closed or self.node.is_closed:
            raise Error("closed", "the subscription is closed")
        return self.connection

    def fileno(self) -> int:
        """It stays the same when the connection is replaced."""
        if not self._readable:
            self._readable = Readiness(self.arrived, self.channel())
        return self._readable.poller.fileno()

    def _fill(self) -> None:
        self.channel().pump()
        if self._readable:
            self._readable.silence()
        if not self.arrived and self.stream.done:
            error = self.stream.error or Error("closed", "the subscription has ended")
            raise error_of(error.code, str(error))

    def _recover(self, error: Error, deadline: float) -> Steps[None]:
        def attempt() -> Steps[None]:
            if self.stream.done and not self._is_opening:
                self._is_opening = True
                try:
                    (yield from self._open(resumes=True)).finish()
                finally:
                    self._is_opening = False
        if not self.node.is_transient(error):
            raise error
        yield None, deadline_in(RETRY_SECONDS / 2)  # also keeps a caller of fileno() from spinning
        try:
            yield from self.node.persist(attempt, 0)
        except Error as failure:
            if not self.node.is_transient(failure):
                raise
        if self.stream.done and deadline_in(0) >= deadline:
            raise Timeout("timeout", "no item came in time, because the node is away")

    def close(self) -> None:
        self.is_closed = True
        if self._has_connection and self.pid == Process.current:
            self.connection.close()
            self.arrived.clear()


class Intake:
    """Reads the items of a subscription, and remembers where it is."""

    def __init__(self, arrived: deque[Item]) -> None:
        self._arrived = arrived
        self.number: int | None = None  # of the last event
        self.gap: Gap | None = None  # precedes the first item of the next connection
        self.is_fenced = False

    def _add(self, items: Sequence[Item]) -> None:
        if self.gap:
            self._arrived.append(self.gap)
            self.gap = None
        self._arrived.extend(items)

    def on_events(self, events: list[Event]) -> None:
        self.number = events[-1].number
        self._add(events)

    def on_item(self, item: Json) -> None:
        if item["t"] == "event":
            self.on_events([event_of(item)])
        elif item["t"] == "gap":
            self._add([gap_of(item)])
        elif item["t"] == "status":
            self.is_fenced = self.is_fenced or item["state"] == "fenced"
            self._add([Status(item["topic"], item["state"], item.get("detail", ""))])


class Subscription(Source[Item], ops.Subscription):
    def __init__(self, node: Node, request: Json, mode: object = "after") -> None:
        if mode not in ("after", "manual"):
            raise Error("bad_config", f"'{mode}' is not a valid value for commit")
        super().__init__(node, request)
        self._intake, self._is_paused, self.is_durable = Intake(self.arrived), False, bool(request.get("durable"))
        if request["do"] == "sub" and (request["group"] or self.is_durable):
            self.cursor = Cursor(mode == "after")

    def _listen(self, connection: Connection) -> Callable[[Json], None]:
        self._is_paused, connection.on_events = False, self._intake.on_events
        if self.cursor:
            self.cursor.forget()  # the uncommitted events come again
        return self._intake.on_item

    def _request_for(self, connection: Connection, resumes: bool) -> Steps[Json]:
        if self._intake.is_fenced:
            raise Error("fenced", "another subscriber has taken over the cursor")
        if not resumes or self.cursor:
            return self.request
        if self.request["do"] == "group":
            self._intake.gap = Gap(f"boato/group/{self.request['group']}", "lost", 0)
            return self.request
        start = yield from self._resume_position(connection)
        self._intake.gap = None if start else Gap(self.request["pattern"], "lost", 0)
        return {**self.request, "from": start or ("last" if self.request["from"] == "last" else "now")}

    def _resume_position(self, connection: Connection) -> Steps[str | None]:
        """None: it may have missed events. Only one log on disk keeps its numbers through every restart."""
        try:
            info = yield from connection.answer({"do": "topic", "topic": self.request["pattern"]},
                                                deadline_in(PROBE_SECONDS))
        except Error as error:
            if error.code != "no_such":
                raise
            return None
        start, number = str(self.request["from"]), self._intake.number
        if info["contract"]["durability"] != "disk":
            return None
        if number is None:
            return start if start == "beginning" or start.isdigit() else None
        return str(number + 1) if number and "partitions" not in info else None

    def _fill(self) -> None:
        if self._is_paused and not self.stream.done:
            self._pause(False)
        super()._fill()

    def _pause(self, on: bool) -> None:
        self._is_paused = on
        self.connection.tell({"do": "pause", "sub": self.stream.key, "on": on})

    def _commits(self, cursor: Cursor, wait: bool) -> list[Json]:
        count, positions = cursor.take(wait)
        request = {"do": "commit", "sub": self.stream.key, "wait": wait}
        if not self.is_durable:
            return [{**request, "events": count}]
        return [{**request, "upto": ids, "topic": topic if self.connection.is_current else None}
                for topic, ids in positions.items()]

    def _tell_processed(self, cursor: Cursor) -> None:
        for request in self._commits(cursor, wait=False):
            self.connection.tell(request)

    def _save_processed(self, deadline: float) -> Steps[None]:
        if not self.cursor:
            raise Error("not_allowed", "only a durable subscription or a group commits")
        connection = self.channel()
        try:
            # The answers follow the items that the node has sent, so waiting for them reads those ahead.
            if len(self.arrived) > BUFFERED_ITEMS_MAX and not self._is_paused:
                self._pause(True)
            calls = [connection.ask(request) for request in self._commits(self.cursor, wait=True)]
            for call in calls:
                yield from call.outcome(deadline, "the node's answer")
        except Error:
            if not self.stream.error or self.stream.error.code != "unknown":
                raise
            self.arrived.clear()
            raise Error("unknown", "the node has stopped, so the uncommitted events come again") from None

    def _seek(self, to: str, deadline: float) -> Steps[None]:
        self.channel().pump()
        while self.stream.error:
            yield from self._recover(self.stream.error, deadline)
        call = self.connection.ask({"do": "seek", "sub": self.stream.key, "to": to})
        call.on_done.append(lambda: None if call.error else self._start_at(to))
        yield from call.outcome(deadline, "the node's answer")

    def _start_at(self, position: str) -> None:
        self.arrived.clear()
        self.request["from"], self._intake.number, self._intake.gap = position, None, None
        if self.cursor:
            self.cursor.forget()

    def close(self) -> None:
        self.report_processed()
        super().close()


class Request(ops.Request):
    def __init__(self, connection: Connection, item: Json) -> None:
        self._connection, self._number, self.event = connection, item["request"], event_of(item)

    def __del__(self) -> None:
        if self._number and self._connection.pid == Process.current:
            start(step(self._decline))

    def _decline(self) -> None:
        with contextlib.suppress(Error):
            self._connection.tell({"do": "reply", "request": self._number, "decline": True})

    def _answer(self, fields: Json, payload: bytes | None = None) -> Steps[None]:
        number, self._number = self._number, 0
        if not number:
            raise Error("not_allowed", "the request is answered already")
        try:
            self._connection.tell({"do": "reply", "request": number, **fields}, payload)
        except Error:
            if not self._connection.failure or self._connection.failure.code != "unknown":
                raise
            report(logging.WARNING, "a reply was not sent, because the node has stopped")
        yield from self._connection.drain(deadline_in(10))  # only a large reply waits, until the node has read it

    def reply(self, payload: Payload) -> None:
        run(self._answer({}, Message(payload).payload))

    def fail(self, reason: str) -> None:
        run(self._answer({"fail": checked_text(reason)}))


class Responder(Source[ops.Request]):
    def _listen(self, connection: Connection) -> Callable[[Json], None]:
        arrived = self.arrived
        return lambda item: arrived.append(Request(connection, item)) if item["t"] == "request" else None
