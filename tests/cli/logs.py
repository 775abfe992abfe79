#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics as logs, on real processes: notes, checkpoints, seeking and partitions."""
import datetime
import os
import time

from harness import Control, LabTest, main, until

FIXTURE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "topic-2")


class Logs(LabTest):
    def ask(self, *args, node="a", stdin=b""):
        return self.at(node, *args, stdin=stdin)

    def done(self, *args, **more):
        return self.ask(*args, **more).ok()

    def info(self, topic, node="a"):
        return self.done("topic", "info", topic, "--json", node=node).objects()[0]

    def history(self, topic, *args, node="a"):
        return self.done("sub", topic, "--exit-at-end", "-W", "60s", *(args or ("--from", "beginning")),
                         node=node).text.split()

    def test_a_note_and_a_floor_survive_a_restart_and_the_note_an_export(self):
        node = self.lab.node("a", "--data-dir", "a")
        note = "n" * 2048
        create = ("topic", "create", "t", "--order", "total", "--durability", "disk", "--hold", "checkpoint", "--note")
        self.done(*create, note)
        self.need_exit(self.ask(*create, "other"), 4, "differs in note")
        for number in range(1, 6):
            self.done("pub", "t", str(number))
        self.done("pub", "t", "6", "--keep-from", "4")
        until(lambda: self.info("t")["kept"] == 3, "the trimmed log")
        node.kill()
        self.lab.node("a", "--data-dir", "a")

        self.assertEqual(self.history("t"), ["4", "5", "6"])
        self.assertIn("2 events will not come", self.done("sub", "t", "--from", "2", "--exit-at-end").error)
        self.assertIn(note, self.done("topic", "info", "t").text)
        self.done("topic", "export", "t", "t.export")
        self.done("topic", "import", "t.export", "copy")
        self.assertEqual(self.info("copy")["contract"], self.info("t")["contract"])

    def test_an_export_of_format_2_is_read(self):
        self.lab.node("a", "--data-dir", "a")
        self.done("topic", "import", FIXTURE)
        contract = self.info("kept")["contract"]
        self.assertEqual((contract["hold"], contract["note"]), ("checkpoint", "a note"))
        self.assertEqual(self.history("kept"), ["one", "two"])

    def test_a_rolling_restart_keeps_a_log_in_memory(self):
        nodes = self.lab.cluster()
        self.done("topic", "create", "t", "--order", "total", "--hold", "checkpoint")
        lines = [str(number) for number in range(1, 501)]
        self.done("pub", "t", "--lines", stdin="\n".join(lines).encode())
        for i, name in enumerate("abc"):
            nodes[i].kill()
            nodes[i] = self.lab.node(name, "--data-dir", name, join=nodes[i - 1], listen=nodes[i].address)
            self.assertEqual(self.info("t", name)["kept"], 500)

        self.assertEqual(self.history("t"), lines)
        self.assertEqual(self.history("t", "--from", "499", node="b"), lines[498:])

    def take(self, control, count):
        """The next events of a subscription."""
        events = []
        while len(events) < count:
            item = control.read().get("item", {})
            self.assertNotIn(item.get("t"), ("error", "gap"), item)
            events += [item] if item.get("t") == "event" else []
        return events

    def test_seek_gives_exactly_the_tail_again(self):
        self.lab.cluster()
        for topic, order, durable in (("live", "fifo", ""), ("fifo", "fifo", "d"), ("total", "total", "d")):
            with self.subTest(topic=topic):
                self.done("topic", "create", topic, "--order", order, "--durability", "disk")
                control = Control(self.lab, "a")
                control.send(id=1, do="sub", pattern=topic, durable=durable)
                while control.read()["item"].get("state") != "ready":
                    pass
                self.done("pub", topic, "old", "--receipt", "all")
                self.take(control, 1)
                second = int(time.time()) + 1
                until(lambda second=second: time.time() > second + 0.05, "the next second")
                self.done("pub", topic, "--lines", "--receipt", "all", stdin=b"new\nnewer\n")
                control.send(id=2, do="commit", sub=1, upto=[self.take(control, 2)[-1]["id"]], wait=True)
                control.outcome()

                since = datetime.datetime.fromtimestamp(second, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
                control.send(id=3, do="seek", sub=1, to=since)

                self.assertIsNone(control.outcome())
                self.done("pub", topic, "next")
                self.assertEqual([event["payload"] for event in self.take(control, 3)], ["new", "newer", "next"])
                if durable:
                    control.send(id=4, do="seek", sub=1, to="last:1")
                    self.assertIsNone(control.outcome())
                    self.assertEqual(self.history(topic, "--durable", durable, node="b"), ["next"])

    def test_partitions_behave_like_one_topic(self):
        node = self.lab.node("a")
        self.done("topic", "create", "orders", "--partitions", "4", "--order", "total")
        self.done("topic", "create", "orders", "--partitions", "4", "--order", "total")
        self.need_exit(self.ask("topic", "create", "orders", "--partitions", "5"), 4, "4 partitions")
        self.need_exit(self.ask("topic", "create", "orders"), 4, "4 partitions")
        self.need_exit(self.ask("topic", "create", "none", "--partitions", "0"), 2, "1 to 1024")
        sub = self.lab.sub("all", "orders", "-C", "5", "--format", "%t %k\\n", "--join", node.address)

        for key in ("ana", "rui", "eva"):
            self.done("pub", "orders", "x", "-k", key)
        self.done("pub", "orders", "x", "-k", "ana", "--join", node.address)
        self.done("pub", "orders", "x")

        self.assertEqual(sub.wait(), 0)
        self.assertEqual(sorted(line for line in sub.lines() if not line.endswith(" ")),
                         ["orders/0 ana", "orders/0 ana", "orders/1 eva", "orders/2 rui"])
        self.assertEqual(len(self.history("orders")), 5)
        info = self.info("orders")
        self.assertEqual([part["topic"] for part in info["parts"]], [f"orders/{i}" for i in range(4)])
        self.assertIn("orders/3", self.done("topic", "info", "orders").text)
        self.done("topic", "rm", "orders")
        self.assertEqual(self.done("topic", "ls", "--json").objects(), [])


if __name__ == "__main__":
    main()
