# SPDX-License-Identifier: Apache-2.0
"""The base of tests that use unittest."""
import unittest

from .lab import Lab, clean_up_on_signals


class LabTest(unittest.TestCase):
    """Each test has a lab of its own."""

    def setUp(self):
        self.lab = self.enterContext(Lab())

    def at(self, name, *args, **how):
        """Runs a command as a client of the node with this name."""
        return self.lab.run(*args, env={"BOATO_NODE_NAME": name}, **how)

    def done(self, result):
        return result.ok()

    def need_exit(self, result, code, *words):
        """Requires this exit code, and one line on stderr that contains these words."""
        self.assertEqual(result.code, code, result.error)
        self.assertEqual(len(result.error.splitlines()), 1, result.error)
        for word in words:
            self.assertIn(word, result.error)


def main():
    clean_up_on_signals()
    unittest.main(verbosity=2)
