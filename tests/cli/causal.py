#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Causal topics with real processes. Three nodes: what near and far send each other directly crosses a slow road, both
have the middle at hand. So an answer from the middle reaches far before its question, unless something holds it back."""
import json
import signal

from harness import PATIENCE, Control, LabTest, Proxy, main, program, until

DELAY = 0.5


def slow_triangle(lab):
    """Starts the nodes near, middle and far. The link between near and far delays every byte."""
    proxies = Proxy(lab, DELAY), Proxy(lab, DELAY)
    middle = lab.node("middle", "--set", "network.relay=false")
    near = lab.node("near", "--set", f"network.advertise={proxies[0].address}", join=middle)
    far = lab.node("far", "--set", f"network.advertise={proxies[1].address}", join=middle)
    proxies[0].forward_to(near)
    proxies[1].forward_to(far)
    until(lambda: near.id in far.run("peers").text, "the link between near and far")
    return near, middle, far


class Causal(LabTest):
    def three(self):
        self.near, self.middle, self.far = slow_triangle(self.lab)

    def declare(self, topic, *args):
        self.assertEqual(self.at("middle", "topic", "create", topic, "--order", "causal", *args).code, 0)
        for node in ("near", "far"):
            until(lambda n=node: self.at(n, "topic", "info", topic).code == 0, f"{topic} at {node}")

    def read(self, node, topic, order=None):
        args = ["--order", order] if order else []
        return self.lab.sub(f"{node}-{order}", topic, "--json", *args, env={"BOATO_NODE_NAME": node})

    def converse(self, topic, rounds):
        """Questions at near, each answered at the middle as soon as it is read there."""
        middle, near = Control(self.lab, "middle"), Control(self.lab, "near")
        middle.request(do="sub", pattern=topic)
        middle.next_item(t="status", state="ready")  # from here on it misses nothing
        near.request(do="pub", topic=topic, payload="hello")  # the topic is open from here on
        middle.next_item(t="event")
        for i in range(rounds):
            near.request(do="pub", topic=topic, payload=f"question {i}")
            asked = middle.next_item(t="event")
            while asked["payload"] != f"question {i}":
                asked = middle.next_item(t="event")
            middle.request(do="pub", topic=topic, payload=f"answer {i}")
        return 1 + 2 * rounds

    def check(self, *logs, order=None):
        args = ["--order", order] if order else []
        return self.lab.run("check-order", *args, *[log.out_path for log in logs])

    def test_no_answer_comes_before_its_question(self):
        self.three()
        self.declare("forum")
        logs = [self.read("far", "forum"), self.read("middle", "forum")]
        fifo = self.read("far", "forum", "fifo")
        sent = self.converse("forum", 10)
        for log in (*logs, fifo):
            log.need(lambda one=log: len(one.objects("event")) == sent, "all events")

        info = self.at("far", "topic", "info", "forum", "--json").objects()[0]
        self.assertEqual((info["held"], info["held_for_causes"]), (0, 0))
        judged = self.check(*logs)
        self.assertEqual(judged.code, 0, judged.text + judged.error)
        self.assertIn("causal ok", judged.text)
        # Read in a weaker order, the same topic shows what would go wrong; and the checker sees it.
        judged = self.check(logs[1], fifo, order="causal")
        self.assertEqual(judged.code, 7, judged.text + judged.error)
        self.assertIn("fifo ok", judged.text)
        self.assertIn("causal VIOLATED at", judged.text)

    def test_a_command_comes_after_what_the_one_before_it_printed(self):
        self.three()
        self.declare("forum")
        log, fifo = self.read("far", "forum"), self.read("far", "forum", "fifo")
        for i in range(5):
            heard = self.lab.sub(f"once-{i}", "forum", "-C", "1", env={"BOATO_NODE_NAME": "middle"})
            self.assertEqual(self.at("near", "pub", "forum", f"question {i}", "--wait-subs", "2").code, 0)
            self.assertEqual(heard.wait(), 0)
            # The middle takes no part in the topic any more; what it publishes comes after the question all the same.
            self.assertEqual(self.at("middle", "pub", "forum", f"answer {i}").code, 0)
        log.need(lambda: len(log.objects("event")) == 10, "all events")
        texts = [e["payload"] for e in log.objects("event")]
        for i in range(5):
            self.assertLess(texts.index(f"question {i}"), texts.index(f"answer {i}"))
        answers = [e for e in log.objects("event") if e["payload"].startswith("answer")]
        self.assertTrue(all("after" in e for e in answers), answers)
        fifo.stop(signal.SIGINT)

    def test_a_reader_may_ask_for_less_and_never_for_more(self):
        self.middle = self.lab.node("middle")
        self.assertEqual(self.at("middle", "topic", "create", "forum", "--order", "causal").code, 0)
        self.assertEqual(self.at("middle", "topic", "create", "lines", "--order", "fifo").code, 0)
        for order in ("none", "fifo", "causal"):
            sub = self.lab.sub(order, "forum", "--order", order, "-C", "1", env={"BOATO_NODE_NAME": "middle"})
            self.assertEqual(self.at("middle", "pub", "forum", order).code, 0)
            self.assertEqual((sub.wait(), sub.out()), (0, order + "\n"))
        self.need_exit(self.at("middle", "sub", "forum", "--order", "total"), 4, "forum", "causal", "total")
        self.need_exit(self.at("middle", "sub", "lines", "--order", "causal"), 4, "lines", "fifo", "causal")

    def test_a_pattern_says_which_topics_it_cannot_have_in_that_order(self):
        self.middle = self.lab.node("middle")
        self.assertEqual(self.at("middle", "topic", "create", "t/causal", "--order", "causal").code, 0)
        self.assertEqual(self.at("middle", "topic", "create", "t/fifo").code, 0)
        sub = self.lab.sub("all", "t/#", "--order", "causal", "--json", env={"BOATO_NODE_NAME": "middle"})
        self.assertEqual(self.at("middle", "pub", "t/fifo", "x").code, 0)
        self.assertEqual(self.at("middle", "pub", "t/causal", "y").code, 0)
        sub.need(lambda: sub.objects("event"), "the event of the causal topic")
        self.assertEqual([e["payload"] for e in sub.objects("event")], ["y"])
        refused = [s for s in sub.objects("status") if s["state"] == "topic_refused"]
        self.assertEqual([s["topic"] for s in refused], ["t/fifo"])


class Examples(LabTest):
    def example(self, name, *args):
        done = self.lab.run(*args, program=program(f"example-{name}"), within=4 * PATIENCE)
        return done.code, done.text, done.error

    def goes_wrong(self, name, order):
        """A busy machine may bring the slow road's events in time: then it is tried again."""
        for _ in range(10):
            code, out, err = self.example(name, order)
            self.assertIn(code, (0, 7), err)
            if code == 7:
                return out
        raise AssertionError(f"{name} {order} never went wrong")

    def test_the_forum_has_no_answers_to_nothing(self):
        self.assertEqual(self.example("forum")[:2], (0, "When do we leave?\n  > At nine.\n"))
        self.assertIn("an answer to what?", self.goes_wrong("forum", "fifo"))

    def test_what_is_deleted_stays_deleted(self):
        code, out, err = self.example("mailbox")
        self.assertEqual(code, 0, out + err)
        self.assertIn("shows 0 mails", out)
        self.assertIn("the deleted one is back", self.goes_wrong("mailbox", "none"))

    def test_two_changes_of_one_user_come_in_one_order(self):
        code, out, err = self.example("users")
        self.assertEqual(code, 0, out + err)
        self.assertIn("the offices differ for good", self.goes_wrong("users", "fifo"))

    def test_sensors_lose_nothing_in_silence(self):
        code, out, err = self.example("sensors")
        self.assertEqual(code, 0, out + err)


