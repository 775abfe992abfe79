#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Updates, recoveries, exports without a quorum, and nodes that leave, on real processes."""
import json
import shutil

from harness import LabTest, await_links, main, payloads, until

ORDERS = ("fifo", "total")


class Cluster(LabTest):
    def done(self, host, *args):
        return (super().done(host.run(*args, "--json")).objects() or [None])[0]

    def fill(self, host, *args):
        """Creates one disk topic for each order, named after the order, with the events 1 to 3."""
        for order in ORDERS:
            self.done(host, "topic", "create", order, "--durability", "disk", "--order", order, *args)
            for payload in "123":
                self.done(host, "pub", order, payload, "--receipt", "all")

    def await_replicas(self, host, topic, count):
        until(lambda: len(host.info(topic)["replicas"]) == count, f"{topic} has {count} replicas")


class Update(Cluster):
    def test_retention_changes_at_every_node_and_survives_a_restart(self):
        config = self.lab.path("declaring.toml")
        with open(config, "w") as file:
            file.write('[topics."t"]\ndurability = "disk"\nreplicas = 1\n')
        a, b = self.lab.cluster("--config", config, names="ab")
        for payload in "1234":
            self.done(a, "pub", "t", payload)

        updated = self.done(b, "topic", "update", "t", "--retain", "2")["contract"]

        self.assertEqual((updated["retain_count"], updated["retain_bytes"]), (2, 0))
        until(lambda: a.history("t") == ["3", "4"], "the replica applies the limit")
        self.need_exit(a.run("topic", "update", "none", "--replicas", "3"), 5, "no topic")
        b.stop()
        a.restart()
        self.assertEqual(a.info("t")["contract"], updated)
        self.need_exit(a.run("topic", "update", "t"), 2, "--retain or --replicas")
        # While a was down, b could have run and created the topic.
        self.need_exit(a.run("topic", "update", "none", "--replicas", "3"), 3, "cut off")

    def test_the_replica_set_grows_and_shrinks(self):
        a, b, c = self.lab.cluster()
        self.fill(a, "--replicas", "1")
        for count, payload in ((3, "4"), (1, "5")):
            for topic in ORDERS:
                self.done(b, "topic", "update", topic, "--replicas", str(count))
            for topic in ORDERS:
                self.await_replicas(c, topic, count)
                self.assertEqual(self.done(c, "pub", topic, payload, "--receipt", "all")["stored_by"], count)
        for topic in ORDERS:
            self.assertEqual(sorted(b.history(topic)), list("12345"))


