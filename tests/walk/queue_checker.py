# SPDX-License-Identifier: Apache-2.0
"""Accounts for every message of the walk's queues and group, by the answers that producers and consumers got.

  lost      a message with a receipt was never acknowledged, although its queue is on disk or has kept its majority
  twice     a message came again after its acknowledgement was confirmed, or a `once` key let two in
  lease     two deliveries have one lease
  refused   a refused message was delivered
  invented  a consumer got a message that nobody put into that queue
  unusable  a queue does not drain, or takes no message, after the faults have ended
"""
from collections import Counter
from dataclasses import replace

from checker import Fault, Topic
from plan import GROUP_TOPIC
from record import NEVER, Ending, QueueEnding


def queues_in(record):
    names = {item.topic for item in record.queue_changes + record.puts + record.takes} | set(record.queue_endings)
    return [(Group if name == GROUP_TOPIC else Queue)(record, name) for name in sorted(names)]


def check_queues(record):
    return [Fault(rule, queue.name, text) for queue in queues_in(record) for rule, text in queue.faults()]


class Queue:
    def __init__(self, record, name):
        self.record, self.name = record, name
        self.puts = {put.payload: put for put in record.puts if put.topic == name}
        self.takes = [take for take in record.takes if take.topic == name]
        self.changes = [one for one in record.queue_changes if one.topic == name and one.answer != "refused"]
        self.ending = record.queue_endings.get(name, QueueEnding(trouble="it was not examined"))

    def is_on_disk(self):
        return bool(self.changes) and all(change.contract and change.contract.disk for change in self.changes)

    def is_safe(self):
        """True if the queue is on disk, or was created once, was never removed, and has kept its majority."""
        return self.is_on_disk() or (self.has_one_life() and not self.has_lost_majority())

    def has_one_life(self):
        return [(change.answer, bool(change.contract)) for change in self.changes] == [("done", True)]

    def has_lost_majority(self):
        if self.is_on_disk() or not self.has_one_life():
            return False
        # The log of a queue is an ordered topic, which survives the same faults as any other.
        log = replace(self.record, changes=self.changes, events=[], readers=[], endings={self.name: Ending(1)})
        return not Topic(log, self.name).is_continuous(1)

    def acknowledged(self):
        return [put for put in self.puts.values() if put.answer == "receipt" and not self.is_repeat(put)]

    def is_repeat(self, put):
        """The receipt says that the put has added no message."""
        return put.receipt.get("duplicate")

    def owed(self):
        """The result of ack_and_put waits in the queue of its source for a while."""
        return {put.payload for put in self.acknowledged()
                if self.is_safe() and (not put.source or Queue(self.record, put.source).is_safe())}

    def on_disk(self):
        """Counts the messages with a receipt from a disk, and those of them that are owed."""
        stored = {put.payload for put in self.acknowledged()
                  if self.is_on_disk() and (not put.source or Queue(self.record, put.source).is_on_disk())}
        return len(stored), len(stored & self.owed())

    def faults(self):
        if self.ending.trouble:
            yield "unusable", self.ending.trouble
        got = {payload for take in self.takes for payload, _ in take.messages}
        wrong = {"invented": got - set(self.puts),
                 "refused": {payload for payload in got & set(self.puts) if self.puts[payload].answer == "refused"}}
        wrong["lost"] = set() if self.ending.trouble else self.lost()
        if self.is_safe():
            forwarded = self.forwarded_without_majority()
            twice = {payload for payload in self.repeated(got)
                     if not (payload in forwarded and self.record.excuse("forwarded_without_majority", payload))}
            wrong.update(twice=twice, lease=self.shared_leases())
        yield from ((rule, f"the messages {sorted(payloads)}") for rule, payloads in wrong.items() if payloads)

    def lost(self):
        """An acknowledgement with an unknown outcome may have taken the message."""
        settled = {payload for take in self.takes if take.ack != "none" for payload, _ in take.messages}
        return self.owed() - settled

    def forwarded_without_majority(self):
        """Guarantees: a queue in memory that has lost a majority "may also forward a message again"."""
        return {take.result for take in self.record.takes
                if take.result in self.puts and Queue(self.record, take.topic).has_lost_majority()}

    def is_confirmed(self, take):
        """ack_and_put does both or neither, so a delivered result proves the acknowledgement."""
        results = {payload for other in self.record.takes for payload, _ in other.messages}
        return take.ack == "done" or take.result in results

    def repeated(self, got):
        delivered = [put for put in self.puts.values() if put.payload in got]
        keys = Counter(put.once for put in delivered if put.once)
        twice = {put.payload for put in delivered if self.is_repeat(put) or keys[put.once] > 1}
        confirmed = [(payload, take) for take in self.takes if self.is_confirmed(take) for payload, _ in take.messages]
        twice |= {payload for payload, count in Counter(payload for payload, _ in confirmed).items() if count > 1}
        return twice | {payload for payload, first in confirmed for later in self.takes
                        if first.ack == "done" and later.began > first.ended and payload in dict(later.messages)}

    def shared_leases(self):
        deliveries = [message for take in self.takes for message in take.messages]
        uses = Counter(lease for _, lease in deliveries)
        return {payload for payload, lease in deliveries if lease and uses[lease] > 1}


class Group(Queue):
    """`changes` are the creations of its disk topic. A member may have started before them."""

    def created(self):
        return self.record.created(self.name)

    def is_safe(self):
        """After a loss, a group in memory reads events again."""
        return not self.record.may_have_group_in_memory(self.name)

    def is_repeat(self, put):
        """In a topic, `duplicate` only says that the publisher has sent the event again."""
        return False

    def is_remembered(self, take):
        """False if all nodes have since been down at once, and none had a data folder. That was another overlay."""
        until = take.ended
        for run in sorted(self.record.nodes, key=lambda run: run.ready):
            if run.ready <= until and run.ended >= take.began:
                until = NEVER if run.folder else max(until, run.ended)
        return until == NEVER or take.began > self.created()

    def acknowledged(self):
        """The group collects the events from its first `ready` on."""
        since = max(self.created(),
                    min((take.ended for take in self.takes if take.ready and self.is_remembered(take)), default=NEVER))
        return [put for put in super().acknowledged() if put.began > since]

    def owed(self):
        return {put.payload for put in self.acknowledged() if put.receipt["level"] != "accepted"}
