#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The addresses that nodes advertise, names that move, discovery, and `boato doctor net`."""
import ipaddress
import socket
import sys

from delivery import NetworkTest, main
from harness import Process, until
from harness.network import PORT, endpoint

DISCOVER = ("--set", "network.discover=true")


def link(node, other):
    return next((peer for peer in node.peers() if peer["id"] == other.id), None)


def add_bridges(machine, name):
    for i in range(3):
        machine.sh(f"ip link add {name}{i} type veth peer name in{i}; ip addr add 172.{17 + i}.0.1/16 dev {name}{i};"
                   f"ip link set {name}{i} up; ip link set in{i} up")


class Addresses(NetworkTest):
    def setUp(self):
        super().setUp()
        self.lan = self.net.segment()

    def test_a_node_waits_for_a_listen_address_that_appears_late(self):
        machine = self.net.machine("a", self.lan)
        late, stopped = (self.lab.node(name, listen=endpoint("10.99.0.1", port), enter=machine.enter, wait=False)
                         for name, port in (("a", PORT), ("b", PORT + 1)))
        for node in (late, stopped):
            node.need(lambda: "10.99.0.1 is not an address of this machine" in node.err(), "the warning")
        self.assertEqual(stopped.stop(), 0)
        machine.sh("ip addr add 10.99.0.1/24 dev eth0")
        self.assertEqual(late.ready()["listen"], endpoint("10.99.0.1"))

    def need_advertised(self, node, *addresses):
        until(lambda: node.status()["advertised"][:len(addresses)] == list(addresses), f"{addresses} are advertised")

    def need_link(self, node, other):
        return until(lambda: link(node, other), f"{node.name} is linked to {other.name}")

    def give_files(self, machine, **files):
        """Programs on `machine` see these texts as files in /etc. Returns the paths by name."""
        paths = {name: self.lab.path(f"{machine.name}-{name}") for name in files}
        mounts = ""
        for name, text in files.items():
            with open(paths[name], "w") as file:
                file.write(text)
            mounts += f"mount --bind {paths[name]} /etc/{name.replace('_', '.')} && "
        machine.enter = [*machine.enter, "unshare", "--mount", "sh", "-c", mounts + 'exec "$@"', "sh"]
        return paths

    def test_an_ipv6_wildcard_advertises_ipv4_on_an_ipv4_host(self):
        seed = self.net.machine("seed", self.lan).node(listen=endpoint("::"))
        a, b = (self.net.machine(name, self.lan).node(join=[seed], listen=endpoint("::")) for name in "ab")
        self.assertEqual(self.need_link(a, b)["addresses"], [endpoint(b.machine.ip)])

    def test_both_wildcards_share_a_port(self):
        machine = self.net.machine("seed", self.lan, self.net.segment(ipv6=True))
        seed = machine.node("--listen", endpoint("::"))
        advertised = [ipaddress.ip_address(text.rsplit(":", 1)[0].strip("[]")) for text in seed.status()["advertised"]]
        self.assertCountEqual(advertised, map(ipaddress.ip_address, machine.ips))
        for name, segment in zip("ab", machine.segments):
            self.need_link(self.net.machine(name, segment).node(join=[seed]), seed)

    def test_bridges_do_not_hide_the_real_address(self):
        machines = [self.net.machine(name) for name in ("seed", "a", "b")]
        for machine, bridge in zip(machines, ("unknown", "unknown", "docker")):
            add_bridges(machine, bridge)
            machine.plug(self.lan)
        seed = machines[0].node()
        a, b = (machine.node(join=[seed]) for machine in machines[1:])
        self.assertEqual(b.status()["advertised"], [endpoint(b.machine.ip)])
        for node in (seed, a):
            until(lambda: self.need_link(b, node)["addresses"][0] == endpoint(node.machine.ip), "the real address")

    def test_a_loopback_address_stays_on_its_host(self):
        seed = self.net.machine("seed", self.lan).node()
        hidden = self.net.machine("hidden", self.lan).node(join=[seed], listen=endpoint("127.0.0.1"))
        self.assertEqual(self.need_link(seed, hidden)["addresses"], [])

    def test_a_new_address_is_advertised(self):
        seed = self.net.machine("seed", self.lan).node()
        moving = self.net.machine("moving", self.lan).node(join=[seed])
        address = endpoint(moving.machine.renumber())
        until(lambda: (link(seed, moving) or {}).get("addresses") == [address], "the seed has the new address")

    def test_doctor_tells_who_can_dial_a_mapped_and_a_hidden_node(self):
        nat = self.net.nat(self.lan)
        inside = self.net.machine("mapped", nat.inside)
        outside = nat.map_port(8000, inside)
        mapped = inside.node()
        public = self.net.machine("public", self.lan).node(join=[outside])
        until(lambda: outside in mapped.status()["advertised"], "the mapped address is advertised")
        report = self.done(mapped.run("doctor", "net", "--json")).objects()[0]
        verdicts = {entry["address"]: (entry["reached_by"], entry["failed_for"]) for entry in report["advertised"]}
        self.assertEqual(verdicts, {outside: ([public.id], []), endpoint(inside.ip): ([], [public.id])})
        self.assertEqual(mapped.status()["counters"]["boato_handshakes_refused_total"], 0)

        router = self.net.nat(self.lan)
        hidden = self.net.machine("hidden", router.inside).node(join=[public])
        self.need_advertised(hidden, endpoint(hidden.machine.ip), endpoint(router.ip))
        self.assertIn("no tested peer can dial this node", self.done(hidden.run("doctor", "net")).text)

    def test_a_member_without_any_path_is_reported(self):
        other = self.net.segment()
        middle = self.net.machine("middle", self.lan, other).node("--set", "network.relay=false")
        a, b = (self.net.machine(name, lan).node(join=[middle]) for name, lan in zip("ab", (self.lan, other)))
        for node in (middle, a, b):
            node.sub("news")
        problem = until(lambda: a.status()["problems"], "a reports a problem")[0]
        self.assertEqual((problem["kind"], problem["peer"]), ("unreachable", b.id))
        self.assertEqual(a.run("doctor", "net").code, 7)

    def test_names_are_resolved_again(self):
        old, new, machine = (self.net.machine(name, self.lan) for name in ("old", "new", "member"))
        hosts = self.give_files(machine, hosts=f"{old.ip} seed.test\n10.1.0.77 me.test\n",
                                nsswitch_conf="hosts: files\n")["hosts"]
        seed = old.node()
        member = machine.node("--set", f"network.advertise=me.test:{PORT}", join=[f"seed.test:{PORT}"])
        self.need_advertised(member, endpoint("10.1.0.77"))
        seed.stop()
        with open(hosts, "w") as file:
            file.write(f"{new.ip} seed.test\n10.1.0.78 me.test\n")
        self.need_link(member, new.node())
        self.need_advertised(member, endpoint("10.1.0.78"))

    def test_a_silent_name_server_does_not_delay_the_stop(self):
        machine = self.net.machine("a", self.lan)
        server = Process(self.lab, "dns", [*machine.enter, sys.executable, "-uc", (
            f"import socket; s = socket.socket(type={int(socket.SOCK_DGRAM)}); s.bind(('127.0.0.1', 53)); print('up')\n"
            "while s.recv(512): print('query')")])
        server.need(server.lines, "the mock name server")
        self.give_files(machine, resolv_conf="nameserver 127.0.0.1\noptions timeout:30 attempts:5\n",
                        nsswitch_conf="hosts: dns\n")
        node = self.lab.node("a", join=f"seed.test:{PORT}", wait=False, enter=machine.enter)
        server.need(lambda: "query" in server.lines(), "a query")
        self.assertEqual(node.stop(within=60), 0)  # the lookup takes 150 s

    def test_discovery_finds_only_its_own_network(self):
        for segment, prefix in ((self.lan, "v4"), (self.net.segment(ipv6=True), "v6")):
            def start(name, *args):
                return self.net.machine(prefix + name, segment).node(*args)
            self.done(self.lab.run("key", "new", prefix + ".key"))
            strangers = [start("off"), start("name", *DISCOVER, "--set", "network.name=other"),
                         start("key", *DISCOVER, "--set", f"network.key_file={prefix}.key")]
            a, b = start("a", *DISCOVER), start("b", *DISCOVER)
            self.need_link(a, b)
            self.assertEqual(len(a.peers()), 1)
            for node in strangers:
                self.assertEqual(node.peers(), [])
                self.assertEqual(node.status()["counters"]["boato_core_total{counter=dials}"], 0)

    def test_discovery_hears_on_more_than_20_interfaces(self) -> None:
        machine = self.net.machine("a", self.net.segment())
        add = "for i in $(seq 25); do ip link add d$i type veth peer name e$i; ip addr add 10.200.$i.1/24 dev d$i;" \
              "ip link set d$i up; ip link set e$i up; done"
        machine.sh(add)
        machine.nft("table inet mute { chain out { type filter hook output priority 0; udp dport 7470 drop; }; }")
        a = machine.node(*DISCOVER)
        machine.sh("for i in $(seq 25); do ip link del d$i; done;" + add)
        machine.plug(self.lan)
        self.need_link(a, self.net.machine("b", self.lan).node(*DISCOVER))
        until(lambda: machine.sh("ip -4 maddr").count("239.255.74.70") == 27, "a listens on all interfaces")

    def test_a_seed_may_have_a_link_local_address(self) -> None:
        seed, member = self.net.machine("seed", self.lan), self.net.machine("member", self.net.segment(), self.lan)
        seed.sh("ip addr add fe80::7/64 dev eth0 nodad")
        member.sh("ip addr add fe80::8/64 dev eth1 nodad")
        first = seed.node(listen=endpoint("::"))
        second = member.node(join=[endpoint("fe80::7%eth1")], listen=endpoint("::"))
        self.need_link(first, second)
        for address, cause in (("fe80::7", "needs a zone"), ("fe80::7%eth9", "eth9")):
            refused = self.lab.run("peers", "--join", endpoint(address), enter=member.enter)
            self.need_exit(refused, 3, cause)
        self.need_exit(self.lab.run("node", "--join", endpoint("10.1.0.1%eth0")), 2, "zone")
        self.assertNotIn("fe80", str([node.status()["advertised"] for node in (first, second)]))


if __name__ == "__main__":
    main()
