#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Backups of one overlay that are restored into another, and the files of single queues."""
import os
import pathlib
import shutil
import subprocess
import threading
import time

from harness import SOURCE, LabTest, as_lines, await_links, kill_all, main, until

CONTENT = ("topic", "number", "time_us", "key", "type", "attrs", "payload")
DISK = ("--durability", "disk")


def content(events):
    """What an application sees. The attribute $origin stands for the ID."""
    return [{**{field: event[field] for field in CONTENT}, "id": event["attrs"].get("$origin", event["id"]),
             "attrs": {name: value for name, value in event["attrs"].items() if name != "$origin"}} for event in events]


def stored(node, topic, *args):
    read = node.run("sub", topic, *(args or ("--from", "beginning")), "--exit-at-end", "--json", "-W", "30s")
    return [item for item in read.objects() if item["t"] == "event"]


def texts(events):
    return [event["payload"] for event in events]


def peek(node, queue):
    return node.run("queue", "peek", queue, "-C", "10000", "--json").ok().objects()


class Backups(LabTest):
    def overlay(self, names, *args):
        nodes = self.lab.start_nodes(names, *args, disk=True)
        await_links(nodes)
        return nodes

    def move(self, old, *args, names="xyz"):
        """Backs an overlay up, kills it, and returns the first node of a new one that has its data."""
        written = old[0].run("backup", "saved", "--json").ok().objects()
        kill_all(old)
        new = self.overlay(names, *args)
        self.assertEqual(new[0].run("restore", "saved", "--json").ok().objects(), written)
        return new[0]


class Topics(Backups):
    def test_events_and_cursors_of_every_kind_of_topic_move_to_a_new_overlay(self):
        old = a, b, c = self.overlay("abc")
        kinds = {"fifo": (), "causal": ("--order", "causal"), "uniform": ("--reliability", "uniform"),
                 "total": ("--order", "total"), "held": ("--hold", "cursors")}
        for topic, args in kinds.items():
            a.run("topic", "create", topic, *DISK, *args).ok()
            b.run("pub", topic, "--lines", stdin=as_lines("123")).ok()
            for cursor, count in (("half", "2"), ("all", "3")):
                a.run("sub", topic, "--durable", cursor, "--from", "beginning", "-C", count).ok()
            c.run("pub", topic, "4", "-k", "key", "-a", "n:i64=4", "--type", "text/plain").ok()
            self.assertEqual(texts(stored(a, topic, "--durable", "all")), ["4"])
        a.run("topic", "create", "volatile", "--order", "total").ok()
        a.run("pub", "volatile", "v").ok()
        a.run("topic", "create", "plain", "--reliability", "unreliable").ok()
        a.run("topic", "create", "dev/#", *DISK).ok()
        a.run("topic", "create", "part", "--domain", "total").ok()
        for topic in ("dev/1", "dev/2", "part"):
            a.run("pub", topic, topic).ok()
        before = {topic: content(stored(a, topic)) for topic in (*kinds, "volatile", "dev/#", "part")}
        contracts = {topic: a.info(topic)["contract"] for topic in (*before, "plain")}

        x = self.move(old)

        self.assertEqual({topic: content(stored(x, topic)) for topic in before}, before)
        self.assertEqual({topic: x.info(topic)["contract"] for topic in contracts}, contracts)
        for topic in kinds:
            later = ["part"] if topic == "total" else []
            self.assertEqual(texts(stored(x, topic, "--durable", "half")), ["3", "4", *later], topic)
            self.assertEqual(texts(stored(x, topic, "--durable", "all")), later, topic)
        self.assertEqual([cursor["name"] for cursor in x.info("held")["cursors"]], ["all", "half"])

    def test_a_trimmed_order_keeps_its_numbers(self):
        old = self.overlay("a")
        a = old[0]
        a.run("topic", "create", "log", *DISK, "--order", "total", "--hold", "checkpoint").ok()
        a.run("topic", "create", "short", *DISK, "--order", "total", "--retain", "2").ok()
        for payload in "12345":
            a.run("pub", "log", payload, *(("--keep-from", "4") if payload == "5" else ())).ok()
            a.run("pub", "short", payload).ok()
        until(lambda: a.history("log") == a.history("short") == ["4", "5"], "the old events are deleted")

        x = self.move(old, names="x")

        for topic in ("log", "short"):
            self.assertEqual([(event["number"], event["payload"]) for event in stored(x, topic)], [(4, "4"), (5, "5")])
            x.run("pub", topic, "6", "--expect", "5").ok()

    def test_access_rules_are_restored(self):
        old = self.overlay("ab")
        old[0].run("access", "deny", old[1].id).ok()
        x = self.move(old, names="x")
        self.assertIn(old[1].id, x.run("access", "ls", "--json").ok().text)

    def test_a_restore_that_cannot_succeed_changes_nothing(self):
        a, x = self.overlay("a")[0], self.overlay("x")[0]
        for node, topics in ((a, "st"), (x, "t")):
            for topic in topics:
                node.run("topic", "create", topic, *DISK).ok()
                node.run("pub", topic, node.name).ok()
        a.run("backup", "saved").ok()
        self.need_exit(x.run("restore", "saved"), 4, "t has events here", "nothing was changed")
        x.run("topic", "rm", "t").ok()
        file = pathlib.Path(self.lab.path("saved/overlay.backup"))
        whole = file.read_bytes()
        for damaged, cause in ((whole[:-40], "truncated"), (whole[:-1] + bytes([whole[-1] ^ 1]), "digest"),
                               (b"boato-backup-5\n", "newer version"), (b"text", "neither a backup")):
            file.write_bytes(damaged)
            self.need_exit(x.run("restore", "saved"), 2, cause)
        self.need_exit(x.run("restore", "nowhere"), 2, "cannot be read")
        self.need_exit(a.run("backup", "saved"), 2, "is not a backup")
        self.assertNotIn("s", x.topics())

    def test_a_backup_without_a_quorum_fails_and_keeps_the_earlier_one(self):
        a, b, c = self.overlay("abc")
        a.run("topic", "create", "t", *DISK).ok()
        self.lab.run("backup", "saved", "--join", a.address).ok()
        earlier = pathlib.Path(self.lab.path("saved/overlay.backup")).read_bytes()
        kill_all([b, c])
        self.need_exit(a.run("backup", "saved"), 3, "t")
        self.assertEqual([path.read_bytes() for path in pathlib.Path(self.lab.path("saved")).iterdir()], [earlier])

    def test_the_first_format_is_restored(self):
        shutil.copytree(os.path.join(SOURCE, "tests/cli/backup-1"), self.lab.path("saved"))
        x = self.overlay("x")[0]
        x.run("restore", "saved").ok()
        self.assertEqual([(event["number"], event["payload"]) for event in stored(x, "ledger", "--durable", "audit")],
                         [(2, "two"), (3, "three")])
        self.assertEqual(texts(peek(x, "jobs")), ["job"])
        self.assertEqual([item["rule"] for item in x.run("access", "ls", "--json").ok().objects()], ["deny"])

    def test_the_second_format_is_restored(self) -> None:
        x = self.overlay("x")[0]
        x.run("restore", os.path.join(SOURCE, "tests/cli/backup-2")).ok()
        self.assertEqual([(event["number"], event["attrs"]["$origin"].split(":")[2]) for event in stored(x, "ledger")],
                         [(5001, "5001")])
        self.assertCountEqual(texts(stored(x, "rooms", "--from", "last")), ["cold", "hot"])
        self.assertEqual(texts(peek(x, "jobs")), ["job"])


