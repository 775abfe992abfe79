#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests tools/dev/lint.py in a small project that has no git history."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
EXEMPT_LIST = "tools/dev/lint-exempt.txt"
EXEMPT_COMMIT = "07c4b36"
BAD_NAME = "int BadName();\n"
NAMING = "readability-identifier-naming"
UNTYPED = "def double(number):\n    return 2 * number\n"


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        driver = ["tools/dev/lint.py", "tools/dev/source_tree.py"]
        for path in (*driver, ".clang-tidy", ".flake8", ".mypy.ini"):
            self.write(path, (ROOT / path).read_text())
        self.write(EXEMPT_LIST, "\n".join([*driver, "core/old.cpp", "core/old.hpp was/old.hpp", "tools/old.py"]))
        self.write("core/old.hpp", "#pragma once\nint OldName();\n")
        self.write("core/old.cpp", '#include "core/old.hpp"\nint OtherOldName();\n')
        self.write("tools/old.py", "import os\n" + UNTYPED)
        self.configure("core/old.cpp")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def configure(self, *sources):
        unity = "build/sanitize/Unity/unity_core.cxx"
        self.write(unity, "".join(f'#include "{self.root / source}"\n' for source in sources))
        command = f"clang++ -I{self.root} -DCONFIGURED -std=c++20 -c {unity}"
        self.write("build/sanitize/compile_commands.json",
                   json.dumps([{"directory": str(self.root), "file": unity, "command": command}]))

    def lint(self, exit_code, *arguments):
        run = subprocess.run(["python3", "tools/dev/lint.py", *arguments], cwd=self.root, capture_output=True,
                             text=True)
        self.assertEqual(run.returncode, exit_code, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def test_exempt_files_pass_except_with_all(self):
        self.lint(0)
        self.assertIn("OtherOldName", self.lint(1, "--all"))

    def test_naming_fault_in_a_new_source_fails(self):
        self.write("core/new.cpp", "#ifdef CONFIGURED\n" + BAD_NAME + "#endif\n")
        self.configure("core/old.cpp", "core/new.cpp")
        self.assertRegex(self.lint(1), f"new.cpp:2.*{NAMING}")

    def test_new_source_may_use_an_exempt_header(self):
        self.write("core/new.cpp", '#include "core/old.hpp"\nint OldName() { return 1; }\n')
        self.configure("core/old.cpp", "core/new.cpp")
        self.lint(0)

    def test_new_header_that_no_new_source_includes_fails(self):
        self.write("core/new.hpp", "#pragma once\n" + BAD_NAME)
        self.assertRegex(self.lint(1), f"new.hpp:2.*{NAMING}")

    def test_new_source_without_a_compile_command_fails(self):
        self.write("fuzz/new.cpp", BAD_NAME)
        self.assertRegex(self.lint(1), f"new.cpp:1.*{NAMING}")

    def test_sources_whose_local_names_clash_are_read_one_by_one(self):
        self.write("fuzz/one.cpp", "static int helper() { return 0; }\nint main() { return helper(); }\n")
        self.write("fuzz/two.cpp", "int main() {}\n")
        self.assertNotIn("one by one", self.lint(0))
        self.write("fuzz/one.cpp", "static int helper() { return 1; }\n")
        self.write("fuzz/two.cpp", "static int helper() { return 2; }\n" + BAD_NAME)
        output = self.lint(1)
        self.assertRegex(output, f"two.cpp:2.*{NAMING}")
        self.assertIn("one by one", output)

    def test_new_source_that_does_not_compile_fails(self):
        self.write("core/new.cpp", '#include "core/absent.hpp"\n')
        self.assertIn("absent.hpp", self.lint(1))

    def test_file_that_passed_is_checked_again_after_a_change(self):
        self.write("core/new.cpp", "int BadName();  // NOLINT\n")
        self.lint(0)
        self.write("core/new.cpp", BAD_NAME)
        self.lint(1)

    def test_missing_build_folder_fails(self):
        self.write("core/new.cpp", "")
        self.assertIn("not configured", self.lint(2, "--build", "absent"))

    def test_unused_import_fails_in_tests_too(self):
        self.write("tests/new.py", "import os\n")
        self.assertIn("tests/new.py:1:1: F401", self.lint(1))

    def test_missing_annotation_fails_outside_tests_only(self):
        self.write("tests/new.py", UNTYPED)
        self.write("tools/typed.py", "import old\n\nold.double(1)\n")
        self.lint(0)
        self.write("tools/script", "#!/usr/bin/env python3\nimport os\n\n\n" + UNTYPED)
        output = self.lint(1)
        self.assertIn("tools/script:2:1: F401", output)
        self.assertRegex(output, "tools/script:5.*no-untyped-def")

    def test_untracked_file_in_a_repository_fails(self):
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.write("tests/new.py", "import os\n")
        self.lint(1)

    def test_named_files_limit_the_run(self):
        self.write("tests/bad.py", "import os\n")
        self.write("tests/good.py", "")
        self.lint(0, "tests/good.py")
        self.lint(1, "tests/bad.py")
        self.lint(2, "tests/absent.py")


class ExemptList(unittest.TestCase):
    def test_lists_only_files_that_existed_at_the_commit(self):
        git = subprocess.run(["git", "ls-tree", "-r", "--name-only", EXEMPT_COMMIT], cwd=ROOT, capture_output=True,
                             text=True)
        if git.returncode != 0:
            self.skipTest(f"this copy of the project does not contain commit {EXEMPT_COMMIT}")
        lines = (ROOT / EXEMPT_LIST).read_text().splitlines()
        listed = [line.split()[-1] for line in lines if line.strip() and not line.startswith("#")]
        self.assertEqual(set(listed) - set(git.stdout.splitlines()), set())
        self.assertEqual(len(listed), len(set(listed)), "one old file exempts two files")


if __name__ == "__main__":
    unittest.main()
