#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The files of check-order, topo and filter are untrusted: read with their exact meaning, or refused with a cause."""
import json
import os
import pathlib
from xml.etree import ElementTree

from harness import LabTest, main, program

DEEP = "[" * 100_000 + "]" * 100_000
PUBLISHER = "a" * 52


def event(seq, **more):
    return {"t": "event", "topic": "t", "publisher": PUBLISHER, "incarnation": 1, "seq": seq, "attrs": {}, **more}


class ToolFiles(LabTest):
    def file(self, *objects, text=None, encoding="utf-8", name="f"):
        content = "".join(json.dumps(o) + "\n" for o in objects) if text is None else text
        pathlib.Path(self.lab.path(name)).write_bytes(content.encode(encoding))
        return name

    def all_refuse(self, name, *words):
        for command in (["check-order", name], ["topo", "diff", name, name],
                        ["filter", "check", "b = 1", "--event", name]):
            self.need_exit(self.lab.run(*command), 2, *words)

    def topo(self, *args):
        return self.lab.run(*args, program=program("boato-topo")).ok().text

    def test_limits(self):
        self.all_refuse(self.file(text=f'{{"peers":[],"event":{DEEP},"b":1}}'), "f:1", "limit of 16 levels")
        self.all_refuse(self.file({f"k{n}": n for n in range(1000)}), "limit of 256 members")
        self.all_refuse(self.file(text='{"a":[' + "0," * 3_100_000 + "0]}"), "JSON values")
        os.truncate(self.lab.path(self.file(text="")), 1 << 30)
        self.all_refuse("f", "limit of 100 MiB")

    def test_broken_files(self):
        self.all_refuse(self.file(text='\n{"t":"event",'), "f:2", "ends inside")
        self.all_refuse(self.file(text='{"t":NaN}'), "not valid JSON")
        self.all_refuse(self.file(text='{"seq":1,"seq":2}'), "f:1", "'seq' twice")
        self.all_refuse(self.file(event(1), encoding="utf-16"), "byte order mark")
        self.all_refuse(self.lab.folder, "Is a directory")
        self.need_exit(self.lab.run("topo", "diff", self.file(text=""), "f"), 2, "f is empty")

    def test_fields_of_the_wrong_type_are_named(self):
        without = {key: value for key, value in event(1).items() if key != "seq"}
        for line in (without, event("1"), event(0), event(-1), event(1.5), event(1e30)):
            self.need_exit(self.lab.run("check-order", self.file(event(1), line)), 2, "f:2", "'seq'")
        self.file(event(1, payload={}))
        self.need_exit(self.lab.run("filter", "check", "a", "--event", "f"), 2, "f:1", "'payload'")
        self.file({"peers": [{"id": PUBLISHER, "name": None, "topics": "3"}]})
        self.need_exit(self.lab.run("topo", "diff", "f", "f"), 2, "'topics'")

    def test_a_log_that_another_program_rewrote(self):
        text = "".join(json.dumps(event(float(n)), indent=2) + "\n" for n in (1, 2)).replace("\n", "\r\n")
        self.file(text=text, encoding="utf-8-sig")
        self.assertEqual(self.lab.run("check-order", "f").code, 0)
        self.assertEqual(self.lab.run("filter", "check", "$seq = 2", "--event", "f").text.split(), ["false", "true"])

    def test_a_key_that_is_not_utf8_keeps_its_bytes(self):
        self.file(event(1, key="\ufffd", key_b64="/w=="), event(2, key="\ufffd"))
        verdicts = self.lab.run("filter", "check", "$key = '\ufffd'", "--event", "f").text.split()
        self.assertEqual(verdicts, ["false", "true"])

    def test_or12_pairs_of_events_are_classified(self):
        """The events come from a real run. The logs have them in orders that only a weaker topic allows."""
        a = self.lab.node("a")
        self.lab.node("b", join=a)
        self.assertEqual(self.lab.run("topic", "create", "t", "--order", "causal").code, 0)
        sub = self.lab.sub("b", "t", "--json", "--set", "node.name=b")
        for count, (node, message) in enumerate((("a", "m1"), ("a", "m2"), ("a", "m3"), ("b", "m4")), 1):
            self.assertEqual(self.lab.run("pub", "t", message, "--set", f"node.name={node}").code, 0)
            sub.need(lambda count=count: len(sub.objects("event")) == count, message)
        m = {int(e["payload"][1]): e for e in sub.objects("event")}
        orders = {"p1": "1324", "p2": "1342", "p3": "1324"}
        logs = [self.file(*(m[int(n)] for n in order), name=name) for name, order in orders.items()]
        result = self.lab.run("check-order", "--pairs", *logs)
        self.assertEqual((result.code, result.text.splitlines()), (0, [
            "m1,m2: FIFO, total, causal", "m1,m3: FIFO, total, causal", "m1,m4: total, causal",
            "m2,m3: total, not FIFO, not causal", "m2,m4: no order", "m3,m4: total, causal"]))
        self.assertEqual(self.lab.run("check-order", "--pairs", "--json", *logs).objects()[4],
                         {"t": "pair", "first": "m2", "second": "m4", "total": False, "causal": False})

    def test_pairs_without_causes_or_payloads(self):
        self.file(event(1), event(1, publisher="b" * 52))
        self.assertEqual(self.lab.run("check-order", "--pairs", "f").text, f"{PUBLISHER}:1:1,{'b' * 52}:1:1: total\n")
        self.need_exit(self.lab.run("check-order", "--pairs", self.file(*map(event, range(1, 258)))), 2, "at most 256")

    def test_a_log_that_starts_late(self):
        self.assertEqual(self.lab.run("check-order", self.file(event(1 << 62), event((1 << 62) + 1))).code, 0)

    def test_the_log_of_an_optimistic_subscriber(self):
        other = event(1, publisher="b" * 52)
        plain = self.file({**other, "number": 1}, event(1, number=2), name="plain")
        rollback = {"t": "rollback", "topic": "t", "from": f"{PUBLISHER}:1:1", "events": 2}
        decided = {"t": "status", "topic": "t", "state": "decided", "behind": 0, "number": 2}
        self.file(event(1), other, rollback, other, event(1), decided, event(3))
        self.assertEqual(self.lab.run("check-order", "f", plain).code, 0)
        self.assertEqual(self.lab.run("filter", "check", "$seq > 0", "--event", "f").text.split(), ["true"] * 5)
        self.assertIn("total VIOLATED", self.lab.run("check-order", self.file(event(1), other, decided), plain).text)

    def test_text_is_escaped_for_each_format(self):
        name, hostile = 'café/温度 <&"\\', "\x1b[2J<\uffff"
        self.file({"topic": name, "event": {"publisher": hostile, "seq": 1},
                   "peers": [{"id": hostile, "name": name, "way": "own"}]})
        texts = [self.topo("tree", "--svg", "tree.svg", "f"), self.topo("show", "f"), self.topo("dot", "f"),
                 self.lab.run("topo", "diff", self.file({"peers": []}, name="none"), "f").text,
                 self.lab.run("check-order", self.file(*[event(1, topic=hostile)] * 2, name="log")).text]
        for text in texts:
            self.assertIn("x1b[2J", text)
        self.assertIn(f"topic {name},", texts[0])
        self.assertIn('label="café/温度 <&amp;\\"\\\\"', texts[2])
        self.assertIn(f"topic {name},", "".join(ElementTree.parse(self.lab.path("tree.svg")).getroot().itertext()))

    def test_a_picture_replaces_only_a_picture(self):
        self.file({"event": {"publisher": "a"}, "peers": []})
        for _ in range(2):
            self.topo("tree", "--svg", "tree.svg", "f")
        with self.assertRaisesRegex(AssertionError, "is not a picture of boato"):
            self.topo("tree", "--svg", "f", "f")
        self.topo("tree", "f")

    def test_explain_says_why_a_payload_was_not_read(self):
        payloads = {'\ufeff{"p":12}': "not JSON at byte 1 (a byte order mark)",
                    '{"p":12,"x":NaN}': "not JSON at byte 13",
                    '{"p":': "ends too early", json.dumps({"a": [0] * 130, "p": 13}): "p = 13",
                    json.dumps({"a": "x" * 5000, "p": 14}): "p = 14",
                    '{"a":' + "[" * 20 + "]" * 20 + ',"p":15}': "p = 15", '{"q":12}': "is missing"}
        self.file(*(event(1, type="application/json", payload=payload) for payload in payloads))
        verdicts = self.lab.run("filter", "explain", "$payload.p > 10", "--event", "f").text.split("\nevent ")[1:]
        self.assertEqual(len(verdicts), len(payloads))
        for verdict, words in zip(verdicts, payloads.values()):
            self.assertIn(words, verdict)
        self.assertEqual(sum("is missing" in verdict for verdict in verdicts), 1)


if __name__ == "__main__":
    main()
