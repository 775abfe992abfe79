# SPDX-License-Identifier: Apache-2.0
"""The Python side of run.py, which describes the steps: actor.py sync|asyncio [INVITATION]."""
import asyncio
import contextlib
import inspect
import sys
import time
from typing import Any

import boato
import boato.aio

LONG = 60
KINDS = {"plain": {}, "aged": {"retain_for": 600}, "counted": {"retain_count": 1000}, "split": {"partitions": 3}}


async def done(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


async def enter(block: contextlib.AsyncExitStack, result: Any) -> Any:
    return await block.enter_async_context(await result) if inspect.isawaitable(result) else block.enter_context(result)


async def act(peer: Any, block: contextlib.AsyncExitStack, step: str, name: str, word: str) -> list[object]:
    if step == "declare":
        await done(peer.topic(name, order="total", durability="disk", **KINDS[word], timeout=LONG))
    elif step == "consume":
        events = await enter(block, peer.subscribe(name, start="beginning", durable="shared", timeout=LONG))
        return [f"{event.topic}:{event.text}" for event in [await done(events.get(LONG)) for _ in range(int(word))]]
    elif step == "ask":
        return [len(await done(peer.request_all(name, word, timeout=LONG)))]
    elif step in ("put", "work"):
        jobs = await done(peer.queue(name, durable=True, lease=3, bytes="1MiB", timeout=LONG))
        if step == "work":
            lease = await enter(block, jobs.get(LONG))
            time.sleep(int(word))
            return [lease.event.text, lease.tries]
        await done(jobs.put(word, timeout=LONG))
    else:
        topic = await done(peer.topic(name, timeout=LONG))
        if step == "pair":
            return [await done(topic.publish_all([boato.Message(word, key=word)] * 2, timeout=LONG))]
        if step == "read":
            page = await done(topic.read(int(word), timeout=LONG))
            return [*(event.text for event in page.events), (await done(topic.bounds(timeout=LONG))).last]
        await done(topic.publish(word, key=word, timeout=LONG))
    return []


async def main(style: str, invitation: str = "") -> None:
    start, connect = (boato.Peer, boato.connect) if style == "sync" else (boato.aio.Peer.start, boato.aio.connect)
    peer = await done(start(invitation=invitation, timeout=LONG) if invitation else connect(timeout=LONG))
    for line in sys.stdin:
        async with contextlib.AsyncExitStack() as block:
            words = await act(peer, block, *line.split())
        print(*words, flush=True)
    await done(peer.close())


asyncio.run(main(*sys.argv[1:]))
