# SPDX-License-Identifier: Apache-2.0
"""What the AMQP tests share: connections with pika, and a client that writes frames itself."""
import contextlib
import os
import socket
import struct
import unittest

import pika
from pika import spec
from harness import PATIENCE, until

HERE = os.path.dirname(os.path.abspath(__file__))


class AmqpTest(unittest.TestCase):
    ports = []  # of three nodes
    login = ("guest", "guest")

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1]

    def connect(self, node, login=None, **options):
        options = {"port": self.ports[node], "credentials": pika.PlainCredentials(*(login or self.login)), **options}
        connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", **options))

        def close():
            with contextlib.suppress(pika.exceptions.AMQPError):
                connection.close()
        self.addCleanup(close)
        return connection

    def channel(self, node, **options):
        """A channel with confirms, on a connection of its own."""
        channel = self.connect(node, **options).channel()
        channel.confirm_delivery()
        return channel

    def both_kinds(self, arguments=None):
        """A shared queue and an exclusive one, each with a channel that sends and one that reads."""
        for exclusive in (False, True):
            reader, queue = self.channel(1), f"{self.name}-{exclusive}"
            reader.queue_declare(queue, exclusive=exclusive, arguments=arguments)
            yield self.channel(0), reader, queue

    def listen(self, channel, queue, **options):
        """Starts a consumer. The list gets (method, properties, body) while wait() runs."""
        got = []
        channel.basic_consume(queue, lambda _, *message: got.append(message), **options)
        return got

    def wait(self, condition, *channels):
        def step():
            for channel in channels:
                channel.connection.process_data_events(0.01)
            return condition()
        until(step, "deliveries")

    def drain(self, channel, queue):
        return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))

    def depth(self, channel, queue):
        return channel.queue_declare(queue, passive=True).method.message_count

    @contextlib.contextmanager
    def refused(self, code):
        """The server closes the channel for codes from 400 to 499, and otherwise the connection."""
        errors = pika.exceptions
        with self.assertRaises(errors.ChannelClosedByBroker if code // 100 == 4
                               else errors.ConnectionClosedByBroker) as caught:
            yield
        self.assertEqual(caught.exception.reply_code, code, caught.exception)


def frame(kind, channel, payload):
    return struct.pack(">BHI", kind, channel, len(payload)) + payload + b"\xce"


class RawClient:
    """It sends and reads only when it is told to."""

    def __init__(self, port, login=None, heartbeat=0):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE)
        self.input = self.socket.makefile("rb")
        if login:
            self.socket.sendall(b"AMQP\0\0\x09\x01")
            self.read()
            self.call(spec.Connection.StartOk({}, "PLAIN", "\0%s\0%s" % login), 0)
            self.send(spec.Connection.TuneOk(2047, 131072, heartbeat), 0)
            self.call(spec.Connection.Open(), 0)
            self.call(spec.Channel.Open())

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, method, channel=1):
        self.socket.sendall(pika.frame.Method(channel, method).marshal())

    def publish(self, queue, bodies):
        self.socket.sendall(b"".join(
            pika.frame.Method(1, spec.Basic.Publish(routing_key=queue)).marshal()
            + pika.frame.Header(1, len(body), spec.BasicProperties(delivery_mode=2)).marshal() + frame(3, 1, body)
            for body in bodies))

    def read(self):
        """The next method, or the next other frame. None at the end."""
        head = self.input.read(7)
        if len(head) < 7:
            return None
        decoded = pika.frame.decode_frame(head + self.input.read(struct.unpack(">I", head[3:])[0] + 1))[1]
        return getattr(decoded, "method", decoded)

    def call(self, method, channel=1):
        self.send(method, channel)
        return next(answer for answer in iter(self.read, None) if not isinstance(answer, pika.frame.Heartbeat))

    def message(self):
        method, header, body = self.read(), self.read(), b""
        while len(body) < header.body_size:
            body += self.read().fragment
        return method, body
