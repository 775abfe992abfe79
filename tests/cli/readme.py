#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the `sh run` blocks of README.md and of the pages in docs/. Each page is one test with a fresh lab.

A line that ends in `&` runs in the background. `# prints: TEXT` after a line is its expected stdout, where ... matches
anything. A node or a command with --ready-fd must print it before the next line runs, others by the end of the page.
The usual ports of nodes and gateways are replaced by free ones, because the host may run servers of its own.
"""
import glob
import os
import re

from harness import BIN, SOURCE, LabTest, Process, main

PORTS = "7470 1883 1884 5672 5673 5674 9092 9093 9094 9470".split()


def blocks_of(page):
    with open(os.path.join(SOURCE, page), encoding="utf-8") as file:
        return re.findall(r"```sh run\n(.*?)```", file.read(), re.S)


def pages(pattern):
    return sorted(glob.glob(pattern, root_dir=SOURCE, recursive=True))


class Manual(LabTest):
    def test_the_readme_and_every_guide_have_examples(self):
        # tests/embed has the programs of the page on embedding.
        guides = [page for page in pages("docs/guide/*.md") if page != "docs/guide/embedding.md"]
        self.assertTrue(guides)
        for page in ["README.md", *guides]:
            self.assertTrue(blocks_of(page), page)

    def run_page(self, page):
        env = {"PATH": BIN + os.pathsep + os.environ["PATH"]}
        ports = {port: str(self.lab.port()) for port in PORTS}
        count, later = 0, []
        for block in blocks_of(page):
            for line in block.splitlines():
                command, _, printed = line.partition("# prints: ")
                command = re.sub("|".join(PORTS), lambda usual: ports[usual[0]], command.strip())
                if not command or command.startswith("#"):
                    continue
                count += 1
                background = command.endswith("&")
                process = Process(self.lab, f"line-{count}", ["bash", "-c", "exec " + command.rstrip("& ")], env=env)
                if not background:
                    self.assertEqual(process.wait(), 0, f"{command}\n{process.err()}")
                if printed:
                    pattern = re.escape(printed.strip()).replace(r"\.\.\.", ".*")
                    later.append((process, pattern, f"{command} prints {printed}"))
                if command.startswith("boato node") or "--ready-fd" in command:
                    self.await_prints(later)
        self.await_prints(later)
        self.assertGreater(count, 0)

    def await_prints(self, expected):
        while expected:
            process, pattern, what = expected.pop(0)
            process.need(lambda p=process, r=pattern: re.search(r, p.out()), what)


def add_page_tests():
    for page in filter(blocks_of, ["README.md", *pages("docs/**/*.md")]):
        name = "test_" + re.sub(r"\W", "_", page.removesuffix(".md").lower())
        setattr(Manual, name, lambda self, page=page: self.run_page(page))


add_page_tests()

if __name__ == "__main__":
    main()
