#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes on real file systems: full ext4, XFS and btrfs, exFAT, a network file system, and a read-only root.

The test needs root and loop devices. It mounts its own images, in a mount namespace of its own.
"""
import contextlib
import os
import pathlib
import subprocess
import sys
import unittest

import store_lab
from full_disk import MIB, main_with_own_mounts
from harness import SKIPPED, library_variables, until

os.environ["PATH"] += ":/usr/sbin:/sbin"


def run(*words: str) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class Volume(store_lab.StoreTest):
    def setUp(self) -> None:
        super().setUp()
        self.disk, self.filler = self.lab.path("disk"), self.lab.path("disk/filler")
        os.mkdir(self.disk)

    def image(self, kind: str) -> str:
        path = self.lab.path("image")
        with open(path, "wb") as file:
            file.truncate(600 * MIB)
        run(f"mkfs.{kind}", path)
        return path

    def mount(self, *command: str) -> None:
        run(*command, self.disk)
        self.addCleanup(run, "umount", "--lazy", self.disk)


class Ext4(Volume):
    kind = "ext4"

    def setUp(self) -> None:
        super().setUp()
        if self.kind not in pathlib.Path("/proc/filesystems").read_text().split():
            self.skipTest(f"the kernel has not loaded {self.kind}")
        self.mount("mount", "-o", "loop", self.image(self.kind))

    def fill(self) -> None:
        """The sync makes mapped pages clean, so that their next change needs a block."""
        for _ in range(2):
            with contextlib.suppress(OSError), open(self.filler, "ab", buffering=0) as file:
                for size in (16 * MIB, MIB, 4096):
                    with contextlib.suppress(OSError):
                        while True:
                            os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, size)
            self.sync()

    def sync(self) -> None:
        subprocess.run(["sync", "--file-system", self.disk], check=False)

    def free(self) -> None:
        os.unlink(self.filler)
        self.sync()

    def test_a_node_outlives_a_full_disk(self) -> None:
        self.start(f"{self.disk}/a")
        self.create("--order", "total")
        self.publish("before")
        acknowledged = ["before"]
        for round_ in range(6):
            self.fill()
            if self.lab.run("pub", "t", f"full{round_}", "-W", "1s").code == 0:
                acknowledged.append(f"full{round_}")
            self.assertTrue(self.node.running(), self.node.process.returncode)
        self.assertIn(self.state(), ("full", "blocked"))
        self.free()
        self.publish("after")
        self.assertEqual([text for text in self.node.history("t") if text in (*acknowledged, "after")],
                         [*acknowledged, "after"])
        self.lab.run("doctor", self.folder).ok()
        self.assertEqual(self.node.stop(), 0)
        self.assertIn("all digests match", self.lab.run("doctor", self.folder).ok().text)

    def start_on_full_disk(self) -> None:
        self.fill()
        self.node.start(wait=False)
        self.node.need(lambda: self.node.lines() or "store.waiting" in self.node.err(), "a start or a wait")
        self.free()
        self.node.ready()

    def test_a_killed_node_restarts_on_a_full_disk(self) -> None:
        self.start(f"{self.disk}/a")
        self.create()
        self.publish("before")
        self.node.kill()
        os.truncate(f"{self.store}/events.reserve", 0)
        self.start_on_full_disk()
        self.publish("after")
        self.assertEqual(self.history(2), ["before", "after"])

    def test_a_new_node_starts_on_a_full_disk(self) -> None:
        self.node = self.lab.node("a")
        self.node.stop()
        self.node.args += ["--data-dir", f"{self.disk}/a"]
        self.start_on_full_disk()
        until(lambda: self.lab.run("topic", "create", "t", "--durability", "disk").code == 0, "a topic")
        self.publish("first")


class Xfs(Ext4):
    kind = "xfs"


class Btrfs(Ext4):
    kind = "btrfs"

    def test_no_file_of_the_store_is_mapped(self) -> None:
        self.start(f"{self.disk}/a")
        self.create()
        self.publish("one")
        self.assertEqual(self.history(1), ["one"])
        self.assertNotIn(self.store, pathlib.Path(f"/proc/{self.node.pid}/maps").read_text())
        self.assertIn("not checked", self.lab.run("doctor", self.folder).ok().text)


@unittest.skipUnless(os.path.exists("/dev/fuse"), "it needs FUSE")
class Fuse(Volume):
    def mount_exfat(self, umask: str) -> None:
        device = run("losetup", "--find", "--show", self.image("exfat"))
        self.addCleanup(run, "losetup", "--detach", device)
        self.mount("mount.exfat-fuse", "-o", f"umask={umask}", device)

    def test_keys_are_made_on_exfat(self) -> None:
        self.mount_exfat("022")
        self.assertIn("umask=077", self.lab.run("key", "new", "disk/key").ok().error)
        self.assertRegex(pathlib.Path(self.disk, "key").read_text(), "^[0-9a-f]{64}$")
        self.assertEqual(os.listdir(self.disk), ["key"])
        self.need_exit(self.lab.run("key", "show", "disk/key"), 2, "umask=077")
        self.need_exit(self.lab.run("key", "new", "disk/key"), 4, "already exists")

    def test_a_private_exfat_volume_holds_keys_and_backups(self) -> None:
        self.mount_exfat("077")
        made = self.lab.run("key", "new", "disk/key").ok()
        self.assertEqual((made.error, made.text), ("", self.lab.run("key", "show", "disk/key").text))
        self.lab.run("key", "new", "--identity", "disk/identity").ok()
        self.start(self.lab.path("a"))
        self.create()
        self.publish("one")
        self.lab.run("backup", "disk/backup").ok()
        self.lab.run("backup", "--verify", "disk/backup").ok()

    def test_a_network_file_system_is_refused(self) -> None:
        os.mkdir(self.lab.path("server"))
        self.mount("bindfs", "-o", "subtype=sshfs", self.lab.path("server"))
        start = ("node", "--listen", "127.0.0.1:0", "--data-dir")
        self.need_exit(self.lab.run(*start, "disk/a"), 2, "network file system (sshfs)")
        os.mkdir(self.lab.path("b"))
        os.symlink(self.disk, self.lab.path("b/store"))
        self.need_exit(self.lab.run(*start, "b"), 2, "network file system (sshfs)")


class ReadOnlyRoot(Volume):
    """The temporary folder and the system node's folder are read-only, and XDG_RUNTIME_DIR is not set."""

    def setUp(self) -> None:
        super().setUp()
        self.mount("mount", "-t", "tmpfs", "-o", "ro", "none")
        run("mount", "-t", "tmpfs", "none", "/dev/shm")
        self.addCleanup(run, "umount", "--lazy", "/dev/shm")
        self.env = {"XDG_RUNTIME_DIR": "", "TMPDIR": self.disk, "BOATO_NODE_SYSTEM_DIR": f"{self.disk}/boato"}

    def test_commands_and_python_find_the_node(self) -> None:
        for name, options in (("user", ()), ("system", ("--set", "node.socket_group=0"))):
            node = self.lab.node(name, *options, env=self.env)
            self.assertEqual(node.status()["id"], node.id)
            self.lab.run("-c", f"import boato; boato.connect({name!r}).close()", program=sys.executable,
                         env={**self.env, **library_variables()}).ok()

    def test_a_node_serves_without_any_writable_folder(self) -> None:
        run("mount", "-o", "remount,ro", "/dev/shm")
        node = self.lab.node("a", env=self.env)
        self.assertRegex(node.err(), "control.closed.*Read-only file system")
        self.lab.run("peers", "--join", node.address).ok()
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    if os.geteuid() != 0 or subprocess.run(["losetup", "--find"], capture_output=True, check=False).returncode != 0:
        print("file_systems.py: skipped: it needs root and loop devices")
        sys.exit(SKIPPED)
    main_with_own_mounts()
