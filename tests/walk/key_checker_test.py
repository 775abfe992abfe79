#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checker for keys can fail, and each allowance is narrow."""
import unittest

from key_checker import check_keys
from record import Change, Contract, KeyCall, Record


class Keys(unittest.TestCase):
    """Writes the record of one map. Each call begins after the one before has ended."""

    def setUp(self):
        self.record, self.time = Record(), 0

    def tick(self):
        self.time += 1
        return self.time

    def call(self, verb, code, line, key="k", **more):
        call = KeyCall("m", key, verb, "a1", self.tick(), self.tick(), code=code, line=line, **more)
        self.record.key_calls.append(call)
        return call

    def put(self, value, number=None, code=0, **more):
        return self.call("put", code, {"number": number} if number else {}, value=value, **more)

    def remove(self, number=None, code=0, **more):
        return self.call("rm", code, {"number": number} if number else {}, **more)

    def get(self, value, number, **more):
        return self.call("get", 0, {"payload": value, "number": number}, **more)

    def absent(self, detail="m has no key k", **more):
        return self.call("get", 5, {"code": "no_such", "detail": detail}, **more)

    def mismatch(self, expect, number):
        return self.call("put", 4, {"code": "expect_failed", "number": number}, value=f"v{self.time}", expect=expect)

    def expect(self, *rules):
        faults = check_keys(self.record)
        self.assertEqual({fault.rule for fault in faults}, set(rules), faults)

    def test_a_faultless_record_passes(self):
        self.absent("there is no topic m")
        self.put("x", 1, expect=0)
        self.put("other", 2, key="l")
        self.mismatch(0, 1)
        self.put("y", 3, expect=1)
        self.get("y", 3)
        self.remove(4, expect=3)
        self.absent()
        self.mismatch(3, 0)
        self.put("z", 5, expect=0)
        self.expect()

    def test_a_get_sees_every_completed_write(self):
        self.put("x", 1)
        newer = self.put("y", 2)
        stale = self.get("x", 1)
        self.expect("linear")
        newer.ended = stale.ended
        self.expect()

    def test_two_gets_agree_about_a_running_write(self):
        self.put("x", 1)
        self.put("y", 2).ended = 100
        self.get("y", 2)
        self.get("x", 1)
        self.expect("linear")

    def test_revisions_rise(self):
        self.put("x", 2)
        self.put("y", 1)
        self.expect("linear")

    def test_a_removed_value_does_not_return(self):
        self.put("x", 1)
        self.remove(2)
        self.get("x", 1)
        self.expect("linear")

    def test_only_one_of_two_writes_finds_the_expected_revision(self):
        self.put("x", 1)
        self.put("y", 2, expect=1).ended = 100
        self.put("z", 3, expect=1)
        self.expect("linear")

    def test_a_mismatch_names_the_current_revision(self):
        self.put("x", 1)
        self.put("y", 2)
        self.mismatch(2, 1)
        self.expect("linear")

    def test_the_right_revision_is_no_mismatch(self):
        self.put("x", 1)
        self.mismatch(1, 1)
        self.expect("linear")

    def test_a_put_with_an_unknown_outcome_may_take_effect_late(self):
        self.put("x", code=6)
        self.put("y", 1)
        self.get("y", 1)
        self.expect()
        self.get("x", 2)
        self.expect()

    def test_a_put_with_an_unknown_outcome_keeps_its_condition(self):
        self.put("x", 1)
        self.put("y", code=6, expect=1)
        self.put("z", 2)
        self.get("y", 3)
        self.expect("linear")

    def test_a_value_is_not_read_before_it_is_put(self):
        self.get("x", 1)
        self.put("x", code=6)
        self.expect("linear")

    def test_a_put_with_an_unknown_outcome_explains_one_revision(self):
        self.put("x", code=6)
        self.mismatch(0, 4)
        self.expect()
        self.mismatch(4, 5)
        self.expect("linear")

    def test_a_refused_put_is_never_read(self):
        put = self.put("x")
        self.get("x", 1)
        for put.code in (2, 3, 4, 5):
            self.expect("refused")

    def test_a_value_belongs_to_its_key(self):
        self.put("x", 1, key="l")
        self.get("x", 1)
        self.expect("invented")

    def test_a_revision_names_one_write(self):
        self.put("x", 1)
        self.remove(1, key="l")
        self.expect("revision")

    def test_a_put_takes_effect_once(self):
        self.put("x", code=6)
        self.get("x", 1)
        self.get("x", 2)
        self.expect("revision")

    def test_a_key_with_a_value_is_not_missing(self):
        self.put("x", 1)
        removal = self.remove(code=3)
        self.absent()
        self.expect("no_such")
        removal.code = 6
        self.expect()

    def test_a_removal_with_an_unknown_outcome_takes_effect_once(self):
        self.remove(code=6)
        self.put("x", 1)
        self.absent()
        self.put("y", 5)
        self.expect()
        self.absent()
        self.expect("no_such")

    def test_a_created_map_is_missing_only_at_a_node_that_is_adrift(self):
        self.record.key_changes.append(Change("m", None, None, self.tick(), self.tick(), "done", 1, Contract()))
        call = self.absent("there is no topic m")
        self.expect("no_such")
        call.adrift = True
        self.expect()
        self.put("x", 1)
        self.absent(adrift=True)
        self.expect("no_such")

    def test_a_missing_map_is_not_taken_for_a_removal(self):
        self.record.key_changes.append(Change("m", None, None, self.tick(), self.tick(), "done", 1, Contract()))
        self.put("x", 1)
        self.remove(code=6)
        self.absent("there is no topic m")
        self.get("x", 1)
        self.expect("no_such")

    def test_a_command_ends_with_an_answer(self):
        put = self.put("x")
        for put.code in (1, -11, None):
            self.expect("exit")

    def test_a_map_works_after_the_faults(self):
        self.record.key_troubles.append(("m", "no answer"))
        self.expect("unusable")

    def test_many_unknown_outcomes_do_not_stall_the_search(self):
        for number in range(2, 80, 2):
            self.put(f"open{number}", code=6)
            self.remove(code=6)
            self.put(f"v{number}", number)
        self.get("v2", 2)
        self.expect("linear")


if __name__ == "__main__":
    unittest.main()
