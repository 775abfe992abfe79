#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the reference pages from the program's help and from the Python package.

  PYTHONPATH=tools/python BOATO_LIBRARY=build/release/node/libboato_c.so.1 \\
      tools/dev/references.py build/release/bin/boato docs/reference
"""
import dataclasses
import importlib
import inspect
import re
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

NOTE = "`tools/dev/references.py` generates this page."
OTHER_PROGRAMS = ("sim", "bench", "check-order")


def output(program: str, *words: str) -> str:
    return subprocess.run([program, *words], capture_output=True, text=True, check=True).stdout.strip()


def actions_in(help_text: str) -> list[str]:
    listed = re.search(r"^Subcommands:\n((?: .*\n)+)", help_text + "\n", re.M)
    return re.findall(r"^  ([a-z-]+) ", listed[1], re.M) if listed else []


def block(text: str) -> str:
    """Leaves out the option that every command has."""
    lines = [line.rstrip() for line in text.splitlines() if not line.lstrip().startswith("-h,--help")]
    return "```text\n" + re.sub(r"\n\nOptions:\n(?=\n|$)|\n\nOptions:$", "\n", "\n".join(lines)).strip() + "\n```"


def commands(program: str) -> Iterator[str]:
    top = output(program, "--help")
    yield from ("# Commands", f"[Operations](../operations.md#scripting) lists the exit codes. {NOTE}", block(top))
    for name in actions_in(top):
        if name not in OTHER_PROGRAMS:
            text = output(program, name, "--help")
            yield from (f"## {name}", block(text))
            for action in actions_in(text):
                yield f"### {name} {action}"
                yield block(output(program, name, action, "--help").split("\nExamples:")[0])


def configuration(program: str) -> Iterator[str]:
    yield "# Configuration"
    yield f"[Operations](../operations.md#configuration) says where boato reads these keys. {NOTE}"
    yield f"```toml\n{output(program, 'config', 'default')}\n```"


class Verbatim(str):
    """An annotation, which inspect would put in quotes."""

    def __repr__(self) -> str:
        return str(self)


def function_text(name: str, function: Any) -> Iterator[str]:
    signature = inspect.signature(function)
    parameters = [parameter.replace(annotation=Verbatim(parameter.annotation))
                  for parameter in signature.parameters.values() if parameter.name != "self"]
    yield f"`{name}{inspect.Signature(parameters, return_annotation=Verbatim(signature.return_annotation))}`"
    yield inspect.getdoc(function) or ""


def python() -> Iterator[str]:
    package = importlib.import_module("boato")
    yield "# Python API"
    yield ("[Embedding](../guide/embedding.md#python) introduces it. Times are seconds. `boato.aio` has the same "
           f"classes with coroutines. {NOTE}")
    for name in sorted(package.__all__, key=lambda name: (name != "connect", name != "Peer", name)):
        member = getattr(package, name)
        yield f"## {name}"
        if not inspect.isclass(member):
            yield from function_text(name, member)
            continue
        yield inspect.getdoc(member) or ""
        if dataclasses.is_dataclass(member):
            yield "Fields: " + ", ".join(f"`{field.name}: {field.type}`" for field in dataclasses.fields(member)) + "."
        if name == "Peer":
            yield from function_text(name, member.__init__)
        for method, function in inspect.getmembers(member, inspect.isfunction):
            if not method.startswith("_"):
                yield from function_text(f"{name}.{method}", function)


def main(program: str, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, parts in (("commands", commands(program)), ("configuration", configuration(program)),
                        ("python", python())):
        (folder / f"{name}.md").write_text("\n\n".join(filter(None, parts)) + "\n")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], Path(sys.argv[2]))
