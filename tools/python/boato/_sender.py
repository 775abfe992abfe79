# SPDX-License-Identifier: Apache-2.0
"""The events of send(): it gathers bursts into batches, remembers failures, and flushes at exit."""
from __future__ import annotations

import atexit
import contextlib
import logging
import os
import sys
import time
import weakref
from abc import ABC, abstractmethod
from collections import deque
from typing import Iterable

from ._errors import Error, Timeout, error_of, log
from ._owner import finish_background, report, run, start
from ._steps import Process, Steps, at_once, deadline_in, require_own, seconds_until

BURST_SECONDS = 100e-6  # an event that follows the last one so closely waits for more
LINGER_SECONDS = 0.002
BATCH_BYTES, EVENT_OVERHEAD = 1 << 17, 160  # at most 820 events
SHORT_BYTES_MAX = 8192
FAILURES_MAX = 10_000
EXIT_SECONDS, EXIT_LOST = 10, 8

_senders: weakref.WeakSet[Sender] = weakref.WeakSet()  # those on which send() was called
_failed: set[Sender] = set()  # keeps them until exit


class Publication(ABC):
    __slots__ = ()

    @abstractmethod
    def wait(self, /, timeout: float = 10) -> Steps[int]:
        """Waits for the receipt. Returns the message's number in the total order, or 0."""

    def track(self) -> None:
        """From now on, close() raises its failure unless wait() has."""


class Outlet(ABC):
    """What a sender needs from a topic."""

    sender: Sender
    # Payloads up to this size need not wait for their acceptance, because a similar one was accepted.
    accepted_bytes = -1
    any_thread_sends = False  # send_alone() needs nothing of the owner thread

    @abstractmethod
    def new_batch(self) -> Batch:
        pass

    @abstractmethod
    def send_alone(self, payload: bytes) -> Publication | None:
        """None: nothing was sent."""


class Batch(ABC):
    """Payloads without options for one topic."""

    def __init__(self, sender: Sender, outlet: Outlet) -> None:
        self.sender, self.outlet, self.room = sender, outlet, BATCH_BYTES
        self.payloads: list[bytes] = []
        self.errors: dict[int, Error] = {}

    @abstractmethod
    def transmit(self) -> bool:
        """Does not wait. False: some payloads are left for another call."""

    @abstractmethod
    def receipt(self, index: int, deadline: float) -> Steps[int]:
        """Its result does not count if the payload has an error afterwards."""

    def fail(self, indexes: Iterable[int], error: Error) -> None:
        self.outlet.accepted_bytes = -1
        for index in indexes:
            self.errors[index] = error
            self.sender.note_failure((self, index), error)


class BatchedPublication(Publication):
    """It has a batch and an index once the owner thread has seen it."""

    __slots__ = "outlet", "payload", "batch", "index"
    batch: Batch
    index: int

    def __init__(self, outlet: Outlet, payload: bytes) -> None:
        self.outlet, self.payload = outlet, payload

    def join(self, batch: Batch) -> None:
        self.batch, self.index = batch, len(batch.payloads)
        batch.room -= len(self.payload) + EVENT_OVERHEAD
        batch.payloads.append(self.payload)
        self.payload = b""

    def wait(self, timeout: float = 10) -> Steps[int]:
        sender, deadline = self.outlet.sender, deadline_in(timeout)
        require_own(sender.pid)
        sender.gather()
        batch = self.batch
        if batch in sender.batches:
            try:
                yield from sender.flush(deadline)
            except Error as error:
                raise Timeout("timeout", f"the event is not sent yet: {error}") from None
        number = 0 if self.index in batch.errors else (yield from batch.receipt(self.index, deadline))
        if failure := batch.errors.get(self.index):
            sender.failures.pop((batch, self.index), None)
            raise error_of(failure.code, str(failure))
        return number


