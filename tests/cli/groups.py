#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Groups and membership events on real processes. BOATO_FULL=1 runs the large sizes: 50 nodes, and 60 s of churn."""
import random
import time

from harness import FULL, LabTest, main, until


def at(node):
    return "--set", f"node.name={node.name}"


class Groups(LabTest):
    def nodes(self, count):
        return self.lab.start_nodes([f"n{i}" for i in range(count)])

    def group(self, where, *args, **more):
        return self.lab.run("group", *args, *where, **more)

    def done(self, where, *args, **more):
        return self.group(where, *args, **more).ok()

    def join(self, where, *args):
        return self.lab.ready("join", "group", "join", "g", *args, *where)

    def members(self, where):
        return set(self.done(where, "members", "g").text.split())

    def test_gr1_gr3_the_six_verbs(self):
        a, b, c = nodes = self.nodes(3)
        self.done(at(a), "create", "g")
        self.done(at(c), "create", "g")
        self.need_exit(self.group(at(c), "create", "g", "--order", "none"), 4, "other options")
        leaver, stayer = self.join(at(b)), self.join(at(c))
        self.done(at(a), "send", "g", "one")
        self.assertEqual(self.done(at(b), "receive", "g").text, "one\n")
        self.need_exit(self.group(at(b), "receive", "g", "-W", "10ms"), 6, "0 of 1")
        self.need_exit(self.group(at(a), "receive", "g"), 4, "not a member")
        self.need_exit(self.group(at(a), "leave", "g"), 4, "not a member")
        self.done(at(b), "leave", "g")
        self.assertEqual((leaver.wait(), leaver.lines()), (0, ["one"]))
        stayer.need(stayer.lines, "the first message")  # FIFO order does not hold between two senders
        self.done(at(b), "send", "g", "++")
        stayer.need(lambda: stayer.lines() == ["one", "++"], "both messages")
        self.done(at(b), "destroy", "g")
        self.assertEqual(stayer.wait(), 0)
        for node in nodes:
            until(lambda node=node: self.group(at(node), "send", "g", "late").code == 5, "the group is gone")
        for action in ("join", "receive", "leave", "members", "destroy"):
            self.need_exit(self.group(at(a), action, "g"), 5, "no group g")
        self.assertEqual(self.lab.run("topic", "ls", "--json", *at(a)).objects(), [])
        self.done(at(a), "create", "g")
        again = self.join(at(c), "-C", "1")
        self.done(at(b), "send", "g", "anew")
        self.assertEqual((again.wait(), again.lines()), (0, ["anew"]))

    def test_guests_do_everything(self):
        node, = self.nodes(1)
        guest = "--join", node.address
        self.need_exit(self.group(guest, "send", "g", "x"), 5, "no group g")
        self.assertEqual(self.done(guest, "create", "g", "--json").objects()[0]["group"], "g")
        self.assertEqual(self.members(guest), set())
        members = [self.join(guest, "--json") for _ in range(2)]
        self.assertEqual(len(self.done(guest, "members", "g", "--json").objects()), 2)
        self.done(guest, "send", "g", "--lines", stdin=b"1\n2\n")
        for member in members:
            member.need(lambda m=member: [e["payload"] for e in m.objects("event")] == ["1", "2"], "both messages")
        self.need_exit(self.group(guest, "receive", "g"), 4, "not a member")
        self.done(guest, "destroy", "g")
        self.assertEqual([member.wait() for member in members], [0, 0])
        self.need_exit(self.group(guest, "send", "g", "x"), 5, "no group g")

    def test_gr2_gr4_fo3_only_the_members_get_a_message(self):
        nodes = self.nodes(50 if FULL else 6)
        sender, *others = nodes
        inside = random.sample(others, 7 if FULL else 3)
        everything = self.lab.sub("all", "#", *at(next(node for node in others if node not in inside)))
        self.done(at(sender), "create", "g")
        joins = [self.join(at(node)) for node in inside]
        self.assertEqual(self.members(at(sender)), {node.id for node in inside})
        payload = "x" * 900_000
        self.done(at(sender), "send", "g", stdin=payload.encode())
        self.done(at(sender), "send", "g", "end")
        for join in joins:
            join.need(lambda join=join: "end" in join.lines(), "the last message")
            self.assertEqual(join.lines(), [payload, "end"])
        self.assertEqual(everything.out(), "")
        for node in others:
            counters = node.status()["counters"]
            received = sum(n for name, n in counters.items() if name.startswith("boato_bytes_total{direction=in"))
            self.assertEqual(received >= len(payload), node in inside, f"{node.name} received {received} bytes")
        self.done(at(inside[0]), "leave", "g")
        until(lambda: self.members(at(sender)) == {node.id for node in inside[1:]}, "one member less")

    def test_gr4_hidden_members(self):
        a, b = self.nodes(2)
        self.done(at(a), "create", "g", "--hidden")
        first, _ = self.join(at(a), "--json"), self.join(at(b))
        for where in (at(a), at(b), ("--join", a.address)):
            self.need_exit(self.group(where, "members", "g"), 4, "hidden")
        self.need_exit(self.lab.run("peers", "--topic", "boato/group/g", *at(b)), 4, "hidden")
        self.done(at(b), "send", "g", "x")
        first.need(lambda: first.objects("event"), "the message")
        self.assertEqual([status["state"] for status in first.objects("status")], ["ready"])

    def test_gr5_members_agree_after_churn(self):
        seed, = self.nodes(1)
        self.done(at(seed), "create", "g")
        size, seconds = (20, 60) if FULL else (4, 0)
        living, started, end = {}, 0, time.monotonic() + seconds
        while started < size + 2 or time.monotonic() < end:
            if len(living) == size:
                victim = random.choice(list(living))
                victim.kill()
                del living[victim]
            started += 1
            node = self.lab.node(f"m{started}", join=seed)
            living[node] = self.join(at(node))
        calm = time.monotonic()
        ids = {node.id for node in living}
        until(lambda: self.members(at(seed)) == ids, "the seed lists the living")
        asking = [self.lab.start(f"members-{node.name}", "group", "members", "g", *at(node)) for node in living]
        for node, process in zip(living, asking):
            if (process.wait(), set(process.lines())) != (0, ids):
                until(lambda node=node: self.members(at(node)) == ids, f"{node.name} lists the living")
        if FULL:
            print(f"{started} nodes started; equal lists after {time.monotonic() - calm:.1f} s")
        self.done(at(seed), "send", "g", "x")
        for join in living.values():
            join.need(lambda join=join: join.lines() == ["x"], "the message")

    def test_gr6_membership_events_follow_who_receives(self):
        a, b, c, d = self.nodes(4)
        self.done(at(a), "create", "g")
        watchers = [self.join(at(a), "--json"), self.join(at(b), "--json")]
        expected = []

        def both_see(state, node):
            expected.append((state, node.id))
            for watcher in watchers:
                def seen(watcher=watcher):
                    return [(s["state"], s["peer"]) for s in watcher.objects("status") if s.get("peer") in (c.id, d.id)]
                watcher.need(lambda: len(seen()) >= len(expected), state)
                self.assertEqual(seen(), expected)

        self.done(at(c), "send", "g", "a sender is no member")
        self.done(at(d), "send", "g", "nor is this one")
        self.join(at(c))
        both_see("member_joined", c)
        self.done(at(c), "leave", "g")
        both_see("member_left", c)
        self.join(at(d))
        both_see("member_joined", d)
        d.kill()
        both_see("member_left", d)

    def test_bad_input(self):
        node, = self.nodes(1)
        for name in ("", "a/#", "a//b", "x" * 244):
            self.need_exit(self.group(at(node), "create", name), 2, "not a valid group name")
        self.need_exit(self.group(at(node), "create", "g", "--order", "totl"), 2, "total")
        self.need_exit(self.group(at(node), "join", "g", "-C", "-1"), 2, "--count")
        self.need_exit(self.group(at(node), "send", "a/#", "x"), 2, "not a valid")


if __name__ == "__main__":
    main()
