# SPDX-License-Identifier: Apache-2.0
"""The thread that owns the connections of this process and runs all operations.

Python runs signal handlers in the main thread, between any two calls. A handler may raise, or call this package again.
The application's threads therefore change shared state only in single steps, such as appending to a deque, and hold no
lock that the owner needs. For the same reason the owner calls no log handler.
"""
from __future__ import annotations

import _thread
import asyncio
import contextlib
import errno
import functools
import heapq
import itertools
import logging
import math
import os
import queue
import select
import signal
import sys
from collections import deque
from typing import Any, Callable, TypeVar

from ._errors import Error, log, thread_error
from ._sockets import close_inherited
from ._steps import Call, Channel, Process, Steps, Taken, deadline_in, require_own, seconds_until

T = TypeVar("T")
R = TypeVar("R")
LogLine = tuple[int, str]

# A signal that arrives just before a wait does not interrupt it. Its handler runs after this time.
WAIT_SECONDS_MAX = 0.2
# Faults belong to the thread that causes them, and profilers sample each thread.
_BLOCKED = signal.valid_signals() - {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGPROF,
                                     signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}


def _in_words(error: BaseException) -> BaseException:
    if isinstance(error, OSError) and error.errno in (errno.EMFILE, errno.ENFILE):
        return Error("too_large", "the process has run out of file descriptors (ulimit -n)")
    return error


def _beside(function: Callable[[], object]) -> None:
    """Runs a function that may block in a thread of its own, or here if no thread can start."""
    with contextlib.suppress(RuntimeError):
        if not sys.is_finalizing():
            _thread.start_new_thread(function, ())
            return
    function()


class Job:
    """A running operation. `notify` passes its log lines to the caller, and None at its end."""

    def __init__(self, steps: Steps[Any], notify: Callable[[LogLine | None], object] | None = None) -> None:
        self.steps, self.notify = steps, notify
        self.value: Any = None
        self.error: BaseException | None = None
        self.is_abandoned = False
        self.wait: tuple[int, Call | None, Callable[[], None]] | None = None  # its number, its call, and what ends it

    def take_error(self) -> BaseException:
        """The job must not keep it, because its traceback refers to the job."""
        error, self.error = self.error, None
        assert error
        return error