class Sender:
    """Each peer has one. The application's threads call only offer(), note_sent() and end_burst()."""

    def __init__(self) -> None:
        self.pid, self.is_closed = Process.current, False
        self.batches: deque[Batch] = deque()  # that are not transmitted yet
        self.failures: dict[object, Error] = {}  # that the application has not seen
        self._offered: deque[BatchedPublication] = deque()
        self._room = BATCH_BYTES  # for offers, until all of them are transmitted
        self._linger: list[bool] = []  # not empty: a flush will begin
        self._is_behind = self._is_catching_up = False
        self._sent_at = self._warn_at = 0.0

    def _await_transport(self, deadline: float) -> Steps[None]:
        """Runs after a batch could not be transmitted."""
        return at_once(None)

    def leave(self) -> Steps[None]:
        """The last step at exit."""
        return at_once(None)

    def offer(self, outlet: Outlet, payload: bytes) -> Publication | None:
        """Does not wait. None: nothing was sent."""
        size = len(payload)
        if size > outlet.accepted_bytes or self._room <= 0 or self.is_closed or self.pid != Process.current:
            return None
        if not self._sent_at:
            return None
        if not self._offered and time.monotonic() - self._sent_at > BURST_SECONDS:
            if self._is_behind or not outlet.any_thread_sends:
                return None
            return self.note_sent(outlet.send_alone(payload))
        self._room -= size + EVENT_OVERHEAD
        self._offered.append(sent := BatchedPublication(outlet, payload))
        if self.is_closed:  # by a signal handler or another thread, whose flush may have missed the event
            with contextlib.suppress(ValueError):
                self._offered.remove(sent)
                return None
        if not self._linger:
            start(self._flush_soon(linger := [True]))
            self._linger = linger
        return sent

    def note_sent(self, sent: Publication | None) -> Publication | None:
        """A burst may follow. The caller takes the time, because its wake-up must not count as a pause."""
        self._sent_at = time.monotonic()
        return sent

    def end_burst(self) -> None:
        """Declines offers until note_sent(). They could overtake an event whose caller was interrupted."""
        self._sent_at = 0.0

    def _flush_soon(self, linger: list[bool]) -> Steps[None]:
        yield None, deadline_in(LINGER_SECONDS)
        linger.clear()
        if self._is_catching_up:
            return
        self._is_catching_up = True
        while (self._offered or self.batches) and not self.is_closed:
            with contextlib.suppress(Error):
                yield from self.flush(deadline_in(1))
            yield None, deadline_in(LINGER_SECONDS)
        self._is_catching_up = False

    def gather(self) -> None:
        """Moves the offered events into batches."""
        batch = None
        with contextlib.suppress(IndexError):  # offer() has taken one back
            for _ in range(len(self._offered)):
                self._is_behind = True
                sent = self._offered.popleft()
                if batch is None or batch.outlet is not sent.outlet or batch.room <= 0:
                    self.batches.append(batch := sent.outlet.new_batch())
                sent.join(batch)

    def _transmit(self) -> bool:
        while self.batches:
            if not self.batches[0].transmit():
                return False
            self.batches.popleft()
        self._is_behind, self._room = False, BATCH_BYTES
        return True

    def flush(self, deadline: float) -> Steps[None]:
        """Other calls start with this, so that they do not overtake the events."""
        require_own(self.pid)
        self.gather()
        while not self._transmit():
            yield from self._await_transport(deadline)
            if seconds_until(deadline) == 0:
                raise Error("would_block", "there was no room for earlier events in time")
            yield None, deadline_in(LINGER_SECONDS / 2)

    def flush_at_exit(self) -> None:
        _senders.add(self)

    def note_failure(self, key: object, error: Error) -> None:
        if len(self.failures) < FAILURES_MAX:
            self.failures[key] = error
        if self.is_closed:
            return
        _failed.add(self)
        if seconds_until(self._warn_at) == 0:
            self._warn_at = deadline_in(1)
            report(logging.WARNING, f"an event of send() has no receipt ({error.code}): {error}")

    def _await_receipts(self, deadline: float) -> Steps[None]:
        return at_once(None)

    def close(self, deadline: float) -> Steps[None]:
        """Raises the first failure that the application has not seen."""
        if self.is_closed:
            return
        self.is_closed = True
        _failed.discard(self)
        yield from self.flush(deadline)
        yield from self._await_receipts(deadline)
        for error in list(self.failures.values()):
            raise error_of(error.code, str(error))


@atexit.register
def _flush_at_exit() -> None:
    senders = [sender for sender in list(_senders) if sender.pid == Process.current and not sender.is_closed]
    errors, deadline = [], deadline_in(EXIT_SECONDS)
    for steps in [sender.close(deadline) for sender in senders] + [sender.leave() for sender in senders]:
        try:
            run(steps)
        except Error as error:
            errors.append(error)
    finish_background(EXIT_SECONDS)
    if errors:
        # An exit handler has no other way to change the exit code.
        log.error("events of send() may be lost: %s", errors[0])
        logging.shutdown()
        with contextlib.suppress(OSError, ValueError, AttributeError):
            sys.stdout.flush()
        os._exit(EXIT_LOST)
