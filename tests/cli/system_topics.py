#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""boato's own topics, the audit trail, and the last values of unreliable topics."""
import re
import sys

from harness import Control, LabTest, Proxy, main, until

A, B, C = (("--set", f"node.name={name}") for name in "abc")
UNRELIABLE = "--reliability", "unreliable", "--order", "none"
CONVERTER = """
import json, sys
name, value = sys.stdin.read().split("=")
print(json.dumps({name: float(value)}))
"""


class SystemTopics(LabTest):
    def setUp(self):
        super().setUp()
        self.a = self.lab.node("a")
        self.b = self.lab.node("b", join=self.a)

    def test_reserved_topics_refuse_a_publish_and_escape_wildcards(self):
        everything = self.lab.sub("all", "#", "+/+/+", *A)
        self.lab.ready("reply", "reply", "calc", *B, command=("cat",))
        for topic, command in (("boato/queue/q", "boato queue put"), ("boato/request/calc", "boato req"),
                               ("boato/audit", "boato sub"), ("boato/audit/refused", "boato sub")):
            self.need_exit(self.lab.run("pub", topic, "x", *A), 4, topic, command)
            self.need_exit(self.lab.run("topic", "create", topic, *A), 4, "reserved")
        self.assertEqual(self.lab.run("pub", "boato/auditorium", "x", *B).code, 0)
        self.assertFalse(self.lab.run("topic", "info", "boato/request/calc", "--json", *A).objects()[0]["open"])
        self.assertIn(self.b.id, self.lab.run("peers", "--topic", "boato/request/calc", "--json", *A).text)
        self.assertEqual(self.lab.run("topic", "update", "boato/request/calc", "--retain", "1m", *A).code, 0)
        self.assertEqual(self.lab.run("req", "calc", "x", "-W", "60s", *A).text, "x\n")
        self.assertEqual(everything.out(), "")

    def test_qu11_the_audit_topic_shows_each_refusal(self):
        self.lab.run("pub", "t", "nobody listens yet", "--expect", "1", *B)
        self.assertNotIn("boato/audit", self.lab.run("topic", "ls", *A).text)
        self.assertEqual(self.lab.run("topic", "create", "ledger", "--order", "total", *A).code, 0)
        audit = self.lab.sub("audit", "boato/audit/#", "--json", *A)
        cases = [(("t", "x", "--expect", "1", *B), b"", "not_allowed", "total order"),
                 (("ledger", "x", "--expect", "7", *B), b"", "expect_failed", "sequence number 0"),
                 (("t", *B), b"x" * 1_100_000, "too_large", "limits.payload_max"),
                 (("a//b", "x", *B), b"", "bad_name", "not a valid topic name"),
                 (("boato/queue/q", "x", "--join", self.b.address), b"", "not_allowed", "reserved")]
        for count, (args, stdin, code, reason) in enumerate(cases, 1):
            self.assertIn(self.lab.run("pub", *args, stdin=stdin).code, (2, 4))
            audit.need(lambda count=count: len(audit.objects("event")) >= count, f"the refusal of {args}")
            event, = audit.objects("event")[count - 1:]
            self.assertEqual((event["attrs"]["topic"], event["attrs"]["code"]), (args[0], code))
            self.assertEqual(event["attrs"]["peer"] == self.b.id, "--join" not in args)
            self.assertRegex(event["payload"], f"^peer={event['publisher']} .*{re.escape(reason)}")

    def test_qu11_a_flood_of_refusals_is_counted(self):
        audit = self.lab.sub("audit", "boato/audit/#", "--json", "--join", self.a.address)
        client, sent = Control(self.lab, "b"), 0

        def events():
            return [event["attrs"] for event in audit.objects("event")]
        while not any("suppressed" in event for event in events()):
            for _ in range(200):
                client.send(topic="boato/queue/q", payload="x")
            self.assertEqual({client.outcome()["code"] for _ in range(200)}, {"not_allowed"})
            sent += 200
        audit.need(lambda: sum(event.get("suppressed", 1) for event in events()) == sent, "all are shown or counted")
        audit.kill()
        self.lab.run("pub", "boato/queue/q", "x", *B)
        self.assertEqual(self.b.stop(), 0)

    def test_qu11_a_converter_runs_as_a_responder(self):
        self.lab.ready("reply", "reply", "convert/json", *B, command=(sys.executable, "-c", CONVERTER))
        self.assertEqual(self.lab.run("req", "convert/json", "temp=21.5", "-W", "60s", *A).text, '{"temp": 21.5}\n')

    def test_an_anycast_receipt_names_the_recipient(self):
        self.lab.sub("s", "jobs", *B)
        receipt, = self.lab.run("pub", "jobs", "x", "--any", "random", "--wait-subs", "1", "--json", *A).objects()
        self.assertEqual(receipt["taken_by"], self.b.id)
        self.assertNotIn("taken_by", self.lab.run("pub", "jobs", "x", "--json", *A).objects()[0])


