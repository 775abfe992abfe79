# SPDX-License-Identifier: Apache-2.0
"""How far the application has processed a durable subscription or a consumer group."""
from __future__ import annotations

import asyncio
import threading
import time
from collections import deque

from ._messages import Event, Item

COMMIT_SECONDS = 0.02  # while further events wait, processed ones are committed so often


def current_worker() -> object:
    loop = asyncio._get_running_loop()
    return asyncio.current_task(loop) if loop else threading.get_ident()


class Cursor:
    """The application's threads only append to the journal. The owner thread replays it."""

    def __init__(self, commits_itself: bool) -> None:
        self.commits_itself = commits_itself
        # The items that were handed out. Each entry, also None, marks the one before it as processed.
        self.journal: deque[Item | None] = deque()
        self.worker: object = None  # has the last item
        self._report_at = 0.0
        self.forget()

    def finish(self) -> None:
        """The item that was handed out last is processed."""
        self.journal.append(None)

    def finish_own(self) -> None:
        """The same, unless another thread or task may still work on it."""
        worker = self.worker
        has_ended = (isinstance(worker, asyncio.Task) and worker.done() and not worker.cancelled()
                     and not worker.exception())
        if has_ended or worker == current_worker():
            self.finish()

    def is_report_due(self) -> bool:
        """True at most once in COMMIT_SECONDS."""
        if (now := time.monotonic()) < self._report_at:
            return False
        self._report_at = now + COMMIT_SECONDS
        return True

    def forget(self) -> None:
        self.journal.clear()
        self._in_hand: Item | None = None
        self._count = 0
        self._newest: dict[tuple[str, str, int], int] = {}  # the uncommitted seq of each stream
        self._committed: dict[str, list[str]] = {}  # the last position in each recent topic

    def replay(self) -> bool:
        """Whether a processed item is not committed."""
        for _ in range(len(self.journal)):
            item, self._in_hand = self._in_hand, self.journal.popleft()
            if isinstance(item, Event):
                self._count += 1
                self._newest[item.topic, item.publisher, item.incarnation] = item.seq
            elif item and (last := getattr(item, "_last", None)):
                self._newest[item.topic, last[0], last[1]] = last[2]
        return bool(self._newest)

    def take(self, to_wait: bool) -> tuple[int, dict[str, list[str]]]:
        """The number of processed events, and their last ids by topic. A commit that waits repeats earlier ones."""
        self.replay()
        positions: dict[str, list[str]] = {}
        for (topic, publisher, incarnation), seq in self._newest.items():
            positions.setdefault(topic, []).append(f"{publisher}:{incarnation}:{seq}")
        count, self._count, self._newest = self._count, 0, {}
        if len(self._committed) > 1024:  # more names than partitions, so they share one cursor
            self._committed = dict([self._committed.popitem()])
        self._committed.update(positions)
        return count, dict(self._committed) if to_wait else positions
