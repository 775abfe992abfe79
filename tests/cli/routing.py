#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node receives about what its filters match, in every kind of topic, and says so if it does not."""
import json
import subprocess
import time

from harness import Control, LabTest, as_lines, await_links, create_topic, main, payloads, until
from harness.traffic import EVENT_BYTES, DeviceFollower

DISK = ("--durability", "disk")
ANNOUNCEMENT_BYTES = 150
SHARE_MAX = 0.25  # Without routing it is above 1. A slow machine makes small batches, which cost more.


class Filters(LabTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.lab.cluster()
        self.edge = self.lab.node("edge", "--http", "127.0.0.1:0", "--set", "node.storage=false", join=self.nodes[0])
        await_links([*self.nodes, self.edge])

    def create(self, topic, *contract):
        create_topic([*self.nodes, self.edge], topic, *contract)

    def test_every_kind_of_topic_is_routed_beside_a_subscriber_of_everything(self):
        kinds = {"fifo": (), "disk": DISK, "total": ("--order", "total"), "causal": ("--order", "causal"),
                 "uniform": ("--reliability", "uniform"), "unreliable": ("--reliability", "unreliable")}
        for topic, contract in kinds.items():
            with self.subTest(topic):
                self.create(topic, *contract)
                everything = self.nodes[1].sub(topic)
                share, _ = DeviceFollower(self.edge, topic, 200).measure(self.nodes[0], 600)
                self.assertLess(share, SHARE_MAX)
                everything.need(lambda: len(payloads(everything)) == 600, "all events")
                info = self.edge.info(topic)
                self.assertEqual(info["unrouted"], "")
                self.assertTrue(6 * EVENT_BYTES < info["bytes_delivered"] <= info["bytes_received"], info)
                self.assertLess(info["bytes_delivered"], 7 * EVENT_BYTES)
        self.assertIn('boato_topic_received_bytes_total{topic="total"}', self.edge.http("/metrics")[1])

    def test_names_of_an_ordered_prefix_topic_and_durable_subscriptions_are_routed(self):
        self.create("dev/#", "--order", "total")
        self.assertLess(DeviceFollower(self.edge, "dev", 100, by_name=True).measure(self.nodes[0], 600)[0], SHARE_MAX)
        self.create("log", *DISK, "--order", "total")
        self.assertLess(DeviceFollower(self.edge, "log", 1, durable="d").measure(self.nodes[0], 600)[0], SHARE_MAX)

    def test_a_total_order_of_several_publishers_stays_whole(self):
        self.create("t", "--order", "total")
        everything = self.nodes[2].sub("t")
        filtered = self.edge.sub("t", "-w", "wanted")
        for turn in range(6):
            self.nodes[0].run("pub", "t", "--lines", "-a", "wanted:bool=false", stdin=as_lines(["no"] * 3)).ok()
            self.lab.run("pub", "t", "no", "-a", "wanted:bool=false", "--join", self.nodes[2].address).ok()
            self.nodes[1].run("pub", "t", f"yes {turn}", "-a", "wanted:bool=true").ok()
        everything.need(lambda: len(payloads(everything)) == 30, "all events")
        filtered.need(lambda: len(payloads(filtered)) == 6, "the matches")
        self.assertEqual([(event["number"], event["payload"]) for event in filtered.objects("event")],
                         [(5 * turn + 5, f"yes {turn}") for turn in range(6)])
        self.assertEqual(filtered.objects("gap"), [])

    def test_a_slow_ordered_stream_brings_few_of_its_announcements(self):
        leaf = self.lab.node("leaf", "--leaf", join=self.nodes[0])
        for node, contract in ((self.edge, ("--order", "total")), (self.edge, ("--reliability", "uniform")),
                               (leaf, ("--order", "total", *DISK))):
            with self.subTest(node=node.name, contract=contract):
                topic = f"{node.name}-{contract[1]}"
                self.create(topic, *contract)
                follower = DeviceFollower(node, topic, 1, event_bytes=1)
                publisher = Control(self.lab, self.nodes[0].name)
                for number in range(300):
                    publisher.request(**follower.event(number), receipt="all")
                    publisher.outcome()
                    time.sleep(0.01)
                follower.await_matches(300)
                self.assertLess(node.info(topic)["bytes_received"], 300 * ANNOUNCEMENT_BYTES / 2)
        last = leaf.sub("leaf-total", "--from", "last:1")
        last.need(lambda: payloads(last) == ["299"], "a reader beside the filter")

    def test_a_guest_that_publishes_much_is_routed(self):
        filtered = self.edge.sub("t", "-w", "$size = 4")
        lines = ["last" if number == 1999 else "x" * EVENT_BYTES for number in range(2000)]
        self.lab.run("pub", "t", "--lines", "--join", self.nodes[0].address, stdin=as_lines(lines)).ok()
        filtered.need(lambda: payloads(filtered) == ["last"], "the match")
        self.assertLess(self.edge.info("t")["bytes_received"], 2000 * EVENT_BYTES * SHARE_MAX)

    def test_a_filter_that_is_not_routed_says_why(self):
        self.create("stored", *DISK)
        self.nodes[0].sub("stored", "-w", "a = 1")
        self.assertIn("replica", self.nodes[0].info("stored")["unrouted"])

        control = Control(self.lab, "edge")
        control.exchange(({"do": "sub", "pattern": "t", "where": f"a + b = {n}"} for n in range(100)),
                         lambda answer: answer.get("item", {}).get("state") == "ready")
        self.assertRegex(self.edge.run("topic", "info", "t").text, r"filter not routed +\d+ filters require no value")
        self.nodes[0].run("pub", "t", "x", "-a", "a:i64=90", "-a", "b:i64=9", "--wait-subs", "1").ok()
        self.assertEqual(control.next_item(t="event")["payload"], "x")

    def test_a_subscription_that_is_newer_than_the_summary_misses_nothing(self):
        DeviceFollower(self.edge, "t", 200).measure(self.nodes[0], 100)
        control = Control(self.lab, "edge")
        publisher = self.nodes[0].spawn("pub", "t", "--lines", "--type", "application/json", stdin=subprocess.PIPE)
        for number in range(40):
            control.request(do="sub", pattern="t", where=f"$payload.late = {number}")
            control.next_item(state="ready")
            publisher.write(as_lines([json.dumps({"late": number})]))
            self.assertEqual(json.loads(control.next_item(t="event")["payload"]), {"late": number})


class Sites(LabTest):
    def test_three_sites_keep_their_quorums_without_any_one_and_prefer_the_own(self):
        nodes = []
        for name in ("a1", "a2", "b1", "b2", "c1", "c2"):
            nodes.append(self.lab.node(name, "--set", f"node.site={name[0]}", disk=True, join=nodes[:1]))
        until(lambda: all(sum(not n["joining"] for n in node.run("nodes", "--json").objects()) == 6 for node in nodes),
              "all nodes are admitted")
        workers = [node.sub("jobs") for node in nodes[1:]]
        nodes[0].run("pub", "jobs", "--lines", "--any", "random", "--wait-subs", "5", stdin=as_lines(["job"] * 20)).ok()
        workers[0].need(lambda: len(payloads(workers[0])) == 20, "all jobs at the publisher's site")

        topics = [f"t{number}" for number in range(4)]
        for topic in topics:
            create_topic(nodes, topic, *DISK, "--order", "total")
            self.assertEqual(sorted(name[0] for name in nodes[0].info(topic)["replica_names"]), ["a", "b", "c"])
        for node in nodes[:2]:
            node.kill()
        for topic in topics:
            nodes[2].run("pub", topic, "x", "-W", "30s").ok()


if __name__ == "__main__":
    main()