class LastValues(LabTest):
    def last(self, pattern, *where):
        result = self.lab.run("sub", pattern, "--from", "last", "--exit-at-end", "--format", "%t %k %p\\n", *where)
        self.assertEqual(result.code, 0, result.error)
        return sorted(result.text.splitlines())

    def publish(self, topic, key, value, *more):
        self.assertEqual(self.lab.run("pub", topic, value, "-k", key, *more).code, 0)

    def test_rs9_a_late_joiner_has_the_newest_value_of_each_sensor(self):
        proxies, nodes = [Proxy(self.lab) for _ in "abc"], []
        for name, proxy in zip("abc", proxies):
            nodes.append(self.lab.node(name, "--set", f"network.advertise={proxy.address}",
                                       join=proxies[0].address if nodes else None))
            proxy.forward_to(nodes[-1])
        self.assertEqual(self.lab.run("topic", "create", "temp", *UNRELIABLE, *A).code, 0)
        display = self.lab.sub("display", "temp", *C)
        for value in ("1", "2"):
            self.assertGreater(sum(proxy.reset() for proxy in proxies), 0)
            self.publish("temp", "hall", value, *A)
            self.publish("temp", "lab", value, *B)
        expected = ["temp hall 2", "temp lab 2"]
        until(lambda: self.last("temp", *C) == expected, "the links are back")
        for where in (A, B, C):
            counters = self.lab.run("status", "--json", *where).objects()[0]["counters"]
            repairs = {name: n for name, n in counters.items() if "pull" in name}
            self.assertEqual(set(repairs.values()), {0}, repairs)
        self.assertEqual(self.last("temp", "--join", nodes[0].address), expected)

        nodes[1].kill()  # the display's node has its value
        late = self.lab.sub("late", "temp", "--from", "last", "-w", "$key = 'lab'", "--join", nodes[0].address)
        until(lambda: self.publish("temp", "lab", "3", *A) or "3" in late.lines(), "a live value")
        self.assertEqual(late.lines()[:2], ["2", "3"])
        self.assertTrue(display.running())

    def test_sensors_under_a_prefix_and_guests(self):
        node = self.lab.node("a")
        self.assertEqual(self.lab.run("topic", "create", "s/#", *UNRELIABLE).code, 0)
        self.assertEqual(self.last("s/#"), [])
        self.lab.sub("keeps", "s/2/#")  # a guest's value outlives it only at a subscriber
        for value in ("1", "2"):
            self.publish("s/1/temp", "", value)
            self.publish("s/2/temp", "", value, "--join", node.address)
        self.publish("s/2/wind", "", "9")
        self.publish("s/3/temp", "", "expired", "--ttl", "1us")
        until(lambda: self.last("s/+/temp", "--join", node.address) == ["s/1/temp  2", "s/2/temp  2"], "the values")
        self.need_exit(self.lab.run("sub", "s/1/temp", "--from", "beginning"), 4, "history")


if __name__ == "__main__":
    main()
