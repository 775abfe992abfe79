#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checker for outboxes can fail, and each allowance is narrow."""
import unittest

from leaf_checker import check_leaves
from record import IMPLICIT, Change, Contract, Ending, Event, Reader, Record, Run, View


class Outboxes(unittest.TestCase):
    """Writes the record of one node, one disk topic and its leaves. Each step takes one second."""

    def setUp(self):
        self.node, self.time = Run("a1"), 0
        self.creation = Change("t", self.node, View(), self.tick(), self.tick(), "done", 1, Contract(durability="disk"))
        self.record = Record(nodes=[self.node], changes=[self.creation], endings={"t": Ending(1)})
        self.boot()

    def tick(self):
        self.time += 1
        return self.time

    def boot(self, leaf="x"):
        """Kills the running leaf, and starts one."""
        for run in self.record.leaves[-1:]:
            run.ended, run.signalled, run.code = self.tick(), True, -9
        self.record.leaves.append(Run(f"{leaf}{self.tick()}", leaf=leaf))

    def publish(self, answer="receipt", view=None):
        event = Event("t", f"e{self.time}", self.record.leaves[-1], view or View(1), self.tick(), self.tick(),
                      "accepted", answer, {"level": "accepted"})
        self.record.events.append(event)
        return event

    def history(self, *events):
        items = [(self.tick(), {"t": "event", "topic": "t", "payload": event.payload}) for event in events]
        self.record.readers = [Reader("t", "history", self.node, View(1), self.tick(), self.tick(), complete=True,
                                      final=True, items=items)]

    def expect(self, *rules):
        faults = check_leaves(self.record)
        self.assertEqual({fault.rule for fault in faults}, set(rules), faults)

    def test_an_accepted_event_survives_the_kill_of_its_leaf(self):
        event = self.publish()
        self.boot()
        self.history()
        self.expect("lost")
        self.history(event)
        self.expect()

    def test_a_gap_does_not_excuse_an_event(self):
        self.publish()
        self.history()
        self.record.readers[0].items.append((self.tick(), {"t": "gap", "topic": "t", "between_us": [0, 99]}))
        self.expect("lost")

    def test_a_topic_without_a_history_has_lost_its_events(self):
        self.publish()
        self.record.endings["t"] = Ending(IMPLICIT)
        self.expect("lost")

    def test_an_event_without_a_receipt_arrives_at_most_once(self):
        event = self.publish("unknown")
        self.history()
        self.expect()
        self.history(event, event)
        self.expect("twice")

    def test_a_first_use_is_owed_if_the_overlay_is_whole(self):
        event = self.publish(view=View(IMPLICIT))
        self.history()
        self.expect()
        event.view.whole = True
        self.expect("lost")

    def test_a_leaf_must_remember_the_topic_after_a_restart(self):
        first = self.publish()
        self.boot()
        self.publish(view=View(IMPLICIT))
        self.history(first)
        self.expect("lost")

    def test_the_events_of_one_command_keep_their_order(self):
        first = self.publish()
        second = self.publish(view=first.view)
        second.began = first.began
        self.history(second, first)
        self.expect("order")
        second.view = View(1)
        self.expect()

    def test_only_a_causal_topic_may_swap_two_boots(self):
        first = self.publish()
        self.boot()
        self.history(self.publish(), first)
        self.expect("order")
        self.creation.contract = Contract(order="causal", durability="disk")
        self.expect()

    def test_a_causal_topic_orders_one_boot(self):
        self.creation.contract = Contract(order="causal", durability="disk")
        first = self.publish()
        self.history(self.publish(), first)
        self.expect("order")

    def test_two_leaves_have_no_order(self):
        first = self.publish()
        self.boot("y")
        self.history(self.publish(), first)
        self.expect()

    def test_an_outbox_drains(self):
        self.record.leaf_troubles.append("it does not drain")
        self.expect("unusable")

    def test_a_leaf_does_not_end_by_itself(self):
        self.record.leaves[0].code = 0
        self.expect("node")


if __name__ == "__main__":
    unittest.main()
