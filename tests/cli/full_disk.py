#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store on a small tmpfs that fills up. The test runs in a mount namespace of its own."""
import contextlib
import itertools
import os
import shutil
import subprocess
import sys

import store_lab
from harness import SKIPPED, main, until

MIB = 1 << 20
FREE_MIN, RESERVE = 256 * MIB, 64 * MIB
UNSHARE = ["unshare", "--mount"] if os.geteuid() == 0 else ["unshare", "--map-root-user", "--mount"]


class FullDisk(store_lab.StoreTest):
    def setUp(self):
        super().setUp()
        self.disk = self.lab.path("disk")
        os.mkdir(self.disk)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=344m,mode=700", "none", self.disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", self.disk], check=True)
        self.filler = os.path.join(self.disk, "filler")
        self.start(os.path.join(self.disk, "a"))

    def fill(self, leave=0):
        """An allocation fails as a whole if the node writes at the same time, so it is repeated.

        The node may release its reserve between two attempts. The filler must not take that space.
        """
        reserve = self.reserve()

        def filled():
            space = os.statvfs(self.disk)
            surplus = space.f_bavail * space.f_frsize - leave - (reserve - self.reserve())
            with open(self.filler, "ab") as filler, contextlib.suppress(OSError):
                os.posix_fallocate(filler.fileno(), filler.tell(), surplus)
            return surplus <= 0
        until(filled, "a full device")

    def test_a_node_restarts_on_a_disk_without_a_free_block(self):
        self.create()
        self.publish("before")
        self.node.kill()
        self.fill()
        self.node.start()
        self.assertEqual(self.history(1), ["before"])
        os.unlink(self.filler)
        self.publish("after")

    def test_a_new_node_waits_for_space(self) -> None:
        self.fill()
        late, stopped = (self.lab.node(name, "--data-dir", os.path.join(self.disk, name), wait=False) for name in "bc")
        for node in (late, stopped):
            node.need(lambda: "store.waiting" in node.err(), "the warning")
            self.assertIn("No space left on device", node.err())
        self.assertEqual(stopped.stop(), 0)
        os.unlink(self.filler)
        late.ready()

    def reserve(self):
        path = os.path.join(self.store, "events.reserve")
        return os.stat(path).st_blocks * 512 if os.path.exists(path) else 0

    def use_up_log(self):
        """The log grows ahead of small records. A large one takes that room."""
        self.create(topic="large")
        self.lab.run("pub", "large", "-", "-W", "50s", stdin=bytes(MIB // 4)).ok()

    def write_until(self, condition, what):
        """Creates cursors, which are essential writes. The write-ahead log has space for a few of them."""
        names = (f"cursor{n}-{'x' * 100}" for n in itertools.count())

        def write():
            self.lab.start("sub", "sub", "t", "--durable", next(names))
            self.state()  # paces the loop by the speed of the node
            return condition()
        until(write, what)

    def test_retention_frees_the_space_that_the_store_filled(self):
        self.create()
        self.publish("first")
        self.fill(leave=FREE_MIN + 4 * MIB)
        until(lambda: self.lab.run("pub", "t", "-", "-W", "1s", stdin=bytes(MIB // 2)) and self.state() == "full",
              "a full store")
        self.node.logged("store.full")
        for route in ((), ("--join", self.node.address)):
            result = self.lab.run("pub", "t", "x", "-W", "1s", *route)
            self.assertEqual(result.code, 6)
            self.assertIn("is full: free disk space", result.error)
        self.assertEqual(self.lab.run("topic", "update", "t", "--retain", "1s").code, 0)
        self.publish("again")
        self.node.logged("store.recovered")
        self.assertNotIn("wrong", self.lab.run("doctor", self.folder).text)

    def test_the_reserve_carries_a_store_over_a_full_device(self):
        self.create("--order", "total")
        self.publish("one")
        self.assertEqual(self.reserve(), RESERVE)
        self.use_up_log()
        self.fill()
        pub = self.lab.start("pub", "pub", "t", "two", "-W", "50s")
        self.node.logged("store.full")
        self.write_until(lambda: self.reserve() == 0, "the release of the reserve")
        self.assertEqual(self.state(), "full")
        os.remove(self.filler)
        self.assertEqual(pub.wait(), 0, pub.err())
        self.assertEqual((self.history(2), self.reserve()), (["one", "two"], RESERVE))

    def test_a_store_without_any_space_waits_for_the_operator(self):
        self.create()
        self.publish("one")
        self.use_up_log()
        os.truncate(os.path.join(self.store, "events.reserve"), 0)  # as if another program had taken its space
        self.fill()
        self.write_until(lambda: self.state() == "blocked", "a blocked store")
        self.assertEqual(self.node.http("/readyz")[0], 503)
        os.remove(self.filler)
        self.publish("two")
        self.assertEqual((self.history(2), self.reserve()), (["one", "two"], RESERVE))

    def test_a_store_is_created_once_there_is_space(self):
        self.node.stop()
        shutil.rmtree(self.store)
        self.fill(leave=MIB // 32)  # enough for the node's start
        self.node.start()
        os.truncate(self.filler, os.path.getsize(self.filler) - MIB // 64)  # enough for its vote on the creation
        until(lambda: not os.path.exists(os.path.join(self.folder, "nodes.new")), "the node's record is written")
        self.lab.start("create", "topic", "create", "t", "--durability", "disk", "--replicas", "1")
        self.node.logged("store.blocked")
        os.remove(self.filler)
        self.publish("one")
        self.assertEqual(self.history(1), ["one"])


def main_with_own_mounts():
    if os.environ.get("BOATO_TEST_OWN_MOUNTS"):
        main()
    probe = subprocess.run(["env", *UNSHARE, "mount", "-t", "tmpfs", "none", "/tmp"],
                           capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        print("full_disk.py: skipped: no mount namespace with tmpfs: " + probe.stderr.strip().partition("\n")[0])
        sys.exit(SKIPPED)
    os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv], {**os.environ, "BOATO_TEST_OWN_MOUNTS": "1"})


if __name__ == "__main__":
    main_with_own_mounts()
