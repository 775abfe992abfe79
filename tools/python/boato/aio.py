# SPDX-License-Identifier: Apache-2.0
"""The API for asyncio. Subscriptions wait in the event loop, and the other calls on its default executor.

    async with await boato.aio.Peer.start(join="127.0.0.1:7470") as peer:
        async for event in await peer.subscribe("news"):
            print(event.text)

The arguments are those of the blocking classes. Cancelling a call does not undo it.
"""
from __future__ import annotations

import asyncio
import os
from typing import Any, Callable, Coroutine, Generic, ParamSpec, TypeVar

from . import _messages, _peer
from ._library import Error, Timeout
from ._messages import Event, Request

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R")


def _wrapped(function: Callable[P, T], wrap: Callable[[T], R]) -> Callable[P, Coroutine[Any, Any, R]]:
    async def run(*arguments: P.args, **options: P.kwargs) -> R:
        return wrap(await asyncio.to_thread(function, *arguments, **options))
    return run


def _in_thread(function: Callable[P, T]) -> Callable[P, Coroutine[Any, Any, T]]:
    def same(value: T) -> T:
        return value

    return _wrapped(function, same)


class _Stream(Generic[T]):
    async def get(self) -> T:
        raise NotImplementedError

    def __aiter__(self) -> _Stream[T]:
        return self

    async def __anext__(self) -> T:
        try:
            return await self.get()
        except Error as error:
            if error.code != "closed":
                raise
            raise StopAsyncIteration from None


class _Polled(_Stream[T]):
    def __init__(self, source: _peer.ItemSource, take: Callable[[float], T]) -> None:
        self._source, self._take = source, take

    async def get(self) -> T:
        await asyncio.sleep(0)  # a busy subscription must not starve the other tasks
        while True:
            try:
                return self._take(0)
            except Timeout:
                await self._readable()

    async def _readable(self) -> None:
        # The copy stays open if another task closes the subscription. The timer lets get() notice that.
        loop, woken, descriptor = asyncio.get_running_loop(), asyncio.Event(), os.dup(self._source.fileno())
        loop.add_reader(descriptor, woken.set)
        timer = loop.call_later(0.5, woken.set)
        try:
            await woken.wait()
        finally:
            timer.cancel()
            loop.remove_reader(descriptor)
            os.close(descriptor)

    def close(self) -> None:
        self._source.close()

    async def __aenter__(self: R) -> R:
        return self

    async def __aexit__(self, *_: Any) -> None:
        self.close()


class Subscription(_Polled[Event]):
    def __init__(self, blocking: _peer.Subscription) -> None:
        super().__init__(blocking, blocking.get)
        self.commit = _in_thread(blocking.commit)


class Responder(_Polled[Request]):
    def __init__(self, blocking: _peer.Responder) -> None:
        super().__init__(blocking, blocking.get)


class Topic:
    def __init__(self, blocking: _peer.Topic) -> None:
        self.publish = _in_thread(blocking.publish)
        self.wait_subscribers = _in_thread(blocking.wait_subscribers)


class Lease:
    def __init__(self, blocking: _messages.Lease) -> None:
        self._blocking, self.event, self.tries = blocking, blocking.event, blocking.tries
        self.ack = _in_thread(blocking.ack)
        self.nack = _in_thread(blocking.nack)
        self.extend = _in_thread(blocking.extend)

    async def __aenter__(self) -> Lease:
        return self

    async def __aexit__(self, failure: type[BaseException] | None, *_: Any) -> None:
        await asyncio.to_thread(self._blocking.__exit__, failure)


class Queue(_Stream[Lease]):
    def __init__(self, blocking: _peer.Queue) -> None:
        self._blocking = blocking
        self.put = _in_thread(blocking.put)

    async def get(self) -> Lease:
        while True:
            try:
                return Lease(await asyncio.to_thread(self._blocking.get, 0.5))
            except Timeout:
                continue


class Peer:
    def __init__(self, blocking: _peer.Peer) -> None:
        self.id, self.address = blocking.id, blocking.address
        self.topic = _wrapped(blocking.topic, Topic)
        self.subscribe = _wrapped(blocking.subscribe, Subscription)
        self.queue = _wrapped(blocking.queue, Queue)
        self.request = _in_thread(blocking.request)
        self.respond = _wrapped(blocking.respond, Responder)
        self.close = _in_thread(blocking.close)

    @staticmethod
    async def start(*arguments: Any, **options: Any) -> Peer:
        return Peer(await asyncio.to_thread(_peer.Peer, *arguments, **options))

    async def __aenter__(self) -> Peer:
        return self

    async def __aexit__(self, *_: Any) -> None:
        await self.close()
