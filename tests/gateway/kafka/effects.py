#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the gateway accepts has the effect that it has in Kafka."""
import pathlib
import signal
import struct
import time
from typing import Any

from kafka.admin import ConfigResource, NewPartitions, NewTopic
from kafka.protocol.commit import OffsetCommitRequest, OffsetFetchRequest
from kafka.protocol.fetch import FetchRequest
from kafka.protocol.group import HeartbeatRequest, JoinGroupRequest, SyncGroupRequest
from kafka.protocol.offset import OffsetRequest
from kafka.protocol.produce import ProduceRequest
from kafka.record.default_records import DefaultRecordBatchBuilder
from harness import Gateways, main, until
from kafka_lab import KafkaTest, batch, text

POLICY = "cleanup.policy"


def dated(timestamp: int) -> bytes:
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1000)
    builder.append(0, timestamp, None, b"x", [])
    return bytes(builder.build())


class EffectTest(KafkaTest):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Gateways("kafka")
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self) -> None:
        self.a, self.b, self.c = self.cluster.nodes
        self.client = self.wire(self.a)
        self.client.brokers()  # A connection without a first request is closed.
        until(lambda: all(len(self.wire(node).brokers()) == 3 for node in self.cluster.nodes), "three brokers")

    def put(self, topic: str, values: list[bytes], key: bytes | None = None) -> int:
        code, offset = self.client.produce(topic, batch(values, key=key))
        self.assertEqual(code, 0)
        return int(offset)

    def alter(self, topic: str, configs: dict[str, str]) -> None:
        answer = self.admin(self.a).alter_configs([ConfigResource("topic", topic, configs)])
        self.assertEqual(answer.resources[0][:2], (0, None))

    def commit(self, group: str, topic: str, offset: int, partition: int = 0) -> int:
        request = OffsetCommitRequest[2](group, -1, "", -1, [(topic, [(partition, offset, "")])])
        return int(self.wire(self.client.coordinator_port(group)).ask(request).topics[0][1][0][1])

    def committed(self, group: str, topic: str) -> int:
        return int(self.client.ask(OffsetFetchRequest[1](group, [(topic, [0])])).topics[0][1][0][1])

    def earliest(self, topic: str) -> int:
        return int(self.client.ask(OffsetRequest[1](-1, [(topic, [(0, -2)])])).topics[0][1][0][3])

    def delete_records(self, topic: str, offset: int) -> tuple[int, ...]:
        """Returns the new start and the error code."""
        self.client.send_raw(21, 1, struct.pack(">i", 1) + text(topic) + struct.pack(">iiqi", 1, 0, offset, 1000))
        return struct.unpack(">qh", self.client.receive_raw()[-10:])

    def stored(self, topic: str) -> list[int]:
        """The offsets that a native reader gets."""
        read = self.b.run("sub", topic, "--from", "beginning", "--exit-at-end", "--format", "%n\n")
        return [int(number) - 1 for number in read.text.split()]


class Offsets(EffectTest):
    def test_a_commit_needs_its_partition(self) -> None:
        self.create(self.a, "again")
        self.assertEqual([self.commit("g", "again", 5, partition) for partition in (0, 1)], [0, 3])
        self.admin(self.a).delete_topics(["again"])
        until(lambda: self.commit("g", "again", 5) == 3, "the refusal")
        self.create(self.b, "again")
        self.assertEqual(self.committed("g", "again"), -1)

    def test_a_topic_inherits_nothing_after_a_native_removal(self) -> None:
        for topic in ("by-kafka", "by-command"):
            self.create(self.a, topic)
            self.put(topic, [b"old"] * 3)
            self.assertEqual((self.commit("g", topic, 3), self.delete_records(topic, 2)), (0, (2, 0)))
            self.a.run("topic", "rm", topic).ok()
            if topic == "by-kafka":
                until(lambda: all(topic not in node.topics() for node in self.cluster.nodes), "the removal")
                self.create(self.a, topic)
            else:
                self.a.run("topic", "create", topic, "--order", "total").ok()
            self.put(topic, [b"new"] * 4)
            self.assertEqual((self.committed("g", topic), self.earliest(topic)), (-1, 0))

    def test_health_names_a_lagging_group(self) -> None:
        self.create(self.a, "backlog", 2)
        self.put("backlog", [b"x"] * 5010)
        self.assertEqual(self.commit("idlers", "backlog", 10), 0)
        until(lambda: "5000 records behind" in self.b.run("health").text, "the problem")
        self.assertEqual(self.commit("idlers", "backlog", 5010), 0)
        until(lambda: "idlers" not in self.b.run("health").text, "the cure")


