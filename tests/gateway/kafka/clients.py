#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Kafka clients against three nodes: the classic programs, single requests, and bad input."""
import itertools
import json
import struct
import threading

from kafka import TopicPartition, errors
from kafka.admin import NewTopic
from kafka.protocol.commit import OffsetCommitRequest, OffsetFetchRequest
from kafka.protocol.group import HeartbeatRequest, JoinGroupRequest, SyncGroupRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.offset import OffsetRequest
from kafka.protocol.produce import ProduceRequest
from kafka.record.legacy_records import LegacyRecordBatchBuilder
from harness import PATIENCE, Gateways, main, until
from kafka_lab import KafkaTest, Wire, batch

a = b = c = None


def setUpModule():
    global a, b, c
    KafkaTest.cluster = Gateways("kafka")
    a, b, c = KafkaTest.cluster.nodes


def tearDownModule():
    KafkaTest.cluster.close()


def numbered(count, first=0):
    return [b"%d" % number for number in range(first, first + count)]


class Programs(KafkaTest):
    def test_kcat_produces_and_consumes(self):
        lines = "".join(f"key{n}:value {n}\n" for n in range(3000))
        self.kcat(a, "-P", "-t", "lines", "-K:", stdin=lines)
        self.assertEqual(self.kcat(b, "-C", "-t", "lines", "-e", "-K:"), lines)
        self.assertEqual(self.kcat(c, "-C", "-t", "lines", "-e", "-o", "-2", "-f", "%o "), "2998 2999 ")
        metadata = json.loads(self.kcat(c, "-L", "-J"))
        self.assertEqual({broker["name"] for broker in metadata["brokers"]}, {f"127.0.0.1:{n.port}" for n in (a, b, c)})
        self.assertIn("lines", [topic["topic"] for topic in metadata["topics"]])

    def test_kcat_group_continues_at_its_committed_offsets(self):
        self.create(a, "visits", 3)
        for node, values in ((b, "abcdef"), (c, "ghi")):
            self.kcat(a, "-P", "-t", "visits", "-K:", stdin="".join(f"{v}:{v}\n" for v in values))
            got = self.kcat(node, "-G", "counters", "-X", "auto.offset.reset=earliest", "-e", "visits")
            self.assertEqual(sorted(got.split()), list(values))

    def test_produce_poll_and_commit(self):
        producer = self.producer(a)
        sent = [producer.send("orders", value) for value in numbered(1000)]
        self.assertEqual([future.get(PATIENCE).offset for future in sent], list(range(1000)))
        first = self.consumer(b, "orders", group_id="billing")
        self.assertEqual([record.value for record in self.take(first, 600)], numbered(600))
        first.commit()
        first.close()
        second = self.consumer(c, "orders", group_id="billing")
        self.assertEqual([record.value for record in self.take(second, 400)], numbered(400, 600))
        self.assertEqual(self.admin(a).list_consumer_group_offsets("billing")[TopicPartition("orders", 0)].offset, 600)

    def test_replicated_register_uses_the_offset_as_its_version(self):
        writers = [self.producer(node) for node in (a, b, c)]
        sent = {value: writers[n % 3].send("register", value) for n, value in enumerate(numbered(90))}
        versions = {future.get(PATIENCE).offset: value for value, future in sent.items()}
        for node in (a, b, c):
            self.assertEqual({record.offset: record.value for record in self.read(node, "register", 90)}, versions)

    def test_a_group_shares_the_partitions(self):
        self.create(a, "work", 4)
        stop, assigned = [threading.Event(), threading.Event()], [set(), set()]

        def member(index, consumer):
            while not stop[index].is_set():
                consumer.poll(20)
                assigned[index] = {part.partition for part in consumer.assignment()}
            consumer.close()
        for index, node in enumerate((b, c)):
            thread = threading.Thread(target=member, args=(index, self.consumer(node, "work", group_id="crew")))
            thread.start()
            self.addCleanup(thread.join)
            self.addCleanup(stop[index].set)
        until(lambda: sorted(map(sorted, assigned)) == [[0, 1], [2, 3]], "two partitions each")
        stop[0].set()
        until(lambda: len(assigned[1]) == 4, "the remaining member has all partitions")


