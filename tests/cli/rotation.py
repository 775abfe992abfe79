#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Who gets a new network key, who keeps it, and whom `boato health` names. procedures.py has the plain case."""
import base64
import json
import os
import pathlib
import shutil

from guarded_lab import SMALL_GRANT, GuardedTest, Host, Program
from harness import main, until


def invited(line):
    return json.loads(base64.b64decode(line.split(":")[1]))


class Rotation(GuardedTest):
    def setUp(self):
        super().setUp()
        self.a, = self.found("a")
        self.create_topics()
        self.old = self.prints(self.a)[0]

    def member(self, name, *args):
        return self.admit(Host(self.lab, name), *args)

    def links(self, key, seed):
        """Whether a guest with only this key file gets in."""
        return self.lab.run("peers", "--join", seed.address, "--set", f"network.key_file={key}").code == 0

    def test_the_key_passes_a_small_node_to_its_leaf_and_no_file_or_log_shows_it(self):
        edge = self.member("edge", *SMALL_GRANT)
        edge.start("--set", "access.frame_log=edge.frames", "--set", "log.level=trace")
        leaf = self.member("leaf", "--leaf", "--seed", edge.address, *SMALL_GRANT)
        self.need_service(leaf)
        leaf.stop()
        old_key = edge.key.read_bytes()
        new = self.new_key()
        self.install_key(self.a)
        self.await_prints([edge], new, self.old)
        secret = self.new.read_text().strip()
        seen = pathlib.Path(self.lab.path("edge.frames")).read_bytes() + (edge.log() + self.a.log()).encode()
        for form in (bytes.fromhex(secret), secret.encode(), base64.b64encode(bytes.fromhex(secret))):
            self.assertNotIn(form, seen)

        self.a.stop()
        edge.start()
        self.a.start()
        until(lambda: self.a.run("peers", "--json").objects(), "the nodes have met")
        self.a.stop()
        leaf.start().process.need(lambda: "key.received" in leaf.log(), "the key")
        self.a.start()
        self.withdraw_key(self.a)
        self.await_prints([self.a, edge], new)
        self.need_service(leaf.start())
        self.assertEqual(edge.key.read_bytes(), old_key)
        self.assertEqual(os.stat(edge.folder / "data/network-keys").st_mode & 0o777, 0o600)
        self.assertFalse(self.links(edge.key, edge))
        edge.stop()
        edge.run("peers", "--join", self.a.address).ok()

    def test_a_peer_without_a_valid_grant_gets_no_key(self):
        good, denied, revoked, expired = (self.member(name, *SMALL_GRANT) for name in ("good", "d", "r", "e"))
        self.a.run("access", "deny", "d").ok()
        self.a.run("access", "grant", "r").ok()
        self.a.run("access", "grant", "e", *SMALL_GRANT, "--expires", "1us").ok()
        new = self.new_key()
        self.install_key(self.a)
        self.await_prints([good], new, self.old)
        self.await_lacking("r", "e")
        self.a.run("access", "grant", "r", *SMALL_GRANT).ok()
        self.await_prints([revoked], new, self.old)
        for host in (denied, expired):
            self.assertFalse((host.folder / "data/network-keys").exists())

    def test_a_server_that_has_missed_a_denial_does_not_hand_out_the_key(self):
        b, thief = self.member("b"), self.member("thief", *SMALL_GRANT)
        for host in (b, thief):
            host.stop()
        self.a.run("access", "deny", thief.id).ok()
        self.a.stop()
        self.new_key()
        os.rename(b.key, b.previous)
        shutil.copy(self.new, b.key)
        b.start("--set", "network.join=")
        thief.start("--set", f"network.join={b.address}")
        until(lambda: b.run("peers", "--json").objects(), "the thief is linked")
        self.a.start()
        self.a.process.need(lambda: "access.denied" in thief.log(), "the denial")
        self.assertFalse((thief.folder / "data/network-keys").exists())

    def test_no_small_member_and_no_leaf_introduces_a_key(self):
        good = self.member("good", *SMALL_GRANT)
        thieves = [self.member("small", *SMALL_GRANT, "--administer", "readings"), self.member("device", "--leaf")]
        self.new_key("chosen.key")
        self.install_key(*thieves)
        for thief in thieves:
            thief.process.need(lambda: "keys have changed" in thief.log(), "the reload")
            self.need_service(thief.start())
        new = self.new_key()
        self.install_key(self.a)
        self.await_prints([self.a, good], new, self.old)

    def test_an_abandoned_rotation_is_not_undone_but_replaced(self):
        b = self.member("b")
        first = self.new_key("first.key")
        self.install_key(self.a)
        self.await_prints([b], first, self.old)
        os.rename(self.a.previous, self.a.key)
        self.a.reload()
        self.await_prints([self.a], self.old)
        self.need_service(b.start())
        self.assertEqual((self.prints(self.a), self.prints(b)), ([self.old], [first, self.old]))
        second = self.new_key("second.key")
        self.install_key(self.a)
        self.await_prints([self.a, b], second, self.old)

    def test_a_host_that_has_received_a_key_invites_and_rotates_by_hand(self):
        b = self.member("b")
        shutil.copy(self.a.folder / "authority.key", b.folder)
        first = self.new_key("first.key")
        self.install_key(self.a)
        self.await_prints([b], first, self.old)
        self.first = b
        self.assertEqual(base64.b64decode(invited(self.invite("x"))["network_key"]).hex(), self.new.read_text().strip())
        late = self.member("late")
        self.await_prints([late], first)
        self.need_service(late)
        self.assertEqual(self.prints(b), [first, self.old])
        self.withdraw_key(self.a)
        self.await_prints([self.a, b], first)
        self.need_service(self.member("after", *SMALL_GRANT))

        second = self.new_key("second.key")
        self.install_key(b)
        self.await_prints([self.a, b, late], second, first)
        self.withdraw_key(b)
        self.await_prints([self.a, b, late], second)
        self.need_service(self.a.start())
        self.await_lacking()

    def test_a_device_that_has_slept_through_a_rotation_gets_in_with_the_previous_key(self):
        edge, late = self.member("edge", *SMALL_GRANT), self.member("late", "--leaf", *SMALL_GRANT)
        self.need_service(late)
        late.stop()
        new = self.new_key()
        self.install_key(self.a)
        self.await_prints([edge], new, self.old)
        self.withdraw_key(self.a)
        self.await_prints([self.a, edge], new)
        until(lambda: self.named("device_cut_off") == {"late"}, "health names the device")
        shutil.copy(late.key, self.a.previous)
        self.a.reload()
        self.need_service(late.start())
        self.await_lacking()
        self.withdraw_key(self.a)
        self.await_prints([self.a, edge], new)
        self.need_service(late.start())

    def test_a_peer_that_cannot_keep_the_key_is_named(self):
        full = self.member("full", *SMALL_GRANT)
        obstacle = full.folder / "data/network-keys.new"
        obstacle.mkdir()
        program = self.admit(Program(self.lab, "bare", has_folder=False), *SMALL_GRANT)
        leaf = self.admit(Program(self.lab, "leaf", has_folder=False), "--leaf", *SMALL_GRANT)
        for peer in (program, leaf):
            self.need_service(peer)
        new = self.new_key()
        self.install_key(self.a)
        until(lambda: self.named("key_unusable") == {"full", "bare"}, "health names both")
        self.assertEqual(self.prints(full), [self.old])
        obstacle.rmdir()
        self.await_prints([full], new, self.old)
        self.await_lacking("bare", "leaf")
        self.withdraw_key(self.a)
        self.await_prints([full], new)
        self.need_service(program)

    def test_key_files_that_the_next_start_would_not_use_are_named(self):
        def need_cause(words):
            until(lambda: words in self.a.run("health").text, words)
            self.assertEqual(self.named("key_unusable"), {"a"})
            self.assertEqual(self.a.run("health").code, 7)
        self.new_key()
        os.rename(self.a.key, self.a.previous)
        need_cause("next start would fail")
        shutil.copy(self.new, self.a.key)
        need_cause("differ from the keys")
        self.assertIn("no running node uses", self.a.run("invite", "x").ok().error)
        self.a.key.chmod(0o644)
        self.a.reload()
        need_cause("chmod 600")
        self.a.key.chmod(0o600)
        self.a.reload()
        until(lambda: self.a.run("health").code == 0, "all is well")

    def test_the_first_format_is_read_and_a_damaged_file_is_refused(self):
        stored = self.a.folder / "data/network-keys"
        self.a.stop()
        content = pathlib.Path(__file__).with_name("network-keys-1").read_bytes()
        stored.write_bytes(content)
        self.assertIn("received 427b33836baec43d", self.a.run("doctor", str(stored.parent)).text)
        self.a.start()
        self.assertEqual(self.prints(self.a), [self.old])
        self.a.stop()
        stored.write_bytes(content[:60] + bytes([content[60] ^ 1]) + content[61:])
        self.assertIn("network-keys is damaged", self.a.run("node").error)


class WithoutAuthority(GuardedTest):
    def test_the_key_is_never_sent(self):
        self.new_key("old.key")
        for name in "ab":
            shutil.copy(self.new, self.lab.path(f"{name}.key"))
        self.first = self.lab.node("a", "--set", "network.key_file=a.key", disk=True)
        b = self.lab.node("b", "--set", "network.key_file=b.key", "--set", "access.frame_log=b.frames",
                          join=self.first, disk=True)
        self.new_key()
        os.rename(self.lab.path("a.key"), self.lab.path("a.key.previous"))
        shutil.copy(self.new, self.lab.path("a.key"))
        self.first.restart()
        b.restart()
        self.await_lacking("b")
        self.assertFalse(os.path.exists(self.lab.path("b/network-keys")))


if __name__ == "__main__":
    main()
