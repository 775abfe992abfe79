# SPDX-License-Identifier: Apache-2.0
"""Judges where subscriptions begin, above all those that start while their node or leaf does.

  old       a subscription got an event that was acknowledged more than a second before its call
  missed    an early subscription got neither a later acknowledged event nor a gap for it
  unusable  an early subscription is not ready after the faults have ended
"""
from checker import QUORUM_LEVELS, UNNAMED_STREAM, Fault, Topic, describe, is_open_gap, stream_of
from leaf_checker import Outboxes
from plan import LEAF_TOPICS
from record import IMPLICIT, NEVER

IN_TRANSIT_SECONDS = 1
PARTITION_NOTICED_SECONDS = 5
IMPLICIT_RETENTION_SECONDS = 600  # that of a declared topic is longer than any error of a clock


def check_starts(record):
    return [Fault(rule, name, text) for name in sorted(record.endings) for rule, text in Starts(record, name).faults()]


def covers(gap, event, numbers):
    """True if the gap names the event's place in its stream, or one of its numbers in the total order."""
    if "numbers" in gap:
        return any(gap["numbers"][0] <= number <= gap["numbers"][1] for number in numbers)
    publisher, incarnation, seq = event.receipt["id"].split(":")
    return stream_of(gap) in ((publisher, int(incarnation)), UNNAMED_STREAM) and gap["first"] <= int(seq) <= gap["last"]


class Starts:
    def __init__(self, record, name):
        self.record, self.topic = record, Topic(record, name)
        self.from_outboxes = {event.payload for event in Outboxes(record, name).owed()}
        self.events = {payload: event for payload, event in self.topic.events.items() if event.answer == "receipt"}

    def life_of(self, event, until):
        """The mark under which the event was published, or None if that life of the topic may have ended by then.

        When a declaration replaces a topic, or a new generation begins, publishers send their events again.
        """
        topic = self.topic
        if not any(declaration.began < until for declaration in topic.declarations):
            return IMPLICIT
        mark = topic.ending.mark if event.payload in self.from_outboxes else topic.mark_of(event)
        if not topic.lasts(mark, until):
            return None
        return mark if topic.name in LEAF_TOPICS or topic.is_continuous(mark) else None

    def faults(self):
        for reader, items in self.topic.readers:
            if reader.kind in ("live", "early"):
                old = [f"{item['payload']} (acknowledged at {self.events[item['payload']].ended:.2f})"
                       for at, item in items if item["t"] == "event" and self.is_old(reader, at, item)]
                if old:
                    yield "old", f"{describe(reader)} got {old}"
            if reader.kind == "early" and reader.ended == NEVER and self.topic.ending.mark in self.topic.contracts:
                yield from self.later_events(reader, items)

    def is_old(self, reader, at, item):
        event, limit = self.events.get(item["payload"]), reader.began - IN_TRANSIT_SECONDS
        if not event or event.ended >= limit or (mark := self.life_of(event, at)) is None:
            return False
        contract, lead = self.topic.contracts[mark], event.run.clock - reader.run.clock
        seems_new = event.ended + lead >= limit
        if not (contract.disk or contract.uniform):
            is_misdated = seems_new or (mark == IMPLICIT and -lead > IMPLICIT_RETENTION_SECONDS)
        elif event.receipt["level"] not in QUORUM_LEVELS:
            return False  # it may have waited at its publisher, and been stored after the call
        else:
            is_misdated = seems_new and item["hops"]  # an event from a repair has no hops
        return not (is_misdated and self.record.excuse("clocks_differ", (id(reader), event.payload)))

    def is_promised(self, event):
        """True if each subscriber must get the event or a gap, whatever has happened to its publisher."""
        if self.topic.contract.reliability == "unreliable" or self.life_of(event, NEVER) != self.topic.ending.mark:
            return False
        if any(removal.answer == "done" and removal.view.mark == event.view.mark == IMPLICIT
               and removal.ended > event.began for removal in self.topic.removals):
            return False  # a subscriber may never hear of an implicit topic that is removed
        if event.receipt["level"] in QUORUM_LEVELS or event.payload in self.from_outboxes or event.run.ended == NEVER:
            return True
        # Unless it was asked for, `accepted` claims that nobody subscribes. A blank first node cannot know that.
        return not event.asked and not ((event.run.entry or event.run).blank and not event.view.met)

    def ended_in_partition(self, event):
        """Guarantees: without replicas, a publisher gives receipts "in the seconds before it notices a partition".

        "If the publisher ends in that time, the subscriber gets a gap only if it finds a trace of the loss."
        """
        return not (self.topic.contract.disk or self.topic.contract.uniform) and any(
            began <= event.ended and event.run.ended < min(until, began + PARTITION_NOTICED_SECONDS)
            for began, until in self.record.cuts) and event.receipt["level"] == "accepted"

    def later_events(self, reader, items):
        since = self.topic.ready_since(reader, items)
        if since == NEVER:
            yield "unusable", f"{describe(reader)} is not ready"
        got = {item["payload"] for _, item in items if item["t"] == "event"}
        told = max((at for at, item in items if is_open_gap(item)), default=0)
        gaps = [item for _, item in items if item["t"] == "gap" and not is_open_gap(item)]
        numbers = self.topic.known("number")
        missed = [payload for payload, event in self.events.items()
                  if event.began > max(since, told) and self.is_promised(event) and payload not in got
                  and not any(covers(gap, event, numbers[payload]) for gap in gaps)
                  and not (self.ended_in_partition(event)
                           and self.record.excuse("ended_in_partition", (id(reader), payload)))]
        if missed:
            yield "missed", f"{describe(reader)} has neither {missed} nor a gap"
