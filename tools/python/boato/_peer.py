# SPDX-License-Identifier: Apache-2.0
"""The blocking API. All times are in seconds."""
from __future__ import annotations

import ctypes
import math
import os
import time
from typing import Any, Callable, Iterator, Literal, Mapping, Sequence, TypeVar

from ._library import Error, Handle, Timeout, c_options, c_text, call, library, milliseconds, require
from ._messages import (
    Attributes,
    Event,
    Gap,
    Lease,
    Message,
    MissedEvents,
    Payload,
    Request,
    Status,
    event_of,
    read_item,
)

T = TypeVar("T")
Source = TypeVar("Source", bound="ItemSource")
Addresses = str | Sequence[str]


def _wait(attempt: Callable[[float], Handle], timeout: float | None) -> Handle:
    """Waits in steps, because Python handles Ctrl-C only between calls."""
    deadline = time.monotonic() + (math.inf if timeout is None else timeout)
    while True:
        try:
            return attempt(min(deadline - time.monotonic(), 0.5))
        except Timeout:
            if time.monotonic() >= deadline:
                raise


def _until_closed(take: Callable[[], T]) -> Iterator[T]:
    while True:
        try:
            yield take()
        except Error as error:
            if error.code != "closed":
                raise
            return


def event_in(item: Event | Gap | Status) -> Event | None:
    """Raises an error for an item after which events are missing."""
    if isinstance(item, Gap):
        raise MissedEvents(item.reason, f"{item.missing} events of {item.topic} will not come: {item.reason}")
    if isinstance(item, Status) and item.state == "fenced":
        raise Error("fenced", f"another subscriber has taken over the cursor of {item.topic}")
    return item if isinstance(item, Event) else None


class Publication:
    """A message on its way."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def wait(self, timeout: float = 10) -> int:
        """Waits for the receipt. Returns the message's number in the total order, or 0."""
        number = ctypes.c_uint64()
        call("publication_wait", self._handle, milliseconds(timeout), ctypes.byref(number))
        return number.value


class Topic:
    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def send(
        self,
        payload: Payload,
        *,
        key: Payload = b"",
        content_type: str = "",
        attributes: Attributes | None = None,
        ttl: float = 0,
        timeout: float = 10,
    ) -> Publication:
        """Publishes without waiting for the receipt."""
        message = Message(payload, key, content_type, attributes, ttl)
        return Publication(Handle("publication", "publish", self._handle, message, milliseconds(timeout)))

    def publish(
        self,
        payload: Payload,
        *,
        key: Payload = b"",
        content_type: str = "",
        attributes: Attributes | None = None,
        ttl: float = 0,
        timeout: float = 10,
    ) -> int:
        """Publishes, and waits for the receipt. Returns the event's number in the total order, or 0."""
        return self.send(
            payload, key=key, content_type=content_type, attributes=attributes, ttl=ttl, timeout=timeout
        ).wait(timeout)

    def wait_subscribers(self, count: int = 1, timeout: float = 10) -> None:
        call("topic_wait_subscribers", self._handle, ctypes.c_size_t(count), milliseconds(timeout))


