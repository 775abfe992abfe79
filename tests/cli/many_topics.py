#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes with more ordered disk topics than they open at once after a restart."""
import re

from harness import Control, LabTest, main, until

NAMES = [f"t{number}" for number in range(150)]


class ManyTopics(LabTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.lab.cluster()
        contract = {"order": "total", "durability": "disk"}
        self.ask_each("a", lambda name: {"do": "topic", "topic": name, "create": True, "contract": contract})
        self.publish("a", "one")

    def ask_each(self, node, request, names=NAMES):
        client = Control(self.lab, node)
        items = [client.ask(**request(name)) for name in names]
        client.close()
        return items

    def publish(self, node, payload, names=NAMES):
        items = self.ask_each(node, lambda name: {"do": "pub", "topic": name, "payload": payload}, names)
        self.assertEqual({item["t"] for item in items}, {"receipt"})
        return [item["number"] for item in items]

    def epochs(self, node):
        return {name: node.info(name)["order"]["epoch"] for name in NAMES[::10]}

    def test_a_ready_node_votes_in_every_topic_and_deletes_the_removed_ones(self):
        a, b, c = self.nodes
        c.kill()
        self.publish("a", "two")
        kept = NAMES[10:]
        for name in NAMES[:10]:
            a.run("topic", "rm", name).ok()
        c.start()
        b.kill()
        self.assertEqual(set(self.publish("a", "three", kept)), {3})
        self.assertEqual(c.history(kept[-1]), ["one", "two", "three"])
        c.stop()
        stored = re.search(r"(\d+) topics match", self.lab.run("doctor", self.lab.path("c")).text)[1]
        self.assertEqual(int(stored), 2 * len(kept))  # each has an order channel

    def test_idle_topics_need_no_election_after_a_restart(self):
        a = self.nodes[0]
        before = self.epochs(a)
        for node in self.nodes:
            node.stop()
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            node.ready()
        until(lambda: a.run("nodes", "check", "a").code == 0, "that the others have opened all topics")
        self.assertEqual(a.history(NAMES[0]), ["one"])
        elected = [name for name, epoch in self.epochs(a).items() if epoch != before[name]]
        self.assertLess(len(elected), len(before) // 2)
        self.assertEqual(set(self.publish("c", "two")), {2})


if __name__ == "__main__":
    main()
