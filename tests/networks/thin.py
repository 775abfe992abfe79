#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Events that need many seconds on a thin link cross it once."""
from delivery import NetworkTest, main
from harness import as_lines, create_topic
from harness.control import Control
from harness.thin_link import ThinLink

LINES = ["x" * 150_000, *(f"{number:<10000}" for number in range(15))]
NAMES = [f"{number}/{'x' * 200}" for number in range(300)]
DOWNLOAD_WITHIN = 300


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

    def guests_behind_many_names(self, *commands):
        """Runs the commands at once, on a link that needs half a minute for each list of topics."""
        link = ThinLink(self.lab)
        server = link.node(0, disk=True)
        requests = [{"do": "topic", "topic": name, "create": True, "contract": {}} for name in NAMES]
        Control(self.lab, server.name).exchange(requests, lambda answer: answer.get("done"))
        server.run("queue", "create", "jobs", "--replicas", "1").ok()
        server.run("topic", "create", "log", "--durability", "disk", "--replicas", "1").ok()
        server.run("pub", "log", "first").ok()
        link.narrow(48, per_connection=True)
        return [self.lab.start("guest", *command.split(), "--json", "--join", server.address,
                               enter=link.spaces[1].enter) for command in commands]

    def test_a_guest_lists_names_that_need_longer_than_its_timeout(self):
        topics, queues = self.guests_behind_many_names("topic ls", "queue ls")
        self.assertEqual((topics.wait(DOWNLOAD_WITHIN), queues.wait(DOWNLOAD_WITHIN)), (0, 0))
        self.assertLessEqual(set(NAMES), {item["topic"] for item in topics.objects()})
        self.assertEqual([item["queue"] for item in queues.objects()], ["jobs"])

    def test_a_guest_does_not_take_a_late_record_for_a_missing_topic(self):
        info, sub, queue = self.guests_behind_many_names("topic info log", "sub log --from beginning -C 1",
                                                         "queue info jobs")
        self.assertEqual((info.wait(DOWNLOAD_WITHIN), sub.wait(DOWNLOAD_WITHIN)), (0, 0), info.err() + sub.err())
        self.assertEqual(info.objects()[0]["contract"]["durability"], "disk")
        self.assertEqual([event["payload"] for event in sub.objects("event")], ["first"])
        self.assertIn(queue.wait(), (0, 6), queue.err())  # it has a timeout of 10 s


if __name__ == "__main__":
    main()
