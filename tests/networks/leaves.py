#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A leaf can do what any peer can, and pays only for its own traffic."""
from delivery import NetworkTest, main
from harness import Control, as_lines, create_topic, until
from harness.devices import DISK, Field, ip_bytes, waiting_events

CONTRACTS = {
    "plain": (), "lossy": ("--reliability", "unreliable", "--order", "none"), "causal": ("--order", "causal"),
    "total": ("--order", "total"), "uniform": ("--reliability", "uniform"), "disk": DISK,
    "log": (*DISK, "--order", "total-causal"), "dev/#": DISK,
}


class Leaves(NetworkTest):
    def two_leaves_behind_nats(self):
        field = Field(self.lab)
        return field, *(field.net.behind_nat(name, field.segment).node("--leaf", join=[server], disk=True)
                        for name, server in zip(("one", "two"), field.servers))

    def test_every_contract_with_a_filter(self):
        field, one, two = self.two_leaves_behind_nats()
        for topic, contract in CONTRACTS.items():
            with self.subTest(topic):
                one.run("topic", "create", topic, *contract).ok()
                name = topic.replace("#", "17")
                sub = two.sub(name, "--where", "n <> 1")
                for n, node in enumerate((one, one, one, field.servers[2])):
                    node.run("pub", name, str(n), "-a", f"n:i64={n}", "--wait-subs", "1").ok()
                    self.need_payloads(sub, [text for text in "023" if int(text) <= n])
                self.assertEqual(sub.objects("gap"), [])
                sub.stop()
        self.assertEqual(two.history("log"), list("0123"))

    def test_a_leaf_learns_of_a_subscription_at_its_parent(self):
        parent = self.lab.node("parent")
        leaf = self.lab.node("leaf", "--leaf", join=parent)
        leaf.sub("news")
        self.assertNotEqual(leaf.run("pub", "news", "early", "--wait-subs", "2", "-W", "1s").code, 0)
        sub = parent.sub("news")
        leaf.run("pub", "news", "seen", "--wait-subs", "2", "-W", "20s").ok()
        self.need_payloads(sub, ["seen"])

    def test_patterns_targets_requests_and_queues(self):
        field, one, two = self.two_leaves_behind_nats()
        server = field.servers[2]
        sub = two.sub("orders/#")
        server.run("pub", "orders/new", "first").ok()
        self.need_payloads(sub, ["first"])
        for node in (server, one):
            node.run("pub", "orders/new", "aimed", "--to", "two").ok()
        self.need_payloads(sub, ["first", "aimed", "aimed"])
        for name, responder, requester in (("a", server, one), ("b", two, server), ("c", two, one)):
            responder.spawn_ready("reply", name, command=["cat"])
            self.assertEqual(requester.run("req", name, "echo").ok().text.strip(), "echo")
        server.run("queue", "create", "jobs", "--durable").ok()
        one.run("queue", "put", "jobs", "work").ok()
        self.assertIn("work", two.run("queue", "get", "jobs", "--ack", "-W", "30s").ok().text)
        one.run("topic", "create", "settings", "--compact").ok()
        one.run("kv", "put", "settings", "mode", "eco").ok()
        self.assertEqual(two.run("kv", "get", "settings", "mode").ok().text.strip(), "eco")

    def test_it_pays_only_for_its_own_traffic(self):
        field = Field(self.lab)
        server, machine = field.servers[0], field.machine("leaf")
        Control(self.lab, server.name).exchange(({"do": "sub", "pattern": f"other/{n}"} for n in range(100)),
                                                lambda answer: answer.get("item", {}).get("state") == "ready")
        leaf = field.leaf(machine)
        sub = leaf.sub("updates", "--where", "mine")
        self.assertLess(sum(ip_bytes(machine)), 15_000)
        others = [node.sub("updates") for node in field.servers]
        lines = [f"{n:<10000}" for n in range(30)]
        for mine in ("false", "true"):
            server.run("pub", "updates", "--lines", "-a", f"mine:bool={mine}", stdin=as_lines(lines)).ok()
        self.need_payloads(sub, lines)
        self.need_payloads(others[2], 2 * lines)
        received, sent = ip_bytes(machine)
        self.assertLess(received, 360_000)
        self.assertLess(sent, 30_000)
        self.assertEqual(field.parent_of(leaf).status()["leaves"], [{"id": leaf.id, "name": "leaf"}])
        create_topic([server, leaf], "readings", *DISK)
        machine.silence()
        leaf.run("pub", "readings", "cut off", "--receipt", "accepted").ok()
        server.run("health").ok()

    def test_a_new_parent_loses_and_repeats_nothing(self):
        field = Field(self.lab)
        for topic in ("up", "down"):
            create_topic(field.servers, topic, *DISK)
        leaf = field.leaf(field.machine("leaf"))
        parent = field.parent_of(leaf)
        other = next(server for server in field.servers if server is not parent)
        lines = [str(n) for n in range(300)]
        flows = [(leaf, other, "up"), (other, leaf, "down"), (leaf, other, "live/up"), (other, leaf, "live/down")]
        subs = [to.sub(topic) for _, to, topic in flows]
        with open(self.lab.path("lines"), "wb") as file:
            file.write(as_lines(lines))
        pubs = [node.spawn("pub", topic, "--lines", "--rate", "60", "-W", "60s",
                           stdin=self.enterContext(open(file.name, "rb"))) for node, _, topic in flows]
        until(lambda: all(sub.objects("event") for sub in subs), "all flows have begun")
        parent.kill()
        for pub, sub in zip(pubs, subs):
            self.assertEqual(pub.wait(), 0, pub.process.args)
            self.need_payloads(sub, lines)

    def test_grants_hold(self):
        ruled = ("--set", "access.authority=" + self.lab.run("access", "authority", "root.key").text.strip())
        core = self.lab.node("core", *ruled, disk=True)
        relay = self.lab.node("relay", *ruled, "--set", "node.storage=false", "--set", "access.frame_log=frames",
                              join=core)
        leaf = self.lab.node("leaf", "--leaf", *ruled, join=relay, disk=True)

        def grant(node, *rights):
            rule = core.run("access", "grant", node.id, *rights, "--authority-key", "root.key", "--json").ok().objects()
            until(lambda: str(rule[0]["issued_us"]) in node.run("access", "ls", "--json").text, "the grant arrives")

        grant(core, "--publish", "#", "--subscribe", "#", "--administer", "#")
        grant(leaf, "--publish", "up", "--subscribe", "down")
        create_topic([core], "up", *DISK)
        sub = leaf.sub("down")
        core.run("pub", "down", "a-secret").ok()
        leaf.run("pub", "up", "a-secret").ok()
        self.need_payloads(sub, ["a-secret"])
        self.need_exit(leaf.run("pub", "down", "forged"), 4)
        with open(self.lab.path("frames"), "rb") as frames:
            self.assertFalse(b"a-secret" in frames.read())

        for node in (relay, core):
            node.stop()
        leaf.run("pub", "up", "late", "--receipt", "accepted").ok()
        leaf.stop()
        core.start()
        core.run("access", "grant", leaf.id, "--subscribe", "down", "--authority-key", "root.key").ok()
        leaf.join = core
        leaf.start()
        until(lambda: "no grant" in leaf.run("outbox", "ls").text, "the ended grant is reported")
        grant(leaf, "--publish", "up")
        until(lambda: not waiting_events(leaf), "the outbox is empty")
        self.assertEqual(core.history("up"), ["a-secret", "late"])


if __name__ == "__main__":
    main()
