#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Many devices behind one address, with the right network key and with an old one."""
from delivery import NetworkTest, main
from harness import until


def counter(node, name):
    return node.status()["counters"][name]


class Admission(NetworkTest):
    def setUp(self):
        super().setUp()
        lan = self.net.segment()
        self.centre, self.site = self.net.machine("centre", lan), self.net.machine("site", lan)

    def leaf(self, name, *args, scheme=""):
        return self.lab.node(name, "--leaf", *args, join=scheme + self.centre.address_for(self.site),
                             enter=self.site.enter, wait=False)

    def test_old_keys_do_not_lock_out_their_address(self):
        server = self.centre.node()
        self.lab.run("key", "new", "old.key").ok()
        old = [self.leaf(f"old{n}", "--set", "network.key_file=old.key") for n in range(10)]
        until(lambda: counter(server, "boato_handshakes_refused_total") >= 25, "25 refused handshakes")
        good = self.leaf("good")
        good.need(lambda: "link.up" in good.err(), "a link")
        self.assertNotIn("network key match", good.err())
        old[0].need(lambda: "network key match" in old[0].err(), "the cause")
        self.assertLessEqual(server.err().count("handshake.refused"), 2)

    def test_a_site_may_exceed_the_rate_of_one_address(self):
        server = self.centre.node("--set", "limits.address_handshakes_per_s=1")
        for n in range(12):
            self.leaf(f"leaf{n}")
        until(lambda: len(server.status().get("leaves", ())) == 12, "all leaves")
        self.assertEqual(sum(value for name, value in server.status()["counters"].items() if "strangers" in name
                             and "limit" in name), 0)

    def test_a_peer_that_is_turned_away_for_load_is_told_so(self):
        server = self.centre.node("--set", "limits.strangers_per_address_max=1", "--set", "limits.first_byte_within=1m",
                                  "--set", "limits.handshake_within=1m", listen="ws://0.0.0.0:7470")
        ip, port = self.centre.address_for(self.site).split(":")
        silent = self.lab.start("silent", "-c", f"exec 3<>/dev/tcp/{ip}/{port}; exec sleep 600", program="bash",
                                enter=self.site.enter)
        until(lambda: counter(server, "boato_strangers") == 1, "the silent connection")
        leaves = self.leaf("plain"), self.leaf("web", scheme="ws://")
        for leaf in leaves:
            leaf.need(lambda: "busy with other handshakes" in leaf.err(), "the cause")
            self.assertNotIn("network key match", leaf.err())
        silent.kill()
        for leaf in leaves:
            leaf.need(lambda: "link.up" in leaf.err(), "a link")


if __name__ == "__main__":
    main()
