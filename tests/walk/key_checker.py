# SPDX-License-Identifier: Apache-2.0
"""Judges the answers of kv put, kv get and kv rm. A write with exit code 6 may take effect at any later time.

  linear    no order of a key's calls agrees with their times, their answers and rising revisions
  revision  one revision names two writes of a map, or one value has two revisions
  refused   a get returned the value of a put that had ended with an exit code from 2 to 5
  invented  a get returned a value that nobody put under that key
  no_such   a map was reported as missing after its creation, or a key while it had a value
  exit      a command ended with an exit code that is no answer
  unusable  a map cannot be read or written after the faults have ended
"""
from collections import defaultdict, namedtuple

from checker import Fault
from record import NEVER

REFUSALS, NO_SUCH = (2, 3, 4, 5), 5

# What a call did at one moment between `began` and `ended`. The revision of an absent key is 0.
# `finds`: the revision that the key had, or None for any. `number`: that of its write, or None for a read.
Step = namedtuple("Step", "call began ended finds number")
# `done` holds the indexes of steps, and `used` those of the writes without an answer that have taken effect.
State = namedtuple("State", "revision highest done used")


def check_keys(record):
    faults = [Fault("unusable", topic, text) for topic, text in record.key_troubles]
    for name in sorted({call.topic for call in record.key_calls}):
        faults += [Fault(rule, name, text) for rule, text in Map(record, name).faults()]
    return faults


def describe(call):
    condition = "" if call.expect is None else f"--expect {call.expect}"
    words = ["kv", call.verb, call.topic, call.key, call.value, condition]
    said = [str(call.line[field]) for field in ("payload", "number", "detail") if field in call.line]
    return " ".join([*filter(None, words), f"at {call.place} from {call.began:.3f} to {call.ended:.3f}:",
                     f"exit {call.code}", *said])


def is_mismatch(call):
    return call.code == 4 and call.line.get("code") == "expect_failed"


def is_answered(call):
    """True if the answer tells the state of the key."""
    return call.code == 0 or is_mismatch(call) or (call.code == NO_SUCH and call.verb != "put")


def revision_in(call):
    """The revision of the key after an answered call."""
    return 0 if call.verb == "rm" and call.code == 0 else call.line.get("number", 0)


def lacks_map(call):
    return call.code == NO_SUCH and "has no key" not in call.line.get("detail", "")


def is_open(call):
    """True for a write whose outcome is unknown."""
    return call.verb != "get" and call.code != 0 and call.code not in REFUSALS


class Map:
    def __init__(self, record, name):
        self.created = record.created(name)
        # Guarantees: a first node that has lost its memory "also answers `no_such` for the overlay's topics".
        calls = [call for call in record.key_calls if call.topic == name]
        self.calls = [call for call in calls if not (call.adrift and lacks_map(call))]
        for call in calls:
            if call.adrift and self.denies_map(call):
                record.excuse("first_node_without_memory", id(call))
        self.puts = {(call.key, call.value): call for call in self.calls if call.verb == "put"}
        self.reads = [call for call in self.calls if call.verb == "get" and call.code == 0]

    def faults(self):
        yield from self.answers()
        wrong = [*self.values(), *self.revisions()]
        yield from wrong
        for key in () if wrong else sorted({call.key for call in self.calls}):
            yield from Key([call for call in self.calls if call.key == key and not self.denies_map(call)]).faults()

    def denies_map(self, call):
        """Such a call is a fault by itself. In the search it would make right answers seem wrong."""
        return lacks_map(call) and call.began > self.created

    def answers(self):
        for call in self.calls:
            if call.code not in (0, 6, *REFUSALS):
                yield "exit", describe(call)
            if self.denies_map(call):
                yield "no_such", f"the map exists since {self.created:.3f}: {describe(call)}"

    def values(self):
        for read in self.reads:
            put = self.puts.get((read.key, read.line["payload"]))
            if not put:
                yield "invented", describe(read)
            elif put.code in REFUSALS:
                yield "refused", f"{describe(read)}, after {describe(put)}"

    def revisions(self):
        writes, numbers = defaultdict(set), defaultdict(set)
        for call in self.calls:
            if call.code == 0:
                write = call.line.get("payload") or call.value or describe(call)
                writes[call.line["number"]].add(write)
                numbers[write].add(call.line["number"])
        yield from (("revision", f"{sorted(names)} have the revision {number}")
                    for number, names in writes.items() if len(names) > 1)
        yield from (("revision", f"{name} has the revisions {sorted(values)}")
                    for name, values in numbers.items() if len(values) > 1)


