# SPDX-License-Identifier: Apache-2.0
"""Operations as generators, and what they wait for. _owner.py runs them, and only its thread uses calls and channels.

An operation yields what it waits for, and never waits itself. If its caller is interrupted or cancelled, the generator
is closed at that point. A function that only returns a generator runs in the caller's thread.
"""
from __future__ import annotations

import contextlib
import math
import os
import select
import time
import weakref
from abc import ABC, abstractmethod
from typing import Any, Callable, ClassVar, Generator, Iterator, Optional, TypeVar, Union

from ._errors import Error, Timeout

T = TypeVar("T")
# A call with a deadline, a pause until a deadline, or a function that blocks.
Step = Union[tuple[Optional["Call"], float], Callable[[], Any]]
Steps = Generator[Step, Any, T]


class Process:
    """Tells the objects of this process from those that it has inherited by fork()."""

    current = os.getpid()


os.register_at_fork(after_in_child=lambda: setattr(Process, "current", os.getpid()))


def require_own(pid: int) -> None:
    if pid != Process.current:
        raise Error("closed", "a peer does not survive fork(): create one in the child")


def when_dropped(owner: object, release: Callable[[], object]) -> None:
    """It does not run at exit, where the last events still have to be sent."""
    weakref.finalize(owner, release).atexit = False


def _now() -> float:
    """An application's tests may freeze time.monotonic(), and a pause would then never end."""
    return time.clock_gettime(time.CLOCK_MONOTONIC)


def deadline_in(seconds: float | None) -> float:
    return math.inf if seconds is None else _now() + seconds


def microseconds(seconds: float) -> int:
    return round(min(max(seconds, 0), 1e9) * 1e6)


def seconds_until(deadline: float) -> float:
    return max(deadline - _now(), 0)


class Taken(ABC):
    """A result that must go back if its caller has stopped waiting."""

    @abstractmethod
    def give_back(self, counts_as_try: bool) -> None:
        """Does not wait."""


class Call:
    """Something whose outcome arrives on a channel."""

    def __init__(self, channel: Channel, key: object = None) -> None:
        self.channel, self.key = channel, object() if key is None else key
        self.done = False
        self.value: Any = None
        self.error: Error | None = None
        self.on_done: list[Callable[[], None]] = []
        channel.calls[self.key] = self
        Channel.changed.add(channel)

    def finish(self, value: Any = None, error: Error | None = None) -> None:
        if self.done:
            return
        del self.channel.calls[self.key]
        self.channel.endless.discard(self)
        Channel.changed.add(self.channel)
        self.done, self.value, self.error = True, value, error
        while self.on_done:
            self.on_done.pop(0)()

    def outcome(self, deadline: float = math.inf, what: str = "") -> Steps[Any]:
        if not self.done:
            yield self, deadline
        if not self.done:
            raise Timeout("timeout", f"{what} did not come in time")
        if self.error:
            # A copy, because a traceback that refers to this call would keep handles alive.
            raise type(self.error)(self.error.code, str(self.error))
        return self.value


class Channel(ABC):
    """A descriptor that becomes readable when a call can finish. It is read while a call is unfinished."""

    changed: ClassVar[set[Channel]] = set()  # those whose events() may have changed

    def __init__(self) -> None:
        self.pid = Process.current
        self.calls: dict[object, Call] = {}
        self.endless: set[Call] = set()  # the descriptor is not read for the sake of these calls
        self._watchers: set[Call] = set()

    @abstractmethod
    def fileno(self) -> int:
        pass

    def events(self) -> int:
        """The events of epoll that pump() should follow."""
        return select.EPOLLIN if len(self.calls) > len(self.endless) else 0

    def _receive(self) -> bool:
        """Reads what has arrived, without waiting, and finishes its calls. False: nothing had arrived."""
        return True

    def pump(self) -> None:
        require_own(self.pid)
        if self._receive():
            self.wake_watchers()

    def fail(self, error: Error) -> None:
        for call in list(self.calls.values()):
            call.finish(error=error)

    def wake_watchers(self) -> None:
        while self._watchers:
            self._watchers.pop().finish()

    @contextlib.contextmanager
    def watching(self) -> Iterator[Call]:
        """A call that finishes when anything has arrived."""
        self._watchers.add(call := Call(self))
        try:
            yield call
        finally:
            self._watchers.discard(call)
            call.finish()


def at_once(value: T) -> Steps[T]:
    """An operation that waits for nothing."""
    yield from ()
    return value
