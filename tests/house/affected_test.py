#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests tools/dev/affected.py in a small project whose build folder has only a list of tests."""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
UNIT_TESTS = ["core.A.One", "core.A.Two", "store.B.One"]
SCRIPT_TESTS = {"cli.usage": ("cli", "cli/usage.py"), "cli.queues": ("cli", "cli/queues.py"),
                "cli.fleet": ("cli;slow", "cli/fleet.py"), "cli.kafka_clients": ("cli", "gateway/kafka/clients.py"),
                "house.rules": ("house", "house/refuses.py")}


class Affected(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        for path in ("tools/dev/affected.py", "tools/dev/source_tree.py"):
            self.write(path, (ROOT / path).read_text())
        self.write("overlay/core/a.cpp", "")
        self.write("tests/harness/__init__.py", "from .lab import Lab\n")
        self.write("tests/harness/lab.py", "")
        lines = [f'add_test({name} true)\nset_tests_properties({name} PROPERTIES LABELS {name.split(".")[0]})\n'
                 for name in UNIT_TESTS]
        for name, (labels, script) in SCRIPT_TESTS.items():
            self.write(f"tests/{script}", "" if labels == "house" else "from harness import Lab\n")
            lines.append(f'add_test({name} {self.root}/tests/{script})\n'
                         f'set_tests_properties({name} PROPERTIES LABELS "{labels}")\n')
        self.write("build/CTestTestfile.cmake", "".join(lines))
        self.write("build/tests/boato_test_core", "1")
        self.write("build/tests/boato_test_store", "1")
        self.first_run = self.select()
        self.step("passed")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        (self.root / path).chmod(0o755)

    def step(self, name):
        return subprocess.run([sys.executable, "tools/dev/affected.py", "build", name], cwd=self.root, check=True,
                              stdout=subprocess.PIPE, text=True).stdout.split()

    def select(self):
        """Returns the names of the tests that ctest runs for the selection."""
        self.files, self.targets, numbers = self.step("files"), self.step("targets"), self.step("tests")
        if not numbers:
            return []
        listing = subprocess.check_output(["ctest", "-N", "-I", *numbers], cwd=self.root / "build", text=True)
        return re.findall(r"Test +#\d+: (\S+)", listing)

    def test_first_run_has_all_unit_tests_and_the_next_has_none(self):
        self.assertEqual(self.first_run, UNIT_TESTS)
        self.assertEqual(self.select(), [])

    def test_changed_program_selects_its_module_until_a_run_passes(self):
        self.write("overlay/core/a.cpp", "int a;\n")
        self.write("build/tests/boato_test_core", "2")
        for _ in range(2):
            self.assertEqual(self.select(), ["core.A.One", "core.A.Two"])
            self.assertEqual((self.files, self.targets), (["overlay/core/a.cpp"], ["unit-tests"]))
        self.step("passed")
        self.assertEqual(self.select(), [])

    def test_edit_during_a_run_counts_for_the_next_run(self):
        self.select()
        self.write("tests/cli/usage.py", "# edited\n")
        self.step("passed")
        self.assertEqual(self.select(), ["cli.usage"])

    def test_edit_that_is_undone_during_a_run_has_not_passed(self):
        self.write("tests/cli/usage.py", "broken\n")
        self.select()
        self.write("tests/cli/usage.py", "from harness import Lab\n")
        self.step("passed")
        self.write("tests/cli/usage.py", "broken\n")
        self.assertEqual(self.select(), ["cli.usage"])

    def test_commit_does_not_hide_a_change_from_the_first_run(self):
        (self.root / "build/passed.json").unlink()
        self.write(".gitignore", "build/\n__pycache__/\n")
        git = ["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=test@example.org"]
        for command in (["init", "-q"], ["add", "."], ["commit", "-qm", "first"]):
            subprocess.run(git + command, check=True)
        self.write("tests/cli/usage.py", "broken\n")
        self.assertEqual(self.select(), UNIT_TESTS + ["cli.usage"])
        subprocess.run(git + ["commit", "-qam", "second"], check=True)
        self.assertEqual(self.select(), UNIT_TESTS + ["cli.usage"])

    def test_new_test_of_an_unchanged_script_runs(self):
        (self.root / "link").symlink_to(self.root / "tests")
        with open(self.root / "build/CTestTestfile.cmake", "a") as file:
            file.write(f"add_test(cli.again {self.root}/link/cli/usage.py Again)\n")
        self.assertEqual(self.select(), ["cli.again"])
        self.step("passed")
        self.write("tests/cli/usage.py", "# edited\n")
        self.assertEqual(self.select(), ["cli.usage", "cli.again"])

    def test_program_that_a_script_starts_selects_it(self):
        self.write("tests/cli/queues.py", "run('worker.py')\n")
        self.select()
        self.step("passed")
        self.write("tests/cli/worker.py", "")
        self.assertEqual(self.select(), ["cli.queues"])

    def test_public_header_builds_the_programs(self):
        self.write("include/boato/peer.hpp", "")
        self.select()
        self.assertIn("programs", self.targets)

    def test_data_file_selects_its_module(self):
        self.write("tests/store/format4/events.db", "new")
        self.assertEqual(self.select(), ["store.B.One"])

    def test_changed_script_runs_even_if_it_is_slow(self):
        self.write("tests/cli/fleet.py", "# edited\n")
        self.assertEqual(self.select(), ["cli.fleet"])
        self.assertIn("programs", self.targets)

    def test_module_selects_the_scripts_that_import_it_indirectly(self):
        self.write("tests/harness/lab.py", "# edited\n")
        self.assertEqual(self.select(), ["cli.usage", "cli.queues", "cli.kafka_clients"])

    def test_deleted_module_selects_its_users_and_is_not_linted(self):
        (self.root / "tests/harness/lab.py").unlink()
        self.assertIn("cli.queues", self.select())
        self.assertEqual(self.files, [])

    def test_gateway_source_selects_the_tests_of_that_gateway(self):
        self.write("node/gateway/kafka/fetch.cpp", "")
        self.assertEqual(self.select(), ["cli.kafka_clients"])
        self.assertIn("programs", self.targets)

    def test_developer_script_needs_no_program(self):
        self.write("tools/dev/tidy.py", "")
        self.assertEqual(self.select(), ["house.rules"])
        self.assertEqual(self.targets, ["unit-tests"])


@unittest.skipUnless(os.environ.get("BOATO_BUILD"), "ctest names the build folder")
class Table(unittest.TestCase):
    def test_every_row_names_files_and_tests_that_exist(self):
        sys.path.insert(0, str(ROOT / "tools/dev"))
        import affected
        files = affected.project_files()
        # A copy of the list, because a second ctest in the build folder would overwrite the log of the first.
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "CTestTestfile.cmake").write_text(f'subdirs({json.dumps(os.environ["BOATO_BUILD"])})\n')
            names = [test.name for test in affected.registered_tests(Path(folder))]
        for paths, tests in affected.NEAREST_TESTS.items():
            self.assertTrue(any(re.match(paths, path) for path in files), paths)
            if not tests.startswith(("sim", "mutants")):  # Not every build lists these.
                self.assertTrue(any(re.fullmatch(tests, name) for name in names), tests)


if __name__ == "__main__":
    unittest.main()
