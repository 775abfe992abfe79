# SPDX-License-Identifier: Apache-2.0
"""What is sent and received."""
from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any, Mapping, Union

Data = Union[bytes, bytearray, memoryview, str]
Payload = Union[Data, dict[str, Any], list[Any]]
Value = Union[None, bool, int, float, str, bytes]
Attributes = Mapping[str, Value]
VALUE_TYPES = (type(None), bool, int, float, str, bytes)  # in the order of enum boato_type


@dataclass(frozen=True)
class Event:
    """An event of a topic, a message of a queue, a request or a reply."""

    topic: str
    payload: bytes
    key: bytes
    content_type: str
    attributes: dict[str, Value]
    publisher: str
    incarnation: int
    seq: int
    number: int  # in the topic's total order; 0 if it has none
    time: float  # seconds since 1970, by the publisher's clock

    @property
    def id(self) -> str:
        """Identifies the event in its topic."""
        return f"{self.publisher}:{self.incarnation}:{self.seq}"

    @property
    def text(self) -> str:
        """The payload as UTF-8."""
        return self.payload.decode()

    @property
    def deleted(self) -> bool:
        """Whether it is a tombstone, which deletes its key in a compacted topic."""
        return self.attributes.get("boato_deleted") is True

    def json(self) -> Any:
        """Parses the payload as JSON."""
        return json.loads(self.payload)


def new_event(topic: str, payload: bytes, key: bytes, content_type: str, attributes: dict[str, Value], publisher: str,
              incarnation: int, seq: int, number: int, time: float) -> Event:
    """Takes a third of the time of a frozen dataclass's own constructor."""
    event = object.__new__(Event)
    object.__setattr__(event, "__dict__", {
        "topic": topic, "payload": payload, "key": key, "content_type": content_type, "attributes": attributes,
        "publisher": publisher, "incarnation": incarnation, "seq": seq, "number": number, "time": time})
    return event


@dataclass(frozen=True)
class Gap:
    """So many events will not come. If `missing` is 0, their number is unknown."""

    topic: str
    reason: str
    missing: int


def new_gap(topic: str, reason: str, missing: int, last: tuple[str, int, int] | None) -> Gap:
    """`last` is the publisher, the incarnation and the seq of its last event, which a cursor needs."""
    gap = Gap(topic, reason, missing)
    object.__setattr__(gap, "_last", last)
    return gap


@dataclass(frozen=True)
class Page:
    """A part of a log. `next` starts the next page. With `end`, it has all that was committed before the call."""

    events: list[Event]
    gaps: list[Gap]
    next: int
    end: bool


@dataclass(frozen=True)
class Bounds:
    """The retained numbers of a log. `first` is last + 1 if there is none."""

    first: int
    last: int
    checkpoint: int
    at_time: int


@dataclass(frozen=True)
class Member:
    """A member of a group. A node of an earlier release reports only the id."""

    id: str
    name: str
    attributes: dict[str, Value]


@dataclass(frozen=True)
class Status:
    """A change in the state of a subscription, such as "ready" or "no_quorum"."""

    topic: str
    state: str
    detail: str


Item = Union[Event, Gap, Status]


def checked_text(text: str) -> str:
    if "\0" in text:
        raise ValueError(f"{text!r} contains NUL")
    return text


def bytes_of(data: Data) -> bytes:
    if isinstance(data, bytes):
        return data
    return data.encode() if isinstance(data, str) else bytes(memoryview(data))


def json_attributes(attributes: Attributes) -> dict[str, object]:
    """The form in which the control socket takes them."""
    return {name: {"hex": value.hex()} if isinstance(value, bytes) else value for name, value in attributes.items()}


class Message:
    """`Message(payload, key, content_type, attributes)` is an event with metadata, for `Topic.publish_all`."""

    def __init__(self, payload: Payload, key: Data = b"", content_type: str = "",
                 attributes: Attributes | None = None, ttl: float = 0) -> None:
        if isinstance(payload, (dict, list)):
            payload = json.dumps(payload, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
            content_type = content_type or "application/json"
        self.payload, self.key, self.content_type = bytes_of(payload), bytes_of(key), checked_text(content_type)
        self.attributes, self.ttl = dict(attributes or {}), ttl
        for name, value in self.attributes.items():
            checked_text(name)
            if not isinstance(value, VALUE_TYPES) or (isinstance(value, int) and not -(2**63) <= value < 2**63):
                raise ValueError(f"the attribute {name} must be None, bool, a 64-bit int, float, str or bytes")
