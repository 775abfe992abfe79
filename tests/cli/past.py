#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The past of topics on disk with real processes: where a subscription begins, retention, and durable subscriptions."""
import base64
import datetime
import signal

from harness import Control, LabTest, as_lines, create_topic, main, until


class Past(LabTest):
    def create(self, nodes, topic, *args):
        create_topic(nodes, topic, "--durability", "disk", *args)

    def publish(self, node, topic, payloads, *args):
        node.run("pub", topic, "--lines", *args, stdin=as_lines(payloads)).ok()

    def read(self, node, topic, *args):
        """What there was, in order; ends by itself."""
        result = node.run("sub", topic, "--exit-at-end", "--json", *args)
        self.assertEqual(result.code, 0, result.error)
        return result.objects()

    def payloads(self, node, topic, *args):
        return [o["payload"] for o in self.read(node, topic, *args) if o["t"] == "event"]

    def test_each_start_at_a_node_that_takes_the_topic_already(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "orders")
        live = self.lab.sub("live", "orders", env={"BOATO_NODE_NAME": "a"})
        self.publish(node, "orders", range(1, 51))
        middle = datetime.datetime.now(datetime.timezone.utc)
        until(lambda: datetime.datetime.now(datetime.timezone.utc) > middle + datetime.timedelta(seconds=1.1), "another second")
        self.publish(node, "orders", range(51, 101))
        everything = [str(i) for i in range(1, 101)]
        self.assertEqual(self.payloads(node, "orders", "--from", "beginning"), everything)
        self.assertEqual(self.payloads(node, "orders", "--from", "last:7"), everything[-7:])
        self.assertEqual(self.payloads(node, "orders", "--from", "96"), everything[95:])
        self.assertEqual(self.payloads(node, "orders", "--from", "last"), ["100"])
        self.assertEqual(self.payloads(node, "orders", "--from", "1h-ago"), everything)
        after = (middle + datetime.timedelta(seconds=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
        self.assertEqual(self.payloads(node, "orders", "--from", after), everything[50:])
        live.need(lambda: live.out().splitlines() == everything, "all of it, once, at the one that was there")

    def test_the_last_value_of_each_key_comes_to_whoever_is_late(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "rooms")
        for value in range(3):
            for room in ("hall", "lab"):
                self.publish(node, "rooms", [f"{room}={value}"], "-k", room)
        late = self.lab.start("late", "--set", "node.name=a", "sub", "rooms", "--from", "last")
        late.need(lambda: sorted(late.out().split()) == ["hall=2", "lab=2"], "the last value of both")
        self.publish(node, "rooms", ["hall=3"], "-k", "hall")
        late.need(lambda: late.out().split()[2:] == ["hall=3"], "what is new")

    def test_the_last_values_of_binary_keys_fill_several_pages(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "rooms")
        control = Control(self.lab, "a")
        keys = [base64.b64encode(start + bytes([end])).decode()
                for start in (b"\0\0\x80", "é".encode() + b"\xff", b"\xff" * 254) for end in range(10)]
        for key in keys:
            self.assertEqual(control.ask(do="pub", topic="rooms", key_b64=key, payload="x" * 60000)["t"], "receipt")
        values = self.read(node, "rooms", "--from", "last")
        self.assertCountEqual([item["key_b64"] for item in values if item["t"] == "event"], keys)

    def test_no_hole_and_no_duplicate_between_the_past_and_now(self):
        a, _, _ = nodes = self.lab.cluster()
        self.create(nodes, "audit")
        self.publish(a, "audit", range(1, 3001))
        reader = self.lab.start("reader", "--set", "node.name=b", "sub", "audit", "--from", "beginning", "--json")
        for first in range(3001, 9001, 1000):
            self.publish(nodes[2], "audit", range(first, first + 1000))
        reader.need(lambda: len(reader.objects("event")) >= 9000, "all events")
        got = reader.objects()
        self.assertEqual([o["t"] for o in got if o["t"] == "gap"], [])
        self.assertEqual(len([o for o in got if o["t"] == "status" and o["state"] == "live"]), 1)
        by_stream = {}
        for event in (o for o in got if o["t"] == "event"):
            by_stream.setdefault((event["publisher"], event["incarnation"]), []).append(event["seq"])
        for seqs in by_stream.values():
            self.assertEqual(seqs, list(range(1, len(seqs) + 1)))
        self.assertEqual(len({o["payload"] for o in got if o["t"] == "event"}), 9000)

    def test_what_retention_let_go_is_told_at_once(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "orders", "--retain", "100")
        self.publish(node, "orders", range(1, 21))
        first = node.run("sub", "orders", "--durable", "billing", "--from", "beginning", "-C", "10", "--json")
        self.assertEqual(first.code, 0, first.error)
        for part in range(10):  # many batches: retention goes by them
            self.publish(node, "orders", range(21 + part * 50, 71 + part * 50))
        got = [o for o in self.read(node, "orders", "--durable", "billing") if o["t"] in ("event", "gap")]
        self.assertEqual((got[0]["t"], got[0].get("reason"), got[0].get("first")), ("gap", "expired", 11))
        seqs = [o["seq"] for o in got if o["t"] == "event"]
        self.assertEqual(seqs, list(range(got[0]["last"] + 1, 521)))
        self.assertGreaterEqual(len(seqs), 100)

    def test_an_event_whose_time_is_over_is_not_handed_out(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "doors")
        self.publish(node, "doors", ["open"], "--ttl", "1s")
        self.publish(node, "doors", ["log"])
        def over():
            got = [o for o in self.read(node, "doors", "--from", "beginning") if o["t"] in ("event", "gap")]
            return [o.get("reason", o.get("payload")) for o in got] == ["expired", "log"]
        until(over, "the end of an event's time")

    def test_a_durable_subscription_goes_on_at_another_host_after_kill_9(self):
        a, _, _ = nodes = self.lab.cluster()
        self.create(nodes, "orders")
        self.publish(a, "orders", range(1, 2001))
        first = self.lab.start("first", "--set", "node.name=b", "sub", "orders", "--durable", "billing", "--from", "beginning", "--json")
        first.need(lambda: len(first.objects("event")) >= 500, "some events")
        until(lambda: any(c["name"] == "billing" and c["behind"] < 2000 for c in a.info("orders")["cursors"]), "a saved cursor")
        nodes[1].kill()
        first.kill()
        printed = {o["seq"] for o in first.objects("event")}
        self.publish(a, "orders", range(2001, 2501))
        second = [o for o in self.read(nodes[2], "orders", "--durable", "billing") if o["t"] == "event"]
        seqs = [o["seq"] for o in second if o["payload"] and int(o["payload"]) <= 2000]
        self.assertEqual(printed | set(seqs), set(range(1, 2001)), "events that neither had")
        self.assertEqual(seqs, sorted(set(seqs)))
        self.assertGreater(min(seqs, default=2001), 1, "it went on, and did not begin again")
        self.assertEqual([o["payload"] for o in second][-500:], [str(i) for i in range(2001, 2501)])
        third = nodes[2].run("sub", "orders", "--durable", "billing", "--exit-at-end", "--json")
        self.assertEqual([o for o in third.objects() if o["t"] == "event"], [], "all of it was taken")
        self.assertEqual(a.info("orders")["cursors"][0]["behind"], 0)

    def test_exactly_on_from_where_the_last_one_ended(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "orders")
        self.publish(node, "orders", range(1, 101))
        for first in range(1, 101, 25):
            run = node.run("sub", "orders", "--durable", "billing", "--from", "beginning", "-C", "25")
            self.assertEqual(run.text.split(), [str(i) for i in range(first, first + 25)])

    def test_of_two_with_one_name_the_older_is_fenced(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "orders")
        self.publish(node, "orders", ["1"])
        older = self.lab.start("older", "--set", "node.name=a", "sub", "orders", "--durable", "billing", "--from", "beginning")
        older.need(lambda: older.out() == "1\n", "the first event")
        newer = self.lab.start("newer", "--set", "node.name=a", "sub", "orders", "--durable", "billing")
        self.assertEqual(older.wait(), 4, older.err())
        self.assertIn("billing", older.err())
        self.publish(node, "orders", ["2"])
        newer.need(lambda: "2\n" in newer.out(), "what is new")
        newer.stop(signal.SIGINT)

    def test_what_a_cursor_has_not_passed_is_kept_until_it_is_forgotten(self):
        node = self.lab.node("a", disk=True)
        self.create([node], "orders", "--retain", "10", "--hold", "cursors")
        self.publish(node, "orders", range(1, 6))
        first = node.run("sub", "orders", "--durable", "billing", "--from", "beginning", "-C", "5")
        self.assertEqual(first.text.split(), ["1", "2", "3", "4", "5"])
        self.publish(node, "orders", range(6, 101))
        self.assertEqual(self.payloads(node, "orders", "--durable", "billing"), [str(i) for i in range(6, 101)])
        self.publish(node, "orders", range(101, 201))

        self.assertEqual(node.run("topic", "forget", "orders", "typo").code, 5)
        self.assertEqual(node.run("topic", "forget", "orders", "billing").code, 0)
        self.assertEqual(node.info("orders")["cursors"], [])
        self.publish(node, "orders", range(201, 221))  # batches go whole: enough must come behind the last one
        until(lambda: len(self.payloads(node, "orders", "--from", "beginning")) < 50, "the past to be let go")

    def test_a_topic_to_a_file_and_into_another_overlay(self):
        here = self.lab.node("a", disk=True)
        self.create([here], "orders", "--retain", "7d")
        self.publish(here, "orders", range(1, 301), "-k", "till", "-a", "shop=4")
        self.assertEqual(here.run("topic", "export", "orders", "orders.boato").code, 0)
        there = self.lab.node("b", disk=True)
        for _ in range(2):  # the second time nothing is added
            done = there.run("topic", "import", "orders.boato", "--json")
            self.assertEqual(done.code, 0, done.error)
        self.assertEqual((done.objects()[0]["events"], done.objects()[0]["duplicate"]), (0, 300))
        events = [o for o in self.read(there, "orders", "--from", "beginning") if o["t"] == "event"]
        self.assertEqual([e["payload"] for e in events], [str(i) for i in range(1, 301)])
        self.assertEqual({(e["key"], e["attrs"]["shop"]) for e in events}, {("till", "4")})
        self.assertEqual([int(e["attrs"]["$origin"].rsplit(":", 1)[1]) for e in events], list(range(1, 301)))

        with open(self.lab.path("orders.boato"), "rb") as file:
            whole = bytearray(file.read())
        whole[len(whole) // 2] ^= 1
        with open(self.lab.path("bad.boato"), "wb") as file:
            file.write(whole)
        self.need_exit(there.run("topic", "import", "bad.boato", "copy"), 2, "digest", "nothing was published")
        self.assertNotEqual(there.run("topic", "info", "copy").code, 0)

    def test_the_past_of_a_topic_in_memory_is_refused_in_words(self):
        node = self.lab.node("a", disk=True)
        self.assertEqual(node.run("topic", "create", "news").code, 0)
        self.need_exit(node.run("sub", "news", "--from", "beginning", "-W", "20s"), 4, "durability disk")


if __name__ == "__main__":
    main()
