#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The admin clients of kafka-python and confluent-kafka, compacted topics, and the state of groups."""
import struct
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka.admin
from kafka import TopicPartition, errors
from kafka.admin import ConfigResource, NewPartitions
from kafka.protocol.admin import CreateTopicsRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.offset import OffsetRequest
from harness import PATIENCE, Gateways, main, until
from kafka_lab import KafkaTest, address, batch, text

a = b = c = None


def setUpModule():
    global a, b, c
    KafkaTest.cluster = Gateways("kafka")
    a, b, c = KafkaTest.cluster.nodes


def tearDownModule():
    KafkaTest.cluster.close()


class Topics(KafkaTest):
    def configs(self, node, topic):
        resource = self.admin(node).describe_configs([ConfigResource("topic", topic)])[0].resources[0]
        return {entry[0]: entry[1] for entry in resource[4]}

    def partitions(self, node, topic):
        return self.wire(node).ask(MetadataRequest[4]([topic], False)).topics[0][3]

    def test_settings_are_kept_and_retention_is_applied(self):
        self.create(a, "tuned", 2, **{"segment.bytes": "52428800", "retention.ms": "-1", "max.message.bytes": "500"})
        shown = self.configs(b, "tuned")
        self.assertEqual([shown[name] for name in ("segment.bytes", "retention.ms", "cleanup.policy")],
                         ["52428800", "-1", "delete"])
        self.assertEqual(self.wire(c).produce("tuned", batch([bytes(600)])), (10, -1))
        changed = self.admin(c).alter_configs([ConfigResource("topic", "tuned", {"retention.ms": "60000"})])
        self.assertEqual(changed.resources[0][0], 0)
        until(lambda: self.configs(a, "tuned")["retention.ms"] == "60000", "the new retention")
        self.assertEqual(self.configs(a, "tuned")["segment.bytes"], "1073741824")
        self.assertEqual(c.info("tuned/1")["contract"]["retain_us"], 60_000_000)
        refused = self.admin(c).alter_configs([ConfigResource("topic", "tuned", {"cleanup.policy": "shred"})])
        self.assertEqual(refused.resources[0][0], 40)

    def test_partitions_are_added(self):
        self.create(a, "growing")
        self.wire(a).produce("growing", batch([b"early"]))
        for node, count in ((b, 3), (c, 4)):
            self.admin(node).create_partitions({"growing": NewPartitions(count)})
            self.assertEqual(self.wire(a).produce("growing", batch([b"x"]), partition=count - 1), (0, 0))
            self.assertEqual(len(self.partitions(a, "growing")), count)
        self.assertRaises(errors.InvalidPartitionsError, self.admin(a).create_partitions, {"growing": NewPartitions(4)})
        self.assertEqual(self.wire(b).fetch("growing", 0), (0, [b"early"]))
        self.admin(a).delete_topics(["growing"])
        self.assertNotIn("growing", a.run("topic", "ls").text)

    def test_a_creation_and_an_automatic_one_do_not_mix(self):
        for topic in ("raced0", "raced1"):
            creator, request = self.wire(a), CreateTopicsRequest[0]([(topic, 6, 3, [], [])], 10000)
            creator.send(request)
            with ThreadPoolExecutor() as pool:
                seen = list(pool.map(lambda node: self.wire(node).ask(MetadataRequest[1]([topic])), (a, b, c)))
            count = {0: 6, 36: 1}[creator.receive(request).topic_errors[0][1]]
            self.assertEqual([len(metadata.topics[0][3]) for metadata in seen], [count] * 3)

    def test_deleted_records_are_not_served(self):
        self.create(a, "purged")
        wire = self.wire(b)
        wire.produce("purged", batch([b"0", b"1", b"2"]))
        for offset, answer in ((2, (2, 0)), (1, (2, 0)), (4, (-1, 1))):
            wire.send_raw(21, 1, struct.pack(">i", 1) + text("purged") + struct.pack(">iiqi", 1, 0, offset, 1000))
            self.assertEqual(struct.unpack(">qh", wire.receive_raw()[-10:]), answer)
        other = self.wire(c)
        self.assertEqual(other.ask(OffsetRequest[1](-1, [("purged", [(0, -2)])])).topics[0][1][0][3], 2)
        self.assertEqual([other.fetch("purged", offset) for offset in (1, 2)], [(1, []), (0, [b"2"])])

    def test_metadata_name_the_replicas_and_the_overlay(self):
        self.create(a, "described")
        brokers = set(self.wire(a).brokers().values())
        _, _, leader, replicas, _ = self.partitions(b, "described")[0]
        self.assertEqual((set(replicas), replicas[0]), (brokers, leader))
        until(lambda: set(self.partitions(b, "described")[0][4]) == brokers, "all replicas are in sync")
        ids = {self.admin(node).describe_cluster()["cluster_id"] for node in (a, b, c)}
        self.assertEqual([len(each) for each in ids], [22])

    def test_confluent_kafka(self):
        admin, kinds = confluent_kafka.admin.AdminClient({"bootstrap.servers": address(a)}), confluent_kafka.admin

        def result(futures):
            return next(iter(futures.values())).result(PATIENCE)
        result(admin.create_topics([kinds.NewTopic("confluent", 2, 3, config={"min.insync.replicas": "2"})]))
        result(admin.create_partitions([kinds.NewPartitions("confluent", 3)]))
        result(admin.alter_configs([kinds.ConfigResource("topic", "confluent", {"retention.bytes": "1000000"})]))
        until(lambda: result(admin.describe_configs([kinds.ConfigResource("topic", "confluent")]))[
            "retention.bytes"].value == "1000000", "the new retention")
        metadata = admin.list_topics(timeout=PATIENCE)
        self.assertEqual(len(metadata.topics["confluent"].partitions), 3)
        broker = kinds.ConfigResource("broker", str(metadata.controller_id))
        self.assertEqual(result(admin.describe_configs([broker]))["num.partitions"].value, "1")
        self.kcat(a, "-P", "-t", "confluent", stdin="x")
        self.kcat(a, "-G", "listed", "-X", "auto.offset.reset=earliest", "-c", "1", "confluent")
        self.assertEqual([group.state for group in admin.list_groups("listed", PATIENCE)], ["Empty"])
        result(admin.delete_topics(["confluent"]))

    def test_a_producer_continues_after_a_compaction_and_keeps_its_order(self):
        self.create(a, "hot", **{"cleanup.policy": "compact"})
        first, second = self.wire(a), self.wire(b)
        producer = first.producer_id()

        def records(sequence, count, key=b"hot"):
            return batch([b"x"] * count, producer, 0, sequence, key=key)
        self.assertEqual(first.produce("hot", records(0, 1, b"cold")), (0, 0))
        self.assertEqual(second.produce("hot", records(1, 40)), (0, 1))
        until(lambda: len(first.fetch("hot", 0)[1]) == 2, "the compaction")
        self.assertEqual(self.wire(c).produce("hot", records(1, 40)), (46, -1))
        # The endorsement and the checkpoint have an offset each.
        self.assertEqual(self.wire(a).produce("hot", records(41, 1)), (0, 43))
        self.assertEqual([first.produce("hot", each)[0] for each in (records(42, 1, None), records(43, 1))], [87, 45])

    def test_a_compacted_topic_keeps_offsets_and_tombstones(self):
        self.create(a, "table", **{"cleanup.policy": "compact"})
        producer, long_key = self.producer(b), b"k" * 300
        records = [(b"cold", b""), (b"gone", b"1"), (long_key, b"1"), *((b"hot", b"%d" % n) for n in range(50)),
                   (b"gone", None), (long_key, b"2")]
        sent = [producer.send("table", value, key) for key, value in records]
        offsets = [future.get(PATIENCE).offset for future in sent]
        self.assertEqual(self.wire(c).produce("table", batch([b"no key"])), (87, -1))
        until(lambda: len(self.kcat(c, "-C", "-t", "table", "-e", "-f", "%o\n").split()) == 4, "the compaction")
        got = [(record.offset, record.key, record.value) for record in self.read(a, "table", 4)]
        self.assertEqual(got, [(offsets[n], *records[n]) for n in (0, -3, -2, -1)])
        self.assertEqual(a.run("kv", "get", "table", "hot").text, "49\n")
        self.assertEqual(a.run("kv", "get", "table", "gone").code, 5)


