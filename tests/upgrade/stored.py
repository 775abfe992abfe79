#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current programs open the data folders and the export files of the releases whole.

Events and cursors expire by age. The nodes therefore run with their clocks set to a minute after the fixture was made.
"""
from client import FixtureTest, Host, payloads, store_state
from harness import main, until
from harness.devices import waiting_events

KEPT = ("id", "number", "time_us", "key", "type", "attrs", "payload")


def kept(events):
    """The stored fields of events. Only an ordered topic fixes the order between publishers."""
    ordered = sorted(events, key=lambda event: (event["publisher"], event["incarnation"]))
    return [{field: event[field] for field in KEPT} for event in ordered]


class Stored(FixtureTest):
    release = "0.1.0"

    def start(self):
        self.hosts = []
        for name in "abc":
            self.hosts.append(Host(self.lab, name, join=self.hosts[:1], disk=True, clock=self.clock, wait=False))
        for host in self.hosts:
            host.ready()
        for host in self.hosts:
            for name in self.expected["create"]:
                host.await_replicas(name)

    def stop(self):
        for host in self.hosts:
            self.assertEqual(host.stop(), 0, host.err())

    def need_clean_folders(self):
        total = sum(len(events) for events in self.expected["events"].values())
        for name in "abc":
            summary = self.lab.run("doctor", name, "--json").ok().objects()[-1]
            self.assertEqual(summary["wrong"], 0, name)
            self.assertGreaterEqual(summary["store"]["events"], total, name)

    def test_the_folders_open_whole(self):
        self.need_clean_folders()
        self.start()
        self.assertEqual({host.name: host.id for host in self.hosts}, self.expected["ids"])
        for host in self.hosts:
            for name, events in self.expected["events"].items():
                self.assertLessEqual(self.expected["contracts"][name].items(), host.topic(name)["contract"].items())
                self.assertEqual(kept(host.history(name)), kept(events), f"{name} at {host.name}")
            self.assertEqual([event["number"] for event in host.history("ledger")], list(range(1, 13)))
            self.assertCountEqual(kept(host.read("prices", "--from", "last")), kept(self.expected["last"]))
        for name, read in self.expected["read"].items():
            unread = [event for event in self.expected["events"][name] if event["id"] not in read]
            self.assertEqual(kept(self.hosts[1].read(name, "--durable", "billing")), kept(unread), name)

    def test_the_declarations_are_accepted_and_publishing_continues(self):
        self.start()
        for host in self.hosts:
            for name, options in self.expected["create"].items():
                contract = host.call("topic", "create", name, *options)[0]["contract"]
                self.assertLessEqual(self.expected["contracts"][name].items(), contract.items())
        for number, host in enumerate(self.hosts, 13):
            receipts = {name: host.pub(name, host.name) for name in self.expected["create"]}
            self.assertEqual(receipts["ledger"]["number"], number)
        self.stop()
        self.need_clean_folders()
        self.start()
        for name, events in self.expected["events"].items():
            history = self.hosts[2].history(name)
            self.assertCountEqual(payloads(history), payloads(events) + ["a", "b", "c"])
            self.assertEqual(len({event["id"] for event in history}), len(history))

    def test_a_lone_upgraded_node_knows_that_it_is_a_minority(self):
        host = Host(self.lab, "a", disk=True, clock=self.clock)
        self.need_exit(host.run("topic", "create", "new", "--durability", "disk"), 3, "majority")

    def test_the_export_file_is_imported(self):
        host = Host(self.lab, "fresh", disk=True, clock=self.clock)
        events = self.expected["events"]["orders"]
        host.call("topic", "create", "orders", *self.expected["create"]["orders"])
        self.assertEqual(host.call("topic", "import", self.lab.path("orders.export"))[0]["events"], len(events))
        imported = host.history("orders")
        self.assertCountEqual([(e["attrs"]["$origin"], e["payload"], e["attrs"].get("size")) for e in imported],
                              [(e["id"], e["payload"], e["attrs"].get("size")) for e in events])
        host.call("topic", "import", self.lab.path("orders.export"))
        self.assertEqual(len(host.history("orders")), len(events))


class StoredBySecondRelease(Stored):
    release = "0.2.0"

    def test_the_queue_has_its_messages(self):
        self.start()
        jobs = self.expected["jobs"]
        taken = self.hosts[1].call("queue", "watch", "jobs", "--ack", "-C", str(len(jobs)))
        self.assertEqual([item["payload"] for item in taken if item["t"] == "event"], jobs)


class StoredInFormat2(StoredBySecondRelease):
    release = "0.3.0"

    def test_the_backup_is_restored(self):
        host = Host(self.lab, "x", disk=True, clock=self.clock)
        for other in [Host(self.lab, name, join=host, disk=True, clock=self.clock) for name in "yz"]:
            other.await_peers(2)
        self.need_restore(host)

    def need_restore(self, host):
        host.call("restore", self.lab.path("backup"))
        for name, events in self.expected["events"].items():
            self.assertCountEqual(payloads(host.history(name)), payloads(events), name)
        self.assertEqual([event["number"] for event in host.read("ledger", "--durable", "billing")], list(range(6, 13)))
        self.assertEqual(payloads(host.call("queue", "peek", "jobs", "-C", "10")), self.expected["jobs"])


class StoredInFormat4(StoredInFormat2):
    """The topic `visits` has listed streams, and `settings` has an endorsed checkpoint."""
    release = "0.4.0"

    def need_settings(self, host):
        values = {event["key"]: [event["number"], event["payload"]] for event in host.history("settings")}
        self.assertEqual(values, self.expected["settings"], host.name)

    def need_restore(self, host):
        super().need_restore(host)
        self.need_settings(host)
        for name, events in self.expected["events"].items():
            self.assertCountEqual([event["attrs"]["$origin"] for event in host.history(name)],
                                  [event["id"] for event in events], name)

    def test_a_new_replica_gets_the_listed_streams_and_the_checkpoint(self):
        self.assertEqual(store_state(self.lab, "b"), (4, self.expected["listed"]))
        self.start()
        new = Host(self.lab, "d", join=self.hosts, disk=True, clock=self.clock)
        new.await_peers(3)
        for host in (self.hosts[2], new):
            self.need_settings(host)
        self.hosts[0].call("leave")
        until(lambda: store_state(self.lab, "d")[1] >= self.expected["listed"], "the new replica has the list")
        self.assertEqual(kept(new.history("visits")), kept(self.expected["events"]["visits"]))
        self.need_settings(new)

    def test_the_outbox_of_a_device_is_delivered_once_and_in_order(self):
        waiting = self.expected["waiting"]
        device = Host(self.lab, "device", "--leaf", join=self.lab.address(), disk=True, clock=self.clock)
        self.assertEqual(device.id, self.expected["device"])
        for name, events in waiting.items():
            self.assertEqual(kept(device.call("outbox", "export", name)), kept(events), name)
            device.pub(name, "upgraded", "--receipt", "accepted")
        device.kill()
        self.start()
        device.join = self.hosts
        device.start()
        until(lambda: not waiting_events(device), "the outbox is empty")
        for name, events in waiting.items():
            history = self.hosts[1].history(name)
            self.assertEqual(payloads(history), ["online", *payloads(events), "upgraded"], name)
            self.assertEqual([(event["id"], event["time_us"], event["attrs"]) for event in history[1:-1]],
                             [(event["id"], event["time_us"], event["attrs"]) for event in events], name)

    def test_an_interrupted_restore_continues(self):
        host = Host(self.lab, "restoring", disk=True, clock=self.clock)
        self.need_exit(host.run("backup", "other"), 4, "unfinished")
        self.need_restore(host)
        self.assertEqual(kept(host.history("ledger")), kept(self.expected["restored"]), "it was complete before")
        host.call("backup", "other")


if __name__ == "__main__":
    main()
