# SPDX-License-Identifier: Apache-2.0
"""Judges the record of a walk by docs/guarantees.md. The checker starts no process and reads no clock.

  lost      an acknowledged event is missing, although its contract covers the faults of the walk
  refused   a refused event was delivered
  invented  a reader got an event that nobody published to that topic
  twice     a subscription got an event twice
  id        one id names two events of one life of a topic, or one event has two ids
  number    one number names two events of one life of a topic, or one event has two numbers
  expect    a conditional event has another number than the one after the expected
  order     a subscription got events out of order
  hole      a subscription skipped events without a gap
  receipt   a receipt counts fewer copies than its level needs
  contract  a declaration was undone, or a removed topic came back
  unusable  a topic or a subscription does not work after the faults have ended
  node      a node crashed, or did not start or stop
"""
from collections import Counter, defaultdict, namedtuple
from itertools import combinations

from plan import GROUP_TOPIC
from record import IMPLICIT, NEVER, Contract, Ending

Fault = namedtuple("Fault", "rule topic text")
QUORUM_LEVELS = ("stored", "ordered", "all")
DRAIN_SECONDS = 8
UNNAMED_STREAM = ("a" * 52, 0)  # a gap may name no publisher


def is_drain_disturbed(record, run):
    """Guarantees: a hand-over may not finish "if another node ends, hangs or is cut off meanwhile"."""
    absences = [span for other in record.nodes if other is not run
                for span in [(other.ended, other.ended), *other.pauses]]
    return any(began < run.ended + DRAIN_SECONDS and until >= run.ended for began, until in absences + record.cuts)


def may_be_in_memory(record, topic):
    name = topic.removeprefix("boato/queue/")
    if name.startswith("group/"):
        return record.may_have_group_in_memory(GROUP_TOPIC)
    return any(change.topic == name and change.answer != "refused" and change.contract and not change.contract.disk
               for change in record.changes + record.queue_changes)


def lacks_quorum_in_memory(record, topic, at, leaving):
    """Guarantees: a hand-over fails "if a topic in memory has lost its majority, and waits for a replica"."""
    ended = [run for run in record.nodes
             if run is not leaving and run.ended < at and run.peer in record.replicas.get(topic, ())]
    lost = {run.peer for run in ended if run.back > at}
    restarted = {run.peer for run in ended} - lost
    return bool(lost and restarted) and may_be_in_memory(record, topic)


def is_hand_over_excused(record, run):
    if is_drain_disturbed(record, run):
        return True
    began = max(run.ended, run.terminated)
    return bool(run.unfinished) and all(lacks_quorum_in_memory(record, topic, began, run) for topic in run.unfinished)


def check(record):
    faults = [Fault("node", "", text) for text in record.troubles]
    for run in record.nodes:
        allowed = (None, 0, 8, -9) if run.signalled else (None,)
        if run.signalled and run.code == 6 and is_hand_over_excused(record, run):
            record.excuse("unfinished_hand_over", run.name)
            allowed += (6,)
        if run.code not in allowed:
            faults.append(Fault("node", "", f"{run.name} ended with {run.code}"))
    names = {item.topic for item in record.events + record.changes} | set(record.endings)
    for name in sorted(names):
        faults += Topic(record, name).faults()
    return faults


def is_state(item, state):
    return item["t"] == "status" and item["state"] == state


def is_open_gap(item):
    """True for a gap of an unknown number of events."""
    return item["t"] == "gap" and "between_us" in item


def stream_of(item):
    return item.get("publisher"), item.get("incarnation")


def overlap(one, other):
    return one[0] < other[1] and other[0] < one[1]


