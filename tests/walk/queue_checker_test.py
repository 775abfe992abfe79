#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checker for queues can fail, and each allowance is narrow."""
import unittest

from plan import GROUP_TOPIC
from queue_checker import check_queues
from record import Change, Contract, Put, QueueEnding, Record, Run, Take, View

PEERS = ("A", "B", "C")


class Accounting(unittest.TestCase):
    """Writes the record of three nodes and one queue. Each step takes one second."""

    def setUp(self):
        self.a, self.b, self.c = nodes = [Run(peer.lower(), peer) for peer in PEERS]
        self.ending = QueueEnding()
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

    def test_nothing_excuses_a_queue_on_disk(self):
        self.creation.contract, self.creation.answer = Contract(order="total", durability="disk"), "unknown"
        self.put()
        self.kill(self.a, self.b, self.c, back=False)
        self.expect("lost")

    def test_a_delivered_result_proves_its_acknowledgement(self):
        message, result = self.put(), self.put("unknown")
        self.take(message, ack="unknown").result = result
        self.take(message)
        self.expect()
        self.take(result)
        self.expect("twice")

    def test_only_a_source_that_has_lost_its_majority_may_forward_a_message_twice(self):
        self.record.queue_changes.append(Change("target", self.a, View(whole=True), 0, 1, "done", mark=1,
                                                contract=Contract(order="total", durability="disk")))
        self.record.queue_endings["target"] = QueueEnding()
        self.record.puts.append(Put("target", "result", "", "receipt", {}))
        self.take(self.put()).result = "result"
        for _ in range(2):
            self.take("result").topic = "target"
        self.expect("twice")
        self.kill(self.a, self.b)
        self.expect()

    def test_a_group_is_owed_the_stored_events_after_its_first_ready(self):
        self.creation.contract = Contract(durability="disk")
        self.record.queue_endings = {GROUP_TOPIC: self.ending}
        self.take(self.put(level="stored")).ready = True
        self.put(level="stored")
        for item in self.record.queue_changes + self.record.puts + self.record.takes:
            item.topic = GROUP_TOPIC
        self.expect()
        self.record.puts[-1].began = self.tick()
        self.expect("lost")

    def test_a_group_that_is_older_than_its_topic_lasts_as_long_as_a_node_or_a_folder(self):
        self.record.queue_endings = {GROUP_TOPIC: self.ending}
        self.record.takes.append(Take(GROUP_TOPIC, self.tick(), self.tick(), ready=True))
        for run in self.record.nodes:
            run.ready = 0
        self.kill(self.a, self.b, back=False)
        self.creation.contract, self.creation.ended = Contract(durability="disk"), self.tick()
        self.put(level="stored", duplicate=True)
        self.creation.topic = self.record.puts[0].topic = GROUP_TOPIC
        self.record.puts[0].began = self.tick()
        self.expect("lost")
        self.c.ended = self.a.ended
        self.expect()
        self.c.folder = True
        self.expect("lost")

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
