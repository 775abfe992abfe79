#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A C program and the Python package use the library in $BOATO_BUILD. tests/package tests the packaged ones."""
import os
import shlex

from harness import BUILD, SOURCE, LabTest, Process, library_variables, main

HERE = os.path.dirname(os.path.abspath(__file__))


class Embedding(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a")

    def exchange(self, language, *words, env=None):
        """The program publishes "from LANGUAGE", and must then receive "to LANGUAGE". Returns its output."""
        heard = self.lab.sub("out", "out")
        process = Process(self.lab, language, words, env=env)
        process.need(lambda: f"from {language}" in heard.lines(), "its event")
        self.node.run("pub", "in", f"to {language}", "--wait-subs", "1").ok()
        self.assertEqual(process.wait(), 0, process.err())
        return process.out()

    def test_the_c_api(self):
        """The C++ compiler links the program, because a sanitized library needs the sanitizers' C++ runtime."""
        flags = shlex.split(os.environ.get("BOATO_SANITIZE_FLAGS", ""))
        self.lab.run("-std=c99", "-pedantic", "-Wall", "-Wextra", "-Werror", *flags, f"-I{SOURCE}/include",
                     "-c", f"{HERE}/exchange.c", program=os.environ.get("BOATO_CC") or "cc").ok()
        self.lab.run(*flags, "exchange.o", f"{BUILD}/node/libboato_c.so", f"-Wl,-rpath,{BUILD}/node", "-o", "exchange",
                     program=os.environ.get("BOATO_CXX") or "c++").ok()
        self.assertEqual(self.exchange("c", "./exchange", self.node.address), "to c\n")

    def test_the_python_package(self):
        self.exchange("python", "/usr/bin/python3", f"{HERE}/python_api.py",
                      env={**library_variables(), "BOATO_JOIN": self.node.address})


if __name__ == "__main__":
    main()