class Records(KafkaTest):
    def test_compressions(self):
        values = [value * 200 for value in numbered(300)]
        for codec in ("gzip", "snappy", "lz4", "zstd"):
            self.kcat(a, "-P", "-t", "packed", "-z", codec, stdin=b"\n".join(values).decode())
        for codec in (1, 2, 3, 4):  # python3-kafka frames snappy as Java does
            self.assertEqual(self.wire(b).produce("packed", batch(values, compression=codec)), (0, 300 * (3 + codec)))
        self.assertEqual(self.kcat(c, "-C", "-t", "packed", "-e").encode().split(), values * 8)

    def test_keys_headers_and_timestamps_come_back_unchanged(self):
        records = [
            (None, b"", []),
            (b"", b"empty key", []),
            (b"\xff\0k", None, [("a", b"tombstone")]),
            (b"\xff\0k", b"binary key", []),
            (b"k" * 300, b"long key", []),
            (b"k", b"order", [("z", b"1"), ("a", b"\xff\0"), ("\u00e9", b""), ("m", b"3")]),
            (b"k", b"repeats", [("x", b"1"), ("x", b"2")]),
            (b"k", b"reserved", [("kafka_time", b"1"), ("$key", b"2"), ("", b"3")]),
            (b"k", b"many", [(f"h{n}", b"v" * 1000) for n in range(40)]),
            (b"k", b"L" * 1_000_000, []),
        ]
        producer = self.producer(a)
        for n, (key, value, headers) in enumerate(records):
            producer.send("shapes", value, key, headers, timestamp_ms=5000 - n).get(PATIENCE)
        got = self.read(b, "shapes", len(records))
        self.assertEqual([(record.key, record.value, record.headers) for record in got], records)
        self.assertEqual([record.timestamp for record in got], [5000 - n for n in range(len(records))])
        self.kcat(a, "-P", "-t", "shapes", "-H", "null", "-H", "empty=", stdin="x")
        self.assertEqual(self.kcat(c, "-C", "-t", "shapes", "-o", "-1", "-e", "-f", "%h"), "null=NULL,empty=")

    def test_offsets_by_time(self):
        producer, part = self.producer(a), TopicPartition("timed", 0)
        for time in (1000, 2000, 3000, None):
            now = producer.send("timed", b"x", timestamp_ms=time).get(PATIENCE).timestamp
        consumer = self.consumer(b)
        found = [consumer.offsets_for_times({part: time})[part] for time in (0, 2000, 2001, now, now + 10**9)]
        self.assertEqual(found, [(0, 1000), (1, 2000), (2, 3000), (3, now), None])
        self.assertEqual((consumer.beginning_offsets([part])[part], consumer.end_offsets([part])[part]), (0, 4))
        self.assertEqual(self.kcat(c, "-C", "-t", "timed", "-o", "s@1500", "-e", "-f", "%o "), "1 2 3 ")

    def test_events_cross_to_native_subscribers_and_back(self):
        self.create(a, "prices")
        native = b.spawn_ready("sub", "prices", "--where", "venue = 'XLIS'", "-C", "1",
                               "--format", "%n %k %p\n")
        self.kcat(c, "-P", "-t", "prices", "-k", "EDP", "-H", "venue=XMAD", stdin="3.9")
        self.kcat(c, "-P", "-t", "prices", "-k", "EDP", "-H", "venue=XLIS", "-H", "desk=7", stdin="4.1")
        self.assertEqual((native.wait(), native.out()), (0, "2 EDP 4.1\n"))
        self.assertEqual(a.run("pub", "prices", "4.2", "-k", "GALP", "-a", "lots=12").code, 0)
        record = self.read(b, "prices", 3)[2]
        self.assertEqual((record.offset, record.key, record.value, record.headers),
                         (2, b"GALP", b"4.2", [("lots", b"12")]))


