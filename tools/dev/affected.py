#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tells `tools/check quick` what has changed since its last green run, and which tests that can affect.

A unit test is affected if its program has changed. The linker decides that: with --gc-sections, a program contains
only the units that it uses. A script test is affected by its script, by the modules that it imports, and by the folders
that NEAREST_TESTS assigns to it.
"""
import argparse
import hashlib
import json
import re
import subprocess
import sys
from dataclasses import asdict, dataclass
from pathlib import Path

from source_tree import ROOT, project_files

# The tests for code that no unit test reaches. Every matching row applies.
NEAREST_TESTS = {
    r"node/gateway/kafka/": r"cli\.kafka_.*",
    r"node/gateway/amqp/": r"cli\.amqp_.*",
    r"node/gateway/mqtt/": r"cli\.mqtt_.*",
    r"node/gateway/(?!kafka/|amqp/|mqtt/)": r"cli\.(kafka|amqp|mqtt)_.*",
    r"node/(c|server|format)/|tools/python/|include/boato/.*\.h$": r"cli\.(embed|languages)",
    r"node/(server|format)/": r"cli\.(frames|status)",
    r"node/(cli|commands|config|util)/|node/main": r"cli\.(usage|readme|setup|terminal)",
    r"node/health/": r"cli\.problems",
    r"node/(http|page)/": r"cli\.(http_api|page)",
    r"tools/(topo|order)/": r"cli\.tool_files",
    r"tools/examples/": r"cli\.examples",
    r"tools/dev/|tools/check$": r"house\..*",
    r"tools/sim/|tests/sim/": r"sim\.(?!.*(SwarmOf|Regressions|Worlds\.|Seeds/)).*",
}
UNIT_PREFIX = "boato_test_"
NOT_UNIT_PROGRAMS = ("sim", "planted", "pch")
# `tools/check` leaves these labels to `--all`. Such a test runs only if its own script has changed.
LONG_LABELS = {"slow", "install", "bench", "netns"}
SOURCES = (".cpp", ".hpp", ".py")
IMPORT = re.compile(r"^\s*(?:from \.*([\w.]+) import|import ([\w.]+))", re.M)


@dataclass
class Snapshot:
    """The digests of the project's files by path, and of the unit test programs by module."""

    files: dict[str, str]
    programs: dict[str, str]


@dataclass
class Test:
    name: str
    labels: set[str]
    scripts: list[str]  # The files of the project in its command.


