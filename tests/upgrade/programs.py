#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The programs of the earlier releases compile and run with the libraries in BOATO_BUILD. It needs the git history."""
import glob
import os

from harness import BIN, BUILD, SOURCE, LabTest, Process, main

# These need arguments or other processes. All other examples start their own peers, and check their results.
WITH_PARTNERS = ("chat", "consumer", "producer", "register", "tasks")


class Programs(LabTest):
    def setUp(self):
        super().setUp()
        self.prefix = self.lab.path("prefix")
        self.call("cmake", "--install", BUILD, "--prefix", self.prefix)

    def call(self, program, *args, env=None):
        return self.lab.run(*args, program=program, env=env, within=None).ok().text

    def extract(self, commit):
        self.call("git", "-C", SOURCE, "archive", "-o", self.lab.path("old.tar"), commit)
        self.call("tar", "xf", "old.tar")

    def flags(self, package):
        variables = {"PKG_CONFIG_PATH": f"{self.prefix}/lib/pkgconfig"}
        return self.call("pkg-config", "--cflags", "--libs", package, env=variables).split()

    def run_examples(self, commit):
        self.extract(commit)
        sources = sorted(glob.glob(self.lab.path("tools/examples/*.cpp")))
        self.assertGreaterEqual(len(sources), 7)
        for source in sources:
            name = os.path.basename(source).removesuffix(".cpp")
            self.call("c++", "-std=c++20", "-I.", source, "-o", name, *self.flags("boato"))
            if name not in WITH_PARTNERS:
                self.assertTrue(self.call(f"./{name}"), name)

    def exchange(self, node, language, *words, env):
        heard = self.lab.sub("out", "out")
        process = Process(self.lab, language, words, env=env)
        process.need(lambda: f"from {language}" in heard.lines(), "its event")
        node.run("pub", "in", f"to {language}", "--wait-subs", "1").ok()
        self.assertEqual(process.wait(), 0, process.err())


class FirstRelease(Programs):
    def test_the_examples(self):
        self.run_examples("07c4b36")


class SecondRelease(Programs):
    commit = "93acef0"

    def run_python(self, package_folder):
        self.extract(self.commit)
        node = self.lab.node("a", disk=True)
        self.exchange(node, "python", "/usr/bin/python3", "tests/embed/python_api.py", env={
            "PYTHONPATH": package_folder, "BOATO_LIBRARY": f"{self.prefix}/lib/libboato_c.so.1",
            "BOATO_JOIN": node.address})

    def test_the_examples(self):
        self.run_examples(self.commit)

    def test_a_c_program_with_the_header(self):
        self.extract(self.commit)
        self.call("cc", "-Iinclude", "tests/embed/exchange.c", "-o", "exchange", f"-L{self.prefix}/lib", "-lboato_c")
        node = self.lab.node("a", disk=True)
        self.exchange(node, "c", "./exchange", node.address, env={"LD_LIBRARY_PATH": f"{self.prefix}/lib"})

    def test_a_python_program(self):
        self.run_python(f"{SOURCE}/tools/python")

    def test_the_python_package(self):
        self.run_python(self.lab.path("tools/python"))


class ThirdRelease(SecondRelease):
    commit = "be82b82"


class FourthRelease(SecondRelease):
    commit = "e2ad34f3"

    def test_a_script_of_commands(self):
        self.extract(self.commit)
        node = self.lab.node("a", disk=True)
        output = self.call("tools/examples/six_uses", env={**node.env, "PATH": BIN + os.pathsep + os.environ["PATH"]})
        self.assertEqual(output.splitlines(), [
            "work queue: 1 2 3 4 5 6", "workflow: packed shoes", "fan-out to shop: sale on Monday",
            "fan-out to warehouse: sale on Monday", "by topic: page not found", "by content: slow query",
            "invocation: 144"])


if __name__ == "__main__":
    main()
