#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A node is suspended with unread packets of its clients, which go on at another node."""
import base64
import contextlib
import os
import signal
import time
import unittest
from collections.abc import Iterator
from typing import Any

from harness import Control, Gateways, main, until
from raw import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, Raw, connect_packet, unique


def saved_connection(name: str, will: str) -> bytes:
    """A write to the gateways' table: an unknown gateway has a connection with this will. `name` is also its ID."""
    def field(data: bytes) -> bytes:
        return len(data).to_bytes(4) + data
    message = b"\1\1" + bytes(13) + b"".join(field(text.encode()) for text in (name, name, "", will))
    record = b"\2" + (1).to_bytes(8) + b"\7" * 32 + bytes(20) + field(message) + bytes(42)
    return b"\1\0" + field(f"c/{name}".encode()) + b"\1" + field(record) + bytes(8)


class Suspension(unittest.TestCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(Gateways("mqtt", "--set", "mqtt.native=plant/#"))

    def setUp(self) -> None:
        self.a, self.b, self.c = self.cluster.nodes
        self.name = unique("name")
        self.will = {"name": self.name, "payload": "Offline", "qos": 2, "retain": True}
        self.watcher = self.connect(self.a)
        self.watcher.subscribe(self.name, 1)
        self.assertEqual(self.delivered(), [])

    def connect(self, node: Any, client: str | None = None, **more: Any) -> Any:
        def attempt() -> Any:
            connection = self.enterContext(contextlib.closing(Raw(node.port))).connect(client, **more)
            return connection.connack.reason == 0 and connection
        return until(attempt, "the client connects")

    @contextlib.contextmanager
    def suspended(self) -> Iterator[None]:
        self.c.send(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self.c.pid, os.WSTOPPED)
            yield
        finally:
            self.c.send(signal.SIGCONT)

    def delivered(self) -> list[str]:
        """What the watcher gets before a new message from the node that was suspended."""
        marker = unique("marker")

        def publish() -> bool:
            client = self.connect(self.c, clean=False)
            client.send(client.publish_packet(self.name, marker, 1))
            return bool(client.read().kind == PUBACK)
        until(publish, "the node publishes")
        payloads = iter(lambda: self.watcher.message().payload.decode(), marker)
        return [payload for payload in payloads if not payload.startswith("marker")]

    def retained(self) -> list[bytes]:
        readers = [self.connect(node) for node in self.cluster.nodes]
        for reader in readers:
            reader.subscribe(self.name)
        return [reader.message().payload for reader in readers]

    def test_qos_2_is_not_repeated(self) -> None:
        old = self.connect(self.c, session_expiry=600)
        old.publish(self.name, "first", 2)
        with self.suspended():
            old.send(old.publish_packet(self.name, "second", 2, 9))
            new = self.connect(self.b, old.client, clean=False, session_expiry=600)
            new.send(new.publish_packet(self.name, "second", 2, 9, dup=True))
            new.expect(PUBREC)
            new.ack(PUBREL, 9)
            new.expect(PUBCOMP)
        self.assertEqual(self.delivered(), ["first", "second"])

    def test_an_unread_packet_is_not_repeated_in_a_native_topic(self) -> None:
        self.name = f"plant/{self.name}"
        self.watcher.subscribe(self.name, 1)
        old = self.connect(self.c, session_expiry=600)
        old.publish(self.name, "first", 2)
        self.assertEqual(self.delivered(), ["first"])
        with self.suspended():
            old.send(old.publish_packet(self.name, "second", 2, 9))
            new = self.connect(self.b, old.client, clean=False, session_expiry=600)
            new.send(new.publish_packet(self.name, "second", 2, 9, dup=True))
            self.assertEqual(self.watcher.message().payload, b"second")
        self.assertEqual(self.delivered(), [])

    def test_nothing_of_a_connection_follows_its_will(self) -> None:
        old, staying = self.connect(self.c, will=self.will), self.connect(self.c)
        staying.publish("other", "", 1)
        with self.suspended():
            old.send(old.publish_packet(self.name, "stale"), old.publish_packet(self.name, "stale", retain=True))
            old.close()
            self.connect(self.b, old.client).publish(self.name, "Online", 1, retain=True)
            self.assertEqual([self.watcher.message().payload for _ in range(2)], [b"Offline", b"Online"])
        self.assertEqual(self.delivered(), [])
        self.assertEqual(self.retained(), [b"Online"] * 3)
        # The fence has ended the epoch of this connection too.
        staying.publish(self.name, "still here", 2)
        self.assertEqual(self.delivered(), ["still here"])

    def test_an_abandoned_connect_takes_nothing_over(self) -> None:
        with self.suspended():
            with contextlib.closing(Raw(self.c.port)) as abandoned:
                abandoned.send(connect_packet(self.name, will=self.will))
            device = self.connect(self.b, self.name, will=self.will)
            device.publish(self.name, "Online", 1, retain=True)
        self.assertEqual(self.delivered(), ["Online"])
        self.assertEqual(device.ping(), [])

    def test_a_device_that_stays_is_disconnected_after_its_will(self) -> None:
        device = self.connect(self.c, will=self.will)
        with self.suspended():
            self.assertEqual(self.watcher.message().payload, b"Offline")
        self.assertEqual(device.ending(), 0x89)
        self.assertEqual(self.delivered(), [])
        self.connect(self.c, device.client, will=self.will).publish(self.name, "Online", 1, retain=True)
        self.assertEqual(self.retained(), [b"Online"] * 3)

    def test_a_gateway_that_saves_a_connection_is_not_taken_for_failed(self) -> None:
        """A resumed node can save a connection before the others list it again. This test acts as that node."""
        control, saves = Control(self.cluster, "a"), 60
        for number in range(1, saves + 1):
            write = base64.b64encode(saved_connection(self.name, str(number))).decode()
            self.assertEqual(control.ask(topic="boato/mqtt/state", payload_b64=write)["t"], "receipt")
            time.sleep(0.15)
        self.assertEqual(self.watcher.message().payload.decode(), str(saves))

    def test_a_shared_message_with_qos_2_stays_with_its_session(self) -> None:
        jobs = unique("jobs")
        first, publisher = self.connect(self.c, session_expiry=600), self.connect(self.a)
        first.subscribe(f"$share/g/{jobs}", 2)
        publisher.publish(jobs, "job", 2)
        sent = first.expect(PUBLISH)
        large, payload = self.connect(self.c, session_expiry=600), os.urandom(200_000)
        large.subscribe(f"$share/g/{jobs}/large", 2)
        publisher.publish(f"{jobs}/large", payload, 2)
        sent_large = large.expect(PUBLISH)
        with self.suspended():
            again = self.connect(self.b, first.client, clean=False, session_expiry=600).message()
            again_large = self.connect(self.b, large.client, clean=False, session_expiry=600).message()
        self.assertEqual((again.id, again.dup, again.payload), (sent.id, True, b"job"))
        self.assertEqual((again_large.id, again_large.dup, again_large.payload == payload), (sent_large.id, True, True))


if __name__ == "__main__":
    main()
