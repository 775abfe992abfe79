#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The node register, storage roles, and creation and removal by a majority, on real processes."""
import shutil

from fleet_lab import NO_QUORUM, ORDERED, WAIT, FleetTest, await_admission, register, replicas
from harness import as_lines, kill_all, main, until

WEEK = 7 * 24 * 3600


class Register(FleetTest):
    def test_a_killed_node_is_listed_as_down_also_after_a_restart_of_the_others(self):
        a, b, c = nodes = self.lab.cluster("--set", "node.site=lab", "--attr", "disk=ssd")
        await_admission(nodes)
        c.kill()
        until(lambda: register(a)["c"]["state"] == "down", "c is down")
        b.stop()
        a.restart()
        known = register(a)
        self.assertEqual({name: item["state"] for name, item in known.items()}, {"a": "up", "b": "down", "c": "down"})
        self.assertEqual((known["c"]["id"], known["c"]["site"], known["c"]["tags"]["disk"]), (c.id, "lab", "ssd"))
        self.assertRegex(a.run("nodes").ok().text, r"\nc +\S+ +down since \d{4}-\S+ +disk")

    def test_a_forgotten_node_is_replaced_at_once(self):
        a, b, c = nodes = self.lab.cluster("--set", "replicas.rebalance=false")
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.send(a, "ledger", ["one"])
        d = self.lab.node("d", join=a, disk=True)
        await_admission([*nodes, d])
        self.need_exit(a.run("nodes", "forget", "c"), 4, "c is up", "on its host")
        self.need_exit(a.run("nodes", "forget", "nobody"), 5, "nobody")
        c.kill()
        self.assertIn("c", replicas(b, "ledger"))
        a.run("nodes", "forget", "c").ok()
        self.await_replicas(b, "ledger", "abd")
        until(lambda: register(d)["c"]["state"] == "left", "c is forgotten")

    def test_check_refuses_a_stop_that_costs_a_quorum(self):
        a, b, c = self.lab.cluster()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        until(lambda: a.run("nodes", "check", "b").code == 0, "b may stop")
        c.kill()
        checked = a.run("nodes", "check", "b", "--json")
        self.assertEqual(checked.code, NO_QUORUM)
        self.assertEqual([(item["topic"], item["missing"]) for item in checked.objects() if item["t"] == "at_risk"],
                         [("ledger", ["c"])])
        a.run("nodes", "check", "c").ok()


