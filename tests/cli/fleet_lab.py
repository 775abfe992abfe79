# SPDX-License-Identifier: Apache-2.0
"""What the tests of the node register share."""
from harness import PATIENCE, LabTest, as_lines, until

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
