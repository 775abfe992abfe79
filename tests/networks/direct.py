#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Networks in which at least one peer of each pair can dial the other."""
from delivery import NetworkTest, main
from harness import until


class Direct(NetworkTest):
    def need_direct_link(self, node, other):
        until(lambda: any(link["id"] == other.id and not link["relayed"] for link in node.peers()),
              f"{node.name} has a direct link to {other.name}")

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
        a = self.net.machine("a", segment).node()
        b, c = (self.net.machine(name, segment).node(join=[a]) for name in "bc")
        self.need_direct_link(b, c)
        self.need_delivery(b, [a, c])

    def test_a_subscriber_loses_nothing_when_its_address_changes(self):
        segment = self.net.segment()
        seed = self.net.machine("seed", segment).node()
        moving = self.net.machine("moving", segment).node(join=[seed])
        sub = moving.sub("news")
        self.done(seed.run("pub", "news", "before", "--wait-subs", "1"))
        self.need_payloads(sub, ["before"])
        moving.machine.renumber()
        self.done(seed.run("pub", "news", "after", "-W", "40s"))
        self.need_payloads(sub, ["before", "after"])

    def test_two_nodes_without_a_seed_find_each_other(self):
        segment = self.net.segment()
        a, b = (self.net.machine(name, segment).node("--set", "network.discover=true") for name in "ab")
        self.need_direct_link(a, b)
        self.need_delivery(a, [b])


if __name__ == "__main__":
    main()
