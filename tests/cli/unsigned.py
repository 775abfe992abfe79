#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Unsigned topics in the command, the configuration, the C API and Python, and in exports and backups."""
import os
import pathlib

from harness import Lab, LabTest, Node, as_lines, create_topic, kill_all, library_variables, main, until

HERE = os.path.dirname(os.path.abspath(__file__))
DISK = ("--durability", "disk")
# An embedded peer passes the contract through the C API, and connect() through the control socket.
PYTHON = """
import boato, os
for name, peer in ("embedded", boato.Peer(join=os.environ["SEED"])), ("connected", boato.connect()):
    with peer:
        peer.topic(name, durability="disk", signed=False).publish(name)
        try:
            peer.topic(name, durability="disk", signed=True)
        except boato.Error as error:
            print(error.code)
"""


def is_unsigned(node: Node, topic: str) -> bool:
    return node.info(topic)["contract"].get("signed") is False


def signatures_checked(node: Node) -> int:
    return int(node.status()["counters"].get("boato_core_total{counter=signatures_checked}", 0))


class Unsigned(LabTest):
    def first_line(self, path: str) -> bytes:
        return pathlib.Path(self.lab.path(path)).read_bytes().split(b"\n")[0]

    def other_overlay(self) -> Node:
        node: Node = self.lab.resources.enter_context(Lab()).node("r", disk=True)
        return node

    def test_a_replica_checks_no_signature(self) -> None:
        a, _, c = nodes = self.lab.cluster()
        checked = {}
        for topic, options in (("unsigned", ("--unsigned",)), ("signed", ())):
            create_topic(nodes, topic, *DISK, *options)
            before = signatures_checked(c)
            for _ in range(20):
                a.run("pub", topic, "event", "--receipt", "all").ok()
            checked[topic] = signatures_checked(c) - before
        # The counter includes the few statements of the roster.
        self.assertLess(checked["unsigned"], 10)
        self.assertGreaterEqual(checked["signed"], 20)
        self.assertRegex(c.run("topic", "info", "unsigned").text, r"contract .*, unsigned\nsigned +no: .* could forge")
        self.assertNotIn("signed", c.info("signed")["contract"])

    def test_stores_keep_and_repair_unsigned_events(self) -> None:
        a, _, c = nodes = self.lab.cluster()
        create_topic(nodes, "t", "--unsigned", *DISK)
        events = [str(number) for number in range(500)]
        c.kill()
        a.run("pub", "t", "--lines", stdin=as_lines(events)).ok()
        c.start()
        until(lambda: c.info("t").get("kept") == len(events), "c has caught up")
        self.assertEqual(c.history("t"), events)
        kill_all(nodes)
        for node in nodes:
            self.assertIn("all digests match", node.run("doctor", node.name).ok().text)

    def test_what_cannot_be_unsigned_is_refused_by_name(self) -> None:
        a = self.lab.node("a", disk=True)
        create = ("topic", "create", "t", "--unsigned")
        self.need_exit(a.run(*create, "--compact"), 4, "unsigned and compacted")
        self.need_exit(a.run(*create, "--order", "total", "--hold", "checkpoint"), 4,
                       "unsigned and have hold checkpoint")
        a.run("topic", "create", "t").ok()
        self.need_exit(a.run(*create), 4, "differs in signed")
        self.need_exit(a.run("topic", "create", "member", "--unsigned", "--domain", "t"), 4, "its domain")

    def test_the_configuration_declares_one(self) -> None:
        config = pathlib.Path(self.lab.path("boato.toml"))
        config.write_text("[topics.fast]\nsigned = false\n[topics.safe]\nsigned = true\n")
        a = self.lab.node("a", "--config", str(config), "--set", "topics.given.signed=false")
        self.assertEqual([is_unsigned(a, topic) for topic in ("fast", "safe", "given")], [True, False, True])
        for fields, words in (("signed = 0", "true or false"),
                              ('signed = false\norder = "total"\nhold = "checkpoint"', "cannot be unsigned")):
            config.write_text(f"[topics.t]\n{fields}\n")
            self.need_exit(self.lab.run("config", "check", "--config", str(config)), 7, words)

    def test_python_declares_one(self) -> None:
        a = self.lab.node("a", disk=True)
        output = self.lab.run("-c", PYTHON, program="/usr/bin/python3",
                              env={**library_variables(), **a.env, "SEED": a.address}).ok().text
        self.assertEqual(output.split(), ["conflict", "conflict"])
        for topic in ("embedded", "connected"):
            self.assertTrue(is_unsigned(a, topic))
            self.assertEqual(a.history(topic), [topic])

    def test_only_files_with_an_unsigned_topic_have_the_new_formats(self) -> None:
        a = self.lab.node("a", disk=True)
        for topic, options, export, backup in (("s", (), b"1", b"3"), ("u", ("--unsigned",), b"3", b"4")):
            a.run("topic", "create", topic, *DISK, *options).ok()
            a.run("pub", topic, "event").ok()
            a.run("topic", "export", topic, f"{topic}.export").ok()
            a.run("backup", f"{topic}.saved").ok()
            self.assertEqual(self.first_line(f"{topic}.export"), b"boato-topic-" + export)
            self.assertEqual(self.first_line(f"{topic}.saved/overlay.backup"), b"boato-backup-" + backup)
        restored = self.other_overlay()
        restored.run("restore", self.lab.path("u.saved")).ok()
        restored.run("topic", "import", self.lab.path("u.export"), "copy").ok()
        for topic in ("s", "u", "copy"):
            self.assertEqual((is_unsigned(restored, topic), restored.history(topic)), (topic != "s", ["event"]))

    def test_the_fixtures_are_read_and_no_signed_topic_imports_one(self) -> None:
        a = self.lab.node("a", disk=True)
        a.run("restore", f"{HERE}/backup-4").ok()
        a.run("topic", "import", f"{HERE}/topic-3", "copy").ok()
        for topic in ("t", "copy"):
            self.assertEqual((is_unsigned(a, topic), a.history(topic)), (True, ["one", "two"]))
        a.run("topic", "create", "signed", *DISK).ok()
        self.need_exit(a.run("topic", "import", f"{HERE}/topic-3", "signed"), 4, "has unsigned events")
        self.assertEqual(a.history("signed"), [])


if __name__ == "__main__":
    main()
