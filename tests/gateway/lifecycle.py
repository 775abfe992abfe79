#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The same start-ups, restarts and pauses for each protocol. Every acknowledged message must reach the consumer.

Clients connect again after any error, as applications do. BOATO_FULL=1 adds the slow cases.
"""
import contextlib
import itertools
import os
import signal
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import pika
from kafka.protocol.metadata import MetadataRequest

from harness import FULL, Gateways, main, until

sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), folder) for folder in ("kafka", "mqtt")]
import kafka_lab  # noqa: E402
import raw  # noqa: E402

slow = unittest.skipUnless(FULL, "BOATO_FULL=1 runs it")


class Scenarios:
    """A protocol adds three methods. `prepare` makes the consumer's topic, queue or session. `publish` yields the
    values that were acknowledged, and `consume` those that have arrived."""

    def start(self, **more):
        self.cluster = Gateways(self.protocol, **more)
        self.addCleanup(self.cluster.close)
        self.nodes, self.acknowledged, self.numbers = self.cluster.nodes, set(), itertools.count()

    def send(self, index, count):
        for value in self.publish(self.nodes[index].port, (b"%d" % next(self.numbers) for _ in range(count))):
            self.acknowledged.add(value)

    def retry(self, step):
        errors = []

        def attempt():
            try:
                step()
                return True
            except Exception as error:
                errors[:] = [error]
        until(attempt, errors)

    def use(self, index):
        self.retry(lambda: self.send(index, 5))

    @contextlib.contextmanager
    def load(self):
        stop = threading.Event()

        def run(index):
            while not stop.wait(0.01):
                with contextlib.suppress(Exception):
                    self.send(index, 20)
        with ThreadPoolExecutor() as pool:
            pool.map(run, range(len(self.nodes)))
            try:
                yield
            finally:
                stop.set()

    def need_all(self, index):
        missing = set(self.acknowledged)
        self.assertTrue(missing)

        def read():
            for value in self.consume(self.nodes[index].port):
                missing.discard(value)
                if not missing:
                    return
            self.fail(f"{len(missing)} of {len(self.acknowledged)} are missing")
        self.retry(read)

    def first_use_everywhere(self, on_disk):
        """No client gets an error here."""
        self.start(on_disk=on_disk)

        def first_use(index):
            self.prepare(self.nodes[index].port, index)
            self.send(index, 5)
        with ThreadPoolExecutor() as pool:
            list(pool.map(first_use, range(3)))
        self.need_all(1)

    def test_first_use_at_all_nodes_at_once_on_disk(self):
        self.first_use_everywhere(True)

    def test_first_use_at_all_nodes_at_once_in_memory(self):
        self.first_use_everywhere(False)

    def test_all_nodes_are_killed_under_load(self):
        self.start()
        self.prepare(self.nodes[0].port, 0)
        with self.load():
            self.use(1)
            for node in self.nodes:
                node.kill()
            with ThreadPoolExecutor() as pool:
                list(pool.map(self.cluster.restart, range(3)))
            self.use(2)
        self.need_all(1)

    def rolling_restart(self, on_disk):
        self.start(on_disk=on_disk)
        self.prepare(self.nodes[0].port, 0)
        with self.load():
            for index in range(3):
                self.use(index)
                self.assertEqual(self.nodes[index].stop(), 0)
                self.cluster.restart(index)
            self.use(2)
        self.need_all(2)

    @slow
    def test_rolling_restart_on_disk(self):
        self.rolling_restart(True)

    @slow
    def test_rolling_restart_in_memory(self):
        self.rolling_restart(False)

    @slow
    def test_a_lone_node_gets_company_and_leaves(self):
        self.start(size=1)
        self.prepare(self.nodes[0].port, 0)
        self.use(0)
        for name in "bcd":
            self.cluster.add(name)
            self.send(-1, 5)
        self.nodes[0].run("leave").ok()
        self.nodes[0].kill()
        self.use(1)
        self.need_all(2)

    @slow
    def test_each_node_hangs_for_a_while(self):
        self.start()
        self.prepare(self.nodes[0].port, 0)
        with self.load():
            for index, node in enumerate(self.nodes):
                self.use(index)
                node.send(signal.SIGSTOP)
                try:
                    self.use(index - 1)
                finally:
                    node.send(signal.SIGCONT)
        self.need_all(2)


class Kafka(Scenarios, unittest.TestCase):
    protocol = "kafka"

    def prepare(self, port, _):
        with contextlib.closing(kafka_lab.Wire(port)) as wire:
            self.assertEqual(wire.ask(MetadataRequest[1](["work"])).topics[0][0], 0)

    def publish(self, port, values):
        """The consumer must find each value at the offset that its producer was told."""
        with contextlib.closing(kafka_lab.Wire(port)) as wire:
            for value in values:
                code, offset = wire.produce("work", kafka_lab.batch([value]))
                self.assertEqual(code, 0)
                yield offset, value

    def consume(self, port):
        with contextlib.closing(kafka_lab.Wire(port)) as wire:
            offset = 0
            while values := wire.fetch("work", offset, 1000)[1]:
                yield from enumerate(values, offset)
                offset += len(values)


class Amqp(Scenarios, unittest.TestCase):
    protocol = "amqp"

    @contextlib.contextmanager
    def channel(self, port):
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)) as connection:
            yield connection.channel()

    def prepare(self, port, _):
        with self.channel(port) as channel:
            channel.exchange_declare("all", "fanout")
            channel.queue_declare("work", durable=self.cluster.on_disk)
            channel.queue_bind("work", "all")

    def publish(self, port, values):
        with self.channel(port) as channel:
            channel.confirm_delivery()
            for value in values:
                channel.basic_publish("all", "", value)
                yield value

    def consume(self, port):
        with self.channel(port) as channel:
            for method, _, body in channel.consume("work", inactivity_timeout=2):
                if not method:
                    return
                yield body
                channel.basic_ack(method.delivery_tag)


class Mqtt(Scenarios, unittest.TestCase):
    protocol = "mqtt"

    def setUp(self):
        self.readers = []

    @contextlib.contextmanager
    def client(self, port, name=None, **more):
        with contextlib.closing(raw.Raw(port)) as client:
            self.assertEqual(client.connect(name, **more).connack.reason, 0)
            yield client

    def prepare(self, port, index):
        with self.client(port, f"reader{index}", clean=False, session_expiry=600) as client:
            self.assertEqual(client.subscribe("work", 1), 1)
        self.readers.append(client.client)

    def publish(self, port, values):
        with self.client(port) as client:
            for value in values:
                self.assertEqual(client.publish("work", value, 1), 0)
                yield value

    def consume(self, port):
        """The first session that had its SUBACK is older than every message."""
        with self.client(port, self.readers[0], clean=False, session_expiry=600) as client:
            client.socket.settimeout(5)
            with contextlib.suppress(TimeoutError):
                while True:
                    yield client.message().payload


if __name__ == "__main__":
    main()
