#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Senders enforce the right to read. The intruders do not check their own grants."""
import json
import pathlib
import socket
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
        return self.lab.node(name, "--set", "node.storage=false", "--set", f"access.frame_log={name}.frames", *args,
                             join=self.core, disk=True)

    def files_with_marker(self, name):
        """Searches the node's data folder, and all frames that it has received."""
        files = [pathlib.Path(self.lab.path(f"{name}.frames")), *pathlib.Path(self.lab.path(name)).rglob("*")]
        return [path for path in files if path.is_file() and MARKER.encode() in path.read_bytes()]


class LostHosts(Guarded):
    def state_of(self, node_id: str) -> str:
        return {item["id"]: item["state"] for item in self.core.run("nodes", "--json").objects()}.get(node_id, "")

    def lose_storage_node(self, has_folder: bool = True) -> str:
        lost = self.lab.node("b", *self.ruled, *(("--data-dir", "lost") if has_folder else ()), join=self.core)
        self.grant(lost, *ALL)
        until(lambda: self.state_of(lost.id) == "up", "b is registered")
        self.lost_address = lost.address
        lost.kill()
        until(lambda: self.state_of(lost.id) == "down", "b is down")
        return str(lost.id)

    def test_the_name_of_a_replaced_host_is_refused_with_both_ids(self) -> None:
        self.core.run("topic", "create", "t", "--order", "total", "--replicas", "1").ok()
        lost, new = self.lose_storage_node(), self.member("b", *self.ruled)
        until(lambda: self.state_of(new.id) == "up", "the replacement is registered")
        deny = ("access", "deny", "b", "--authority-key", "root.key")
        for command in (deny, ("nodes", "forget", "b"), ("nodes", "check", "b"), ("pub", "t", "x", "--to", "b")):
            self.need_exit(self.core.run(*command), 2, f"{lost} (down)", f"{new.id} (up)")
        self.core.run("nodes", "forget", lost).ok()
        self.need_exit(self.core.run(*deny), 2, lost, new.id)
        self.sign("deny", lost)
        self.assertEqual(self.sign("grant", "b")[0]["peer"], new.id)

    def test_only_an_administrator_forgets_a_storage_node(self) -> None:
        """A node forgets the folderless last holder of its address. This one does not know that it may not."""
        reader = self.member("unaware")
        self.grant(reader, "--subscribe", "t")
        lost = self.lose_storage_node(has_folder=False)
        self.grant(self.core, "--subscribe", "#")
        self.need_exit(self.core.run("nodes", "forget", lost), 4, "may not administer")
        reader.address = self.lost_address
        reader.restart()
        until(lambda: '"left"' in reader.run("nodes", "--json").text, "the reader has forgotten b")
        reader.stop()
        until(lambda: self.state_of(reader.id) == "down", "the reader's last message has arrived")
        self.assertEqual(self.state_of(lost), "down")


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
        self.grant(intruders["other"], "--subscribe", "dev/2", "--publish", "boato/queue/group/#")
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
            self.assertEqual(self.files_with_marker(name), [])
        self.assertNotEqual(self.files_with_marker("honest"), [])


