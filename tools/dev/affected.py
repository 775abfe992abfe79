#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tells `tools/check quick` what has changed since its last green run, and which tests that can affect.

A unit test is affected if its program has changed. The linker decides that: with --gc-sections, a program contains
only the units that it uses. A script test is affected by its command, by the files that it imports or names, and by
the folders that NEAREST_TESTS assigns to it.
"""
import argparse
import hashlib
import json
import re
import subprocess
import sys
from dataclasses import asdict, dataclass, field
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
    r"docs/(reference/cpp|guide/embedding)|include/boato/": r"cli\.cpp_reference",
    r"node/health/": r"cli\.problems",
    r"node/host/backup/": r"cli\.backup",
    r"node/(http|page)/": r"cli\.(http_api|page)",
    r"tools/(topo|order)/": r"cli\.tool_files",
    r"tools/examples/": r"cli\.examples",
    r"tools/dev/|tools/check$": r"house\..*",
    r"tools/sim/|tests/sim/": r"sim\.(?!.*(SwarmOf|Regressions|Worlds\.|Seeds/)).*",
    r"tools/sim/scenarios/regressions/": r"sim\.Seeds/SavedWorld.*",
    r"tools/sim/(mutation|scenarios/mutants)/|tests/sim/mutants_test": r"mutants\..*",
    r"tests/languages/": r"cli\.languages",
    r"tests/upgrade/release-": r"cli\.upgrade.*",
}
UNIT_PREFIX = "boato_test_"
NOT_UNIT_PROGRAMS = ("sim", "planted", "pch")
# `tools/check` leaves these labels to `--all`. Such a test runs only if its own script has changed.
LONG_LABELS = {"slow", "install", "bench", "netns"}
SOURCES = (".cpp", ".hpp", ".py")
IMPORT = re.compile(r"^\s*(?:from \.*([\w.]+) import|import ([\w.]+))", re.M)


@dataclass
class Snapshot:
    files: dict[str, str]  # Digests by path.
    programs: dict[str, str] = field(default_factory=dict)  # Digests of the unit test programs by module.
    commands: dict[str, list[str]] = field(default_factory=dict)  # Of the script tests, by name.

    @staticmethod
    def load(path: Path) -> "Snapshot":
        return Snapshot(**json.loads(path.read_text()))

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(asdict(self)))


@dataclass
class Test:
    name: str
    labels: set[str]
    command: list[str]

    def scripts(self) -> list[str]:
        paths = [Path(word).resolve() for word in self.command if word.startswith("/")]
        return [str(path.relative_to(ROOT)) for path in paths if path.is_relative_to(ROOT / "tests")]


def digest(path: Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha1").hexdigest()


def unit_programs(build: Path) -> dict[str, str]:
    programs = {path.name.removeprefix(UNIT_PREFIX): path for path in build.glob(f"tests/{UNIT_PREFIX}*")}
    return {module: digest(path) for module, path in programs.items()
            if path.is_file() and module.isidentifier() and module not in NOT_UNIT_PROGRAMS}


def file_digests() -> dict[str, str]:
    return {path: digest(ROOT / path) for path in project_files()}


def git_paths(*arguments: str) -> set[str]:
    """Returns no path outside a git repository, or if the branch has no upstream."""
    return set(subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True).stdout.split("\0")) - {""}


def first_record(files: dict[str, str]) -> Snapshot:
    """Stands in for a green run. In it, the files that the upstream branch does not have in this form have changed."""
    changed = git_paths("ls-files", "-z", "--others", "--exclude-standard")
    for base in ("HEAD", "@{upstream}..."):
        changed |= git_paths("diff", "-z", "--name-only", "--no-renames", base, "--")
    return Snapshot(files | dict.fromkeys(changed, ""))


def changed_files(now: Snapshot, passed: Snapshot) -> list[str]:
    """Includes the files that were deleted."""
    return sorted({path for path, _ in now.files.items() ^ passed.files.items()})


def registered_tests(build: Path) -> list[Test]:
    listing = subprocess.run(["ctest", "--show-only=json-v1"], cwd=build, capture_output=True, text=True, check=True)
    tests = []
    for test in json.loads(listing.stdout)["tests"]:
        properties = {each["name"]: each["value"] for each in test.get("properties", [])}
        tests.append(Test(test["name"], set(properties.get("LABELS", [])), test.get("command", [])))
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
            if used.name in texts[path] or used.suffix == ".py" and module in imports[path]:
                reached.add(path)
                waiting.append(path)
    return reached


def nearest_tests(changed: list[str]) -> list[str]:
    patterns = [tests for files, tests in NEAREST_TESTS.items() if any(re.match(files, path) for path in changed)]
    pages = [ROOT / path for path in changed if path.endswith(".md")]
    if any(page.exists() and "```sh run" in page.read_text() for page in pages):
        patterns.append(r"cli\.readme")
    return patterns


def affected_scripts(tests: list[Test], now: Snapshot, passed: Snapshot) -> list[Test]:
    """Returns the affected tests other than unit tests."""
    changed = changed_files(now, passed)
    patterns, users = nearest_tests(changed), users_of(changed, list(now.files))

    def is_affected(test: Test) -> bool:
        scripts = test.scripts() if test.name in now.commands else []
        if test.labels & LONG_LABELS:
            return "slow" in test.labels and not set(changed).isdisjoint(scripts)
        has_new_command = bool(passed.commands) and now.commands.get(test.name) != passed.commands.get(test.name)
        return has_new_command or not users.isdisjoint(scripts) or any(re.fullmatch(p, test.name) for p in patterns)

    return list(filter(is_affected, tests))


def affected_modules(now: Snapshot, passed: Snapshot) -> list[str]:
    """A module's tests read their data files from folders of the module's name when they run."""
    paths = map(Path, changed_files(now, passed))
    data = {folder for path in paths if path.parts[0] == "tests" and path.suffix not in SOURCES
            for folder in path.parent.parts}
    return [module for module, program in now.programs.items()
            if passed.programs.get(module) != program or module in data]


def build_targets(scripts: list[Test], changed: list[str]) -> list[str]:
    targets = ["unit-tests"]
    needs_programs = any(test.labels.isdisjoint({"house", "sim", "mutants"}) for test in scripts)
    if needs_programs or any(path.startswith("include/") for path in changed):
        targets.append("programs")
    # ctest knows the simulator's tests only after their program is built.
    if any(pattern.startswith("sim") for pattern in nearest_tests(changed)):
        targets += ["boato_test_sim", "boato-sim"]
    if any("mutants" in test.labels for test in scripts):
        targets.append("boato_test_planted")
    return targets


def test_numbers(tests: list[Test], scripts: list[Test], modules: list[str]) -> list[int]:
    """Returns the numbers by which ctest knows the tests."""
    names = {test.name for test in scripts}
    return [number for number, test in enumerate(tests, 1) if test.name in names or not test.labels.isdisjoint(modules)]


def begin_run(running: Path, record: Path) -> list[str]:
    now = Snapshot(file_digests())
    now.save(running)
    if not record.exists():
        first_record(now.files).save(record)
    return [path for path in changed_files(now, Snapshot.load(record)) if path in now.files]


def select(step: str, build: Path, running: Path, record: Path) -> list[str]:
    now, passed, tests = Snapshot.load(running), Snapshot.load(record), registered_tests(build)
    now.commands = {test.name: test.command for test in tests
                    if any(word.endswith(".py") for word in test.command)}
    scripts = affected_scripts(tests, now, passed)
    if step == "targets":
        return build_targets(scripts, changed_files(now, passed))
    now.programs = unit_programs(build)
    now.save(running)
    numbers = test_numbers(tests, scripts, affected_modules(now, passed))
    return [",".join(map(str, [0, 0, 0, *numbers]))] if numbers else []


def record_run(running: Path, record: Path) -> None:
    """A file that was edited during the run has passed in neither of its forms."""
    tested = Snapshot.load(running)
    tested.files |= dict.fromkeys(changed_files(Snapshot(file_digests()), tested), "")
    tested.save(record)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the configured build folder")
    parser.add_argument("step", choices=("files", "targets", "tests", "passed"), help="""
        files: begin a run, and print the changed files; targets: print what to build; tests: after the build, print
        the argument of `ctest -I`, or nothing; passed: record that the run was green""")
    arguments = parser.parse_args()
    running, record = arguments.build / "running.json", arguments.build / "passed.json"
    lines = []
    if arguments.step == "files":
        lines = begin_run(running, record)
    elif arguments.step == "passed":
        record_run(running, record)
    else:
        lines = select(arguments.step, arguments.build, running, record)
    sys.stdout.writelines(f"{line}\n" for line in lines)
    return 0


if __name__ == "__main__":
    sys.exit(main())
