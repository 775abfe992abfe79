#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checker for the start of subscriptions can fail, and each allowance is narrow."""
import unittest

from record import IMPLICIT, Change, Contract, Ending, Event, Reader, Record, Run, View
from start_checker import check_starts

DISK = Contract(durability="disk")


class Starts(unittest.TestCase):
    """Writes the record of a publisher, a subscriber and one topic. Each step takes two seconds."""

    def setUp(self):
        self.publisher, self.subscriber = nodes = [Run("a1", "A"), Run("b1", "B")]
        self.record, self.time, self.mark = Record(nodes=nodes, endings={"w/t": Ending(IMPLICIT)}), 0, IMPLICIT

    def tick(self):
        self.time += 2
        return self.time

    def create(self, contract):
        self.record.changes.append(Change("w/t", self.publisher, View(), self.tick(), self.tick(), "done", 1, contract))
        self.mark = self.record.endings["w/t"].mark = 1

    def publish(self, level="stored", asked="", **line):
        seq = len(self.record.events) + 1
        self.record.events.append(Event("w/t", f"e{seq}", self.publisher, View(self.mark), self.tick(), self.tick(),
                                        asked, "receipt", {"id": f"A:1:{seq}", "level": level, **line}))
        return self.record.events[-1]

    def subscribe(self, pattern="w/t", kind="early"):
        self.reader = Reader(pattern, kind, self.subscriber, View(), self.tick())
        self.record.readers = [self.reader]
        self.give(t="status", state="ready", topic=pattern)

    def give(self, **item):
        self.reader.items.append((self.tick(), {"topic": "w/t", **item}))
        return self.reader.items[-1][1]

    def deliver(self, event, hops=0):
        return self.give(t="event", payload=event.payload, hops=hops)

    def expect(self, *rules):
        faults = check_starts(self.record)
        self.assertEqual({fault.rule for fault in faults}, set(rules), faults)

    def test_no_subscription_gets_an_older_event(self):
        event = self.publish()
        for pattern, kind in (("w/t", "early"), ("w/#", "early"), ("w/+", "early"), ("w/t", "live")):
            self.subscribe(pattern, kind)
            self.expect()
            self.deliver(event)
            self.expect("old")

    def test_only_a_later_removal_excuses_an_event_of_an_implicit_topic(self):
        removal = Change("w/t", self.publisher, View(IMPLICIT), self.tick(), self.tick(), "done")
        self.record.changes.append(removal)
        self.subscribe("w/+")
        self.publish()
        self.expect("missed")
        removal.ended = self.tick()
        self.expect()

    def test_an_event_may_be_in_transit_for_a_second(self):
        event = self.publish()
        self.subscribe()
        self.deliver(event)
        event.ended = self.reader.began - 0.9
        self.expect()
        event.ended = self.reader.began - 1.1
        self.expect("old")

    def test_an_event_that_waits_for_its_replicas_is_not_old(self):
        self.create(DISK)
        event = self.publish("accepted", "accepted")
        self.subscribe()
        self.deliver(event)
        self.expect()
        event.receipt["level"] = "stored"
        self.expect("old")

    def test_with_replicas_a_clock_excuses_no_repaired_event(self):
        self.create(DISK)
        event = self.publish()
        self.subscribe()
        item = self.deliver(event, hops=1)
        self.expect("old")
        self.publisher.clock = 90
        self.expect()
        item["hops"] = 0
        self.expect("old")

    def test_without_replicas_only_some_clocks_excuse_an_event(self):
        event = self.publish()
        self.subscribe()
        self.deliver(event)
        for self.subscriber.clock, rules in ((-90, ()), (90, ("old",)), (3600, ())):
            self.expect(*rules)

    def test_a_declaration_makes_publishers_send_events_again(self):
        event = self.publish()
        self.subscribe()
        self.create(DISK)
        self.deliver(event)
        self.expect()
        self.record.changes[0].began = self.tick()
        self.expect("old")

    def test_a_later_event_arrives_although_its_publisher_has_ended(self):
        self.subscribe("w/+")
        event = self.publish()
        self.publisher.ended = self.tick()
        self.expect("missed")
        self.deliver(event)
        self.expect()

    def test_a_gap_must_name_the_event(self):
        self.subscribe()
        self.publish()
        self.give(t="gap", publisher="A", incarnation=1, first=2, last=3)
        self.give(t="gap", publisher="A", incarnation=2, first=1, last=1)
        self.expect("missed")
        self.give(t="gap", publisher="A", incarnation=1, first=1, last=1)
        self.expect()

    def test_a_gap_without_a_publisher_must_name_the_place(self):
        self.subscribe()
        self.publish()
        gap = self.give(t="gap", publisher="a" * 52, incarnation=0, first=2, last=3)
        self.expect("missed")
        gap["first"] = 1
        self.expect()

    def test_a_gap_must_name_the_number(self):
        self.create(Contract(order="total", durability="disk"))
        self.subscribe()
        self.publish("ordered", number=5)
        self.give(t="gap", numbers=[1, 4])
        self.expect("missed")
        self.give(t="gap", numbers=[5, 5])
        self.expect()

    def test_a_gap_with_a_period_excuses_only_earlier_events(self):
        self.subscribe()
        self.publish()
        self.give(t="gap", between_us=[0, 1])
        self.expect()
        self.publish()
        self.expect("missed")

    def test_an_event_that_only_its_publisher_held_may_end_with_it(self):
        self.subscribe()
        self.publish("accepted", "accepted")
        self.expect("missed")
        self.publisher.ended = self.tick()
        self.expect()

    def test_an_outbox_keeps_an_event_for_subscribers(self):
        self.create(DISK)
        self.subscribe()
        self.publish("accepted", "accepted")
        self.publisher.ended, self.publisher.leaf = self.tick(), "x"
        self.expect("missed")

    def test_only_a_blank_first_node_may_overlook_a_subscriber(self):
        self.subscribe()
        event = self.publish("accepted")
        self.publisher.ended = self.tick()
        self.expect("missed")
        self.publisher.blank = True
        self.expect()
        event.view.met = True
        self.expect("missed")

    def test_a_publisher_may_end_before_it_notices_a_partition(self):
        self.subscribe()
        event = self.publish("accepted")
        self.publisher.ended = event.ended + 0.5
        self.record.cuts = [(event.began, event.ended + 1)]
        self.expect()
        self.assertEqual([exception for exception, _ in self.record.excused], ["ended_in_partition"])
        for cut in ((event.began, event.ended), (event.began - 4, event.ended + 1), (event.ended + 0.1, 100)):
            self.record.cuts = [cut]
            self.expect("missed")

    def test_a_subscription_becomes_ready(self):
        self.subscribe()
        self.reader.items.clear()
        self.expect("unusable")


if __name__ == "__main__":
    unittest.main()