class PartialReaders(Guarded):
    def publish_both(self, node, own, other, count):
        publishers = [node.spawn("pub", topic, "--lines", "-a", f"note={text}", stdin=as_lines([text] * count))
                      for topic, text in ((own, "own"), (other, MARKER))]
        self.assertEqual([publisher.wait() for publisher in publishers], [0, 0])

    def test_a_grant_for_one_name_gives_its_events_and_no_others(self):
        kinds = {"fifo": (), "causal": ("--order", "causal"), "uniform": ("--reliability", "uniform"),
                 "disk": DISK, "total": (*DISK, "--order", "total")}
        devices = [self.member("honest", *self.ruled),
                   self.member("hiding", *self.ruled, "--set", "interest.routed=false"),
                   self.member("prying", *self.ruled, *UNCHECKED)]
        whole = self.member("whole", *self.ruled)
        self.grant(whole, "--subscribe", "#")
        for device in devices:
            self.grant(device, "--subscribe", "+/1")
        for kind, args in kinds.items():
            with self.subTest(kind):
                self.core.run("topic", "create", f"{kind}/#", *args).ok()
                readers = [device.sub(f"{kind}/1") for device in devices[:2]] + [devices[2].sub(f"{kind}/#")]
                everything = whole.sub(f"{kind}/#")
                self.publish_both(self.core, f"{kind}/1", f"{kind}/2", 500)
                for reader in readers:
                    reader.need(lambda: payloads(reader) == ["own"] * 500, "its events")
                    self.assertEqual(reader.objects("gap"), [])
                everything.need(lambda: len(payloads(everything)) == 1000, "all events")
                if DISK[1] in args:
                    self.assertEqual(devices[0].history(f"{kind}/1"), ["own"] * 500)
                    self.assertEqual(devices[2].history(f"{kind}/#"), ["own"] * 500)
        self.assertEqual([self.files_with_marker(device.name) for device in devices], [[]] * 3)

    def test_the_carriers_own_name_gives_no_other_topic_of_its_domain(self):
        self.core.run("topic", "create", "orders", "--order", "causal").ok()
        self.core.run("topic", "create", "payments", "--domain", "orders").ok()
        device = self.member("device", *self.ruled)
        self.grant(device, "--subscribe", "orders")
        reader = device.sub("orders")
        self.assertEqual(self.core.run("pub", "payments", MARKER, "--json").ok().objects()[0]["level"], "accepted")
        self.core.run("pub", "orders", "own").ok()
        reader.need(lambda: payloads(reader) == ["own"], "its event")
        self.assertEqual(self.files_with_marker("device"), [])

    def test_an_old_batch_that_mixes_names_is_a_gap(self):
        self.core.run("topic", "create", "dev/#", *DISK).ok()
        requests = [{"id": n + 1, "do": "pub", "topic": f"dev/{n % 2}", "payload": "own" if n % 2 else MARKER}
                    for n in range(2000)]
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(self.lab.socket_path("core"))
            control.sendall(as_lines(json.dumps(request) for request in requests))
            until(lambda: len(self.core.history("dev/#")) == 2000, "the events are stored")
        device = self.member("device", *self.ruled)
        self.grant(device, "--subscribe", "dev/1")

        items = device.run("sub", "dev/1", "--from", "beginning", "--exit-at-end", "--json").objects()

        refused = sum(item["last"] - item["first"] + 1 for item in items if item["t"] == "gap")
        self.assertGreater(refused, 0)
        self.assertEqual(refused + sum(item["t"] == "event" for item in items), 1000)
        self.assertEqual(self.files_with_marker("device"), [])


class Grants(Guarded):
    def test_a_peer_without_the_setting_is_told_why_it_is_refused(self):
        self.core.run("topic", "create", "t").ok()
        unaware, unchecked = self.member("unaware"), self.member("unchecked", *self.ruled, *UNCHECKED)
        until(lambda: "access.authority" in unaware.run("doctor", "net").text, "the difference is a problem")
        for node in (unaware, unchecked):
            self.assertEqual(node.run("topic", "rm", "t").code, 4)
        for command in (("sub", "t"), ("topic", "rm", "t")):
            self.need_exit(self.lab.run(*command, "--join", self.core.address), 4, "has no grant")
        self.assertIn("t", self.core.topics())

    def test_a_grant_that_ends_ends_its_consumers_and_responders(self):
        member = self.member("member", *self.ruled)
        self.grant(member, *ALL)
        self.core.run("queue", "create", "jobs").ok()
        self.core.run("queue", "put", "jobs", "first").ok()
        users = [member.spawn("queue", "watch", "jobs", "--ack"), member.sub("t", "--group", "g"),
                 member.spawn_ready("reply", "echo", command=["cat"])]
        users[0].need(users[0].lines, "the message")
        self.grant(member)
        self.assertEqual([(user.wait(), "may not" in user.err() + user.out()) for user in users], [(4, True)] * 3)

    def test_a_subscriber_without_the_right_holds_up_no_receipt(self):
        stranger = self.member("stranger", *UNCHECKED)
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