class Topics(KafkaTest):
    def test_create_and_delete(self):
        self.create(a, "short-lived", 2, **{"retention.ms": "3600000"})
        self.assertRaises(errors.TopicAlreadyExistsError, self.create, b, "short-lived")
        self.assertEqual(self.wire(c).produce("short-lived", batch([b"old"] * 3)), (0, 0))
        consumer = self.consumer(b, "short-lived", group_id="mourners")
        self.take(consumer, 3)
        consumer.commit()
        consumer.close()
        self.assertEqual(self.wire(c).fetch("short-lived", 0), (0, [b"old"] * 3))
        self.admin(b).delete_topics(["short-lived"])
        for node in (a, b, c):
            self.assertEqual(self.wire(node).ask(MetadataRequest[4](["short-lived"], False)).topics[0][0], 3)
        self.assertEqual(self.admin(c).list_consumer_group_offsets("mourners"), {})
        self.assertRaises(errors.UnknownTopicOrPartitionError, self.admin(a).delete_topics, ["short-lived"])
        self.create(a, "short-lived", 3)
        self.assertEqual(self.wire(c).produce("short-lived", batch([b"new"])), (0, 0))
        self.assertEqual(self.wire(c).fetch("short-lived", 0), (0, [b"new"]))

    def test_refused_topics(self):
        admin = self.admin(a)
        for error, topic in (
                (errors.InvalidTopicError, NewTopic("a/b", 1, 1)),
                (errors.InvalidPartitionsError, NewTopic("many", 1025, 1)),
                (errors.InvalidReplicationFactorError, NewTopic("wide", 1, 10)),
                (errors.InvalidReplicationAssignmentError, NewTopic("placed", -1, -1, {0: [1]})),
                (errors.InvalidConfigurationError,
                 NewTopic("misspelt", 1, 1, topic_configs={"retension.ms": "1"}))):
            self.assertRaises(error, admin.create_topics, [topic])
        admin.create_topics([NewTopic("only-checked", 1, 1)], validate_only=True)
        self.assertEqual(self.wire(a).produce("only-checked", batch([b"x"])), (3, -1))

    def test_native_topics(self):
        a.run("topic", "create", "clicks", "--order", "total", "--partitions", "2")
        a.run("topic", "create", "causal", "--order", "causal")
        a.run("pub", "clicks/1", "front page")
        self.assertEqual(self.kcat(b, "-C", "-t", "clicks", "-e", "-f", "%p %o %s"), "1 0 front page")
        self.assertEqual(self.wire(b).ask(MetadataRequest[1](["causal"])).topics[0][0], 17)

    def test_deleted_records_are_out_of_range(self):
        a.run("topic", "create", "trimmed", "--order", "total", "--hold", "checkpoint")
        wire = self.wire(b)
        wire.produce("trimmed", batch(numbered(5)))
        a.run("pub", "trimmed", "5", "--keep-from", "5")
        until(lambda: wire.ask(OffsetRequest[1](-1, [("trimmed", [(0, -2)])])).topics[0][1][0][3] == 4,
              "the log starts at 4")
        self.assertEqual([wire.fetch("trimmed", offset) for offset in (3, 4, 6, 7, -5)],
                         [(1, []), (0, [b"4", b"5"]), (0, []), (1, []), (1, [])])


