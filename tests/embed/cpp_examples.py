#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes one C++ source with all `cpp` blocks of the given pages. Its program runs the example that its argument names.

usage: cpp_examples.py OUTPUT PAGE...

The block with the line SLOT is the frame, and is no example itself. A block with its own main() is a whole program.
Every other block runs in the frame's main(), in place of that line. `// prints: TEXT` is a line of the expected output.
"""
import re
import sys
from dataclasses import dataclass
from pathlib import Path

SLOT = "  // The example goes here.\n"
MAIN = "int main() {"
INCLUDE = re.compile(r"^#include .*", re.M)
BLOCK_OR_HEADING = re.compile(r"^```(?P<language>[^\n]*)\n(?P<code>.*?)^```$|^## (?P<heading>[^\n]*)", re.M | re.S)
DISPATCH = """int main(int argc, char** argv) {{
  const std::string_view name = argc == 2 ? argv[1] : "";
{cases}  return 2;
}}
"""


@dataclass
class Block:
    page: Path
    line: int
    section: str
    code: str

    @property
    def name(self) -> str:
        return re.sub(r"\W", "_", f"{self.page.stem}_{self.line}")

    @property
    def output(self) -> list[str]:
        return re.findall(r"// prints: (.*)", self.code)

    def located_code(self) -> str:
        """Returns the code without its includes. The compiler reports its errors at the lines of the page."""
        return f'#line {self.line} "{self.page}"\n{INCLUDE.sub("", self.code)}'


def blocks_of(page: Path) -> list[Block]:
    text, section, blocks = page.read_text(encoding="utf-8"), "", []
    for match in BLOCK_OR_HEADING.finditer(text):
        section = match["heading"] or section
        if match["language"] == "cpp":
            blocks.append(Block(page, text.count("\n", 0, match.start("code")) + 1, section, match["code"]))
    return blocks


def frame_and_examples(pages: list[Path]) -> tuple[Block, list[Block]]:
    blocks = [block for page in pages for block in blocks_of(page)]
    frames = [block for block in blocks if SLOT in block.code]
    if len(frames) != 1:
        sys.exit(f"exactly one block must have the line '{SLOT.strip()}', but {len(frames)} have it")
    return frames[0], [block for block in blocks if block is not frames[0]]


def source_of(frame: Block, examples: list[Block]) -> str:
    includes = sorted({line for block in (frame, *examples) for line in INCLUDE.findall(block.code)})
    helpers, _, body = frame.located_code().partition(MAIN)
    parts = [*includes, f"namespace frame {{\n{helpers}}}"]
    for example in examples:
        code = example.located_code()
        # A whole program must compile without the frame's helpers.
        if MAIN not in code:
            code = f"using namespace frame;\n{MAIN}" + body.replace(SLOT, f"{{\n{code}}}\n")
        parts.append(f"namespace {example.name} {{\n{code}}}")
    cases = "".join(f'  if (name == "{example.name}") return {example.name}::main();\n' for example in examples)
    return "\n".join([*parts, DISPATCH.format(cases=cases)])


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    source = source_of(*frame_and_examples([Path(page) for page in sys.argv[2:]]))
    Path(sys.argv[1]).write_text(source, encoding="utf-8")