class Queues(Backups):
    def test_queues_and_groups_keep_exactly_their_unsettled_messages(self):
        old = a, b, _ = self.overlay("abc")
        a.run("queue", "create", "jobs", "--durable", "--tries", "1").ok()
        a.run("queue", "put", "jobs", "--lines", stdin=as_lines(["done", "dead", "leased", "waiting"])).ok()
        a.run("queue", "put", "jobs", "later", "--delay", "1h").ok()
        b.run("queue", "get", "jobs", "--ack").ok()
        b.run("queue", "nack", "jobs", b.run("queue", "get", "jobs", "--json").objects()[0]["lease"]).ok()
        b.run("queue", "get", "jobs").ok()
        a.run("topic", "create", "orders", *DISK).ok()
        member = a.spawn_ready("sub", "orders", "--group", "ship", "-C", "2")
        a.run("pub", "orders", "--lines", stdin=as_lines("1234")).ok()
        self.assertEqual(member.wait(), 0)
        until(lambda: [cursor["behind"] for cursor in a.info("orders")["cursors"]] == [0], "the binding has committed")
        until(lambda: a.run("queue", "poll", "jobs/dead").text == "1\n", "the dead message has arrived")
        before = peek(a, "jobs")

        x = self.move(old)

        self.assertEqual(texts(before), ["leased", "waiting", "later"])
        self.assertEqual(peek(x, "jobs"), before)
        self.assertEqual(x.run("queue", "info", "jobs", "--json").objects()[0]["delayed"], 1)
        self.assertEqual(texts(peek(x, "jobs/dead")), ["dead"])
        member = x.spawn_ready("sub", "orders", "--group", "ship", "-C", "3")
        x.run("pub", "orders", "5").ok()
        self.assertEqual((member.wait(), sorted(member.lines())), (0, list("345")))

    def test_messages_that_move_between_queues_are_in_the_backup(self):
        a = self.overlay("a")[0]
        messages, stop = [f"m{number}" for number in range(200)], threading.Event()
        for queue in "pq":
            a.run("queue", "create", queue, "--durable").ok()
        a.run("queue", "put", "p", "--lines", stdin=as_lines(messages)).ok()

        def circulate(source, target):
            while not stop.is_set():
                a.run("queue", "move", source, target).ok()
        movers = [threading.Thread(target=circulate, args=pair) for pair in ("pq", "qp")]
        for mover in movers:
            mover.start()
        try:
            for folder in "123":
                time.sleep(0.2)
                a.run("backup", folder).ok()
        finally:
            stop.set()
            for mover in movers:
                mover.join()

        for folder in "123":
            x = self.overlay([f"x{folder}"])[0]
            x.run("restore", folder).ok()
            self.assertEqual(set(texts(peek(x, "p") + peek(x, "q"))), set(messages))

    def test_an_exported_queue_is_imported_once(self):
        a, x = self.overlay("a")[0], self.overlay("x")[0]
        a.run("queue", "create", "jobs", "--durable", "--lease", "1m").ok()
        a.run("queue", "put", "jobs", "--lines", "-W", "60s", stdin=as_lines("x" * 1000 for _ in range(8000))).ok()
        a.run("queue", "put", "jobs", "kept", "-k", "k", "-a", "n=1").ok()
        a.run("queue", "put", "jobs", "--ttl", "1h", stdin=b"y" * (1 << 20)).ok()
        a.run("queue", "watch", "jobs", "--ack", "--at-once", "500", "-C", "8000").ok()
        until(lambda: a.info("boato/queue/jobs")["kept"] < 8000, "the log is trimmed")
        a.run("queue", "export", "jobs", "jobs.boato").ok()

        for duplicate in (0, 2):
            totals = x.run("queue", "import", "jobs.boato", "copy", "--json").ok().objects()[0]
            self.assertEqual((totals["messages"], totals["duplicate"]), (2, duplicate))

        self.assertEqual([(m["payload"][:4], m["key"], m["attrs"]) for m in peek(x, "copy")],
                         [("kept", "k", {"n": "1"}), ("yyyy", "", {})])
        self.assertEqual(x.run("queue", "info", "copy", "--json").objects()[0]["options"]["lease"], "1m")
        self.need_exit(a.run("queue", "export", "none", "file"), 5, "none")


