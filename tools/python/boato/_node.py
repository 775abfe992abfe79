# SPDX-License-Identifier: Apache-2.0
"""The connections to one node, through its restarts."""
from __future__ import annotations

import contextlib
import logging
import math
import socket
import weakref
from typing import Callable, TypeVar

from ._connection import Connection, Json
from ._errors import Error
from ._owner import report
from ._steps import Process, Steps, deadline_in, require_own, seconds_until

T = TypeVar("T")
RETRY_SECONDS = 0.1
PROBE_SECONDS = 10
START_SECONDS = 10  # then a node that has started but cannot join is used as it is
WARNING_SECONDS = 10


class Node:
    """`lost` is as for Connection. With "unknown", calls wait for a node that has stopped."""

    def __init__(self, dial: Callable[[], socket.socket], lost: str) -> None:
        self._dial, self._lost, self.reconnects = dial, lost, lost == "unknown"
        self.pid, self.is_closed = Process.current, False
        self.status: Json = {}
        # The requests that created topics, queues and groups. A node without a data folder needs them again.
        self.declarations: dict[tuple[str, str], Json] = {}
        self._connections: weakref.WeakSet[Connection] = weakref.WeakSet()
        self._shared: dict[str, Connection] = {}
        self._outage = ""  # its cause
        self._was_away = False
        self._probe_at, self._warn_at, self._patient_until = 0.0, 0.0, math.inf

    def _require_open(self) -> None:
        require_own(self.pid)
        if self.is_closed:
            raise Error("closed", "the peer is closed")

    def connect(self) -> Connection:
        self._require_open()
        connection = Connection(self._dial(), self._lost)
        self._connections.add(connection)
        return connection

    def shared(self, purpose: str) -> Connection:
        """The one connection for a purpose. Its end raises, so that persist() examines the node before the next."""
        self._require_open()
        if purpose not in self._shared:
            if self._outage:
                raise Error("unreachable", self._outage)
            self._shared[purpose] = self.connect()
            self._shared[purpose].greet()
        connection = self._shared[purpose]
        connection.pump()
        if connection.failure:
            raise Error("closed" if self._lost == "closed" else "unreachable", str(connection.failure))
        return connection

    def ask(self, request: Json, deadline: float, payload: bytes | None = None) -> Steps[list[Json]]:
        """One attempt, on a connection of its own."""
        items: list[Json] = []
        with contextlib.closing(self.connect()) as connection:
            last = yield from connection.answer(request, deadline, payload, items.append)
        return [*items, last] if last else items

    def is_transient(self, error: Error, repeatable: bool = True) -> bool:
        """Whether the call should be made again. `repeatable`: also if it may have taken effect."""
        if not self.reconnects:
            return False
        if error.code in ("unreachable", "unknown"):
            if seconds_until(self._warn_at) == 0:
                self._warn_at = deadline_in(WARNING_SECONDS)
                report(logging.WARNING, f"waiting for the node: {error}")
            self._outage, self._was_away = str(error), True
            return repeatable or error.code == "unreachable"
        # A node that has just started may not reach the replicas yet.
        return repeatable and self._was_away and error.code in ("no_quorum", "timeout")

    def persist(self, attempt: Callable[[], Steps[T]], deadline: float, repeatable: bool = True) -> Steps[T]:
        """Repeats an operation until the node takes it, or until the deadline."""
        while True:
            try:
                if self._outage:
                    yield from self._probe()
                return (yield from attempt())
            except Error as error:
                if not self.is_transient(error, repeatable) or seconds_until(deadline) == 0:
                    raise
            yield None, min(deadline, deadline_in(RETRY_SECONDS))

    def _probe(self) -> Steps[None]:
        """Ends the outage, or raises "unreachable"."""
        self._require_open()
        if seconds_until(self._probe_at) > 0:
            raise Error("unreachable", self._outage)
        self._probe_at = deadline_in(RETRY_SECONDS)
        try:
            status = (yield from self.ask({"do": "status"}, deadline_in(PROBE_SECONDS)))[-1]
            self._patient_until = min(self._patient_until, deadline_in(START_SECONDS))
            is_usable = status["joined"] or seconds_until(self._patient_until) == 0
            if is_usable and status["id"] != self.status["id"]:
                yield from self._declare_again()
        except Error as error:
            self._patient_until = math.inf
            raise Error("unreachable", str(error)) from None
        if not is_usable:
            raise Error("unreachable", "the node is starting")
        self.status, self._outage, self._patient_until = status, "", math.inf
        self._shared = {purpose: each for purpose, each in self._shared.items() if not each.failure}
        report(logging.INFO, "the node answers again")

    def _declare_again(self) -> Steps[None]:
        report(logging.WARNING, "the node has a new identity, and has lost what only it held")
        for (_, name), request in list(self.declarations.items()):
            try:
                yield from self.ask(request, deadline_in(PROBE_SECONDS))
            except Error as error:
                if self.is_transient(error):
                    raise
                report(logging.ERROR, f"{name} cannot be declared again: {error}")

    def close(self) -> None:
        self.is_closed, connections = True, list(self._connections)
        for connection in connections:
            connection.close()