class Owner:
    def __init__(self) -> None:
        self.pid, self.thread = Process.current, 0
        self.running: Job | None = None
        self.background: set[Job] = set()
        self.tasks: deque[Callable[[], object]] = deque()
        # gevent removes epoll, and its poll lets other greenlets run. The two have the same events.
        self._poller: Any = select.epoll() if hasattr(select, "epoll") else select.poll()
        self._ticks_per_second = 1 if hasattr(select, "epoll") else 1000
        self._rings, self._bell = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
        self._poller.register(self._rings, select.EPOLLIN)
        self._polled: dict[int, tuple[Channel, int]] = {}  # with its events
        self._waits: dict[int, Job] = {}
        self._deadlines: list[tuple[float, int]] = []  # a heap, which may still have waits that have ended
        self._numbers = itertools.count()
        self._claim = _thread.allocate_lock()

    def post(self, task: Callable[[], object]) -> None:
        """Any thread, also in a signal handler or a finalizer."""
        self.tasks.append(task)
        self.ring()

    def ring(self) -> None:
        try:
            os.write(self._bell, b"!")
        except BlockingIOError:
            pass  # it has rung often enough

    def serve(self, starter: int) -> None:
        """Under gevent this is a greenlet: it shares the signal mask of `starter`, and lives on in a forked child."""
        if not self._claim.acquire(blocking=False):  # several callers may have started a thread
            return
        if _thread.get_native_id() != starter:
            signal.pthread_sigmask(signal.SIG_BLOCK, _BLOCKED)
        self.thread = _thread.get_ident()
        while self.pid == Process.current:
            self.turn()

    def turn(self, seconds_max: float = 3600) -> None:
        self._update_poller()
        seconds = 0 if self.tasks else seconds_until(self._deadlines[0][0]) if self._deadlines else seconds_max
        ready = self._poller.poll(min(seconds, seconds_max) * self._ticks_per_second)
        if self.pid != Process.current:
            return
        for descriptor, _ in ready:
            if descriptor in self._polled:
                self._pump(self._polled[descriptor][0])
            elif descriptor == self._rings:
                with contextlib.suppress(BlockingIOError):  # a nested turn has read it
                    os.read(descriptor, 4096)
        while self._deadlines and seconds_until(self._deadlines[0][0]) == 0:
            self._wake(heapq.heappop(self._deadlines)[1])
        for _ in range(len(self.tasks)):
            try:
                if self.tasks:  # a nested turn may have taken the rest
                    self.tasks.popleft()()
            except Exception as error:
                report(logging.ERROR, f"an internal step has failed: {error!r}")

    @staticmethod
    def _pump(channel: Channel) -> None:
        try:
            channel.pump()
        except Exception as error:
            channel.fail(Error("internal", f"an answer cannot be read: {error!r}"))

    def _update_poller(self) -> None:
        while Channel.changed:
            channel = Channel.changed.pop()
            if channel.pid != self.pid:
                continue
            descriptor, events = channel.fileno(), channel.events()
            before = self._polled.pop(descriptor, (None, 0))[1]
            try:
                if before and events != before:
                    self._poller.unregister(descriptor)
                if events and events != before:
                    self._poller.register(descriptor, events)
                if events:
                    self._polled[descriptor] = channel, events
            except (OSError, ValueError) as error:
                channel.fail(Error("internal", f"a descriptor cannot be watched: {error}"))

    def advance(self, job: Job, answer: Any = None, failure: BaseException | None = None) -> None:
        """Runs the job up to its next wait. An abandoned job also gets here: to start, and after a blocking step."""
        outer, self.running = self.running, job
        try:
            step = job.steps.throw(failure) if failure else job.steps.send(answer)
            if job.is_abandoned:
                job.steps.close()
            elif callable(step):
                return _beside(functools.partial(self._run_blocking, job, step))
            else:
                return self._suspend(job, *step)
        except StopIteration as end:
            job.value = end.value
        except BaseException as error:
            job.error = _in_words(error)
            job.steps.close()
        finally:
            self.running = outer
        self._end(job)

    def _run_blocking(self, job: Job, function: Callable[[], Any]) -> None:
        try:
            self.post(functools.partial(self.advance, job, function()))
        except Exception as error:
            self.post(functools.partial(self.advance, job, None, error))

    def _suspend(self, job: Job, call: Call | None, deadline: float) -> None:
        if call:
            require_own(call.channel.pid)
        number = next(self._numbers)
        wake = functools.partial(self._wake, number)
        self._waits[number], job.wait = job, (number, call, wake)
        if call and call.done:
            return wake()
        if call:
            call.on_done.append(wake)
        if len(self._deadlines) > 2 * len(self._waits) + 64:
            self._deadlines = sorted(each for each in self._deadlines if each[1] in self._waits)
        if deadline < math.inf:
            heapq.heappush(self._deadlines, (deadline, number))

    def _wake(self, number: int) -> None:
        if (job := self._waits.pop(number, None)) and job.wait:
            (_, call, wake), job.wait = job.wait, None
            if call and wake in call.on_done:
                call.on_done.remove(wake)
            self.tasks.append(functools.partial(self._resume, job))

    def _resume(self, job: Job) -> None:
        if not job.is_abandoned:
            return self.advance(job)
        job.steps.close()
        self._end(job)

    def _end(self, job: Job) -> None:
        self.background.discard(job)
        if job.is_abandoned:
            self.discard(job)
        elif job.notify:
            job.notify(None)
        elif job.error:
            report(logging.ERROR, str(job.take_error()))

    def discard(self, job: Job) -> None:
        """Ends an abandoned job, and returns what it has taken."""
        if job.wait:
            self._wake(job.wait[0])
        value, job.value, job.error = job.value, None, None
        if isinstance(value, Taken):
            value.give_back(counts_as_try=False)

    def receive(self, lines: queue.SimpleQueue[LogLine | None]) -> LogLine | None:
        """The caller's wait. A finalizer may call from the owner itself, and at the very end no other thread runs."""
        while True:
            require_own(self.pid)  # a signal handler may have forked
            if self.thread != _thread.get_ident() and not sys.is_finalizing():
                with contextlib.suppress(queue.Empty):
                    return lines.get(timeout=WAIT_SECONDS_MAX)
            elif lines.empty():
                self.turn(WAIT_SECONDS_MAX)
            else:
                return lines.get()


