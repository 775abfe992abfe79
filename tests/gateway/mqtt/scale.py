#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Many connections and many names. The regular check does not run it. Use an optimised build."""
import resource
import time
import unittest

import raw
from harness import SANITIZED, Gateways, main
from raw import PUBACK, SUBACK, Raw

CONNECTIONS, NAMES, BATCH = 5000, 100000, 1000


class Scale(unittest.TestCase):
    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        cluster = Gateways("mqtt")
        self.addCleanup(cluster.close)
        self.nodes = cluster.nodes

    def connect(self, node, **more):
        client = Raw(node.port)
        self.addCleanup(client.close)
        return client.connect(**more)

    def test_idle_connections(self):
        """Each has a subscription and a will."""
        node, publisher = self.nodes[0], self.connect(self.nodes[0])
        publisher.publish("first", "x", 1, retain=True)
        before, clients = node.memory(), []
        for number in range(CONNECTIONS):
            clients.append(self.connect(node, will=dict(name=f"device/{number}/state", payload="offline")))
            clients[-1].subscribe(f"device/{number}/command", 1)
        publisher.publish("last", "x", 1, retain=True)
        each = (node.memory() - before) / CONNECTIONS
        print(f"{each / 1024:.1f} KiB for each of {CONNECTIONS} connections")
        if not SANITIZED:
            self.assertLessEqual(each, 16 * 1024)
        self.connect(self.nodes[1]).publish("device/4321/command", "on")
        self.assertEqual(clients[4321].message().payload, b"on")

    def test_sessions_resume_at_once(self):
        """Each has missed ten messages, and has to find them among those of all others."""
        def connect_all(node):
            clients = [Raw(node.port, 4) for _ in range(BATCH)]
            for number, client in enumerate(clients):
                self.addCleanup(client.close)
                client.send(raw.connect_packet(f"device{number}", 4, clean=False))
            self.assertEqual({client.read().reason for client in clients}, {0})
            return clients

        a, b, c = self.nodes
        publisher = self.connect(b)
        for number, client in enumerate(connect_all(a)):
            client.subscribe(f"device/{number}", 1)
            publisher.publish("other", "each session gets another position", 1)
            client.disconnect()
        for turn in range(10):
            publisher.send(*(publisher.publish_packet(f"device/{n}", str(turn), 1, n + 1) for n in range(BATCH)))
            self.assertEqual({publisher.expect(PUBACK).reason for _ in range(BATCH)}, {0})
        began = time.monotonic()
        for client in connect_all(c):
            self.assertEqual([int(client.message().payload) for _ in range(10)], list(range(10)))
        print(f"{BATCH} sessions have caught up in {time.monotonic() - began:.1f} s")

    def test_names(self):
        """Each name has a subscription of its own, and a retained message."""
        a, b, c = self.nodes
        batches = [[f"site/{first // BATCH}/sensor/{number}" for number in range(first, first + BATCH)]
                   for first in range(0, NAMES, BATCH)]
        publisher, began = self.connect(a), time.monotonic()
        for names in batches:
            client = self.connect(b)
            client.send(client.subscribe_packet([(name, 1) for name in names]))
            self.assertEqual(client.expect(SUBACK).payload, b"\1" * BATCH)
            publisher.send(*(publisher.publish_packet(name, name, 1, id, retain=True)
                             for id, name in enumerate(names, 1)))
            self.assertEqual({publisher.expect(PUBACK).reason for _ in names}, {0})
            self.assertEqual([client.message().name for _ in names], names)
        late = self.connect(c)
        late.subscribe("site/#", 1)
        self.assertEqual({late.message().name for _ in range(NAMES)}, {name for names in batches for name in names})
        print(f"{NAMES} names in {time.monotonic() - began:.1f} s; MiB per node:",
              *(node.memory() >> 20 for node in self.nodes))


if __name__ == "__main__":
    main()
