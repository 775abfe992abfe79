# SPDX-License-Identifier: Apache-2.0
"""A program whose signal handler raises, cancels, forks and publishes at random moments.

Usage: signalled.py ADDRESS|connect sync|asyncio SEED. In the end it sends events until SIGTERM, whose handler
publishes, closes the peer, and prints how many events send() had accepted.
"""
import asyncio
import inspect
import itertools
import os
import random
import signal
import sys
import traceback
import warnings
from collections.abc import Callable
from types import FrameType
from typing import Any

import boato
import boato.aio

JOIN, STYLE, SEED = sys.argv[1:]
NAME = f"{STYLE}/{SEED}/{'connect' if JOIN == 'connect' else 'peer'}"
EVENTS, JOBS, LONG = 6000, 60, 60
PACKAGE = os.path.dirname(boato.__file__)
INTERRUPTED = object()


class Interrupt(BaseException):
    pass


class Disturber:
    """Only calls through attempt() are interrupted. Forks and publishes happen anywhere."""

    def __init__(self, peer: boato.Peer) -> None:
        self.random, self.topic = random.Random(SEED), peer.topic(f"{NAME}/notes", order="total")
        self.task: asyncio.Task[None] | None = None
        self.interrupts = self.interrupts_in_a_row = self.notes = 0
        self.is_attempting = False
        # A sanitizer's lock may be held at the fork.
        self.forks_left = 0 if os.environ.get("LD_PRELOAD") else 12
        self.helpers_wait, self.helpers_end = os.pipe()
        signal.signal(signal.SIGALRM, self.on_signal)
        self.arm()

    def arm(self) -> None:
        """Schedules the next signal.

        A queue's get() completes only if a round trip to the node fits between two signals. The pause therefore grows
        after 20 interrupted calls in a row, so that the program also finishes on a slow machine.
        """
        pause = self.random.choice((0.0002, 0.001, 0.005)) * (0.1 + self.random.random())
        signal.setitimer(signal.ITIMER_REAL, pause * max(1, self.interrupts_in_a_row / 20))

    def on_signal(self, _: int, frame: FrameType | None) -> None:
        if any(each.f_code is self.on_signal.__code__ for each, _ in traceback.walk_stack(frame)):
            return self.arm()
        chance = self.random.random()
        if chance < 0.02 and self.forks_left > 0:
            self.fork()
        elif chance < 0.05:
            self.notes += 1
            assert self.topic.publish("note", timeout=LONG) == self.notes
        stack = [each.f_code for each, _ in traceback.walk_stack(frame)]
        raises = self.attempt.__code__ in stack and any(code.co_filename.startswith(PACKAGE) for code in stack)
        if self.task and not raises and chance > 0.5:
            self.task.get_loop().call_soon_threadsafe(self.cancel)
        self.arm()
        if raises:
            raise Interrupt

    def cancel(self) -> None:
        if self.task and self.is_attempting:
            self.task.cancel()

    def fork(self) -> None:
        self.forks_left -= 1
        if os.fork() == 0:
            os.close(self.helpers_end)
            os.read(self.helpers_wait, 1)  # until the parent has ended
            os._exit(0)

    async def attempt(self, call: Callable[..., Any], *arguments: Any) -> Any:
        try:
            self.is_attempting = True
            result = await done(call(*arguments))
            self.interrupts_in_a_row = 0
            return result
        except (Interrupt, asyncio.CancelledError):
            self.interrupts += 1
            self.interrupts_in_a_row += 1
            return INTERRUPTED
        finally:
            self.is_attempting = False


async def done(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


async def publish(peer: Any, disturber: Disturber) -> list[bytes]:
    """An interrupted event may be missing. No event is stored twice or out of order. Returns the log."""
    log, accepted, choices = await done(peer.topic(NAME, order="total", durability="disk")), set(), random.Random(SEED)
    for number in range(EVENTS):
        call = log.publish if choices.random() < 0.01 else log.send
        if await disturber.attempt(call, str(number)) is not INTERRUPTED:
            accepted.add(number)
    await done(log.publish(str(EVENTS), timeout=LONG))
    stored: list[bytes] = []
    while stored[-1:] != [b"%d" % EVENTS]:
        stored += [event.payload for event in (await done(log.read(len(stored) + 1, timeout=LONG))).events]
    numbers = list(map(int, stored))
    assert numbers == sorted(set(numbers)), "an event was stored twice or out of order"
    assert accepted <= set(numbers), f"lost: {sorted(accepted - set(numbers))}"
    return stored


async def read(peer: Any, disturber: Disturber, stored: list[bytes], durable: str | None) -> None:
    events, got = await done(peer.subscribe(NAME, start="beginning", durable=durable, timeout=LONG)), []
    while got[-1:] != stored[-1:]:
        if (event := await disturber.attempt(events.get, LONG)) is not INTERRUPTED:
            got.append(event.payload)
    assert got == stored, f"{len(got)} of {len(stored)} events have arrived"
    events.close()


async def work(peer: Any, disturber: Disturber) -> None:
    jobs, got = await done(peer.queue(f"{NAME}/jobs", create=True, timeout=LONG)), []
    for number in range(JOBS):
        await done(jobs.put(str(number), timeout=LONG))
    while len(got) < JOBS:
        if (lease := await disturber.attempt(jobs.get, LONG)) is not INTERRUPTED:
            got.append((int(lease.event.text), lease.tries))
            await done(lease.ack(LONG))
    assert sorted(got) == [(number, 1) for number in range(JOBS)], got


async def send_until_term(blocking: boato.Peer, peer: Any) -> None:
    def on_term(*_: object) -> None:
        last_words.publish("bye", timeout=LONG)
        blocking.close(LONG)
        os.write(1, b"%d\n" % accepted)
        os._exit(0)
    last_words, accepted = blocking.topic(f"{NAME}/last", order="total", durability="disk"), 0
    topic = await done(peer.topic(f"{NAME}/last"))
    signal.signal(signal.SIGTERM, on_term)
    for accepted in itertools.count():
        if accepted == 100:
            print("sending", flush=True)
        await done(topic.publish(str(accepted), timeout=LONG) if accepted % 50 == 0 else topic.send(str(accepted)))


async def play() -> None:
    blocking = boato.connect() if JOIN == "connect" else boato.Peer(JOIN, timeout=LONG)
    peer, disturber = boato.aio.Peer(blocking) if STYLE == "asyncio" else blocking, Disturber(blocking)
    disturber.task = asyncio.current_task() if STYLE == "asyncio" else None
    try:
        stored = await publish(peer, disturber)
        for durable in (None, "reader"):
            await read(peer, disturber, stored, durable)
        await work(peer, disturber)
    finally:
        signal.signal(signal.SIGALRM, signal.SIG_IGN)
    assert disturber.interrupts > 0
    await send_until_term(blocking, peer)


def main() -> None:
    if STYLE == "asyncio":
        asyncio.run(play())
    else:
        play().send(None)  # it never suspends


warnings.simplefilter("ignore", DeprecationWarning)  # fork() beside threads
main()
