#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Networks in which publishers and subscribers cannot dial each other. The relays subscribe to nothing."""
import subprocess
import time

from delivery import NetworkTest, main
from harness import FULL, as_lines, payloads, until


class BehindNats(NetworkTest):
    """Two public nodes, and six nodes behind a NAT each. Only the six have disks, so they are the replicas."""

    def setUp(self):
        super().setUp()
        internet = self.net.segment()
        first = self.net.machine("public1", internet).node()
        self.public = [first, self.net.machine("public2", internet).node(join=[first])]
        self.homes = [self.net.behind_nat(f"home{i}", internet).node(join=[self.public[i % 2]], disk=True)
                      for i in range(6)]

    def create(self, topic, *contract):
        self.done(self.homes[0].run("topic", "create", topic, *contract))
        for home in self.homes:
            until(lambda: home.run("topic", "info", topic).code == 0, f"{home.name} knows {topic}")

    def publish(self, node, topic, texts, *args):
        self.done(node.run("pub", topic, "--lines", "-W", "40s", *args, stdin=as_lines(texts)))

    def reliable(self):
        self.need_delivery(self.homes[0], self.homes[1:], count=200)

    def unreliable(self):
        self.create("readings", "--reliability", "unreliable")
        subs = [home.sub("readings") for home in self.homes[1:4]]

        def arrived():
            self.publish(self.homes[0], "readings", ["reading"])
            return all(payloads(sub) for sub in subs)
        until(arrived, "each subscriber has a reading")

    def disk(self):
        self.create("orders", "--durability", "disk")
        sent = [f"order {i}" for i in range(50)]
        self.publish(self.homes[1], "orders", sent, "--receipt", "stored")
        for home in self.homes[3:]:
            history = self.done(home.run("sub", "orders", "--from", "beginning", "--exit-at-end", "-W", "40s"))
            self.assertEqual(history.text.splitlines(), sent)

    def ordered(self):
        self.create("ledger", "--order", "total")
        subs = [home.sub("ledger") for home in self.homes[3:]]
        sent = []
        for home in self.homes[:3]:
            texts = [f"{home.name} {i}" for i in range(20)]
            self.publish(home, "ledger", texts, "--receipt", "ordered")
            sent += texts
        for sub in subs:
            self.need_payloads(sub, sent)

    def filtered(self):
        subs = [home.sub("alarms", "-w", f"level >= {level}") for level, home in enumerate(self.homes[1:4])]
        for level in range(3):
            self.publish(self.homes[0], "alarms", [level], "-a", f"level:i64={level}", "--wait-subs", "3")
        for level, sub in enumerate(subs):
            self.need_payloads(sub, [str(i) for i in range(level, 3)])

    def to_one(self):
        subs = [home.sub("mail") for home in self.homes[1:4]]
        self.publish(self.homes[0], "mail", ["private"], "--to", self.homes[2].id, "--wait-subs", "3")
        self.publish(self.homes[0], "mail", ["public"])
        for sub, expected in zip(subs, (["public"], ["private", "public"], ["public"])):
            self.need_payloads(sub, expected)

    def to_any(self):
        subs = [home.sub("jobs") for home in self.homes[1:4]]
        jobs = [f"job {i}" for i in range(60)]
        self.publish(self.homes[0], "jobs", jobs, "--any", "random", "--wait-subs", "3")
        until(lambda: {job for sub in subs for job in payloads(sub)} == set(jobs), "each job has a worker")
        self.assertTrue(all(len(payloads(sub)) < len(jobs) for sub in subs))

    def groups_and_requests(self):
        self.done(self.homes[0].run("group", "create", "g"))
        members = [home.spawn_ready("group", "join", "g") for home in self.homes[1:3]]
        self.done(self.homes[3].run("group", "send", "g", "hello", "-W", "40s"))
        for member in members:
            member.need(lambda member=member: member.lines() == ["hello"], "the message")
        for home in self.homes[1:3]:
            home.spawn_ready("reply", "who", command=("echo", home.name))
        for where in ((), ("--join", self.public[1].machine.address_for(self.homes[4].machine))):
            replies = self.done(self.homes[4].run("req", "who", "", "--replies", "all", "-W", "40s", *where))
            self.assertEqual(sorted(replies.text.split()), ["home1", "home2"])

    def queue(self):
        self.done(self.homes[0].run("queue", "create", "tasks", "--durable"))
        tasks = [f"task {i}" for i in range(50)]
        self.done(self.homes[4].run("queue", "put", "tasks", "--lines", "-W", "40s", stdin=as_lines(tasks)))
        taken = self.done(self.homes[5].run("queue", "watch", "tasks", "--ack", "-C", "50", "-W", "40s"))
        self.assertEqual(taken.text.splitlines(), tasks)

    def topology_tools(self):
        homes = {home.id for home in self.homes}

        def survey():
            peers = self.done(self.homes[0].run("topo", "json")).objects()[0]["peers"]
            return peers if len(peers) == 8 else None
        links = [(peer["id"], link) for peer in until(survey, "all eight answer") for link in peer["links"]]
        between_homes = [link for owner, link in links if {owner, link["peer"]} <= homes]
        self.assertTrue(between_homes and all(link["relayed"] for link in between_homes), between_homes)
        self.assertTrue(any(not link["relayed"] for _, link in links))
        for action, mark in (("show", "(relayed)"), ("stats", "relayed links"), ("dot", "dashed"), ("svg", "relayed")):
            self.assertIn(mark, self.done(self.homes[0].run("topo", action)).text)

    def test_every_contract_and_target(self):
        for case in (self.reliable, self.unreliable, self.disk, self.ordered, self.filtered, self.to_one, self.to_any,
                     self.groups_and_requests, self.queue, self.topology_tools):
            with self.subTest(case.__name__):
                case()


