#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The commands on a terminal: top, table widths, help, completion, and what refused peers are told."""
import fcntl
import os
import pty
import re
import struct
import termios

from harness import BIN, BOATO, LabTest, main, until

REFUSED = 4  # the exit code


class Terminal:
    """A program on a pseudo-terminal of 80 columns."""

    def __init__(self, node, *words, program=BOATO):
        self.master, slave = pty.openpty()
        node.lab.resources.callback(os.close, self.master)
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 80, 0, 0))
        os.set_blocking(self.master, False)
        env = {**node.env, "TERM": "xterm", "PATH": f"{BIN}:{os.environ['PATH']}"}
        self.process = node.lab.start("terminal", *words, program=program, enter=("setsid", "--ctty", "--wait"),
                                      stdin=slave, stdout=slave, stderr=slave, env=env)
        os.close(slave)
        self.seen = b""

    def text(self):
        try:
            while chunk := os.read(self.master, 65536):
                self.seen += chunk
        except OSError:
            pass
        return re.sub(r"\x1b\[[?\d;]*[a-zA-Z]", "", self.seen.decode(errors="replace"))

    def type(self, keys, awaited):
        self.seen = b""
        os.write(self.master, keys.encode())
        self.process.need(lambda: awaited in self.text(), awaited)

    def output(self):
        until(lambda: self.text() is not None and not self.process.running(), "the command ends")
        return self.text()


class Commands(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("lisbon-rack-17", "--attr", "disk=ssd", disk=True)
        self.node.run("topic", "create", "orders", "--order", "total", "--durability", "disk", "--replicas", "1").ok()
        self.node.run("queue", "create", "invoices", "--replicas", "1").ok()

    def test_top_changes_its_view_and_quits_on_q(self):
        top = Terminal(self.node, "top")
        top.type("", "orders")
        top.type("4", "invoices")
        top.type("q", "")
        top.output()
        self.assertEqual(top.process.wait(), 0)

    def test_tables_fit_80_columns_and_lose_no_name(self):
        long_name = "sensors/" + "building-7/" * 9 + "end"
        self.node.run("topic", "create", long_name).ok()
        self.lab.node("porto", join=self.node)
        for command in ("nodes", "peers", "peers --topic orders", "topic ls", "topic info orders", "queue ls",
                        "queue info invoices", "status", "health", "top -C 1", "doctor net", "topo show"):
            output = Terminal(self.node, *command.split()).output()
            self.assertLessEqual(max(map(len, output.splitlines())), 80, f"{command}\n{output}")
            if command == "topic ls":
                self.assertIn(long_name, "".join(line.split(" ")[0] for line in output.splitlines()))

    def test_a_pipe_gets_whole_rows_whatever_columns_says(self):
        env = {**self.node.env, "COLUMNS": "20"}
        self.assertEqual(self.lab.run("topic", "ls", env=env).ok().text, self.node.run("topic", "ls").ok().text)

    def test_the_help_lists_each_command_once(self):
        names = re.findall(r"^  ([a-z][a-z-]+) +[a-z]", self.lab.run("--help").ok().text, re.M)
        self.assertEqual(sorted(names), sorted(self.lab.run("__complete", "").text.split()))
        self.assertIn("health", names)

    def test_three_shells_complete_topics_queues_and_nodes(self):
        shells = {"bash": (("--norc", "-i"), "source <(boato completion bash)"),
                  "zsh": (("-f", "-i"), "autoload compinit; compinit -u; source <(boato completion zsh)"),
                  "fish": (("--no-config", "-i"), "boato completion fish | source")}
        for shell, (options, setup) in shells.items():
            with self.subTest(shell):
                terminal = Terminal(self.node, *options, program=shell)
                terminal.type(f"{setup}; expr 40 + 2002\r", "2042")
                terminal.type("boato topic info ord\t\r", "reliable, total")
                terminal.type("boato queue info inv\t\r", "consumers")
                terminal.type("boato nodes check lis\t", "17")

    def test_topic_info_describes_a_name_in_a_prefix_topic(self):
        self.node.run("topic", "create", "devices/#").ok()
        self.assertIn("devices", self.node.run("topic", "info", "devices/7").ok().text)


class Refusals(LabTest):
    def test_a_refused_subscription_fails_however_it_ends(self):
        authority = self.lab.run("access", "authority", "root.key", "--json").ok().objects()[0]["id"]
        node = self.lab.node("a", "--set", f"access.authority={authority}", disk=True)
        for ending in (("-W", "1s"), ("-C", "0"), ("-C", "1", "-W", "1s")):
            self.assertEqual(node.run("sub", "news", *ending).code, REFUSED, ending)

    def test_a_node_that_has_not_joined_is_not_healthy(self):
        node = self.lab.node("a", join=self.lab.address(), wait=False)
        until(lambda: node.run("status", "--json").code == 0, "the node answers")
        self.need_exit(node.run("health"), 3, "not joined")

    def test_the_doctor_of_a_denied_node_names_the_denial(self):
        a, b = self.lab.cluster(names="ab")
        a.run("access", "deny", "b").ok()
        until(lambda: "this peer is denied" in b.run("doctor", "net").text, "the diagnosis")
        self.assertNotIn("Connection refused", b.run("doctor", "net").text)


if __name__ == "__main__":
    main()
