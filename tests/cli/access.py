#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Denials, grants, rate limits and the rotation of the network key, with real nodes."""
import os
import shutil
import signal
import subprocess
import time

from harness import Control, LabTest, as_lines, main, until

FIXTURE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "access-1")


class Fleet(LabTest):
    def start(self, names, *options):
        self.options, self.nodes = options, {}
        for name in names:
            self.add(name)

    def add(self, name, *more, **where):
        seed = next((node for node in self.nodes.values() if node.running()), None)
        self.nodes[name] = self.lab.node(name, "--data-dir", name, *self.options, *more, **{"join": seed, **where})
        return self.nodes[name]

    def done(self, name, *args):
        return self.at(name, *args).ok()

    def sub(self, name, *args):
        return self.lab.sub(name, *args, env={"BOATO_NODE_NAME": name})

    def rules(self, name):
        return {(rule["peer"], rule["rule"]) for rule in self.done(name, "access", "ls", "--json").objects()}

    def links(self, name):
        return {link["id"] for link in self.done(name, "peers", "--json").objects()}

    def refusals(self, name):
        return sum(
            row["count"]
            for row in self.done(name, "status", "--json").objects()[0]["drops"]
            if row["reason"] == "not_allowed"
        )


class Denials(Fleet):
    def test_a_denied_peer_reaches_nobody_also_after_restarts_until_it_is_allowed(self):
        self.start("ab")
        thief = self.add("c", "--set", "access.local_check=false")
        heard = self.sub("b", "news")
        self.done("c", "pub", "news", "before", "--wait-subs", "1")
        self.done("a", "access", "deny", "c")
        until(lambda: (thief.id, "deny") in self.rules("b") and not self.links("c"), "the links close")
        self.at("c", "pub", "news", "denied", "-W", "300ms")
        self.done("a", "pub", "news", "after", "--wait-subs", "1")
        heard.need(lambda: "after" in heard.lines(), "the last event")
        self.assertEqual(heard.lines(), ["before", "after"])
        self.assertIn("access.denied", thief.err())

        for node in self.nodes.values():
            node.kill()
        self.add("b", listen=self.nodes["b"].address)
        self.assertEqual(self.rules("b"), {(thief.id, "deny")})
        heard = self.sub("b", "news")
        thief = self.add("c", wait=False)
        until(lambda: self.refusals("b") > 0, "the denied peer has knocked")
        self.assertEqual(self.links("b"), set())
        self.need_exit(self.at("c", "pub", "news", "again"), 4, "denied")
        self.done("b", "access", "allow", self.done("c", "status", "--json").objects()[0]["id"])
        thief.ready()
        self.done("c", "pub", "news", "back", "--wait-subs", "1")
        heard.need(lambda: heard.lines() == ["back"], "only the event after the allowance")

    def test_mistakes_are_refused_in_one_line(self):
        self.start("a")
        self.need_exit(self.at("a", "access", "deny", "nobody"), 5, "nobody")
        self.need_exit(self.at("a", "access", "deny", "a"), 4, "itself")
        self.lab.run("access", "authority", "root.key")
        self.need_exit(self.at("a", "access", "grant", "a", "--authority-key", "root.key"), 4, "no authority")
        self.need_exit(
            self.at("a", "access", "grant", "a", "--authority-key", "root.key", "--publish", "a/#/b"), 2, "a/#/b"
        )

    def test_the_stored_format_opens_and_a_damaged_file_stops_the_node(self):
        os.mkdir(self.lab.path("a"), 0o700)
        shutil.copy(FIXTURE, self.lab.path("a/access"))
        self.start("a")
        self.assertEqual([rule for _, rule in self.rules("a")], ["deny"])
        self.nodes["a"].stop()
        os.truncate(self.lab.path("a/access"), 40)
        self.need_exit(self.lab.run("node", "--data-dir", "a", "--listen", "127.0.0.1:0"), 2, "a/access", "damaged")


class Grants(Fleet):
    def grant(self, name, *rights):
        self.done("a", "access", "grant", name, "--authority-key", "root.key", *rights)
        for other in self.nodes:
            until(lambda: self.stamps(other) == self.stamps("a"), "the grant spreads")

    def stamps(self, name):
        return [rule["issued_us"] for rule in self.done(name, "access", "ls", "--json").objects()]

    def test_receivers_enforce_grants_against_a_peer_without_its_own_check(self):
        authority = self.lab.run("access", "authority", "root.key").text.strip()
        self.start("ab", "--set", f"access.authority={authority}")
        self.need_exit(self.at("a", "pub", "news", "x"), 4, "no grant")
        self.need_exit(self.at("a", "access", "deny", "b"), 4, "authority")
        for name in "ab":
            self.grant(name, "--publish", "#", "--subscribe", "#", "--administer", "#")
        self.done("a", "topic", "create", "orders", "--durability", "disk", "--replicas", "1")
        self.done("a", "pub", "orders", "kept")
        self.done("a", "sub", "orders", "--durable", "billing", "--from", "beginning", "-C", "1")
        self.nodes["c"] = self.lab.node("c", *self.options, "--set", "access.local_check=false", join=self.nodes["a"])
        self.grant("c", "--publish", "own/#", "--subscribe", "orders")
        heard = self.sub("b", "news", "own/1")

        self.assertEqual(self.at("c", "pub", "news", "forbidden", "--wait-subs", "1", "-W", "1s").code, 6)
        self.done("c", "pub", "own/1", "granted", "--wait-subs", "1")
        heard.need(lambda: heard.lines(), "the granted event")
        self.assertEqual(heard.lines(), ["granted"])

        replica = next(
            name
            for name, node in self.nodes.items()
            if node.id in self.done("a", "topic", "info", "orders", "--json").objects()[0]["replicas"]
        )
        for attempt in (("topic", "forget", "orders", "billing"), ("topic", "rm", "orders")):
            before = self.refused_for_orders(replica)
            self.lab.start("attempt", *attempt, env={"BOATO_NODE_NAME": "c"})
            until(lambda: self.refused_for_orders(replica) > before, f"{attempt} is refused")
        info = self.done(replica, "topic", "info", "orders", "--json").objects()[0]
        self.assertEqual([cursor["name"] for cursor in info["cursors"]], ["billing"])

        self.done("a", "queue", "create", "jobs")
        self.done("b", "queue", "put", "jobs", "work")
        self.assertEqual(self.done("a", "queue", "get", "jobs", "--ack").text, "work\n")

    def refused_for_orders(self, name):
        drops = self.done(name, "status", "--json").objects()[0]["drops"]
        return sum(row["count"] for row in drops if row["reason"] == "not_allowed" and row.get("topic") == "orders")