class Requests(KafkaTest):
    def test_retries_of_an_idempotent_producer_are_not_stored_again(self):
        self.create(a, "once")
        first, second = self.wire(a), self.wire(b)
        producer = first.producer_id()
        self.assertNotEqual(producer, second.producer_id())
        large, small = batch(numbered(700), producer, 0, 0), batch(numbered(2, 700), producer, 0, 700)
        for wire in (first, first, second):
            self.assertEqual((wire.produce("once", large), wire.produce("once", small)), ((0, 0), (0, 700)))
        self.assertEqual(second.produce("once", batch([b"gap"], producer, 0, 703)), (45, -1))
        # A leader has failed after a part of this batch.
        self.assertEqual(self.wire(c).produce("once", batch(numbered(5, 700), producer, 0, 700)), (0, 700))
        self.assertEqual(first.produce("once", batch([b"705"], producer, 0, 705)), (0, 705))
        self.assertEqual(first.produce("once", batch([b"706"], producer, 1, 0)), (0, 706))
        self.assertEqual(second.produce("once", batch([b"fenced"], producer, 0, 706)), (47, -1))
        self.assertEqual(second.fetch("once", 0), (0, numbered(707)))

    def test_sequence_numbers_wrap_around(self):
        self.create(a, "wrap")
        producer = self.wire(a).producer_id()
        for node in (a, b):
            self.assertEqual(self.wire(node).produce("wrap", batch(numbered(3), producer, 0, 2**31 - 2)), (0, 0))
            self.assertEqual(self.wire(node).produce("wrap", batch([b"3"], producer, 0, 1)), (0, 3))

    def test_a_returned_offset_holds_for_the_whole_batch(self):
        self.create(a, "contended")
        wires, rounds, size = [self.wire(node) for node in (a, b, c)], 4, 1000
        sent = [(wire, numbered(size, n * size)) for n, wire in enumerate(wires * rounds)]
        requests = [ProduceRequest[3](None, -1, 10000, [("contended", [(0, batch(values))])]) for _, values in sent]
        for (wire, _), request in zip(sent, requests):
            wire.send(request)
        answers = [wire.receive(request).topics[0][1][0] for (wire, _), request in zip(sent, requests)]
        log = wires[0].fetch("contended", 0)[1]
        self.assertEqual(sorted(log, key=int), numbered(len(sent) * size))
        for (_, values), (_, code, offset, _) in zip(sent, answers):
            first = log.index(values[0])
            self.assertEqual((code, offset), (0, first))
            self.assertEqual(log[first:first + size], values)

    def test_history_is_read_in_small_pages(self):
        self.create(a, "history")
        values, wire = [value * 50 for value in numbered(3000)], self.wire(b)
        self.wire(a).produce("history", batch(values))
        for first in (0, 1500):
            got = []
            while first + len(got) < len(values):
                code, page = wire.fetch("history", first + len(got), bytes_max=20_000)
                self.assertTrue(code == 0 and 0 < sum(map(len, page)) <= 20_000)
                got += page[:100]  # the next fetch starts inside this page
            self.assertEqual(got, values[first:])

    def test_a_prepared_page_follows_a_changing_limit(self):
        self.create(a, "limits")
        values, wire, got = [value * 50 for value in numbered(3000)], self.wire(b), []
        self.wire(a).produce("limits", batch(values))
        limits = itertools.cycle((20_000, 20_000, 1000, 50_000))
        while len(got) < len(values):
            code, page = wire.fetch("limits", len(got), bytes_max=(limit := next(limits)))
            self.assertTrue(code == 0 and 0 < sum(map(len, page)) <= limit)
            got += page
        self.assertEqual(got, values)

    def test_a_fetch_waits_for_records_and_responses_keep_their_order(self):
        self.create(a, "awaited")
        wire, fetch, metadata = self.wire(b), Wire.fetch_request("awaited", 0, wait_ms=10**6), MetadataRequest[1]([])
        wire.send(fetch)
        wire.send(metadata)
        writer = self.wire(c)
        writer.send(ProduceRequest[3](None, 0, 10000, [("awaited", [(0, batch([b"no answer" * 100]))])]))
        writer.received += 1
        self.assertEqual(writer.fetch("awaited", 0, bytes_max=1, wait_ms=10**6), (0, [b"no answer" * 100]))
        self.assertEqual(Wire.fetched(wire.receive(fetch)), (0, [b"no answer" * 100]))
        self.assertEqual(len(wire.receive(metadata).brokers), 3)

    def test_group_members_are_fenced_and_expire(self):
        self.create(a, "fenced")
        ports = {self.wire(node).coordinator_port("guard") for node in (a, b, c)}
        self.assertEqual(len(ports), 1)
        port = ports.pop()

        def join(wire, session_ms=30000, protocol="range"):
            return wire.ask(JoinGroupRequest[1]("guard", session_ms, 30000, "", "consumer", [(protocol, b"")]))

        def commit(wire, generation, member, offset):
            request = OffsetCommitRequest[2]("guard", generation, member, -1, [("fenced", [(0, offset, "note")])])
            return wire.ask(request).topics[0][1][0][1]
        other = self.wire(next(node for node in (a, b, c) if node.port != port))
        self.assertEqual(join(other).error_code, 16)
        wire = self.wire(port)
        self.assertEqual(commit(wire, -1, "", 1), 0)
        silent = join(wire, session_ms=1000)
        heir = join(wire)  # it returns when the silent member has expired
        self.assertEqual((heir.generation_id, len(heir.members)), (silent.generation_id + 1, 1))
        sync = SyncGroupRequest[0]("guard", heir.generation_id, heir.member_id, [(heir.member_id, b"all")])
        self.assertEqual(wire.ask(sync).member_assignment, b"all")
        self.assertEqual(join(wire, protocol="other").error_code, 23)
        self.assertEqual(wire.ask(HeartbeatRequest[0]("guard", silent.generation_id, silent.member_id)).error_code, 25)
        self.assertEqual(commit(wire, heir.generation_id, heir.member_id, 2), 0)
        self.assertEqual(commit(wire, silent.generation_id, heir.member_id, 3), 22)
        self.assertEqual(commit(wire, -1, "", 4), 25)
        self.assertEqual(other.ask(OffsetFetchRequest[1]("guard", [("fenced", [0])])).topics[0][1], [(0, 2, "note", 0)])


