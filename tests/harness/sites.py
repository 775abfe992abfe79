# SPDX-License-Identifier: Apache-2.0
"""Two sites in network namespaces, with a long link between them."""
import os
import subprocess
import sys

from .network import Namespace, endpoint

HOSTS_MAX = 20


class TwoSites:
    def __init__(self, lab, round_trip=0.04, mtu=60000):
        self.lab, self.seed, self.counts = lab, None, [0, 0]
        lab.use_network_key()
        self.spaces = [Namespace(lab.resources) for _ in range(2)]
        self.link = lab.resources.enter_context(subprocess.Popen(
            [*Namespace(lab.resources).enter, sys.executable, os.path.join(os.path.dirname(__file__), "long_link.py"),
             *(str(space.holder.pid) for space in self.spaces), str(round_trip / 2)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.carried()
        for site, space in enumerate(self.spaces):
            space.sh(f"ip link set lo up; ip link set wan mtu {mtu} txqueuelen 5000 up; "
                     + "".join(f"ip addr add 10.{site}.0.{host + 1}/24 dev wan; " for host in range(HOSTS_MAX))
                     + f"ip route add 10.{1 - site}.0.0/24 dev wan")

    def carried(self):
        """The bytes of all IP packets that have crossed the link, in both directions."""
        return self.command("")

    def command(self, line):
        self.link.stdin.write(f"{line}\n".encode())
        self.link.stdin.flush()
        return int(self.link.stdout.readline())

    def node(self, site, *args, **how):
        """Starts a node at site 0 or 1. All connections of a site have one source address."""
        self.counts[site] += 1
        node = self.lab.node(f"s{site}n{self.counts[site]}", "--set", f"node.site=s{site}",
                             "--set", "limits.address_handshakes_per_s=200",
                             "--set", "limits.strangers_per_address_max=64", *args, join=self.seed,
                             listen=endpoint(f"10.{site}.0.{self.counts[site]}"), enter=self.spaces[site].enter, **how)
        self.seed = self.seed or node
        return node
