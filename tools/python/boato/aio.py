# SPDX-License-Identifier: Apache-2.0
"""The API for asyncio. The arguments are those of the blocking classes.

    async with await boato.aio.connect() as peer:
        async for event in await peer.subscribe("news"):
            print(event.text)

Calls wait in the event loop. A cancelled get() takes nothing. A cancelled publish, put or ack may still take effect.
An embedded peer uses the default executor for four calls: start, close, commit and seek.
"""
from __future__ import annotations

import asyncio
import inspect
import itertools
from typing import Any, Callable, Concatenate, Coroutine, Generic, ParamSpec, TypeVar

from . import _operations as ops
from . import _admin, _peer, _remote
from ._errors import Error, MissedEvents, log
from ._facade import Facade, PeerFacade, described_by, is_open, retry_pauses, send_at_once
from ._messages import Event
from ._steps import Steps, run_async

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
        await asyncio.sleep(0)  # a caller that never has to wait must not starve the other tasks
        return wrap(await run_async(getattr(self._inner, operation.__name__)(*arguments, **options)))
    return described_by(operation, method)


def _coroutine(
    operation: Callable[Concatenate[Inner, P], Steps[T]]
) -> Callable[Concatenate[Facade[Inner], P], Coroutine[Any, Any, T]]:
    def same(value: T) -> T:
        return value
    return _wrapping(operation, same)


def _sending(operation: Callable[Concatenate[Inner, P], Steps[ops.Publication]]
             ) -> Callable[Concatenate[Facade[Inner], P], Coroutine[Any, Any, Publication]]:
    async def method(self: Facade[Inner], /, *arguments: P.args, **options: P.kwargs) -> Publication:
        if next(_yields):
            await asyncio.sleep(0)
        if len(arguments) == 1 and not options and (sent := send_at_once(self._inner, arguments[0])):
            return Publication(sent)
        return Publication(await run_async(operation(self._inner, *arguments, **options)))
    return described_by(operation, method)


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
        self._inner.close()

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
    item = _coroutine(ops.Subscription.item)
    commit = _coroutine(ops.Subscription.commit)
    seek = _coroutine(ops.Subscription.seek)

    async def get(self, timeout: float | None = None) -> Event:
        if next(_yields):
            await asyncio.sleep(0)
        if event := self._inner.try_get():
            return event
        return await run_async(self._inner.get(timeout))


class Responder(Facade[ops.Source[ops.Request]], _Stream[ops.Request]):
    async def get(self, timeout: float | None = None) -> ops.Request:
        await asyncio.sleep(0)
        return await run_async(self._inner.item(timeout))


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

    # These three send their request before they first wait, so a cancellation cannot leave finished work unsettled.
    async def ack(self, timeout: float = 10) -> None:
        await run_async(self._inner.ack(timeout))

    async def nack(self, delay: float = 0, timeout: float = 10) -> None:
        await run_async(self._inner.nack(delay, timeout))

    async def extend(self, by: float, timeout: float = 10) -> None:
        await run_async(self._inner.extend(by, timeout))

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
