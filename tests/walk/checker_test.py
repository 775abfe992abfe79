#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the walk's checker can fail, and each allowance of the contracts is narrow."""
import unittest

from checker import check
from plan import GROUP_TOPIC
from record import IMPLICIT, Change, Contract, Ending, Event, Reader, Record, Run, Take, View

DISK = Contract(durability="disk")
TOTAL = Contract(order="total")
TOTAL_DISK = Contract(order="total", durability="disk")
PEERS = ("A", "B", "C")


class Checking(unittest.TestCase):
    """Writes the record of three nodes and one topic. Each step takes one second."""

    def setUp(self):
        self.a, self.b, self.c = nodes = [Run(peer.lower(), peer) for peer in PEERS]
        self.record = Record(nodes=nodes, endings={"t": Ending(IMPLICIT)})
        self.time, self.mark, self.seq = 0, IMPLICIT, 0

    def tick(self):
        self.time += 1
        return self.time

    def view(self, whole=True):
        return View(self.mark, self.record.endings["t"].replicas, whole, True)

    def change(self, view, **declared):
        self.record.changes.append(Change("t", self.a, view, self.tick(), self.tick(), "done", **declared))

    def create(self, contract, mark=1, view=None):
        self.change(view or self.view(), mark=mark, contract=contract, replicas=PEERS)
        self.mark, self.record.endings["t"] = mark, Ending(mark, PEERS)

    def remove(self):
        self.change(self.view())
        self.mark, self.record.endings["t"] = IMPLICIT, Ending(IMPLICIT)

    def publish(self, answer="receipt", run=None, view=None, asked="", **line):
        """Returns the line that a subscriber prints for the event."""
        self.seq += 1
        line = {"id": f"A:1:{self.seq}", "level": "stored", "stored_by": 2, "number": 0, "generation": 1, **line}
        payload = f"e{len(self.record.events)}"
        self.record.events.append(Event("t", payload, run or self.a, view or self.view(), self.tick(), self.tick(),
                                        asked, answer, line if answer == "receipt" else {}))
        return {"t": "event", "topic": "t", "payload": payload, "id": line["id"], "publisher": "A", "incarnation": 1,
                "seq": self.seq, "number": line["number"]}

    def guest(self, code=0):
        return Run("guest", ended=self.time + 2.5, code=code)

    def subscribe(self, kind="live"):
        self.record.readers.append(Reader("t", kind, self.b, self.view(), self.tick()))
        self.give(self.record.readers[-1], status("ready"))
        return self.record.readers[-1]

    def give(self, reader, *items):
        reader.items += [(self.tick(), item) for item in items]
        return reader

    def read(self, *items, kind="history", final=True):
        reader = self.give(self.subscribe(kind), *items)
        reader.ended, reader.complete, reader.final = self.tick(), True, final
        return reader

    def kill(self, *runs, back=True):
        for run in runs:
            run.ended, run.signalled, run.code = self.tick(), True, -9
        for run in runs if back else ():
            run.back = self.tick()
            self.record.nodes.append(Run(run.name + "2", run.peer))

    def expect(self, *rules):
        faults = check(self.record)
        self.assertEqual({fault.rule for fault in faults}, set(rules), faults)

    def test_a_faultless_record_passes(self):
        self.create(TOTAL_DISK)
        reader = self.subscribe()
        events = [self.publish(number=1), self.publish(number=2)]
        self.give(reader, *events)
        self.read(*events)
        self.expect()

    def test_a_stored_event_must_survive_the_crash_of_all_nodes(self):
        self.create(DISK)
        self.publish()
        self.kill(self.a, self.b, self.c)
        self.read()
        self.expect("lost")

    def test_a_gap_does_not_excuse_a_stored_event(self):
        self.create(DISK)
        self.publish()
        self.read(gap(1, 1))
        self.expect("lost")

    def test_an_early_history_owes_stored_events_too(self):
        self.create(DISK)
        event = self.publish()
        self.read(final=False)
        self.read(event)
        self.expect("lost")

    def test_an_ordered_event_may_be_stored_before_it_is_readable(self):
        self.create(TOTAL_DISK)
        self.publish(asked="stored")
        self.read(final=False)
        self.expect()
        self.read()
        self.expect("lost")

    def test_a_declaration_binds_a_node_that_has_not_heard_of_it(self):
        self.create(DISK)
        self.publish(run=self.guest(), view=View(IMPLICIT, whole=True), level="accepted")
        self.read()
        self.expect("lost")

    def test_a_cut_off_node_owes_its_events_only_while_it_runs(self):
        self.create(DISK)
        self.publish(run=self.c, view=View(IMPLICIT), level="accepted")
        self.read()
        self.expect("lost")
        self.kill(self.c)
        self.expect()

    def test_an_accepted_event_is_owed_after_a_clean_exit(self):
        self.create(DISK)
        guest = self.guest(code=8)
        self.publish(run=guest, asked="accepted", level="accepted")
        self.read()
        self.expect()
        guest.code = 0
        self.expect("lost")

    def test_an_unknown_event_may_be_missing_or_present(self):
        self.create(DISK)
        event = self.publish("unknown")
        reader = self.read()
        self.expect()
        self.give(reader, event)
        self.expect()

    def test_a_removal_ends_the_promise(self):
        self.create(DISK)
        self.publish()
        self.remove()
        self.create(DISK, mark=2)
        self.read()
        self.expect()

    def test_a_subscriber_is_owed_the_events_after_its_ready(self):
        self.publish()
        reader = self.subscribe()
        self.expect()
        self.publish()
        self.expect("lost")
        reader.ended = self.tick()
        self.expect()

    def test_an_unreliable_topic_may_lose_its_last_event(self):
        self.create(Contract("unreliable"))
        self.subscribe()
        self.publish()
        self.expect()

    def test_an_event_in_memory_is_owed_while_its_holders_survive(self):
        self.subscribe()
        self.publish(run=self.guest())
        self.expect("lost")
        self.kill(self.c)
        self.expect()

    def test_all_survivors_get_an_event_or_none(self):
        reader = self.subscribe()
        self.subscribe()
        event = self.publish("unknown", run=self.c)
        self.kill(self.c)
        self.expect()
        self.give(reader, event)
        self.expect("lost")

    def test_a_cut_off_publisher_must_not_report_success(self):
        self.subscribe()
        self.publish(run=self.guest(), view=self.view(whole=False), level="accepted")
        self.expect("lost")

    def test_a_durable_subscription_continues_from_its_first_ready(self):
        self.create(DISK)
        self.read(kind="durable", final=False)
        event = self.publish()
        last = self.read(kind="durable")
        self.expect("lost")
        self.give(last, event)
        self.expect()

    def test_a_refused_event_must_not_be_delivered(self):
        self.give(self.subscribe(), self.publish("refused"))
        self.expect("refused")

    def test_an_event_needs_a_publisher(self):
        self.give(self.subscribe(), self.publish())
        self.record.events.clear()
        self.expect("invented")

    def test_an_event_must_not_be_delivered_twice(self):
        reader, event = self.subscribe(), self.publish()
        self.give(reader, event, status("topic_refused"), status("ready"), event)
        self.expect("twice")

    def test_an_id_is_used_once_in_each_life(self):
        self.create(DISK)
        self.publish(id="A:1:1")
        self.remove()
        self.create(DISK, mark=2)
        self.publish(id="A:1:1")
        self.expect()
        self.publish(id="A:1:1")
        self.expect("id")

    def test_a_declaration_does_not_free_the_ids_of_an_implicit_topic(self):
        self.publish(id="A:1:1")
        self.create(DISK)
        self.publish(id="A:1:1")
        self.expect("id")

    def test_an_event_keeps_its_id(self):
        self.give(self.subscribe(), {**self.publish(), "id": "A:2:1"})
        self.expect("id")

    def test_a_number_on_disk_is_used_once_in_each_life(self):
        self.create(TOTAL_DISK)
        self.publish(number=1)
        self.remove()
        self.create(TOTAL_DISK, mark=2)
        self.publish(number=1)
        self.expect()
        self.kill(self.a, self.b, self.c)
        self.publish(number=1, generation=2)
        self.expect("number")

    def test_numbers_in_memory_survive_a_rolling_restart(self):
        self.create(TOTAL)
        self.publish(number=1)
        for run in (self.a, self.b, self.c):
            self.kill(run)
        self.publish(number=1, generation=2)
        self.expect("number")

    def test_numbers_in_memory_restart_with_a_majority_and_a_new_generation(self):
        self.create(TOTAL)
        self.publish(number=1)
        self.kill(self.b, self.c)
        self.publish(number=1, generation=2)
        self.expect()
        self.publish(number=1, generation=2)
        self.expect("number")

    def test_only_nodes_that_are_apart_may_create_a_topic_twice(self):
        self.create(TOTAL_DISK)
        self.publish(number=1)
        view = View(IMPLICIT, whole=False)
        self.create(TOTAL_DISK, view=view)
        self.publish(number=1, generation=2)
        self.expect()
        view.whole = True
        self.expect("number")

    def test_an_event_keeps_its_number(self):
        self.create(TOTAL_DISK)
        self.read({**self.publish(number=1), "number": 2})
        self.expect("number")

    def test_a_stream_is_delivered_in_order(self):
        reader, first, second = self.subscribe(), self.publish(), self.publish()
        self.give(reader, second, first)
        self.expect("order")

    def test_a_hole_in_a_stream_needs_a_gap(self):
        reader, first, _, third = self.subscribe(), self.publish(), self.publish("unknown"), self.publish()
        self.give(reader, first, third)
        self.expect("hole")
        self.give(reader, gap(2, 2))
        self.expect()

    def test_a_hole_in_the_numbers_needs_a_gap(self):
        self.create(TOTAL)
        reader = self.give(self.subscribe(), self.publish(number=1), self.publish(number=3))
        self.expect("hole")
        self.give(reader, {"t": "gap", "topic": "t", "numbers": [2, 2]})
        self.expect()

    def test_a_stored_receipt_needs_a_quorum(self):
        self.create(DISK)
        self.publish(stored_by=1)
        self.expect("receipt")

    def test_a_receipt_of_all_needs_every_replica(self):
        self.create(DISK)
        self.publish(level="all", stored_by=2)
        self.expect("receipt")

    def test_a_declaration_stays(self):
        self.create(DISK)
        self.record.endings["t"] = Ending(IMPLICIT)
        self.expect("contract")

    def test_a_removed_topic_stays_away(self):
        self.create(DISK)
        self.remove()
        self.record.endings["t"] = Ending(1, PEERS)
        self.expect("contract")

    def test_no_lost_replica_excuses_a_stored_event(self):
        self.create(TOTAL_DISK)
        self.publish(number=1)
        self.kill(self.b, self.c, back=False)
        self.read()
        self.expect("lost")

    def test_a_gap_of_unknown_size_excuses_only_earlier_events_in_memory(self):
        reader = self.subscribe()
        self.publish(run=self.guest())
        self.give(reader, {"t": "gap", "topic": "t", "numbers": [1, 0], "between_us": [0, 1]})
        self.expect()
        self.publish(run=self.guest())
        self.expect("lost")

    def test_only_a_later_restart_lets_a_stored_event_become_a_late_start(self):
        late_start = {"t": "gap", "topic": "t", "numbers": [1, 0], "between_us": [0, 1], "cause": "late_start"}
        self.create(DISK)
        reader = self.subscribe()
        self.kill(self.c, back=False)
        self.publish()
        self.give(reader, late_start)
        self.expect("lost")
        self.kill(self.a)
        self.give(reader, {**late_start, "cause": "absence"})
        self.expect("lost")
        self.give(reader, late_start)
        self.expect()

    def test_a_restart_of_the_numbers_excuses_no_hole(self):
        self.create(TOTAL)
        reader = self.give(self.subscribe(), self.publish(number=1))
        self.kill(self.b, self.c)
        self.give(reader, {**status("topic_refused"), "detail": "sequence numbers may restart"}, status("ready"),
                  self.publish(number=1, generation=2), self.publish(number=3, generation=2))
        self.expect("hole")

    def test_a_conditional_event_gets_the_next_number(self):
        self.create(TOTAL_DISK)
        self.publish(number=2)
        self.record.events[-1].expect = 1
        self.expect()
        self.record.events[-1].expect = 0
        self.expect("expect")

    def test_a_topic_in_memory_outlives_its_replicas(self):
        self.create(TOTAL)
        self.kill(self.b, self.c, back=False)
        self.record.endings["t"].trouble = "no receipt"
        self.expect("unusable")

    def test_a_subscription_becomes_ready_again(self):
        self.give(self.subscribe(), status("topic_refused"))
        self.expect("unusable")

    def test_a_node_must_not_end_by_itself(self):
        self.a.code = 0
        self.expect("node")

    def test_only_another_fault_excuses_an_unfinished_hand_over(self):
        self.a.code, self.a.signalled, self.a.ended = 6, True, self.tick()
        self.expect("node")
        self.kill(self.b)
        self.expect()

    def test_a_lost_majority_excuses_only_the_hand_over_of_what_is_in_memory(self):
        group, queue = "boato/queue/group/walk/1", "boato/queue/q"
        self.record.queue_changes += [Change(name, self.a, View(), 0, 1, "done", contract=DISK)
                                      for name in (GROUP_TOPIC, "q")]
        self.record.takes.append(take := Take(GROUP_TOPIC, began=0))
        self.record.replicas = {group: set(PEERS), queue: set(PEERS)}
        self.a.code, self.a.signalled, self.a.ended, self.a.unfinished = 6, True, 100, (group,)
        self.kill(self.b, back=False)
        self.expect("node")
        self.kill(self.c)
        self.expect()
        self.a.unfinished = (group, queue)
        self.expect("node")
        self.record.queue_changes[-1].contract = TOTAL
        self.expect()
        take.began = 2
        self.expect("node")

    def test_only_faults_of_two_replicas_excuse_a_hand_over(self):
        self.create(TOTAL)
        self.a.code, self.a.signalled, self.a.ended, self.a.unfinished = 6, True, 100, ("t",)
        self.kill(self.b, back=False)
        self.kill(self.c)
        for replicas, rules in (("ABC", ()), ("ABD", ("node",)), ("ACD", ("node",))):
            self.record.replicas["t"] = set(replicas)
            self.expect(*rules)

    def test_a_replica_that_returns_after_a_hand_over_was_down_for_it(self):
        self.create(TOTAL)
        self.record.replicas["t"] = set(PEERS)
        self.a.code, self.a.signalled, self.a.ended, self.a.unfinished = 6, True, 100, ("t",)
        self.kill(self.b)
        self.kill(self.c)
        self.expect("node")
        self.b.back = 101
        self.expect()

    def test_a_hand_over_after_a_failed_leave_begins_with_its_signal(self):
        self.create(TOTAL)
        self.record.replicas["t"] = set(PEERS)
        self.a.code, self.a.signalled, self.a.ended, self.a.unfinished = 6, True, 100, ("t",)
        self.kill(self.b, back=False)
        self.kill(self.c)
        self.c.back = 101
        self.expect("node")
        self.a.terminated = 103
        self.expect()

    def test_one_replica_that_restarts_and_is_then_lost_leaves_a_quorum(self):
        self.create(TOTAL)
        self.record.replicas["t"] = set(PEERS)
        self.a.code, self.a.signalled, self.a.ended, self.a.unfinished = 6, True, 100, ("t",)
        self.kill(self.b)
        self.kill(self.record.nodes[-1], back=False)
        self.expect("node")

    def test_a_node_must_not_crash_when_it_stops(self):
        self.a.code, self.a.signalled = -6, True
        self.expect("node")


