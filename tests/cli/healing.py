#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A replica with a damaged, hanging or failed disk heals without a command, and no decision counts on it meanwhile."""
import glob
import os
import re
import signal

from fleet_lab import NO_QUORUM, ORDERED, WAIT, FleetTest, await_admission
from harness import kill_all, main, until
from harness.bad_disk import BadDisk, spoil

EVENTS = [f"e{number}" for number in range(20)]


def problems(node):
    return {problem["kind"] for problem in node.run("health", "--json").objects()[0]["problems"]}


class Healing(FleetTest):
    def start(self, *contract):
        self.disk = BadDisk(self.lab, "c")
        self.addCleanup(self.disk.set)
        a, b = self.lab.cluster("--set", "replicas.grow_after=1s", names="ab")
        c = self.lab.node("c", "--set", "replicas.grow_after=1s", join=a, disk=True, env=self.disk.env)
        await_admission([a, b, c])
        a.run("topic", "create", "t", "--durability", "disk", *contract).ok()
        self.store = self.lab.path("c/store")
        return a, b, c

    def leave_alone(self, a, b, c):
        """Afterwards, only the store of c can answer."""
        until(lambda: a.run("nodes", "check", "b").code == 0, "c is current")
        kill_all([a, b, c])
        c.join = None
        c.start()
        c.run("topic", "recover", "t", "--force").ok()

    def put_keys(self, node):
        for key in "vwxyz":
            node.run("pub", "t", f"value-of-{key}", "-k", key, "--receipt", "all", *WAIT).ok()

    def need_keys(self, node):
        values = node.run("sub", "t", "--from", "last", "--exit-at-end", *WAIT).ok().text.split()
        self.assertEqual(sorted(values), [f"value-of-{key}" for key in "vwxyz"])

    def test_a_reader_gets_a_damaged_last_value_that_has_outlived_the_retention(self):
        a, b, c = self.start("--retain", "1s")
        self.put_keys(a)
        until(lambda: c.info("t")["kept"] == 0, "the events have expired")
        c.stop()
        spoil(self.store, b"value-of-x")
        c.start()
        self.need_keys(c)
        c.need(lambda: "store.repaired" in c.err(), "the repair")
        self.leave_alone(a, b, c)
        self.need_keys(c)

    def test_the_scrubber_repairs_what_nobody_reads(self):
        a, _, c = self.start()
        self.put_keys(a)
        c.restart()
        spoil(self.store, b"value-of-x")
        c.need(lambda: "store.repaired" in c.err(), "the repair")
        until(lambda: c.run("doctor", self.lab.path("c")).code == 0, "a sound store")

    def test_a_running_node_refills_a_store_whose_segment_was_deleted(self):
        a, b, c = self.start("--order", "total")
        self.send(c, "t", EVENTS[:10])
        for segment in glob.glob(f"{self.store}/events.log-*"):
            os.unlink(segment)
        self.send(c, "t", EVENTS[10:15])
        c.need(lambda: "store.set_aside" in c.err(), "a new store")
        until(lambda: a.run("nodes", "check", "b").code == 0, "c is current")
        b.kill()
        self.send(c, "t", EVENTS[15:])
        self.leave_alone(a, b, c)
        self.assertEqual(c.history("t"), EVENTS)

    def test_a_store_that_cannot_open_is_refilled_only_if_the_others_hold_everything(self):
        a, b, c = self.start("--retain", "1s")
        self.put_keys(a)
        until(lambda: a.info("t")["kept"] + b.info("t")["kept"] == 0, "the events have expired")
        kill_all([b, c])
        os.unlink(f"{self.store}/events.mark")
        c.start(wait=False)
        warning = "store.waiting.* on b are down or behind: .* --rescue"
        c.need(lambda: re.search(warning, c.err()), "the warning")
        self.assertEqual(c.lines(), [])
        self.assertFalse(os.path.exists(f"{self.store}/damaged"))
        b.start()
        c.ready()
        self.assertTrue(os.path.exists(f"{self.store}/damaged/events.db"))
        self.leave_alone(a, b, c)
        self.need_keys(c)

    def test_a_hanging_disk_is_named_and_forbids_the_stop_of_another_replica(self):
        a, _, c = self.start("--order", "total")
        a.run("pub", "t", "first", "--receipt", "all", *WAIT).ok()
        self.disk.set("h")
        self.send(a, "t", EVENTS)
        until(lambda: "hangs" in c.status()["store_reason"] and "hangs" in c.err(), "c names its disk")
        until(lambda: "store_unwritable" in problems(a), "health names the disk")
        self.need_exit(a.run("nodes", "check", "b"), NO_QUORUM)
        self.disk.set()
        until(lambda: a.run("nodes", "check", "b").code == 0, "c is current")

    def test_a_spare_node_replaces_a_failed_store(self):
        a, _, c = self.start("--order", "total")
        a.run("pub", "t", "first", "--receipt", "all", *WAIT).ok()
        self.disk.set("s")
        self.send(a, "t", EVENTS)
        until(lambda: c.status()["store"] == "failed", "the failure")
        self.need_exit(a.run("nodes", "check", "b"), NO_QUORUM)
        self.lab.node("d", join=a, disk=True)
        self.await_replicas(a, "t", "abd")

    def test_a_restarted_node_is_ready_when_it_has_caught_up(self):
        a, _, c = self.start()
        a.run("pub", "t", "first", "--receipt", "all", *WAIT).ok()
        c.kill()
        self.send(a, "t", ["x" * 1000] * 10_000)
        c.start()
        self.assertEqual(c.info("t")["kept"], 10_001)

    def test_health_warns_of_a_node_that_would_found_a_second_overlay(self):
        a, _, _ = self.start()
        risks = a.run("health", "--json").objects()[0]["risks"]
        self.assertEqual([subject["name"] for risk in risks for subject in risk["subjects"]], ["a"])
        self.assertRegex(a.run("health").text, "warning .* second overlay")


class HandOver(FleetTest):
    def test_a_hand_over_that_does_not_finish_fails_and_its_copy_can_be_recovered(self):
        disk = BadDisk(self.lab, "a")
        self.addCleanup(disk.set)
        a = self.lab.node("a", disk=True, env=disk.env)
        a.run("topic", "create", "t", *ORDERED, "--replicas", "1").ok()
        b = self.lab.node("b", join=a, disk=True)
        await_admission([a, b])
        for number, event in enumerate(EVENTS[:6]):
            self.send((a, b)[number % 2], "t", [event])
        a.kill()
        a.start()
        self.assertEqual(a.history("t"), EVENTS[:6])
        await_admission([a, b])
        disk.set("h")  # a can still be read, but cannot commit the change of replicas.
        a.send(signal.SIGTERM)
        a.need(lambda: "node.at_risk" in a.err(), "the end of the hand-over")
        disk.set("s")
        self.assertEqual(a.wait(), 6, a.err())
        self.assertIn("the hand-over of t did not finish", a.err())
        b.run("topic", "recover", "t", "--force").ok()
        self.assertEqual(self.send(b, "t", EVENTS[6:7])[0]["number"], 7)
        self.assertEqual(b.history("t"), EVENTS[:7])


if __name__ == "__main__":
    main()
