#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The data folder of a sole replica is damaged, so no other node can help."""
import contextlib
import os
import pathlib
import sqlite3

from fleet_lab import ORDERED, WAIT, FleetTest
from harness import main
from harness.bad_disk import spoil

EVENTS = [f"event-{number}" for number in range(1, 7)]
READ = ("--exit-at-end", *WAIT)


class Rescue(FleetTest):
    def setUp(self):
        super().setUp()
        self.folder = self.lab.path("a")
        self.node = self.lab.node("a", disk=True)

    def fill(self):
        """Two publishers alternate, so a new numbering would give another order."""
        writer = self.lab.node("w", "--set", "node.storage=false", join=self.node)
        self.node.run("topic", "create", "t", *ORDERED, "--replicas", "1").ok()
        for number, event in enumerate(EVENTS):
            self.send((self.node, writer)[number % 2], "t", [event])
        writer.stop()

    def rescue(self):
        unsaved = self.lab.run("doctor", self.folder, "--rescue", "--json").ok().objects()[0]["unsaved"]
        self.node.start()
        return [f"{loss['topic']}: {loss['what']}" for loss in unsaved]

    def need_numbers(self):
        self.assertEqual(self.send(self.node, "t", ["later"])[0]["number"], 7)
        self.assertEqual(self.node.history("t"), [*EVENTS, "later"])

    def test_numbers_cursors_queues_and_deletions_stay(self):
        self.fill()
        run = self.node.run
        run("sub", "t", "--durable", "books", "--from", "beginning", "-C", "2").ok()
        run("topic", "create", "kv", "--compact", "--replicas", "1").ok()
        run("kv", "put", "kv", "key", "old").ok()
        run("kv", "rm", "kv", "key").ok()
        run("queue", "create", "jobs", "--durable", "--replicas", "1").ok()
        run("queue", "put", "jobs", "--lines", stdin=b"job\n" * 5).ok()
        run("queue", "get", "jobs", "--ack", "-C", "3").ok()
        self.node.kill()
        os.unlink(f"{self.folder}/store/events.mark")
        self.assertEqual(self.rescue(), [])
        self.assertEqual(run("sub", "t", "--durable", "books", *READ).ok().text.split(), EVENTS[2:])
        self.need_numbers()
        self.assertEqual(run("kv", "get", "kv", "key").code, 5)
        self.assertEqual(run("queue", "poll", "jobs").text.strip(), "2")

    def test_a_lost_event_is_listed_and_becomes_a_gap(self):
        self.fill()
        self.node.stop()
        spoil(f"{self.folder}/store", b"event-3")
        (loss,) = self.rescue()
        self.assertIn(f"t: events 2..2 of {self.node.id}", loss)
        read = self.node.run("sub", "t", "--from", "beginning", "--format", "%n:%p ", *READ)
        self.assertEqual((read.code, read.text.split()), (8, [f"{n}:event-{n}" for n in (1, 2, 4, 5, 6)]))

    def test_a_lost_journal_is_rebuilt_with_the_same_numbers(self):
        self.fill()
        self.node.stop()
        with contextlib.closing(sqlite3.connect(f"{self.folder}/store/events.db")) as database:
            database.executescript("UPDATE orders SET record = x'00' WHERE at = 1")
        self.assertIn("t: the voter's journal", self.rescue()[0])
        self.node.run("topic", "recover", "t", "--force").ok()
        self.need_numbers()

    def test_a_destroyed_last_value_is_a_gap(self):
        self.node.run("topic", "create", "t", "--durability", "disk", "--replicas", "1").ok()
        for key in "xyz":
            self.node.run("pub", "t", f"value-of-{key}", "-k", key).ok()
        self.node.stop()
        spoil(f"{self.folder}/store", b"value-of-y")
        self.node.start()
        read = self.node.run("sub", "t", "--from", "last", *READ)
        self.assertEqual((read.code, read.text.split()), (8, ["value-of-x", "value-of-z"]))
        self.assertIn("1 damaged events", self.node.run("health").text)

    def test_the_public_identity_keeps_its_format(self):
        self.node.stop()
        folder = pathlib.Path(self.lab.path("fixture"))
        folder.mkdir(0o700)
        (folder / "identity").touch(0o600)
        (folder / "identity").write_bytes(bytes(range(32)))
        (folder / "identity.pub").write_text("aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4a\n")
        self.lab.node("fixture", disk=True).stop()
        self.assertEqual(pathlib.Path(self.folder, "identity.pub").read_text(), f"{self.node.id}\n")

    def test_a_damaged_or_missing_identity_makes_no_new_node(self):
        self.node.stop()
        identity = pathlib.Path(self.folder, "identity")
        start = ("node", "--data-dir", self.folder, "--listen", self.node.address)
        identity.write_bytes(identity.read_bytes()[::-1])
        self.need_exit(self.lab.run(*start), 2, "identity does not match")
        self.assertEqual(self.lab.run("doctor", self.folder).code, 7)
        identity.unlink()
        self.need_exit(self.lab.run(*start), 2, "identity is missing")


if __name__ == "__main__":
    main()
