#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A device keeps the events that it has accepted through outages and restarts."""
import os
import tarfile

from harness import SOURCE, LabTest, as_lines, main, payloads, until
from harness.devices import DISK, waiting_events

ACCEPTED = ("--receipt", "accepted")


class Outbox(LabTest):
    def go_offline(self, *args):
        """Starts a device that has used two topics and a queue, and stops the server."""
        self.server = self.lab.node("server", disk=True)
        self.server.run("topic", "create", "readings", *DISK).ok()
        self.server.run("topic", "create", "ledger", *DISK, "--order", "total").ok()
        self.server.run("queue", "create", "jobs", "--durable").ok()
        self.device = self.lab.node("device", *args, join=self.server, disk=True)
        for words in ("pub readings", "pub ledger", "queue put jobs"):
            self.device.run(*words.split(), "online").ok()
        self.server.stop()
        until(lambda: self.device.status()["offline"], "the device is offline")
        return self.device

    def go_online(self):
        self.server.start()
        until(lambda: not waiting_events(self.device), "the outbox is empty")

    def stored(self, topic):
        return self.server.run("sub", topic, "--from", "beginning", "--exit-at-end", "--json").objects()

    def survive_kills(self, *args):
        device, sent = self.go_offline(*args), ["online"]
        for life in range(3):
            if life > 0:
                device.kill()
                device.start()
            lines, local = [f"{life}-{n}" for n in range(300)], device.sub("readings")
            for words in ("pub readings", "pub ledger", "queue put jobs"):
                device.run(*words.split(), "--lines", *ACCEPTED, stdin=as_lines(lines)).ok()
            local.need(lambda: payloads(local) == lines, "its own events")
            sent += lines
        self.need_exit(device.run("pub", "ledger", "x", "--expect", "1"), 3, "offline")
        self.assertTrue(device.status()["offline"])
        waiting = device.run("outbox", "export", "ledger").ok().objects()[-900:]
        self.go_online()
        for topic in ("readings", "ledger"):
            self.assertEqual(self.server.history(topic), sent)
        stored = [event for event in self.stored("ledger") if event["t"] == "event"][1:]
        self.assertEqual(*([(event["id"], event["time_us"]) for event in events] for events in (waiting, stored)))
        self.assertEqual(self.server.run("queue", "poll", "jobs").ok().text.strip(), "901")

    def test_a_leaf_survives_kills(self):
        self.survive_kills("--leaf")

    def test_a_router_survives_kills(self):
        self.survive_kills("--set", "node.storage=false")

    def publish_large(self, number):
        return self.device.run("pub", "readings", f"{number:<40000}", *ACCEPTED)

    def test_a_full_outbox_refuses(self):
        self.go_offline("--leaf", "--set", "outbox.bytes_max=100KiB")
        for number in range(3):
            self.publish_large(number).ok()
        self.assertIn("the outbox is full", self.publish_large(3).error)
        self.need_exit(self.device.run("pub", "never-used", "x", *ACCEPTED), 3, "does not know the contract")
        self.go_online()
        self.assertEqual(self.server.history("readings"), ["online", "0", "1", "2"])

    def test_an_export_omits_no_event(self):
        device = self.go_offline("--leaf")
        self.publish_large(0).ok()
        device.args += ["--set", "limits.payload_max=1KiB"]
        device.restart()
        self.assertIn("limits.payload_max", device.run("outbox", "export", "readings").error)

    def test_dropped_events_are_a_gap(self):
        device = self.go_offline("--leaf", "--set", "outbox.bytes_max=200KiB", "--set", "outbox.drop_oldest=true")
        for number in range(10):
            self.publish_large(number).ok()
        dropped = device.status()["outbox"][0]["dropped"]
        self.assertIn(dropped, range(5, 10))
        device.restart()
        self.go_online()
        self.assertEqual(self.server.history("readings"), ["online", *map(str, range(dropped, 10))])
        self.assertIn("gap", [item["t"] for item in self.stored("readings")])

    def test_the_events_of_a_removed_topic_can_be_exported(self):
        device = self.go_offline("--leaf")
        device.run("pub", "readings", "orphan", *ACCEPTED).ok()
        device.stop()
        self.server.start()
        self.server.run("topic", "rm", "readings").ok()
        device.start()
        until(lambda: "the topic was removed" in device.run("health").text, "health reports the outbox")
        exported = device.run("outbox", "export", "readings").ok().objects()
        self.assertEqual([event["payload"] for event in exported], ["orphan"])
        device.run("outbox", "discard", "readings").ok()
        device.restart()
        self.assertEqual(waiting_events(device), {})
        self.assertNotIn("readings", self.server.topics())

    def test_mqtt_clients_are_served_offline(self):
        port = str(self.lab.port())
        device = self.go_offline("--leaf", "--mqtt", f"127.0.0.1:{port}", "--mqtt-topics", "readings")
        device.restart()
        client = ("-h", "127.0.0.1", "-p", port)
        sub = self.lab.start("sub", "-oL", "mosquitto_sub", *client, "-d", "-t", "#", program="stdbuf")
        sub.need(lambda: "SUBACK" in sub.out(), "its subscription")
        for name, qos in (("local", "0"), ("readings", "1")):
            self.lab.run(*client, "-t", name, "-q", qos, "-m", f"to-{name}", program="mosquitto_pub").ok()
            sub.need(lambda: f"to-{name}" in sub.lines(), "the message")
        device.kill()
        device.start()
        self.go_online()
        self.assertEqual(self.server.history("readings"), ["online", "to-readings"])

    def test_format_1_opens(self):
        self.deliver_fixture("outbox-1")

    def test_format_2_opens(self):
        """The device has got a new identity between its two lives, so the first stream is moved."""
        self.deliver_fixture("outbox-2")

    def deliver_fixture(self, name):
        with tarfile.open(os.path.join(SOURCE, f"tests/cli/{name}.tar.xz")) as archive:
            archive.extractall(self.lab.folder)
        self.lab.use_network_key()
        self.server = self.lab.node("server", disk=True)
        self.device = self.lab.node("device", "--leaf", join=self.server, disk=True)
        until(lambda: not waiting_events(self.device), "the outbox is empty")
        for topic in ("readings", "ledger"):
            self.assertEqual(self.server.history(topic), ["online", "first-life", "second-life"])


if __name__ == "__main__":
    main()
