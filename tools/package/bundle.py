#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gives programs their own copies of the shared libraries.

The copies in FOLDER get new names, so that they never clash with a library that the process has loaded already.
FOLDER/copyright gets their licences and sources. The script prints the oldest glibc that can run the result.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from licences import licences_of

# Every system with glibc has these.
OF_THE_SYSTEM = re.compile(r"lib(c|m|dl|rt|pthread|resolv|gcc_s)\.so|ld-linux")


def output(*words: str | Path) -> str:
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def needed_by(file: Path) -> set[str]:
    return {name for name in output("patchelf", "--print-needed", file).split() if not OF_THE_SYSTEM.match(name)}


def libraries_of(programs: list[Path], search: list[Path]) -> dict[str, Path]:
    """Follows the dependencies in the files themselves, because ldd cannot load a program of another architecture."""
    found: dict[str, Path] = {}
    unread = list(programs)
    while unread:
        for name in sorted(needed_by(unread.pop()) - set(found)):
            paths = [folder / name for folder in search if (folder / name).exists()]
            if not paths:
                sys.exit(f"{name} is in none of these folders: {', '.join(map(str, search))}")
            found[name] = paths[0]
            unread.append(paths[0])
    return found


def private_name(name: str) -> str:
    return name.replace(".so", "-boato.so", 1)


def relink(file: Path, folder: Path) -> None:
    for name in sorted(needed_by(file)):
        output("patchelf", "--replace-needed", name, private_name(name), file)
    output("patchelf", "--set-rpath", f"$ORIGIN/{os.path.relpath(folder, file.parent)}", file)


def glibc_needed(file: Path) -> int:
    return max(map(int, re.findall(r"GLIBC_2\.(\d+)", output("objdump", "-p", file))), default=0)


def main(folder: Path, programs: list[Path], compiled_in: list[str], root: Path, search: list[Path]) -> None:
    libraries = libraries_of(programs, search)
    folder.mkdir(parents=True, exist_ok=True)
    copies = [Path(shutil.copyfile(path, folder / private_name(name))) for name, path in libraries.items()]
    for copy in copies:
        output("patchelf", "--set-soname", copy.name, copy)
    for file in [*copies, *programs]:
        relink(file, folder)
    (folder / "copyright").write_text(licences_of(libraries.values(), root, compiled_in))
    print(f"2.{max(glibc_needed(file) for file in [*copies, *programs])}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("programs", type=Path, nargs="+")
    parser.add_argument("--compiled-in", nargs="+", default=[], metavar="PACKAGE",
                        help="Debian packages whose code is part of the programs")
    parser.add_argument("--root", type=Path, required=True, help="the Debian system that has the libraries")
    parser.add_argument("--search", type=Path, nargs="+", required=True, metavar="FOLDER", help="their folders")
    main(**vars(parser.parse_args()))
