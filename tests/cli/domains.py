#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics that share one order and one causality, with real processes."""
import json

from causal import slow_triangle
from harness import SANITIZED, Control, LabTest, as_lines, main, until

TOPICS = 1000


class Domains(LabTest):
    def declare(self, nodes, domain, topics, *args):
        """Made at the first node, and known at all."""
        self.assertEqual(self.at(nodes[0], "topic", "create", domain, *args).code, 0)
        for topic in topics:
            made = self.at(nodes[0], "topic", "create", topic, "--domain", domain)
            self.assertEqual(made.code, 0, made.error)
        for node in nodes[1:]:
            for topic in (domain, *topics):
                until(lambda n=node, t=topic: self.at(n, "topic", "info", t).code == 0, f"{topic} at {node}")

    def read(self, node, *args):
        return self.lab.sub("-".join((node, *args)).replace("/", "_"), "--json", *args, env={"BOATO_NODE_NAME": node})

    def check(self, *logs, order=None):
        args = ["--order", order] if order else []
        return self.lab.run("check-order", *args, *[log.out_path for log in logs])

    def test_no_answer_comes_before_its_question_in_another_topic(self):
        """What near and far send each other directly is late; both have the middle, which answers, at hand."""
        slow_triangle(self.lab)
        self.declare(["middle", "near", "far"], "forum", ["forum/questions", "forum/answers"], "--order", "causal")
        logs = [self.read("far", "forum/+"), self.read("middle", "forum/+"), self.read("far", "forum/answers")]
        fifo = self.read("far", "forum/+", "--order", "fifo")

        asks, answers = Control(self.lab, "near"), Control(self.lab, "middle")
        answers.request(do="sub", pattern="forum/questions")
        answers.next_item(t="status", state="ready")
        for i in range(10):
            asks.request(do="pub", topic="forum/questions", payload=f"question {i}")
            self.assertEqual(answers.next_item(t="event")["payload"], f"question {i}")
            answers.request(do="pub", topic="forum/answers", payload=f"answer {i}")

        for log, sent in ((logs[0], 20), (logs[1], 20), (logs[2], 10), (fifo, 20)):
            log.need(lambda one=log, n=sent: len(one.objects("event")) == n, "all events")
        texts = [e["payload"] for e in logs[0].objects("event")]
        for i in range(10):
            self.assertLess(texts.index(f"question {i}"), texts.index(f"answer {i}"))
        self.assertEqual({e["topic"] for e in logs[2].objects("event")}, {"forum/answers"})
        judged = self.check(*logs)
        self.assertEqual(judged.code, 0, judged.text + judged.error)
        self.assertIn("causal ok", judged.text)
        self.assertIn("agreement ok", judged.text)
        # Read in a weaker order the same two topics show what would go wrong; and the checker sees it.
        judged = self.check(logs[1], fifo, order="causal")
        self.assertEqual(judged.code, 7, judged.text + judged.error)
        self.assertIn("causal VIOLATED at", judged.text)

    def test_two_topics_have_one_row_of_numbers(self):
        self.lab.cluster(disk=False)
        self.declare(["a", "b", "c"], "shop", ["shop/orders", "refunds"], "--order", "total")
        orders, refunds = self.read("b", "shop/orders"), self.read("c", "refunds")
        whole = [self.read(node, "shop") for node in ("a", "b")]
        each = 200
        pubs = []
        for node, topic in (("a", "shop/orders"), ("b", "refunds"), ("c", "shop/orders")):
            lines = as_lines(f"{node} {i}" for i in range(each))
            pubs.append(self.lab.start(f"pub-{node}", "pub", topic, "--lines", "--json", stdin=lines, env={"BOATO_NODE_NAME": node}))
        receipts = []
        for pub in pubs:
            self.assertEqual(pub.wait(), 0, pub.err())
            receipts += [r["number"] for r in pub.objects("receipt")]

        self.assertEqual(sorted(receipts), list(range(1, 3 * each + 1)))
        for log, sent in ((orders, 2 * each), (refunds, each), (whole[0], 3 * each), (whole[1], 3 * each)):
            log.need(lambda one=log, n=sent: len(one.objects("event")) == n, "all events")
        numbers = [[e["number"] for e in log.objects("event")] for log in (orders, refunds)]
        self.assertEqual([sorted(n) for n in numbers], numbers, "numbers rise in each")
        self.assertEqual(sorted(numbers[0] + numbers[1]), list(range(1, 3 * each + 1)))
        judged = self.check(orders, refunds, *whole)
        self.assertEqual(judged.code, 0, judged.text + judged.error)
        self.assertIn("total ok", judged.text)

    def test_a_topic_has_the_contract_of_its_domain(self):
        self.lab.node("a")
        self.need_exit(self.at("a", "topic", "create", "shop/orders", "--domain", "shop"), 5, "shop/orders", "does not exist")
        self.declare(["a"], "shop", ["shop/orders"], "--order", "total", "--retain", "5m")
        self.need_exit(self.at("a", "topic", "create", "x", "--domain", "shop", "--order", "fifo"), 4, "total", "omit the options that differ")
        self.need_exit(self.at("a", "topic", "create", "x", "--domain", "shop/orders"), 4, "x")
        self.assertEqual(self.at("a", "topic", "create", "shop/refunds", "--domain", "shop", "--order", "total").code, 0)
        self.assertIn("total, memory, 3 replicas, retain 5m, domain shop", self.at("a", "topic", "info", "shop/orders").text)
        self.assertEqual(self.at("a", "topic", "ls").text.count("domain shop"), 2)
        with open(self.lab.path("b.toml"), "w", encoding="utf-8") as file:
            file.write('[topics."a/x"]\ndomain = "z"\n[topics.z]\norder = "causal"\n')
        self.lab.node("b", "--config", "b.toml")
        self.assertIn("causal, memory, 3 replicas, retain 10m, domain z", self.at("b", "topic", "info", "a/x").text)
        self.need_exit(self.at("a", "topic", "rm", "shop"), 4, "domain shop", "remove them first")
        for topic in ("shop/orders", "shop/refunds", "shop"):
            self.assertEqual(self.at("a", "topic", "rm", topic).code, 0)

    def test_the_checker_judges_the_topics_of_a_domain_together(self):
        def log(name, *events):
            with open(self.lab.path(name), "w", encoding="utf-8") as file:
                for topic, publisher, seq, number in events:
                    file.write(json.dumps({"t": "event", "topic": topic, "domain": "d", "publisher": publisher * 52, "incarnation": 1,
                                           "seq": seq, "number": number}) + "\n")
            return name

        def verdict(code, words, *logs):
            result = self.lab.run("check-order", *logs)
            self.assertEqual(result.code, code, result.text + result.error)
            self.assertIn(words, result.text)

        both = log("both", ("d/x", "a", 1, 1), ("d/y", "b", 1, 2), ("d/x", "a", 2, 3), ("d/x", "a", 3, 4))
        verdict(0, "total ok", both, log("one", ("d/x", "a", 1, 1), ("d/x", "a", 2, 3), ("d/x", "a", 3, 4)))
        verdict(7, "total VIOLATED at same:1", both, log("same", ("d/y", "b", 1, 1)))
        verdict(7, "total VIOLATED at turned:2", both, log("turned", ("d/y", "b", 1, 2), ("d/x", "a", 1, 1)))
        verdict(7, "agreement VIOLATED at hole", both, log("hole", ("d/x", "a", 1, 1), ("d/x", "a", 3, 4)))

    def test_cursors_of_two_topics_may_have_one_name(self):
        self.lab.start_nodes("abc", disk=True)
        until(lambda: self.at("a", "topic", "create", "shop", "--order", "total", "--durability", "disk").code == 0, "the domain")
        for topic in ("orders", "refunds"):
            self.assertEqual(self.at("a", "topic", "create", topic, "--domain", "shop").code, 0)
        for i in range(3):
            self.assertEqual(self.at("a", "pub", "orders", f"order {i}", "-k", "k").code, 0)
            self.assertEqual(self.at("a", "pub", "refunds", f"refund {i}", "-k", "k").code, 0)

        def read(topic, *args):
            return self.at("a", "sub", topic, "--format", "%n %p\\n", "-W", "60s", *args).text

        self.assertEqual(read("orders", "--durable", "books", "--from", "beginning", "-C", "2"), "1 order 0\n3 order 1\n")
        self.assertEqual(read("refunds", "--durable", "books", "--from", "beginning", "-C", "1"), "2 refund 0\n")
        self.assertEqual(read("orders", "--durable", "books", "-C", "1"), "5 order 2\n")
        self.assertEqual(read("refunds", "--durable", "books", "-C", "2"), "4 refund 1\n6 refund 2\n")
        self.assertEqual(read("shop", "--from", "beginning", "-C", "6").split("\n")[:3], ["1 order 0", "2 refund 0", "3 order 1"])

    def test_the_past_of_a_topic_is_its_own(self):
        """Of two that use the same keys, in a domain without numbers; and all of it goes to another overlay by file."""
        self.lab.node("a", "--data-dir", "a")
        self.lab.node("other", "--data-dir", "other")
        until(lambda: self.at("a", "topic", "create", "shop", "--durability", "disk").code == 0, "the domain")
        for topic in ("orders", "refunds"):
            self.assertEqual(self.at("a", "topic", "create", topic, "--domain", "shop").code, 0)
        for i in range(3):
            for topic in ("orders", "refunds"):
                self.assertEqual(self.at("a", "pub", topic, f"{topic} {i}", "-k", "k").code, 0)

        def read(topic, start, node="a"):
            return self.at(node, "sub", topic, "--from", start, "--exit-at-end", "--format", "%t: %p\n", "-W", "60s").text.splitlines()

        self.assertEqual(read("orders", "beginning"), [f"orders: orders {i}" for i in range(3)])
        self.assertEqual(read("orders", "last"), ["orders: orders 2"])
        self.assertEqual(read("refunds", "last"), ["refunds: refunds 2"])
        self.need_exit(self.at("a", "topic", "export", "orders", "f"), 4, "export shop")
        self.assertEqual(self.at("a", "topic", "export", "shop", "f").code, 0)
        imported = self.at("other", "topic", "import", "f")
        self.assertEqual(imported.code, 0, imported.error)
        self.assertEqual(read("shop", "beginning", "other"), read("shop", "beginning"))

    def test_events_go_only_where_their_topic_is_wanted(self):
        """In a domain without causes and numbers, as in any such topic."""
        names = "abcdef"
        self.lab.start_nodes(names)
        topics = [f"t/{name}" for name in names]
        self.declare(list(names), "t", topics)
        subs = {name: self.lab.sub(name, f"t/{name}", "--set", f"node.name={name}") for name in names[1:]}
        until(lambda: all(f"'t/{name}'" in self.at("a", "peers", "--topic", "t").text for name in names[1:]), "the roster of a is whole")
        for i in range(10):
            for name in "bc":
                self.assertEqual(self.at("a", "pub", f"t/{name}", str(i)).code, 0)
        for name in "bc":
            until(lambda n=name: subs[n].out().split() == [str(i) for i in range(10)], f"all events at {name}")
        for name in "def":
            counters = self.at(name, "status", "--json").objects()[0]["counters"]
            self.assertEqual(counters["boato_core_total{counter=events_received}"], 0, name)

    def test_a_thousand_topics_cost_no_more_than_one(self):
        node = self.lab.node("a")
        ask = Control(self.lab, "a").ask
        ask(do="topic", topic="d", create=True, contract={"order": "total"})
        ask(do="pub", topic="d", payload="first")
        before = node.memory()
        for i in range(TOPICS):
            self.assertEqual(ask(do="topic", topic=f"d/{i}", create=True, contract={"domain": "d"})["t"], "topic")
        for i in (0, TOPICS // 2, TOPICS - 1):
            self.assertEqual(ask(do="pub", topic=f"d/{i}", payload="x")["t"], "receipt")
        info = self.at("a", "topic", "info", "d", "--json").objects()[0]
        self.assertEqual(info["order"]["number"], 4)
        if not SANITIZED:
            self.assertLess(node.memory() - before, 16 << 20)


if __name__ == "__main__":
    main()
