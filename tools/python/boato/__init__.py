# SPDX-License-Identifier: Apache-2.0
"""boato for Python. The module boato.aio has the same classes for asyncio.

connect() uses the node on this host, and Peer() embeds a peer in this process.

    with boato.connect() as peer, peer.subscribe("news") as news:
        peer.topic("news").publish("hello")
        for event in news:
            print(event.text)
"""
from ._errors import Error, MissedEvents, Timeout
from ._messages import Bounds, Event, Gap, Member, Message, Page, Status
from ._operations import Request
from ._peer import Admin, Group, KeyValue, Lease, Peer, Publication, Queue, Responder, Subscription, Topic, connect
from ._tickets import issue_ticket

__all__ = ["Admin", "Bounds", "Error", "Event", "Gap", "Group", "KeyValue", "Lease", "Member", "Message",
           "MissedEvents", "Page", "Peer", "Publication", "Queue", "Request", "Responder", "Status", "Subscription",
           "Timeout", "Topic", "connect", "issue_ticket"]
