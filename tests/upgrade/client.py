# SPDX-License-Identifier: Apache-2.0
"""The commands of the upgrade tests. They use only options that release 0.1.0 has too."""
import contextlib
import json
import os
import sqlite3
import tarfile
import time

from harness import PATIENCE, LabTest, Node, until


def fixture(release):
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), f"release-{release}.tar.xz")


class FixtureTest(LabTest):
    """Its lab has the files of the fixture of `release`. With `clock`, a node runs a minute after they were made."""

    def setUp(self):
        super().setUp()
        with tarfile.open(fixture(self.release)) as archive:
            archive.extractall(self.lab.folder)
        with open(self.lab.path("expected.json")) as file:
            self.expected = json.load(file)
        self.clock = self.expected["made"] + 60 - int(time.time())
        self.lab.use_network_key()


class Host(Node):
    """A node whose client commands return their JSON objects."""

    def call(self, *args, **how):
        """Returns the objects that a command printed. The command must succeed."""
        return self.run(*args, "--json", within=2 * PATIENCE, **how).ok().objects()

    def pub(self, topic, payload, *args):
        return self.call("pub", topic, payload, "-W", f"{PATIENCE}s", *args)[0]

    def read(self, topic, *args):
        """Returns stored events, and expects no gap among them."""
        items = self.call("sub", topic, *args, "--exit-at-end", "-W", f"{PATIENCE}s")
        if any(item["t"] == "gap" for item in items):
            raise AssertionError(f"{self.name}: {topic} has a gap: {items}")
        return [item for item in items if item["t"] == "event"]

    def history(self, topic):
        return self.read(topic, "--from", "beginning")

    def topic(self, name):
        return next((item for item in self.call("topic", "ls") if item["topic"] == name), {})

    def await_peers(self, count):
        until(lambda: len(self.call("peers")) >= count, f"{self.name} has {count} links")

    def await_replicas(self, name, count=3):
        until(lambda: self.topic(name).get("reachable") == count, f"{self.name} reaches the replicas of {name}")


def store_state(lab, name):
    """Returns the format of a node's store, and the number of its listed streams."""
    with contextlib.closing(sqlite3.connect(f"file:{lab.path(name)}/store/events.db?mode=ro", uri=True)) as store:
        (version,), = store.execute("SELECT format FROM store")
        return version, store.execute("SELECT count(*) FROM ended").fetchone()[0] if version >= 4 else 0


def payloads(events):
    return [event["payload"] for event in events]
