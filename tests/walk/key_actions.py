# SPDX-License-Identifier: Apache-2.0
"""What the walk does with the keys of compacted topics. key_checker.py judges the record."""
import contextlib
import json
import signal

from key_checker import describe, is_answered, revision_in
from plan import KEYS
from record import NEVER, Change, Contract, KeyCall

WITHIN = "3s"
UNKNOWN = 6  # the exit code of a write that may take effect
MAP_CONTRACT = Contract(order="total", durability="disk")


def error_of(child):
    with contextlib.suppress(ValueError):
        return json.loads(child.last_error())
    return {"detail": child.last_error()}


class KeyActions:
    def __init__(self, walk):
        self.walk, self.cluster, self.record, self.now = walk, walk.cluster, walk.record, walk.now
        self.seen = {}  # for each map and key, the revision in the latest answer

    def creation(self, topic, run, view):
        """The operator must know of each command that may create a map, so that no disk of it is destroyed."""
        change = Change(topic, run, view, self.now(), mark=1, contract=MAP_CONTRACT)
        if self.record.created(topic) == NEVER:
            self.record.key_changes.append(change)
        return change

    def create(self, node, topic):
        if entered := self.walk.enter(node, topic):
            change = self.creation(topic, entered[0], entered[2])
            done = self.walk.administer(entered[0], node, "create", topic, "--compact")
            change.ended, change.answer = self.now(), "done" if done else "unknown"

    def call(self, node, topic, key, verb, guest=False, expect=None):
        """Returns None if the node does not come up, or if a put might create the map in a second overlay."""
        entered = self.walk.enter(node, topic)
        if not entered or (verb == "put" and self.cluster.is_adrift(self.now())):
            return None
        entry, _, view = entered
        value = f"v{next(self.walk.serial)}" if verb == "put" else ""
        args = ["kv", verb, topic, key, *([value] if value else []), "-W", WITHIN]
        args += [] if expect is None else ["--expect", str(expect)]
        change = self.creation(topic, entry, view) if verb == "put" else None
        began = self.now()
        adrift = self.cluster.is_adrift(began)
        child, run = self.walk.command(entry, node, guest, args)
        call = KeyCall(topic, key, verb, run.name, began, value=value, expect=expect)
        self.record.key_calls.append(call)
        if guest and verb == "put":
            self.cluster.guest_puts.append(child)
        call.code = child.wait(self.walk.patience)
        if child.is_abandoned and call.code == -signal.SIGKILL:
            call.code = UNKNOWN
        call.ended, call.line = self.now(), child.items[0][1] if child.items else error_of(child)
        knew_map = view.replicas and not (guest and entry.ended < NEVER)  # a guest may have joined a later start
        call.adrift = (adrift or self.cluster.is_adrift(began)) and not knew_map
        if change:
            change.ended, change.answer = call.ended, "done" if is_answered(call) else "unknown"
        if is_answered(call):
            self.seen[topic, key] = revision_in(call)
        self.walk.log(describe(call))
        return call

    def use(self, node, topic, key, steps, guest):
        """`swap` and `rm_seen` expect the revision that any client saw last. `claim` expects an absent key."""
        for step in steps:
            seen = self.seen.get((topic, key), 0)
            verb, expect = {"swap": ("put", seen), "claim": ("put", 0), "rm_seen": ("rm", seen)}.get(step, (step, None))
            if self.cluster.healing.is_set() or not self.call(node, topic, key, verb, guest, expect):
                return

    def examine(self, topic, nodes):
        """Reads each key at each node. Then writes a key at the first node, and reads it at the last one."""
        if not any(node.run.folder for node in nodes):
            return
        names = [node.machine.name for node in nodes]
        calls = [(name, key, "get") for name in names for key in KEYS]
        for name, key, verb in calls + [(names[0], KEYS[0], "put"), (names[-1], KEYS[0], "get")]:
            if not self.walk.until(lambda: (call := self.call(name, topic, key, verb)) and is_answered(call)):
                self.record.key_troubles.append((topic, f"kv {verb} of {key} gets no answer at {name}"))
                return
