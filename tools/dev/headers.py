# SPDX-License-Identifier: Apache-2.0
"""Checks that every header compiles alone. A unity build cannot show this.

One compiler run per header would take ten minutes. Instead, each header becomes a submodule of one Clang module.
With local submodule visibility, Clang parses each header once and lets it see only what it includes.
"""
import hashlib
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from source_tree import ROOT

COMPILER = "clang++-16"
# Libraries are submodules too. Otherwise Clang would parse them again for every header, or hide them from all but one.
LIBRARY_INCLUDE = re.compile(r"^#\s*include <([a-z_]+|nlohmann/json\.hpp|CLI/CLI\.hpp)>", re.M)
# One module cannot define a name twice. These folders reuse names of other tests, so each of their headers gets a run.
SEPARATE = ("tests/membership/", "tests/store/")


def check_headers(headers: list[str], build: Path) -> list[str]:
    """Returns one message per error or warning. A run that passed is not repeated until a header changes."""
    texts = [(ROOT / header).read_text(errors="replace") for header in headers]
    digest = hashlib.sha256(repr((headers, texts, Path(__file__).read_text())).encode()).hexdigest()
    passed = build / "headers.passed"
    if passed.exists() and passed.read_text() == digest:
        return []
    libraries = sorted({name for text in texts for name in LIBRARY_INCLUDE.findall(text)} - {"cassert"})
    paths = library_paths(libraries) + [f"{ROOT}/{header}" for header in headers if not header.startswith(SEPARATE)]
    module_map = build / "headers.modulemap"
    module_map.write_text("module all {\n" + "".join(
        f'  module h{number} {{ header "{path}" export * }}\n' for number, path in enumerate(paths)) + "}\n")
    runs = [["-fmodules", "-fno-implicit-modules", "-fno-implicit-module-maps", "-fmodule-name=all",
             "-Xclang", "-fmodules-local-submodule-visibility", "-Xclang", "-emit-module",
             "-Xclang", "-o", "-Xclang", "/dev/null", str(module_map)]]
    runs += [["-include", f"{ROOT}/{header}", "/dev/null"] for header in headers if header.startswith(SEPARATE)]
    with ThreadPoolExecutor(2) as pool:
        errors = [error for found in pool.map(lambda run: compile_errors(run, build), runs) for error in found]
    if not errors:
        passed.write_text(digest)
    return errors


def library_paths(names: list[str]) -> list[str]:
    """Finds library headers in the compiler's search path."""
    run = subprocess.run([COMPILER, "-x", "c++", "-E", "-v", "/dev/null"], capture_output=True, text=True, check=True)
    folders = re.findall(r"^ (/\S+)$", run.stderr, re.M)
    found = ([f"{folder}/{name}" for folder in folders if Path(folder, name).is_file()] for name in names)
    return [paths[0] for paths in found if paths]


def compile_errors(arguments: list[str], build: Path) -> list[str]:
    run = subprocess.run(
        [COMPILER, "-std=c++20", "-fsyntax-only", "-Wall", "-Wextra", "-Wno-mismatched-tags", "-DMSGPACK_NO_BOOST",
         "-DBOATO_INVARIANTS", f"-I{ROOT}/include", f"-I{ROOT}", f"-I{build}/generated", "-x", "c++", *arguments],
        capture_output=True, text=True)
    found = re.findall(r"^(\S+?):(\d+):\d+: (?:fatal error|error|warning): (.*)$", run.stderr, re.M)
    errors = [f"{path.removeprefix(f'{ROOT}/')}: does not compile alone, without warnings: line {line}: {message}"
              for path, line, message in found]
    return errors or ([run.stderr] if run.returncode != 0 else [])
