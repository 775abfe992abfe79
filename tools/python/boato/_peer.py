# SPDX-License-Identifier: Apache-2.0
"""The blocking API. _operations.py has the signatures and the descriptions of its methods."""
from __future__ import annotations

import os
import threading
import time
from typing import Any, Callable, Concatenate, Generic, Iterator, Mapping, ParamSpec, Sequence, TypeVar

from . import _admin, _remote
from . import _operations as ops
from ._errors import Error, MissedEvents, log, thread_error
from ._facade import Facade, PeerFacade, described_by, is_open, plain_payload, retry_pauses
from ._messages import Event, Item
from ._owner import run, same, step
from ._steps import Steps, deadline_in

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R")
Inner = TypeVar("Inner")
Self = TypeVar("Self", bound="_Stream[Any]")
Addresses = str | Sequence[str]


def _wrapping(operation: Callable[Concatenate[Inner, P], Steps[T]],
              wrap: Callable[[T], R]) -> Callable[Concatenate[Facade[Inner], P], R]:
    def method(self: Facade[Inner], /, *arguments: P.args, **options: P.kwargs) -> R:
        return run(getattr(self._inner, operation.__name__)(*arguments, **options), wrap)
    return described_by(operation, method)


def _blocking(
    operation: Callable[Concatenate[Inner, P], Steps[T]]
) -> Callable[Concatenate[Facade[Inner], P], T]:
    wrap: Callable[[T], T] = same
    return _wrapping(operation, wrap)


def _sending(operation: Callable[Concatenate[Inner, P], Steps[ops.Publication]]
             ) -> Callable[Concatenate[Facade[Inner], P], Publication]:
    def method(self: Facade[Inner], /, *arguments: P.args, **options: P.kwargs) -> Publication:
        topic: Any = self._inner
        if (payload := plain_payload(arguments, options)) is None:
            return run(operation(topic, *arguments, **options), Publication)
        sender = topic.sender
        return Publication(sender.offer(topic, payload) or sender.note_sent(run(topic.send_plain(payload))))
    return described_by(operation, method)


def _next(source: ops.Source[Any], take: Callable[[], T | None], timeout: float | None) -> T:
    deadline = deadline_in(timeout)
    while (item := take()) is None:
        run(source.await_item(deadline))
    return item


def _until_closed(take: Callable[[], T]) -> Iterator[T]:
    while True:
        try:
            yield take()
        except Error as error:
            if error.code != "closed":
                raise
            return


class Publication(Facade[ops.Publication]):
    """A message on its way."""

    wait = _blocking(ops.Publication.wait)


class Topic(Facade[ops.Topic]):
    """A topic to publish to."""

    send = _sending(ops.Topic.send)
    publish = _blocking(ops.Topic.publish)
    publish_all = _blocking(ops.Topic.publish_all)
    read = _blocking(ops.Topic.read)
    bounds = _blocking(ops.Topic.bounds)
    wait_subscribers = _blocking(ops.Topic.wait_subscribers)


class Lease(Facade[ops.Lease]):
    """A queue's message, with its `event` and its `tries`.

    As a context manager it is acknowledged at the end, or given back after an exception. It is extended
    until then.
    """

    def __init__(self, inner: ops.Lease) -> None:
        super().__init__(inner)
        self.event, self.tries = inner.event, inner.tries

    ack = _blocking(ops.Lease.ack)
    nack = _blocking(ops.Lease.nack)
    extend = _blocking(ops.Lease.extend)

    def __enter__(self) -> Lease:
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: Any) -> None:
        run(self._inner.leave(failure is not None))


class Queue(Facade[ops.Queue]):
    """A work queue. Iteration gives leases until the peer closes."""

    put = _blocking(ops.Queue.put)
    get = _wrapping(ops.Queue.get, Lease)

    def __iter__(self) -> Iterator[Lease]:
        return _until_closed(self.get)


