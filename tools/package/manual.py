#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Copies the manual to PREFIX/share/doc/boato: manual.py PREFIX.

A link to a header or an example file leads to its installed copy. A link to other source files becomes plain text.
"""
import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PREDICATES = ROOT / "overlay/interest/README.md"
EXAMPLES = ("alerts.yml", "boato.toml", "compose.yaml", "grafana.json", "kubernetes.yaml")


def installed_path(source: Path, prefix: Path) -> Path | None:
    name = source.relative_to(ROOT)
    if name.parts[0] in ("README.md", "docs") or source == PREDICATES:
        return prefix / "share/doc/boato" / name
    if name.parent == Path("tools/package") and name.name in EXAMPLES:
        return prefix / "share/doc/boato/examples" / name.name
    return prefix / name if name.parts[0] == "include" else None


def with_installed_links(page: Path, copy: Path, prefix: Path) -> str:
    def rewrite(link: re.Match[str]) -> str:
        text, path, anchor = link[1], link[2], link[3] or ""
        target = installed_path((page.parent / path).resolve(), prefix)
        return f"[{text}]({os.path.relpath(target, copy.parent)}{anchor})" if target else text
    return re.sub(r"\[([^\]]+)\]\(([\w./-]+)(#[^)\s]*)?\)", rewrite, page.read_text())


def main(prefix: Path) -> None:
    examples = [ROOT / "tools/package" / name for name in EXAMPLES]
    for source in [ROOT / "README.md", PREDICATES, *(ROOT / "docs").rglob("*.*"), *examples]:
        if copy := installed_path(source, prefix):
            copy.parent.mkdir(parents=True, exist_ok=True)
            if source.suffix == ".md":
                copy.write_text(with_installed_links(source, copy, prefix))
            else:
                shutil.copyfile(source, copy)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