class Cleanup(EffectTest):
    def test_deleted_records_leave_the_replicas(self) -> None:
        self.create(self.a, "purged")
        for number in range(6):
            self.put("purged", [b"x"], b"%d" % number)
        self.assertEqual(self.delete_records("purged", 4), (4, 0))
        until(lambda: self.stored("purged") == [4, 5], "the deletion")
        produced = self.client.ask(ProduceRequest[5](None, -1, 10000, [("purged", [(0, batch([b"x"]))])]))
        self.assertEqual(produced.topics[0][1][0], (0, 0, 6, -1, 4))
        fetched = self.client.ask(FetchRequest[5](-1, 0, 1, 1000, 0, [("purged", [(0, 4, -1, 1000)])]))
        self.assertEqual(fetched.topics[0][1][0][1:5], (0, 7, 7, 4))
        self.assertEqual((self.delete_records("purged", -1), self.put("purged", [b"next"])), ((7, 0), 7))
        self.assertEqual(self.client.fetch("purged", 7), (0, [b"next"]))

    def test_a_compacted_topic_with_delete_has_a_retention(self) -> None:
        self.create(self.a, "windows", **{POLICY: "compact"})
        offsets = [self.put("windows", [bytes(1000)], b"%d" % number) for number in range(10)]
        self.assertEqual(self.delete_records("windows", 1), (-1, 44))
        self.alter("windows", {POLICY: "compact,delete", "retention.bytes": "2500"})
        until(lambda: self.stored("windows") == offsets[-3:], "the size limit")
        self.assertEqual((self.earliest("windows"), self.client.fetch("windows", 0)), (7, (1, [])))
        self.alter("windows", {POLICY: "compact,delete", "retention.ms": "1"})
        until(lambda: self.earliest("windows") == 10 and self.stored("windows") == [], "the age limit")

    def test_the_policy_changes_both_ways(self) -> None:
        self.create(self.a, "turned")
        self.put("turned", [b"deleted"], b"early")
        cold, keyless = self.put("turned", [b"cold"], b"cold"), self.put("turned", [b"long"], b"k" * 300)
        hot = self.put("turned", [b"hot"] * 30, b"hot") + 29
        self.delete_records("turned", 1)
        until(lambda: self.stored("turned")[:1] == [1], "the deletion")
        self.alter("turned", {POLICY: "compact"})
        until(lambda: self.stored("turned") == [cold, keyless, hot], "the compaction")
        self.assertEqual(self.client.produce("turned", batch([b"no key"])), (87, -1))
        self.assertEqual(self.c.run("kv", "get", "turned", "cold").text, "cold\n")
        self.alter("turned", {POLICY: "delete"})
        first = self.put("turned", [b"no key"] * 40)
        self.delete_records("turned", first + 37)
        until(lambda: self.stored("turned") == [first + 37, first + 38, first + 39], "a checkpoint")
        self.assertEqual([record.key for record in self.read(self.b, "turned", 3)], [None] * 3)

    def test_the_compaction_lag_protects_young_records(self) -> None:
        self.create(self.a, "versions", **{POLICY: "compact,delete", "min.compaction.lag.ms": "3600000"})
        self.put("versions", [b"x"] * 40, b"key")
        self.delete_records("versions", 37)
        until(lambda: self.stored("versions") == [37, 38, 39], "a checkpoint")
        kept = self.put("versions", [b"x"], b"other")
        self.client.produce("versions", batch([None], key=b"key"))
        self.alter("versions", {POLICY: "compact", "delete.retention.ms": "0"})
        until(lambda: self.stored("versions") == [kept], "the end of the tombstone")

    def test_a_cursor_that_has_missed_a_tombstone_gets_a_gap(self) -> None:
        def gaps(cursor: str) -> list[Any]:
            done = self.a.run("sub", "buried", "--durable", cursor, "--from", "beginning", "--exit-at-end", "--json")
            return [(item["reason"], item["numbers"]) for item in done.objects() if item["t"] == "gap"]

        self.create(self.a, "buried", **{POLICY: "compact", "delete.retention.ms": "0"})
        self.put("buried", [b"x"], b"key")
        self.assertEqual(gaps("paused"), [])
        self.client.produce("buried", batch([None], key=b"key"))
        for _ in range(2):
            kept = self.put("buried", [b"x"] * 40, b"other") + 39
            until(lambda: self.stored("buried") == [kept], "a checkpoint")
        self.assertEqual(gaps("paused"), [("expired", [2, 2])])
        self.assertEqual(gaps("new"), [])

    def test_a_bound_queue_follows_added_partitions(self) -> None:
        for topic in ("disk", "memory"):
            self.a.run("topic", "create", topic, "--order", "total", "--durability", topic).ok()
            self.a.run("queue", "create", topic, "--bind", topic).ok()
            self.admin(self.a).create_partitions({topic: NewPartitions(2)})
            self.assertEqual(self.client.produce(topic, batch([b"added"]), partition=1), (0, 0))
            self.assertIn("added", self.a.run("queue", "get", topic, "--ack", "-C", "1").ok().text)

    def test_a_future_timestamp_extends_the_retention(self) -> None:
        self.create(self.a, "early")
        self.put("early", [b"present"])
        self.client.produce("early", dated(int(time.time() + 3600) * 1000))
        self.put("early", [b"present"])
        self.alter("early", {"retention.ms": "1"})
        until(lambda: self.stored("early")[:1] != [0], "the age limit")
        self.assertEqual((self.earliest("early"), self.stored("early")), (1, [1, 2]))

    def write_entry(self, key: str, value: bytes) -> None:
        fields = [struct.pack(">I", len(field)) + field for field in (key.encode(), value)]
        self.a.run("pub", "boato/kafka/state", stdin=b"\1\0" + b"\1".join(fields) + bytes(8)).ok()

    def test_a_stored_lead_moves_the_age_limit_out_of_the_contract(self) -> None:
        self.create(self.a, "led", **{"retention.ms": "3600000"})
        before = self.a.info("led")["contract"]
        self.write_entry("s/led/ahead", struct.pack(">q", 60000))
        until(lambda: self.a.info("led")["contract"] != before, "the new contract")
        answer, = self.admin(self.a).describe_configs([ConfigResource("topic", "led", {"retention.ms": ""})])
        self.assertEqual(answer.resources[0][4][0][:2], ("retention.ms", "3600000"))

    def test_a_compaction_time_that_release_0_3_only_stored_takes_effect(self) -> None:
        self.create(self.a, "inherited", **{POLICY: "compact"})
        self.write_entry("k/inherited/delete.retention.ms", b"0")
        kept = self.put("inherited", [b"x"], b"other")
        self.client.produce("inherited", batch([b"x"] * 30 + [None], key=b"key"))
        until(lambda: self.stored("inherited") == [kept], "the end of the tombstone")