class BadInput(KafkaTest):
    def test_bad_batches_are_refused(self):
        self.create(a, "strict")
        wire, good = self.wire(a), batch([b"good"])
        old = LegacyRecordBatchBuilder(1, 0, 1000)
        old.append(0, 0, None, b"format 1")
        for code, records in (
                (2, good[:-1] + b"\1"), (2, good[:-1]), (2, b""), (87, good + good), (43, bytes(old.build())),
                (87, batch([b"x"], 1, 0, 0, transactional=True)), (10, batch([b"x", bytes(1 << 20)])),
                (18, batch([bytes(1 << 19)] * 40, compression=4))):
            self.assertEqual(wire.produce("strict", records), (code, -1))
        self.assertEqual(wire.produce("strict", good, acks=2), (21, -1))
        self.assertEqual(wire.produce("strict", good, partition=1), (3, -1))
        self.assertEqual(wire.produce("strict", good), (0, 0))

    def test_malformed_requests_close_only_their_connection(self):
        bystander = self.wire(a)
        unanswered = ProduceRequest[3](None, 0, 0, [("nowhere", [(0, batch([b"x"]))])])
        for reason, send in (
                ("at most", lambda wire: wire.socket.sendall(struct.pack(">i", 1 << 30))),
                ("header is malformed", lambda wire: wire.socket.sendall(b"\0\0\0\1x")),
                ("key 29 and version 0 is not offered", lambda wire: wire.send_raw(29, 0, b"")),
                ("key 3 and version 13 is not offered", lambda wire: wire.send_raw(3, 13, b"")),
                ("key 3 and version 9 is malformed", lambda wire: wire.send_raw(3, 9, b"\0\xff\xff\xff\x7f")),
                ("key 3 and version 1 is malformed", lambda wire: wire.send_raw(3, 1, b"\x7f\xff\xff\xff")),
                ("acks=0 for nowhere", lambda wire: wire.send(unanswered))):
            wire = self.wire(a)
            send(wire)
            self.assertTrue(wire.is_closed())
            a.need(lambda: reason in a.err(), reason)
        self.assertEqual(len(bystander.brokers()), 3)

    def test_newer_versions_and_transactions_are_refused(self):
        wire = self.wire(a)
        wire.send_raw(18, 99, b"\0")
        self.assertEqual(struct.unpack(">hi", wire.receive_raw()[:6]), (35, 26))
        self.assertIn("ransaction", self.kcat(a, "-P", "-t", "strict", "-X", "transactional.id=t", stdin="x", code=1))

    def test_a_slow_client_holds_up_only_itself(self):
        self.create(a, "bulky")
        other, slow, values = self.wire(a), self.wire(a), [bytes(900_000)]
        other.produce("bulky", batch(values, compression=4))
        request = Wire.fetch_request("bulky", 0)
        for _ in range(30):
            slow.send(request)
        slow.send(ProduceRequest[3](None, -1, 10000, [("bulky", [(0, batch([b"late"]))])]))
        for n in range(1, 31):
            self.assertEqual(other.produce("bulky", batch([b"x"])), (0, n))
            self.assertEqual(other.fetch("bulky", n), (0, [b"x"]))
        for _ in range(30):
            self.assertEqual(Wire.fetched(slow.receive(request))[1][:1], values)
        self.assertEqual(slow.receive(ProduceRequest[3]).topics[0][1][0][1:3], (0, 31))


if __name__ == "__main__":
    main()
