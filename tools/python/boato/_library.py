# SPDX-License-Identifier: Apache-2.0
"""The C API through ctypes: its structs, its errors and the lifetime of its handles."""
from __future__ import annotations

import ctypes
import os
import weakref
from ctypes import POINTER, c_char_p, c_double, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Mapping

TIMEOUT = 2


class Error(Exception):
    """A call has failed. `code` names the kind, such as "no_quorum"."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(detail)
        self.code = code

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.code, str(self))


class Timeout(Error):
    """The time is over. A publish may still take effect."""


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


def _load() -> ctypes.CDLL:
    name = "libboato_c.so.1"
    bundled = os.path.join(os.path.dirname(__file__), name)
    try:
        loaded = ctypes.CDLL(os.environ.get("BOATO_LIBRARY") or (bundled if os.path.exists(bundled) else name))
    except OSError as error:
        raise ImportError(f"{error}: install the boato package, or set BOATO_LIBRARY to the path of {name}") from None
    for function in ("error_name", "error_detail", "peer_id", "peer_address"):
        getattr(loaded, f"boato_{function}").restype = c_char_p
    return loaded


library = _load()


def call(function: str, *arguments: Any) -> None:
    code = getattr(library, f"boato_{function}")(*arguments)
    if code != 0:
        detail = library.boato_error_detail().decode(errors="replace")
        raise (Timeout if code == TIMEOUT else Error)(library.boato_error_name(code).decode(), detail)


def milliseconds(seconds: float) -> c_int64:
    return c_int64(round(min(max(seconds, 0), 1e9) * 1000))


def c_text(text: str) -> bytes:
    if "\0" in text:
        raise ValueError(f"{text!r} contains NUL")
    return text.encode()


def c_options(options: Mapping[str, object]) -> Any:
    """Leaves out the options whose value is None."""
    texts = [
        c_text(f"{name}={str(value).lower() if isinstance(value, bool) else value}")
        for name, value in options.items()
        if value is not None
    ]
    return (c_char_p * (len(texts) + 1))(*texts)


class Handle:
    """Owns what the library has made. A call holds a reference, so no other thread can free it meanwhile."""

    def __init__(self, kind: str, function: str, *arguments: Any) -> None:
        self._as_parameter_ = c_void_p()
        call(function, *arguments, ctypes.byref(self._as_parameter_))
        weakref.finalize(self, getattr(library, f"boato_{kind}_free"), self._as_parameter_).atexit = False

    @property
    def item(self) -> CItem:
        return ctypes.cast(self._as_parameter_, POINTER(CItem)).contents


def require(handle: Handle | None, what: str) -> Handle:
    if handle is None:
        raise Error("closed", f"the {what} is closed")
    return handle
