# SPDX-License-Identifier: Apache-2.0
"""Operations as generators, and the two ways to run them: in a thread, and in asyncio.

An operation yields what it waits for. It never waits itself, so one implementation serves both. If its caller is
interrupted or cancelled, the generator is closed at that point.
"""
from __future__ import annotations

import asyncio
import contextlib
import math
import os
import select
import threading
import time
import weakref
from abc import ABC, abstractmethod
from typing import Any, Callable, Generator, Iterator, Optional, TypeVar, Union

from ._errors import Error, Timeout

T = TypeVar("T")
# A call with a deadline, a pause until a deadline, or a function that blocks.
Step = Union[tuple[Optional["Call"], float], Callable[[], Any]]
Steps = Generator[Step, Any, T]

POLL_SECONDS_MAX = 0.2  # another thread may have finished the call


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


def deadline_in(seconds: float | None) -> float:
    return math.inf if seconds is None else time.monotonic() + seconds


def microseconds(seconds: float) -> int:
    return round(min(max(seconds, 0), 1e9) * 1e6)


def seconds_until(deadline: float) -> float:
    return max(deadline - time.monotonic(), 0)


class Call:
    """Something whose outcome arrives on a channel."""

    def __init__(self, channel: Channel, key: object = None) -> None:
        self.channel, self.key = channel, object() if key is None else key
        self.done = False
        self.value: Any = None
        self.error: Error | None = None
        self.on_done: list[Callable[[], None]] = []
        with channel.lock:
            channel.calls[self.key] = self

    def finish(self, value: Any = None, error: Error | None = None) -> None:
        with self.channel.lock:
            if self.done:
                return
            del self.channel.calls[self.key]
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
    """A descriptor that becomes readable when a call can finish. Any thread may wait on it."""

    def __init__(self) -> None:
        self.pid = Process.current
        self.lock = threading.Condition()
        self.calls: dict[object, Call] = {}
        self.endless: set[Call] = set()  # no event loop reads for the sake of these calls
        self._watchers: set[Call] = set()
        self._is_polled = False
        self._loops: set[asyncio.AbstractEventLoop] = set()

    @abstractmethod
    def fileno(self) -> int:
        pass

    def _receive(self) -> bool:
        """Reads what has arrived, without waiting, and finishes its calls. False: nothing had arrived."""
        return True

    def pump(self) -> None:
        require_own(self.pid)
        with self.lock:
            if self._receive():
                self.wake_watchers()

    def refresh(self) -> None:
        """Like pump(), but leaves the input to a thread that is polling, which would otherwise sleep on."""
        require_own(self.pid)
        with self.lock:
            if not self._is_polled:
                self.pump()

    def wake_watchers(self) -> None:
        with self.lock:
            while self._watchers:
                self._watchers.pop().finish()
            self.lock.notify_all()

    @contextlib.contextmanager
    def watching(self) -> Iterator[Call]:
        """A call that finishes when anything has arrived."""
        call = Call(self)
        with self.lock:
            self._watchers.add(call)
        try:
            yield call
        finally:
            with self.lock:
                self._watchers.discard(call)
                call.finish()

    def block(self, call: Call, deadline: float) -> None:
        """One of the waiting threads polls the descriptor for all of them."""
        while True:
            pause = min(seconds_until(deadline), POLL_SECONDS_MAX)
            with self.lock:
                if call.done:
                    return
                polls = not self._is_polled
                self._is_polled = True
                if not polls:
                    self.lock.wait(pause)
            if polls:
                self._poll(pause)
            if pause == 0:
                return

    def _poll(self, seconds: float) -> None:
        try:
            poller = select.poll()
            poller.register(self.fileno(), select.POLLIN)
            if poller.poll(seconds * 1000):
                self.pump()
        finally:
            with self.lock:
                self._is_polled = False
                self.lock.notify_all()

    def attach(self, loop: asyncio.AbstractEventLoop) -> None:
        """The loop reads the descriptor while any call is unfinished, even one whose task was cancelled."""
        if loop not in self._loops:
            self._loops.add(loop)
            loop.add_reader(self.fileno(), self._on_readable, loop)

    def detach_if_idle(self, loop: asyncio.AbstractEventLoop) -> None:
        with self.lock:
            if loop in self._loops and all(call in self.endless for call in self.calls.values()):
                self._loops.remove(loop)
                loop.remove_reader(self.fileno())

    def _on_readable(self, loop: asyncio.AbstractEventLoop) -> None:
        self.pump()
        self.detach_if_idle(loop)


def run(steps: Steps[T]) -> T:
    """Runs an operation in this thread. Ctrl-C interrupts it at once."""
    answer = None
    try:
        while True:
            step, answer = steps.send(answer), None
            if callable(step):
                answer = step()
            elif step[0]:
                step[0].channel.block(step[0], step[1])
            else:
                time.sleep(seconds_until(step[1]))
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()


async def _until_done(call: Call, deadline: float) -> None:
    loop, thread = asyncio.get_running_loop(), threading.get_ident()
    woken: asyncio.Future[None] = loop.create_future()
    channel = call.channel

    def wake() -> None:
        if loop.is_closed():
            return
        if threading.get_ident() != thread:
            loop.call_soon_threadsafe(wake)
            return
        if not woken.done():
            woken.set_result(None)
        channel.detach_if_idle(loop)

    with channel.lock:
        if call.done:
            return
        call.on_done.append(wake)
        channel.attach(loop)
    timer = loop.call_later(seconds_until(deadline), wake) if deadline < math.inf else None
    try:
        await woken
    finally:
        if timer:
            timer.cancel()


async def run_async(steps: Steps[T]) -> T:
    answer = None
    try:
        while True:
            step, answer = steps.send(answer), None
            if callable(step):
                answer = await asyncio.to_thread(step)
            elif step[0]:
                await _until_done(step[0], step[1])
            else:
                await asyncio.sleep(seconds_until(step[1]))
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()


def at_once(value: T) -> Steps[T]:
    """An operation that waits for nothing."""
    yield from ()
    return value
