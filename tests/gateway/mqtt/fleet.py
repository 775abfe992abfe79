#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A thousand devices with wills, through a rolling restart and a crash."""
import contextlib
import random
import resource
import selectors
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import Gateways, main, until
from raw import PUBACK, Raw

DEVICES = 1000


class Device:
    """It announces itself as Tasmota does, and connects to another node when its connection ends."""

    def __init__(self, number, nodes):
        self.name, self.nodes, self.connection = f"tele/{number}/LWT", nodes, None

    def connect(self):
        self.close()
        with contextlib.suppress(OSError, AssertionError):
            self.connection = Raw(random.choice([node for node in self.nodes if node.running()]).port, 4)
            self.connection.connect(self.name, will=dict(name=self.name, payload="Offline", qos=1, retain=True))
            self.connection.send(self.connection.publish_packet(self.name, "Online", 1, retain=True))
            return self.connection.expect(PUBACK)

    def close(self):
        if self.connection:
            self.connection.close()


class Fleet(unittest.TestCase):
    def reconnect(self, devices):
        with selectors.DefaultSelector() as selector:
            for device in devices:
                selector.register(device.connection.socket, selectors.EVENT_READ, device)
            ended = [key.data for key, _ in selector.select(0)]
        for device in ended:
            until(device.connect, "a device connects")
        return len(ended)

    def states(self, node):
        with contextlib.closing(Raw(node.port).connect()) as reader:
            reader.subscribe("tele/+/LWT")
            return {got.name: got.payload for got in (reader.message() for _ in range(DEVICES))}

    def connect_devices(self, nodes):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        devices = [Device(number, nodes) for number in range(DEVICES)]
        for device in devices:
            self.addCleanup(device.close)
            until(device.connect, "a device connects")
        return devices

    def test_no_will_overtakes_a_device_that_returns_while_the_wills_are_published(self):
        cluster = self.enterContext(Gateways("mqtt"))
        *returning, last = self.connect_devices(cluster.nodes[:1])
        cluster.nodes[0].kill()
        time.sleep(2.3)  # the wills are published about three seconds after the crash
        with ThreadPoolExecutor(32) as pool:
            for device in returning:
                device.nodes = cluster.nodes
                pool.submit(until, device.connect, "a device connects")
                time.sleep(0.001)

        until(lambda: self.states(cluster.nodes[1])[last.name] == b"Offline", "the wills are published")
        offline = [name for name, state in self.states(cluster.nodes[1]).items() if state != b"Online"]
        self.assertEqual(offline, [last.name])

    def test_every_device_ends_in_its_true_state(self):
        cluster = self.enterContext(Gateways("mqtt"))
        devices = self.connect_devices(cluster.nodes)
        for index, node in enumerate(cluster.nodes):
            self.assertEqual(node.stop(), 0)
            self.assertGreater(self.reconnect(devices), 0)
            cluster.restart(index)
        # Every tenth device loses its power together with the node.
        cluster.nodes[0].kill()
        for device in devices[::10]:
            device.close()
        self.assertGreater(self.reconnect([device for number, device in enumerate(devices) if number % 10]), 0)

        wanted = {device.name: b"Online" if number % 10 else b"Offline" for number, device in enumerate(devices)}
        until(lambda: self.states(cluster.nodes[1]) == wanted, "the true states")
        for node in (cluster.restart(0), *cluster.nodes[1:]):
            self.assertEqual(self.states(node), wanted)


if __name__ == "__main__":
    main()
