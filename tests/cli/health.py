#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Causes each kind of problem, finds it at a node that is not involved, and cures it.

The watching node stores nothing and is a member of nothing. The output shows how long each problem took to appear.
"""
import os
import pathlib
import shutil
import signal
import sqlite3
import subprocess
import time

from browser import Browser
from fleet_lab import ORDERED, FleetTest, await_admission, register
from full_disk import main_with_own_mounts
from harness import BOATO, as_lines, until

CHECK_FAILED = 7  # the exit code


class HealthTest(FleetTest):
    def start(self, *options, names="abc"):
        self.options = options
        self.nodes = self.lab.cluster(*options, names=names)
        await_admission(self.nodes)
        self.watch()
        return self.nodes

    def watch(self):
        self.watcher = self.lab.node("watcher", *self.options, "--http", "0", "--set", "node.storage=false",
                                     join=self.nodes, disk=True)
        await_admission([*self.nodes, self.watcher])
        self.page = Browser(self.lab)

    def problems(self):
        result = self.watcher.run("health", "--json")
        self.last = result.objects()[0]["problems"] if result.out else result.error
        self.assertEqual(result.code, CHECK_FAILED if self.last else 0, result.error)
        return self.last

    def matching(self, kind, name):
        return [problem for problem in self.problems()
                if problem["kind"] == kind and name in [subject["name"] for subject in problem["subjects"]]]

    def wait(self, condition, what):
        try:
            return until(condition, what)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.last}") from None

    def find(self, kind, name, *words):
        began = time.monotonic()
        problem = self.wait(lambda: self.matching(kind, name), f"{kind} of {name}")[0]
        print(f"\n{kind} appeared after {time.monotonic() - began:.1f} s: {problem['detail']}")
        for word in words:
            self.assertIn(word, problem["detail"])
        self.page.open(self.watcher)
        self.page.shows(f"[data-kind={kind}]", name, *words)
        self.page.driver.get("about:blank")
        return problem

    def cured(self, kind=None, name=None):
        """Without arguments, no problem may be left."""
        self.wait(lambda: not (self.matching(kind, name) if kind else self.problems()), "the cure")
        self.page.open(self.watcher)
        self.page.shows("#source", "Surveyed")
        until(lambda: not self.page.texts(f"[data-kind={kind}]" if kind else "li.problem"), "the page shows the cure")
        self.page.driver.get("about:blank")


class Nodes(HealthTest):
    def test_dead_and_hanging_nodes_cost_replicas_and_a_quorum(self):
        a, b, c = self.start()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.cured()
        c.send(signal.SIGSTOP)
        self.find("few_replicas", "ledger", "2 of 3", "missing: c")
        c.kill()
        self.find("node_down", "c")
        b.kill()
        self.assertEqual(self.find("no_quorum", "ledger", "missing: b, c")["severity"], "critical")
        self.assertIn("No quorum", self.watcher.run("status").text)
        self.assertIn("No quorum", self.watcher.run("top", "-C", "1").text)
        self.assertIn("No quorum", self.watcher.run("doctor", "net").text)
        until(lambda: 'boato_health_problem{kind="no_quorum",severity="critical",name="ledger"} 1'
              in self.watcher.http("/metrics")[1], "the metric")
        b.start()
        c.start()
        self.cured()

    def test_a_busy_overlay_has_no_problem(self):
        a, b, c = self.start()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        a.run("queue", "create", "jobs").ok()
        self.cured()
        readers = [b.spawn_ready("sub", "ledger", "--durable", "audit"),
                   c.spawn_ready("sub", "news", "--group", "mail"), c.spawn("queue", "watch", "jobs", "--ack")]
        writers = [a.spawn(*words, "--lines", stdin=subprocess.PIPE)
                   for words in (("pub", "ledger"), ("pub", "news"), ("queue", "put", "jobs"))]
        for _ in range(20):
            for writer in writers:
                writer.write(as_lines(range(300)))
            self.assertEqual(self.problems(), [])
            time.sleep(0.5)
        for reader in readers:
            reader.need(lambda: len(reader.lines()) >= 6000, "all messages")

    def test_a_full_and_an_unwritable_store(self):
        disk = self.lab.path("c")
        os.mkdir(disk)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=800m,mode=700", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        a, b, c = self.start()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        self.cured()
        with open(f"{disk}/filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, 400 << 20)
        self.send(a, "ledger", ["one"])
        self.find("disk_full", "c")
        os.unlink(f"{disk}/filler")
        self.cured()

        lock = sqlite3.connect(f"{disk}/store/events.db", isolation_level=None, timeout=30)
        lock.execute("BEGIN IMMEDIATE")
        self.send(a, "ledger", range(50))
        self.find("store_unwritable", "c")
        self.find("replica_lagging", "ledger", "c is")
        lock.close()
        self.cured()

    def test_a_key_rotation_shows_who_lacks_the_new_key(self):
        self.lab.run("key", "new", "old.key").ok()
        self.lab.run("key", "new", "new.key").ok()
        self.nodes, self.options = [], ("--set", "network.key_file=watcher.key")
        for name in ("a", "b", "watcher"):
            shutil.copy(self.lab.path("old.key"), self.lab.path(f"{name}.key"))
        for name in "ab":
            self.nodes.append(self.lab.node(name, "--set", f"network.key_file={name}.key",
                                            join=self.nodes[:1], disk=True))
        self.watch()

        def rotate(node):
            os.rename(self.lab.path(f"{node.name}.key"), self.lab.path(f"{node.name}.key.previous"))
            shutil.copy(self.lab.path("new.key"), self.lab.path(f"{node.name}.key"))
            node.send(signal.SIGHUP)
        rotate(self.nodes[0])
        self.find("key_differs", "b")
        rotate(self.watcher)
        self.wait(lambda: not self.matching("key_differs", "watcher"), "only b lacks the key")
        rotate(self.nodes[1])
        self.cured()

    def test_another_version_another_authority_and_a_clone(self):
        a, b, c = self.start()
        version = self.lab.run("version").text.split()[1].encode()
        other = pathlib.Path(self.lab.path("boato-other"))
        other.write_bytes(pathlib.Path(BOATO).read_bytes().replace(version + b"\0", b"9" + version[1:] + b"\0"))
        other.chmod(0o755)
        c.program = str(other)
        c.restart()
        self.find("version_differs", "c", version.decode())
        c.program = BOATO
        c.restart()
        self.cured()

        authority = self.lab.run("access", "authority", "root.key", "--json").ok().objects()[0]["id"]
        stranger = self.lab.node("d", "--set", f"access.authority={authority}", "--set", "node.storage=false",
                                 join=a, disk=True)
        self.find("authority_differs", "d")
        stranger.stop()
        stranger.args = stranger.args[2:]
        stranger.start()
        self.cured()

        os.mkdir(self.lab.path("clone"), 0o700)
        shutil.copy(self.lab.path("d/identity"), self.lab.path("clone"))
        clone = self.lab.node("clone", "--set", "node.storage=false", join=a, disk=True)
        self.wait(lambda: self.matching("shared_identity", "d") or self.matching("shared_identity", "clone"),
                  "the clone")
        self.page.open(self.watcher)
        self.page.shows("[data-kind=shared_identity]", "Two running peers")
        clone.stop()
        stranger.restart()
        self.cured()

    def test_a_certificate_and_a_grant_that_expire_soon(self):
        def certify(days):
            self.lab.run("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                         "-days", days, "-subj", "/CN=b", "-out", "b.pem", "-keyout", "b.key", program="openssl").ok()

        def grant(expires):
            self.nodes[0].run("access", "grant", identity, "--authority-key", "root.key", "--publish", "#",
                              "--subscribe", "#", "--administer", "#", "--expires", expires).ok()
        certify("3")
        authority = self.lab.run("access", "authority", "root.key", "--json").ok().objects()[0]["id"]
        self.options = ("--set", f"access.authority={authority}")
        self.nodes = [self.lab.node("a", *self.options, disk=True)]
        identity = self.lab.run("key", "new", "--identity", "b", "--json").ok().objects()[0]["id"]
        grant("2d")
        b = self.lab.node("b", *self.options, "--set", "mqtt.tls_listen=127.0.0.1:0",
                          "--set", "gateway.tls_cert_file=b.pem", "--set", "gateway.tls_key_file=b.key",
                          join=self.nodes[0], disk=True)
        self.watch()
        self.find("grant_expiring", "b", "expires on")
        self.find("certificate_expiring", "b", "expires on")
        grant("365d")
        self.cured("grant_expiring", "b")
        certify("365")
        b.send(signal.SIGHUP)
        self.cured("certificate_expiring", "b")


class Topics(HealthTest):
    def test_a_kafka_group_that_lags(self) -> None:
        a, _, _ = self.start()
        broker = self.lab.address()
        self.lab.node("broker", "--kafka", broker, join=a, disk=True)
        self.lab.run("-b", broker, "-P", "-t", "orders", stdin=b"x\n" * 5001, program="kcat").ok()
        self.lab.run("-b", broker, "-G", "billing", "-X", "auto.offset.reset=earliest", "-c", "1", "orders",
                     program="kcat").ok()
        self.find("group_lagging", "billing", "5000 records behind")
        for view in ("groups", "group/kafka:billing"):
            self.page.open(self.watcher, view)
            self.page.shows("main", "billing", "orders", "kafka", "5,000")

    def test_readers_that_lag_or_are_missing_and_dead_letters(self):
        a, b, c = self.start()
        a.run("topic", "create", "ledger", *ORDERED).ok()
        a.run("queue", "create", "jobs", "--tries", "1").ok()
        b.spawn_ready("sub", "ledger", "--durable", "audit").stop()
        member = c.spawn_ready("sub", "ledger", "--group", "mail")
        member.send(signal.SIGSTOP)
        self.send(a, "ledger", range(1500))
        self.find("cursor_lagging", "ledger", "audit is 1500 events behind")
        self.find("group_lagging", "mail")
        member.send(signal.SIGCONT)
        b.spawn("sub", "ledger", "--durable", "audit")
        self.cured()

        a.run("queue", "put", "jobs", "poison").ok()
        self.find("no_consumers", "jobs", "1 message waits")
        b.run("queue", "nack", "jobs", b.run("queue", "get", "jobs", "--format", "%l").ok().text).ok()
        dead = a.run("queue", "info", "jobs", "--json").objects()[0]["dead_letter_queue"]
        self.find("dead_letters", dead)
        self.page.open(self.watcher, "queue/jobs")
        self.page.press("Dead letters")
        self.page.shows("#messages pre", "poison")
        b.run("queue", "get", dead, "--ack").ok()
        self.cured()

    def test_a_fork_stays_until_it_is_resolved(self):
        a, b, c = self.start()
        self.fork_ledger(a, b, c, bystanders=[self.watcher])
        a.start()
        self.watcher.start()
        self.find("fork", "ledger")
        self.send(a, "ledger", ["last"])
        self.watcher.run("health", "resolve", "ledger").ok()
        self.cured()

    def test_two_overlays_that_meet_have_declared_one_name_twice(self):
        self.options = ()
        a, b = self.nodes = [self.lab.node(name, disk=True) for name in "ab"]
        for node in self.nodes:
            node.run("topic", "create", "ledger", *ORDERED, "--replicas", "1").ok()
            self.send(node, "ledger", [node.name])
        self.watcher = self.lab.node("watcher", "--http", "0", "--set", "node.storage=false", join=a)
        self.page = Browser(self.lab)
        b.join = a
        b.restart()
        until(lambda: "b" in register(self.watcher), "the overlays have met")
        self.find("name_conflict", "ledger")
        self.watcher.run("health", "resolve", "ledger").ok()
        self.cured("name_conflict", "ledger")


if __name__ == "__main__":
    main_with_own_mounts()
