#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest does not fetch the records of removed topics, and can still use their names."""
import pathlib

from harness import LabTest, main


class RemovedTopics(LabTest):
    def test_a_guest_fetches_only_those_that_it_names(self) -> None:
        node = self.lab.node("a", disk=True)
        node.run("topic", "create", "present", "--durability", "disk").ok()
        # A comparison begins with a list of all records if there are at most 12.
        for name in (*(f"gone-{n}" for n in range(12)), "gone-second", "gone-third", "gone-third"):
            node.run("topic", "create", name, "--durability", "disk").ok()
            node.run("topic", "rm", name).ok()
        guest = ("--join", node.address)
        log = pathlib.Path(self.lab.path("frames"))

        self.lab.run("pub", "present", "x", *guest, "--set", f"access.frame_log={log}").ok()
        frames = log.read_bytes()
        for name, is_fetched in ((b"present", True), (b"gone-", False)):
            self.assertEqual(name in frames, is_fetched, name)

        self.lab.run("topic", "create", "gone-third", "--durability", "disk", *guest).ok()
        self.lab.run("pub", "gone-third", "again", *guest).ok()
        self.assertEqual(node.history("gone-third"), ["again"])
        subscriber = self.lab.sub("s", "gone-second", "-C", "1", *guest)
        node.run("pub", "gone-second", "anew").ok()
        self.assertEqual((subscriber.wait(), subscriber.out()), (0, "anew\n"))


if __name__ == "__main__":
    main()
