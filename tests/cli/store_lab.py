# SPDX-License-Identifier: Apache-2.0
"""A node with one disk topic, and what it reports about its store."""
import os

from harness import LabTest


class StoreTest(LabTest):
    def start(self, folder):
        self.folder, self.store = folder, os.path.join(folder, "store")
        self.database = os.path.join(self.store, "events.db")
        self.node = self.lab.node("a", "--data-dir", folder, "--http", "127.0.0.1:0", "--set", "log.format=json")
        self.node.logged("node.ready")

    def create(self, *more, topic="t"):
        self.lab.run("topic", "create", topic, "--durability", "disk", "--replicas", "1", *more).ok()

    def publish(self, text, topic="t"):
        published = self.lab.run("pub", topic, text, "-W", "50s")
        self.assertEqual(published.code, 0, published.error + self.node.err())

    def history(self, count):
        return self.lab.run("sub", "t", "--from", "beginning", "-C", str(count), "-W", "50s").text.split()

    def state(self):
        return self.node.status()["store"]
