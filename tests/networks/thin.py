#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Events that need many seconds on a thin link cross it once."""
from delivery import NetworkTest, main
from harness import as_lines, create_topic
from harness.control import Control
from harness.thin_link import ThinLink

LINES = ["x" * 150_000, *(f"{number:<10000}" for number in range(15))]


class Thin(NetworkTest):
    def test_events_cross_once_in_each_direction(self):
        self.cross_once(ThinLink(self.lab).start_nodes())

    def test_events_cross_once_through_a_relay(self):
        self.cross_once(ThinLink(self.lab).start_nodes(relayed=True))

    def cross_once(self, link):
        cases = (("up", link.device, link.servers[1]), ("down", link.servers[1], link.device))
        subs = {}
        for topic, publisher, subscriber in cases:
            create_topic(link.nodes, topic, "--durability", "disk")
            subs[topic] = subscriber.sub(topic)
            publisher.run("pub", topic, "first").ok()
            self.need_payloads(subs[topic], ["first"])
        link.narrow(256)
        for topic, publisher, subscriber in cases:
            before = link.received_at(subscriber)
            publisher.run("pub", topic, "--lines", "-W", "60s", stdin=as_lines(LINES)).ok()
            self.need_payloads(subs[topic], ["first", *LINES])
            self.assertLess(link.received_at(subscriber) - before, 2 * sum(map(len, LINES)), topic)

    def test_history_and_a_queued_message_cross_once(self):
        link = ThinLink(self.lab).start_nodes()
        server, text = link.servers[0], "x" * 300_000
        for order in ("fifo", "total"):
            create_topic(link.nodes, order, "--durability", "disk", "--order", order)
            server.run("pub", order, "--lines", stdin=text.encode()).ok()
        server.run("queue", "create", "jobs", "--durable", "--lease", "5m").ok()
        server.run("queue", "put", "jobs", "--lines", stdin=text.encode()).ok()
        link.narrow(400)
        before = link.received_at(link.device)
        for command in ("sub fifo --from beginning", "sub total --from beginning", "queue get jobs"):
            self.assertTrue(text in link.device.run(*command.split(), "--count", "1").ok().text, command)
        self.assertLess(link.received_at(link.device) - before, 3.5 * len(text))

    def test_an_alarm_overtakes_a_large_event(self):
        link = ThinLink(self.lab).start_nodes()
        subs = {}
        for topic in ("bulk", "alarm"):
            create_topic(link.nodes, topic, "--durability", "disk")
            subs[topic] = link.servers[0].sub(topic)
        link.narrow(128)
        control = Control(self.lab, link.device.name)
        before = link.received_at(link.servers[0])
        control.request(topic="bulk", payload="x" * 1_000_000)
        link.device.need(lambda: link.received_at(link.servers[0]) > before + 50_000, "the start of the transfer")
        control.request(topic="alarm", payload="fire")
        self.need_payloads(subs["alarm"], ["fire"])
        self.assertEqual(len(subs["bulk"].objects("event")), 0)
        link.narrow(100_000)


if __name__ == "__main__":
    main()