class Key:
    """Searches for an order of the calls of one key."""

    def __init__(self, calls):
        self.calls, self.steps, self.open = calls, [], []
        read = {call.line["payload"]: call.line["number"] for call in calls if call.verb == "get" and call.code == 0}
        for call in sorted(calls, key=lambda call: call.began):
            if call.verb != "get" and call.code == 0:
                self.steps.append(Step(call, call.began, call.ended, call.expect, call.line["number"]))
            elif is_answered(call):
                self.steps.append(Step(call, call.began, call.ended, revision_in(call), None))
            elif is_open(call) and call.value in read:
                self.steps.append(Step(call, call.began, NEVER, call.expect, read[call.value]))
            elif is_open(call):
                self.open.append(call)
        # A mismatch can name the revision of a put that has no answer and was never read.
        self.unclaimed = {step.finds for step in self.steps} - {step.number for step in self.steps} - {None, 0}

    def faults(self):
        yield from (("linear", f"the expected revision was refused: {describe(call)}")
                    for call in self.calls if is_mismatch(call) and revision_in(call) == call.expect)
        state = self.search()
        if waiting := self.waiting(state):
            call = min(waiting.values(), key=lambda step: step.ended).call
            yield ("no_such" if call.code == NO_SUCH else "linear",
                   f"no order of the calls leads from revision {state.revision} to {describe(call)}")

    def search(self):
        """Returns a state in which all steps are done, or else one with the most steps."""
        best = State(0, 0, frozenset(), frozenset())
        stack, seen = [best], set()
        while stack and len(best.done) < len(self.steps):
            state = stack.pop()
            best = max(best, state, key=lambda state: len(state.done))
            fresh = [after for after in self.moves(state) if after not in seen]
            seen.update(fresh)
            stack += fresh
        return best

    def waiting(self, state):
        return {index: step for index, step in enumerate(self.steps) if index not in state.done}

    def moves(self, state):
        """The states that can follow. A call can be next if no waiting one has ended before it began."""
        waiting = self.waiting(state)
        horizon = min((step.ended for step in waiting.values()), default=NEVER)
        possible = {index: step for index, step in waiting.items()
                    if step.began <= horizon and step.finds in (None, state.revision)}
        if reads := {index for index, step in possible.items() if step.number is None}:
            return [state._replace(done=state.done | reads)]  # a read changes nothing, so it never needs to wait
        lowest = min((step.number for step in waiting.values() if step.number), default=NEVER)
        return [*self.open_moves(state, horizon, lowest),
                *(State(step.number if step.call.verb == "put" else 0, step.number, state.done | {index}, state.used)
                  for index, step in possible.items() if state.highest < step.number == lowest)]

    def open_moves(self, state, horizon, lowest):
        """Open writes with the same verb and condition are interchangeable, so one of each kind is tried."""
        kinds = {}
        for index, call in enumerate(self.open):
            if index not in state.used and call.began <= horizon and call.expect in (None, state.revision):
                kinds.setdefault((call.verb, call.expect), index)
        for (verb, _), index in kinds.items():
            numbers = self.unclaimed if verb == "put" else [state.highest + 1] if state.revision else []
            yield from (State(number if verb == "put" else 0, number, state.done, state.used | {index})
                        for number in numbers if state.highest < number < lowest)
