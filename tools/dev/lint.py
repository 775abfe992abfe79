#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs flake8, mypy and clang-tidy on the files that tools/dev/lint-exempt.txt does not list.

mypy skips tests/. clang-tidy needs a configured build folder: cmake --preset test.
Only the folder of the preset wasm can check node/wasm/, and it checks nothing else.
The exit code is 0 without findings, 1 with findings, and 2 if the linters could not run.
"""
import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from source_tree import ROOT, configured_build, project_files

EXEMPT_LIST = "tools/dev/lint-exempt.txt"
COMPILER = "clang++-16"
WASM_COMPILER = "clang++-22"
WASM_TARGET = "--target=wasm32-wasi"
STANDARD = "-std=c++20"  # also for a unit that is built as C++17, because it is read together with others
CLANG_TIDY = "clang-tidy-22"  # versions before 21 also run every check on all system headers
COMPILE_ERROR = "[clang-diagnostic-error]"
ENTRY_POINTS = ("main", "LLVMFuzzerTestOneInput")
# Each group is read as one unit, and so are all other files. node/c/ is apart because bugprone-exception-escape
# follows every call path from its noexcept functions, which takes many minutes if it sees the engine's bodies.
# tests/store/ is apart because its fixtures use the same names as those of tests/wire/.
GROUPS = ("node/c/", "node/gateway/", "node/", "tests/fuzz/", "tests/gateway/amqp/", "tests/gateway/kafka/",
          "tests/gateway/mqtt/", "tests/store/", "tests/", "tools/")
FINDING = re.compile(r"^(?=\S+:\d+:\d+: (?:warning|error): )", re.M)


@dataclass
class Unit:
    """Files that clang-tidy reads as one translation unit, so that it parses their common headers once."""

    flags: list[str]
    files: list[str] = field(default_factory=list)


def exempt_files() -> set[str]:
    lines = (ROOT / EXEMPT_LIST).read_text().splitlines()
    return {line.split()[0] for line in lines if line.strip() and not line.startswith("#")}


def is_python(path: str) -> bool:
    if Path(path).suffix == ".py":
        return True
    with open(ROOT / path, "rb") as file:
        return re.match(rb"#!.*\bpython", file.readline(200)) is not None


def is_cpp(path: str) -> bool:
    return Path(path).suffix in (".cpp", ".hpp", ".cc", ".h")


def is_header(path: str) -> bool:
    return Path(path).suffix in (".hpp", ".h")


def relative(path: str | Path) -> str:
    return os.path.relpath(Path(path).resolve(), ROOT)


def findings_of(command: list[str]) -> list[str]:
    run = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    return [(run.stdout + run.stderr).strip()] if run.returncode != 0 else []


def lint_python(files: list[str]) -> list[str]:
    findings = findings_of(["flake8", *files]) if files else []
    sources = [path for path in files if not path.startswith("tests/")]
    # mypy runs once per folder, because scripts in different folders may have the same module name.
    for folder in sorted({Path(path).parent for path in sources}):
        findings += findings_of(["mypy", *(path for path in sources if Path(path).parent == folder)])
    return findings


def compiled_units(build: Path) -> list[Unit]:
    """Returns the translation units of the build, each with the flags that affect parsing."""
    units = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        command = re.sub(r" -isystem ", " -isystem", entry["command"])
        flags = [STANDARD, *(word for word in shlex.split(command) if word.startswith(("-D", "-I", "-isystem")))]
        if WASM_TARGET in command:
            flags += [WASM_TARGET, "-fno-exceptions", f"--include={ROOT}/node/wasm/shim/one_thread.hpp"]
        source = Path(entry["directory"], entry["file"])
        if source.parent.name == "Unity":
            included = re.findall(r'^#include "(.*)"', source.read_text(), re.M)
            units.append(Unit(flags, [relative(path) for path in included]))
        elif not source.resolve().is_relative_to(build):
            units.append(Unit(flags, [relative(source)]))
    return units


def nearest(units: list[Unit], path: str) -> Unit:
    """Returns the unit with a file in the folder of the path, or else in the closest folder."""
    def closeness(other: str) -> tuple[int, bool]:
        return len(Path(os.path.commonpath([path, other])).parts), Path(other).parent == Path(path).parent

    return max(units, key=lambda unit: max(map(closeness, unit.files)))


def units_to_lint(files: list[str], build: Path) -> list[Unit]:
    """Groups sources as the unity build does, because their file-local names are known not to clash there."""
    compiled = compiled_units(build)
    remaining = set(files)
    units = []
    for unit in compiled:
        if sources := [path for path in unit.files if path in remaining]:
            units.append(Unit(unit.flags, sources))
            remaining -= set(sources)
    # Headers and sources without a compile command, such as fuzz targets, borrow the flags of a neighbour.
    for path in sorted(remaining, key=lambda path: (is_header(path), path)):
        beside = [unit for unit in units if any(Path(other).parent == Path(path).parent for other in unit.files)]
        if is_header(path) and beside:
            beside[0].files.insert(0, path)
        else:
            units.append(Unit(nearest(compiled, path).flags, [path]))
    return units


def source_text(files: list[str]) -> str:
    """Includes the files. Each program gets an entry point of its own, so that programs can share a unit."""
    lines = []
    for number, path in enumerate(files):
        entries = [name for name in ENTRY_POINTS if f"int {name}(" in (ROOT / path).read_text()]
        lines += [f"#define {name} {name}_{number}  // NOLINT" for name in entries]
        lines.append(f'#include "{ROOT / path}"  // NOLINT(bugprone-suspicious-include)')
        lines += [f"#undef {name}" for name in entries]
    return "\n".join(lines) + "\n"


def cache_entry(unit: Unit, cache: Path) -> Path:
    """Returns the file that exists if the unit has passed with these rules, comments and macros."""
    text = source_text(unit.files).encode()
    compiler = WASM_COMPILER if WASM_TARGET in unit.flags else COMPILER
    expanded = subprocess.run([compiler, *unit.flags, "-w", "-E", "-C", "-dD", "-x", "c++", "-"],
                              input=text, capture_output=True)
    rules = (ROOT / ".clang-tidy").read_bytes() + Path(__file__).read_bytes()
    return cache / hashlib.sha256(rules + text + expanded.stdout).hexdigest()


def run_clang_tidy(unit: Unit, cache: Path) -> list[str]:
    with tempfile.NamedTemporaryFile("w", suffix=".cpp", dir=cache) as source:
        source.write(source_text(unit.files))
        source.flush()
        own_files = "/(" + "|".join(re.escape(Path(path).name) for path in unit.files) + ")$"
        run = subprocess.run([CLANG_TIDY, "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
                              f"--header-filter={own_files}", source.name, "--", *unit.flags, "-w"],
                             cwd=ROOT, capture_output=True, text=True)
    # clang-tidy also reports a finding in another file if one of its notes points into this unit.
    reported = FINDING.split(run.stdout)[1:]
    findings = [finding.strip() for finding in reported
                if relative(finding.split(":")[0]) in unit.files or COMPILE_ERROR in finding]
    if run.returncode < 0 or run.returncode > 0 and not reported:
        findings.append(f"clang-tidy failed on {' '.join(unit.files)}:\n{run.stdout}{run.stderr}")
    return findings


def lint_together(units: list[Unit], cache: Path) -> list[str]:
    """Reads the units as one, because most of the time goes to their common headers."""
    flags = list(dict.fromkeys(flag for unit in units for flag in unit.flags))
    findings = run_clang_tidy(Unit(flags, [path for unit in units for path in unit.files]), cache)
    clash = next((finding for finding in findings if COMPILE_ERROR in finding), None)
    if clash and len(units) > 1:
        print(f"lint: reading {len(units)} units one by one, which is slow: {clash.splitlines()[0]}", file=sys.stderr)
        return [finding for unit in units for finding in run_clang_tidy(unit, cache)]
    return findings


def lint_cpp(files: list[str], build: Path) -> list[str]:
    if not files:
        return []
    units = units_to_lint(files, build)
    cache = build / "lint"
    cache.mkdir(exist_ok=True)

    def lint_group(group: list[tuple[Unit, Path]]) -> list[str]:
        findings = lint_together([unit for unit, _ in group], cache)
        for _, entry in [] if findings else group:
            entry.touch()
        return findings

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        groups: dict[str, list[tuple[Unit, Path]]] = {}
        for unit, entry in zip(units, pool.map(lambda unit: cache_entry(unit, cache), units)):
            if not entry.exists():
                folder = next((name for name in GROUPS if unit.files[-1].startswith(name)), "")
                # A file named no_X.cpp replaces X.cpp in some builds, so the two cannot be read together.
                is_alternative = Path(unit.files[-1]).name.startswith("no_")
                groups.setdefault(unit.files[-1] if is_alternative else folder, []).append((unit, entry))
        return [finding for findings in pool.map(lint_group, groups.values()) for finding in findings]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", metavar="FILE", help="lint only these files")
    parser.add_argument("--only", choices=("python", "cpp"), help="lint only one language")
    parser.add_argument("--all", action="store_true", help="run clang-tidy on exempt files too (slow)")
    parser.add_argument("--build", type=Path, default=configured_build(), metavar="DIR",
                        help="the configured build folder (default: that of tools/check)")
    arguments = parser.parse_args()
    for path in arguments.files:
        if not Path(path).is_file() or relative(path).startswith("../"):
            parser.error(f"{path} is not a file of the project")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    files = [relative(path) for path in arguments.files] or project_files()
    exempt = exempt_files()
    python = [path for path in files if arguments.only != "cpp" and path not in exempt and is_python(path)]
    cpp = [path for path in files
           if arguments.only != "python" and is_cpp(path) and (arguments.all or path not in exempt)]
    build = arguments.build.resolve()
    cpp = [path for path in cpp if path.startswith("node/wasm/") == (build.name == "wasm")]
    if cpp and not (build / "compile_commands.json").exists():
        print(f"lint: {build} is not configured. Run: cmake --preset test", file=sys.stderr)
        return 2
    try:
        findings = lint_python(python) + lint_cpp(cpp, build)
    except FileNotFoundError as error:
        print(f"lint: {error.filename} is missing. Run: tools/dev/bootstrap", file=sys.stderr)
        return 2
    for finding in findings:
        print(finding)
    skipped = len(exempt.intersection(files).difference(cpp))
    print(f"lint: checked {len(python)} Python and {len(cpp)} C++ files; {EXEMPT_LIST} exempts {skipped}")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
