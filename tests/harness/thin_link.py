# SPDX-License-Identifier: Apache-2.0
"""A device and three storage nodes in two sites, with a thin link between them."""
import re

from .network import Network, endpoint
from .node import await_links


class ThinLink:
    def __init__(self, lab):
        network = Network(lab)
        self.lan = network.segment()
        self.centre, self.field = (network.machine(name, self.lan) for name in ("centre", "field"))
        self.servers = []
        for index in range(3):
            self.servers.append(lab.node(f"s{index}", "--set", "node.site=centre", disk=True, join=self.servers[:1],
                                         listen=endpoint(self.centre.ip, 7001 + index), enter=self.centre.enter))
        self.device = self.field.node("--set", "node.site=field", "--set", "node.storage=false",
                                      join=[self.servers[0].address])
        self.nodes = [*self.servers, self.device]
        await_links(self.nodes)

    def narrow(self, kbit_per_s):
        for machine in (self.centre, self.field):
            self.lan.sh(f"tc qdisc replace dev p{machine.holder.pid}e0 root "
                        f"tbf rate {kbit_per_s}kbit burst 4000 latency 500ms")

    @staticmethod
    def received_by(machine):
        """The bytes of all packets that have reached the machine."""
        with open(f"/proc/{machine.holder.pid}/net/dev", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.split()[0] == "eth0:")

    def lost_links(self):
        return len(re.findall(r"link\.down.*(?:dead|timeout|slow|cut)", self.device.err()))
