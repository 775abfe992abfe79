# SPDX-License-Identifier: Apache-2.0
"""Judges the events that leaves have published to disk topics, by the history at the end of the walk.

  lost      an event with a receipt from an outbox is not in the history
  twice     an event of a leaf is in the history twice
  order     the history has the events of a leaf in another order than their publisher's
  unusable  an outbox does not drain after the faults have ended
  node      a leaf crashed
"""
from collections import Counter
from itertools import combinations

from checker import Fault, Topic, describe
from record import IMPLICIT


def check_leaves(record):
    faults = [Fault("unusable", "", text) for text in record.leaf_troubles]
    faults += [Fault("node", "", f"{run.name} ended with {run.code}") for run in record.leaves
               if run.code not in ((None, 0, 8, -9) if run.signalled else (None,))]
    for name in sorted({event.topic for event in record.events if event.run.leaf}):
        faults += [Fault(rule, name, text) for rule, text in Outboxes(record, name).faults()]
    return faults


def precedes(one, other):
    """The events of one command share a view, and each is sent after the answer to the one before."""
    return one.answer == "receipt" and (one.ended < other.began or one.view is other.view and one.ended < other.ended)


class Outboxes:
    """The events of all leaves in one disk topic that is never removed."""

    def __init__(self, record, name):
        self.topic, self.created = Topic(record, name), record.created(name)
        self.events = [event for event in self.topic.events.values() if event.run.leaf]

    def owed(self):
        """The events with a receipt, from the first one on for which their leaf had to know the disk topic.

        A name is implicit for a leaf that first uses it through a parent that is cut off from the declaration.
        """
        receipts = [event for event in self.events if event.answer == "receipt" and event.began > self.created]
        informed = [event for event in receipts if event.view.mark not in (None, IMPLICIT) or event.view.whole]
        return [event for event in receipts
                if any(first is event or first.run.leaf == event.run.leaf and precedes(first, event)
                       for first in informed)]

    def faults(self):
        if self.topic.ending.trouble:
            return  # checker.py reports it
        histories = [(reader, [item["payload"] for _, item in items if item["t"] == "event"])
                     for reader, items in self.topic.readers if reader.kind == "history"]
        for reader, payloads in histories:
            yield from ((rule, f"{describe(reader)} {text}") for rule, text in self.sequence(payloads))
        finals = [payloads for reader, payloads in histories if reader.final and reader.complete]
        lost = [f"{event.payload} of {event.run.name}" for event in self.owed()
                if not finals or any(event.payload not in payloads for payloads in finals)]
        if lost:
            yield "lost", f"the history lacks {lost}"

    def sequence(self, payloads):
        own = {event.payload: event for event in self.events}
        if twice := [payload for payload, count in Counter(payloads).items() if count > 1 and payload in own]:
            yield "twice", f"got {twice}"
        events = [own[payload] for payload in dict.fromkeys(payloads) if payload in own]
        swapped = [f"{earlier.payload} of {earlier.run.name} before {later.payload} of {later.run.name}"
                   for earlier, later in combinations(events, 2)
                   if self.are_ordered(earlier.run, later.run) and precedes(later, earlier)]
        if swapped:
            yield "order", f"got {swapped[0]}, and {len(swapped) - 1} more such pairs"

    def are_ordered(self, one, other):
        """A causal topic orders only the events of one boot."""
        return one is other or (one.leaf == other.leaf and self.topic.contract.order != "causal")
