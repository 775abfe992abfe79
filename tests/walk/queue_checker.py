# SPDX-License-Identifier: Apache-2.0
"""Accounts for every message of the walk's queues, by the answers that its producer and its consumers got.

  lost      a message with a receipt was never acknowledged, although its queue has kept its majority
  twice     a message came again after its acknowledgement was confirmed, or a `once` key let two in
  lease     two deliveries have one lease
  refused   a refused message was delivered
  invented  a consumer got a message that nobody put into that queue
  unusable  a queue does not drain, or takes no message, after the faults have ended
"""
from collections import Counter
from dataclasses import replace

from checker import Fault, Topic
from record import Ending, QueueEnding


def check_queues(record):
    names = {item.topic for item in record.queue_changes + record.puts + record.takes} | set(record.queue_endings)
    return [Fault(rule, name, text) for name in sorted(names) for rule, text in Queue(record, name).faults()]


class Queue:
    def __init__(self, record, name):
        self.puts = {put.payload: put for put in record.puts if put.topic == name}
        self.takes = [take for take in record.takes if take.topic == name]
        self.changes = [one for one in record.queue_changes if one.topic == name and one.answer != "refused"]
        self.ending = record.queue_endings.get(name, QueueEnding(trouble="it was not examined"))
        # The log of a queue is an ordered topic, which survives the same faults as any other.
        self.log = Topic(replace(record, changes=self.changes, events=[], readers=[],
                                 endings={name: Ending(1, self.ending.replicas)}), name)

    def is_safe(self):
        """True if the queue was created once, was never removed, and has kept its majority."""
        if [(change.answer, bool(change.contract)) for change in self.changes] != [("done", True)]:
            return False
        return self.log.is_continuous(1) and not self.ending.recovered

    def faults(self):
        if self.ending.trouble:
            yield "unusable", self.ending.trouble
        got = {payload for take in self.takes for payload, _ in take.messages}
        wrong = {"invented": got - set(self.puts),
                 "refused": {payload for payload in got & set(self.puts) if self.puts[payload].answer == "refused"}}
        if self.is_safe():
            wrong.update(lost=self.lost(), twice=self.repeated(got), lease=self.shared_leases())
        yield from ((rule, f"the messages {sorted(payloads)}") for rule, payloads in wrong.items() if payloads)

    def lost(self):
        """An acknowledgement with an unknown outcome may have taken the message."""
        settled = {payload for take in self.takes if take.ack != "none" for payload, _ in take.messages}
        owed = {put.payload for put in self.puts.values()
                if put.answer == "receipt" and not put.receipt.get("duplicate")}
        return set() if self.ending.trouble else owed - settled

    def repeated(self, got):
        delivered = [put for put in self.puts.values() if put.payload in got]
        keys = Counter(put.once for put in delivered if put.once)
        twice = {put.payload for put in delivered if put.receipt.get("duplicate") or keys[put.once] > 1}
        confirmed = [(payload, take) for take in self.takes if take.ack == "done" for payload, _ in take.messages]
        twice |= {payload for payload, count in Counter(payload for payload, _ in confirmed).items() if count > 1}
        return twice | {payload for payload, first in confirmed for later in self.takes
                        if later.began > first.ended and payload in dict(later.messages)}

    def shared_leases(self):
        deliveries = [message for take in self.takes for message in take.messages]
        uses = Counter(lease for _, lease in deliveries)
        return {payload for payload, lease in deliveries if uses[lease] > 1}
