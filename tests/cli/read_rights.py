#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Senders enforce the right to read. The intruders do not check their own grants."""
import pathlib
import time

from harness import LabTest, as_lines, main, payloads, until

MARKER = "marker-7f3a"
ALL = ("--publish", "#", "--subscribe", "#", "--administer", "#")
UNCHECKED = ("--set", "access.local_check=false")
DISK = ("--durability", "disk")


class Guarded(LabTest):
    def setUp(self):
        super().setUp()
        self.ruled = ("--set", "access.authority=" + self.lab.run("access", "authority", "root.key").text.strip())
        self.core = self.lab.node("core", *self.ruled, disk=True)
        self.grant(self.core, *ALL)

    def sign(self, *args):
        return self.core.run("access", *args, "--authority-key", "root.key", "--json").ok().objects()

    def grant(self, node, *rights):
        issued = self.sign("grant", node.id, *rights)[0]["issued_us"]
        if self.ruled[1] in node.args:
            until(lambda: str(issued) in node.run("access", "ls", "--json").text, "the grant arrives")

    def member(self, name, *args):
        return self.lab.node(name, "--set", "node.storage=false", *args, join=self.core, disk=True)


class Matrix(Guarded):
    def attempts(self, node):
        """Starts every way to read, and every way to write."""
        return [node.spawn(*args) for args in (
            ("sub", "live"), ("sub", "#"), ("sub", "dev/1"), ("sub", "values", "--from", "last"),
            ("sub", "kept", "--from", "beginning"), ("sub", "kept", "--durable", node.name, "--from", "beginning"),
            ("sub", "ordered", "--from", "1"), ("sub", "kept", "--group", "shared"), ("queue", "watch", "jobs"),
            ("queue", "peek", "jobs"), ("topic", "export", "kept", f"{node.name}/export", "-W", "5s"),
            ("reply", "bank", "--", "sh", "-c", f"cat > {node.name}/request; echo forged"),
            ("pub", "live", "forged"), ("pub", "kept", "forged"), ("queue", "put", "jobs", "forged"),
            ("topic", "rm", "kept"))]

    def test_no_way_to_read_or_write_works_without_the_right(self):
        core = self.core
        for topic, *args in (("kept", *DISK), ("dev/#", *DISK), ("ordered", *DISK, "--order", "total"), ("live",),
                             ("values", "--reliability", "unreliable", "--order", "none")):
            core.run("topic", "create", topic, *args).ok()
        core.run("queue", "create", "jobs").ok()
        core.sub("kept", "--group", "shared").stop()
        intruders = {name: self.member(name, *self.ruled, *UNCHECKED)
                     for name in ("none", "other", "expired", "revoked", "denied")}
        intruders["unaware"] = self.member("unaware")
        self.grant(intruders["other"], "--subscribe", "elsewhere", "--publish", "boato/queue/group/#")
        self.grant(intruders["expired"], *ALL, "--expires", "2s")
        self.grant(intruders["revoked"], *ALL)
        self.grant(intruders["revoked"])
        self.grant(intruders["denied"], *ALL)
        self.sign("deny", intruders["denied"].id)
        until(lambda: "expired 2" in core.run("access", "ls").text, "the grant expires")
        honest = self.member("honest", *self.ruled)
        self.grant(honest, "--subscribe", "#")
        reader = honest.sub("live", "kept", "ordered", "dev/1")
        attempts = [attempt for node in intruders.values() for attempt in self.attempts(node)]
        for name in ("none", "unaware"):
            until(lambda: intruders[name].id in core.run("peers", "--topic", "live", "--json").text, "it is a member")

        for topic in ("live", "kept", "ordered", "dev/1", "values"):
            core.run("pub", topic, MARKER, "-a", f"note={MARKER}").ok()
        core.run("queue", "put", "jobs", MARKER).ok()
        self.assertNotEqual(core.run("req", "bank", MARKER).code, 0)
        reader.need(lambda: len(payloads(reader)) >= 4, "the events")
        time.sleep(3)  # repair and history readers ask again

        self.assertEqual(payloads(reader), [MARKER] * 4)
        self.assertEqual((core.history("kept"), core.run("queue", "peek", "jobs").text.split()), ([MARKER],) * 2)
        self.assertEqual([attempt.process.args for attempt in attempts if MARKER in attempt.out()], [])
        for name in intruders:
            files = [path for path in pathlib.Path(self.lab.path(name)).rglob("*") if path.is_file()]
            self.assertEqual([path for path in files if MARKER.encode() in path.read_bytes()], [])


class Grants(Guarded):
    def test_a_grant_for_one_name_of_a_prefix_topic_gives_all_its_events(self):
        self.core.run("topic", "create", "dev/#", *DISK).ok()
        device = self.member("device", *self.ruled)
        self.grant(device, "--subscribe", "dev/1")
        own = device.sub("dev/1")
        publishers = [self.core.spawn("pub", topic, "--lines", stdin=as_lines([text] * 2000))
                      for topic, text in (("dev/1", "own"), ("dev/2", MARKER))]
        self.assertEqual([publisher.wait() for publisher in publishers], [0, 0])

        own.need(lambda: payloads(own) == ["own"] * 2000, "its events")
        self.assertEqual(device.history("dev/1"), ["own"] * 2000)
        self.assertEqual(device.run("sub", "dev/#").code, 4)

    def test_a_subscriber_without_the_right_holds_up_no_receipt(self):
        stranger = self.member("stranger")
        stranger.spawn("sub", "t")
        until(lambda: stranger.id in self.core.run("peers", "--topic", "t", "--json").text, "it is a member")
        self.assertEqual(self.core.run("pub", "t", "x", "--json").ok().objects()[0]["level"], "accepted")

    def test_a_grant_that_ends_ends_its_subscriptions(self):
        member = self.member("member", *self.ruled)
        self.grant(member, "--subscribe", "a", "--subscribe", "b")
        revoked, expiring = member.sub("a"), member.sub("b")
        self.need_exit(member.run("sub", "c", "--group", "g"), 4, "may not subscribe")
        self.grant(member, "--subscribe", "b", "--expires", "3s")
        self.assertEqual((revoked.wait(), expiring.wait()), (4, 4))
        self.assertIn("does not cover", revoked.err())
        self.assertIn("expired", expiring.err())

    def test_operators_are_warned_and_renew_all_grants_at_once(self):
        member, revoked = self.member("member", *self.ruled), self.member("revoked", *self.ruled)
        self.grant(member, "--subscribe", "a", "--expires", "20d")
        self.grant(revoked, "--expires", "20d")
        self.core.need(lambda: "access.expiring" in self.core.err(), "a warning")

        rules = {rule["peer"]: rule for rule in self.sign("renew", "--expires", "100d")}

        days = {peer: round((rule["expires_us"] / 1e6 - time.time()) / 86400) for peer, rule in rules.items()}
        self.assertEqual(days, {self.core.id: 365, member.id: 100, revoked.id: 20})
        self.assertEqual(rules[member.id]["subscribe"], ["a"])

    def test_a_data_folder_remembers_its_authority(self):
        self.core.stop()
        self.need_exit(self.lab.run("node", "--data-dir", "core", "--listen", "127.0.0.1:0"), 2, "access.authority")
        self.lab.node("core", "--set", "access.authority=none", disk=True).run("pub", "t", "x").ok()


if __name__ == "__main__":
    main()
