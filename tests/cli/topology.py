#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The verdicts of a trace, the timeline, and the members of groups. networks/topology.py has the links."""
import json
import pathlib
import shutil
import signal

from fleet_lab import ORDERED, await_admission
from harness import SOURCE, LabTest, create_topic, main, payloads, until


def publish(node, topic, *args):
    return node.run("pub", topic, *args, "--json").ok().objects()[-1]["id"]


def verdicts(node, topic, event):
    """The verdict and the detail of each subscription, by the name of its peer and by its description."""
    return {(peer["name"], each["subscription"]): (each["verdict"], each["detail"])
            for peer in node.run("trace", topic, event, "--json").ok().objects() for each in peer["subscriptions"]}


def changes(node, kind=None):
    items = node.run("topo", "diff", "--since", "1h", "--json").objects()
    return [item for item in items if item["t"] == "change" and kind in (None, item["kind"])]


class Verdicts(LabTest):
    def need(self, found, peer, subscription, verdict, detail=""):
        self.assertEqual(found[peer, subscription][0], verdict, found)
        self.assertIn(detail, found[peer, subscription][1])

    def test_a_frozen_program_has_consumed_only_what_it_has_read(self):
        a = self.lab.node("a")
        sub = a.sub("news")
        read = publish(a, "news", "one")
        sub.need(lambda: payloads(sub), "the first event")
        sub.send(signal.SIGSTOP)
        unread = publish(a, "news", "two")
        self.need(verdicts(a, "news", read), "a", "news", "consumed")
        self.need(verdicts(a, "news", unread), "a", "news", "waiting")
        sub.send(signal.SIGCONT)
        sub.need(lambda: len(payloads(sub)) == 2, "the second event")
        self.need(verdicts(a, "news", unread), "a", "news", "consumed")

    def test_a_frozen_leaf_and_a_frozen_node_are_unknown_and_counted(self):
        a, b = self.lab.start_nodes("ab")
        leaf = self.lab.node("pump", "--leaf", join=a)
        subs = [node.sub("news") for node in (b, leaf)]
        event = publish(a, "news", "x", "--wait-subs", "2")
        for sub in subs:
            sub.need(lambda sub=sub: payloads(sub), "the event")
        for node in (b, leaf):
            node.send(signal.SIGSTOP)
        found = verdicts(a, "news", event)
        for name in ("b", "pump"):
            self.need(found, name, "", "unknown", "did not answer")
        self.assertIn("1 of 3 peers have it", a.run("topo", "tree", "news").ok().text)

    def test_an_event_that_no_peer_has_cached_is_read_from_the_store(self):
        a = self.lab.node("a", disk=True)
        a.run("topic", "create", "orders", "--durability", "disk").ok()
        a.run("sub", "orders", "--durable", "night", "--exit-at-end").ok()
        event = publish(a, "orders", "x", "--attr", "total:i64=3")
        a.restart()
        a.sub("orders", "--where", "total > 7")
        a.sub("orders", "--where", "total < 7")
        found = verdicts(a, "orders", event)
        self.need(found, "a", "orders where total > 7", "filtered", "total > 7 (total = 3)")
        self.need(found, "a", "orders where total < 7", "before_start", "after the event was published")
        self.need(found, "a", "durable night", "waiting", "not running")

    def test_an_event_that_a_subscription_has_skipped_is_not_consumed(self):
        a, b = nodes = self.lab.cluster(names="ab")
        create_topic(nodes, "state", "--durability", "disk")
        kept, replaced, _ = (publish(a, "state", text, "-k", key) for text, key in ("1x", "2y", "3y"))
        sub = b.sub("state", "--from", "last")
        sub.need(lambda: payloads(sub) == ["1", "3"], "the last event of each key")
        self.need(verdicts(a, "state", kept), "b", "state", "consumed")
        self.need(verdicts(a, "state", replaced), "b", "state", "filtered", "a later event of its key")

    def test_a_target_explains_the_peers_that_never_saw_the_event(self):
        a, b, c = self.lab.cluster(disk=False)
        named, _ = b.sub("news"), c.sub("news")
        event = publish(a, "news", "x", "--to", "b", "--wait-subs", "2")
        named.need(lambda: payloads(named), "the event")
        found = verdicts(a, "news", event)
        self.need(found, "b", "news", "consumed")
        self.need(found, "c", "news", "filtered", "target names other peers")

    def test_a_stopped_cursor_waits_only_for_the_events_after_it(self):
        a = self.lab.node("a", disk=True)
        create_topic([a], "orders", "--durability", "disk", "--order", "total")
        read = publish(a, "orders", "read")
        a.run("sub", "orders", "--durable", "night", "--from", "beginning", "--exit-at-end").ok()
        unread = publish(a, "orders", "unread")
        self.need(verdicts(a, "orders", unread), "a", "durable night", "waiting", "not running")
        self.need(verdicts(a, "orders", read), "a", "durable night", "unknown", "past the event")

    def test_an_event_waits_for_a_quorum(self):
        a, b, c = nodes = self.lab.cluster()
        await_admission(nodes)
        create_topic(nodes, "orders", *ORDERED)
        a.sub("orders")
        publish(a, "orders", "first")
        for node in (b, c):
            node.kill()
        event = publish(a, "orders", "second", "--receipt", "accepted")
        until(lambda: "quorum" in verdicts(a, "orders", event)["a", "orders"][1], "the cause")
        self.need(verdicts(a, "orders", event), "a", "orders", "held_back")
        until(lambda: any("No quorum" in item["detail"] for item in changes(a, "problem")), "the timeline has it")
        b.start()
        until(lambda: any(item["subjects"] == ["orders"] for item in changes(a, "resolved")), "and its end")

    def test_a_peer_without_the_right_is_named_and_learns_no_values(self):
        ruled = ("--set", "access.authority=" + self.lab.run("access", "authority", "root.key").text.strip())
        core = self.lab.node("core", *ruled, disk=True)
        core.run("access", "grant", core.id, "--publish", "#", "--subscribe", "#", "--administer", "#",
                 "--authority-key", "root.key").ok()
        edge = self.lab.node("edge", *ruled, "--set", "node.storage=false", join=core)
        core.run("access", "grant", edge.id, "--subscribe", "weather", "--authority-key", "root.key").ok()
        core.sub("pay", "--where", "salary < 100")
        event = publish(core, "pay", "x", "--attr", "salary:i64=54321")
        until(lambda: "does not cover" in edge.run("sub", "pay", "-W", "1s").error, "the refusal")
        found = verdicts(core, "pay", event)
        self.need(found, "edge", "pay", "no_right", "its grant does not cover that")
        self.need(found, "core", "pay where salary < 100", "filtered", "54321")
        seen = edge.run("trace", "pay", event, "--json")
        self.assertNotIn("salary", seen.text + seen.error)

    def test_texts_of_peers_stay_text(self):
        a = self.lab.node("a")
        a.sub("news", "--where", "tag = 'plain'")
        event = publish(a, "news", "x", "--attr", "tag=\x1b[2J\nb  from a  consumed")
        for command in (("trace", "news", event), ("topo", "tree", "news")):
            text = a.run(*command).ok().text
            self.assertIn("x1b[2J", text)
            self.assertNotRegex(text, "(?m)\x1b|^b ")


