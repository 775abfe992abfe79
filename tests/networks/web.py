#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A leaf that can reach only port 443 of nginx, directly or through Squid."""
import os
import time

from delivery import NetworkTest, main
from harness import as_lines, create_topic
from harness.devices import DISK, Field, ip_bytes, waiting_events
from harness.web import Nginx, Squid, certificate
from leaves import CONTRACTS


class Site:
    """Three servers, nginx in front of them, and a device whose firewall lets it reach only one port."""

    def __init__(self, lab, uses_squid, idle_timeout="60s", role=("--leaf",)):
        self.field = field = Field(lab, "--set", "node.site=centre", "--listen", "ws://0.0.0.0:8080/boato")
        self.servers, front, self.machine = field.servers, field.machine("front"), field.machine("device")
        authority = certificate(lab, "authority")
        self.proxy = Nginx(lab, f"{front.ip}:443", [f"{server.machine.ip}:8080" for server in self.servers],
                           certificate(lab, "front", front.ip, "boato.test", authority=authority), front.enter,
                           idle_timeout)
        url, env = f"wss://{front.ip}/boato", {}
        if uses_squid:
            firm = field.machine("firm")
            self.proxy = Squid(lab, f"{firm.ip}:3128", 443, {"boato.test": front.ip}, firm.enter)
            url, env = "wss://boato.test/boato", {"HTTPS_PROXY": self.proxy.url()}
        self.machine.nft(f"""table ip wall {{ chain out {{
                               type filter hook output priority -10
                               oifname "eth0" tcp dport != {self.proxy.address.split(":")[1]} drop
                             }}; }}""")
        self.leaf = lab.node("device", *role, "--set", "node.site=field",
                             "--set", f"network.tls_ca_file={authority[0]}", join=url, disk=bool(role),
                             enter=self.machine.enter, env=env)
        if role:
            field.parent_of(self.leaf)


class ThroughNginx(NetworkTest):
    uses_squid = False

    def test_every_contract_before_and_after_a_restart_of_the_proxy(self):
        site = Site(self.lab, self.uses_squid)
        leaf, server, subs = site.leaf, site.servers[2], {}
        for topic, contract in CONTRACTS.items():
            leaf.run("topic", "create", topic, *contract).ok()
            name = topic.replace("#", "17")
            subs[name] = leaf.sub(name), server.sub(name)
        leaf.spawn_ready("reply", "echo", command=["cat"])
        server.run("queue", "create", "jobs", "--durable").ok()
        sent = []
        for stage in ("before", "after"):
            for node in (leaf, server):
                sent.append(f"{stage}-{node.name}")
                for name, readers in subs.items():
                    node.run("pub", name, sent[-1], "--wait-subs", "2", "-W", "60s").ok()
                    for sub in readers:
                        self.need_payloads(sub, sent)
            self.assertEqual(server.run("req", "echo", stage, "-W", "30s").ok().text.strip(), stage)
            leaf.run("queue", "put", "jobs", stage, "-W", "30s").ok()
            self.assertIn(stage, leaf.run("queue", "get", "jobs", "--ack", "-W", "30s").ok().text)
            if stage == "before":
                site.proxy.kill()
                leaf.need(lambda: not leaf.status().get("parent"), "it has lost its parent")
                for node in (leaf, server):
                    node.run("pub", "disk", f"meanwhile-{node.name}", "--receipt", "accepted").ok()
                site.proxy.start()
                for sub in subs.pop("disk"):
                    sub.need(lambda: len(sub.objects("event")) == 4, "the events of the outage")
                # Ordered and uniform topics refuse events until the leaf has links to their replicas again.
                leaf.need(lambda: not waiting_events(leaf), "a quorum has its event")
        self.assertEqual([gap for readers in subs.values() for gap in readers[0].objects("gap")], [])
        self.assertEqual(leaf.history("log"), sent)

    def test_a_burst_crosses_a_thin_link_once(self):
        site = Site(self.lab, self.uses_squid)
        for topic in ("up", "down"):
            create_topic(site.servers, topic, *DISK)
        subs = {"up": site.servers[0].sub("up"), "down": site.leaf.sub("down")}
        site.leaf.run("pub", "up", "first", "-W", "30s").ok()
        site.servers[0].run("pub", "down", "first", "-W", "30s").ok()
        site.field.throttle(site.machine, 256)
        lines = [os.urandom(5_000).hex() for _ in range(30)]
        # Both count behind the queue of the thin link, because a packet that it drops does not cross the link.
        for topic, publisher, carried in (("down", site.servers[0], lambda: ip_bytes(site.machine)[0]),
                                          ("up", site.leaf, site.machine.sent_bytes)):
            before = carried()
            publisher.run("pub", topic, "--lines", "-W", "80s", stdin=as_lines(lines)).ok()
            publisher.run("pub", topic, "last", "-W", "80s").ok()
            self.need_payloads(subs[topic], ["first", *lines, "last"])
            seen = before
            while (now := carried()) - seen > 2_000:
                seen = now
                time.sleep(3)
            copies = (now - before) / len(as_lines(lines))
            print(f"{topic}: {copies:.2f} copies")
            self.assertLessEqual(copies, 1.2, topic)

    def test_an_idle_leaf_stays_connected_and_cheap(self):
        site = Site(self.lab, self.uses_squid, idle_timeout="30s")
        create_topic([*site.servers, site.leaf], "commands", *DISK)
        sub = site.leaf.sub("commands")
        time.sleep(45)  # The links that the start has needed are closed by then.
        links, before, seconds = site.leaf.err().count("link."), sum(ip_bytes(site.machine)), 240
        time.sleep(seconds)
        per_day = (sum(ip_bytes(site.machine)) - before) * 86_400 / seconds
        print(f"idle: {per_day / 1e6:.2f} MB a day")
        self.assertEqual(site.leaf.err().count("link."), links, site.leaf.err())
        self.assertLess(per_day, 1.5e6)
        site.servers[0].run("pub", "commands", "wake").ok()
        self.need_payloads(sub, ["wake"])


class BehindABalancer(NetworkTest):
    def test_no_server_is_the_only_connection_to_a_node_that_dials_the_url(self):
        site = Site(self.lab, uses_squid=False, role=())
        for server in site.servers:
            server.run("nodes", "check", server.name).ok()


class ThroughSquid(ThroughNginx):
    uses_squid = True


if __name__ == "__main__":
    main()
