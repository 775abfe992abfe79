#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gives programs their own copies of the shared libraries: bundle.py FOLDER PROGRAM...

The copies in FOLDER get new names, so that they never clash with a library that the process has loaded already.
FOLDER/copyright gets their licences. The script prints the oldest glibc that can run the result.
"""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

# Every system with glibc has these.
OF_THE_SYSTEM = re.compile(r"lib(c|m|dl|rt|pthread|resolv|gcc_s)\.so")


def output(*words: str | Path) -> str:
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def libraries_of(program: Path) -> dict[str, Path]:
    found = re.findall(r"^\s*(\S+) => (/\S+)", output("ldd", program), re.M)
    return {name: Path(path) for name, path in found if not OF_THE_SYSTEM.match(name)}


def private_name(name: str) -> str:
    return name.replace(".so", "-boato.so", 1)


def relink(file: Path, folder: Path, libraries: dict[str, Path]) -> None:
    for name in set(output("patchelf", "--print-needed", file).split()) & set(libraries):
        output("patchelf", "--replace-needed", name, private_name(name), file)
    output("patchelf", "--set-rpath", f"$ORIGIN/{os.path.relpath(folder, file.parent)}", file)


def licence_of(library: Path) -> str:
    package = output("dpkg-query", "--search", f"*/{library.parent.name}/{library.resolve().name}").split(":")[0]
    return f"==== {library.name}, from Debian's {package}\n\n" + Path(f"/usr/share/doc/{package}/copyright").read_text()


def glibc_needed(file: Path) -> int:
    return max(map(int, re.findall(r"GLIBC_2\.(\d+)", output("objdump", "-p", file))), default=0)


def main(folder: Path, programs: list[Path]) -> None:
    libraries = {name: path for program in programs for name, path in libraries_of(program).items()}
    folder.mkdir(parents=True, exist_ok=True)
    copies = [Path(shutil.copyfile(path, folder / private_name(name))) for name, path in libraries.items()]
    for copy in copies:
        output("patchelf", "--set-soname", copy.name, copy)
    for file in [*copies, *programs]:
        relink(file, folder, libraries)
    (folder / "copyright").write_text("\n".join(licence_of(path) for path in sorted(libraries.values())))
    print(f"2.{max(glibc_needed(file) for file in [*copies, *programs])}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), [Path(name) for name in sys.argv[2:]])
