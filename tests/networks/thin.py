#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Events that need many seconds on a thin link cross it once."""
from delivery import NetworkTest, main
from harness import as_lines, create_topic
from harness.thin_link import ThinLink

LINES = ["x" * 150_000, *(f"{number:<10000}" for number in range(15))]


class Thin(NetworkTest):
    def test_events_cross_once_in_each_direction(self):
        link = ThinLink(self.lab)
        cases = (("up", link.device, link.servers[0], link.centre), ("down", link.servers[0], link.device, link.field))
        subs = {}
        for topic, publisher, subscriber, _ in cases:
            create_topic(link.nodes, topic, "--durability", "disk")
            subs[topic] = subscriber.sub(topic)
            publisher.run("pub", topic, "first").ok()
            self.need_payloads(subs[topic], ["first"])
        link.narrow(256)
        for topic, publisher, _, machine in cases:
            before = link.received_by(machine)
            publisher.run("pub", topic, "--lines", "-W", "60s", stdin=as_lines(LINES)).ok()
            self.need_payloads(subs[topic], ["first", *LINES])
            self.assertLess(link.received_by(machine) - before, 2 * sum(map(len, LINES)), topic)


if __name__ == "__main__":
    main()
