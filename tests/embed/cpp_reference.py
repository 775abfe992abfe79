#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the C++ examples of the manual, and checks that the reference covers the public headers.

cpp_examples.py makes the program test_cpp_examples from the same pages. Each example is one test with a fresh folder.
"""
import re
from pathlib import Path

from cpp_examples import frame_and_examples
from harness import SOURCE, LabTest, main, program

REFERENCE = sorted(Path(SOURCE, "docs/reference").glob("cpp*.md"))
_, EXAMPLES = frame_and_examples([*REFERENCE, Path(SOURCE, "docs/guide/embedding.md")])


def declared(pattern):
    headers = Path(SOURCE, "include/boato").glob("*.hpp")
    return {name for header in headers for name in re.findall(pattern, header.read_text(), re.M)}


class Coverage(LabTest):
    def test_every_public_class_has_a_section_with_an_example(self):
        classes = declared(r"^class (?:\[\[\w+\]\] )?(\w+)[^;\n]*\{")
        self.assertLessEqual({"Peer", "Result"}, classes)
        shown = {example.section for example in EXAMPLES if example.page in REFERENCE}
        self.assertEqual(classes - shown, set(), "each needs a heading '## NAME' with a cpp block below it")

    def test_every_public_struct_and_free_function_is_named(self):
        names = declared(r"^struct (\w+)[^;\n]*\{") | declared(r"^(?:\[\[nodiscard\]\]|void) [^(\n]*?(\w+)\(")
        self.assertLessEqual({"Options", "update_topic"}, names)
        text = "".join(page.read_text() for page in REFERENCE)
        self.assertEqual({name for name in names if not re.search(rf"`{name}\b", text)}, set())


class Examples(LabTest):
    def run_example(self, example):
        where = f"{example.page}:{example.line}"
        self.assertTrue(example.output, f"{where} needs a comment '// prints: TEXT'")
        result = self.lab.run(example.name, program=program("test_cpp_examples")).ok()
        self.assertEqual(result.text.splitlines(), example.output, where)


def add_example_tests():
    for example in EXAMPLES:
        setattr(Examples, f"test_{example.name}", lambda self, example=example: self.run_example(example))


add_example_tests()

if __name__ == "__main__":
    main()
