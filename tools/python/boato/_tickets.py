# SPDX-License-Identifier: Apache-2.0
"""Tickets for JavaScript peers."""
from __future__ import annotations

import ctypes
import os
from typing import Sequence

from ._messages import checked_text


def _c_patterns(patterns: str | Sequence[str]) -> ctypes.Array[ctypes.c_char_p]:
    listed = [checked_text(pattern).encode() for pattern in ([patterns] if isinstance(patterns, str) else patterns)]
    return (ctypes.c_char_p * (len(listed) + 1))(*listed, None)


def issue_ticket(issuer: str | os.PathLike[str], holder: str, *, publish: str | Sequence[str] = (),
                 subscribe: str | Sequence[str] = (), expires: float = 600) -> str:
    """Returns a ticket that admits the JavaScript peer with the id `holder` for `expires` seconds. It needs no peer.

    `issuer` is a file of `boato access issuer`, or its line. The ticket gives at most the issuer's rights.
    """
    from . import _library  # connect() works without the C library
    ticket = ctypes.c_char_p()
    if code := _library.functions["issue_ticket"](
            os.fsencode(issuer), _library.c_text(holder), _c_patterns(publish), _c_patterns(subscribe),
            _library.milliseconds(expires), ticket):
        raise _library.last_error(code)
    try:
        return (ticket.value or b"").decode()
    finally:
        _library.functions["answer_free"](ticket)
