# SPDX-License-Identifier: Apache-2.0
"""The C API through ctypes: its structs, its signatures and the lifetime of its handles."""
from __future__ import annotations

import array
import ctypes
import os
from ctypes import POINTER, c_char_p, c_double, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Mapping, Sequence

from . import _frames
from ._errors import Error, error_of
from ._messages import VALUE_TYPES, Event, Item, Message, Status, Value, bytes_of, checked_text, new_event, new_gap
from ._steps import Process, require_own


class CBytes(ctypes.Structure):
    _fields_ = [("data", c_void_p), ("size", c_size_t)]


class CAttribute(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("type", c_int), ("integer", c_int64), ("real", c_double), ("bytes", CBytes)]


class CMessage(ctypes.Structure):
    _fields_ = [
        ("size", c_size_t),
        ("payload", CBytes),
        ("key", CBytes),
        ("content_type", c_char_p),
        ("attributes", POINTER(CAttribute)),
        ("attribute_count", c_size_t),
        ("ttl_ms", c_int64),
    ]


class CItem(ctypes.Structure):
    _fields_ = [
        ("kind", c_int),
        ("topic", c_char_p),
        ("publisher", c_char_p),
        ("incarnation", c_uint64),
        ("seq", c_uint64),
        ("number", c_uint64),
        ("time_us", c_int64),
        ("missing", c_uint64),
        ("tries", c_uint32),
        ("state", c_char_p),
        ("detail", c_char_p),
        ("message", POINTER(CMessage)),
    ]


def _signatures() -> dict[str, tuple[Any, ...]]:
    """The result type and the argument types of each function."""
    handle, text, options, ms, message = c_void_p, c_char_p, POINTER(c_char_p), c_int64, POINTER(CMessage)
    made, number, port = POINTER(c_void_p), POINTER(c_uint64), (c_void_p, c_uint64)
    return {
        "error_name": (text, c_int),
        "error_detail": (text,),
        "peer_launch": (c_int, options, made),
        "peer_wait_joined": (c_int, handle, ms),
        "peer_id": (text, handle),
        "peer_address": (text, handle),
        "peer_close": (c_int, handle, ms),
        "peer_connect": (c_int, handle, POINTER(c_int)),
        "port_open": (c_int, made),
        "port_fd": (c_int, handle),
        "port_next": (c_int, handle, number, number, made),
        "topic_open_async": (c_int, handle, text, options, ms, *port),
        "topic_wait_subscribers_async": (c_int, handle, c_size_t, ms, *port),
        "publish_with": (c_int, handle, message, options, ms, made),
        "try_publish": (c_int, handle, text, c_size_t, made),
        "try_publish_many": (c_int, handle, text, text, c_size_t, POINTER(c_size_t), made),
        "publish_all": (c_int, handle, message, c_size_t, options, ms, made),
        "publication_at": (c_int, handle, c_size_t, made),
        "publication_wait_async": (c_int, handle, ms, *port),
        "subscribe_async": (c_int, handle, text, options, *port),
        "next": (c_int, handle, ms, made),
        "next_events": (c_int, handle, ms, made),
        "commit_event": (c_int, handle, text, text, ms),
        "subscription_fd": (c_int, handle),
        "commit": (c_int, handle, ms),
        "seek": (c_int, handle, text, ms),
        "queue_open_async": (c_int, handle, text, options, ms, *port),
        "queue_put_with": (c_int, handle, message, options, ms, made),
        "queue_get_async": (c_int, handle, ms, *port),
        "ack_async": (c_int, handle, *port),
        "nack_async": (c_int, handle, ms, *port),
        "extend_async": (c_int, handle, ms, *port),
        "let_expire": (c_int, handle),
        "release": (c_int, handle),
        "request_async": (c_int, handle, text, message, ms, *port),
        "respond": (c_int, handle, text, text, made),
        "reply": (c_int, handle, CBytes),
        "fail": (c_int, handle, text),
        "issue_ticket": (c_int, text, text, options, options, ms, POINTER(text)),
        "answer_free": (None, text),
        **{f"{kind}_free": (None, handle)
           for kind in ("peer", "port", "topic", "publication", "subscription", "item", "queue")},
    }


def _load() -> dict[str, Any]:
    name = "libboato_c.so.1"
    bundled = os.path.join(os.path.dirname(__file__), name)
    try:
        loaded = ctypes.CDLL(os.environ.get("BOATO_LIBRARY") or (bundled if os.path.exists(bundled) else name))
        return {function: ctypes.CFUNCTYPE(*types)((f"boato_{function}", loaded))
                for function, types in _signatures().items()}
    except (OSError, AttributeError) as error:
        raise ImportError(f"boato.Peer needs the C library of this release ({error}): install the boato package, set "
                          f"BOATO_LIBRARY to the path of its {name}, or use boato.connect()") from None


functions = _load()
_try_publish = functions["try_publish"]
TIMEOUT = 2  # BOATO_TIMEOUT


def last_error(code: int) -> Error:
    return error_of(functions["error_name"](code).decode(), functions["error_detail"]().decode(errors="replace"))


