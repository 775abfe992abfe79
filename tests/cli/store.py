#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The store on a real file system: links, locks, failed writes, newer formats and export files."""
import contextlib
import os
import pathlib
import resource
import signal
import sqlite3

import store_lab
from harness import PATIENCE, main


class Store(store_lab.StoreTest):
    def started(self, folder=None):
        self.start(folder or self.lab.path("a"))
        self.create()
        self.publish("one")

    def test_symbolic_links_in_the_path(self):
        os.mkdir(self.lab.path("volume"), 0o700)
        os.symlink("volume", self.lab.path("link"))
        self.started(self.lab.path("link/a"))
        self.node.stop(signal.SIGKILL)
        os.rename(self.store, self.lab.path("moved"))
        os.symlink(self.lab.path("moved"), self.store)
        self.assertNotIn("wrong store", self.lab.run("doctor", self.folder).text)
        self.start(self.folder)
        self.assertEqual(self.history(1), ["one"])
        self.node.stop()
        self.assertIn("1 batches copied", self.lab.run("doctor", self.folder, "--rescue").text)
        self.assertEqual(os.readlink(self.store), self.lab.path("moved"))

        os.rename(self.lab.path("moved"), self.lab.path("unmounted"))
        self.node.start(wait=False)
        self.assertIn("cannot be reached", self.node.logged("store.waiting")["reason"])
        self.assertIn("missing folder", self.lab.run("doctor", self.folder).text)
        os.rename(self.lab.path("unmounted"), self.lab.path("moved"))
        self.node.ready()

    def test_a_start_waits_for_the_volume_of_its_data_folder(self) -> None:
        os.symlink(self.lab.path("volume"), self.lab.path("data"))
        node = self.lab.node("a", "--data-dir", "data", wait=False)
        node.need(lambda: "is a link to a missing folder" in node.err(), "the warning")
        os.mkdir(self.lab.path("volume"), 0o700)
        node.ready()

    def test_a_start_waits_for_a_volume_above_its_folder_or_its_key(self) -> None:
        os.symlink(self.lab.path("volume"), self.lab.path("link"))
        nodes = [self.lab.node("a", "--data-dir", "link/a", wait=False),
                 self.lab.node("b", "--set", "network.key_file=link/key", wait=False)]
        for node in nodes:
            node.need(lambda node=node: "is a link to a missing folder" in node.err(), "the warning")
        os.mkdir(self.lab.path("prepared"), 0o700)
        self.lab.run("key", "new", "prepared/key").ok()
        os.rename(self.lab.path("prepared"), self.lab.path("volume"))
        for node in nodes:
            node.ready()

    def test_a_start_waits_for_a_lock_of_another_process(self) -> None:
        self.started()
        self.node.stop()
        with contextlib.closing(sqlite3.connect(self.database, timeout=PATIENCE)) as db:
            db.execute("BEGIN IMMEDIATE")
            self.node.start(wait=False)
            self.assertIn("locked by another process", self.node.logged("store.waiting")["reason"])
        self.node.ready()
        self.assertEqual(self.history(1), ["one"])

    def test_only_a_start_that_needs_an_edit_ends_with_code_2(self) -> None:
        self.started()
        start = ("node", "--name", "b", "--listen")
        self.need_exit(self.lab.run(*start, self.node.address), 4, "in use")
        for option in ("--http", "--mqtt"):
            self.need_exit(self.lab.run(*start, "127.0.0.1:0", option, self.node.address), 4, "in use")
        self.need_exit(self.lab.run(*start, "127.0.0.1:0", "--data-dir", self.folder), 4, "in use")
        self.node.stop()
        with contextlib.closing(sqlite3.connect(self.database)) as db:
            db.executescript("UPDATE store SET format = 1000")
        self.need_exit(self.lab.run(*start, "127.0.0.1:0", "--data-dir", self.folder), 2, "newer version")

    def test_a_rescue_leaves_a_newer_store_alone(self):
        self.started()
        self.node.stop()
        with contextlib.closing(sqlite3.connect(self.database)) as db:
            db.executescript("UPDATE store SET format = 1000; ALTER TABLE events RENAME TO batches")
        before = pathlib.Path(self.database).read_bytes(), sorted(os.listdir(self.folder))
        self.need_exit(self.lab.run("doctor", self.folder, "--rescue"), 4, "format 1000", "newer version")
        self.assertEqual((pathlib.Path(self.database).read_bytes(), sorted(os.listdir(self.folder))), before)

    def test_a_busy_lock_is_retried(self):
        self.started()
        with contextlib.closing(sqlite3.connect(self.database, timeout=PATIENCE)) as db:
            db.execute("BEGIN IMMEDIATE")
            pub = self.lab.start("pub", "pub", "t", "two", "-W", "50s")
            self.assertIn("holds a lock", self.node.logged("store.blocked")["reason"])
            self.assertEqual((self.state(), self.node.http("/healthz")[0], self.node.http("/readyz")[0]),
                             ("blocked", 200, 503))
            self.assertTrue(pub.running())
        self.assertEqual(pub.wait(), 0, pub.err())
        self.node.logged("store.recovered")
        self.assertEqual((self.history(2), self.node.http("/readyz")[0]), (["one", "two"], 200))

    def test_a_failed_store_is_visible(self):
        self.started()
        self.assertEqual((self.state(), self.node.http("/healthz")[0]), ("ok", 200))
        resource.prlimit(self.node.pid, resource.RLIMIT_FSIZE, (16 << 10, 16 << 10))
        pub = self.lab.start("pub", "pub", "t", "x" * 100_000)
        self.assertIn("File too large", self.node.logged("store.sync_failed")["reason"])
        self.assertEqual(self.state(), "failed")
        for path in ("/healthz", "/readyz"):
            status, body = self.node.http(path)
            self.assertEqual(status, 503)
            self.assertIn("File too large", body)
        self.assertNotEqual(pub.stop(), 0)

    def test_an_export_replaces_only_an_export(self):
        self.started()
        folder = pathlib.Path(self.lab.path("out"))
        folder.mkdir()
        for name in ("notes", "t.boato.part"):
            (folder / name).write_text("mine")
        os.mkfifo(folder / "pipe")
        self.need_exit(self.lab.run("topic", "export", "t", "out/notes"), 2, "is not a topic export")
        self.need_exit(self.lab.run("topic", "export", "t", "out/pipe"), 2, "not a regular file")
        for _ in range(2):
            self.assertEqual(self.lab.run("topic", "export", "t", "out/t.boato").code, 0)
        self.assertEqual(sorted(os.listdir(folder)), ["notes", "pipe", "t.boato", "t.boato.part"])
        self.assertEqual({(folder / name).read_text() for name in ("notes", "t.boato.part")}, {"mine"})

    def test_an_import_distrusts_its_file(self):
        self.started()
        self.assertEqual(self.lab.run("topic", "export", "t", "t.boato").code, 0)
        good = pathlib.Path(self.lab.path("t.boato")).read_bytes()
        at = good.rindex(b"one")
        bad = pathlib.Path(self.lab.path("bad"))
        for content, size, words in ((b"", 0, "not a topic export"), (b"", 1 << 36, "not a topic export"),
                                     (good[:-33], 1 << 36, "digest does not match"), (good[:at], at, "ends too early"),
                                     (good + b"x", len(good) + 1, "digest does not match"),
                                     (good[:at] + b"two" + good[at + 3:], len(good), "invalid signature"),
                                     (good.replace(b"topic-1", b"topic-9"), len(good), "newer version")):
            bad.write_bytes(content)
            os.truncate(bad, size)
            self.need_exit(self.lab.run("topic", "import", "bad", "copy"), 2, words, "nothing was published")
        self.assertNotIn("copy", self.lab.run("topic", "ls").text)


if __name__ == "__main__":
    main()
