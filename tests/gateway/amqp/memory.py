#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a connection makes the gateway hold counts towards gateway.memory_max, also inside Proton."""
import contextlib
import os
import socket
import struct

import pika
from amqp_lab import RawClient, frame
from harness import PATIENCE, Gateways, main, until
from pika import spec
from proton import Message
from version_1 import Case

NULL, TRUE, FALSE = b"\x40", b"\x41", b"\x42"
OWN_LIMIT, COMMON_LIMIT = b"a quarter of gateway.memory_max", "the clients together exceed gateway.memory_max"


def text(value: str) -> bytes:
    return bytes([0xA1, len(value)]) + value.encode()


def number(value: int) -> bytes:
    return struct.pack(">BI", 0x70, value)


def nulls(count: int) -> bytes:
    return struct.pack(">BII", 0xF0, 5, count) + NULL


def composite(code: int, *fields: bytes) -> bytes:
    body = b"".join(fields)
    return bytes([0, 0x53, code, 0xD0]) + struct.pack(">II", len(body) + 4, len(fields)) + body


def performative(code: int, *fields: bytes) -> bytes:
    body = composite(code, *fields)
    return struct.pack(">IBBH", len(body) + 8, 2, 0, 0) + body


def attach(handle: int, capabilities: int, address: str = "/invalid") -> bytes:
    target = composite(0x29, text(address), *[NULL] * 5, nulls(capabilities))
    return performative(0x12, text(f"link-{handle}."), number(handle), FALSE, NULL, NULL, composite(0x28), target)


BEGIN, END, CLOSE = performative(0x11, NULL, number(0), *[number(1000)] * 2), performative(0x17), performative(0x18)


def read_until(client: socket.socket, mark: bytes) -> bytes:
    """It also stops at the end of the input."""
    data = b""
    while mark not in data and (more := client.recv(1 << 20)):
        data += more
    return data