class Relays(NetworkTest):
    def line(self, count):
        """Each node can only dial its neighbours. Only the first one has a disk."""
        segments = [self.net.segment() for _ in range(count - 1)]
        nodes = []
        for i in range(count):
            machine = self.net.machine(f"n{i}", *segments[max(i - 1, 0):i + 1])
            nodes.append(machine.node(join=nodes[-1:], disk=i == 0))
        return nodes

    def test_a_put_at_the_far_end_of_a_line_arrives_when_a_cut_heals(self):
        keeper, _, middle, _, far = self.line(5)
        self.done(keeper.run("queue", "create", "q", "--durable"))
        put = far.spawn("queue", "put", "q", "--lines", "--json", "-W", "60s", stdin=subprocess.PIPE)
        put.write(b"before\n")
        put.need(put.lines, "the first receipt")

        middle.machine.silence()
        put.write(b"during\n")
        put.close_input()
        time.sleep(10 if FULL else 1)
        self.assertEqual(self.done(keeper.run("queue", "poll", "q")).text, "1\n")
        middle.machine.unsilence()

        self.assertEqual(self.done(keeper.run("queue", "get", "q", "-C", "2", "--ack", "-W", "50s")).text,
                         "before\nduring\n")

    def test_a_line_of_five_segments(self):
        nodes = self.line(6)
        self.need_delivery(nodes[0], [nodes[-1]], "east", count=200)
        self.need_delivery(nodes[-1], [nodes[0]], "west")

    def lose_the_relay_in_use(self, fault):
        publisher, subscriber, relays = self.net.two_homes_and_two_relays()
        sub = subscriber.sub("news")
        pub = publisher.spawn("pub", "news", "--lines", "--wait-subs", "1", "-W", "60s", stdin=subprocess.PIPE)
        sent = []

        def publish(count):
            texts = [f"{len(sent) + i:04}" * 256 for i in range(count)]
            sent.extend(texts)
            pub.write(as_lines(texts))

        publish(500)
        self.need_payloads(sub, sent)
        relay = max(relays, key=lambda node: node.machine.sent_bytes())
        self.assertGreater(relay.machine.sent_bytes(), 250 * 1024)
        publish(500)
        fault(relay)
        publish(500)
        pub.close_input()
        self.assertEqual(pub.wait(), 0, pub.err())
        self.need_payloads(sub, sent)
        self.assertEqual(sub.objects("gap"), [])

    def test_nothing_is_lost_when_the_relay_is_killed(self):
        self.lose_the_relay_in_use(lambda relay: relay.kill())

    def test_nothing_is_lost_when_the_relay_loses_power(self):
        self.lose_the_relay_in_use(lambda relay: relay.machine.silence())


if __name__ == "__main__":
    main()
