# SPDX-License-Identifier: Apache-2.0
"""The two sides of tools/bench/python_compare: python_clients.py SYSTEM serve|ask ADDRESS EVENTS.

The asking side publishes its events, and then sends requests one at a time. The serving side receives and answers.
"""
import importlib
import json
import queue
import sys
import time
from typing import Callable, NamedTuple

PAYLOAD = bytes(100)
REQUESTS = 2000


class Side(NamedTuple):
    event: Callable[[], object]  # sends or receives one
    request: Callable[[], object]  # asks or answers one
    close: Callable[[], object]


def boato_side(system: str, serves: bool, address: str) -> Side:
    boato = importlib.import_module("boato")
    peer = boato.Peer(address) if system == "boato.Peer" else boato.connect()
    if serves:
        requests, events = peer.respond("echo"), peer.subscribe("events")
        return Side(events.get, lambda: requests.get().reply(PAYLOAD), peer.close)
    topic = peer.topic("events")
    topic.wait_subscribers()
    return Side(lambda: topic.send(PAYLOAD), lambda: peer.request("echo", PAYLOAD, timeout=60), peer.close)


def zmq_side(serves: bool, address: str) -> Side:
    zmq = importlib.import_module("zmq")
    link = zmq.Context().socket(zmq.PAIR)
    (link.bind if serves else link.connect)(f"tcp://{address}")
    if serves:
        return Side(link.recv, lambda: link.send(link.recv()), lambda: link.context.destroy(linger=5000))
    return Side(lambda: link.send(PAYLOAD), lambda: (link.send(PAYLOAD), link.recv()), link.close)


def paho_side(serves: bool, address: str) -> Side:
    client = importlib.import_module("paho.mqtt.client").Client()
    inbox: queue.SimpleQueue[object] = queue.SimpleQueue()
    client.on_message = client.on_subscribe = lambda *received: inbox.put(received)
    host, port = address.split(":")
    client.connect(host, int(port))
    client.subscribe("to-server" if serves else "to-client")
    client.loop_start()
    inbox.get()

    def close() -> None:
        client.disconnect()
        client.loop_stop()
    if serves:
        return Side(inbox.get, lambda: (inbox.get(), client.publish("to-client", PAYLOAD)), close)
    return Side(lambda: client.publish("to-server", PAYLOAD),
                lambda: (client.publish("to-server", PAYLOAD), inbox.get()), close)


def rate(step: Callable[[], object], count: int) -> float:
    """The first step waits for the other side, and is not timed."""
    step()
    start = time.perf_counter()
    for _ in range(count):
        step()
    return count / (time.perf_counter() - start)


def main(system: str, role: str, address: str, events: str) -> None:
    serves = role == "serve"
    other = {"pyzmq": zmq_side, "paho": paho_side}.get(system)
    side = other(serves, address) if other else boato_side(system, serves, address)
    print("ready", flush=True)
    per_second = rate(side.event, int(events)), rate(side.request, REQUESTS)
    side.close()
    print(json.dumps({"receive": per_second[0]} if serves else {"send": per_second[0], "ask": per_second[1]}))


if __name__ == "__main__":
    main(*sys.argv[1:])
