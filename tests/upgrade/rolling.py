#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Old and new nodes share topics through a rolling upgrade, with traffic flowing.

  BOATO_BIN=build/release/bin tests/upgrade/rolling.py OLD_BOATO

Three replicas are upgraded one by one. One old and one new client node publish and subscribe all the time.
Since release 0.4.0, an old and a new leaf do too.
"""
import os
import sys
import threading

from client import Host, payloads
from harness import BOATO, LabTest, main, until
from harness.devices import waiting_events

OLD = None
CONTRACTS = {
    "plain": ["--order", "causal"],
    "disk": ["--durability", "disk"],
    "ordered": ["--order", "total"],
    "ordered-disk": ["--order", "total", "--durability", "disk"],
}


class Traffic(threading.Thread):
    """Publishes to each topic in turn, and keeps the answers."""

    def __init__(self, host, topics):
        super().__init__(daemon=True)
        self.host, self.topics, self.stopping = host, topics, threading.Event()
        self.receipts, self.failures, self.rounds = {topic: {} for topic in topics}, [], 0
        self.start()

    def run(self):
        while not self.stopping.wait(0.02):
            for topic in self.topics:
                payload = f"{self.host.name} {self.rounds}"
                try:
                    self.receipts[topic][payload] = self.host.pub(topic, payload)
                except AssertionError as failure:
                    self.failures.append(str(failure))
            self.rounds += 1

    def await_rounds(self):
        goal = self.rounds + 3
        until(lambda: self.rounds >= goal, f"traffic from {self.host.name}")

    def stop(self):
        self.stopping.set()
        self.join()


class Rolling(LabTest):
    def setUp(self):
        super().setUp()
        self.lab.use_network_key()
        self.from_first_release = "queue" not in self.lab.run("--help", program=OLD).text.split()
        self.has_leaves = "--leaf" in self.lab.run("node", "--help", program=OLD).text
        first = Host(self.lab, "a", program=OLD, disk=True)
        self.replicas = [first] + [Host(self.lab, n, program=OLD, disk=True, join=first) for n in "bc"]
        for host in self.replicas:
            host.await_peers(2)

    def client(self, name, program):
        host = Host(self.lab, name, program=program, join=self.replicas[2])
        host.await_peers(3)
        return host

    def leaf(self, name, program):
        host = Host(self.lab, name, "--leaf", program=program, join=self.replicas, disk=True)
        host.need(lambda: host.status().get("parent"), "a parent")
        return host

    def upgrade(self, host):
        self.assertEqual(host.stop(), 0, host.err())
        host.call("doctor", host.name)
        before, host.program = host.id, BOATO
        host.start()
        self.assertEqual(host.id, before)

    def await_contract(self, host, topic, contract):
        fields = ("reliability", "order", "durability")
        until(lambda: all(host.topic(topic).get("contract", {}).get(field) == contract[field] for field in fields),
              f"{host.name} knows the contract of {topic}")

    def need_events(self, subscriber, receipts):
        subscriber.need(lambda: set(receipts) <= set(payloads(subscriber.objects("event"))), "all acknowledged events")
        self.assertEqual(subscriber.objects("gap"), [])
        self.need_same(subscriber.objects("event"), receipts)

    def need_same(self, events, receipts):
        self.assertCountEqual([(event["payload"], event["id"], event["number"]) for event in events],
                              [(payload, receipt["id"], receipt["number"]) for payload, receipt in receipts.items()])
        numbers = [event["number"] for event in events if event["number"]]
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)))

    def test_traffic_flows_through_the_upgrade(self):
        contracts = {name: self.replicas[0].call("topic", "create", name, *options)[0]["contract"]
                     for name, options in CONTRACTS.items()}
        clients = [self.client("old", OLD), self.client("new", BOATO)]
        for host in self.replicas + clients:
            for name, contract in contracts.items():
                self.await_contract(host, name, contract)
        if self.has_leaves:
            clients += [self.leaf("old-leaf", OLD), self.leaf("new-leaf", BOATO)]
        topics = ["implicit", *CONTRACTS]
        subscribers = {topic: [host.sub(topic) for host in clients] for topic in topics}
        traffic = [Traffic(host, topics) for host in clients]
        for source in traffic:
            self.addCleanup(source.stop)
        for host in self.replicas + [None]:
            for source in traffic:
                source.await_rounds()
            if host:
                self.upgrade(host)
        for source in traffic:
            source.stop()
            self.assertEqual(source.failures, [])
        for topic in topics:
            with self.subTest(topic):
                receipts = dict(item for source in traffic for item in source.receipts[topic].items())
                for subscriber in subscribers[topic]:
                    self.need_events(subscriber, receipts)
                for host in self.replicas + clients if topic.endswith("disk") else []:
                    self.need_same(host.history(topic), receipts)

    def test_an_old_leaf_is_listed_with_its_handshake(self):
        if not self.has_leaves:
            self.skipTest("leaves need release 0.4.0")
        leaf = self.leaf("old-leaf", OLD)
        for host in self.replicas:
            self.upgrade(host)
        key = self.lab.run("key", "show", "network.key").text.strip()
        wanted = {"id": leaf.id, "name": "old-leaf", "state": "connected", "version": "0.4.0", "key": key}
        for host in self.replicas:
            until(lambda: [{field: device[field] for field in wanted} for device in host.call("devices")] == [wanted],
                  f"{host.name} lists the leaf")

    def test_outboxes_are_delivered_whichever_side_is_upgraded_first(self):
        if not self.has_leaves:
            self.skipTest("leaves need release 0.4.0")
        topics = ("disk", "ordered-disk")
        for topic in topics:
            self.replicas[0].call("topic", "create", topic, *CONTRACTS[topic])
        leaves = [self.leaf(name, OLD) for name in ("early", "late")]
        sent = {(leaf, topic): [] for leaf in leaves for topic in topics}

        def publish(stage, *options):
            for (leaf, topic), events in sent.items():
                for payload in (f"{stage} {number}" for number in range(3)):
                    events.append((payload, leaf.pub(topic, payload, *options)["id"]))

        def go_offline(stage):
            for host in self.replicas:
                self.assertEqual(host.stop(), 0, host.err())
            for leaf in leaves:
                leaf.need(lambda: leaf.status()["offline"], "it is offline")
            publish(stage, "--receipt", "accepted")
            for leaf in leaves:
                self.assertEqual(set(waiting_events(leaf)), set(topics))

        def go_online(program):
            for host in self.replicas:
                host.program = program
                host.start()
            for leaf in leaves:
                leaf.need(lambda: not waiting_events(leaf), "an empty outbox")
            for topic in topics:
                history = self.replicas[1].history(topic)
                for leaf in leaves:
                    self.assertEqual([(e["payload"], e["id"]) for e in history if e["publisher"] == leaf.id],
                                     sent[leaf, topic], f"{topic} from {leaf.name}")

        publish("online")
        go_offline("for old replicas")
        self.upgrade(leaves[0])
        go_online(OLD)
        go_offline("for new replicas")
        go_online(BOATO)

    def test_old_nodes_use_topics_that_a_new_node_created(self):
        new, old, _ = self.replicas
        self.upgrade(new)
        new.await_peers(2)
        for name, options in CONTRACTS.items():
            with self.subTest(name):
                self.await_contract(old, name, new.call("topic", "create", name, *options)[0]["contract"])
                subscribers = [old.sub(name), new.sub(name)]
                receipts = {host.name: host.pub(name, host.name) for host in (old, new)}
                for subscriber in subscribers:
                    self.need_events(subscriber, receipts)
                for host in self.replicas if name.endswith("disk") else []:
                    self.need_same(host.history(name), receipts)

    def test_an_upgraded_node_lists_the_old_ones_and_needs_their_majority(self):
        new, *others = self.replicas
        self.upgrade(new)
        new.await_peers(2)
        self.assertEqual([node["name"] for node in new.call("nodes") if node["state"] == "up"], ["a", "b", "c"])
        for host in others:
            host.kill()
        self.need_exit(new.run("topic", "create", "t", "--durability", "disk"), 3, "b, c")

    def test_deduplication_begins_when_the_last_storage_node_is_upgraded(self):
        if "--producer" in self.lab.run("pub", "--help", program=OLD).text:
            self.skipTest("release 0.3.0 deduplicates")
        new, *others = self.replicas
        new.call("topic", "create", "t", "--order", "total", "--durability", "disk")
        self.upgrade(new)
        new.await_peers(2)
        once = ("pub", "t", "x", "--producer", "p", "--sequence", "1")
        self.need_exit(new.run(*once), 3, "every storage node")
        for host in others:
            self.upgrade(host)
        until(lambda: new.run(*once).code == 0, "the first event")
        self.assertTrue(others[0].call(*once)[0]["duplicate"])

    def test_old_nodes_stay_out_of_an_unsigned_topic_until_they_are_upgraded(self):
        if self.from_first_release:
            self.skipTest("release 0.1.0 creates a second topic")
        new = self.client("new", BOATO)
        self.need_exit(new.run("topic", "create", "log", "--unsigned", "--durability", "disk"), 3,
                       "upgrade the storage nodes")
        first, old, _ = self.replicas
        self.upgrade(first)
        first.await_peers(3)
        new.call("topic", "create", "log", "--unsigned", "--durability", "disk")
        self.assertEqual(new.topic("log")["replicas"], [first.id])

        dropped, subscribers = old.sub("live"), [first.sub("live")]
        traffic = Traffic(new, ["live", "log"])
        self.addCleanup(traffic.stop)
        traffic.await_rounds()
        new.call("topic", "create", "live", "--unsigned")
        dropped.need(lambda: "later release" in dropped.out() + dropped.err(), "the reason")
        self.need_exit(old.run("pub", "live", "refused"), 4, "upgrade this peer")
        if self.has_leaves:
            leaf = Host(self.lab, "leaf", "--leaf", join=old, disk=True)
            leaf.need(lambda: leaf.status().get("parent"), "a parent")
            self.assertEqual(leaf.read("log", "--from", "beginning", "-C", "1")[0]["payload"], "new 0")
            heard = leaf.sub("live")
            heard.need(lambda: heard.objects("event"), "an event beside an old parent")
        for host in self.replicas[1:]:
            self.assertFalse({"malformed", "forged"} & {drop["reason"] for drop in host.status()["drops"]})
            self.upgrade(host)
        new.await_replicas("log")
        traffic.stop()
        self.assertEqual(traffic.failures, [])
        self.need_events(subscribers[0], traffic.receipts["live"])
        self.need_same(old.history("log"), traffic.receipts["log"])

    def test_old_nodes_replicate_a_prefix_topic(self):
        if not self.from_first_release:
            self.skipTest("release 0.2.0 knows prefix topics")
        new, old, _ = self.replicas
        self.upgrade(new)
        new.await_peers(2)
        new.call("topic", "create", "dev/#", "--durability", "disk")
        exact, pattern = new.sub("dev/1"), new.sub("dev/+")
        new.pub("dev/1", "new", "--receipt", "all")
        self.assertEqual([(e["topic"], e["payload"]) for e in old.history("boato/prefix/dev")], [("dev/1", "new")])
        old.pub("dev/1", "old")
        for subscriber in (exact, pattern):
            subscriber.need(lambda s=subscriber: sorted(payloads(s.objects("event"))) == ["new", "old"], "both events")
        drops = [drop["reason"] for drop in old.call("status")[0]["drops"]]
        self.assertFalse({"malformed", "forged", "unknown_kind", "directory_full"} & set(drops))

    def test_a_declaration_of_a_new_node_replaces_an_implicit_topic_of_old_nodes(self):
        new, old, other = self.replicas
        self.upgrade(new)
        new.await_peers(2)
        for name, options in CONTRACTS.items():
            with self.subTest(name):
                subscribers = [other.sub(name), new.sub(name)]
                old.pub(name, "before", "--wait-subs", "2")
                for subscriber in subscribers:
                    subscriber.need(lambda: subscriber.objects("event"), "the first event")
                # docs/upgrading.md: old replicas may need longer than one attempt waits.
                until(lambda: new.run("topic", "create", name, *options).code != 6, "the replicas accept the topic")
                contract = new.call("topic", "create", name, *options)[0]["contract"]
                for host in self.replicas:
                    self.await_contract(host, name, contract)
                for subscriber in subscribers:
                    subscriber.need(lambda: [s["state"] for s in subscriber.objects("status")].count("ready") > 1,
                                    "ready under the declared contract")
                after = {host.name for host in (old, new) if host.pub(name, host.name)}
                # Since release 0.2.0, a publisher sends its events again to get numbers for them.
                again = ["before"] if "total" in options and not self.from_first_release else []
                for subscriber in subscribers:
                    subscriber.need(lambda: after <= set(payloads(subscriber.objects("event"))), "the later events")
                    self.assertCountEqual(payloads(subscriber.objects("event")), ["before", *again, *after])
                for host in self.replicas if name.endswith("disk") else []:
                    self.assertLessEqual(after, set(payloads(host.history(name))))


if __name__ == "__main__":
    if len(sys.argv) < 2 or not os.path.isfile(sys.argv[1]):
        sys.exit(__doc__)
    OLD = os.path.abspath(sys.argv.pop(1))
    main()
