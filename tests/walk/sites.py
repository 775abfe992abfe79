# SPDX-License-Identifier: Apache-2.0
"""Where the machines of a walk are: in network namespaces that can be partitioned, or else on loopback."""
import os
import sys

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
sys.path[:0] = [os.path.join(TESTS, "cli"), os.path.join(TESTS, "networks")]
import loopback  # noqa: E402
import topology  # noqa: E402


class Loopback:
    can_partition = False

    def __init__(self, test_lab, names):
        self.names = list(names)
        test_lab.run("key", "new", "network.key")

    def address(self, name):
        return loopback.address(self.names.index(name))

    def enter(self, name):
        return []

    def close(self):
        pass


class Namespaces:
    """One segment with a namespace for each machine. Guests run on the machine of their entry node."""
    can_partition = True

    def __init__(self, test_lab, names):
        self.network = topology.Network(test_lab)
        segment = self.network.segment()
        self.machines = {name: self.network.machine(name, segment) for name in names}

    def address(self, name):
        return topology.endpoint(self.machines[name].ip)

    def enter(self, name):
        return self.machines[name].enter

    def cut(self, side, resets):
        """Separates these machines from the others. With `resets`, connections fail instead of going silent."""
        others = ", ".join(machine.ip for name, machine in self.machines.items() if name not in side)
        verdict = "meta l4proto tcp reject with tcp reset" if resets else "drop"
        for name in side:
            self.machines[name].nft(f"""table ip cut {{
                chain in {{ type filter hook input priority 0; ip saddr {{ {others} }} {verdict}; }}
                chain out {{ type filter hook output priority 0;
                             ip daddr {{ {others} }} tcp flags & rst == 0 {verdict}; }}
            }}""")

    def mend(self, side):
        for name in side:
            self.machines[name].nft("delete table ip cut")

    def close(self):
        self.network.close()


def choose():
    why = topology.lacks_namespaces()
    if why:
        print(f"the walk runs without partitions: {why}")
    return Loopback if why else Namespaces