def digest(path: Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha1").hexdigest()


def unit_programs(build: Path) -> dict[str, str]:
    programs = {path.name.removeprefix(UNIT_PREFIX): path for path in build.glob(f"tests/{UNIT_PREFIX}*")}
    return {module: digest(path) for module, path in programs.items()
            if path.is_file() and module.isidentifier() and module not in NOT_UNIT_PROGRAMS}


def load(path: Path) -> Snapshot | None:
    return Snapshot(**json.loads(path.read_text())) if path.exists() else None


def uncommitted_files() -> set[str]:
    """Returns no file outside a git repository."""
    git = subprocess.run(["git", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"],
                         cwd=ROOT, capture_output=True, text=True)
    return {line[3:] for line in git.stdout.split("\0") if line}


def changed_files(now: Snapshot, passed: Snapshot | None) -> list[str]:
    """Includes the files that were deleted."""
    if passed is None:
        return sorted(uncommitted_files())
    return sorted({path for path, _ in now.files.items() ^ passed.files.items()})


def registered_tests(build: Path) -> list[Test]:
    listing = subprocess.run(["ctest", "--show-only=json-v1"], cwd=build, capture_output=True, text=True, check=True)
    tests = []
    for test in json.loads(listing.stdout)["tests"]:
        properties = {each["name"]: each["value"] for each in test.get("properties", [])}
        paths = [Path(word).resolve() for word in test.get("command", []) if word.startswith(f"{ROOT}/tests/")]
        tests.append(Test(test["name"], set(properties.get("LABELS", [])),
                          [str(path.relative_to(ROOT)) for path in paths]))
    return tests


def users_of(changed: list[str], files: list[str]) -> set[str]:
    """Returns the changed files below tests/, and the Python files there that import or name one, directly or not."""
    reached = {path for path in changed if path.startswith("tests/") and not path.endswith((".cpp", ".hpp"))}
    texts = {path: (ROOT / path).read_text() for path in files if path.startswith("tests/") and path.endswith(".py")}
    imports = {path: {part for match in IMPORT.findall(text) for part in "".join(match).split(".")}
               for path, text in texts.items()}
    waiting = list(reached)
    while waiting:
        used = Path(waiting.pop())
        module = used.parent.name if used.stem == "__init__" else used.stem
        for path in texts.keys() - reached:
            if module in imports[path] if used.suffix == ".py" else used.name in texts[path]:
                reached.add(path)
                waiting.append(path)
    return reached


def nearest_tests(changed: list[str]) -> list[str]:
    patterns = [tests for files, tests in NEAREST_TESTS.items() if any(re.match(files, path) for path in changed)]
    pages = [ROOT / path for path in changed if path.endswith(".md")]
    if any(page.exists() and "```sh run" in page.read_text() for page in pages):
        patterns.append(r"cli\.readme")
    return patterns


def affected_scripts(tests: list[Test], changed: list[str], files: list[str]) -> list[Test]:
    """Returns the affected tests other than unit tests."""
    patterns, users = nearest_tests(changed), users_of(changed, files)

    def is_affected(test: Test) -> bool:
        if test.labels & LONG_LABELS:
            return "slow" in test.labels and not set(changed).isdisjoint(test.scripts)
        return not users.isdisjoint(test.scripts) or any(re.fullmatch(each, test.name) for each in patterns)

    return list(filter(is_affected, tests))


def affected_modules(now: Snapshot, passed: Snapshot | None, changed: list[str]) -> list[str]:
    """A module's tests read their data files from folders of the module's name when they run."""
    data = {folder for path in map(Path, changed) if path.parts[0] == "tests" and path.suffix not in SOURCES
            for folder in path.parent.parts}
    return sorted(module for module, program in now.programs.items()
                  if passed is None or passed.programs.get(module) != program or module in data)


def build_targets(scripts: list[Test], changed: list[str]) -> list[str]:
    targets = ["unit-tests"]
    if any(test.labels.isdisjoint({"house", "sim"}) for test in scripts):
        targets.append("programs")
    # ctest knows the simulator's tests only after their program is built.
    if any(pattern.startswith("sim") for pattern in nearest_tests(changed)):
        targets += ["boato_test_sim", "boato-sim"]
    return targets


def test_numbers(tests: list[Test], scripts: list[Test], modules: list[str]) -> list[int]:
    """Returns the numbers by which ctest knows the tests."""
    names = {test.name for test in scripts}
    return [number for number, test in enumerate(tests, 1) if test.name in names or not test.labels.isdisjoint(modules)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the configured build folder")
    parser.add_argument("step", choices=("files", "targets", "tests", "passed"), help="""
        files: begin a run, and print the changed files; targets: print what to build; tests: after the build, print
        the argument of `ctest -I`, or nothing; passed: record that the run was green""")
    arguments = parser.parse_args()
    running, record = arguments.build / "running.json", arguments.build / "passed.json"
    if arguments.step == "passed":
        running.replace(record)
        return 0
    # The digests are those of the run's beginning, so that an edit during the run counts as a change next time.
    now = None if arguments.step == "files" else load(running)
    now = now or Snapshot({path: digest(ROOT / path) for path in project_files()}, {})
    passed = load(record)
    changed = changed_files(now, passed)
    if arguments.step == "files":
        lines = [path for path in changed if path in now.files]
    else:
        tests = registered_tests(arguments.build)
        scripts = affected_scripts(tests, changed, list(now.files))
        if arguments.step == "targets":
            lines = build_targets(scripts, changed)
        else:
            now.programs = unit_programs(arguments.build)
            numbers = test_numbers(tests, scripts, affected_modules(now, passed, changed))
            lines = [",".join(map(str, [0, 0, 0, *numbers]))] if numbers else []
    running.write_text(json.dumps(asdict(now)))
    sys.stdout.writelines(f"{line}\n" for line in lines)
    return 0


if __name__ == "__main__":
    sys.exit(main())
