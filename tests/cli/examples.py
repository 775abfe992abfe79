#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The embedding examples do what their first lines say."""
import subprocess

from harness import LabTest, Process, as_lines, main, program


class Examples(LabTest):
    def start(self, name, *args, **more):
        return Process(self.lab, name, [program(f"example-{name}"), *args], **more)

    def test_hello_prints_its_own_event(self):
        hello = self.start("hello")
        self.assertEqual(hello.wait(), 0)
        self.assertEqual(hello.out(), "bom dia\n")

    def test_hello_reaches_a_node(self):
        node = self.lab.node("a")
        sub = self.lab.sub("s", "hello/#", "-C", "1")
        hello = self.start("hello", node.address)
        self.assertEqual(hello.wait(), 0)
        self.assertEqual(sub.wait(), 0)
        self.assertEqual((hello.out(), sub.out()), ("bom dia\n", "bom dia\n"))

    def test_chat_prints_what_the_others_type(self):
        ana = self.start("chat", "ana", stdin=subprocess.PIPE)
        ana.need(lambda: ana.lines(), "its address")
        address = ana.lines()[0].split()[-1]
        rui = self.start("chat", "rui", address, stdin=subprocess.PIPE)
        rui.need(lambda: rui.lines(), "that it has joined")
        rui.write(as_lines(["bom dia"]))
        ana.need(lambda: "rui: bom dia" in ana.lines(), "rui's line")
        ana.write(as_lines(["olá, rui"]))
        rui.need(lambda: "ana: olá, rui" in rui.lines(), "ana's line")
        self.assertNotIn("rui: bom dia", rui.lines())
        for chat in (rui, ana):
            chat.close_input()
            self.assertEqual(chat.wait(), 0)


if __name__ == "__main__":
    main()