# By process. A forked child keeps its parent's, because dropping it would run the cleanup of its jobs.
_owners: dict[int, Owner] = {}


def _owner() -> Owner:
    if Process.current != os.getpid():  # a host such as uWSGI forks without running Python's hooks
        Process.current = os.getpid()
        close_inherited()
    try:
        owner = _owners.get(Process.current) or _owners.setdefault(Process.current, Owner())
        if not owner.thread:
            # Thread.start() is not safe against a handler's exception.
            _thread.start_new_thread(owner.serve, (_thread.get_native_id(),))
    except OSError as error:
        raise _in_words(error) from None
    except RuntimeError as error:
        raise thread_error(error) from None
    return owner


def report(level: int, text: str) -> None:
    """Logs from the owner: in the thread that waits for the running job, or else in a new one."""
    job = _owners[Process.current].running
    if job and job.notify and not job.is_abandoned:
        job.notify((level, text))
    else:
        _beside(functools.partial(log.log, level, text))


def same(value: T) -> T:
    return value


def run(steps: Steps[T], wrap: Callable[[T], R] = same) -> R:  # type: ignore[assignment]
    """Waits for an operation. If a signal handler raises, the operation is closed at its next wait."""
    lines: queue.SimpleQueue[LogLine | None] = queue.SimpleQueue()
    owner, job = _owner(), Job(steps, lines.put)
    discard = functools.partial(owner.discard, job)
    try:
        owner.post(functools.partial(owner.advance, job))
        while line := owner.receive(lines):
            log.log(*line)
        if not job.error:
            result, job.value = wrap(job.value), None
            return result
    except BaseException:
        job.is_abandoned = True
        owner.tasks.append(discard)  # a second signal could interrupt post() before it has done this
        owner.ring()
        raise
    raise job.take_error()


async def run_async(steps: Steps[T], wrap: Callable[[T], R] = same) -> R:  # type: ignore[assignment]
    """Like run(). Cancelling it closes the operation."""
    loop = asyncio.get_running_loop()
    ended = loop.create_future()

    def on_line(line: LogLine | None) -> None:
        if line:
            log.log(*line)
        elif not ended.done():
            ended.set_result(None)

    def notify(line: LogLine | None) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(on_line, line)

    owner, job = _owner(), Job(steps, notify)
    discard = functools.partial(owner.discard, job)
    try:
        owner.post(functools.partial(owner.advance, job))
        await ended
        if not job.error:
            result, job.value = wrap(job.value), None
            return result
    except BaseException:
        job.is_abandoned = True
        owner.tasks.append(discard)  # a second signal could interrupt post() before it has done this
        owner.ring()
        raise
    raise job.take_error()


def step(function: Callable[..., T], *arguments: Any) -> Steps[T]:
    """An operation that calls a function which does not wait."""
    yield from ()
    return function(*arguments)


def start(steps: Steps[Any]) -> None:
    """Runs an operation that nobody waits for, and logs its error. A finalizer may call it."""
    owner, job = _owner(), Job(steps)
    if sys.is_finalizing() and not owner.running:
        run(steps)
        return

    def begin() -> None:
        owner.background.add(job)
        owner.advance(job)
    owner.post(begin)


def finish_background(seconds: float) -> None:
    """Waits for the operations of start()."""
    def until_idle(owner: Owner, deadline: float) -> Steps[None]:
        while owner.background and seconds_until(deadline) > 0:
            yield None, deadline_in(0.002)
    if (owner := _owners.get(Process.current)) and owner.thread:
        run(until_idle(owner, deadline_in(seconds)))