class Gateways(Backups):
    def client(self, *words, stdin=b""):
        return subprocess.run(words, input=stdin, stdout=subprocess.PIPE, timeout=90, check=True).stdout.decode()

    def test_clients_continue_where_they_were(self):
        mqtt, kafka, amqp = self.lab.port(), self.lab.address(), self.lab.address()
        gateways = ("--mqtt", f"127.0.0.1:{mqtt}", "--kafka", kafka, "--amqp", amqp)
        at_mqtt, at_amqp = ("-h", "127.0.0.1", "-p", str(mqtt), "-q", "1"), ("--url", f"amqp://{amqp}")
        session = ("mosquitto_sub", *at_mqtt, "-c", "-i", "meter", "-t", "readings")
        group = ("kcat", "-b", kafka, "-G", "billing", "-X", "auto.offset.reset=earliest", "-e", "-q", "orders")
        a = self.overlay("a", *gateways)[0]
        self.client(*session, "-E")
        self.client("mosquitto_pub", *at_mqtt, "-t", "readings", "-m", "missed")
        self.client("mosquitto_pub", *at_mqtt, "-t", "state", "-m", "retained", "-r")
        self.client("kcat", "-b", kafka, "-P", "-t", "orders", stdin=b"read\n")
        self.assertEqual(self.client(*group), "read\n")
        self.client("kcat", "-b", kafka, "-P", "-t", "orders", stdin=b"unread\n")
        self.client("amqp-declare-queue", *at_amqp, "-d", "-q", "tasks")
        self.client("amqp-publish", *at_amqp, "-r", "tasks", "-p", "-b", "task")
        until(lambda: any(queue.get("waiting") == 1 for queue in a.run("queue", "ls", "--json").objects()), "the task")

        x = self.move([a], names="x")
        x.args += gateways
        x.restart()

        self.assertEqual(self.client(*session, "-C", "1"), "missed\n")
        self.assertEqual(self.client("mosquitto_sub", *at_mqtt, "-t", "state", "-C", "1"), "retained\n")
        self.assertEqual(self.client(*group), "unread\n")
        self.assertEqual(self.client("amqp-get", *at_amqp, "-q", "tasks"), "task")


if __name__ == "__main__":
    main()