class Groups(KafkaTest):
    def test_groups_are_listed_described_and_deleted(self):
        self.create(a, "watched")
        self.wire(a).produce("watched", batch([b"x"]))
        consumer, admin = self.consumer(b, "watched", group_id="watchers", client_id="one"), self.admin(c)
        self.take(consumer, 1)
        consumer.commit()
        self.assertIn(("watchers", "consumer"), admin.list_consumer_groups())
        group = admin.describe_consumer_groups(["watchers"])[0]
        member = group.members[0]
        self.assertEqual((group.state, member.client_id, member.client_host), ("Stable", "one", "/127.0.0.1"))
        self.assertEqual(member.member_assignment.assignment, [("watched", [0])])
        self.assertEqual(admin.delete_consumer_groups(["watchers"])[0][1], errors.NonEmptyGroupError)
        consumer.close()
        self.assertEqual(admin.list_consumer_group_offsets("watchers")[TopicPartition("watched", 0)].offset, 1)
        for outcome in (errors.NoError, errors.GroupIdNotFoundError):
            self.assertEqual(admin.delete_consumer_groups(["watchers"])[0][1], outcome)
        self.assertEqual(admin.list_consumer_group_offsets("watchers"), {})
        self.assertEqual(admin.describe_consumer_groups(["watchers"])[0].state, "Dead")

    def test_a_static_member_restarts_without_a_rebalance(self):
        self.create(a, "steady", 2)

        def member(name, instance):
            return self.cluster.start(name, "-b", address(a), "-G", "statics", "-X", f"group.instance.id={instance}",
                                      "-X", "heartbeat.interval.ms=100", "steady", program="kcat")

        def assignments(process):
            return [line.split("assigned:")[1] for line in process.err().splitlines() if "assigned:" in line]
        first, second = member("first", "one"), member("second", "two")
        self.addCleanup(second.kill)
        until(lambda: all(assignments(each) and assignments(each)[-1].count("[") == 1 for each in (first, second)),
              "one partition each")
        before = assignments(second)
        first.kill()
        again = member("again", "one")
        self.addCleanup(again.kill)
        self.assertEqual(until(lambda: assignments(again), "the restart"), assignments(first)[-1:])
        self.assertEqual(assignments(second), before)


if __name__ == "__main__":
    main()