class Writes(EffectTest):
    def test_log_append_time(self) -> None:
        self.create(self.a, "stamped")
        self.client.produce("stamped", dated(5))
        self.alter("stamped", {"message.timestamp.type": "LogAppendTime"})
        began, request = int(time.time() * 1000), ProduceRequest[3](None, -1, 10000, [("stamped", [(0, dated(7))])])
        times = [self.client.ask(request).topics[0][1][0][3] for _ in range(2)]
        self.assertGreaterEqual(times[0], began)
        self.assertEqual([(each.timestamp_type, each.timestamp) for each in self.read(self.b, "stamped", 3)],
                         [(0, 5), (1, times[0]), (1, times[1])])

    def test_limits_of_timestamps(self) -> None:
        self.create(self.a, "timely", **{"message.timestamp.difference.max.ms": "3600000"})
        now = int(time.time() * 1000)
        self.assertEqual([self.client.produce("timely", dated(each))[0] for each in (5, now, 2 * now)], [32, 0, 32])

    def test_min_insync_replicas(self) -> None:
        for topic, replicas, least, code in (("one", 1, 2, 19), ("two", 2, 2, 0), ("three", 3, 3, 0)):
            configs = {"min.insync.replicas": str(least)}
            self.admin(self.a).create_topics([NewTopic(topic, 1, replicas, topic_configs=configs)])
            until(lambda: self.client.produce(topic, batch([b"x"]))[0] == code, f"code {code} in {topic}")
        self.assertEqual(self.client.produce("one", batch([b"x"]), acks=1), (0, 0))

    def test_no_batch_overtakes_a_refused_one(self) -> None:
        self.create(self.a, "narrow", **{"max.message.bytes": "200"})
        producer = self.client.producer_id()
        batches = batch([bytes(300)], producer, 0, 0), batch([b"x"], producer, 0, 1)
        self.assertEqual([self.client.produce("narrow", each)[0] for each in batches], [10, 45])

    def test_a_retry_is_found_whatever_clock_made_the_producer_id(self) -> None:
        self.create(self.a, "skewed")
        records = batch([b"x"], self.client.producer_id() + (86400 << 31), 0, 0)
        self.assertEqual([self.wire(node).produce("skewed", records) for node in (self.a, self.b)], [(0, 0)] * 2)

    def test_a_setting_without_an_effect_is_named(self) -> None:
        self.create(self.a, "tiered", **{"remote.storage.enable": "true"})
        self.a.need(lambda: "remote.storage.enable of tiered has no effect" in self.a.err(), "the warning")