class Keys(Fleet):
    def reload(self, name):
        node = self.nodes[name]
        before = node.err().count("keys have changed")
        node.send(signal.SIGHUP)
        # The log folds repeated lines, so a second change shows only in its effect.
        node.need(lambda: before or "keys have changed" in node.err(), "the reload")

    def keyed(self, name, key, *options, **where):
        shutil.copy(self.lab.path(key), self.lab.path(f"{name}.key"))
        return self.add(name, "--set", f"network.key_file={name}.key", *options, **where)

    def rotate(self, name):
        os.rename(self.lab.path(f"{name}.key"), self.lab.path(f"{name}.key.previous"))
        shutil.copy(self.lab.path("new"), self.lab.path(f"{name}.key"))

    def test_a_rotation_under_load_loses_nothing_and_ends_the_links_of_the_old_key(self):
        self.start("")
        for key in ("old", "new"):
            self.lab.run("key", "new", key)
        os.chmod(self.lab.path("old"), 0o640)
        for name in "abx":
            self.keyed(name, "old")
        # A rotated node can dial an unrotated one.
        shutil.copy(self.lab.path("old"), self.lab.path("c.key.previous"))
        self.keyed("c", "new", join=self.nodes["b"])
        heard = self.sub("c", "load")
        publisher = self.nodes["a"].spawn("pub", "load", "--lines", "--wait-subs", "1", stdin=subprocess.PIPE)
        sent = []

        def publish():
            lines = [str(number) for number in range(len(sent), len(sent) + 200)]
            sent.extend(lines)
            publisher.write(as_lines(lines))
            return True

        for name in "ba":
            self.rotate(name)
            publish()
            self.reload(name)
        for name in "cab":
            os.remove(self.lab.path(f"{name}.key.previous"))
            publish()
            self.reload(name)
        until(lambda: publish() and not self.links("x"), "the node with only the old key is cut off")
        publisher.close_input()
        self.assertEqual(publisher.wait(), 0, publisher.err())
        heard.need(lambda: len(heard.lines()) >= len(sent), "all events")
        self.assertEqual(heard.lines(), sent)

    def test_links_are_renewed_and_events_keep_coming(self):
        self.start("ab", "--set", "limits.link_bytes_max=64KiB", "--set", "log.level=debug")
        heard = self.sub("b", "load")
        lines = [f"{number:0500}" for number in range(1000)]
        result = self.at(
            "a", "pub", "load", "--lines", "--wait-subs", "1", "--rate", "1000", stdin="\n".join(lines).encode()
        )
        self.assertEqual(result.code, 0, result.error)
        heard.need(lambda: heard.lines() == lines, "all events")
        self.assertIn("link.renew", self.nodes["b"].err() + self.nodes["a"].err())


class Rates(Fleet):
    def test_limits_slow_a_sender_down_and_lose_nothing(self):
        self.start("a", "--set", "limits.publisher_events_per_s=100")
        started = time.monotonic()
        heard = self.sub("a", "load")
        self.assertEqual(self.at("a", "pub", "load", "--lines", stdin=b"x\n" * 200).code, 0)
        self.assertGreater(time.monotonic() - started, 0.9)  # a lower bound holds on any machine
        heard.need(lambda: len(heard.lines()) == 200, "all events")

        self.add("b", "--set", "limits.verifications_per_s=10")
        control, topics = Control(self.lab, "a"), []

        def limit_is_hit():
            """Commands would be too slow for that on a busy machine."""
            topics.extend(burst := [f"t{len(topics) + number}" for number in range(12)])
            control.exchange([{"do": "topic", "topic": topic, "create": True} for topic in burst],
                             lambda answer: answer.get("done"))
            return "verifications_per_s" in self.nodes["b"].err()
        self.nodes["b"].need(limit_is_hit, "the limit is hit")
        until(lambda: topics[-1] in self.nodes["b"].topics(), "the link is read again")


if __name__ == "__main__":
    main()