class LostMajority(Cluster):
    def test_a_read_that_cannot_reach_the_end_fails(self):
        a, b = self.lab.cluster(names="ab")
        self.done(a, "topic", "create", "t", "--durability", "disk", "--replicas", "1")
        self.done(a, "pub", "t", "x")
        replica, other = (a, b) if a.info("t")["replicas"] == [a.id] else (b, a)
        replica.kill()  # a node that stops in order would hand its replica over

        read = other.run("sub", "t", "--from", "beginning", "--exit-at-end", "-W", "1s")
        # The node reports a lost quorum after a second too, so either cause may come first.
        self.need_exit(read, *((3, "0 are reachable") if read.code == 3 else (6, "timed out")))

    def test_a_survivor_exports_and_recovers(self):
        a, b, c = self.lab.cluster()
        self.fill(a)
        self.need_exit(c.run("topic", "recover", "fifo", "--force"), 4, "needs no recovery")
        a.kill()
        b.kill()
        c.join = None
        c.restart()

        for topic in ORDERS:
            self.need_exit(c.run("topic", "export", topic, f"{topic}.export"), 3, "--from-minority")
            exported = c.run("topic", "export", topic, f"{topic}.export", "--from-minority", "--json")
            self.assertEqual((exported.code, exported.objects()[0]["events"]), (0, 3), exported.error)
            self.assertTrue(exported.objects()[0]["minority"])
        plan = c.run("topic", "recover", "total")
        self.need_exit(plan, 4, "--force")
        self.assertIn("may be lost", plan.text)
        self.assertEqual(len(c.info("total")["replicas"]), 3)

        for topic in ORDERS:
            self.done(c, "topic", "recover", topic, "--force", "--from", c.id[:8])
            receipt = self.done(c, "pub", topic, "4")
            self.assertEqual(receipt["number"], 4 if topic == "total" else 0)
        c.restart()
        a.join = b.join = c.address
        a.start()
        b.start()
        for topic in ORDERS:
            until(lambda: a.info(topic)["stores"][0].get("configuration", 0) > 1 << 32, "a follows the recovery")
            self.await_replicas(a, topic, 3)
            self.done(a, "pub", topic, "5", "--receipt", "all")
        c.kill()
        self.assertEqual(sorted(b.history("fifo")), list("12345"))
        self.assertEqual(b.history("total"), list("12345"))

    def test_a_replica_without_its_data_is_the_last_resort(self):
        a, b, c = self.lab.cluster()
        self.fill(a)
        for host in (a, b, c):
            host.kill()
        shutil.rmtree(self.lab.path("c/store"))
        c.join = None
        c.start()

        self.assertIn("has lost its data", c.run("topic", "recover", "total").text)
        for topic in ORDERS:
            self.done(c, "topic", "recover", topic, "--force")
            self.done(c, "pub", topic, "4")
            self.assertEqual(c.history(topic), ["4"])

    def test_a_rolling_restart_without_data_folders_keeps_an_ordered_topic(self):
        hosts = self.lab.cluster(disk=False)
        hosts[0].join = hosts[2].address
        self.done(hosts[0], "topic", "create", "t", "--order", "total")
        receipts = [self.done(hosts[0], "pub", "t", "x", "--receipt", "all")]
        for host in hosts:
            host.restart()
            self.assertIn(host.id, host.info("t")["replicas"])
            receipts.append(self.done(host, "pub", "t", "x"))
        self.assertEqual([receipt["number"] for receipt in receipts], [1, 2, 3, 4])
        self.assertEqual(len({receipt["generation"] for receipt in receipts}), 1)

    def test_a_memory_topic_starts_a_new_generation_when_its_voters_are_gone(self):
        a, b, c = self.lab.cluster("--set", "replicas.replace_after=1s", disk=False)
        self.done(a, "topic", "create", "t", "--order", "total")
        subscriber = a.sub("t")
        before = self.done(a, "pub", "t", "before", "--receipt", "all")
        b.kill()
        c.kill()

        self.await_replicas(a, "t", 1)
        after = self.done(a, "pub", "t", "after")

        self.assertGreater(after["generation"], before["generation"])
        until(lambda: payloads(subscriber) == ["before", "after"], "the subscriber continues")
        self.assertIn("topic_refused", [status["state"] for status in subscriber.objects("status")])


class Placement(Cluster):
    def test_a_leader_that_gave_its_replica_away_can_lead_again(self):
        soon = ("--set", "replicas.grow_after=1s")
        a = self.lab.node("a", *soon, "--set", "node.site=west", disk=True)
        b = self.lab.node("b", *soon, "--set", "node.site=east", disk=True, join=a)
        await_links([a, b])
        self.done(b, "topic", "create", "t", "--durability", "disk", "--order", "total", "--replicas", "1",
                  "--place", "site = 'west'")
        self.done(b, "pub", "t", "1")
        for site, old, payload in (("east", a, "2"), ("west", b, "3")):
            self.done(b, "topic", "update", "t", "--place", f"site = '{site}'")
            until(lambda old=old: "replica.deleted" in old.err(), "that the old copy is deleted")
            self.done(b, "pub", "t", payload)
        self.assertEqual(a.history("t"), list("123"))


class Leave(Cluster):
    def test_nodes_leave_one_by_one_and_the_last_one_has_everything(self):
        hosts = self.lab.cluster(names="abcd")
        self.fill(hosts[0])
        for count, payload in ((3, "4"), (1, "5"), (1, "6")):
            replicas = hosts[-1].info("total")["replicas"]
            leaving = next(host for host in hosts if host.id in replicas)
            hosts.remove(leaving)

            left = self.done(leaving, "leave")

            self.assertIn({"topic": "total", "replicas": count}, [
                {key: topic[key] for key in ("topic", "replicas")} for topic in left["topics"]], json.dumps(left))
            self.assertEqual(leaving.wait(), 0)
            for topic in ORDERS:
                self.done(hosts[0], "pub", topic, payload)
        last = hosts[0]
        self.assertEqual(sorted(last.history("fifo")), list("123456"))
        self.assertEqual(last.history("total"), list("123456"))
        self.need_exit(last.run("leave"), 3, "too few other nodes", "keeps running")
        self.assertEqual(self.done(last, "pub", "total", "7")["number"], 7)


if __name__ == "__main__":
    main()
