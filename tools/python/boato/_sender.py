# SPDX-License-Identifier: Apache-2.0
"""The events of send(): it gathers bursts into batches, remembers failures, and flushes at exit."""
from __future__ import annotations

import atexit
import contextlib
import logging
import os
import sys
import threading
import time
import weakref
from abc import ABC, abstractmethod
from typing import Iterable

from ._errors import Error, Timeout, error_of, log
from ._steps import Process, Steps, at_once, deadline_in, run, seconds_until

BURST_SECONDS = 100e-6  # an event that follows the last one so closely waits for more
LINGER_SECONDS = 0.002
IDLE_SECONDS = 1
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

    # Payloads up to this size need not wait for their acceptance, because a similar one was accepted.
    accepted_bytes = -1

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
    __slots__ = "_batch", "_index"

    def __init__(self, batch: Batch, index: int) -> None:
        self._batch, self._index = batch, index

    def wait(self, timeout: float = 10) -> Steps[int]:
        batch, deadline = self._batch, deadline_in(timeout)
        if batch.sender.open is batch:
            try:
                yield from batch.sender.flush(deadline)
            except Error as error:
                raise Timeout("timeout", f"the event is not sent yet: {error}") from None
        number = 0 if self._index in batch.errors else (yield from batch.receipt(self._index, deadline))
        if failure := batch.errors.get(self._index):
            batch.sender.failures.pop((batch, self._index), None)
            raise error_of(failure.code, str(failure))
        return number


class Sender:
    """Each peer has one. Its thread sends the end of a burst, and runs only while send() is in use."""

    def __init__(self) -> None:
        self.pid, self.is_closed = Process.current, False
        self.open: Batch | None = None
        self.failures: dict[object, Error] = {}  # that the application has not seen
        self._lock, self._wake = threading.RLock(), threading.Event()
        self._has_thread = False
        self._sent_at = self._warn_at = 0.0

    def _await_transport(self, deadline: float) -> Steps[None]:
        """Runs after a batch could not be transmitted."""
        return at_once(None)

    def _collect_receipts(self) -> bool:
        """Whether some are still missing."""
        return False

    def leave(self) -> Steps[None]:
        """The last step at exit."""
        return at_once(None)

    def offer(self, outlet: Outlet, payload: bytes) -> Publication | None:
        """Does not wait. None: nothing was sent."""
        size = len(payload)
        if size > outlet.accepted_bytes or self.pid != Process.current:
            return None
        with self._lock:
            batch = self.open
            if batch is None or batch.outlet is not outlet or batch.room <= 0:
                if self.is_closed or not self._try_flush():
                    return None
                if not self._sent_at:
                    self.flush_at_exit()
                if time.monotonic() - self._sent_at > BURST_SECONDS:
                    sent, self._sent_at = outlet.send_alone(payload), time.monotonic()
                    return sent
                batch = self.open = outlet.new_batch()
                self.keep_sending()
            batch.room -= size + EVENT_OVERHEAD
            batch.payloads.append(payload)
            return BatchedPublication(batch, len(batch.payloads) - 1)

    def _try_flush(self) -> bool:
        with self._lock:
            if self.open and self.open.transmit():
                self.open, self._sent_at = None, time.monotonic()
            return self.open is None

    def flush(self, deadline: float) -> Steps[None]:
        """Other calls start with this, so that they do not overtake the events."""
        while self.open and self.pid == Process.current and not self._try_flush():
            yield from self._await_transport(deadline)
            if seconds_until(deadline) == 0:
                raise Error("would_block", "there was no room for earlier events in time")
            yield None, deadline_in(LINGER_SECONDS / 2)

    def flush_at_exit(self) -> None:
        _senders.add(self)

    def keep_sending(self) -> None:
        with self._lock:
            if not self._wake.is_set():
                self._wake.set()
            if not self._has_thread:
                with contextlib.suppress(RuntimeError):  # no thread starts at exit, which flushes anyway
                    threading.Thread(target=self._serve, daemon=True, name="boato sender").start()
                    self._has_thread = True

    def _serve(self) -> None:
        pause: float = LINGER_SECONDS
        while True:
            if self._wake.wait(pause):
                time.sleep(LINGER_SECONDS)
                pause = LINGER_SECONDS
            self._wake.clear()
            with contextlib.suppress(Error):
                run(self.flush(deadline_in(IDLE_SECONDS)))
            is_busy, pause = self._collect_receipts(), min(2 * pause, IDLE_SECONDS)
            with self._lock:
                if self.is_closed or not (is_busy or self.open or self._wake.is_set() or pause < IDLE_SECONDS):
                    self._has_thread = False
                    return

    def note_failure(self, key: object, error: Error) -> None:
        if len(self.failures) < FAILURES_MAX:
            self.failures[key] = error
        if self.is_closed:
            return
        _failed.add(self)
        if seconds_until(self._warn_at) == 0:
            self._warn_at = deadline_in(1)
            log.warning("an event of send() has no receipt (%s): %s", error.code, error)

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
    if errors:
        # An exit handler has no other way to change the exit code.
        log.error("events of send() may be lost: %s", errors[0])
        logging.shutdown()
        with contextlib.suppress(OSError, ValueError, AttributeError):
            sys.stdout.flush()
        os._exit(EXIT_LOST)
