#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Programs and nodes on one segment meet with the discovery option and a key."""
from delivery import NetworkTest, main
from harness import library_variables

DISCOVER = ("--set", "network.discover=true")
PROGRAM = """
import sys, boato
with boato.Peer(discover=True, key_file="network.key") as peer, peer.subscribe("hello") as events:
    topic = peer.topic("hello")
    topic.wait_subscribers(1, timeout=60)
    topic.publish(sys.argv[1])
    print(*sorted(events.get(60).text for _ in range(2)), flush=True)
"""


class Programs(NetworkTest):
    def setUp(self) -> None:
        super().setUp()
        lan = self.net.segment()
        self.machines = [self.net.machine(name, lan) for name in "ab"]

    def test_two_programs_meet(self) -> None:
        self.lab.use_network_key()
        programs = [self.lab.start(each.name, "-c", PROGRAM, each.name, program="/usr/bin/python3", enter=each.enter,
                                   env=library_variables()) for each in self.machines]
        for program in programs:
            self.assertEqual(program.need(program.lines, "both events"), ["a b"])

    def test_a_node_needs_a_key_and_keeps_an_address_that_it_was_given(self) -> None:
        machine = self.machines[0]
        keyless = self.lab.start("node", "node", *DISCOVER, enter=machine.enter, env={"BOATO_NETWORK_KEY_FILE": ""})
        self.assertIn("listen=127.0.0.1:7470", keyless.need(keyless.lines, "it starts, as in release 0.4.0")[0])
        keyless.need(lambda: "network.discover needs a network key" in keyless.err(), "the warning")
        keyless.stop()
        self.lab.use_network_key()
        for words, address in (((), "0.0.0.0:7470"), (("--listen", "127.0.0.1:0"), "127.0.0.1:")):
            node = self.lab.start("node", "node", *DISCOVER, *words, enter=machine.enter)
            self.assertIn(f"listen={address}", node.need(node.lines, "its ready line")[0])
            node.stop()


if __name__ == "__main__":
    main()
