# SPDX-License-Identifier: Apache-2.0
"""Taking and settling the messages of a queue on the control socket."""
from __future__ import annotations

import contextlib
from typing import Callable

from . import _operations as ops
from ._connection import Connection, Json
from ._errors import Error, Timeout
from ._items import event_of
from ._node import PROBE_SECONDS, Node
from ._owner import start, step
from ._remote_streams import Source
from ._steps import Call, Process, Steps, deadline_in, microseconds

GET_GRACE_SECONDS = 1  # how long a get with a short timeout waits for a message that is known to wait


class Lease(ops.Lease):
    def __init__(self, node: Node, connection: Connection, item: Json) -> None:
        super().__init__(event_of(item), item["tries"])
        self._node, self._connection = node, connection
        self._request = {"do": "queue", "queue": item["queue"], "leases": [item["lease"]]}
        self.owner: object = None  # keeps the connection open

    def __del__(self) -> None:
        if not self.is_settled and self._connection.pid == Process.current:
            start(step(self.give_back, True))

    def _act(self, action: str, seconds: float, deadline: float) -> Steps[None]:
        request = {**self._request, "action": action, "duration_us": None if action == "ack" else microseconds(seconds)}
        try:
            yield from self._connection.answer(request, deadline)
            return
        except Error as error:
            is_lost = self._connection.failure or error.code == "unknown"
            if not is_lost or not self._node.reconnects or self._node.is_closed:
                raise
        try:
            yield from self._node.persist(lambda: self._node.shared("leases").answer(request, deadline), deadline)
        except Error as error:
            raise Error("unknown", f"the node has stopped, so the message may come again: {error}") from None

    def give_back(self, counts_as_try: bool) -> None:
        self.is_settled = True
        with contextlib.suppress(Error):  # the node gives back the leases of a connection that has ended
            self._connection.tell({**self._request, "action": "nack" if counts_as_try else "release"})


class Take:
    """A request for one message. A message that arrives after cancel() goes back without a try."""

    def __init__(self, node: Node, connection: Connection, request: Json) -> None:
        self._node, self._connection, self._is_stopped, self._is_cancelled = node, connection, False, False
        self.lease: Lease | None = None
        self.call = connection.ask({**request, "count": 1}, on_item=self._on_item)
        self.arrival = Call(connection)
        self.call.on_done.append(lambda: self.arrival.finish(error=self.call.error))

    def _on_item(self, item: Json) -> None:
        if item["t"] == "event":
            self.lease = Lease(self._node, self._connection, item)
            self.arrival.finish()
        if self._is_cancelled:
            self._release()

    def _release(self) -> None:
        if self.lease:
            self.lease.give_back(counts_as_try=False)
        self.lease = None

    def stop(self) -> None:
        """Ends the request. A message can still arrive before the node's answer."""
        with contextlib.suppress(Error):
            if not self.call.done and not self._is_stopped:
                self._is_stopped = True
                self._connection.tell({"do": "queue", "action": "cancel", "take": self.call.key})

    def cancel(self) -> None:
        with contextlib.suppress(Error):
            self._is_cancelled = True
            self._release()
            self.stop()


def _supported(request: Json, connection: Connection) -> Steps[Json]:
    """An older node extends no lease."""
    if not (greeting := connection.greet()).done:
        yield greeting, deadline_in(PROBE_SECONDS)
    return {**request, "extend": None} if greeting.error else request


def take_one(node: Node, request: Json, timeout: float | None) -> Steps[ops.Lease]:
    deadline = deadline_in(timeout)

    def attempt() -> Steps[ops.Lease]:
        connection = node.shared("leases")
        supported = yield from _supported(request, connection)
        take = Take(node, connection, supported)
        try:
            yield take.arrival, deadline
            if not take.arrival.done and (timeout or 0) < GET_GRACE_SECONDS:
                question = {"do": "queue", "action": "info", "queue": request["queue"]}
                info, = yield from node.ask(question, deadline_in(10))
                may_deliver = info.get("waiting") or info.get("coming")
                yield take.arrival, deadline_in(GET_GRACE_SECONDS if may_deliver else 0)
            if not take.arrival.done:
                take.stop()
                yield take.call, deadline_in(10)
                if take.lease is None:
                    raise Timeout("timeout", f"the queue had no message within {timeout} s")
            yield from take.arrival.outcome()
            lease, take.lease = take.lease, None
            if lease is None:
                raise Error("closed", "the queue is closed")
            return lease
        finally:
            take.cancel()
    try:
        return (yield from node.persist(attempt, deadline))
    except Error as error:
        if not node.is_transient(error):
            raise
        raise Timeout("timeout", str(error)) from None


class Prefetcher(Source[Lease]):
    """It starts with its first get()."""

    _has_started = False

    def _listen(self, connection: Connection) -> Callable[[Json], None]:
        node, arrived = self.node, self.arrived
        return lambda item: arrived.append(Lease(node, connection, item)) if item["t"] == "event" else None

    def _request_for(self, connection: Connection, resumes: bool) -> Steps[Json]:
        return _supported(self.request, connection)

    def get(self, timeout: float | None) -> Steps[ops.Lease]:
        while self._is_opening and not self._has_started:
            yield None, deadline_in(0.01)
        if not self._has_started:
            self._is_opening = True
            try:
                (yield from self.node.persist(lambda: self._open(resumes=False), deadline_in(timeout))).finish()
                self._has_started = True
            finally:
                self._is_opening = False
        if self.stream.done:
            self._release_arrived()
        yield from self.await_item(deadline_in(timeout))
        lease = self.arrived.popleft()
        lease.owner = self
        return lease

    def _release_arrived(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self.arrived.pop().give_back(counts_as_try=False)

    def hand_back(self, deadline: float) -> Steps[None]:
        """Releases the prefetched messages and closes the connection. An unreleased message counts as tried."""
        if not self._has_started or self.is_closed:
            return
        with contextlib.suppress(Error):
            yield from self.connection.answer({"do": "queue", "action": "cancel", "take": self.stream.key}, deadline)
        self._release_arrived()
        with contextlib.suppress(Error):  # the node reads requests in order, so this answer confirms the releases
            yield from self.connection.answer({"do": "status"}, deadline)
        self.close()

    def closing(self) -> Steps[None]:
        return self.hand_back(deadline_in(GET_GRACE_SECONDS))

    def close(self) -> None:
        self._release_arrived()
        super().close()
