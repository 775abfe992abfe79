#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checker for queues can fail, and each allowance is narrow."""
import unittest

from queue_checker import check_queues
from record import Change, Contract, Put, QueueEnding, Record, Run, Take, View

PEERS = ("A", "B", "C")


class Accounting(unittest.TestCase):
    """Writes the record of three nodes and one queue. Each step takes one second."""

    def setUp(self):
        self.a, self.b, self.c = nodes = [Run(peer.lower(), peer) for peer in PEERS]
        self.ending = QueueEnding(PEERS)
        self.record, self.time = Record(nodes=nodes, queue_endings={"q": self.ending}), 0
        self.creation = self.change(mark=1, contract=Contract(order="total"), replicas=PEERS)

    def tick(self):
        self.time += 1
        return self.time

    def change(self, **declared):
        change = Change("q", self.a, View(whole=True), self.tick(), self.tick(), "done", **declared)
        self.record.queue_changes.append(change)
        return change

    def put(self, answer="receipt", once="", **line):
        self.record.puts.append(Put("q", f"m{self.tick()}", once, answer, line))
        return self.record.puts[-1].payload

    def take(self, payload, ack="done", lease=None):
        self.record.takes.append(Take("q", self.tick(), self.tick(), [(payload, lease or self.tick())], ack))
        return self.record.takes[-1]

    def kill(self, *runs, back=True):
        for run in runs:
            run.ended = self.tick()
        for run in runs if back else ():
            run.back = self.tick()
            self.record.nodes.append(Run(run.name + "2", run.peer))

    def expect(self, *rules):
        faults = check_queues(self.record)
        self.assertEqual({fault.rule for fault in faults}, set(rules), faults)

    def test_a_message_is_owed_until_a_consumer_may_have_acknowledged_it(self):
        message = self.put()
        self.put("unknown")
        self.expect("lost")
        self.take(message, ack="none")
        self.expect("lost")
        self.take(message, ack="unknown")
        self.expect()
        self.take(message)
        self.expect()

    def test_a_queue_in_memory_survives_one_replica_but_not_two(self):
        self.put()
        self.kill(self.a)
        self.expect("lost")
        self.kill(self.b, self.c)
        self.expect()

    def test_a_queue_on_disk_survives_all_replicas_unless_they_are_gone_for_good(self):
        self.creation.contract = Contract(order="total", durability="disk")
        self.put()
        self.kill(self.a, self.b, self.c)
        self.expect("lost")
        self.kill(*self.record.nodes[-2:], back=False)
        self.expect()

    def test_a_recovery_may_lose_messages(self):
        self.put()
        self.ending.recovered = True
        self.expect()

    def test_a_removal_loses_messages_unless_it_was_refused(self):
        self.put()
        removal = self.change()
        self.expect()
        removal.answer = "refused"
        self.expect("lost")

    def test_a_confirmed_acknowledgement_is_final(self):
        message = self.put()
        first = self.take(message)
        second = self.take(message, ack="none")
        self.expect("twice")
        second.began = first.began
        self.expect()
        second.ack = "done"
        self.expect("twice")

    def test_a_once_key_lets_one_message_in(self):
        self.take(self.put(once="k"))
        self.put(once="k", duplicate=True)
        self.expect()
        self.take(self.put("unknown", once="k"))
        self.expect("twice")

    def test_a_duplicate_is_not_delivered(self):
        self.take(self.put(once="k", duplicate=True))
        self.expect("twice")

    def test_a_lease_is_delivered_once(self):
        message = self.put()
        self.take(message, ack="none", lease="x")
        self.take(message, lease="x")
        self.expect("lease")

    def test_no_fault_excuses_a_refused_or_invented_message(self):
        self.kill(self.a, self.b, self.c)
        self.take(self.put("refused"))
        self.take("other")
        self.expect("refused", "invented")

    def test_a_queue_must_work_in_the_end(self):
        self.ending.trouble = "it does not drain"
        self.expect("unusable")
        self.record.queue_endings.clear()
        self.expect("unusable")


if __name__ == "__main__":
    unittest.main()
