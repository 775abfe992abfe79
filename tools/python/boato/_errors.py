# SPDX-License-Identifier: Apache-2.0
"""The exceptions of the package."""
from __future__ import annotations

import logging
from typing import Any

log = logging.getLogger("boato")


class Error(Exception):
    """A call has failed. `code` names the kind, such as "no_quorum". After "unknown" it may have taken effect."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(detail)
        self.code = code

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.code, str(self))


class Timeout(Error, TimeoutError):
    """The time is over. A publish may still take effect."""


class MissedEvents(Error):
    """Iteration over a subscription has met a gap. The subscription goes on."""


def error_of(code: str, detail: str) -> Error:
    return (Timeout if code == "timeout" else Error)(code, detail)


def thread_error(cause: RuntimeError) -> Error:
    return Error("too_large", f"a thread cannot be started ({cause}): check the limit on threads (ulimit -u)")
