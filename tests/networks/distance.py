#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Events take short ways: once over a long link between sites, and directly between two NATs."""
import os
import subprocess
import time

from delivery import NetworkTest, main
from harness import as_lines, create_topic, payloads, until
from harness.sites import TwoSites

LINES = [f"{number:<8000}" for number in range(50)]
PAYLOAD = sum(map(len, LINES))


class Sites(NetworkTest):
    def setUp(self):
        super().setUp()
        if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
            self.skipTest("the long link needs /dev/net/tun")
        self.sites = TwoSites(self.lab)

    def crossed(self, nodes, topic):
        return sum(node.info(topic)["bytes_from_other_sites"] for node in nodes)

    def test_an_event_crosses_once(self):
        nodes = [self.sites.node(site) for site in (0, 0, 1, 1, 1)]
        for topic, args in (("all", ()), ("filtered", ("-w", "$size > 100"))):
            subs = [node.sub(topic, *args) for node in nodes]
            until(lambda: all(node.info(topic)["receivers"] == 5 for node in nodes), "the rosters are complete")
            before = self.sites.carried()
            nodes[0].run("pub", topic, "--lines", "--rate", "100", stdin=as_lines(LINES)).ok()
            until(lambda: all(payloads(sub) == LINES for sub in subs), "all events")
            self.assertLess(self.sites.carried() - before, 2 * PAYLOAD, "three copies would serve the far site")
            self.assertTrue(PAYLOAD < self.crossed(nodes, topic) < 2 * PAYLOAD)

    def test_history_comes_from_the_own_site_or_in_long_answers(self):
        stores = [self.sites.node(site, disk=True) for site in (0, 0, 1)]
        until(lambda: sum(not n["joining"] for n in stores[0].run("nodes", "--json").objects()) == 3, "admission")
        reader = self.sites.node(1, "--set", "node.storage=false")
        lines = LINES * 10
        for topic, contract in (("near", ("--order", "total")), ("far", ("--replicas", "1", "--place", "site = 's0'"))):
            create_topic([*stores, reader], topic, "--durability", "disk", *contract)
            stores[0].run("pub", topic, "--lines", "--receipt", "all", stdin=as_lines(lines)).ok()
            sub = reader.sub(topic, "--from", "beginning")
            sub.need(lambda: len(sub.lines()) >= len(lines) and payloads(sub) == lines, "the history")
        self.assertLess(self.crossed([reader], "near"), 3 * PAYLOAD)
        self.assertTrue(10 * PAYLOAD < self.crossed([reader], "far") < 12 * PAYLOAD)


class HolePunching(NetworkTest):
    def relayed_share(self, keeps_ports):
        """Publishes while the link may move. Returns the relay's share of the payload that follows."""
        internet = self.net.segment()
        relay = self.net.machine("public", internet).node()
        publisher, subscriber = (self.net.behind_nat(name, internet, keeps_ports).node(join=[relay])
                                 for name in ("home1", "home2"))
        sub = subscriber.sub("t")
        pub = publisher.spawn("pub", "t", "--lines", "--wait-subs", "1", "-W", "60s", stdin=subprocess.PIPE)
        sent, start = [], time.monotonic()

        def publish_until_direct():
            sent.append(str(len(sent)))
            pub.write(as_lines(sent[-1:]))
            direct = any(peer["id"] == subscriber.id and not peer["relayed"] for peer in publisher.peers())
            return direct or (not keeps_ports and time.monotonic() - start > 6)
        until(publish_until_direct, "a direct link")
        sub.need(lambda: payloads(sub) == sent, "the events during the attempts")
        before = relay.machine.sent_bytes()
        pub.write(as_lines(LINES))
        sub.need(lambda: payloads(sub) == sent + LINES, "all events")
        return (relay.machine.sent_bytes() - before) / PAYLOAD

    def test_the_link_becomes_direct_behind_nats_that_keep_ports(self):
        self.assertLess(self.relayed_share(True), 0.1)

    def test_the_link_stays_relayed_behind_nats_that_randomise_ports(self):
        self.assertGreater(self.relayed_share(False), 1)


if __name__ == "__main__":
    main()
