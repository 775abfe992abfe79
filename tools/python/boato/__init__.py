# SPDX-License-Identifier: Apache-2.0
"""An embedded peer of boato. The module boato.aio has the same classes for asyncio.

    with boato.Peer(join="127.0.0.1:7470") as peer, peer.subscribe("news") as news:
        peer.topic("news").publish("hello")
        for event in news:
            print(event.text)
"""
from ._library import Error, Timeout
from ._messages import Event, Gap, Lease, MissedEvents, Request, Status
from ._peer import Peer, Publication, Queue, Responder, Subscription, Topic

__all__ = ["Error", "Event", "Gap", "Lease", "MissedEvents", "Peer", "Publication", "Queue", "Request", "Responder",
           "Status", "Subscription", "Timeout", "Topic"]