class Roles(FleetTest):
    def test_a_node_without_storage_is_no_replica(self):
        a = self.lab.node("a", disk=True)
        edges = [self.lab.node(name, "--set", "node.storage=false", join=a, disk=True) for name in ("e1", "e2")]
        for name, options in {"disk": ORDERED, "memory": ("--order", "total")}.items():
            edges[0].run("topic", "create", name, *options).ok()
            self.assertEqual(replicas(edges[0], name), ["a"])
        kill_all(edges)
        a.run("topic", "create", "later", *ORDERED).ok()

    def test_a_device_stores_only_what_it_may_read(self):
        key = self.lab.path("root.key")
        setting = ("--set", "access.authority=" + self.lab.run("access", "authority", key).ok().text.strip())
        server, *devices = self.lab.cluster(*setting, names=["server", "d1", "d2"])
        server.run("access", "grant", server.id, "--authority-key", key, "--publish", "#", "--subscribe", "#",
                   "--administer", "#").ok()
        for device in devices:
            server.run("access", "grant", device.id, "--authority-key", key, "--publish", "sensors/#").ok()
        kill_all(devices[1:])
        server.run("topic", "create", "payments", "--durability", "disk").ok()
        self.assertEqual(replicas(server, "payments"), ["server"])

    def test_a_placement_selects_nodes_by_their_tags_and_moves_replicas(self):
        a = self.lab.node("a", "--attr", "disk=ssd", "--set", "replicas.grow_after=1s", disk=True)
        b, c = (self.lab.node(name, "--attr", "disk=hdd", join=a, disk=True) for name in "bc")
        await_admission([a, b, c])
        self.need_exit(b.run("topic", "create", "none", *ORDERED, "--place", "disk = 'tape'"), NO_QUORUM,
                       "placement")
        b.run("queue", "create", "jobs", "--durable", "--place", "disk = 'hdd'").ok()
        self.assertIn(replicas(b, "boato/queue/jobs"), (["b"], ["c"]))
        b.run("topic", "create", "ledger", *ORDERED, "--replicas", "1", "--place", "disk = 'ssd'").ok()
        self.assertEqual(replicas(b, "ledger"), ["a"])
        self.send(b, "ledger", ["one"])
        b.run("topic", "update", "ledger", "--place", "disk = 'hdd'").ok()
        until(lambda: replicas(b, "ledger") in (["b"], ["c"]), "the replica has moved")
        until(lambda: "replica.deleted" in a.err(), "a has deleted its copy")
        a.kill()
        self.assertEqual(c.history("ledger"), ["one"])

    def test_a_bound_queue_moves_with_its_messages_and_leases(self):
        old = self.lab.cluster("--set", "replicas.grow_after=1s", "--attr", "age=old")
        client = old[0]
        client.run("topic", "create", "orders", "--durability", "disk").ok()
        client.run("queue", "create", "jobs", "--durable", "--lease", "1h", "--bind", "orders").ok()
        self.send(client, "orders", ["leased", "waiting"])
        lease = client.run("queue", "get", "jobs", "--format", "%l", *WAIT).ok().text.strip()
        new = [self.lab.node(name, "--attr", "age=new", join=client, disk=True) for name in "def"]
        for topic in ("orders", "boato/queue/jobs"):
            client.run("topic", "update", topic, "--place", "age = 'new'").ok()
        for node in old:
            node.need(lambda: node.err().count("replica.deleted") == 2, "the deletion of both copies")
        client.run("queue", "ack", "jobs", lease).ok()
        self.send(client, "orders", ["bound"])
        client.run("queue", "put", "jobs", "put").ok()
        self.assertCountEqual(client.run("queue", "watch", "jobs", "--ack", "-C", "3", *WAIT).ok().text.split(),
                              ["waiting", "bound", "put"])
        self.assertEqual([replicas(new[0], topic) for topic in ("orders", "boato/queue/jobs")], [list("def")] * 2)
        for node in old:
            self.assertEqual(node.stop(), 0)
            self.assertEqual(self.lab.run("doctor", node.name, "--json").ok().objects()[-1]["store"]["events"], 0)

    def test_replicas_go_to_distinct_sites(self):
        a = self.lab.node("a", "--set", "node.site=east", disk=True)
        nodes = [a, *(self.lab.node(name, "--set", f"node.site={site}", join=a, disk=True)
                      for name, site in zip("bcde", ["east", "east", "east", "west"]))]
        await_admission(nodes)
        for number in range(8):
            a.run("topic", "create", f"t{number}", *ORDERED).ok()
            self.assertIn("e", replicas(a, f"t{number}"))


class Decisions(FleetTest):
    def test_a_guest_creates_all_replicas(self):
        a, b, _ = self.lab.cluster()
        self.at("none", "topic", "create", "ledger", *ORDERED, "--join", a.address).ok()
        self.at("none", "queue", "create", "jobs", "--durable", "--join", a.address).ok()
        self.at("none", "pub", "ledger", "--lines", "--join", a.address, stdin=as_lines("xy")).ok()
        a.kill()
        self.assertEqual([replicas(b, name) for name in ("ledger", "boato/queue/jobs")], [["a", "b", "c"]] * 2)
        self.assertEqual(b.history("ledger"), ["x", "y"])

    def test_only_a_majority_creates_and_removes(self):
        a, b, c = nodes = self.lab.cluster()
        await_admission(nodes)
        a.run("topic", "create", "old", *ORDERED).ok()
        c.kill()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.assertEqual(self.send(a, "ledger", ["one"])[0]["number"], 1)
        kill_all([a, b])
        c.start(wait=False)
        until(lambda: c.run("status").code == 0, "c answers")
        for command in (("create", "ledger", *ORDERED), ("rm", "old")):
            self.need_exit(c.run("topic", *command), NO_QUORUM, "a, b", "boato nodes forget")
        a.start()
        c.run("topic", "create", "ledger", *ORDERED).ok()
        b.start()
        self.assertEqual(c.history("ledger"), ["one"])
        self.assertIn("old", c.topics())

    def test_a_survivor_creates_after_the_others_are_forgotten(self):
        a, b, c = nodes = self.lab.cluster()
        await_admission(nodes)
        kill_all([a, b])
        for name in "ab":
            c.run("nodes", "forget", name).ok()
        c.run("topic", "create", "ledger", *ORDERED).ok()
        self.assertEqual(replicas(c, "ledger"), ["c"])

    def test_a_node_waits_for_its_seed_and_for_the_expected_nodes(self):
        lost = self.lab.node("lost", join=self.lab.address(), disk=True, wait=False)
        a = self.lab.node("a", "--set", "replicas.expect=3", disk=True)
        self.need_exit(a.run("topic", "create", "ledger", *ORDERED), NO_QUORUM, "replicas.expect")
        self.need_exit(lost.run("topic", "create", "ledger", *ORDERED), NO_QUORUM, "not joined")
        follower = self.lab.node("follower", join=lost, disk=True)
        for node in (lost, follower):
            self.need_exit(node.run("topic", "create", "ledger", *ORDERED), NO_QUORUM, "not joined")
        await_admission([a, *(self.lab.node(name, join=a, disk=True) for name in "bc")])
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.assertEqual(replicas(a, "ledger"), ["a", "b", "c"])

    def test_a_node_that_returns_after_weeks_brings_no_removed_topic_back(self):
        a, b, c = nodes = self.lab.cluster()
        for name in ("gone", "again"):
            a.run("topic", "create", name, *ORDERED).ok()
            self.send(c, name, ["old"])
        c.stop()
        for name in ("gone", "again"):
            a.run("topic", "rm", name).ok()
        for node in nodes:
            node.clock = 3 * WEEK
        a.restart()
        b.restart()
        a.run("topic", "create", "again", *ORDERED).ok()
        self.send(a, "again", ["new"])
        c.start()
        until(lambda: "gone" not in c.topics(), "c knows of the removal")
        self.assertEqual(self.send(c, "again", ["newer"])[0]["number"], 2)
        for node in nodes:
            self.assertNotIn("gone", node.topics())
            self.assertEqual(node.history("again"), ["new", "newer"])


