# SPDX-License-Identifier: Apache-2.0
"""The commands of the upgrade tests. They use only options that release 0.1.0 has too."""
import os

from harness import PATIENCE, Node, until


def fixture(release):
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), f"release-{release}.tar.xz")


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


def payloads(events):
    return [event["payload"] for event in events]
