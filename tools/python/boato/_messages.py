# SPDX-License-Identifier: Apache-2.0
"""What is sent and received."""
from __future__ import annotations

import ctypes
from dataclasses import dataclass
from typing import Any, Mapping, Union

from ._library import CAttribute, CBytes, CItem, CMessage, Error, Handle, c_text, call, milliseconds, require

Payload = Union[bytes, bytearray, memoryview, str]
Value = Union[None, bool, int, float, str, bytes]
Attributes = Mapping[str, Value]
_TYPES = (type(None), bool, int, float, str, bytes)  # in the order of enum boato_type


@dataclass(frozen=True)
class Event:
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
    def text(self) -> str:
        return self.payload.decode()


@dataclass(frozen=True)
class Gap:
    """So many events will not come."""

    topic: str
    reason: str
    missing: int


@dataclass(frozen=True)
class Status:
    topic: str
    state: str
    detail: str


class MissedEvents(Error):
    """Iteration over a subscription has met a gap. The subscription goes on."""


def _bytes_of(view: CBytes) -> bytes:
    return ctypes.string_at(view.data, view.size) if view.size else b""


def _value_of(attribute: CAttribute) -> Value:
    data = _bytes_of(attribute.bytes)
    values: tuple[Value, ...] = (
        None,
        bool(attribute.integer),
        attribute.integer,
        attribute.real,
        data.decode(errors="replace"),
        data,
    )
    return values[int(attribute.type)]


def event_of(item: CItem) -> Event:
    message = item.message.contents
    attributes = {each.name.decode(): _value_of(each) for each in message.attributes[: message.attribute_count]}
    return Event(
        item.topic.decode(),
        _bytes_of(message.payload),
        _bytes_of(message.key),
        message.content_type.decode(),
        attributes,
        item.publisher.decode(),
        item.incarnation,
        item.seq,
        item.number,
        item.time_us / 1e6,
    )


def read_item(handle: Handle) -> Event | Gap | Status:
    item = handle.item
    if item.kind == 0:
        return event_of(item)
    if item.kind == 1:
        return Gap(item.topic.decode(), item.state.decode(), item.missing)
    return Status(item.topic.decode(), item.state.decode(), item.detail.decode(errors="replace"))


class Message:
    """A boato_message with the memory that it points to."""

    def __init__(
        self,
        payload: Payload,
        key: Payload = b"",
        content_type: str = "",
        attributes: Attributes | None = None,
        ttl: float = 0,
    ) -> None:
        self._kept: list[bytes] = []
        made = [self._attribute(name, value) for name, value in (attributes or {}).items()]
        self.struct = CMessage(
            ctypes.sizeof(CMessage),
            self._view(payload),
            self._view(key),
            c_text(content_type),
            (CAttribute * len(made))(*made),
            len(made),
            milliseconds(ttl),
        )
        self._as_parameter_ = ctypes.byref(self.struct)

    def _view(self, data: Payload) -> CBytes:
        self._kept.append(data.encode() if isinstance(data, str) else bytes(memoryview(data)))
        return CBytes(ctypes.cast(ctypes.c_char_p(self._kept[-1]), ctypes.c_void_p), len(self._kept[-1]))

    def _attribute(self, name: str, value: Value) -> CAttribute:
        kind = next((index for index, each in enumerate(_TYPES) if isinstance(value, each)), None)
        if kind is None or (isinstance(value, int) and not -(2**63) <= value < 2**63):
            raise ValueError(f"the attribute {name} must be None, bool, a 64-bit int, float, str or bytes")
        self._kept.append(c_text(name))
        return CAttribute(
            self._kept[-1],
            kind,
            value if isinstance(value, int) else 0,
            value if isinstance(value, float) else 0,
            self._view(value if isinstance(value, (str, bytes)) else b""),
        )


class Lease:
    """A queue's message. As a context manager it is acknowledged at the end, or given back after an exception."""

    def __init__(self, handle: Handle) -> None:
        self._handle: Handle | None = handle
        self.event = event_of(handle.item)
        self.tries: int = handle.item.tries

    def ack(self, timeout: float = 10) -> None:
        call("ack", require(self._handle, "lease"), milliseconds(timeout))
        self._handle = None

    def nack(self, delay: float = 0, timeout: float = 10) -> None:
        call("nack", require(self._handle, "lease"), milliseconds(delay), milliseconds(timeout))
        self._handle = None

    def extend(self, by: float, timeout: float = 10) -> None:
        call("extend", require(self._handle, "lease"), milliseconds(by), milliseconds(timeout))

    def __enter__(self) -> Lease:
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: Any) -> None:
        if self._handle is not None and failure is None:
            self.ack()
        self._handle = None


class Request:
    """A request at its responder. Neither answer waits."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self.event = event_of(handle.item)

    def reply(self, payload: Payload) -> None:
        message = Message(payload)
        call("reply", self._handle, message.struct.payload)

    def fail(self, reason: str) -> None:
        call("fail", self._handle, c_text(reason))
