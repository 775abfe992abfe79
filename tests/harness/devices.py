# SPDX-License-Identifier: Apache-2.0
"""Three storage nodes, and devices that each have a machine of their own."""
import json

from .network import Network
from .node import await_links

DISK = ("--durability", "disk")


class Field:
    def __init__(self, lab, *args, servers=("s1", "s2", "s3")):
        """All nodes get the `args`."""
        self.lab, self.net, self.args = lab, Network(lab), args
        self.segment = self.net.segment()
        self.servers = []
        for name in servers:
            self.servers.append(self.machine(name).node(*args, join=self.servers[:1], disk=True))
        await_links(self.servers)

    def machine(self, name):
        return count_ip_bytes(self.net.machine(name, self.segment))

    def leaf(self, machine, *args):
        return machine.node("--leaf", *self.args, *args, join=self.servers, disk=True)

    def parent_of(self, leaf):
        name = leaf.need(lambda: leaf.status().get("parent"), "a parent")["name"]
        return next(server for server in self.servers if server.name == name)

    def throttle(self, machine, kbit_per_s):
        limit = f"root tbf rate {kbit_per_s}kbit burst 4kb latency 300ms"
        machine.sh(f"tc qdisc replace dev eth0 {limit}")
        self.segment.sh(f"tc qdisc replace dev p{machine.holder.pid}e0 {limit}")


def count_ip_bytes(machine):
    machine.sh("ip link set eth0 gso_max_segs 1")
    machine.nft("""table ip count {
                     chain in { type filter hook input priority 0; iifname "eth0" counter; }
                     chain out { type filter hook output priority 0; oifname "eth0" counter; }
                   }""")
    return machine


def ip_bytes(machine):
    """What a machine has received and sent since count_ip_bytes()."""
    items = json.loads(machine.sh("nft -j list table ip count"))["nftables"]
    return [item["rule"]["expr"][-1]["counter"]["bytes"] for item in items if "rule" in item]


def waiting_events(node):
    return {item["topic"]: item["events"] for item in node.status()["outbox"] if item["events"]}
