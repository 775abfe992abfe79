#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Idempotent producers and a group while nodes restart, hang and crash."""
import collections
import itertools
import signal
import threading

import confluent_kafka
from kafka.protocol.fetch import FetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.record.memory_records import MemoryRecords
from harness import PATIENCE, Gateways, main, until
from kafka_lab import KafkaTest, address, batch

PARTITIONS = 4


class Operation(KafkaTest):
    def setUp(self):
        self.cluster = Gateways("kafka")
        self.addCleanup(self.cluster.close)
        self.nodes, self.threads = self.cluster.nodes, []
        self.base = {"bootstrap.servers": address(*self.nodes), "log_level": 0, "reconnect.backoff.max.ms": 500}
        self.offsets, self.failures, self.read, self.assignments = {}, [], [], []

    def in_background(self, work):
        """Returns the function that ends the work."""
        stop = threading.Event()
        thread = threading.Thread(target=work, args=(stop,))
        thread.start()

        def end():
            stop.set()
            thread.join()
        self.addCleanup(end)
        return end

    def produce(self, stop):
        def note(error, message):
            if error:
                self.failures.append(error)
            self.offsets[int(message.value())] = (message.partition(), message.offset())
        producer = confluent_kafka.Producer({**self.base, "enable.idempotence": True, "socket.timeout.ms": 2000,
                                             "request.timeout.ms": 2000, "topic.metadata.refresh.interval.ms": 1000})
        for number in itertools.count():
            producer.produce("ledger", str(number), partition=number % PARTITIONS, on_delivery=note)
            producer.poll(0)
            if stop.wait(0.005):
                break
        self.failures += ["unsent"] * producer.flush(PATIENCE)

    def consume(self, stop):
        consumer = confluent_kafka.Consumer({**self.base, "group.id": "audit", "auto.offset.reset": "earliest",
                                             "heartbeat.interval.ms": 300, "session.timeout.ms": 45000,
                                             "socket.timeout.ms": 3000, "topic.metadata.refresh.interval.ms": 1000})
        consumer.subscribe(["ledger"], on_assign=lambda _, parts: self.assignments.append(len(parts)))
        while not stop.is_set():
            for message in consumer.consume(100, 0.1):
                if not message.error():
                    self.read.append((int(message.value()), (message.partition(), message.offset())))
        consumer.close()

    def goes_on(self):
        acknowledged, read = len(self.offsets), len(self.read)
        until(lambda: len(self.offsets) > acknowledged + 200 and len(self.read) > read + 200, "the clients go on")

    def run_through(self, disturb):
        self.create(self.nodes[0], "ledger", PARTITIONS)
        self.in_background(self.consume)
        self.in_background(self.consume)
        until(lambda: self.assignments[-2:] == [2, 2], "two members share the partitions")
        settled, end_producer = len(self.assignments), self.in_background(self.produce)
        for index in range(3):
            self.goes_on()
            disturb(index)
        self.goes_on()
        end_producer()
        self.assertEqual(self.failures, [])
        until(lambda: len(dict(self.read)) == len(self.offsets), "the group has read everything")
        log = collections.defaultdict(list)
        for line in self.kcat(self.nodes[0], "-C", "-t", "ledger", "-e", "-f", "%p %s\n").splitlines():
            log[int(line.split()[0])].append(int(line.split()[1]))
        self.assertEqual(log, {part: list(range(part, len(self.offsets), PARTITIONS)) for part in range(PARTITIONS)})
        self.assertEqual(dict(self.read), self.offsets)
        return len(self.read) - len(self.offsets), len(self.assignments) - settled

    def test_a_rolling_restart_repeats_nothing_and_causes_no_rebalance(self):
        def restart(index):
            self.assertEqual(self.nodes[index].stop(), 0)
            self.cluster.restart(index)
        self.assertEqual(self.run_through(restart), (0, 0))

    def test_hangs_and_a_crash_store_nothing_twice(self):
        def disturb(index):
            if index == 1:
                return self.cluster.restart(index)
            self.nodes[index].send(signal.SIGSTOP)
            try:
                acknowledged = len(self.offsets)
                until(lambda: len(self.offsets) > acknowledged + 50 and len(self.offsets) > max(self.offsets) - 20,
                      "the other nodes have taken over")
            finally:
                self.nodes[index].send(signal.SIGCONT)
        self.run_through(disturb)

    def test_a_partition_without_a_quorum_holds_up_no_other(self):
        a, b, _ = self.nodes
        names = {}
        for name in (f"single{n}" for n in range(100)):
            a.run("topic", "create", name, "--order", "total", "--durability", "disk", "--replicas", "1").ok()
            names[a.info(name)["replicas"][0]] = name
            if a.id in names and b.id in names:
                break
        topics = names[b.id], names[a.id]
        wire = self.wire(a)
        for topic in topics:
            self.assertEqual(wire.produce(topic, batch([b"x"])), (0, 0))
        b.send(signal.SIGSTOP)
        self.addCleanup(b.send, signal.SIGCONT)
        request = FetchRequest[4](-1, 10**6, 1, 1 << 20, 0, [(name, [(0, 0, 1 << 20)]) for name in topics])
        stuck, healthy = (topic[1][0] for topic in wire.ask(request).topics)
        self.assertEqual((stuck[1], stuck[-1]), (0, b""))  # a wait for it would have ended in an error
        self.assertEqual([record.value for record in MemoryRecords(healthy[-1]).next_batch()], [b"x"])
        until(lambda: wire.ask(MetadataRequest[1](topics[:1])).topics[0][3][0][4] == [], "no replica is in sync")


if __name__ == "__main__":
    main()