class Memory(Case):
    cluster: Gateways

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Gateways("amqp", "--set", "gateway.memory_max=16MiB", size=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.ports = [cls.cluster.nodes[0].port]

    def session(self, *frames: bytes) -> socket.socket:
        client = socket.create_connection(("127.0.0.1", self.ports[0]), PATIENCE)
        self.addCleanup(client.close)
        client.sendall(b"".join((b"AMQP\0\1\0\0", performative(0x10, text("client")), BEGIN, *frames)))
        return client

    def raw(self) -> RawClient:
        return self.enterContext(contextlib.closing(RawClient(self.ports[0], self.login)))

    def evictions(self) -> int:
        return int(self.cluster.nodes[0].err().count(COMMON_LIMIT))

    def test_refused_links_count_whether_wide_or_many(self) -> None:
        for links, capabilities in ((4, 32000), (800, 1)):
            client = self.session(*(attach(handle, capabilities) for handle in range(links)), CLOSE)
            self.assertTrue(OWN_LIMIT in read_until(client, OWN_LIMIT))

    def test_ended_links_and_sessions_free_their_share(self) -> None:
        for by_detach in (True, False):
            client = self.session()
            for handle in range(20):
                client.sendall(attach(handle, 3000, ""))
                self.assertTrue(b"link-%d." % handle in read_until(client, b"link-%d." % handle))
                client.sendall(performative(0x16, number(handle), TRUE) if by_detach else END + BEGIN)

    def test_an_outcome_counts_for_each_of_its_deliveries(self) -> None:
        sender = self.raw()
        sender.call(spec.Queue.Declare(queue=self.name))
        sender.publish(self.name, [b"x"] * 49 + [b"the last"])
        client = self.session(
            performative(0x12, text("reader"), number(0), TRUE, NULL, NULL, composite(0x28, text(self.name))),
            performative(0x13, *map(number, (0, 1000, 0, 1000, 0, 0, 50))))
        read_until(client, b"the last")
        modified = composite(0x27, FALSE, FALSE, nulls(5000))
        client.sendall(performative(0x15, TRUE, number(0), number(49), FALSE, modified) + CLOSE)
        self.assertTrue(OWN_LIMIT in read_until(client, OWN_LIMIT))

    def test_consumers_count(self) -> None:
        client = self.raw()
        client.call(spec.Queue.Declare(queue=self.name, exclusive=True))
        client.socket.sendall(b"".join(
            pika.frame.Method(1, spec.Basic.Consume(consumer_tag=f"{tag:250}", nowait=True)).marshal()
            for tag in range(6000)))
        self.assertIn(OWN_LIMIT.decode(), str(client.call(spec.Basic.Qos())))

    def test_an_open_transaction_counts(self) -> None:
        client = self.raw()
        client.call(spec.Tx.Select())
        client.publish("", [bytes(100_000)] * 50)
        self.assertIn(OWN_LIMIT.decode(), str(client.call(spec.Tx.Commit())))

    def test_a_sudden_run_of_large_messages_keeps_its_order(self) -> None:
        """The gateway gives back what exceeds its smaller batch. A later message overtakes that only in some runs."""
        sender, reader = self.raw(), self.raw()
        sent = [b"%04d" % index * (1 if index < 20 else 30_000) for index in range(250)]
        for queue in (f"{self.name}{run}" for run in range(20)):
            sender.call(spec.Queue.Declare(queue=queue))
            reader.call(spec.Basic.Consume(queue=queue, no_ack=True))
            sender.publish(queue, sent)
            sender.call(spec.Queue.Declare(queue=queue))
            self.assertEqual([reader.message()[1][:4] for _ in sent], [body[:4] for body in sent])

    def test_the_messages_that_wait_for_all_channels_count(self) -> None:
        sender, reader = self.raw(), self.raw()
        queues = [f"{self.name}{index}" for index in range(10)]
        reader.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        for queue in queues:
            sender.call(spec.Queue.Declare(queue=queue))
            reader.call(spec.Basic.Consume(queue=queue, no_ack=True))
        for queue in queues:
            sender.publish(queue, [bytes(100_000)] * 30)
            sender.call(spec.Queue.Declare(queue=queue))
        until(lambda: sender.call(spec.Queue.Declare(queue=queues[-1])).message_count > 20, "the queue keeps them")
        self.assertEqual({len(reader.message()[1]) for _ in range(300)}, {100_000})

    def test_the_largest_connections_are_closed_when_all_hold_too_much(self) -> None:
        bystander, before = self.channel(0), self.evictions()
        for _ in range(8):
            read_until(self.session(attach(0, 15000), attach(1, 1)), b"link-1.")
        until(lambda: self.evictions() > before, "a connection is closed")
        bystander.basic_qos()

    def test_incomplete_messages_of_all_connections_count(self) -> None:
        clients = [self.raw() for _ in range(3)]
        for client, frames in zip(clients, (150, 100, 100)):
            client.send(spec.Basic.Publish())
            client.socket.sendall(pika.frame.Header(1, 16 << 20, spec.BasicProperties()).marshal()
                                  + frame(3, 1, bytes(100_000)) * frames)
        self.assertIsNone(clients[0].read())

    def test_large_messages_pass_a_narrow_session_window(self) -> None:
        sender, bodies = self.open(0).create_sender(self.name), [os.urandom(100_000) for _ in range(6)]
        for body in bodies:
            sender.send(Message(body))
        client = self.session(
            performative(0x12, text("reader"), number(0), TRUE, NULL, NULL, composite(0x28, text(self.name))))
        received, transfers = b"", 0
        with client.makefile("rb") as stream:
            stream.read(8)
            while not received.endswith(bodies[-1]):
                client.sendall(performative(0x13, *map(number, (transfers, 1, 0, 1000, 0, 0, 6))))
                body = stream.read(struct.unpack(">I4x", stream.read(8))[0] - 8)
                if body.startswith(b"\0\x53\x14"):
                    transfers += 1
                    received += body[5 + body[4] if body[3] == 0xC0 else 8 + int.from_bytes(body[4:8], "big"):]
        self.assertTrue(all(body in received for body in bodies))


if __name__ == "__main__":
    main()
