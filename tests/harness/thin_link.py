# SPDX-License-Identifier: Apache-2.0
"""A device and three storage nodes in two sites, with a thin link between them."""
import re

from .node import await_links
from .sites import TwoSites


class ThinLink(TwoSites):
    def __init__(self, lab, round_trip=0.05):
        super().__init__(lab, round_trip, mtu=1500)

    def start_nodes(self, relayed=False):
        """If the device is `relayed`, only the first server has a direct link to it."""
        if relayed:
            self.spaces[0].nft("""table ip wall {
                chain in { type filter hook input priority 0; iifname "wan" ip daddr != 10.0.0.1 drop; }
                chain out { type filter hook output priority 0; oifname "wan" tcp flags == syn drop; }
            }""")
        self.servers = [self.node(0, disk=True) for _ in range(3)]
        self.device = self.node(1, "--set", "node.storage=false")
        self.nodes = [*self.servers, self.device]
        await_links(self.nodes)
        return self

    def narrow(self, kbit_per_s, loss=0, per_connection=False):
        """On a shared link, one connection can keep the queue full, so that another gets nothing."""
        self.command(f"{kbit_per_s * 125} {loss} {int(per_connection)}")

    def received_at(self, node):
        """The bytes of all IP packets that have reached the site of a process."""
        with open(f"/proc/{node.pid}/net/dev", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.split()[0] == "wan:")

    def lost_links(self):
        return len(re.findall(r"link\.down.*(?:dead|timeout|slow|cut)", self.device.err()))
