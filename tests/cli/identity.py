#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Clocks, addresses and data folders that repeat decide nothing. The simulator draws many more such cases."""
import pathlib
import shutil
import time

from harness import LabTest, as_lines, main, until
from harness.devices import DISK, waiting_events
from harness.node import await_links
from harness.process import stutter

TOPICS = {"readings": "fifo", "ledger": "total"}
ACCEPTED = ("--receipt", "accepted")


class Devices(LabTest):
    def start(self, *device_args):
        self.servers = self.lab.cluster()
        for topic, order in TOPICS.items():
            self.servers[0].run("topic", "create", topic, *DISK, "--order", order).ok()
        self.device = self.lab.node("pump", *device_args, join=self.servers[0], disk=True)
        self.publish("set-up")

    def publish(self, payload, *args):
        for topic in TOPICS:
            self.device.run("pub", topic, payload, *args).ok()

    def need_history(self, *payloads):
        until(lambda: not waiting_events(self.device), "the outbox is empty")
        for topic in TOPICS:
            self.assertEqual(self.servers[1].history(topic), list(payloads), topic)

    def test_two_boots_from_one_image_in_1970_lose_no_receipt(self):
        self.start("--leaf")
        self.device.stop()
        shutil.copytree(self.lab.path("pump"), self.lab.path("image"))
        for day in ("monday", "tuesday", "wednesday"):
            self.device.clock = 20 - int(time.time())
            self.device.start()
            self.publish(day)
            self.device.kill()
            shutil.rmtree(self.lab.path("pump"))
            shutil.copytree(self.lab.path("image"), self.lab.path("pump"))
        for topic in TOPICS:
            self.assertCountEqual(self.servers[1].history(topic), ["set-up", "monday", "tuesday", "wednesday"])

    def lose_servers(self):
        self.servers[0].run("backup", "saved").ok()
        for server in self.servers:
            server.kill()
            shutil.rmtree(self.lab.path(server.name))
        self.publish("waiting", *ACCEPTED)

    def start_empty_servers(self):
        for server in self.servers:
            server.start()
        await_links(self.servers)
        until(lambda: not any(node["joining"] for node in self.servers[0].run("nodes", "--json").objects()),
              "all servers are admitted")

    def test_a_running_leaf_delivers_its_outbox_after_a_restore(self):
        self.start("--leaf")
        self.lose_servers()
        self.start_empty_servers()
        until(lambda: not self.device.status()["offline"], "the device is online")
        self.servers[0].run("restore", "saved").ok()
        until(lambda: not waiting_events(self.device), "the outbox is empty")
        self.publish("new")
        self.need_history("set-up", "waiting", "new")
        items = self.servers[1].run("sub", "ledger", "--from", "beginning", "--exit-at-end", "--json").objects()
        self.assertEqual([item.get("number") for item in items if item["t"] != "status"], [1, 2, 3])

    def test_a_slow_replica_has_the_restored_events_before_those_of_an_outbox(self):
        self.start("--leaf")
        self.lose_servers()
        self.start_empty_servers()
        until(lambda: not self.device.status()["offline"], "the device is online")
        parents = [peer["name"] for peer in self.device.peers()]
        slow = next(server for server in self.servers[1:] if server.name not in parents)
        with stutter(slow):
            self.servers[0].run("restore", "saved").ok()
            until(lambda: not waiting_events(self.device), "the outbox is empty")
        self.assertEqual(slow.history("readings"), ["set-up", "waiting"])

    def test_a_subscriber_on_a_running_device_gets_no_restored_event_again(self):
        self.start("--leaf")
        subscribers = [self.device.sub(topic) for topic in TOPICS]
        for topic in TOPICS:
            self.device.sub(topic, "--from", "beginning")
        self.lose_servers()
        self.start_empty_servers()
        until(lambda: not self.device.status()["offline"], "the device is online")
        self.servers[0].run("restore", "saved").ok()
        until(lambda: not waiting_events(self.device), "the outbox is empty")
        for topic, subscriber in zip(TOPICS, subscribers):
            self.servers[0].run("pub", topic, "command").ok()
            subscriber.need(lambda: "command" in subscriber.out(), "the new command")
            self.assertNotIn("set-up", subscriber.out())

    def test_a_returning_node_brings_back_neither_old_topics_nor_old_voters(self):
        self.start("--set", "node.storage=false")
        self.lose_servers()
        self.device.stop()
        self.start_empty_servers()
        self.servers[0].run("restore", "saved").ok()
        self.device.start()
        self.need_history("set-up", "waiting")
        self.servers[2].kill()
        self.servers[0].run("topic", "create", "another", *DISK).ok()

    def test_a_second_restore_wins_although_its_clock_is_behind(self):
        self.start("--set", "node.storage=false")
        self.lose_servers()
        self.device.stop()
        self.start_empty_servers()
        self.servers[0].run("restore", "saved").ok()
        self.device.start()
        self.need_history("set-up", "waiting")

        shutil.rmtree(self.lab.path("saved"))
        self.lose_servers()
        self.device.stop()
        for server in self.servers:
            server.clock = -3600
        self.start_empty_servers()
        self.servers[0].run("restore", "saved").ok()
        self.device.start()
        self.need_history("set-up", "waiting", "waiting")

    def test_an_outbox_follows_a_topic_that_is_removed_and_restored(self):
        self.start("--leaf")
        self.servers[0].run("backup", "saved").ok()
        for server in self.servers:
            server.kill()
        self.publish("waiting", *ACCEPTED)
        self.device.stop()
        for server in self.servers:
            server.start(wait=False)
        for topic in TOPICS:
            until(lambda: self.servers[0].run("topic", "rm", topic).code == 0, "the removal")
        self.servers[0].run("restore", "saved").ok()
        self.device.start()
        self.need_history("set-up", "waiting")
        self.publish("new")
        self.need_history("set-up", "waiting", "new")


