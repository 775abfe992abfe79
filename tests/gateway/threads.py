#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Requests that wait for a quorum take no thread of the node, and the node can stop while they wait."""
import os
import signal
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pika
from kafka.protocol.metadata import MetadataRequest

from harness import Gateways, main, until

sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), folder) for folder in ("kafka", "mqtt")]
import kafka_lab  # noqa: E402
import raw  # noqa: E402

CLIENTS = 24
SPARE_THREADS = 4  # libuv starts its pool at the first use
UNSENT = 8  # the exit code of a node that closes with unacknowledged events


def is_stopped(pid):
    """SIGSTOP takes effect only when the process is scheduled, and a thread may answer a request before that."""
    states = [path.read_text().rpartition(")")[2].split()[0] for path in Path(f"/proc/{pid}/task").glob("*/stat")]
    return set(states) == {"T"}


class Waiting:
    """A protocol adds `request`. It connects one client, and returns a function that needs the other nodes."""

    options = ()

    def setUp(self):
        self.cluster = Gateways(self.protocol, "--set", "node.drain=1s", *self.options)
        self.addCleanup(self.cluster.close)
        self.node = self.cluster.nodes[0]

    def closing(self, client):
        self.addCleanup(client.close)
        return client

    def threads(self):
        return len(os.listdir(f"/proc/{self.node.pid}/task"))

    def test_waiting_requests_take_no_thread(self):
        requests = [self.request(index) for index in range(CLIENTS)]
        before = self.threads()
        for other in self.cluster.nodes[1:]:
            other.send(signal.SIGSTOP)
            self.addCleanup(other.send, signal.SIGCONT)
            until(lambda: is_stopped(other.pid), "the other node has stopped")
        with ThreadPoolExecutor(CLIENTS) as clients:
            pending = [clients.submit(request) for request in requests]
            samples = []
            for _ in range(10):
                unanswered = len(wait(pending, 0.05).not_done)
                samples.append((unanswered, self.threads()))
            code = self.node.stop()
        self.assertEqual(samples[0][0], CLIENTS, "the requests did not wait")
        self.assertLessEqual(max(count for _, count in samples), before + SPARE_THREADS, samples)
        self.assertIn(code, (0, UNSENT), self.node.err())


class Kafka(Waiting, unittest.TestCase):
    protocol = "kafka"

    def request(self, index):
        wire, topic = self.closing(kafka_lab.Wire(self.node.port)), f"topic{index}"
        self.assertEqual(wire.ask(MetadataRequest[1]([topic])).topics[0][0], 0)
        return lambda: wire.produce(topic, kafka_lab.batch([b"waits"]))


class Amqp(Waiting, unittest.TestCase):
    protocol = "amqp"

    def request(self, index):
        channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.node.port)).channel()
        channel.queue_declare("work", durable=True)
        return lambda: channel.basic_get("work")


class Mqtt(Waiting, unittest.TestCase):
    protocol = "mqtt"
    options = ("--set", "mqtt.native=native/#")

    def request(self, index):
        """The gateway opens a topic for each new native name, and asks the other nodes about it."""
        client = self.closing(raw.Raw(self.node.port))
        self.assertEqual(client.connect(None).connack.reason, 0)
        return lambda: client.publish(f"native/{index}", b"waits", 1)


if __name__ == "__main__":
    main()
