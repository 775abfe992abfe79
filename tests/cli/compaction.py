#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compacted topics, keys and values, and deduplication, on real processes.

COMPACTION_UPDATES sets the number of updates to 1,000 keys.
"""
import base64
import os
import sqlite3
import tarfile
import threading

from harness import Control, Lab, LabTest, main, until

UPDATES, KEYS = int(os.environ.get("COMPACTION_UPDATES", 4000)), 1000
FIXTURE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "compacted-1.tar.xz")


def update(node, topic, pairs):
    """Publishes keys with their values, many at a time."""
    control = Control(node.lab, node.name)
    for start in range(0, len(pairs), 10000):
        requests = [{"do": "pub", "topic": topic, "key": key, "payload": value}
                    for key, value in pairs[start:start + 10000]]
        control.exchange(requests, lambda answer: answer.get("done"))
    control.close()


def history(node, topic, *args):
    events = node.run("sub", topic, "--exit-at-end", "--json", *(args or ("--from", "beginning"))).ok().objects()
    assert not [item for item in events if item["t"] == "gap"], events
    return [(item["number"], item["key"], item["payload"]) for item in events if item["t"] == "event"]


def stored_bytes(node):
    with sqlite3.connect(f"file:{node.lab.path(node.name)}/store/events.db?mode=ro", uri=True) as store:
        return store.execute("SELECT total(size) FROM events WHERE length(bytes) > 0").fetchone()[0]


class Compaction(LabTest):
    def await_compaction(self, node, topic, events):
        until(lambda: len(history(node, topic)) <= events, "the compaction")

    def test_many_updates_end_as_the_newest_of_each_key(self):
        a, b, c = self.lab.cluster()
        a.run("topic", "create", "t", "--compact").ok()
        pairs = [("cold", "old")] + [(f"k{n % KEYS}", f"{n:0100}") for n in range(UPDATES)]
        update(b, "t", pairs)
        record_bytes = 250
        for node in (a, b, c):
            until(lambda: stored_bytes(node) < 1.5 * KEYS * record_bytes, f"the store of {node.name} has shrunk")
        expected = history(a, "t")
        self.assertEqual(expected[0], (1, "cold", "old"))
        self.assertEqual({key: value for _, key, value in expected}, dict(pairs))
        self.assertEqual(expected, sorted(expected))

        for node in (a, b, c):
            node.kill()
        for node in (a, b, c):
            node.start(wait=False)
        for node in (a, b, c):
            node.ready()
        self.assertEqual(history(c, "t", "--from", "last"), history(a, "t", "--from", "last"))
        print(f"{UPDATES} updates:", [int(stored_bytes(node)) for node in (a, b, c)], "bytes")
        d = self.lab.node("d", join=[a], disk=True)
        b.run("leave").ok()
        c.kill()
        self.assertEqual({key: value for _, key, value in history(d, "t")}, dict(pairs))

    def test_readers_of_every_kind_and_a_backup(self):
        a = self.lab.node("a", disk=True)
        a.run("topic", "create", "t", "--compact").ok()
        live = a.spawn_ready("sub", "t", "-C", "43")
        update(a, "t", [("first", "1"), ("second", "2")])
        self.assertEqual(a.run("sub", "t", "--durable", "d", "--from", "beginning", "-C", "1").ok().text, "1\n")
        update(a, "t", [("hot", str(n)) for n in range(40)])
        self.await_compaction(a, "t", 18)
        update(a, "t", [("late", "3")])
        everything = history(a, "t")
        self.assertEqual(everything[:2], [(1, "first", "1"), (2, "second", "2")])
        self.assertEqual((live.wait(), len(live.lines())), (0, 43))
        self.assertEqual(history(a, "t", "--from", "2"), everything[1:])
        self.assertEqual(history(a, "t", "--from", "1h-ago"), everything)
        self.assertEqual(history(a, "t", "--from", "beginning", "-w", "$key = 'second'"), everything[1:2])
        self.need_exit(a.run("pub", "t", "x"), 4, "needs a key")
        self.need_exit(a.run("topic", "export", "t", "file"), 4, "boato backup")
        a.run("backup", self.lab.path("backup")).ok()
        self.assertEqual(history(a, "t", "--durable", "d"), everything[1:])
        with Lab() as other:
            restored = other.node("r", disk=True)
            restored.run("restore", self.lab.path("backup")).ok()
            self.assertEqual(history(restored, "t", "--from", "last"), history(a, "t", "--from", "last"))
            self.assertEqual(history(restored, "t", "--durable", "d")[0], everything[1])

    def test_format_1_is_read(self):
        with tarfile.open(FIXTURE) as archive:
            archive.extractall(self.lab.folder)
        a = self.lab.node("a", disk=True)
        self.assertEqual(history(a, "t"), [(1, "cold", "old"), (41, "hot", "40")])
        receipt = a.run("pub", "t", "again", "-k", "cold", "--producer", "p", "--sequence", "40", "--json").ok()
        self.assertTrue(receipt.objects()[0]["duplicate"])


class PurgedTombstones(LabTest):
    """In the fixtures, the cursor `paused` has taken number 1, and number 2 was a tombstone."""

    def original(self, name="compacted-purged.tar.xz"):
        with tarfile.open(os.path.join(os.path.dirname(FIXTURE), name)) as archive:
            archive.extractall(self.lab.folder)
        return self.lab.node("a", disk=True)

    def restored(self, backup=os.path.join(os.path.dirname(FIXTURE), "backup-3")):
        node = self.lab.resources.enter_context(Lab()).node("r", disk=True)
        node.run("restore", backup).ok()
        return node

    def compact(self, node, updates):
        update(node, "t", [("other", "y")] * updates)
        until(lambda: len(history(node, "t")) < 20, "a checkpoint")

    def expect_one_gap(self, node):
        for cursor, gaps in (("paused", [("expired", [2, 2])]), ("new", [])):
            items = node.run("sub", "t", "--durable", cursor, "--from", "beginning", "--exit-at-end", "--json")
            self.assertEqual([(gap["reason"], gap["numbers"]) for gap in items.objects() if gap["t"] == "gap"], gaps)

    def test_a_stored_checkpoint_names_its_purged_tombstone(self):
        a = self.original()
        self.assertEqual(history(a, "t"), [(42, "other", "x")])
        self.expect_one_gap(a)

    def test_a_stored_filler_of_a_restore_names_it(self):
        self.expect_one_gap(self.original("compacted-restored.tar.xz"))

    def test_the_third_backup_format_names_it(self):
        self.expect_one_gap(self.restored())

    def test_it_survives_a_second_restore_and_the_next_compaction(self):
        self.restored().run("backup", self.lab.path("saved")).ok()
        node = self.restored(self.lab.path("saved"))
        self.compact(node, 100)
        self.expect_one_gap(node)

    def test_it_survives_a_restore_as_a_checkpoint(self):
        a = self.original()
        self.compact(a, 4200)
        a.run("backup", self.lab.path("saved")).ok()
        self.expect_one_gap(self.restored(self.lab.path("saved")))


class KeysAndValues(LabTest):
    def test_the_commands(self):
        a, b, c = self.lab.cluster()
        self.need_exit(a.run("kv", "get", "settings", "colour"), 5)
        self.assertEqual(a.run("kv", "put", "settings", "it's", "blue", "--expect", "0").ok().text, "1\n")
        self.assertEqual(b.run("kv", "get", "settings", "it's").ok().text, "blue\n")
        self.need_exit(c.run("kv", "put", "settings", "it's", "red", "--expect", "0"), 4, "has revision 1")
        c.run("kv", "put", "settings", "other", stdin=b"\0\xff").ok()
        item = a.run("kv", "get", "settings", "other", "--json").ok().objects()[0]
        self.assertEqual((base64.b64decode(item["payload_b64"]), item["number"]), (b"\0\xff", 2))
        watch = b.spawn("kv", "watch", "settings", "it's", "-C", "2")
        watch.need(watch.lines, "the present value")
        c.run("kv", "rm", "settings", "it's", "--expect", "1").ok()
        self.assertEqual((watch.wait(), watch.out()), (0, "1\tit's\tblue\t\n3\tit's\t\ttrue\n"))
        self.need_exit(a.run("kv", "get", "settings", "it's"), 5, "has no key")
        a.run("topic", "create", "plain", "--order", "total").ok()
        self.need_exit(a.run("kv", "put", "plain", "k", "v"), 4, "not compacted")

    def test_concurrent_increments_are_not_lost(self):
        nodes, rounds = self.lab.cluster(), 8
        nodes[0].run("kv", "put", "counters", "n", "0").ok()

        def increment(node):
            done = 0
            while done < rounds:
                item = node.run("kv", "get", "counters", "n", "--json").ok().objects()[0]
                node.run("kv", "put", "counters", "noise", "x").ok()
                code = node.run("kv", "put", "counters", "n", str(int(item["payload"]) + 1), "--expect",
                                str(item["number"])).code
                done += code == 0
        threads = [threading.Thread(target=increment, args=(node,)) for node in nodes]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(nodes[1].run("kv", "get", "counters", "n").ok().text, f"{3 * rounds}\n")


class Deduplication(LabTest):
    def test_a_repeated_import_adds_only_the_new_lines(self):
        nodes = self.lab.cluster()
        nodes[0].run("topic", "create", "t", "--order", "total", "--durability", "disk").ok()
        live = nodes[2].spawn_ready("sub", "t", "-C", "300")

        def publish(node, count):
            lines = "".join(f"{n}\n" for n in range(count)).encode()
            done = node.run("pub", "t", "--lines", "--producer", "import", "--sequence", "1", "--json", stdin=lines)
            return sum(item["duplicate"] for item in done.ok().objects())
        self.assertEqual((publish(nodes[0], 200), publish(nodes[1], 300)), (0, 200))
        self.assertEqual((live.wait(), live.out().split()), (0, [str(n) for n in range(300)]))
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            node.ready()
        self.assertEqual(publish(nodes[2], 301), 300)
        self.need_exit(nodes[0].run("pub", "fifo", "x", "--producer", "p", "--sequence", "1"), 4, "total order")


if __name__ == "__main__":
    main()
