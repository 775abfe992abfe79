#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Uniform topics with real processes: what any process has printed, one that is killed in that moment as well, all others print.

BOATO_ROUNDS sets how often somebody is killed in each kind of topic (6).
"""
import os

from harness import LabTest, as_lines, await_links, create_topic, kill_all, main, until

ROUNDS = int(os.environ.get("BOATO_ROUNDS", "6"))
EACH = 400  # events of a round, if its publisher lives to publish them


class Uniform(LabTest):
    def setUp(self):
        super().setUp()
        self.started = {}

    def start(self, name):
        """A node with a key of its own, at the same address each time."""
        join = next((n for n in self.started.values() if n.running()), None)
        more = {"listen": self.started[name].address} if name in self.started else {}
        self.started[name] = self.lab.node(name, "--data-dir", f"data-{name}", join=join, **more)
        return self.started[name]

    def create(self, topic, *args):
        nodes = list(self.started.values())
        await_links(nodes)
        create_topic(nodes, topic, "--reliability", "uniform", *args)

    def seated(self, node):
        found = node.run("topic", "info", "news", "--json").objects()
        return found[0].get("order", {}).get("seated", 0) if found else 0

    def kill_who_prints(self, *contract):
        names = ["a", "b", "c"]
        for name in names:
            self.start(name)
        self.create("news", *contract)

        began_after = {}  # the round, for each subscriber

        def subscribe(i, life):
            sub = self.lab.sub(f"{i}-{life}", "news", "--json", "--join", self.started[names[i % 3]].address)
            began_after[sub] = life
            return sub
        subs = [subscribe(i, 0) for i in range(5)]
        for life in range(1, ROUNDS + 1):
            stdin = as_lines(f"{life}-{i}" for i in range(1, EACH + 1))
            node, first = self.started[names[life % 3]], life % len(subs)
            other = next(n for n in self.started.values() if n is not node)
            pub = self.lab.start(f"pub-{life}", "pub", "news", "--lines", "--json", "--rate", "2000", "--join", other.address, stdin=stdin)
            victim = subs[first]
            victim.need(lambda: f'"{life}-' in victim.out(), "an event of this round")
            kill_all([victim, pub, node])  # a replica as well: a majority is left
            printed = {e["id"] for e in victim.objects("event") if e["payload"].startswith(f"{life}-")}
            self.assertTrue(printed)
            for sub in subs:
                if sub is not victim:
                    sub.need(lambda s=sub: printed <= {e["id"] for e in s.objects("event")}, f"what {victim.name} had printed")
            back = self.start(names[life % 3])
            # In memory it has lost what it knew, and counts again once it has its seat: the next one that dies would be the second.
            until(lambda node=back: self.seated(node) == 3, "its seat")
            subs[first] = subscribe(first, life)
        round_of = {e["id"]: int(e["payload"].split("-")[0]) for sub in began_after for e in sub.objects("event")}
        for sub in subs:
            owed = {event for event, life in round_of.items() if life > began_after[sub]}
            sub.need(lambda s=sub: owed <= {e["id"] for e in s.objects("event")}, "what any subscriber has printed of the later rounds")
            # Guarantees: "In a disk topic, only a gap with the cause `late_start` can be a false alarm", if "the replicas
            # have restarted". That can happen only to a subscriber with a round before its start, and a round after it.
            may_lack_dates = "disk" in contract and 0 < began_after[sub] < ROUNDS
            self.assertFalse([gap for gap in sub.objects("gap") if not (may_lack_dates and gap.get("cause") == "late_start")], sub.name)
            ids = [e["id"] for e in sub.objects("event")]
            self.assertEqual(len(ids), len(set(ids)), sub.name)

    def test_kill_who_prints_in_memory(self):
        self.kill_who_prints("--order", "none")

    def test_kill_who_prints_on_disk(self):
        self.kill_who_prints("--durability", "disk")

    def test_kill_who_prints_with_causes(self):
        self.kill_who_prints("--order", "causal")

    def test_a_minority_prints_nothing_and_refuses_in_words(self):
        nodes = [self.start(name) for name in "abcd"]
        self.create("news")
        info = nodes[0].run("topic", "info", "news", "--json").objects()[0]
        self.assertEqual((info["contract"]["reliability"], len(info["replicas"])), ("uniform", 3))
        alive = next(n for n in nodes if n.id not in info["replicas"])
        sub = self.lab.sub("s", "news", "--set", f"node.name={alive.name}")
        self.assertEqual(alive.run("pub", "news", "one").code, 0)
        sub.need(lambda: sub.lines() == ["one"], "the event")
        for node in [n for n in nodes if n.id in info["replicas"]][:2]:
            node.kill()
        first = alive.run("pub", "news", "two", "-W", "60s")  # accepted, unless the node already knows
        self.need_exit(first, 6 if first.error.startswith("unknown") else 3, "of news are needed", "missing")
        self.need_exit(alive.run("pub", "news", "three", "-W", "60s"), 3, "of news are needed", "missing")
        self.assertEqual(sub.lines(), ["one"])

    def test_late_readers_weaker_orders_and_predicates(self):
        node = self.start("a")
        self.create("audit", "--durability", "disk", "--order", "causal")
        some = self.lab.sub("some", "audit", "-w", "n > 3", "-C", "1")
        weaker = self.lab.sub("weaker", "audit", "--order", "none", "-C", "4")
        for i in range(1, 5):
            receipt = self.lab.run("pub", "audit", str(i), "-a", f"n:i64={i}", "--json").objects()[0]
            self.assertEqual(receipt["level"], "stored")
        self.assertEqual((some.wait(), some.lines()), (0, ["4"]))
        self.assertEqual((weaker.wait(), weaker.lines()), (0, ["1", "2", "3", "4"]))
        late = self.lab.run("sub", "audit", "--from", "beginning", "-C", "4", "-W", "60s", "--join", node.address)
        self.assertEqual(late.text, "1\n2\n3\n4\n", late.error)
        def read(*args):
            result = self.lab.run("sub", "audit", "-W", "60s", "--join", node.address, *args)
            self.assertEqual(result.code, 0, result.error)
            return result.text.split()
        self.assertEqual(read("--durable", "me", "--from", "beginning", "-C", "2"), ["1", "2"])
        self.assertEqual(read("--durable", "me", "-C", "2"), ["3", "4"])
        self.assertEqual(read("--from", "last:1", "--exit-at-end"), ["4"])
        self.assertEqual(read("--from", "1h-ago", "--exit-at-end"), ["1", "2", "3", "4"])
        self.need_exit(self.lab.run("sub", "audit", "--from", "2", "--join", node.address), 4, "audit", "no sequence numbers")


if __name__ == "__main__":
    main()