class UndecidedCreations(unittest.TestCase):
    """`nodes check` cannot see these creations, so the walk repeats them before it destroys data."""

    def setUp(self):
        self.record, self.time = Record(), 0

    def change(self, contract, answer):
        self.time += 2
        self.record.changes.append(Change("t", None, View(), self.time - 1, self.time, answer, 1, contract))
        return self.record.changes[-1]

    def undecided(self):
        return self.record.undecided(self.time + 0.5)

    def test_a_failed_creation_counts_until_another_gets_an_answer(self):
        for answer in ("done", "refused"):
            self.setUp()
            failed = self.change(DISK, "unknown")
            self.assertEqual(self.undecided(), {"t": failed})
            self.change(TOTAL_DISK, answer)
            self.assertEqual(self.undecided(), {})

    def test_a_creation_that_ends_during_the_check_counts(self):
        creation = self.change(DISK, "done")
        self.assertEqual(self.record.undecided(creation.began), {"t": creation})

    def test_a_creation_in_memory_does_not_count(self):
        self.change(TOTAL, "unknown")
        self.assertEqual(self.undecided(), {})

    def test_a_failed_repetition_counts_only_after_a_removal(self):
        self.change(DISK, "done")
        self.change(DISK, "unknown")
        self.change(None, "done")
        self.assertEqual(self.undecided(), {})
        failed = self.change(DISK, "unknown")
        self.assertEqual(self.undecided(), {"t": failed})

    def test_a_group_on_a_disk_topic_counts_until_a_member_is_ready(self):
        self.record.takes.append(Take(GROUP_TOPIC, 1, 2))
        self.record.queue_changes.append(Change(GROUP_TOPIC, None, View(), 3, 4, "done", 1, DISK))
        self.assertFalse(self.record.is_group_undecided(GROUP_TOPIC, 5))
        self.record.takes.append(Take(GROUP_TOPIC, 6, 7))
        self.assertTrue(self.record.is_group_undecided(GROUP_TOPIC, 8))
        self.record.takes.append(Take(GROUP_TOPIC, 9, 10, ready=True))
        self.assertFalse(self.record.is_group_undecided(GROUP_TOPIC, 11))


def status(state):
    return {"t": "status", "topic": "t", "state": state}


def gap(first, last):
    return {"t": "gap", "topic": "t", "publisher": "A", "incarnation": 1, "first": first, "last": last}


if __name__ == "__main__":
    unittest.main()
