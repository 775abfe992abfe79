# SPDX-License-Identifier: Apache-2.0
"""What the blocking classes and those for asyncio share."""
from __future__ import annotations

import inspect
from typing import Any, Callable, Generic, Iterator, TypeVar

from . import _operations as ops
from ._errors import Error

T = TypeVar("T")
Method = TypeVar("Method", bound=Callable[..., Any])


class Facade(Generic[T]):
    """A public class, whose methods run the operations of `_inner`."""

    def __init__(self, inner: T) -> None:
        self._inner = inner


class PeerFacade(Facade[ops.Peer]):
    @property
    def id(self) -> str:
        return self._inner.identity()[0]

    @property
    def address(self) -> str:
        return self._inner.identity()[1]


def plain_payload(arguments: tuple[Any, ...], options: dict[str, Any]) -> bytes | None:
    """The payload of a send() that has nothing else, and so may be part of a burst."""
    if options or len(arguments) != 1:
        return None
    payload = arguments[0]
    return payload if type(payload) is bytes else payload.encode() if isinstance(payload, str) else None


def retry_pauses() -> Iterator[float]:
    """The seconds between the calls of a callback that fails."""
    pause = 0.1
    while True:
        yield pause
        pause = min(2 * pause, 10)


def is_open(source: ops.Source[Any]) -> bool:
    try:
        source.channel()
    except Error:
        return False
    return True


def described_by(operation: Callable[..., Any], method: Method) -> Method:
    """Gives the method the name, the description and the signature that help() should show."""
    signature = inspect.signature(operation)
    result = signature.return_annotation.removeprefix("Steps[").removesuffix("]")
    method.__name__, method.__qualname__, method.__doc__ = operation.__name__, operation.__qualname__, operation.__doc__
    setattr(method, "__signature__", signature.replace(return_annotation=result))
    return method
