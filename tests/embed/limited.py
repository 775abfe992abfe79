# SPDX-License-Identifier: Apache-2.0
"""Uses most kinds of thread and descriptor. Usage: limited.py peer|connect ADDRESS NAME=VALUE...

The variables are set after the imports. The variable FREE limits the further descriptors. An error is one line.
"""
import os
import queue
import resource
import sys

import boato
import boato._embedded

LONG = 30


def use(peer: boato.Peer) -> None:
    got: queue.SimpleQueue[boato.Event] = queue.SimpleQueue()
    with peer.subscribe("log", timeout=LONG).each(got.put) as events:
        events.fileno()
        peer.topic("log", timeout=LONG).publish("x", timeout=LONG)
        got.get(timeout=LONG)
    with peer.subscribe("log", start="beginning", timeout=LONG) as events:
        events.seek(1, LONG)
        events.get(LONG)
    peer.respond("requests").close()
    peer.admin.status()


kind, address, *pairs = sys.argv[1:]
os.environ.update(pair.split("=", 1) for pair in pairs)
if free := os.environ.get("FREE"):
    resource.setrlimit(resource.RLIMIT_NOFILE, (3 + int(free),) * 2)
try:
    with boato.connect(timeout=LONG) if kind == "connect" else boato.Peer(address, guest=True, timeout=LONG) as opened:
        use(opened)
except boato.Error as error:
    sys.exit(f"error: {error}")
