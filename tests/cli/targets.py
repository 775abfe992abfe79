#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Events for some members of a topic only: one of them, any one, or those in an area."""
import collections
import signal

from harness import LabTest, main, until

ROSSIO, BELEM, PORTO = (38.7139, -9.1394), (38.6972, -9.2064), (41.1496, -8.6110)
NEAR_ROSSIO = "within(geo, circle(38.714, -9.139, 2000))"


class Targets(LabTest):
    def nodes(self, names):
        """The first has no subscriber; it publishes."""
        self.first = names[0]
        return dict(zip(names, self.lab.start_nodes(names)))

    def sub(self, node, *args):
        return self.lab.sub("sub-" + node, "t", *args, "--set", f"node.name={node}")

    def pub(self, *args, **more):
        return self.lab.run("pub", "t", *args, "--set", f"node.name={self.first}", **more)

    def members(self):
        result = self.lab.run("peers", "--topic", "t", "--json", "--set", f"node.name={self.first}")
        return {} if result.code else {m["id"]: m for m in result.objects()}

    def known(self, count):
        """The publisher's node knows so many members that take events."""
        self.pub("hello", "--wait-subs", str(count))
        until(lambda: sum(m["receives"] for m in self.members().values()) == count, "the members are known")

    def test_to_one_member(self):
        nodes = self.nodes("abcdef")
        subs = {name: self.sub(name) for name in "bcdef"}
        self.known(5)
        self.assertEqual(self.pub("for c", "--to", nodes["c"].id).code, 0)
        self.assertEqual(self.pub("for e", "--to", nodes["e"].id[:10]).code, 0)
        self.assertEqual(self.pub("for all").code, 0)
        for name, sub in subs.items():
            sub.need(lambda sub=sub: "for all" in sub.out(), "the last event")
            mine = {"c": ["for c"], "e": ["for e"]}.get(name, [])
            self.assertEqual(sub.out().splitlines(), ["hello", *mine, "for all"], name)
        self.need_exit(self.pub("x", "--to", "abcdefgh"), 5, "abcdefgh", "boato peers --topic t")
        self.need_exit(self.pub("x", "--to", nodes["a"].id), 5, "does not subscribe to t")

    def test_from_a_host_without_a_node(self):
        nodes = self.nodes("ab")
        sub = self.sub("b", "-C", "1")
        self.assertEqual(self.lab.run("pub", "t", "for b", "--to", nodes["b"].id, "--join", nodes["a"].address).code, 0)
        self.assertEqual((sub.wait(), sub.out()), (0, "for b\n"))

    def test_to_any_one_of_them_while_one_dies(self):
        nodes = self.nodes("abcde")
        subs = {name: self.sub(name) for name in "bcde"}
        self.known(4)
        events = [f"n{i}" for i in range(1000)]
        first = self.pub("--lines", "--any", "random", stdin="\n".join(events[:600]).encode())
        self.assertEqual(first.code, 0, first.error)

        def got():
            return collections.Counter(line for sub in subs.values() for line in sub.out().split())
        until(lambda: len(got()) == 601, "the first events have arrived")
        # A node that dies between its acknowledgement and the delivery loses the event, as targeting.md says.
        # This one hangs first, so it dies with events that it has not acknowledged.
        nodes["e"].send(signal.SIGSTOP)
        pub = nodes["a"].spawn("pub", "t", "--lines", "--any", "random", "--rate", "400", stdin="\n".join(events[600:]).encode())
        until(lambda: len(got()) > 661, "some of the rest")
        nodes["e"].kill()
        self.assertEqual(pub.wait(), 0, pub.err())
        until(lambda: len(got()) == 1001, "each event has arrived somewhere")
        each = {name: sum(line != "hello" for line in sub.out().split()) for name, sub in subs.items()}
        for name in "bcd":
            self.assertTrue(150 <= each[name] <= 380, each)
        self.assertLess(sum(each.values()), 1050, each)  # at least once, and seldom more

    def test_a_replica_is_no_subscriber(self):
        nodes = self.nodes("abc")
        self.assertEqual(self.lab.run("topic", "create", "t", "--order", "total", "--set", "node.name=a").code, 0)
        until(lambda: len(self.members()) == 3, "all three keep the topic")
        self.need_exit(self.pub("x", "--wait-subs", "1", "-W", "200ms"), 6, "nothing was published")
        self.need_exit(self.pub("x", "--any", "random"), 5, "no member of t")
        self.need_exit(self.pub("x", "--to", nodes["b"].id), 5, "does not subscribe to t")
        self.sub("b", "-w", "urgent = TRUE")
        worker = self.sub("c", "-C", "21")
        self.known(2)
        jobs = [f"n{i}" for i in range(20)]
        self.assertEqual(self.pub("--lines", "--any", "random", stdin="\n".join(jobs).encode()).code, 0)
        self.assertEqual((worker.wait(), worker.out().split()), (0, ["hello", *jobs]))

    def test_to_those_in_an_area(self):
        def at(place):
            return ["--attr", f"lat:f64={place[0]}", "--attr", f"lon:f64={place[1]}"]
        first = self.lab.node("a")
        self.first = "a"
        places = {"b": ROSSIO, "c": ROSSIO, "d": ROSSIO, "e": BELEM, "f": PORTO}
        nodes = {name: self.lab.node(name, *at(place), join=first) for name, place in places.items()}
        subs = {name: self.sub(name) for name in places}
        self.known(5)
        self.assertEqual(self.members()[nodes["f"].id]["attrs"], {"lat": PORTO[0], "lon": PORTO[1]})
        self.assertEqual(self.pub("one", "--where-members", NEAR_ROSSIO).code, 0)
        moved = self.lab.run("set", f"lat:f64={ROSSIO[0]}", f"lon:f64={ROSSIO[1]}", "--set", "node.name=e")
        self.assertEqual(moved.code, 0, moved.error)
        until(lambda: self.members()[nodes["e"].id]["attrs"]["lon"] == ROSSIO[1], "a has heard of it")
        self.assertEqual(self.pub("two", "--where-members", NEAR_ROSSIO).code, 0)
        self.assertEqual(self.pub("end").code, 0)
        for name, sub in subs.items():
            sub.need(lambda sub=sub: "end" in sub.out(), "the last event")
            wanted = {"e": ["two"], "f": []}.get(name, ["one", "two"])
            self.assertEqual(sub.out().splitlines(), ["hello", *wanted, "end"], name)
        self.need_exit(self.pub("x", "--where-members", "site = 'moon'"), 5, "no member of t", "site = 'moon'")

    def test_to_every_node(self):
        nodes = self.lab.start_nodes("abcdefgh", "--set", "node.broadcast=true")
        words = ["maintenance at nine", "done"]
        for word in words:
            result = self.lab.run("pub", "boato/all", word, "--wait-subs", "8", "--set", "node.name=c")
            self.assertEqual(result.code, 0, result.error)
        for node in nodes:
            node.need(lambda node=node: words[-1] in node.err(), "the last word")
            heard = [line for line in node.err().splitlines() if "node.broadcast" in line]
            self.assertEqual([word in line for word, line in zip(words, heard)], [True, True], heard)
            self.assertEqual(len(heard), 2)

    def test_in_topics_that_go_to_everybody(self):
        nodes = self.nodes("abc")
        for order in ("causal", "total"):
            name = "to-" + order
            self.assertEqual(self.lab.run("topic", "create", name, "--order", order, "--set", "node.name=a").code, 0)
            subs = [self.lab.sub(f"{n}-{order}", name, "-C", "2", "--set", f"node.name={n}") for n in "bc"]
            for payload, args in (("x", ["--wait-subs", "2"]), ("for c", ["--to", nodes["c"].id]), ("y", [])):
                result = self.lab.run("pub", name, payload, *args, "--set", "node.name=a")
                self.assertEqual(result.code, 0, result.error)
            self.assertEqual([sub.wait() for sub in subs], [0, 0])
            self.assertEqual([sub.out().splitlines() for sub in subs], [["x", "y"], ["x", "for c"]])


if __name__ == "__main__":
    main()