class Handle:
    """Owns what the library has made. A call holds a reference, so no other thread can free it meanwhile."""

    _pid = 0  # if __init__ was interrupted

    def __init__(self, kind: str, pointer: int | None) -> None:
        self._as_parameter_, self._pid, self._free = pointer, Process.current, functions[kind + "_free"]

    def __del__(self, process: type[Process] = Process) -> None:
        # The threads that serve a handle do not exist in a forked child.
        if self._pid == process.current:
            self._free(self._as_parameter_)

    def free(self) -> None:
        """Only for a handle that no other thread uses."""
        pointer, self._as_parameter_ = self._as_parameter_, None
        self._free(pointer)

    def _require_usable(self) -> None:
        require_own(self._pid)
        if not self._as_parameter_:
            raise Error("closed", "the peer is closed")

    def call(self, function: str, *arguments: Any) -> None:
        self._require_usable()
        if code := functions[function](self, *arguments):
            raise last_error(code)

    def make(self, kind: str, function: str, *arguments: Any) -> Handle:
        self._require_usable()
        return make(kind, function, self, *arguments)

    def try_publish(self, payload: bytes) -> Handle | None:
        """Returns None after any failure, which a second attempt with make() then names."""
        made = c_void_p()
        if self._pid != Process.current or _try_publish(self._as_parameter_, payload, len(payload), made):
            return None
        return Handle("publication", made.value)

    def try_publish_many(self, payloads: list[bytes]) -> tuple[int, Handle | None, Error | None]:
        """Returns how many were accepted, their publication, and why the next one was not."""
        made, accepted = c_void_p(), c_size_t()
        sizes = array.array("I", map(len, payloads)).tobytes()
        code = functions["try_publish_many"](self, b"".join(payloads), sizes, len(payloads), accepted, made)
        return accepted.value, Handle("publication", made.value) if made else None, last_error(code) if code else None

    def next_item(self, function: str) -> Handle | None:
        require_own(self._pid)
        made = c_void_p()
        if (code := functions[function](self._as_parameter_, 0, made)) not in (0, TIMEOUT):
            raise last_error(code)
        return None if code else Handle("item", made.value)

    @property
    def item(self) -> CItem:
        return CItem.from_address(self._as_parameter_ or 0)


def make(kind: str, function: str, *arguments: Any) -> Handle:
    pointer = c_void_p()
    try:
        code = functions[function](*arguments, pointer)
    except BaseException:  # the handler of a signal that came during the call
        functions[kind + "_free"](pointer)
        raise
    if code:
        raise last_error(code)
    return Handle(kind, pointer.value)


def milliseconds(seconds: float) -> int:
    return round(min(max(seconds, 0), 1e9) * 1000)


def c_text(text: str) -> bytes:
    return checked_text(text).encode()


def c_options(options: Mapping[str, object]) -> Any:
    """Leaves out the options whose value is None."""
    texts = [
        c_text(f"{name}={str(value).lower() if isinstance(value, bool) else value}")
        for name, value in options.items()
        if value is not None
    ]
    return (c_char_p * (len(texts) + 1))(*texts) if texts else None


class MessageStruct:
    """A boato_message with the memory that it points to."""

    def __init__(self, message: Message) -> None:
        self._kept: list[bytes] = []
        made = [self._attribute(name, value) for name, value in message.attributes.items()]
        self.struct = CMessage(ctypes.sizeof(CMessage), self._view(message.payload), self._view(message.key),
                               message.content_type.encode(), (CAttribute * len(made))(*made) if made else None,
                               len(made), milliseconds(message.ttl))
        self._as_parameter_ = ctypes.byref(self.struct)

    def _view(self, data: bytes) -> CBytes:
        if not data:
            return CBytes()
        self._kept.append(data)
        return CBytes(ctypes.cast(c_char_p(data), c_void_p), len(data))

    def _attribute(self, name: str, value: Value) -> CAttribute:
        self._kept.append(name.encode())
        return CAttribute(
            self._kept[-1],
            next(index for index, each in enumerate(VALUE_TYPES) if isinstance(value, each)),
            value if isinstance(value, int) else 0,
            value if isinstance(value, float) else 0,
            self._view(bytes_of(value) if isinstance(value, (str, bytes)) else b""),
        )


def _bytes_at(view: CBytes) -> bytes:
    return ctypes.string_at(view.data, view.size) if view.size else b""


def _value_of(attribute: CAttribute) -> Value:
    data = _bytes_at(attribute.bytes)
    values: tuple[Value, ...] = (None, bool(attribute.integer), attribute.integer, attribute.real,
                                 data.decode(errors="replace"), data)
    return values[int(attribute.type)]


def _event_in(item: CItem) -> Event:
    message = item.message[0]
    count, key = message.attribute_count, message.key
    attributes = {each.name.decode(): _value_of(each) for each in message.attributes[:count]} if count else {}
    return new_event(item.topic.decode(), _bytes_at(message.payload), _bytes_at(key) if key.size else b"",
                     message.content_type.decode(), attributes, item.publisher.decode(), item.incarnation, item.seq,
                     item.number, item.time_us / 1e6)


def read_event(handle: Handle) -> Event:
    return _event_in(handle.item)


def read_items(handle: Handle) -> Sequence[Item]:
    item = handle.item
    if item.kind == 0:
        return [_event_in(item)]
    if item.kind == 1:
        last = (item.publisher.decode(), item.incarnation, item.seq + item.missing - 1) if item.publisher else None
        return [new_gap(item.topic.decode(), item.state.decode(), item.missing, last)]
    if item.kind == 2:
        return [Status(item.topic.decode(), item.state.decode(), item.detail.decode(errors="replace"))]
    tables = _frames.values_in(_bytes_at(item.message[0].payload))
    next(tables)
    return _frames.events_in(tables)
