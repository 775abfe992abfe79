#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Fails each creation of a thread and of a descriptor in turn. A program succeeds, or says what has failed."""
import itertools
import os
import unittest
from collections.abc import Iterator

from harness import BOATO, SANITIZED, SOURCE, LabTest, Process, library_variables, main, until
from harness.environment import preload_variables

HERE = os.path.dirname(os.path.abspath(__file__))
CAUSES = {"threads": "limit on threads", "descriptors": "file descriptors|Too many open files"}
Variables = dict[str, str]


@unittest.skipIf(SANITIZED, "the sanitizers need threads and descriptors of their own")
class Limits(LabTest):
    def setUp(self) -> None:
        super().setUp()
        self.node = self.lab.node("a", disk=True)
        self.node.run("topic", "create", "log", "--durability", "disk", "--order", "total").ok()
        self.node.run("pub", "log", "first").ok()
        self.lab.run("-shared", "-fPIC", f"{SOURCE}/tests/harness/scarcity.c", "-o", "scarcity.so", "-ldl",
                     program="cc").ok()
        self.preload = preload_variables(self.lab.path("scarcity.so"))

    def each_failure(self, kind: str) -> Iterator[Variables]:
        """It ends with the first run in which nothing has failed."""
        for number in itertools.count(1):
            failed = self.lab.path(f"failed-{next(self.lab.serial)}")
            yield {"BOATO_TEST_SCARCE": kind, "BOATO_TEST_FAIL_AT": str(number), "BOATO_TEST_FAILED": failed}
            if not os.path.exists(failed):
                return self.assertGreater(number, 1)

    def python(self, how: str, variables: Variables, cause: str) -> bool:
        result = self.lab.run(f"{HERE}/limited.py", how, self.node.address, *map("=".join, variables.items()),
                              program="/usr/bin/python3", env={**library_variables(), **self.preload})
        if result.code != 0:
            self.assertNotIn("Traceback", result.error, variables)
            self.assertRegex(result.error, f"error: .*({cause}).*\n$", variables)
        return result.code == 0

    def check_node(self, node: Process, cause: str) -> None:
        until(lambda: node.lines() or not node.running(), "the node's start")
        if node.lines():
            self.assertEqual(node.stop(), 0, node.err())
        else:
            self.assertIn(node.wait(), range(2, 5), node.err())
            self.assertRegex(node.err(), cause)

    def programs(self, kind: str) -> None:
        for how in ("peer", "connect"):
            for variables in self.each_failure(kind):
                with self.subTest(how=how, **variables):
                    self.python(how, variables, CAUSES[kind])

    def test_a_python_program_without_a_thread(self) -> None:
        self.programs("threads")

    def test_a_python_program_without_a_descriptor(self) -> None:
        self.programs("descriptors")

    def test_a_python_program_at_a_real_limit_on_descriptors(self) -> None:
        self.assertTrue(any(self.python("peer", {"FREE": str(free)}, CAUSES["descriptors"]) for free in range(64)))

    def nodes(self, kind: str, cause: str) -> None:
        """The node's stored event must survive every failure."""
        self.assertEqual(self.node.stop(), 0)
        words = [BOATO, "node", "--name", "a", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--mqtt",
                 "127.0.0.1:0", "--data-dir", self.lab.path("a")]
        for variables in self.each_failure(kind):
            with self.subTest(**variables):
                self.check_node(Process(self.lab, "b", words, env={**variables, **self.preload}), cause)
        self.node.start()
        self.assertEqual(self.node.history("log"), ["first"])

    def test_a_node_without_a_thread(self) -> None:
        self.nodes("threads", CAUSES["threads"])

    def test_a_node_without_a_descriptor(self) -> None:
        self.nodes("descriptors", CAUSES["descriptors"] + "|the store .* cannot be opened: ")


if __name__ == "__main__":
    main()