class Queue:
    """Iteration gives leases until the peer closes."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def put(
        self,
        payload: Payload,
        *,
        key: Payload = b"",
        content_type: str = "",
        attributes: Attributes | None = None,
        ttl: float = 0,
        timeout: float = 10,
    ) -> int:
        """Waits until the message is in the queue, and returns its number."""
        message = Message(payload, key, content_type, attributes, ttl)
        return Publication(Handle("publication", "queue_put", self._handle, message, milliseconds(timeout))).wait(
            timeout
        )

    def get(self, timeout: float | None = None) -> Lease:
        return Lease(_wait(lambda step: Handle("item", "queue_get", self._handle, milliseconds(step)), timeout))

    def __iter__(self) -> Iterator[Lease]:
        return _until_closed(self.get)


class ItemSource:
    def __init__(self, handle: Handle) -> None:
        self._handle: Handle | None = handle

    def _next(self, timeout: float | None) -> Handle:
        return _wait(
            lambda step: Handle("item", "next", require(self._handle, "subscription"), milliseconds(step)), timeout
        )

    def fileno(self) -> int:
        """After get(0) has raised Timeout, this descriptor becomes readable when there is an item."""
        return int(library.boato_subscription_fd(require(self._handle, "subscription")))

    def close(self) -> None:
        self._handle = None

    def __enter__(self: Source) -> Source:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()


class Subscription(ItemSource):
    """Iteration gives the events until the subscription or the peer closes. It raises MissedEvents at a gap."""

    def item(self, timeout: float | None = None) -> Event | Gap | Status:
        return read_item(self._next(timeout))

    def get(self, timeout: float | None = None) -> Event:
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while (event := event_in(self.item(deadline - time.monotonic()))) is None:
            pass
        return event

    def commit(self, timeout: float = 10) -> None:
        """For a durable subscription or a group: all events so far are processed."""
        call("commit", require(self._handle, "subscription"), milliseconds(timeout))

    def __iter__(self) -> Iterator[Event]:
        return _until_closed(self.get)


class Responder(ItemSource):
    def get(self, timeout: float | None = None) -> Request:
        return Request(self._next(timeout))

    def __iter__(self) -> Iterator[Request]:
        return _until_closed(self.get)


class Peer:
    """A peer in this process. The constructor returns when it has joined the overlay."""

    def __init__(
        self,
        join: Addresses = (),
        *,
        listen: Addresses | None = None,
        name: str | None = None,
        network: str | None = None,
        key_file: str | os.PathLike[str] | None = None,
        data_dir: str | os.PathLike[str] | None = None,
        guest: bool = False,
        settings: Mapping[str, object] | None = None,
        timeout: float = 10,
    ) -> None:
        """`settings` has further configuration keys, such as "limits.payload_max". A guest is never a replica."""
        lists = {
            f"network.{key}": value if value is None or isinstance(value, str) else ",".join(value)
            for key, value in (("join", join), ("listen", listen))
        }
        options: dict[str, object] = {
            **lists,
            "node.name": name,
            "network.name": network,
            "network.key_file": key_file,
            "node.data_dir": data_dir,
            "guest": guest,
            **(settings or {}),
        }
        self._handle = Handle("peer", "peer_start", c_options(options), milliseconds(timeout))
        self.id: str = library.boato_peer_id(self._handle).decode()
        self.address: str = library.boato_peer_address(self._handle).decode()

    def topic(self, name: str, *, timeout: float = 10, **contract: str | int) -> Topic:
        """With a contract, such as order="total", durability="disk" or retain_for="7d", it declares the topic."""
        return Topic(
            Handle("topic", "topic_open", self._handle, c_text(name), c_options(contract), milliseconds(timeout))
        )

    def subscribe(
        self,
        pattern: str,
        *,
        where: str | None = None,
        start: Literal["now", "beginning", "last"] | int = "now",
        durable: str | None = None,
        group: str | None = None,
        commit: Literal["after", "manual"] = "after",
        timeout: float = 10,
    ) -> Subscription:
        """For a name without wildcards, no event that is published after the call is missed."""
        options = c_options({"where": where, "from": start, "durable": durable, "group": group, "commit": commit})
        return Subscription(
            Handle("subscription", "subscribe", self._handle, c_text(pattern), options, milliseconds(timeout))
        )

    def queue(self, name: str, *, create: bool = False, timeout: float = 10, **options: str | int) -> Queue:
        """With `create` or options, such as durability="disk", lease="30s" or tries=5, it creates a missing queue."""
        defaults = {"replicas": 3} if create else {}
        given = c_options({**defaults, **options})
        return Queue(Handle("queue", "queue_open", self._handle, c_text(name), given, milliseconds(timeout)))

    def request(
        self, name: str, payload: Payload, *, attributes: Attributes | None = None, timeout: float = 2
    ) -> Event:
        reply = Handle(
            "item",
            "request",
            self._handle,
            c_text(name),
            Message(payload, attributes=attributes),
            milliseconds(timeout),
        )
        return event_of(reply.item)

    def respond(self, pattern: str, group: str = "") -> Responder:
        return Responder(Handle("subscription", "respond", self._handle, c_text(pattern), c_text(group)))

    def close(self, timeout: float = 10) -> None:
        """Raises Timeout if other peers have not acknowledged all events."""
        call("peer_close", self._handle, milliseconds(timeout))

    def __enter__(self) -> Peer:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()