class Stops(FleetTest):
    def test_a_stop_hands_over_to_a_spare(self):
        a, b, c = nodes = self.lab.cluster("--set", "replicas.rebalance=false")
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.send(a, "ledger", ["one"])
        d = self.lab.node("d", join=c, disk=True)
        await_admission([*nodes, d])
        for node in (a, b):
            self.assertEqual(node.stop(), 0)
            self.assertNotIn("node.at_risk", node.err())
        self.assertEqual(self.send(d, "ledger", ["two"])[0]["number"], 2)

    def test_a_stop_without_a_spare_names_the_topics(self):
        a, b, c = self.lab.cluster()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.send(a, "ledger", ["one"])
        self.assertEqual([node.stop() for node in (c, b)], [0, 0])
        self.assertNotIn("node.at_risk", c.err())
        self.assertRegex(b.err(), r" warn .*node\.at_risk.*ledger")

    def test_a_node_without_a_folder_stops_while_a_newcomer_awaits_admission(self):
        a, b, c = nodes = self.lab.cluster(disk=False)
        await_admission(nodes)
        kill_all([b, c])
        self.lab.node("d", join=a)
        self.assertEqual(a.stop(), 0)

    def test_a_restored_folder_counts_as_a_lost_disk(self):
        a, b, c = nodes = self.lab.cluster()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.send(a, "ledger", ["first"])
        b.stop()
        shutil.copytree(self.lab.path("b"), self.lab.path("backup"), ignore=shutil.ignore_patterns("*.reserve"))
        b.start()
        await_admission(nodes)
        c.stop()
        self.send(a, "ledger", ["second"])
        kill_all([a, b])
        shutil.rmtree(self.lab.path("b"))
        shutil.move(self.lab.path("backup"), self.lab.path("b"))
        b.join = c
        c.start(wait=False)
        b.start()
        b.need(lambda: "store.old_copy" in b.err(), "the warning")
        self.assertNotEqual(b.run("pub", "ledger", "forks", "-W", "3s").code, 0)
        a.start()
        self.send(a, "ledger", ["last"])
        for node in nodes:
            self.assertEqual([text for text in node.history("ledger") if text != "forks"], ["first", "second", "last"])
        until(lambda: not register(a)["b"]["old_copy"], "b has caught up")

    def test_readers_learn_of_a_fork_that_no_node_could_prevent(self):
        a, b, c = nodes = self.lab.cluster()
        self.fork_ledger(a, b, c)
        a.start()
        until(lambda: any("order.forked" in node.err() for node in nodes), "the warning")
        self.send(a, "ledger", ["last"])

        def numbered(node):
            items = node.run("sub", "ledger", "--from", "beginning", "--exit-at-end", "--json", *WAIT).ok().objects()
            return tuple((item["number"], item["payload"]) for item in items if item["t"] == "event")
        texts = {"first", "lost-1", "lost-2", "second", "last"}
        until(lambda: texts <= set(dict(numbered(c)).values()), "the missed events get new numbers")
        until(lambda: len(set(map(numbered, nodes))) == 1, "all nodes serve one history")
        # The log of the later epoch wins. That is a's log if a and b held more elections after the snapshot.
        winner = dict(numbered(c))[2]
        for loser in {"second": [a], "lost-1": [b, c]}[winner]:
            self.assertRegex(loser.err(), "order.forked.*follows the later log")


if __name__ == "__main__":
    main()