class Nodes(LabTest):
    def test_a_remembered_address_does_not_lead_into_another_overlay(self):
        first = self.lab.node("first", disk=True)
        second = self.lab.node("second", join=first, disk=True)
        catalog = pathlib.Path(self.lab.path("first/catalog"))
        until(lambda: catalog.exists() and second.id in catalog.read_text(), "the neighbour is remembered")
        first.stop()
        second.stop()
        stranger = self.lab.node("stranger", listen=second.address, disk=True)
        first.start()
        until(lambda: "different id" in first.run("status", "--json").text + first.err(), "the dial is refused")
        self.assertEqual(first.peers(), [])
        self.assertEqual([node["name"] for node in stranger.run("nodes", "--json").objects()], ["stranger"])

    def test_halves_that_start_through_one_name_meet_when_it_is_complete(self):
        port, seeds, nodes = self.lab.port(), ("127.0.0.2", "127.0.0.3"), []
        for half, seed in enumerate(seeds):
            hosts = pathlib.Path(self.lab.path(f"hosts-{half}"))
            hosts.write_text(f"{seed} seeds.test\n")
            enter = ("unshare", "-rm", "sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh")
            for name, listen in ((f"seed-{half}", f"{seed}:{port}"), (f"other-{half}", None)):
                nodes.append(self.lab.node(name, join=f"seeds.test:{port}", listen=listen, enter=enter, wait=False))
        for node in nodes:
            node.ready()
        for half in range(2):
            pathlib.Path(self.lab.path(f"hosts-{half}")).write_text("".join(f"{seed} seeds.test\n" for seed in seeds))
        until(lambda: len(nodes[1].run("nodes", "--json").objects()) == 4, "the halves have met")

    def test_the_last_node_gives_receipts(self):
        nodes = self.lab.cluster()
        nodes[0].run("topic", "create", "chat").ok()
        for node in nodes[:2]:
            node.stop()
        nodes[2].run("pub", "chat", "--lines", stdin=as_lines(["alone"])).ok()


if __name__ == "__main__":
    main()
