# SPDX-License-Identifier: Apache-2.0
"""The API for asyncio. The arguments are those of the blocking classes.

    async with await boato.aio.connect() as peer:
        async for event in await peer.subscribe("news"):
            print(event.text)

A cancelled get() takes nothing. A cancelled publish, put or ack may still take effect. Only Peer.start uses the default
executor.
"""
from __future__ import annotations

import asyncio
import inspect
import itertools
from typing import Any, Callable, Concatenate, Coroutine, Generic, ParamSpec, TypeVar

from . import _operations as ops
from . import _admin, _peer, _remote
from ._errors import Error, MissedEvents, log
from ._facade import Facade, PeerFacade, described_by, is_open, plain_payload, retry_pauses
from ._messages import Event, Item
from ._owner import run, run_async, same
from ._steps import Steps, deadline_in

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R")
Inner = TypeVar("Inner")
Self = TypeVar("Self", bound="_Stream[Any]")

_callbacks: set[asyncio.Task[None]] = set()  # the event loop holds its tasks only weakly
# Of the calls that need no wait, every 64th lets the other tasks run.
_yields = itertools.cycle([True] + [False] * 63)


def _wrapping(operation: Callable[Concatenate[Inner, P], Steps[T]],
              wrap: Callable[[T], R]) -> Callable[Concatenate[Facade[Inner], P], Coroutine[Any, Any, R]]:
    async def method(self: Facade[Inner], /, *arguments: P.args, **options: P.kwargs) -> R:
        return await run_async(getattr(self._inner, operation.__name__)(*arguments, **options), wrap)
    return described_by(operation, method)


def _coroutine(
    operation: Callable[Concatenate[Inner, P], Steps[T]]
) -> Callable[Concatenate[Facade[Inner], P], Coroutine[Any, Any, T]]:
    wrap: Callable[[T], T] = same
    return _wrapping(operation, wrap)


def _sending(operation: Callable[Concatenate[Inner, P], Steps[ops.Publication]]
             ) -> Callable[Concatenate[Facade[Inner], P], Coroutine[Any, Any, Publication]]:
    async def method(self: Facade[Inner], /, *arguments: P.args, **options: P.kwargs) -> Publication:
        topic: Any = self._inner
        if (payload := plain_payload(arguments, options)) is None:
            return await run_async(operation(topic, *arguments, **options), Publication)
        if next(_yields):
            await asyncio.sleep(0)
        sender = topic.sender
        return Publication(sender.offer(topic, payload) or sender.note_sent(await run_async(topic.send_plain(payload))))
    return described_by(operation, method)


async def _next(source: ops.Source[Any], take: Callable[[], T | None], timeout: float | None) -> T:
    deadline = deadline_in(timeout)
    if next(_yields):
        await asyncio.sleep(0)
    while (item := take()) is None:
        await run_async(source.await_item(deadline))
    return item


class _Iterable(Generic[R]):
    get: Callable[..., Coroutine[Any, Any, R]]

    def __aiter__(self) -> _Iterable[R]:
        return self

    async def __anext__(self) -> R:
        try:
            return await self.get()
        except Error as error:
            if error.code != "closed":
                raise
            raise StopAsyncIteration from None


class _Stream(_Iterable[R]):
    _inner: Any

    def close(self) -> None:
        run(self._inner.closing())

    def each(self: Self, callback: Callable[[Any], object], *, retry: bool = False) -> Self:
        """Calls `callback` for each one, in a task of its own. It may be a coroutine function."""
        _callbacks.add(task := asyncio.create_task(self._serve(callback, retry)))
        task.add_done_callback(_callbacks.discard)
        return self

    async def _serve(self, callback: Callable[[R], object], retry: bool) -> None:
        while True:
            try:
                item = await self.get()
            except Error as error:
                if error.code != "closed":
                    log.error("%s", error)
                if isinstance(error, MissedEvents):
                    continue
                return
            for pause in retry_pauses():
                try:
                    if inspect.isawaitable(result := callback(item)):
                        await result
                    break
                except Exception:
                    log.exception("a callback has failed")
                if not retry:
                    break
                await asyncio.sleep(pause)
                if not is_open(self._inner):
                    return
            del item  # an unanswered request goes to another responder

    async def __aenter__(self: Self) -> Self:
        return self

    async def __aexit__(self, failure: type[BaseException] | None = None, *_: Any) -> None:
        await run_async(self._inner.leave(failure is not None))


class Subscription(Facade[ops.Subscription], _Stream[Event]):
    commit = _coroutine(ops.Subscription.commit)
    seek = _coroutine(ops.Subscription.seek)

    async def get(self, timeout: float | None = None) -> Event:
        return await _next(self._inner, self._inner.take_event, timeout)

    async def item(self, timeout: float | None = None) -> Item:
        return await _next(self._inner, self._inner.take, timeout)


class Responder(Facade[ops.Source[ops.Request]], _Stream[ops.Request]):
    async def get(self, timeout: float | None = None) -> ops.Request:
        return await _next(self._inner, self._inner.take, timeout)


