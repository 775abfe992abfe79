#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the share of the product's lines that have run, from the gcov data of a build with the preset coverage."""
import argparse
import json
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

PRODUCT = ("overlay", "node", "include")
Lines = dict[Path, dict[int, bool]]


def read_lines(source: Path, build: Path) -> Lines:
    """For each file of the product: whether each executable line has run in any object."""
    lines: Lines = defaultdict(dict)
    for notes in build.rglob("*.gcno"):
        printed = subprocess.run(["gcov", "--json-format", "--stdout", str(notes)], capture_output=True, check=True)
        for file in json.loads(printed.stdout)["files"]:
            path = (build / file["file"]).resolve()
            if not any(path.is_relative_to(source / folder) for folder in PRODUCT):
                continue
            known = lines[path.relative_to(source)]
            for line in file["lines"]:
                known[line["line_number"]] = known.get(line["line_number"], False) or line["count"] > 0
    return lines


def part_of(path: Path) -> str:
    return "/".join(path.parent.parts[:2]) if path.parts[0] == "node" else path.parts[0]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, nargs="?", default=Path("."), help="the checkout that has build/coverage")
    source = parser.parse_args().source.resolve()
    parts: dict[str, list[bool]] = defaultdict(list)
    for path, lines in sorted(read_lines(source, source / "build" / "coverage").items()):
        parts[part_of(path)].extend(lines.values())
    if not parts:
        sys.exit("build/coverage has no objects: build the preset coverage first")
    parts["product"] = [has_run for part in parts.values() for has_run in part]
    for name, part in parts.items():
        print(f"{name:16}{sum(part):7} of {len(part):6} lines {100 * sum(part) / max(len(part), 1):6.1f} %")


if __name__ == "__main__":
    main()
