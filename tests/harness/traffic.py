# SPDX-License-Identifier: Apache-2.0
"""Measures what a node with filters receives, as the kernel counts it."""
import os
import re
import subprocess
import threading
import time

from .control import Control
from .waiting import until

EVENT_BYTES = 1024


def socket_bytes(node):
    """The bytes that the node's open TCP connections have received."""
    listing = subprocess.check_output([*node.enter, "ss", "-tinpHO", "state", "established"], text=True)
    return sum(int(count) for line in listing.splitlines() if f"pid={node.pid}," in line
               for count in re.findall(r"bytes_received:(\d+)", line))


def cpu_seconds(node):
    tasks = f"/proc/{node.pid}/task"
    total = 0
    for task in os.listdir(tasks):
        with open(f"{tasks}/{task}/schedstat", encoding="ascii") as file:
            total += int(file.read().split()[0])
    return total / 1e9


class DeviceFollower:
    """Subscriptions at one node, each for the events of one device. One published event in a hundred matches."""

    def __init__(self, node, topic, devices, by_name=False, event_bytes=EVENT_BYTES, **options):
        self.event_bytes = event_bytes
        self.node, self.topic, self.devices, self.by_name = node, topic, devices, by_name
        self.control = Control(node.lab, node.name)
        self.control.exchange(({"do": "sub", **self.selection(device), **options} for device in range(devices)),
                              lambda answer: answer.get("item", {}).get("state") == "ready")

    def selection(self, device):
        if self.by_name:
            return {"pattern": f"{self.topic}/dev-{device:05}"}
        return {"pattern": self.topic, "where": f"device = 'dev-{device:05}'"}

    def event(self, number):
        """The first event matches."""
        device = f"dev-{number * 7919 // 100 % self.devices:05}" if number % 100 == 0 else f"other-{number % 97}"
        return {"do": "pub", "topic": f"{self.topic}/{device}" if self.by_name else self.topic,
                "payload": f"{number:<{self.event_bytes}}", "attrs": {"device": device}}

    def publish(self, node, count, rate):
        control = Control(node.lab, node.name)
        if rate is None:
            return control.exchange(map(self.event, range(count)), lambda answer: answer.get("done"))
        start = time.monotonic()
        reader = threading.Thread(target=lambda: [control.outcome() for _ in range(count)])
        reader.start()
        for number in range(count):
            time.sleep(max(0, start + number / rate - time.monotonic()))
            control.request(**self.event(number))
        return reader.join()

    def await_matches(self, count):
        """Fails on a gap, and if a match is missing or comes twice."""
        missing = set(range(0, count, 100))
        while missing:
            item = self.control.read().get("item", {})
            if item.get("t") == "gap":
                raise AssertionError(f"a gap: {item}")
            if item.get("t") == "event":
                missing.remove(int(item["payload"]))

    def measure(self, publisher, count, rate=None):
        """Publishes, and returns the node's share of the published bytes and its CPU seconds per match."""
        def filter_of(node):
            return [member["interest"] for member in node.run("peers", "--topic", self.carrier(), "--json").objects()
                    if member["id"] == self.node.id]
        holder = Control(publisher.lab, publisher.name)
        holder.exchange([{"do": "sub", **self.selection(99999)}],
                        lambda answer: answer.get("item", {}).get("state") == "ready")
        until(lambda: filter_of(publisher) == filter_of(self.node) != [], "the publisher knows the filters")
        received, used = socket_bytes(self.node), cpu_seconds(self.node)
        self.publish(publisher, count, rate)
        self.await_matches(count)
        time.sleep(0.3)  # for the traffic behind the last match
        return ((socket_bytes(self.node) - received) / (count * self.event_bytes),
                (cpu_seconds(self.node) - used) / (count // 100))

    def carrier(self):
        return f"{self.topic}/#" if self.by_name else self.topic
