# SPDX-License-Identifier: Apache-2.0
"""The binary frames of docs/control.md, version 2.

They use a few types of msgpack, which this module reads itself so that the package has no dependency.
"""
from __future__ import annotations

import base64
import functools
import struct
from typing import Any, Iterator

from ._messages import Event, Value, new_event

MARKER, HEAD_BYTES = 0xc1, 5
RECEIPTS, TABLES = 3, 5

_ROW = struct.Struct(">QQqIIII")
_CONSTANTS = {0xc0: None, 0xc2: False, 0xc3: True}
# The number that follows a token: a value, or a length.
_NUMBERS = {first + index: struct.Struct(">" + letter) for first, letters in ((0xc4, "BHI"), (0xca, "fdBHIQbhiq"),
                                                                              (0xd9, "BHIHI"))
            for index, letter in enumerate(letters)}


def _unpack(data: bytes, at: int) -> tuple[Any, int]:
    """Returns a value and its end."""
    token, at = data[at], at + 1
    if token < 0x80 or token >= 0xe0:
        return token if token < 0x80 else token - 256, at
    if token in _CONSTANTS:
        return _CONSTANTS[token], at
    size = token - (0x90 if token < 0xa0 else 0xa0)
    if number := _NUMBERS.get(token):
        size, at = number.unpack_from(data, at)[0], at + number.size
        if 0xca <= token <= 0xd3:
            return size, at
    if 0xa0 <= token < 0xdc:
        raw = data[at:at + size]
        return raw if 0xc4 <= token <= 0xc6 else raw.decode(errors="replace"), at + size
    elements = []
    for _ in range(size):
        element, at = _unpack(data, at)
        elements.append(element)
    return elements, at


def values_in(frame: bytes) -> Iterator[Any]:
    at = HEAD_BYTES
    while at < len(frame):
        value, at = _unpack(frame, at)
        yield value


@functools.lru_cache(maxsize=1024)
def _peer_id(raw: bytes) -> str:
    return base64.b32encode(raw).decode().rstrip("=").lower()


def _attributes_at(data: bytes, at: int) -> dict[str, Value]:
    pairs = _unpack(data, at)[0]
    return dict(zip(pairs[::2], pairs[1::2]))


def events_in(tables: Iterator[Any]) -> list[Event]:
    events = []
    for name, raw_id, incarnation, rows, data in tables:
        topic, publisher, start = name.decode(), _peer_id(raw_id), 0
        for seq, number, time_us, key_end, type_end, payload_at, end in _ROW.iter_unpack(rows):
            if payload_at == start:
                event = new_event(topic, data[start:end], b"", "", {}, publisher, incarnation, seq, number,
                                  time_us / 1e6)
            else:
                event = new_event(topic, data[payload_at:end], data[start:key_end], data[key_end:type_end].decode(),
                                  _attributes_at(data, type_end) if payload_at > type_end else {}, publisher,
                                  incarnation, seq, number, time_us / 1e6)
            events.append(event)
            start = end
    return events


@functools.lru_cache(maxsize=None)
def _bin_head(size: int) -> bytes:
    return struct.pack(">BB", 0xc4, size) if size < 256 else struct.pack(">BH", 0xc5, size)


def publish_frame(first_id: int, request: bytes, payloads: list[bytes]) -> bytes:
    """`first_id` needs more than 32 bits. The request and each payload have less than 64 KiB."""
    values = [request, *payloads]
    parts = values * 2
    parts[::2], parts[1::2] = map(_bin_head, map(len, values)), values
    body = b"\x93\x01\xcf" + first_id.to_bytes(8, "big") + b"".join(parts)
    return struct.pack(">BI", MARKER, len(body)) + body