class Timeline(LabTest):
    def test_replicas_and_leaders_move_and_a_new_node_learns_of_it(self):
        a, b, c, d = nodes = self.lab.cluster(names="abcd")
        await_admission(nodes)
        create_topic(nodes, "orders", *ORDERED)
        publish(a, "orders", "first")
        replicas = [node for node in nodes if node.name in a.info("orders")["replica_names"]]
        (spare,) = set(nodes) - set(replicas)
        leader = until(lambda: replicas[0].info("orders")["order"].get("holder_name"), "a leader")
        lost = next(node for node in replicas if node.name == leader)
        lost.kill()
        publish(spare, "orders", "second", "-W", "60s")
        spare.run("nodes", "forget", lost.name).ok()
        late = self.lab.node("late", "--set", "node.storage=false", join=spare)
        (moved,) = until(lambda: [item for item in changes(late, "replica") if "moved" in item["detail"]], "the move")
        self.assertEqual((moved["subjects"], moved["detail"]), (["orders"], f"moved from {lost.name} to {spare.name}"))
        self.assertIn(["orders"], [item["subjects"] for item in changes(late, "leader")])
        self.assertEqual([item["subjects"] for item in changes(late, "left")], [[lost.name]])
        joined = [name for item in changes(late, "joined") for name in item["subjects"]]
        self.assertEqual(len(joined), len(set(joined)), joined)
        self.assertLessEqual({"late", *(node.name for node in nodes if node not in (lost, a))}, set(joined))

    def test_it_survives_a_restart_and_a_damaged_line(self):
        a = self.lab.node("a", disk=True)
        b = self.lab.node("b", "--set", "node.storage=false", join=a)
        until(lambda: "b" in [name for item in changes(a, "joined") for name in item["subjects"]], "the join")
        b.stop()
        until(lambda: changes(a, "stopped") + changes(a, "left"), "the stop")
        before = [(item["kind"], item["subjects"]) for item in changes(a) if "b" in item["subjects"]]
        a.stop()
        with open(self.lab.path("a/timeline"), "a", encoding="ascii") as file:
            file.write("lgEC")
        a.start()
        self.assertIn("damaged lines", a.err())
        after = [(item["kind"], item["subjects"]) for item in changes(a)]
        self.assertIn(before[-1], after)
        self.assertEqual(after[-1], ("started", ["a"]))

    def test_the_first_format_opens_and_a_later_one_is_left_alone(self):
        a = self.lab.node("a", disk=True)
        a.stop()
        path = pathlib.Path(self.lab.path("a/timeline"))
        shutil.copy(f"{SOURCE}/tests/cli/timeline-1", path)
        a.start()
        self.assertRegex(a.run("topo", "diff", "--since", "876000h").text, r"attached +pump +a leaf of db1")
        a.stop()
        path.write_text("boato-timeline-2\n")
        a.start()
        a.stop()
        self.assertEqual(path.read_text(), "boato-timeline-2\n")
        self.assertIn("newer version", a.err())

    def test_the_clock_of_an_observer_does_not_matter(self):
        a = self.lab.node("a")
        b = self.lab.node("b", join=a, clock=-7200)
        self.lab.node("pump", "--leaf", join=b)
        until(lambda: changes(a, "attached") or changes(b, "attached"), "the leaf is attached")
        self.assertEqual([item["subjects"] for item in changes(a, "attached")], [["pump"]])

    def test_bad_input_is_named(self):
        self.need_exit(self.lab.run("topo", "diff", "--since", "10"), 2, "a duration with a unit")
        self.need_exit(self.lab.run("topo", "show", "--since", "10m"), 2, "only to topo diff")
        self.need_exit(self.lab.run("topo", "diff", "--since", "10m", "a", "b"), 2, "without files")

    def test_a_diff_of_files_has_names_and_omits_the_links_of_a_lost_peer(self):
        a, b, c = self.lab.cluster(disk=False)
        pathlib.Path(self.lab.path("before")).write_text(a.run("topo", "json").ok().text)
        c.stop()
        after = until(lambda: [d for d in a.run("topo", "json").objects() if c.id not in json.dumps(d["peers"])],
                      "a gap")
        pathlib.Path(self.lab.path("after")).write_text(json.dumps(after[0]))
        lines = self.lab.run("topo", "diff", "before", "after").text.splitlines()
        self.assertEqual(lines[0], f"- peer c  {c.id[:12]}")
        self.assertEqual(len(lines), 2, lines)