class Topic:
    def __init__(self, record, name):
        self.record, self.name = record, name
        self.events = {event.payload: event for event in record.events if event.topic == name}
        changes = [change for change in record.changes if change.topic == name and change.answer != "refused"]
        self.declarations = [change for change in changes if change.contract]
        self.removals = [change for change in changes if not change.contract]
        self.contracts = {IMPLICIT: Contract(), **{change.mark: change.contract for change in self.declarations}}
        self.ending = record.endings.get(name, Ending(trouble="it was not examined"))
        self.contract = self.contracts.get(self.ending.mark, Contract())
        self.readers = [(reader, self.items_of(reader)) for reader in record.readers
                        if reader.pattern == name or reader.wildcard]

    def items_of(self, reader):
        return [(at, item) for at, item in list(reader.items) if item.get("topic") in (self.name, reader.pattern)]

    def faults(self):
        rules = (self.deliveries, self.ids, self.numbers, self.conditions, self.sequences, self.receipts,
                 self.histories, self.cursors, self.subscriptions, self.final_state)
        return [Fault(rule, self.name, text) for method in rules for rule, text in method()]

    # What the faults of the walk may have done to the topic.

    def was_resized(self, before=NEVER):
        return any(at < before and topic in (self.name, None) for at, topic in self.record.resizes)

    def is_contested(self, mark):
        """True if two nodes may have created the topic without being able to know of each other."""
        creations = [change for change in self.declarations if change.view.mark != change.mark]
        for one, other in combinations(creations, 2):
            if mark not in (one.mark, other.mark):
                continue
            first, second = sorted((one, other), key=lambda change: change.began)
            if first.mark != second.mark and self.was_removed(first.mark, before=second.began) and second.view.met:
                continue
            if not (first.view.whole and second.view.whole) or second.began < first.ended:
                return True
        return False

    def was_removed(self, mark, before=NEVER):
        return any(r.answer == "done" and r.view.mark == mark and r.ended < before for r in self.removals)

    def lasts(self, mark, until):
        """True if this declaration was in force from its creation until that time."""
        if mark in (None, IMPLICIT) or mark not in self.contracts:
            return False
        if mark == self.ending.mark:
            return True
        began = min(change.began for change in self.declarations if change.mark == mark)
        return not self.is_contested(mark) and not any(r.began < until and r.ended > began for r in self.removals)

    def keeps_memory(self, mark):
        """True if a majority of the replicas was running at all times."""
        declarations = [change for change in self.declarations if change.mark == mark]
        began = min(change.began for change in declarations)
        replicas = min((change.replicas for change in declarations), key=len)
        replicas = () if self.was_resized() else replicas
        runs = [run for run in self.record.nodes if len(replicas) < 3 or run.peer in replicas]
        outages = [(run.ended, run.back) for run in runs if run.ended < NEVER and run.back > began]
        if len(replicas) < 3:
            return not outages
        pauses = [pause for run in runs for pause in run.pauses]
        return not any(overlap(a, b) for i, a in enumerate(outages) for b in outages[i + 1:] + pauses)

    def is_continuous(self, mark):
        """True if the topic has no reason to begin a new generation."""
        contract = self.contracts[mark]
        return not self.is_contested(mark) and (contract.disk or not contract.uniform or self.keeps_memory(mark))

    def mark_of(self, event):
        """The declaration that the event's receipt refers to, or None if that is uncertain."""
        mark = self.mark_in_force(event)
        later = [removal for removal in self.removals if removal.ended > event.began]
        again = [change for change in self.declarations if change.mark == mark]
        return None if any(change.ended > removal.began for removal in later for change in again) else mark

    def mark_in_force(self, event):
        """In a whole overlay a declaration binds every node as soon as `topic create` has returned."""
        done = [change for change in self.declarations if change.answer == "done" and change.ended < event.began]
        if done and event.view.whole:
            newest = max(done, key=lambda change: change.began)
            if newest.view.whole and self.lasts(newest.mark, event.ended):
                return newest.mark
        return event.view.mark if self.lasts(event.view.mark, event.ended) else None

    def same_life(self, one, other):
        if not any(removal.began < max(one.ended, other.ended) for removal in self.removals):
            return True
        span = (min(one.began, other.began), max(one.ended, other.ended))
        if any(overlap(span, (removal.began, removal.ended)) for removal in self.removals):
            return False  # the same contract may have been declared again
        return self.mark_of(one) is not None and self.mark_of(one) == self.mark_of(other)

    # What the answer to a publisher promises.

    def is_safe(self, event, mark):
        """True if the replicas of that declaration must have the event."""
        contract = self.contracts[mark]
        if event.answer != "receipt" or self.mark_of(event) != mark or not (contract.disk or contract.uniform):
            return False
        if contract.uniform and not self.is_continuous(mark):
            return contract.total and contract.disk and event.receipt.get("generation") == self.last_generation()
        drained = event.run.code == 0  # a peer exits with 8 if it holds events that nobody has taken
        return event.receipt["level"] in QUORUM_LEVELS or not event.asked or (drained and event.run.ended < NEVER)

    def is_readable(self, event, mark):
        """True if the receipt says that readers get the event at once. In a uniform topic it must be committed."""
        if self.contracts[mark].uniform:
            return bool(event.receipt.get("number"))
        return event.receipt["level"] in QUORUM_LEVELS

    def on_disk(self):
        """Counts the events with a receipt from a disk, and those of them that a reader was owed.

        A removal ends the promise, so the events of a removed topic do not count.
        """
        stored = [event for event in self.events.values() if event.answer == "receipt"
                  and event.receipt["level"] in QUORUM_LEVELS and self.contracts.get(event.view.mark, Contract()).disk
                  and not any(removal.ended > event.began for removal in self.removals)]
        return len(stored), sum(self.ending.mark in self.contracts and self.is_safe(event, self.ending.mark)
                                for event in stored)

    def last_generation(self):
        numbered = [event for event in self.events.values() if event.receipt.get("number")]
        return max(numbered, key=lambda event: event.began).receipt["generation"] if numbered else None

    def is_held(self, event):
        """True if the publisher still runs, and nothing has relieved it of the event."""
        if event.answer != "receipt" or event.run.ended < NEVER or self.contract.reliability == "unreliable":
            return False
        mark = self.ending.mark
        if self.mark_of(event) == mark:
            return not self.contract.uniform or self.is_continuous(mark)
        moved = event.view.mark == IMPLICIT and not self.removals and len(self.contracts) <= 2
        return moved and (not self.contract.uniform or self.is_continuous(mark))

    def is_spread(self, event, reader):
        """True if a reliable topic must deliver the event from the caches of its members."""
        declared = len(self.contracts) > 1 or self.removals
        if declared and (self.mark_of(event) != self.ending.mark or self.is_contested(self.ending.mark)):
            return False
        if self.contract.reliability == "unreliable" or not self.is_continuous(self.ending.mark):
            return False
        survivors = [items for other, items in self.readers if other.kind == "live" and other.ended == NEVER]
        if any(item.get("payload") == event.payload for items in survivors for _, item in items):
            return True
        if event.answer != "receipt":
            return False
        if event.receipt["level"] == "accepted":  # unless it was asked for, this level claims that nobody subscribes
            return not event.asked and event.view.met and reader.view.met
        holders = self.record.nodes + [other for other, _ in self.readers if other.kind != "history"]
        return not any(event.began < holder.ended < NEVER or holder.ended < event.ended < getattr(holder, "back", 0)
                       for holder in holders)

    # The rules.

    def delivered(self):
        for reader, items in self.readers:
            yield from ((reader, item) for _, item in items if item["t"] == "event")

    def known(self, field):
        """The values of a field for each event, from receipts and deliveries."""
        values = defaultdict(set)
        lines = [(event.payload, event.receipt) for event in self.events.values()]
        for payload, line in lines + [(item["payload"], item) for _, item in self.delivered()]:
            if line.get(field) and payload in self.events:
                values[payload].add(line[field])
        return values

    def deliveries(self):
        refused = {payload for payload, event in self.events.items() if event.answer == "refused"}
        for reader, items in self.readers:
            got = Counter(item["payload"] for _, item in items if item["t"] == "event")
            wrong = {"invented": [payload for payload in got if payload not in self.events],
                     "refused": [payload for payload in got if payload in refused],
                     "twice": self.repeated(items)}
            yield from ((rule, f"{describe(reader)} got {payloads}") for rule, payloads in wrong.items() if payloads)

    def repeated(self, items):
        """The events that came twice. Events may come again when their topic gives way to a uniform one."""
        uniform = any(contract.uniform for contract in self.contracts.values())
        seen, twice = set(), []
        for _, item in items:
            if uniform and is_state(item, "topic_refused") and "declar" in item.get("detail", ""):
                seen.clear()
            if item["t"] == "event":
                twice += [item["payload"]] if item["payload"] in seen else []
                seen.add(item["payload"])
        return twice

    def ids(self):
        owners = defaultdict(list)
        for payload, ids in self.known("id").items():
            if len(ids) > 1:
                yield "id", f"{payload} has the ids {sorted(ids)}"
            for one in ids:
                owners[one].append(self.events[payload])
        for one, events in owners.items():
            for a, b in combinations(events, 2):
                if self.same_life(a, b):
                    yield "id", f"{a.payload} and {b.payload} have the id {one}"

    def numbers(self):
        owners = defaultdict(set)
        for payload, numbers in self.known("number").items():
            event = self.events[payload]
            mark = self.mark_of(event)
            if mark is not None and self.lasts(mark, event.ended) and self.is_continuous(mark):
                if len(numbers) > 1:
                    yield "number", f"{payload} has the numbers {sorted(numbers)}"
                for number in numbers:
                    owners[f"declaration {mark}", number].add(payload)
            elif event.receipt.get("number"):
                owners[f"generation {event.receipt['generation']}", event.receipt["number"]].add(payload)
        for (scope, number), payloads in owners.items():
            events = [self.events[payload] for payload in payloads]
            if any(self.same_life(a, b) for a, b in combinations(events, 2)):
                yield "number", f"{sorted(payloads)} have the number {number} in {scope}"

    def sequences(self):
        """Order and holes within each stretch of a subscription. The status topic_refused begins a new stretch."""
        in_order = all(contract.order != "none" for contract in self.contracts.values())
        for reader, items in self.readers:
            stretches = [[]]
            for _, item in items:
                if is_state(item, "topic_refused"):
                    stretches.append([])
                stretches[-1].append(item)
            for stretch in stretches:
                finished = in_order or (reader.ended == NEVER and stretch is stretches[-1])
                yield from self.sequence(reader, stretch, in_order, finished)

    def sequence(self, reader, items, in_order, finished):
        positions, gaps = defaultdict(list), defaultdict(list)
        for item in items:
            if item["t"] == "event" and item["number"]:
                positions["numbers"].append(item["number"])
            if item["t"] == "event":
                positions[stream_of(item)].append(item["seq"])
            if is_open_gap(item):
                continue
            if item["t"] == "gap" and "numbers" in item:
                gaps["numbers"].append(item["numbers"])
            elif item["t"] == "gap":
                gaps[stream_of(item)].append((item["first"], item["last"]))
        for key, seen in positions.items():
            if (in_order or key == "numbers") and seen != sorted(set(seen)):
                yield "order", f"{describe(reader)} got {key} in the order {seen}"
            if key != "numbers" and (not finished or "numbers" in gaps):
                continue
            excused = gaps[key] + (gaps[UNNAMED_STREAM] if key != "numbers" else [])
            missing = [at for at in range(min(seen), max(seen)) if at not in seen and not self.is_void(key, at)
                       and not any(first <= at <= last for first, last in excused)]
            if missing:
                yield "hole", f"{describe(reader)} skipped {missing} of {key} without a gap"

    def is_void(self, stream, seq):
        """A conditional event has a place in its stream, even if it gets no number."""
        return stream != "numbers" and any(
            event.expect is not None and event.answer != "receipt"
            and event.receipt.get("id") == f"{stream[0]}:{stream[1]}:{seq}" for event in self.events.values())

    def conditions(self):
        for payload, numbers in self.known("number").items():
            event = self.events[payload]
            mark = self.mark_of(event)
            numbers = numbers if mark is not None and self.is_continuous(mark) else {event.receipt.get("number")}
            if event.expect is not None and not numbers <= {None, 0, event.expect + 1}:
                yield "expect", f"{payload} expected {event.expect}, and has the numbers {numbers}"

    def receipts(self):
        for event in self.events.values():
            mark, level = event.view.mark, event.receipt.get("level")
            if not self.lasts(mark, event.ended) or not self.contracts[mark].disk or self.is_contested(mark):
                continue
            count = 1 if self.was_resized(before=event.ended) else len(event.view.replicas)
            needed = {"stored": count // 2 + 1, "all": count}.get(level, 0)
            if event.answer == "receipt" and event.receipt["stored_by"] < needed:
                yield "receipt", f"{event.payload} is {level} with {event.receipt['stored_by']} of {count} replicas"

    def histories(self):
        for reader, items in self.readers:
            mark = self.ending.mark if reader.final else reader.view.mark
            if reader.kind != "history" or not reader.complete or not self.lasts(mark, reader.ended):
                continue
            if not self.contracts[mark].disk or (self.is_contested(mark) and not reader.final):
                continue
            owed = [event for event in self.events.values() if event.ended < reader.began and (
                self.is_safe(event, mark) and (reader.final or self.is_readable(event, mark))
                or reader.final and self.is_held(event))]
            yield from missing(describe(reader), owed, items)

    def cursors(self):
        """All durable readers of a topic use one name. Together they get every event after the first `ready`."""
        mark = self.ending.mark
        durable = [(reader, items) for reader, items in self.readers if reader.kind == "durable"]
        last = [reader for reader, _ in durable if reader.final and reader.complete]
        ready = [at for reader, items in durable if reader.view.mark == mark
                 for at, item in items if is_state(item, "ready")]
        if last and ready and not self.is_contested(mark):
            owed = [event for event in self.events.values() if min(ready) < event.began < event.ended < last[-1].began
                    and self.is_safe(event, mark) and self.is_readable(event, mark)]
            yield from missing("the durable subscription", owed, [item for _, items in durable for item in items])

    def ready_since(self, reader, items):
        """When the subscription became ready for the topic's last life."""
        ready = [at for at, item in items if is_state(item, "ready") and item["topic"] == reader.pattern]
        refused = [at for at, item in items if is_state(item, "topic_refused")]
        again = [at for at, item in items if is_state(item, "ready") and at >= max(refused, default=0)]
        if not ready or not (again or reader.wildcard):
            return NEVER
        if refused and (self.removals or not self.is_continuous(self.ending.mark)):
            return max(ready[0], min(again, default=max(refused)))
        return ready[0]

    def is_undated(self, event, reader, items):
        """Guarantees: a `late_start` gap, "if the replicas have restarted or changed since it was published"."""
        told = [at for at, item in items if item["t"] == "gap" and item.get("cause") == "late_start"]
        replicas = {*event.view.replicas, *self.ending.replicas}
        outages = [(run.ended, run.ended if run.back == NEVER else run.back)
                   for run in self.record.nodes if run.peer in replicas]
        return any(ended < at and max(event.began, reader.began) < back
                   for at in told if at > event.began for ended, back in outages)

    def subscriptions(self):
        mark = self.ending.mark
        if mark not in self.contracts:
            return
        skewed = any(run.clock for run in self.record.nodes + [event.run for event in self.events.values()])
        for reader, items in self.readers:
            if reader.kind != "live" or reader.ended < NEVER:
                continue
            since = self.ready_since(reader, items)
            if since == NEVER:
                yield "unusable", f"{describe(reader)} is not ready"
                continue
            if reader.wildcard and skewed and not reader.view.met:  # only clocks tell an isolated peer a topic's age
                since = max(since, min((at for at, item in items if item["t"] == "event"), default=NEVER))
            # Only an event that no running peer must hold may end in a gap.
            told = max((at for at, item in items if is_open_gap(item)), default=0)
            owed = [event for event in self.events.values() if event.began > since and (
                self.is_safe(event, mark) or self.is_held(event)
                or self.is_spread(event, reader) and event.began > told)]
            got = {item.get("payload") for _, item in items}
            owed = [event for event in owed if event.payload in got or not (
                self.is_undated(event, reader, items) and self.record.excuse("undated", (id(reader), event.payload)))]
            yield from missing(describe(reader), owed, items)

    def final_state(self):
        mark = self.ending.mark
        if self.ending.trouble:
            yield "unusable", self.ending.trouble
        if mark is None:
            return
        for removal in self.removals:
            if not removal.view.met and self.is_contested(mark):
                continue  # the node may have removed only its own declaration, without knowing the other one
            if removal.answer == "done" and removal.view.mark == mark != IMPLICIT and self.is_remembered(removal):
                if not any(change.mark == mark and change.ended > removal.began for change in self.declarations):
                    yield "contract", f"declaration {mark} is in force, although {removal.run.name} removed it"
        for change in self.declarations:
            if change.answer != "done" or change.mark == mark or not self.lasts(change.mark, NEVER):
                continue
            if (change.view.met or not self.removals) and (self.is_remembered(change) or self.is_stored(change)):
                yield "contract", f"declaration {change.mark} at {change.run.name} has given way to {mark}"

    def is_remembered(self, change):
        """True if the peer that made the change is still there to tell of it."""
        return any(run.ended == NEVER and run.peer == change.run.peer for run in self.record.nodes)

    def is_stored(self, change):
        return change.contract.disk and change.replicas


def describe(reader):
    return f"the {reader.kind} reader of {reader.pattern} at {reader.run.name} (from {reader.began:.2f})"


def missing(who, owed, items):
    got = {item["payload"] for _, item in items if item["t"] == "event"}
    lost = [event.payload for event in owed if event.payload not in got]
    if lost:
        yield "lost", f"{who} lacks {lost}"
