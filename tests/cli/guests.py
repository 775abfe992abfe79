#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The identity of guests, and topics that have had more guests than they have room for streams."""
import os
import shutil
import signal
import subprocess

from harness import LabTest, main

STREAMS, RUNS = 4, 10
AT_NODE = {"BOATO_NODE_NAME": "a"}


def publisher_of(event_id):
    return event_id.split(":")[0]


class Guests(LabTest):
    def start_node(self, streams=STREAMS, **more):
        self.node = self.lab.node("a", "--data-dir", self.lab.path("a"), "--set", f"limits.streams_max={streams}",
                                  **more)

    def subscribe(self):
        return self.lab.sub("t", "t", "--json", env=AT_NODE)

    def publish(self, payload, *args, env=None):
        """The ID of the event."""
        result = self.lab.run("pub", "t", payload, "--join", self.node.address, "--json", *args, env=env)
        self.assertEqual(result.code, 0, result.text + result.error)
        return result.objects()[0]["id"]

    def running_guest(self):
        """A guest that has published one event and waits for more input, and the ID of that event."""
        guest = self.lab.start("guest", "pub", "t", "--lines", "--join", self.node.address, "--json",
                               stdin=subprocess.PIPE)
        guest.write(b"first\n")
        guest.need(lambda: guest.objects("receipt"), "a receipt")
        return guest, guest.objects("receipt")[0]["id"]

    def run_many(self, *contract):
        self.start_node()
        if contract:
            self.assertEqual(self.lab.run("topic", "create", "t", *contract, env=AT_NODE).code, 0)
        subscriber = self.subscribe()
        ids = [self.publish(str(run)) for run in range(RUNS)]
        subscriber.need(lambda: len(subscriber.objects("event")) >= RUNS, "all events")
        self.assertEqual([event["id"] for event in subscriber.objects("event")], ids)
        self.assertEqual(subscriber.objects("gap"), [])
        self.assertEqual(len(set(ids)), RUNS)
        self.assertEqual(len({publisher_of(event_id) for event_id in ids}), 1)

    def need_history_after_restart(self):
        self.node.stop()
        self.start_node()
        self.publish(str(RUNS))
        history = self.lab.run("sub", "t", "--from", "beginning", "--exit-at-end", env=AT_NODE)
        self.assertEqual((history.code, sorted(map(int, history.text.split()))), (0, list(range(RUNS + 1))))

    def test_more_runs_than_streams_in_a_plain_topic(self):
        self.run_many()

    def test_more_runs_than_streams_in_a_disk_topic(self):
        self.run_many("--durability", "disk")
        self.need_history_after_restart()

    def test_more_runs_than_streams_in_an_ordered_disk_topic(self):
        self.run_many("--durability", "disk", "--order", "total")
        self.need_history_after_restart()

    def test_concurrent_and_killed_guests_never_share_an_event_id(self):
        self.start_node(100)
        self.subscribe()
        guest, first = self.running_guest()
        beside = self.publish("beside")
        guest.kill()
        after = self.publish("after")
        self.assertEqual(len({publisher_of(event_id) for event_id in (first, beside, after)}), 3)

    def test_a_clock_that_is_behind_the_last_run_gives_a_new_event_id(self):
        self.start_node()
        self.subscribe()
        first = self.publish("first")
        with open(self.lab.path("state/boato/guest-0/peer/incarnation"), "w") as file:
            file.write(f"{2 ** 55}\n")
        ids = [self.publish("again") for _ in range(2)]
        self.assertEqual({publisher_of(event_id) for event_id in ids}, {publisher_of(first)})
        self.assertEqual(len({first, *ids}), 3)

    def test_a_copied_damaged_or_unusable_state_folder_gives_a_fresh_key(self):
        self.start_node()
        self.subscribe()
        ids = [self.publish("original")]
        shutil.copytree(self.lab.path("state"), self.lab.path("copy"))
        ids.append(self.publish("copy", env={"XDG_STATE_HOME": self.lab.path("copy")}))
        os.truncate(self.lab.path("state/boato/guest-0/peer/identity"), 3)
        ids.append(self.publish("damaged"))
        with open(self.lab.path("file"), "w"):
            ids.append(self.publish("unusable", env={"XDG_STATE_HOME": self.lab.path("file")}))
        self.assertEqual(len({publisher_of(event_id) for event_id in ids}), 4)

    def test_a_guest_beyond_the_limit_gets_no_receipt_and_the_name_of_the_limit(self):
        self.start_node(1)
        self.subscribe()
        self.running_guest()
        result = self.lab.run("pub", "t", "x", "--join", self.node.address, "--json")
        self.assertEqual(result.code, 6)
        self.assertEqual(result.objects()[0]["t"], "unknown")
        self.assertIn("limits.streams_max", result.objects()[0]["detail"])

    def test_a_guest_says_why_an_outcome_is_unknown(self):
        self.start_node()
        result = self.lab.run("pub", "nobody", "x", "--join", self.node.address, "-W", "1ms")
        self.need_exit(result, 6, "unknown", "within 1")

    def test_a_guest_waits_for_subscribers(self):
        self.start_node()
        subscriber = self.subscribe()
        self.publish("x", "--wait-subs", "1")
        subscriber.need(lambda: subscriber.objects("event"), "the event")
        self.need_exit(self.lab.run("pub", "t", "y", "--join", self.node.address, "--wait-subs", "2", "-W", "1s"), 6)

    def test_a_guest_waits_longer_for_a_slow_seed_than_for_a_refusal_or_its_timeout(self):
        self.start_node()
        self.node.send(signal.SIGSTOP)
        patient = self.lab.start("patient", "topic", "ls", "--join", self.node.address)
        self.need_exit(self.lab.run("pub", "t", "x", "--join", self.node.address, "-W", "1s"), 3, "cannot join")
        self.need_exit(self.lab.run("pub", "t", "x", "--join", self.lab.address()), 3, "Connection refused")
        self.node.send(signal.SIGCONT)
        self.assertEqual(patient.wait(), 0, patient.err())


if __name__ == "__main__":
    main()
