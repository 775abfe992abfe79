#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Neither a lost store nor a wrong clock leads to a wrong result."""
import shutil

from fleet_lab import ORDERED, FleetTest, await_admission
from harness import kill_all, main, payloads, until

TOPICS = {"fifo": ("--durability", "disk"), "total": ORDERED}
DAY = 24 * 3600


class LostStores(FleetTest):
    def fill(self, names):
        nodes = self.lab.cluster(names=names)
        await_admission(nodes)
        for topic, options in TOPICS.items():
            nodes[0].run("topic", "create", topic, *options).ok()
            nodes[0].run("pub", topic, "old", "--receipt", "all").ok()
        kill_all(nodes)
        return nodes

    def start_without_stores(self, nodes):
        for node in nodes:
            shutil.rmtree(self.lab.path(f"{node.name}/store"))
            node.start()

    def need_refusals(self, node):
        attempts = [node.spawn(*command, "-W", "10s") for topic in TOPICS for command in (
            ("pub", topic, "unconfirmed"), ("sub", topic, "--from", "beginning", "--exit-at-end"))]
        for attempt in attempts:
            self.assertIn(attempt.wait(), (3, 6), attempt.err())

    def need_recovery(self, node):
        self.need_refusals(node)

        def named_by_health():
            problems = node.run("health", "--json").objects()[0]["problems"]
            return {subject["name"] for problem in problems for subject in problem["subjects"]}
        until(lambda: named_by_health() >= set(TOPICS), "health names the topics")
        for topic in TOPICS:
            node.run("topic", "recover", topic, "--force").ok()
            self.send(node, topic, ["new"])
            self.assertIn("new", node.history(topic))

    def test_three_lost_stores_need_a_recovery(self):
        nodes = self.fill("abc")
        self.start_without_stores(nodes)
        self.need_recovery(nodes[0])

    def test_the_lost_store_of_the_only_replica_needs_a_recovery(self):
        nodes = self.fill("a")
        self.start_without_stores(nodes)
        self.need_recovery(nodes[0])

    def test_forgetting_the_intact_replica_does_not_make_the_others_complete(self):
        a, b, _ = self.fill("abc")
        self.start_without_stores([a, b])
        until(lambda: a.run("nodes", "forget", "c").code == 0, "c is forgotten")
        self.need_recovery(a)

    def test_the_return_of_the_intact_replica_ends_the_wait(self):
        a, b, c = self.fill("abc")
        self.start_without_stores([a])
        b.start()
        self.need_refusals(b)
        c.start()
        for topic in TOPICS:
            self.send(a, topic, ["new"])
            self.assertLessEqual({"old", "new"}, set(a.history(topic)))


class WrongClock(FleetTest):
    def test_a_visitor_from_tomorrow_brings_no_old_events_to_new_wildcard_subscribers(self):
        a, b = self.lab.cluster(names="ab", disk=False)
        visitor = self.lab.node("visitor", join=a, clock=DAY)
        visitor.sub("commands/door")
        witness = a.sub("commands/door")
        a.run("pub", "commands/door", "old").ok()
        witness.need(lambda: payloads(witness), "the old command")
        until(lambda: "commands/door" in b.topics(), "b knows the topic")
        visitor.stop()

        subscribers = [node.sub("commands/#") for node in (b, self.lab.node("c", join=a))]
        a.run("pub", "commands/door", "new").ok()
        for subscriber in subscribers:
            self.assertEqual(subscriber.need(lambda: payloads(subscriber), "a command"), ["new"])


if __name__ == "__main__":
    main()