class Publication(Facade[ops.Publication]):
    wait = _coroutine(ops.Publication.wait)


class Topic(Facade[ops.Topic]):
    send = _sending(ops.Topic.send)
    publish = _coroutine(ops.Topic.publish)
    publish_all = _coroutine(ops.Topic.publish_all)
    read = _coroutine(ops.Topic.read)
    bounds = _coroutine(ops.Topic.bounds)
    wait_subscribers = _coroutine(ops.Topic.wait_subscribers)


class Lease(Facade[ops.Lease]):
    def __init__(self, inner: ops.Lease) -> None:
        super().__init__(inner)
        self.event, self.tries = inner.event, inner.tries

    ack = _coroutine(ops.Lease.ack)
    nack = _coroutine(ops.Lease.nack)
    extend = _coroutine(ops.Lease.extend)

    async def __aenter__(self) -> Lease:
        return self

    async def __aexit__(self, failure: type[BaseException] | None, *_: Any) -> None:
        await run_async(self._inner.leave(failure is not None))


class Queue(Facade[ops.Queue], _Iterable[Lease]):
    put = _coroutine(ops.Queue.put)
    get = _wrapping(ops.Queue.get, Lease)


class Group(Facade[ops.Group]):
    send = _sending(ops.Group.send)
    publish = _coroutine(ops.Group.publish)
    join = _wrapping(ops.Group.join, Subscription)
    members = _coroutine(ops.Group.members)
    describe_members = _coroutine(ops.Group.describe_members)


class KeyValue(Facade[ops.KeyValue]):
    get = _coroutine(ops.KeyValue.get)
    put = _coroutine(ops.KeyValue.put)
    remove = _coroutine(ops.KeyValue.remove)
    watch = _wrapping(ops.KeyValue.watch, Subscription)


class Admin(Facade[_admin.Admin]):
    call = _coroutine(_admin.Admin.call)
    status = _coroutine(_admin.Admin.status)
    health = _coroutine(_admin.Admin.health)
    metrics = _coroutine(_admin.Admin.metrics)
    logs = _coroutine(_admin.Admin.logs)
    links = _coroutine(_admin.Admin.links)
    topology = _coroutine(_admin.Admin.topology)
    trace = _coroutine(_admin.Admin.trace)
    set_attributes = _coroutine(_admin.Admin.set_attributes)
    topics = _coroutine(_admin.Admin.topics)
    topic = _coroutine(_admin.Admin.topic)
    members = _coroutine(_admin.Admin.members)
    update_topic = _coroutine(_admin.Admin.update_topic)
    remove_topic = _coroutine(_admin.Admin.remove_topic)
    recover_topic = _coroutine(_admin.Admin.recover_topic)
    forget_cursor = _coroutine(_admin.Admin.forget_cursor)
    remove_group = _coroutine(_admin.Admin.remove_group)
    queues = _coroutine(_admin.Admin.queues)
    peek_queue = _coroutine(_admin.Admin.peek_queue)
    move_messages = _coroutine(_admin.Admin.move_messages)
    remove_queue = _coroutine(_admin.Admin.remove_queue)
    nodes = _coroutine(_admin.Admin.nodes)
    check_node = _coroutine(_admin.Admin.check_node)
    forget_node = _coroutine(_admin.Admin.forget_node)
    leave = _coroutine(_admin.Admin.leave)
    deny = _coroutine(_admin.Admin.deny)
    allow = _coroutine(_admin.Admin.allow)
    back_up = _coroutine(_admin.Admin.back_up)
    restore = _coroutine(_admin.Admin.restore)


class Peer(PeerFacade):
    def __init__(self, blocking: _peer.Peer | ops.Peer) -> None:
        super().__init__(blocking._inner if isinstance(blocking, _peer.Peer) else blocking)

    @staticmethod
    async def start(*arguments: Any, **options: Any) -> Peer:
        """Takes the arguments of boato.Peer."""
        return Peer(await asyncio.to_thread(_peer.Peer, *arguments, **options))

    @property
    def admin(self) -> Admin:
        return Admin(self._inner.admin)

    wait_joined = _coroutine(ops.Peer.wait_joined)
    topic = _wrapping(ops.Peer.topic, Topic)
    subscribe = _wrapping(ops.Peer.subscribe, Subscription)
    queue = _wrapping(ops.Peer.queue, Queue)
    group = _wrapping(ops.Peer.group, Group)
    key_value = _wrapping(ops.Peer.key_value, KeyValue)
    request = _coroutine(ops.Peer.request)
    request_all = _coroutine(ops.Peer.request_all)
    respond = _wrapping(ops.Peer.respond, Responder)
    close = _coroutine(ops.Peer.close)

    async def __aenter__(self) -> Peer:
        return self

    async def __aexit__(self, *_: Any) -> None:
        await self.close()


async def connect(name: str | None = None, *, reconnect: bool = True, timeout: float = 10) -> Peer:
    """Uses the node on this host, as boato.connect() does."""
    return Peer(await run_async(_remote.connect(name, reconnect, timeout)))
