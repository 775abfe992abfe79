#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the manual pages from the program's help: man_pages.py PROGRAM FOLDER."""
import gzip
import re
import subprocess
import sys
from pathlib import Path


def output(program: str, *words: str) -> str:
    done = subprocess.run([program, *words], capture_output=True, text=True, check=False)
    return done.stdout or done.stderr


def roff(text: str) -> str:
    return "\n".join(
        "\\&" + line for line in text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").splitlines()
    )


def actions(help_text: str) -> list[tuple[str, str]]:
    listed = re.search(r"^Subcommands:\n((?: .*\n)+)", help_text, re.M)
    return re.findall(r"^  ([a-z-]+) +(.*)", listed[1], re.M) if listed else []


def write(folder: Path, name: str, section: int, summary: str, parts: dict[str, str], others: list[str]) -> None:
    lines = [f'.TH "{name.upper()}" {section} "" "boato" "boato manual"', ".SH NAME", f"{name} \\- {summary}"]
    for title, text in parts.items():
        lines += [f".SH {title.upper()}", ".nf", roff(text.strip()), ".fi"]
    lines += [".SH SEE ALSO", ", ".join(others) + ", and the guides in /usr/share/doc/boato"]
    path = folder / f"man{section}" / f"{name}.{section}.gz"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress("\n".join(lines).encode() + b"\n", mtime=0))


def main(program: str, folder: Path) -> None:
    top = output(program, "--help")
    commands = actions(top)
    if not commands:
        sys.exit(f"{program} --help lists no commands")
    write(
        folder,
        "boato",
        1,
        "publish and subscribe between peers, without a broker",
        {"description": top},
        [f"boato-{name}(1)" for name, _ in commands] + ["boato.toml(5)"],
    )
    for name, summary in commands:
        text = output(program, name, "--help")
        parts = {
            f"{name} {action}": output(program, name, action, "--help").split("\nExamples:")[0]
            for action, _ in actions(text)
        }
        write(folder, f"boato-{name}", 1, summary, {"description": text, **parts}, ["boato(1)"])
    places = (
        "boato reads the first of: --config FILE, $BOATO_CONFIG, ~/.config/boato/boato.toml, /etc/boato/boato.toml.\n"
        "Environment variables such as BOATO_LOG_LEVEL override the file, and options override both."
    )
    write(
        folder,
        "boato.toml",
        5,
        "the configuration of boato",
        {"description": places, "keys": output(program, "config", "default")},
        ["boato-config(1)", "boato-node(1)"],
    )


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