class _Stream(Generic[R]):
    _inner: Any
    get: Callable[..., R]

    def fileno(self) -> int:
        """After get(0) has raised Timeout, this descriptor becomes readable when there is an item."""
        return run(step(self._inner.fileno))

    def close(self) -> None:
        """Ends the iteration and the callback."""
        run(self._inner.closing())

    def each(self: Self, callback: Callable[[Any], object], *, retry: bool = False) -> Self:
        """Calls `callback` for each one, in a thread of its own. The logger "boato" gets gaps and exceptions.

        With `retry`, a callback that raises gets the same event again, after pauses from 0.1 to 10 seconds. Later
        events wait, and the event is not committed. Without it, the event counts as processed.
        """
        try:
            threading.Thread(target=self._serve, args=(callback, retry), daemon=True, name="boato callback").start()
        except RuntimeError as error:
            raise thread_error(error) from None
        return self

    def _serve(self, callback: Callable[[R], object], retry: bool) -> None:
        while True:
            try:
                item = self.get()
            except Error as error:
                if error.code != "closed":
                    log.error("%s", error)
                if isinstance(error, MissedEvents):
                    continue
                return
            for pause in retry_pauses():
                try:
                    callback(item)
                    break
                except Exception:
                    log.exception("a callback has failed")
                if not retry:
                    break
                time.sleep(pause)
                if not is_open(self._inner):
                    return
            del item  # an unanswered request goes to another responder

    def __iter__(self) -> Iterator[R]:
        return _until_closed(self.get)

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, failure: type[BaseException] | None = None, *_: Any) -> None:
        run(self._inner.leave(failure is not None))


class Subscription(Facade[ops.Subscription], _Stream[Event]):
    """Iteration gives the events until the subscription or the peer closes. It raises MissedEvents at a gap."""

    commit = _blocking(ops.Subscription.commit)
    seek = _blocking(ops.Subscription.seek)

    def get(self, timeout: float | None = None) -> Event:
        """Waits for the next event. Raises MissedEvents at a gap."""
        return self._inner.take_event() or _next(self._inner, self._inner.take_event, timeout)

    def item(self, timeout: float | None = None) -> Item:
        """Waits for the next event, gap or status."""
        return _next(self._inner, self._inner.take, timeout)  # type: ignore[return-value]  # mypy widens the union


class Responder(Facade[ops.Source[ops.Request]], _Stream[ops.Request]):
    """Iteration gives the requests until the responder or the peer closes."""

    def get(self, timeout: float | None = None) -> ops.Request:
        """Waits for the next request."""
        return _next(self._inner, self._inner.take, timeout)


class Group(Facade[ops.Group]):
    """A named set of peers. A sender need not be a member."""

    send = _sending(ops.Group.send)
    publish = _blocking(ops.Group.publish)
    join = _wrapping(ops.Group.join, Subscription)
    members = _blocking(ops.Group.members)
    describe_members = _blocking(ops.Group.describe_members)


class KeyValue(Facade[ops.KeyValue]):
    """A compacted topic as a map. A key's revision is the number of its newest event."""

    get = _blocking(ops.KeyValue.get)
    put = _blocking(ops.KeyValue.put)
    remove = _blocking(ops.KeyValue.remove)
    watch = _wrapping(ops.KeyValue.watch, Subscription)


class Admin(Facade[_admin.Admin]):
    """`Peer.admin`: administration, topology, logs and metrics. The results are the items that `--json` prints."""

    call = _blocking(_admin.Admin.call)
    status = _blocking(_admin.Admin.status)
    health = _blocking(_admin.Admin.health)
    metrics = _blocking(_admin.Admin.metrics)
    logs = _blocking(_admin.Admin.logs)
    links = _blocking(_admin.Admin.links)
    topology = _blocking(_admin.Admin.topology)
    trace = _blocking(_admin.Admin.trace)
    set_attributes = _blocking(_admin.Admin.set_attributes)
    topics = _blocking(_admin.Admin.topics)
    topic = _blocking(_admin.Admin.topic)
    members = _blocking(_admin.Admin.members)
    update_topic = _blocking(_admin.Admin.update_topic)
    remove_topic = _blocking(_admin.Admin.remove_topic)
    recover_topic = _blocking(_admin.Admin.recover_topic)
    forget_cursor = _blocking(_admin.Admin.forget_cursor)
    remove_group = _blocking(_admin.Admin.remove_group)
    queues = _blocking(_admin.Admin.queues)
    peek_queue = _blocking(_admin.Admin.peek_queue)
    move_messages = _blocking(_admin.Admin.move_messages)
    remove_queue = _blocking(_admin.Admin.remove_queue)
    nodes = _blocking(_admin.Admin.nodes)
    check_node = _blocking(_admin.Admin.check_node)
    forget_node = _blocking(_admin.Admin.forget_node)
    leave = _blocking(_admin.Admin.leave)
    deny = _blocking(_admin.Admin.deny)
    allow = _blocking(_admin.Admin.allow)
    back_up = _blocking(_admin.Admin.back_up)
    restore = _blocking(_admin.Admin.restore)


