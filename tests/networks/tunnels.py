#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Links through a TCP proxy, and on a path that drops full-sized packets."""
from delivery import NetworkTest, main
from harness import as_lines, create_topic, until
from harness.control import Control
from harness.devices import DISK, Field, ip_bytes
from harness.forwarder import start_forwarder
from harness.network import PORT, endpoint
from harness.web import certificate

LINES = [f"{number:<10000}" for number in range(15)]


def drop_large_packets(machine):
    machine.nft("""table ip hole {
                     chain in { type filter hook input priority 0; iifname "eth0" meta length > 1200 drop; }
                   }""")


class Tunnels(NetworkTest):
    def leaf_behind_a_proxy(self, proxy_at_leaf):
        """The leaf reaches only the first server. The proxy's buffer lies before the thin link in one direction."""
        field = Field(self.lab)
        server, machine = field.servers[0], field.machine("leaf")
        ip = server.machine.ip
        machine.nft(f"""table ip wall {{
            chain out {{ type filter hook output priority -1; oifname "eth0" ip daddr != {ip} drop; }}
            chain in {{ type filter hook input priority -1; iifname "eth0" tcp flags == syn drop; }}
        }}""")
        if proxy_at_leaf:
            seed = start_forwarder(machine, "127.0.0.1", endpoint(server.machine.ip))
        else:
            seed = start_forwarder(server.machine, server.machine.ip, endpoint("127.0.0.1"))
            server.machine.nft(f"""table ip wall {{
                chain in {{ type filter hook input priority 0; ip saddr {machine.ip} tcp dport {PORT} drop; }}
            }}""")
        return field, server, machine.node("--leaf", join=[seed], disk=True)

    def cross_once_and_let_an_alarm_pass(self, field, leaf, publisher, subscriber):
        subs = {}
        for topic in ("bulk", "alarm"):
            create_topic(field.servers, topic, *DISK)
            subs[topic] = subscriber.sub(topic)
            publisher.run("pub", topic, "first").ok()
            self.need_payloads(subs[topic], ["first"])

        def carried():
            return leaf.machine.sent_bytes() if publisher is leaf else ip_bytes(leaf.machine)[0]

        field.throttle(leaf.machine, 256)
        before = carried()
        publisher.run("pub", "bulk", "--lines", "-W", "60s", stdin=as_lines(LINES)).ok()
        self.need_payloads(subs["bulk"], ["first", *LINES])
        publisher.run("pub", "bulk", "last").ok()  # It follows any repeated copy.
        self.need_payloads(subs["bulk"], ["first", *LINES, "last"])
        self.assertLess(carried() - before, 1.2 * sum(map(len, LINES)))

        control, before = Control(self.lab, publisher.name), carried()
        control.request(topic="bulk", payload="x" * 1_000_000)
        until(lambda: carried() > before + 50_000, "the start of the transfer")
        control.request(topic="alarm", payload="fire")
        self.need_payloads(subs["alarm"], ["first", "fire"])
        self.assertLess(carried() - before, 300_000)
        field.throttle(leaf.machine, 100_000)

    def test_a_leaf_uploads_through_a_proxy(self):
        field, server, leaf = self.leaf_behind_a_proxy(proxy_at_leaf=True)
        self.cross_once_and_let_an_alarm_pass(field, leaf, leaf, server)

    def test_a_leaf_receives_through_a_proxy(self):
        field, server, leaf = self.leaf_behind_a_proxy(proxy_at_leaf=False)
        self.cross_once_and_let_an_alarm_pass(field, leaf, server, leaf)


class BlackHoles(NetworkTest):
    def server_and_leaf(self, through_proxy=False):
        lan = self.net.segment()
        home, device = self.net.machine("server", lan), self.net.machine("leaf", lan)
        for machine in (home, device):
            machine.sh("ip link set eth0 gso_max_segs 1")
        server = home.node(disk=True)
        seed = start_forwarder(device, "127.0.0.1", endpoint(home.ip)) if through_proxy else server
        leaf = device.node("--leaf", join=[seed], disk=True)
        leaf.need(lambda: leaf.status().get("parent"), "a parent")
        return server, leaf

    def need_finding(self, node, *words):
        result = node.run("doctor", "net")
        self.assertEqual(result.code, 7, result.text)
        for word in ("path MTU black hole", "clamp the TCP MSS", *words):
            self.assertIn(word, result.text)

    def test_doctor_names_a_loss_towards_the_parent_behind_a_proxy(self):
        server, leaf = self.server_and_leaf(through_proxy=True)
        self.assertIn("they cross 1 link in both directions", leaf.run("doctor", "net").ok().text)
        drop_large_packets(server.machine)
        self.need_finding(leaf, "large frames to server")

    def test_doctor_names_a_loss_from_the_parent(self):
        _, leaf = self.server_and_leaf()
        drop_large_packets(leaf.machine)
        self.need_finding(leaf, "large frames from server")

    def test_a_stalled_tls_handshake_is_repeated_with_small_packets(self):
        lan = self.net.segment()
        home, device = self.net.machine("server", lan), self.net.machine("leaf", lan)
        home.sh("ip link set eth0 gso_max_segs 1")
        drop_large_packets(device)
        chain, key = certificate(self.lab, "server", home.ip, *(f"host{n}.boato.test" for n in range(100)))
        home.node("--set", f"network.tls_cert_file={chain}", "--set", f"network.tls_key_file={key}",
                  listen="wss://0.0.0.0:443")
        leaf = device.node("--leaf", "--set", f"network.tls_ca_file={chain}", "--set", "limits.handshake_within=2s",
                           join=[f"wss://{home.ip}"])
        leaf.need(lambda: leaf.status().get("parent"), "a parent")

    def test_a_stalled_link_recovers_with_small_packets(self):
        server, leaf = self.server_and_leaf()
        create_topic([server, leaf], "readings", *DISK, "--replicas", "1")
        subs = [node.sub("readings") for node in (server, leaf)]
        for node in (server, leaf):
            drop_large_packets(node.machine)
        sent = ["u" * 3000, "d" * 3000]
        for node, text in zip((leaf, server), sent):
            node.run("pub", "readings", text, "-W", "80s").ok()
        for sub in subs:
            self.need_payloads(sub, sent)
        self.need_finding(leaf, "now uses small packets")


if __name__ == "__main__":
    main()