class Faults(EffectTest):
    def suspend(self, node: Any) -> None:
        node.send(signal.SIGSTOP)
        self.addCleanup(node.send, signal.SIGCONT)

    def test_a_write_needs_all_its_copies_even_if_it_is_repeated(self) -> None:
        self.create(self.a, "triple", **{"min.insync.replicas": "3"})
        until(lambda: self.client.produce("triple", batch([b"first"]))[0] == 0, "three copies")
        records = batch([b"second"], self.client.producer_id(), 0, 0)
        self.suspend(self.c)
        self.wire(self.a).produce("triple", records, acks=1)
        self.assertIn(self.wire(self.b).produce("triple", records)[0], (19, 20))
        self.assertIn(self.client.produce("triple", batch([b"third"]))[0], (19, 20))
        self.c.send(signal.SIGCONT)
        until(lambda: self.client.produce("triple", records) == (0, 1), "the third copy")

    def test_a_search_by_time_finds_the_first_record_of_a_clock_that_is_ahead(self) -> None:
        self.create(self.a, "ahead")
        tomorrow = int(time.time() + 86400) * 1000
        builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 20)
        for offset in range(1000):
            builder.append(offset, tomorrow, None, b"x", [])
        records = bytes(builder.build())
        for _ in range(70):
            until(lambda: self.client.produce("ahead", records)[0] == 0, "the batch")
        answer = self.client.ask(OffsetRequest[1](-1, [("ahead", [(0, tomorrow)])]))
        self.assertEqual(tuple(answer.topics[0][1][0]), (0, 0, tomorrow, 0))

    def test_a_search_by_time_finds_a_lone_future_timestamp(self) -> None:
        self.create(self.a, "lone")
        tomorrow, records = int(time.time() + 86400) * 1000, batch([b"x"] * 1000)
        for each in [dated(tomorrow)] + [records] * 70:
            until(lambda: self.client.produce("lone", each)[0] == 0, "the batch")
        answer = self.wire(self.b).ask(OffsetRequest[1](-1, [("lone", [(0, tomorrow)])]))
        self.assertEqual(tuple(answer.topics[0][1][0]), (0, 0, tomorrow, 0))

    def test_a_suspended_coordinator_expires_no_member(self) -> None:
        group = next(name for name in map(str, range(1000)) if self.client.coordinator_port(name) == self.c.port)
        former = self.wire(self.c)
        joined = former.ask(JoinGroupRequest[1](group, 6000, 30000, "", "consumer", [("range", b"")]))
        former.ask(SyncGroupRequest[0](group, joined.generation_id, joined.member_id, []))

        def beats_at(ports: list[int]) -> bool:
            port = self.client.coordinator_port(group)
            beat = HeartbeatRequest[0](group, joined.generation_id, joined.member_id)
            return port in ports and self.wire(port).ask(beat).error_code == 0
        self.suspend(self.c)
        for _ in range(8):  # longer than the session
            until(lambda: beats_at([self.a.port, self.b.port]), "another coordinator")
            time.sleep(1)
        self.c.send(signal.SIGCONT)
        until(lambda: beats_at([self.c.port]), "the same generation at the former coordinator")

    def test_deleted_records_free_the_disk_of_a_replica_that_was_down(self) -> None:
        def megabytes() -> list[int]:
            folders = [each.parent for each in pathlib.Path(self.cluster.folder).rglob("events.db")]
            return [int(self.cluster.run("-sm", str(each), program="du").text.split()[0]) for each in folders]
        self.create(self.a, "bulk")
        lines = "".join(f"{number}:{'x' * 100_000}\n" for number in range(2000))
        self.kcat(self.a, "-P", "-t", "bulk", "-K:", "-X", "enable.idempotence=true", stdin=lines)
        until(lambda: min(megabytes()) > 180, "three copies")
        self.c.kill()
        until(lambda: self.delete_records("bulk", 1998) == (1998, 0), "the deletion")
        self.cluster.restart(2)
        until(lambda: max(megabytes()) < 120, "free space")
        print(f"\nMiB after the deletion: {megabytes()}")
        self.assertEqual(self.stored("bulk"), [1998, 1999])

    def test_a_changed_policy_and_the_offsets_outlive_a_restart(self) -> None:
        self.create(self.a, "lasting")
        cold, hot = self.put("lasting", [b"x"], b"cold"), self.put("lasting", [b"x"] * 30, b"hot") + 29
        self.assertEqual(self.commit("g", "lasting", 1), 0)
        self.alter("lasting", {POLICY: "compact"})
        until(lambda: self.stored("lasting") == [cold, hot], "the compaction")
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            node.start(wait=False)
        for node in self.cluster.nodes:
            node.ready()
        self.setUp()
        until(lambda: self.stored("lasting") == [cold, hot] and self.committed("g", "lasting") == 1, "the same state")


if __name__ == "__main__":
    main()
