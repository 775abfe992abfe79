# SPDX-License-Identifier: Apache-2.0
"""Nodes whose program can change between two starts."""
import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "cli"))
import lab  # noqa: E402
import loopback  # noqa: E402

FIXTURE = os.path.join(HERE, "release-0.1.0.tar.xz")


class Host:
    """A node and the commands that talk to it. Both use `program`, and the lab's file network.key."""

    def __init__(self, place, name, program, index, join=None, folder=True, clock=0):
        self.lab, self.name, self.program, self.address = place, name, program, loopback.address(index)
        self.args = (["--data-dir", name] if folder else []) + (["--join", join.address] if join else [])
        self.env = {"BOATO_NODE_NAME": name, "BOATO_NETWORK_KEY_FILE": "network.key"}
        self.clock = loopback.clock(clock)
        self.node = self.id = None

    def spawn(self, *args):
        return lab.Process(self.lab, f"{self.name}-{len(self.lab.processes)}", [self.program, *args],
                           env={**self.env, **self.clock})

    def launch(self):
        self.node = self.spawn("node", "--listen", self.address, "--json", *self.args)

    def ready(self):
        self.node.need(self.node.lines, "its ready line")
        self.id = self.node.objects()[0]["id"]

    def start(self):
        self.launch()
        self.ready()
        return self

    def attempt(self, *args, stdin=b""):
        return lab.Result(subprocess.run([self.program, *args, "--json"], input=stdin, capture_output=True,
                                         env=self.lab.env(self.env), cwd=self.lab.folder, timeout=2 * lab.PATIENCE))

    def run(self, *args, stdin=b""):
        """Returns the objects that a command printed. The command must succeed."""
        result = self.attempt(*args, stdin=stdin)
        if result.code != 0:
            raise AssertionError(f"{self.name}: {args} ended with {result.code}\n{result.text}{result.error}")
        return result.objects()

    def pub(self, topic, payload, *args):
        return self.run("pub", topic, payload, "-W", f"{lab.PATIENCE}s", *args)[0]

    def sub(self, topic):
        subscriber = self.spawn("sub", topic, "--json")
        subscriber.need(lambda: any(s["state"] == "ready" for s in subscriber.objects("status")), "ready")
        return subscriber

    def read(self, topic, *args):
        """Returns stored events, and expects no gap among them."""
        items = self.run("sub", topic, *args, "--exit-at-end", "-W", f"{lab.PATIENCE}s")
        if any(item["t"] == "gap" for item in items):
            raise AssertionError(f"{self.name}: {topic} has a gap: {items}")
        return [item for item in items if item["t"] == "event"]

    def history(self, topic):
        return self.read(topic, "--from", "beginning")

    def topic(self, name):
        return next((item for item in self.run("topic", "ls") if item["topic"] == name), {})

    def await_peers(self, count):
        lab.until(lambda: len(self.run("peers")) >= count, f"{self.name} has {count} links")

    def await_replicas(self, name, count=3):
        lab.until(lambda: self.topic(name).get("reachable") == count, f"{self.name} reaches the replicas of {name}")


def payloads(events):
    return [event["payload"] for event in events]
