# SPDX-License-Identifier: Apache-2.0
"""Where the machines of a walk are: in network namespaces that can be partitioned, or else on loopback."""
from harness.network import Network, endpoint, lacks_namespaces


class Loopback:
    can_partition = False

    def __init__(self, test_lab, names):
        self.addresses = {name: test_lab.address() for name in names}
        test_lab.use_network_key()

    def address(self, name):
        return self.addresses[name]

    def enter(self, name):
        return []


class Namespaces:
    """One segment with a namespace for each machine. Guests run on the machine of their entry node."""
    can_partition = True

    def __init__(self, test_lab, names):
        self.network = Network(test_lab)
        segment = self.network.segment()
        self.machines = {name: self.network.machine(name, segment) for name in names}

    def address(self, name):
        return endpoint(self.machines[name].ip)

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


def choose():
    why = lacks_namespaces()
    if why:
        print(f"the walk runs without partitions: {why}")
    return Loopback if why else Namespaces
