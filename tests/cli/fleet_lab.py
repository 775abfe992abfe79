# SPDX-License-Identifier: Apache-2.0
"""What the tests of the node register share."""
import os
import shutil
import signal

from harness import PATIENCE, LabTest, as_lines, kill_all, until

ORDERED = ("--order", "total", "--durability", "disk")
NO_QUORUM = 3  # the exit code
WAIT = ("-W", f"{PATIENCE // 3}s")


def register(node):
    return {item["name"]: item for item in node.run("nodes", "--json").ok().objects()}


def replicas(node, topic):
    return sorted(node.info(topic)["replica_names"])


def await_admission(nodes):
    """Waits until each node knows that all are up and admitted."""
    def admitted(node):
        return {name for name, item in register(node).items() if item["state"] == "up" and not item["joining"]}
    for node in nodes:
        until(lambda: admitted(node) >= {other.name for other in nodes}, f"{node.name} knows the other nodes")


class FleetTest(LabTest):
    def send(self, node, topic, texts):
        """Returns the receipts."""
        return node.run("pub", topic, "--lines", "--json", *WAIT, stdin=as_lines(texts)).ok().objects()

    def await_replicas(self, node, topic, names):
        until(lambda: replicas(node, topic) == sorted(names), f"{topic} is on {names}")

    def fork_ledger(self, a, b, c, bystanders=()):
        """Creates the topic "ledger" and forks it. "lost-1" at a and "second" at b and c both get number 2.

        The bystanders are killed together with a and b. They stay down, and so does a.
        """
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.send(a, "ledger", ["first"])
        until(lambda: c.history("ledger"), "c has the event")
        c.stop()
        # A snapshot of a running node has the run that the others know, so it looks like a folder after a crash.
        b.send(signal.SIGSTOP)
        os.waitid(os.P_PID, b.pid, os.WSTOPPED | os.WNOWAIT)
        shutil.copytree(self.lab.path("b"), self.lab.path("backup"), ignore=shutil.ignore_patterns("*.reserve"))
        b.send(signal.SIGCONT)
        # The sync of the second event also stores the commit of the first one.
        self.send(a, "ledger", ["lost-1"])
        self.send(a, "ledger", ["lost-2"])
        until(lambda: len(a.history("ledger")) == 3, "a has the numbers")
        kill_all([a, b, *bystanders])
        shutil.rmtree(self.lab.path("b"))
        shutil.move(self.lab.path("backup"), self.lab.path("b"))
        b.join = c
        c.start(wait=False)
        b.start()
        self.send(b, "ledger", ["second"])
