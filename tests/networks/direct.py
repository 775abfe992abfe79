#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Networks in which at least one peer of each pair can dial the other."""
import topology


class Direct(topology.NetworkTest):
    def test_a_node_behind_a_nat_and_a_public_node(self):
        internet = self.net.segment()
        public = self.net.machine("public", internet).node()
        home = self.net.behind_nat("home", internet).node(join=[public])
        self.need_delivery(home, [public], "up")
        self.need_delivery(public, [home], "down")

    def test_a_container_with_a_mapped_port_is_a_seed(self):
        internet = self.net.segment()
        docker = self.net.nat(internet)
        container = self.net.machine("container", docker.inside)
        mapped = docker.map_port(17470, container)
        seed = container.node("--set", f"network.advertise={mapped}")
        public = self.net.machine("public", internet).node(join=[mapped])
        home = self.net.behind_nat("home", internet).node(join=[public])
        self.need_delivery(home, [seed, public], "in")
        self.need_delivery(seed, [home, public], "out")

    def test_ipv6_only(self):
        segment = self.net.segment(ipv6=True)
        machines = [self.net.machine(name, segment) for name in "abc"]
        a = machines[0].node(listen=topology.endpoint(machines[0].ip))
        b, c = (machine.node(join=[a], listen=topology.endpoint(machine.ip)) for machine in machines[1:])
        self.need_delivery(b, [a, c])


if __name__ == "__main__":
    topology.main()