class Checker(LabTest):
    """What boato check-order says of logs that are written here."""

    PEERS = {"a": "a" * 52, "b": "b" * 51 + "a"}

    def log(self, name, *lines):
        with open(self.lab.path(name), "w", encoding="utf-8") as file:
            for line in lines:
                file.write(json.dumps(line) + "\n")
        return name

    def event(self, publisher, seq, number=0):
        return {"t": "event", "topic": "t", "publisher": self.PEERS[publisher], "incarnation": 1, "seq": seq, "number": number}

    def gap(self, publisher, first, last):
        return {"t": "gap", "topic": "t", "publisher": self.PEERS[publisher], "incarnation": 1, "first": first, "last": last}

    def verdict(self, code, words, *args):
        result = self.lab.run("check-order", *args)
        self.assertEqual(result.code, code, result.text + result.error)
        self.assertIn(words, result.text + result.error)

    def test_each_rule_has_its_violation(self):
        e, g = self.event, self.gap
        one = self.log("one", e("a", 1), e("b", 1), e("a", 2))
        self.verdict(0, "fifo ok", one)
        self.verdict(7, "fifo VIOLATED at back:2", self.log("back", e("a", 2), e("a", 1)))
        self.verdict(7, "fifo VIOLATED at twice:2", self.log("twice", e("a", 1), e("a", 1)))
        other = self.log("other", e("b", 1), e("a", 1), e("a", 2))
        self.verdict(0, "total not required, and not satisfied", one, other)
        self.verdict(7, "total VIOLATED at other:2", "--order", "total", one, other)
        self.verdict(7, "total VIOLATED at n2:1", self.log("n1", e("a", 1, 1)), self.log("n2", e("b", 1, 1)))
        self.verdict(7, "agreement VIOLATED at hole", one, self.log("hole", e("a", 1), e("a", 3)))
        self.verdict(0, "agreement ok", one, self.log("told", e("a", 1), g("a", 2, 2), e("a", 3)))

    def test_wrong_use_is_said(self):
        self.verdict(2, "no log given")
        self.verdict(2, "cannot be read", "nowhere.jsonl")
        self.log("words")
        with open(self.lab.path("words"), "w", encoding="utf-8") as file:
            file.write("hello\n")
        self.verdict(2, "words:1", "words")
        self.verdict(2, "--order must be", "--order", "some", "words")

    def test_nothing_to_judge_is_no_verdict(self):
        one, empty = self.log("one", self.event("a", 1)), self.log("empty")
        status = self.log("status", {"t": "status", "state": "ready", "topic": "t"})
        for logs in ([empty, empty], [one, empty], [one, status]):
            self.verdict(2, f"{logs[1]} has no events: was it written by 'boato sub --json'?", *logs)
        self.verdict(2, "cannot be read", self.lab.folder)
        self.need_exit(self.lab.run_full("check-order", one), 8, "stdout: No space left on device")


if __name__ == "__main__":
    main()
