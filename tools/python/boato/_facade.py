# SPDX-License-Identifier: Apache-2.0
"""What the blocking classes and those for asyncio share."""
from __future__ import annotations

import inspect
from typing import Any, Callable, Generic, TypeVar

T = TypeVar("T")
Method = TypeVar("Method", bound=Callable[..., Any])


class Facade(Generic[T]):
    """A public class, whose methods run the operations of `_inner`."""

    def __init__(self, inner: T) -> None:
        self._inner = inner


def described_by(operation: Callable[..., Any], method: Method) -> Method:
    """Gives the method the name, the description and the signature that help() should show."""
    signature = inspect.signature(operation)
    result = signature.return_annotation.removeprefix("Steps[").removesuffix("]")
    method.__name__, method.__qualname__, method.__doc__ = operation.__name__, operation.__qualname__, operation.__doc__
    setattr(method, "__signature__", signature.replace(return_annotation=result))
    return method
