#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A C program and the Python package use the library in $BOATO_BUILD. tests/package tests the packaged ones."""
import os
import pathlib
import re
import shlex

from harness import BOATO, BUILD, SOURCE, LabTest, Process, library_variables, main

HERE = os.path.dirname(os.path.abspath(__file__))


class Embedding(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a", disk=True)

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

    def test_the_python_of_the_tutorial(self):
        code = re.search(r"```python\n(.*?)```", pathlib.Path(SOURCE, "docs/tutorial.md").read_text(), re.S)[1]
        result = self.lab.run("-c", code, program="/usr/bin/python3", env=library_variables())
        self.assertEqual(result.ok().text, "lamp\nresize 18\n")

    def test_the_reference_pages_are_current(self):
        # Python may need the sanitizer's runtime preloaded, but the program that it starts has its own.
        script = ("import os, runpy; os.environ.pop('LD_PRELOAD', None); "
                  f"runpy.run_path('{SOURCE}/tools/dev/references.py', run_name='__main__')")
        self.lab.run("-c", script, BOATO, "pages", program="/usr/bin/python3", env=library_variables()).ok()
        for name in ("commands", "configuration", "python"):
            self.assertEqual(pathlib.Path(self.lab.path(f"pages/{name}.md")).read_text(),
                             pathlib.Path(SOURCE, f"docs/reference/{name}.md").read_text(),
                             "run tools/dev/references.py")

    def test_forked_workers_never_repeat_a_nonce(self):
        """Two Ed25519 signatures with the same first half disclose the key."""
        self.node.run("topic", "create", "jobs", "--durability", "disk").ok()
        self.lab.run(f"{HERE}/fork_workers.py", self.node.address, program="/usr/bin/python3",
                     env=library_variables()).ok()
        self.node.run("topic", "export", "jobs", "export").ok()
        # In a batch of one event without attributes, 32 bytes lie between the signature and the payload.
        export = pathlib.Path(self.lab.path("export")).read_bytes()
        starts = [found.start() - 32 - 64 for found in re.finditer(rb"<(parent|first|second)\d>", export)]
        self.assertEqual(len({export[start:start + 32] for start in starts}), 12)


if __name__ == "__main__":
    main()
