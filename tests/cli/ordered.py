#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics of order total with real processes: one order everywhere, true receipts, kill -9 of the node that numbers."""
import concurrent.futures
import signal
import subprocess

from harness import LabTest, Process, as_lines, create_topic, main, program, until

PUBLISHERS, EACH = 3, 1000


class Ordered(LabTest):
    def ask(self, node, *args):
        return node.run(*args, "--json").objects()

    def create(self, nodes, topic, *args):
        create_topic(nodes, topic, "--order", "total", *args)

    def publish(self, name, node, topic, *args):
        lines = as_lines(f"{name}-{i}" for i in range(1, EACH + 1))
        return self.lab.start(f"pub-{name}", "pub", topic, "--lines", "--json", "-W", "60s", "--join", node.address, *args, stdin=lines)

    def subscribe(self, count, nodes, topic):
        return [self.lab.sub(f"s{i}", topic, "--json", "--join", nodes[i % len(nodes)].address) for i in range(count)]

    def judge(self, subs, receipts):
        """All print the same, without a hole; and every receipt names the place its event has."""
        seen = [[(e["number"], e["id"], e["payload"]) for e in sub.objects("event")] for sub in subs]
        for sub, one in zip(subs, seen):
            numbers = [n for n, _, _ in one]
            self.assertEqual(numbers, sorted(set(numbers)), f"{sub.name}: numbers do not rise")
            self.assertEqual(one, seen[0][:len(one)] if len(one) < len(seen[0]) else seen[0], f"{sub.name} has another order")
            self.assertFalse(sub.objects("gap"), sub.name)
        places = {event: number for number, event, _ in seen[0]}
        for receipt in receipts:
            self.assertEqual(receipt["level"], "ordered")
            self.assertEqual(places.get(receipt["id"]), receipt["number"], "a receipt that is not true")
        return seen[0]

    def test_three_publishers_five_subscribers_one_order(self):
        nodes = self.lab.cluster(disk=False)
        self.create(nodes, "orders")
        subs = self.subscribe(5, nodes, "orders")
        pubs = [self.publish(f"p{i}", nodes[i % 3], "orders") for i in range(PUBLISHERS)]
        receipts = []
        for pub in pubs:
            self.assertEqual(pub.wait(), 0, pub.err())
            receipts += pub.objects("receipt")
        self.assertEqual(sorted(r["number"] for r in receipts), list(range(1, PUBLISHERS * EACH + 1)))
        for sub in subs:
            sub.need(lambda s=sub: len(s.lines()) > PUBLISHERS * EACH, "all events")
        self.assertEqual(len(self.judge(subs, receipts)), PUBLISHERS * EACH)

    def test_kill_9_of_the_node_that_numbers(self):
        nodes = self.lab.cluster(names="abcd", disk=False)
        self.create(nodes, "orders")
        subs = self.subscribe(5, nodes, "orders")
        pubs = [self.publish(f"p{i}", nodes[i], "orders", "--rate", "300") for i in range(PUBLISHERS)]
        pubs[0].need(lambda: len(pubs[0].lines()) > EACH // 5, "some receipts")
        holder = until(lambda: self.holder(nodes, "orders"), "who numbers")
        holder.send(signal.SIGKILL)
        receipts = []
        for pub in pubs:
            self.assertEqual(pub.wait(), 0, pub.err())
            receipts += pub.objects("receipt")
        # Nothing that was acknowledged is lost, comes twice or has another number.
        self.assertEqual(sorted(r["number"] for r in receipts), list(range(1, PUBLISHERS * EACH + 1)))
        for sub in subs:
            sub.need(lambda s=sub: len(s.objects("event")) == PUBLISHERS * EACH, "all events")
        self.assertEqual(len(self.judge(subs, receipts)), PUBLISHERS * EACH)

    def test_centralised_events_come_from_the_holder_and_go_on_without_it(self):
        nodes = self.lab.cluster(names="abcdef", disk=False)
        self.create(nodes, "orders", "--sequencer", "centralised")
        info = nodes[0].info("orders")
        self.assertEqual(info["contract"]["sequencer"], "centralised")
        self.need_exit(self.lab.run("topic", "create", "orders", "--order", "total", "--join", nodes[0].address), 4, "another contract")
        subs = self.subscribe(6, nodes, "orders")

        # Whoever is no voter has had the event from one, or from another member; nobody but voters from its publisher.
        publisher = next(n for n in nodes if n.id not in info["replicas"])
        self.assertEqual(publisher.run("pub", "orders", "first").code, 0)
        tree = until(lambda: [p for p in self.ask(publisher, "topo", "tree", "orders", "--publisher", publisher.id)[1:] if p["way"] == "tree"],
                         "the way of the event")
        self.assertLessEqual({p["id"] for p in tree if p["from"] == publisher.id}, set(info["replicas"]), tree)

        pubs = [self.publish(f"p{i}", nodes[i], "orders", "--rate", "300") for i in range(PUBLISHERS)]
        pubs[0].need(lambda: len(pubs[0].lines()) > EACH // 5, "some receipts")
        until(lambda: self.holder(nodes, "orders"), "who numbers").kill()
        receipts = []
        for pub in pubs:
            self.assertEqual(pub.wait(), 0, pub.err())
            receipts += pub.objects("receipt")
        for sub in subs:
            sub.need(lambda s=sub: len(s.objects("event")) == PUBLISHERS * EACH + 1, "all events")
        self.assertEqual(len(self.judge(subs, receipts)), PUBLISHERS * EACH + 1)

    def test_what_is_printed_before_it_is_decided_ends_in_the_same_order(self):
        nodes = self.lab.cluster(disk=False)
        self.create(nodes, "orders")
        subs = self.subscribe(1, nodes, "orders")
        early = [self.lab.sub("early", "orders", "--optimistic", "--json", "--join", nodes[0].address),
                 self.lab.sub("text", "orders", "--optimistic", "--join", nodes[1].address)]
        pubs = [self.publish(f"p{i}", nodes[i], "orders") for i in range(2)]
        for pub in pubs:
            self.assertEqual(pub.wait(), 0, pub.err())
        subs[0].need(lambda: len(subs[0].objects("event")) == 2 * EACH, "all events")
        order = [e["payload"] for e in subs[0].objects("event")]

        def left(lines):
            """What stands after all that was undone."""
            out = []
            for undo, payload in lines:
                out = out[:len(out) - undo] if undo else out + [payload]
            return out
        early[0].need(lambda: left([(o.get("events", 0), o.get("payload")) for o in early[0].objects() if o["t"] in ("event", "rollback")]) == order,
                      "the decided order")
        early[1].need(lambda: left([(int(w[1]), None) if w[0] == "rollback" else (0, w[1]) for w in map(str.split, early[1].lines())]) == order,
                      "the decided order, in text")
        for other in nodes[1:]:  # nothing is decided without them
            other.send(signal.SIGSTOP)
        last = self.lab.start("last", "pub", "orders", "last", "-W", "60s", "--join", nodes[0].address)
        early[0].need(lambda: early[0].objects("event")[-1]["payload"] == "last", "an event that is not decided")
        self.assertEqual(early[0].objects("event")[-1]["number"], 0)
        for other in nodes[1:]:
            other.send(signal.SIGCONT)
        last.wait()  # it may have given up
        self.lab.run("topic", "create", "plain")
        self.need_exit(self.lab.run("sub", "plain", "--optimistic"), 4, "order total")

    def test_the_last_ones_are_read_in_memory(self):
        nodes = self.lab.cluster(names="abcd", disk=False)
        self.create(nodes, "rooms")
        for i, room in enumerate(["hall", "lab", "hall", "hall", "shed"], 1):
            self.assertEqual(self.lab.run("pub", "rooms", f"{room}={i}", "-k", room).code, 0)
        for node in nodes:  # replicas, and one that is none
            def read(start):
                result = self.lab.run("sub", "rooms", "--from", start, "--exit-at-end", "--format", "%n %p\\n", "-W", "60s", "--join", node.address)
                self.assertEqual(result.code, 0, result.error)
                return result.text.splitlines()
            self.assertEqual(read("last:2"), ["4 hall=4", "5 shed=5"])
            self.assertEqual(read("last:9"), ["1 hall=1", "2 lab=2", "3 hall=3", "4 hall=4", "5 shed=5"])
            self.assertEqual(read("last"), ["2 lab=2", "4 hall=4", "5 shed=5"])

    def holder(self, nodes, topic):
        for node in nodes:
            order = node.info(topic).get("order", {})
            for other in nodes:
                if order.get("holder") == other.id:
                    return other
        return None

    def test_the_number_is_in_formats_receipts_and_info(self):
        nodes = self.lab.cluster(names="a", disk=False)
        self.create(nodes, "orders")
        sub = self.lab.sub("s", "orders", "--format", "%n %p\\n", "-C", "2")
        self.assertEqual(self.lab.run("pub", "orders", "X = 3").code, 0)
        receipt = self.lab.run("pub", "orders", "X = 5", "--json").objects()[0]
        self.assertEqual((receipt["level"], receipt["number"]), ("ordered", 2))
        self.assertEqual(sub.wait(), 0)
        self.assertEqual(sub.out(), "1 X = 3\n2 X = 5\n")
        order = nodes[0].info("orders")["order"]
        self.assertEqual((order["number"], order["voter"]), (2, True))
        late = self.lab.run("sub", "orders", "--from", "beginning", "--format", "%n %p\\n", "-C", "2", "-W", "60s", "--join", nodes[0].address)
        self.assertEqual(late.text, "1 X = 3\n2 X = 5\n", late.error)

    def test_two_foundings_of_one_topic_meet(self):
        """The older one stands. What the others had is numbered behind it, and who was told other numbers hears of it."""
        old, young = self.lab.node("old"), self.lab.node("young")
        subs = []
        for node in (old, young):
            self.create([node], "orders")
            subs.append(self.lab.sub(f"at-{node.name}", "orders", "--json", "--join", node.address))
            for i in range(3):
                self.assertEqual(self.lab.run("pub", "orders", f"{node.name}-{i}", "--join", node.address).code, 0)
            subs[-1].need(lambda: len(subs[-1].objects("event")) == 3, "its three events")
        self.lab.node("between", "--join", young.address, join=old)

        subs[1].need(lambda: [s["state"] for s in subs[1].objects("status") if s["state"] in ("ready", "topic_refused")] ==
                     ["ready", "topic_refused", "ready"], "word that numbers do not count, and that others do")
        subs[0].need(lambda: len(subs[0].objects("event")) == 6, "the events of both foundings")
        last = self.lab.run("pub", "orders", "last", "-W", "60s", "--json", "--join", young.address)

        self.assertEqual(last.objects()[0]["number"], 7, last.error)
        subs[0].need(lambda: len(subs[0].objects("event")) == 7, "all seven")
        events = subs[0].objects("event")
        self.assertEqual([e["number"] for e in events], list(range(1, 8)))
        self.assertEqual({e["payload"] for e in events[3:6]}, {f"young-{i}" for i in range(3)})
        subs[1].need(lambda: subs[1].objects("event")[-1]["number"] == 7, "the last one, by its new number")

    def test_ten_writers_increment_by_compare_and_set(self):
        nodes = self.lab.cluster(names="ab", disk=False)
        self.create(nodes, "counter")
        sub = self.lab.sub("s", "counter", "--format", "%n %p\\n")
        refusals = []

        def write(node):
            seen = 0
            for _ in range(2):
                while True:
                    result = self.lab.run("pub", "counter", str(seen + 1), "--expect", str(seen), "--json", "-W", "60s", "--set",
                                          f"node.name={node.name}")
                    answer = result.objects()[0]
                    seen = answer["number"]
                    if result.code == 0:
                        break
                    self.assertEqual((result.code, answer["t"], answer["code"]), (4, "refused", "expect_failed"), result.error)
                    refusals.append(answer)

        with concurrent.futures.ThreadPoolExecutor(10) as writers:
            for done in [writers.submit(write, nodes[i % 2]) for i in range(10)]:
                done.result()
        sub.need(lambda: len(sub.lines()) == 20, "all that were published")
        self.assertEqual(sub.lines(), [f"{i} {i}" for i in range(1, 21)])
        self.assertEqual(nodes[0].info("counter")["order"]["number"], 20)
        self.assertTrue(refusals, "ten writers and no race")
        late = self.lab.run("pub", "counter", "x", "--expect", "3")
        self.need_exit(late, 4, "the topic is at sequence number 20")
        self.lab.run("topic", "create", "plain")
        self.need_exit(self.lab.run("pub", "plain", "x", "--expect", "0"), 4, "total order")

    def test_who_numbers_next_is_a_setting(self):
        node = self.lab.node("a", "--set", "replicas.rotation=sticky")
        self.create([node], "orders")
        self.assertEqual(node.info("orders")["order"]["rotation"], "sticky")
        self.need_exit(self.lab.run("node", "--set", "replicas.rotation=never"), 2, "by-load, by-time or sticky")

    def test_a_reader_may_ask_for_less_and_filter(self):
        nodes = self.lab.cluster(names="a", disk=False)
        self.create(nodes, "orders")
        sent = [str(i) for i in range(1, 9)]
        for payload in sent[:4]:
            self.assertEqual(self.lab.run("pub", "orders", payload).code, 0)
        # By number, whatever weaker order is asked for: nothing else says what the beginning is.
        first = self.lab.sub("first", "orders", "--from", "beginning", "--order", "fifo", "--format", "%n %p\\n", "-C", "8")
        first.need(lambda: len(first.lines()) == 4, "the past")
        again = self.lab.run("sub", "orders", "--from", "beginning", "--format", "%n %p\\n", "-C", "4", "-W", "60s")
        self.assertEqual(again.ok().text, "1 1\n2 2\n3 3\n4 4\n")
        fifo = self.lab.sub("fifo", "orders", "--order", "fifo", "-C", "4")
        some = self.lab.sub("some", "orders", "-w", "n > 6", "--format", "%n %p\\n", "-C", "2")
        for payload in sent[4:]:
            self.assertEqual(self.lab.run("pub", "orders", payload, "-a", f"n:i64={payload}").code, 0)
        for sub in (first, fifo, some):
            self.assertEqual(sub.wait(), 0, sub.err())
        self.assertEqual(first.out(), "".join(f"{p} {p}\n" for p in sent))
        self.assertEqual(fifo.lines(), sent[4:])
        self.assertEqual(some.out(), "7 7\n8 8\n")

    def test_a_guest_hears_what_replicas_keep(self):
        nodes = self.lab.cluster(disk=False)
        self.create(nodes, "orders")
        self.assertEqual(nodes[0].run("pub", "orders", "x").code, 0)
        info = self.lab.run("topic", "info", "orders", "--join", nodes[1].address)
        self.assertEqual(info.code, 0)
        self.assertEqual(info.text.count("1 events"), 3, info.text)
        self.assertNotIn("does not answer", info.text)

    def test_a_minority_refuses_in_words(self):
        nodes = self.lab.cluster(names="abcd", disk=False)
        self.create(nodes, "orders")
        voters = {v for v in nodes[0].info("orders")["replicas"]}
        alive = [n for n in nodes if n.id not in voters][0] if len(voters) < len(nodes) else nodes[0]
        for node in nodes:
            if node.id in voters:
                node.kill()
        pub = ("--set", f"node.name={alive.name}", "pub", "orders", "x", "-W", "60s")
        # The node may accept the first event before it notices the loss. It then holds that event for the voters.
        first = self.lab.run(*pub)
        self.need_exit(first, 6 if "unknown" in first.error else 3, "of orders are needed", "missing")
        self.need_exit(self.lab.run(*pub), 3, "of orders are needed", "missing")


class Register(LabTest):
    def start(self, name, *args):
        replica = Process(self.lab, name, [program("example-register"), *args], stdin=subprocess.PIPE)
        replica.need(replica.lines, "its address")
        return replica

    def tell(self, replica, line):
        replica.write(line.encode() + b"\n")

    def race(self, order, rounds, enough):
        """X = 3 and X = 5 at once from two replicas, again and again; how often they ended apart."""
        a = self.start("a", "--order", order)
        b = self.start("b", a.lines()[0].split()[-1], "--order", order)
        # Each has seen a write of the other, so both take part.
        for one, other, value in ((a, b, "begin"), (b, a, "go")):
            self.tell(one, f"write {value}")
            until(lambda o=other, v=value: self.value(o) == v, "the first writes")
        apart = 0
        for i in range(1, rounds + 1):
            self.tell(a, f"write 3.{i}")
            self.tell(b, f"write 5.{i}")
            # Both writes have been executed at both when neither value is an old one; then they stay.
            def ends():
                values = [self.value(a, 2 * i + 2), self.value(b, 2 * i + 2)]
                return values if all(v.endswith(f".{i}") for v in values) else None
            x, y = until(ends, "both writes")
            apart += x != y
            if enough(apart):
                break
        for replica in (a, b):
            replica.close_input()
            self.assertEqual(replica.wait(), 0, replica.err())
        return apart

    def value(self, replica, version=0):
        before = len(replica.lines())
        self.tell(replica, f"read {version}" if version else "read")
        # What a write says of itself may come between; it speaks of an older version.
        replica.need(lambda: len(replica.lines()) > before and int(replica.lines()[-1].split()[-1]) >= version, "an answer")
        return replica.lines()[-1].split()[2]

    def test_replicas_agree(self):
        self.assertEqual(self.race("total", 20, lambda apart: apart > 0), 0)

    def test_with_a_weaker_order_they_do_not(self):
        self.assertGreater(self.race("fifo", 1000, lambda apart: apart > 0), 0)


if __name__ == "__main__":
    main()
