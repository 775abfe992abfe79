#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Many access rules: their journal, their limit, their erasure, and what a leaf holds of them."""
import base64
import os
import pathlib
import shutil

from harness import Control, LabTest, main, payloads, until

FIXTURE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "access-journal-1")


class Rules(LabTest):
    def at(self, host, *args):
        return self.lab.run("--config", f"{host}/boato.toml", *args)

    def start(self, host, *args):
        node = self.lab.start(host, "--config", f"{host}/boato.toml", *args)
        node.need(node.lines, "its ready line")
        return node

    def found(self, *settings):
        self.at("a", "init", "--name", "a", "--listen", self.lab.address()).ok()
        return self.start("a", "node", *(word for setting in settings for word in ("--set", setting)))

    def invite(self, *args):
        """Returns the ids."""
        return [item["id"] for item in self.at("a", "invite", *args, "--leaf", "--json").ok().objects()]

    def signed_grants(self):
        lines = pathlib.Path(self.lab.path("a/authority.key.invitations")).read_text().splitlines()
        return {line.split()[1]: base64.b64decode(line.split()[2]) for line in lines}

    def present_invitations(self):
        """Gives the node the grants, as if the devices had joined."""
        grants = b"".join(self.signed_grants().values())
        return Control(self.lab, "a").ask(do="access", rules_b64=base64.b64encode(grants).decode())

    def rules(self, host="a"):
        return {(rule["peer"], rule["rule"]): rule for rule in self.at(host, "access", "ls", "--json").ok().objects()}

    def test_a_new_rule_is_appended_and_survives_a_crash_in_the_next_append(self):
        node = self.found()
        ids = self.invite(*(f"d{number}" for number in range(400)), "--print")
        self.present_invitations()
        table, journal = (pathlib.Path(self.lab.path(f"a/data/{name}")) for name in ("access", "access.journal"))
        before = table.read_bytes()
        for denied in ids[:2]:
            self.at("a", "access", "deny", denied).ok()
        self.assertEqual(table.read_bytes(), before)
        node.kill()
        os.truncate(journal, journal.stat().st_size - len(self.signed_grants()["d1"]) - 10)  # in the last denial

        self.start("a", "node")
        self.assertEqual([peer for peer, rule in self.rules() if rule == "deny"], ids[:1])
        self.assertFalse(journal.exists())
        renewed = self.at("a", "access", "renew", "--expires", "900d", "--json").ok().objects()
        self.assertEqual(len({rule["expires_us"] for rule in renewed if rule["peer"] in ids[2:]}), 1)

    def test_the_stored_journal_opens(self):
        os.mkdir(self.lab.path("a"), 0o700)
        pathlib.Path(self.lab.path("a/access")).write_text("boato-access-1\n")
        shutil.copy(FIXTURE, self.lab.path("a/access.journal"))
        authority = pathlib.Path(FIXTURE + ".authority").read_text().strip()
        node = self.lab.node("a", "--set", f"access.authority={authority}", disk=True)
        self.assertEqual(sorted(rule["rule"] for rule in node.run("access", "ls", "--json").ok().objects()),
                         ["deny", "grant"])

    def test_the_limit_is_named(self):
        self.found("access.rules_max=1")
        first, second = self.invite("d1", "d2")
        self.at("a", "access", "grant", first, "--publish", "x").ok()
        refused = self.at("a", "access", "grant", second, "--publish", "x")
        self.assertNotEqual(refused.code, 0)
        self.assertIn("access.rules_max", refused.error)
        self.at("a", "access", "deny", second).ok()

    def test_expired_grants_are_renewed_or_erased_and_no_invitation_comes_back(self):
        self.found("access.keep_expired=1s")
        kept, gone = self.invite("kept", "gone", "--expires", "1s")
        self.present_invitations()
        (shortened,) = self.invite("shortened")
        self.at("a", "access", "grant", shortened, "--publish", "x", "--expires", "1s").ok()
        until(lambda: self.at("a", "access", "ls").text.count("expired") == 3, "the grants expire")
        self.at("a", "access", "renew", kept).ok()
        self.assertEqual(self.at("a", "access", "ls").text.count("expired"), 2)

        until(lambda: self.at("a", "access", "renew", "--expires", "400d").ok() and (gone, "grant") not in self.rules(),
              "the grant is erased")
        self.assertNotIn(self.signed_grants()["gone"], pathlib.Path(self.lab.path("a/data/access")).read_bytes())
        self.assertIn("boato access grant", self.at("a", "access", "renew", gone).error)
        self.assertEqual(self.at("a", "invite", "--list", "--json").ok().objects(), [])
        self.present_invitations()
        self.assertEqual(self.rules()[shortened, "grant"]["publish"], ["x"])

    def test_a_leaf_holds_its_own_rules_and_tells_the_truth_about_others(self):
        self.found()
        self.at("a", "topic", "create", "log", "--durability", "disk").ok()
        reader, writer, other = self.invite("reader", "writer", "other")
        self.present_invitations()
        for host in ("reader", "writer"):
            self.start(host, "join", f"{host}.invitation", "--run")
        self.assertNotIn((writer, "grant"), self.rules("reader"))
        self.assertIn("holds only the rules", self.at("reader", "access", "ls").error)

        self.at("writer", "pub", "log", "stored").ok()
        sub = self.lab.sub("reader", "log", "--from", "beginning", "--json", "--config", "reader/boato.toml")
        self.at("writer", "pub", "log", "live").ok()
        sub.need(lambda: payloads(sub) == ["stored", "live"], "both events")
        self.assertEqual(sub.objects("gap"), [])

        key = ("--authority-key", "a/authority.key")
        self.need_exit(self.at("reader", "access", "renew", *key), 4, "another node")
        shown = self.at("reader", "access", "deny", other, *key, "--json").ok().objects()
        self.assertEqual([rule["rule"] for rule in shown], ["deny", "grant"])
        until(lambda: (other, "deny") in self.rules(), "the denial reaches the node")


if __name__ == "__main__":
    main()