class Peer(PeerFacade):
    """A peer in this process, with its `id` and its `address`. connect() gives one that uses the local node."""

    def __init__(
        self,
        join: Addresses = (),
        *,
        invitation: str | os.PathLike[str] | None = None,
        listen: Addresses | None = None,
        name: str | None = None,
        network: str | None = None,
        key_file: str | os.PathLike[str] | None = None,
        data_dir: str | os.PathLike[str] | None = None,
        guest: bool = False,
        leaf: bool = False,
        discover: bool = False,
        settings: Mapping[str, object] | None = None,
        wait: bool | None = None,
        timeout: float = 10,
    ) -> None:
        """Returns when the peer has joined the overlay. With wait=False it returns at once, and keeps dialling.

        `invitation` is a file of `boato invite`, or its line. It has all that a guarded overlay needs.
        `settings` has further configuration keys, such as "log.level". A guest is never a replica.
        A leaf carries no traffic for others. With a `data_dir`, it keeps its events there while it is offline.
        A leaf that cannot join logs a warning and starts offline, unless wait=True.
        With `discover`, the peer finds those on its network segment that have the same network key.
        """
        from . import _embedded  # only this class needs the C library
        lists = {
            f"network.{key}": value if value is None or isinstance(value, str) else ",".join(value)
            for key, value in (("join", join or None), ("listen", listen))
        }
        options: dict[str, object] = {
            **lists, "node.name": name, "network.name": network, "network.key_file": key_file,
            "node.data_dir": data_dir, "guest": guest, "invitation": invitation, "node.leaf": leaf or None,
            "network.discover": discover or None, **(settings or {})}
        may_start_offline = wait is None and str(options["node.leaf"]).lower() == "true"
        run(step(same, None))  # a peer is of no use if the owner thread cannot start
        inner = _embedded.Peer(options)
        if wait or wait is None:
            try:
                run(inner.join_or_go_offline(timeout) if may_start_offline else inner.wait_joined(timeout))
            except BaseException:
                inner.abandon()
                raise
        self._adopt(inner)

    def _adopt(self, inner: ops.Peer) -> Peer:
        self._inner = inner
        return self

    @property
    def admin(self) -> Admin:
        return Admin(self._inner.admin)

    wait_joined = _blocking(ops.Peer.wait_joined)
    topic = _wrapping(ops.Peer.topic, Topic)
    subscribe = _wrapping(ops.Peer.subscribe, Subscription)
    queue = _wrapping(ops.Peer.queue, Queue)
    group = _wrapping(ops.Peer.group, Group)
    key_value = _wrapping(ops.Peer.key_value, KeyValue)
    request = _blocking(ops.Peer.request)
    request_all = _blocking(ops.Peer.request_all)
    respond = _wrapping(ops.Peer.respond, Responder)
    close = _blocking(ops.Peer.close)

    def __enter__(self) -> Peer:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()


def connect(name: str | None = None, *, reconnect: bool = True, timeout: float = 10) -> Peer:
    """Uses the node on this host through its control socket. That needs no network key.

    `name` selects one of several nodes, as $BOATO_NODE_NAME does. $BOATO_SOCKET names a socket.
    If the node stops, calls wait for it, and subscriptions, workers and responders resume. With reconnect=False they
    raise the error "unreachable".
    """
    return Peer.__new__(Peer)._adopt(run(_remote.connect(name, reconnect, timeout)))
