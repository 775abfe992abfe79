# SPDX-License-Identifier: Apache-2.0
"""Kafka clients for the tests: kcat, python3-kafka, and a connection that sends single requests."""
import socket
import struct
import unittest

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewTopic
from kafka.protocol.commit import GroupCoordinatorRequest
from kafka.protocol.fetch import FetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.produce import ProduceRequest
from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka.record.memory_records import MemoryRecords
from harness import PATIENCE, until


def address(*nodes, listener="kafka"):
    return ",".join(f"127.0.0.1:{node.ports[listener]}" for node in nodes)


def batch(values, producer=-1, epoch=-1, sequence=-1, compression=0, transactional=False, key=None):
    builder = DefaultRecordBatchBuilder(2, compression, transactional, producer, epoch, sequence, 1 << 30)
    for offset, value in enumerate(values):
        builder.append(offset, None, key, value, [])
    return bytes(builder.build())


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


class Wire:
    """One connection to one node, without retries."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE)
        self.input = self.socket.makefile("rb")
        self.sent = self.received = 0

    def close(self):
        self.input.close()
        self.socket.close()

    def send_raw(self, key, version, body):
        self.sent += 1
        frame = struct.pack(">hhih", key, version, self.sent, 4) + b"wire" + body
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive_raw(self):
        size, correlation = struct.unpack(">ii", self.input.read(8))
        self.received += 1
        assert correlation == self.received, f"response {correlation} came in place of {self.received}"
        return self.input.read(size - 4)

    def send(self, request):
        self.send_raw(request.API_KEY, request.API_VERSION, request.encode())

    def receive(self, request):
        return request.RESPONSE_TYPE.decode(self.receive_raw())

    def ask(self, request):
        self.send(request)
        return self.receive(request)

    def is_closed(self):
        return self.input.read(1) == b""

    def brokers(self):
        return {port: broker for broker, _, port, _ in self.ask(MetadataRequest[1]([])).brokers}

    def leader_port(self, topic):
        metadata = self.ask(MetadataRequest[1]([topic]))
        return next(port for broker, _, port, _ in metadata.brokers if broker == metadata.topics[0][3][0][2])

    def coordinator_port(self, group):
        return self.ask(GroupCoordinatorRequest[0](group)).port

    def producer_id(self):
        self.send_raw(22, 1, struct.pack(">hi", -1, 0))
        return struct.unpack(">ihqh", self.receive_raw())[2]

    def produce(self, topic, records, acks=-1, partition=0):
        """Returns the error code and the offset."""
        return self.ask(ProduceRequest[3](None, acks, 10000, [(topic, [(partition, records)])])).topics[0][1][0][1:3]

    @staticmethod
    def fetch_request(topic, offset, wait_ms=0, bytes_max=1 << 20):
        return FetchRequest[4](-1, wait_ms, 1, 1 << 30, 0, [(topic, [(0, offset, bytes_max)])])

    @staticmethod
    def fetched(response):
        """Returns the error code and the values."""
        part = response.topics[0][1][0]
        records, values = MemoryRecords(part[-1]), []
        while records.has_next():
            values += [record.value for record in records.next_batch()]
        return part[1], values

    def fetch(self, *args, **more):
        return self.fetched(self.ask(self.fetch_request(*args, **more)))


class KafkaTest(unittest.TestCase):
    cluster = None

    def closing(self, client):
        self.addCleanup(client.close)
        return client

    def wire(self, node):
        return self.closing(Wire(node if isinstance(node, int) else node.port))

    @staticmethod
    def options(node, more):
        return {"bootstrap_servers": address(node), "api_version": (2, 4), "retry_backoff_ms": 20, **more}

    def producer(self, node, **more):
        producer = KafkaProducer(**self.options(node, {"acks": "all", **more}))
        self.addCleanup(producer.close, 0)
        return producer

    def consumer(self, node, *topics, **more):
        defaults = {"auto_offset_reset": "earliest", "enable_auto_commit": False, "fetch_max_wait_ms": 50,
                    "heartbeat_interval_ms": 100}
        return self.closing(KafkaConsumer(*topics, **self.options(node, {**defaults, **more})))

    def admin(self, node, **more):
        return self.closing(KafkaAdminClient(**self.options(node, more)))

    def create(self, node, topic, partitions=1, **configs):
        self.admin(node).create_topics([NewTopic(topic, partitions, 3, topic_configs=configs)])

    @staticmethod
    def take(consumer, count):
        records = []

        def enough():
            for some in consumer.poll(100, count - len(records)).values():
                records.extend(some)
            return len(records) == count
        until(enough, f"{count} records")
        return records

    def read(self, node, topic, count, **more):
        consumer = self.consumer(node, **more)
        consumer.assign([TopicPartition(topic, 0)])
        return self.take(consumer, count)

    def kcat(self, node, *args, stdin="", code=0):
        brokers = node if isinstance(node, str) else address(node)
        done = self.cluster.run("-b", brokers, "-X", "fetch.wait.max.ms=20", *args, stdin=stdin.encode(),
                                program="kcat")
        self.assertEqual(done.code, code, done.error)
        return done.text if code == 0 else done.error
