#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics of durability disk with real processes: receipts, kill -9 of everybody, readers from the beginning."""
import json
import random
import shutil
import signal
import subprocess
import time

from harness import LabTest, as_lines, create_topic, kill_all, main, until


class Durable(LabTest):
    def read_all(self, node, topic, count, within="60s"):
        result = self.lab.run("sub", topic, "--from", "beginning", "--json", "-C", str(count), "-W", within, "--join", node.address)
        return result, [o for o in result.objects() if o.get("t") == "event"]

    def create(self, nodes, topic, *args):
        create_topic(nodes, topic, "--durability", "disk", *args)

    def test_a_topic_outlives_its_publisher_and_all_nodes(self):
        nodes = self.lab.cluster()
        self.create(nodes, "orders")
        info = self.lab.run("--set", "node.name=b", "topic", "info", "orders", "--json").objects()[0]
        self.assertEqual(len(info["replicas"]), 3)
        lines = "".join(f"order {i}\n" for i in range(1, 501))
        pub = self.lab.run("pub", "orders", "--lines", "--json", "--join", nodes[1].address, stdin=lines.encode())
        self.assertEqual(pub.code, 0, pub.error)
        receipts = [o for o in pub.objects() if o.get("t") == "receipt"]
        self.assertEqual(len(receipts), 500)
        self.assertTrue(all(r["level"] == "stored" and r["stored_by"] >= 2 for r in receipts))

        kill_all(nodes)
        for node in nodes:
            node.start()
        result, events = self.read_all(nodes[2], "orders", 500)
        self.assertEqual(result.code, 0, result.error)
        self.assertEqual([e["payload"] for e in events], [f"order {i}" for i in range(1, 501)])

    def test_what_was_acknowledged_survives_kill_9_of_everybody(self):
        nodes = self.lab.cluster()
        self.create(nodes, "audit")
        feed = self.lab.start("feed", "pub", "audit", "--lines", "--json", "--join", nodes[1].address, stdin=subprocess.PIPE)
        seed = random.randrange(1 << 32)
        end = time.monotonic() + random.Random(seed).uniform(1.0, 3.0)
        number = 0
        while time.monotonic() < end or len(feed.lines()) <= 200:
            feed.write(as_lines(range(number + 1, number + 201)))
            number += 200
            time.sleep(0.01)
        kill_all([*nodes, feed])
        acked = feed.objects()
        refused = [r for r in acked if r.get("t") not in ("receipt", "unknown")]
        self.assertFalse(refused[:3])
        acked = {int(r["id"].rsplit(":", 1)[1]) for r in acked if r.get("t") == "receipt" and r["level"] == "stored"}
        self.assertGreater(len(acked), 100)

        for node in nodes:
            node.start()
        sub = self.lab.start("reader", "sub", "audit", "--from", "beginning", "--json", "--join", nodes[0].address)
        last = max(acked)
        sub.need(lambda: f'"payload":"{last}"' in sub.out() or f'"payload":"{last + 1}"' in sub.out(), f"event {last} (seed {seed})")
        sub.stop(signal.SIGINT)
        events = sub.objects("event")
        numbers = [e["seq"] for e in events]
        self.assertEqual(len(numbers), len(set(numbers)), f"twice (seed {seed})")
        self.assertEqual(numbers, sorted(numbers), f"out of order (seed {seed})")
        self.assertFalse(acked - set(numbers), f"lost (seed {seed})")
        for event in events:
            self.assertEqual(event["payload"], str(event["seq"]))

    def test_replicas_come_and_are_replaced(self):
        """One node founds the topic alone, others come, and one of them is lost with its disk."""
        quick = ["--set", "replicas.grow_after=500ms", "--set", "replicas.replace_after=2s"]

        def node(name, join=None):
            return self.lab.node(name, "--data-dir", f"data-{name}", *quick, join=join)

        def replicas(at):
            found = at.run("topic", "info", "orders", "--json")
            return set(found.objects()[0]["replicas"]) if found.code == 0 else set()

        def publish(at, first, last):
            lines = "".join(f"{i}\n" for i in range(first, last + 1)).encode()
            pub = self.lab.run("pub", "orders", "--lines", "--json", "--join", at.address, stdin=lines)
            self.assertEqual(pub.code, 0, pub.error)

        a = node("a")
        self.assertEqual(self.lab.run("topic", "create", "orders", "--durability", "disk").code, 0)
        publish(a, 1, 300)
        b, c = node("b", a), node("c", a)
        until(lambda: replicas(c) == {a.id, b.id, c.id}, "three replicas")
        publish(b, 301, 400)

        c.kill()
        shutil.rmtree(self.lab.path("data-c"))
        d = node("d", a)
        until(lambda: replicas(d) == {a.id, b.id, d.id}, "another replica in the place of the one that is gone")
        result, events = self.read_all(d, "orders", 400)
        self.assertEqual(result.code, 0, result.error)
        self.assertEqual(sorted(int(e["payload"]) for e in events), list(range(1, 401)))

    def test_the_past_of_a_causal_topic_has_questions_before_answers(self):
        nodes = self.lab.cluster()
        self.create(nodes, "forum", "--order", "causal")
        at = [["--set", f"node.name={n.name}"] for n in nodes]  # one peer reads and answers
        subs = [self.lab.sub(f"s{i}", "forum", *where) for i, where in enumerate(at)]
        talk = [f"line {i}" for i in range(1, 13)]
        for i, line in enumerate(talk):  # each by another node, which has been handed the one before
            sub = subs[i % len(nodes)]
            sub.need(lambda n=i, sub=sub: len(sub.lines()) == n, "what is answered")
            self.assertEqual(self.lab.run(*at[i % len(nodes)], "pub", "forum", line).code, 0)

        def read(node, *args):
            result = self.lab.run("sub", "forum", "-W", "60s", "--join", node.address, *args)
            self.assertEqual(result.code, 0, result.error)
            return result.text.splitlines()
        self.assertEqual(read(nodes[2], "--from", "beginning", "--exit-at-end"), talk)
        self.assertEqual(read(nodes[0], "--durable", "me", "--from", "beginning", "-C", "5"), talk[:5])
        self.assertEqual(read(nodes[1], "--durable", "me", "-C", "7"), talk[5:])

    def test_the_past_is_read_by_predicate(self):
        nodes = self.lab.cluster()
        self.create(nodes, "readings")
        filler = "." * 500
        # Replicas send whole batches. The wanted events begin a run, so they never span two full ones.
        for run in (range(280), range(280, 4000)):
            lines = "".join(json.dumps({"x": i // 40, "i": i, "filler": filler}) + "\n" for i in run)
            pub = self.lab.run("pub", "readings", "--lines", "--type", "application/json", "--join", nodes[1].address, stdin=lines.encode())
            self.assertEqual(pub.code, 0, pub.error)
        self.lab.node("d", join=nodes[0])
        wanted = [i for i in range(4000) if i // 40 == 7]

        def received():
            status = self.lab.run("--set", "node.name=d", "status", "--json").objects()[0]
            return status["counters"]["boato_wire_bytes_total{direction=in}"]
        before = received()
        for cursor in ([], ["--durable", "mine"]):
            sub = self.lab.run("--set", "node.name=d", "sub", "readings", "--from", "beginning", "-w", "$payload.x = 7", "-C", str(len(wanted)),
                               *cursor)
            self.assertEqual([json.loads(line)["i"] for line in sub.text.splitlines()], wanted)
        self.assertLess(received() - before, 4000 * len(filler) / 4, "replicas send what is wanted")
        self.assertEqual(pub.code, 0, pub.error)
        # The cursor stands behind what was not wanted, too: only what is new comes.
        new = self.lab.run("pub", "readings", json.dumps({"x": 7, "i": 4007}), "--type", "application/json", "--join", nodes[1].address)
        self.assertEqual(new.code, 0, new.error)
        sub = self.lab.run("--set", "node.name=d", "sub", "readings", "--durable", "mine", "-w", "$payload.x = 7", "-C", "1")
        self.assertEqual(json.loads(sub.text)["i"], 4007)

    def test_a_minority_says_so_and_who_is_missing(self):
        nodes = self.lab.cluster()
        self.create(nodes, "orders")
        for node in nodes[1:]:
            node.kill()
        pub = self.lab.run("--set", "node.name=a", "pub", "orders", "x", "-W", "30s")
        self.need_exit(pub, 6, "unknown", "replicas of orders are needed", "missing: b, c")

    def test_without_a_store_there_is_no_such_topic(self):
        node = self.lab.node("a")
        result = self.lab.run("topic", "create", "orders", "--durability", "disk")
        self.need_exit(result, 3, "--data-dir")
        self.assertTrue(node.running())


if __name__ == "__main__":
    main()
