#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The MQTT and AMQP state of release 0.4.0 continues. tests/gateway/kafka/formats.py has the Kafka state."""
import contextlib
import os
import sys

import pika

from client import FixtureTest, Host
from harness import main, until

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "gateway", "mqtt"))
from raw import PUBLISH, Raw  # noqa: E402

LARGE = b"picture " * 20_000  # above 128 KiB, so a session keeps it in entries `b/`
PARCELS = [b"parcel 0", b"parcel 1"]


class Gateway(Host):
    def __init__(self, lab, **how):
        super().__init__(lab, "gateway", "--mqtt", lab.address(), "--amqp", lab.address(), disk=True, **how)

    def port(self, protocol):
        return int(self.ready()[protocol].rsplit(":", 1)[1])

    def mqtt(self, client):
        def attempt():
            connection = self.lab.resources.enter_context(contextlib.closing(Raw(self.port("mqtt"))))
            return connection.connect(client, clean=False, session_expiry=86400).connack.reason == 0 and connection
        return until(attempt, f"{client} is connected")

    @contextlib.contextmanager
    def amqp(self):
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port("amqp"))) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            yield channel


def send_parcel(channel, body):
    properties = pika.BasicProperties(delivery_mode=2, headers={"weight": 3})
    channel.basic_publish("post", "parcel.north", body, properties, mandatory=True)


def fill_gateway(lab):
    """Makes the folder `gateway` for make_fixture.py. Returns the packet ID of the unacknowledged message."""
    node = Gateway(lab)
    sender, reader = node.mqtt("sender"), node.mqtt("reader")
    sender.publish("home/camera", LARGE, 1, retain=True)
    reader.subscribe("home/#", 2)
    unacknowledged = reader.expect(PUBLISH)
    reader.disconnect()
    for qos in (1, 2):
        sender.publish("home/lamp", f"command {qos}", qos)
    sender.disconnect()
    with node.amqp() as channel:
        for exchange in ("post", "north"):
            channel.exchange_declare(exchange, "topic", durable=True)
        channel.queue_declare("parcels", durable=True, arguments={"x-max-priority": 3})
        channel.exchange_bind("north", "post", "*.north")
        channel.queue_bind("parcels", "north", "parcel.#")
        for body in PARCELS:
            send_parcel(channel, body)
    until(lambda: b"b/reader\t" in node.run("sub", "boato/mqtt/state", "--from", "beginning", "--exit-at-end").out,
          "the entries of the large message")
    node.stop()
    return unacknowledged.id


class StoredGateways(FixtureTest):
    release = "0.4.0"

    def test_an_mqtt_session_resumes_with_its_messages(self):
        node = Gateway(self.lab, clock=self.clock)
        reader = node.mqtt("reader")
        self.assertEqual(reader.connack.present, 1)
        again = reader.message()
        self.assertEqual((again.id, again.dup, again.payload), (self.expected["mqtt_packet"], True, LARGE))
        node.mqtt("sender").publish("home/lamp", "new", 1)
        self.assertEqual([(message.qos, message.payload) for message in (reader.message() for _ in range(3))],
                         [(1, b"command 1"), (2, b"command 2"), (1, b"new")])
        other = node.mqtt("other")
        other.subscribe("home/camera", 1)
        self.assertEqual(other.message().payload, LARGE)

    def test_amqp_keeps_its_declarations_and_messages(self):
        with Gateway(self.lab, clock=self.clock).amqp() as channel:
            send_parcel(channel, b"new")
            for body in (*PARCELS, b"new"):
                method, properties, taken = channel.basic_get("parcels", auto_ack=True)
                self.assertEqual((taken, method.routing_key, properties.headers), (body, "parcel.north", {"weight": 3}))
            declared = channel.queue_declare("parcels", durable=True, arguments={"x-max-priority": 3})
            self.assertEqual(declared.method.message_count, 0)


if __name__ == "__main__":
    main()
