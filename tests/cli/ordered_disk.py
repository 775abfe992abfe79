#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics of order total on disk with real processes: kill -9 of everybody changes no number that was given."""
import random
import shutil

from harness import PATIENCE, LabTest, as_lines, await_links, create_topic, kill_all, main, until

PUBLISHERS, EACH = 2, 1000


class OrderedOnDisk(LabTest):
    def create(self, nodes, topic, *args):
        create_topic(nodes, topic, "--order", "total", "--durability", "disk", *args)

    def crash_and_restart(self, nodes):
        kill_all(nodes)
        for node in nodes:
            node.start()
        await_links(nodes)

    def publish(self, name, node, topic, count, *args):
        stdin = as_lines(f"{name}-{i}" for i in range(1, count + 1))
        return self.lab.start(f"pub-{name}", "pub", topic, "--lines", "--json", "-W", "60s", "--join", node.address, *args, stdin=stdin)

    def read(self, node, topic, count, *args):
        result = self.lab.run("sub", topic, "--json", "-C", str(count), "-W", "60s", "--join", node.address, *(args or ("--from", "beginning")))
        self.assertEqual(result.code, 0, result.error)
        return result, [o for o in result.objects() if o["t"] == "event"]

    def judge(self, events, receipts):
        numbers = [e["number"] for e in events]
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + len(numbers))), "numbers are not dense")
        self.assertEqual(len({e["id"] for e in events}), len(events), "an event came twice")
        places = {e["id"]: e["number"] for e in events}
        for receipt in receipts:
            self.assertEqual(receipt["level"], "ordered")
            self.assertEqual(places.get(receipt["id"]), receipt["number"], "a receipt that is not true")

    def test_kill_9_of_everybody_changes_no_number(self):
        seed = random.randrange(1 << 32)
        nodes = self.lab.cluster()
        self.create(nodes, "ledger")
        pubs = [self.publish(f"p{i}", nodes[i], "ledger", EACH, "--rate", "300") for i in range(PUBLISHERS)]
        enough = random.Random(seed).randrange(50, EACH // 2)
        pubs[0].need(lambda: len(pubs[0].lines()) > enough, f"{enough} receipts (seed {seed})")
        self.crash_and_restart(nodes)

        # Who published through it may have been told that there is no quorum; others go on behind it.
        later = [self.publish(f"q{i}", nodes[i], "ledger", EACH // 5) for i in range(PUBLISHERS)]
        receipts = []
        for pub in pubs + later:
            self.assertIn(pub.wait(2 * PATIENCE), (0,) if pub in later else (0, 3, 6), f"seed {seed}: {pub.err()}")
            receipts.append(pub.objects("receipt"))
        before, behind = receipts[0] + receipts[1], receipts[2] + receipts[3]
        self.assertGreater(len(before), enough)
        self.assertEqual(len(behind), PUBLISHERS * EACH // 5)
        logs = []
        for i, node in enumerate(nodes):
            result = self.lab.run("sub", "ledger", "--json", "--from", "beginning", "--exit-at-end", "--join", node.address)
            self.assertEqual(result.code, 0, result.error)
            self.judge([o for o in result.objects() if o["t"] == "event"], before + behind)
            logs.append(self.lab.path(f"read-{i}.jsonl"))
            with open(logs[-1], "wb") as file:
                file.write(result.out)
        order = self.lab.run("check-order", *logs)
        self.assertEqual(order.code, 0, order.text + order.error)

    def test_numbers_go_on_and_a_reader_begins_at_one(self):
        nodes = self.lab.cluster()
        self.create(nodes, "ledger")
        before = self.lab.run("pub", "ledger", "one", "--json", "--join", nodes[1].address)
        self.assertEqual(before.objects()[0]["number"], 1, before.error)
        self.crash_and_restart(nodes)
        for number, word in enumerate(["two", "three"], 2):
            receipt = self.lab.run("pub", "ledger", word, "--json", "-W", "60s", "--join", nodes[0].address)
            self.assertEqual(receipt.code, 0, receipt.error)
            self.assertEqual(receipt.objects()[0]["number"], number)
        info = nodes[0].run("topic", "info", "ledger", "--json").objects()[0]
        self.assertEqual((info["order"]["number"], info["contract"]["durability"]), (3, "disk"))
        _, events = self.read(nodes[2], "ledger", 2, "--from", "2")
        self.assertEqual([(e["number"], e["payload"]) for e in events], [(2, "two"), (3, "three")])

    def test_a_topic_is_made_again_while_a_replica_is_away(self):
        """It comes back with the former one on its disk: of that nothing is read, and no number is taken."""
        nodes = self.lab.cluster(names="abcd")
        self.create(nodes, "ledger")
        self.assertEqual(self.publish("old", nodes[0], "ledger", 20).wait(), 0)
        replicas = nodes[0].run("topic", "info", "ledger", "--json").objects()[0]["replicas"]
        away = next(n for n in nodes[1:] if n.id in replicas)
        away.kill()
        removed = nodes[0].run("topic", "rm", "ledger")
        self.assertEqual(removed.code, 0, removed.error)
        self.create([n for n in nodes if n is not away], "ledger")
        self.assertEqual(self.publish("new", nodes[0], "ledger", 5).wait(), 0)

        back = self.lab.node(away.name, disk=True, join=nodes[0])
        self.assertEqual(self.publish("last", back, "ledger", 1).wait(), 0)

        _, events = self.read(back, "ledger", 6)
        self.assertEqual([e["payload"] for e in events], [f"new-{i}" for i in range(1, 6)] + ["last-1"])
        self.assertEqual([e["number"] for e in events], list(range(1, 7)))

    def test_voters_are_lost_with_their_disks_and_numbers_go_on(self):
        """One node founds the topic alone, two come; then one after another is lost for good, the founder too."""
        quick = ["--set", "replicas.grow_after=500ms", "--set", "replicas.replace_after=2s"]
        nodes = {}

        def node(name, join=None):
            nodes[name] = self.lab.node(name, "--data-dir", f"data-{name}", *quick, join=join)
            return nodes[name]

        def voters_are(names):
            wanted = {nodes[name].id for name in names}

            def known():
                infos = [nodes[name].run("topic", "info", "ledger", "--json") for name in names]
                return all(info.code == 0 and set(info.objects()[0]["replicas"]) == wanted for info in infos)
            until(known, f"the voters {', '.join(names)}")

        receipts = []

        def publish(at, count):
            lines = "".join(f"{len(receipts) + i}\n" for i in range(1, count + 1)).encode()
            pub = self.lab.run("pub", "ledger", "--lines", "--json", "-W", "60s", "--join", nodes[at].address, stdin=lines)
            self.assertEqual(pub.code, 0, pub.error)
            receipts.extend(pub.objects())

        node("a")
        self.create([nodes["a"]], "ledger")
        publish("a", 100)
        node("b", nodes["a"])
        node("c", nodes["a"])
        voters_are("abc")
        publish("b", 100)
        for gone, comes, left in (("a", "d", "bcd"), ("b", "e", "cde")):
            nodes[gone].kill()
            shutil.rmtree(self.lab.path(f"data-{gone}"))
            publish("c", 50)
            node(comes, nodes["c"])
            voters_are(left)
            publish(comes, 50)
        self.assertEqual(sorted(r["number"] for r in receipts), list(range(1, 401)))
        _, events = self.read(nodes["e"], "ledger", 400)
        self.judge(events, receipts)
        self.assertEqual(events[0]["number"], 1)

    def test_a_durable_subscription_goes_on_at_its_number(self):
        nodes = self.lab.cluster()
        self.create(nodes, "ledger")

        def publish(*words):
            for word in words:
                self.assertEqual(self.lab.run("pub", "ledger", word, "-W", "60s", "--join", nodes[0].address).code, 0)

        def numbers(node, count, *args):
            _, events = self.read(node, "ledger", count, *args)
            return [e["number"] for e in events]

        publish("one", "two", "three", "four")
        self.assertEqual(numbers(nodes[1], 2, "--durable", "books", "--from", "beginning"), [1, 2])
        self.assertEqual(numbers(nodes[2], 1, "--durable", "books"), [3])
        self.assertEqual(numbers(nodes[0], 2, "--from", "last:2"), [3, 4])
        self.assertEqual(numbers(nodes[2], 1, "--from", "last"), [4])
        publish("five")
        info = nodes[0].run("topic", "info", "ledger", "--json").objects()[0]
        self.assertEqual([(c["name"], c["behind"]) for c in info["cursors"]], [("books", 2)])
        self.crash_and_restart(nodes)
        self.assertEqual(numbers(nodes[1], 2, "--durable", "books"), [4, 5])


if __name__ == "__main__":
    main()
