# SPDX-License-Identifier: Apache-2.0
"""What the blocking classes and those for asyncio share."""
from __future__ import annotations

import inspect
from typing import Any, Callable, Generic, TypeVar

from ._operations import Publication

T = TypeVar("T")
Method = TypeVar("Method", bound=Callable[..., Any])


class Facade(Generic[T]):
    """A public class, whose methods run the operations of `_inner`."""

    def __init__(self, inner: T) -> None:
        self._inner = inner


def send_at_once(topic: Any, arguments: tuple[Any, ...], options: dict[str, Any]) -> Publication | None:
    """Publishes a payload without options if that needs no wait, and avoids the cost of an operation."""
    payload = arguments[0] if len(arguments) == 1 and not options else None
    if isinstance(payload, str):
        payload = payload.encode()
    sent: Publication | None = topic.try_send(payload) if isinstance(payload, bytes) else None
    return sent


def described_by(operation: Callable[..., Any], method: Method) -> Method:
    """Gives the method the name, the description and the signature that help() should show."""
    signature = inspect.signature(operation)
    result = signature.return_annotation.removeprefix("Steps[").removesuffix("]")
    method.__name__, method.__qualname__, method.__doc__ = operation.__name__, operation.__qualname__, operation.__doc__
    setattr(method, "__signature__", signature.replace(return_annotation=result))
    return method