class Groups(LabTest):
    def test_members_have_names_and_attributes_and_a_new_one_lists_the_earlier(self):
        a = self.lab.node("a", "--attr", "room=4")
        b = self.lab.node("b", join=a)
        leaf = self.lab.node("pump", "--leaf", "--attr", "floor:i64=2", join=a)
        a.run("group", "create", "team").ok()
        first = a.spawn_ready("group", "join", "team", "--json")
        leaf.spawn_ready("group", "join", "team")
        joined = first.need(lambda: [s for s in first.objects("status") if s["state"] == "member_joined"], "the leaf")
        self.assertEqual((joined[0]["peer_name"], joined[0]["peer_attrs"]), ("pump", {"floor": 2}))
        wanted = {"a": {"room": "4"}, "pump": {"floor": 2}}
        until(lambda: {m["name"]: m["attrs"] for m in b.run("group", "members", "team", "--json").objects()} == wanted,
              "the members with their names")
        self.assertIn(f"{a.id}  a  room=4", b.run("group", "members", "team", "-v").text)
        new = b.spawn_ready("group", "join", "team", "--json")
        ready = new.need(lambda: new.objects("status"), "its first status")[0]
        self.assertEqual({member["name"]: member["attrs"] for member in ready["members"]}, wanted)


if __name__ == "__main__":
    main()
