#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The list of devices, their names in commands, and the check of their network keys."""
import json
import os
import pathlib
import shutil
import signal

from harness import SOURCE, Control, LabTest, main, until
from harness.devices import DISK


def listed(run, *filters):
    return run("devices", "--json", *filters).ok().objects()


def await_device(run, name, **wanted):
    """Waits until the list has one device of this name, and that has these values."""
    def found():
        devices = [device for device in listed(run) if device["name"] == name]
        return len(devices) == 1 and wanted.items() <= devices[0].items() and devices[0]
    return until(found, f"{name} is listed with {wanted}")


def problems(run, kind):
    return [problem for problem in run("health", "--json").objects()[0]["problems"] if problem["kind"] == kind]


def subjects(run, kind):
    return sorted(subject["name"] for problem in problems(run, kind) for subject in problem["subjects"])


class List(LabTest):
    def test_it_is_the_same_everywhere_and_outlives_the_parent(self):
        self.lab.use_network_key()
        key = self.lab.run("key", "show", "network.key").ok().text.strip()
        a, b = self.lab.cluster("--http", "0", names="ab")
        pump = self.lab.node("pump7", "--leaf", join=a, disk=True)
        parent, other = (a, b) if pump.status()["parent"]["id"] == a.id else (b, a)
        device = await_device(other.run, "pump7", id=pump.id, state="connected", key=key, key_state="current",
                              parent={"id": parent.id, "name": parent.name},
                              outbox={"events": 0, "bytes": 0, "stuck": False},
                              version=pump.run("version", "--json").objects()[0]["version"])
        for run in (parent.run, pump.run, lambda *words: self.lab.run(*words, "--join", other.address)):
            self.assertEqual(listed(run), [device])
        self.assertEqual(json.loads(other.http("/api/devices?name=pump")[1])["devices"], [device])
        self.assertRegex(other.run("devices").text,
                         rf"pump7 +{pump.id[:12]} +connected +now +{parent.name} .* {key} current +empty")

        pump.kill()
        device = await_device(other.run, "pump7", state="offline")
        self.assertFalse(os.path.exists(self.lab.path("pump7/devices")))
        parent.kill()
        other.join = None
        other.restart()
        self.assertEqual(listed(other.run), [device])
        self.assertEqual(listed(self.lab.node("c", join=other, disk=True).run), [device])

    def test_the_leaves_of_a_dead_parent_are_offline(self):
        a, b = self.lab.cluster(names="ab")
        pump = self.lab.node("pump7", "--leaf", join=a, disk=True)
        parent, other = (a, b) if pump.status()["parent"]["id"] == a.id else (b, a)
        await_device(other.run, "pump7", state="connected")
        pump.send(signal.SIGSTOP)
        parent.kill()
        pump.kill()
        await_device(other.run, "pump7", state="offline")
        parent.join = other
        parent.start()
        for node in (parent, other):
            await_device(node.run, "pump7", state="offline")

    def test_it_shows_a_backlog_and_its_end(self):
        a = self.lab.node("a", disk=True)
        a.run("topic", "create", "readings", *DISK).ok()
        relay = self.lab.node("relay", "--set", "node.storage=false", join=a, disk=True)
        pump = self.lab.node("pump7", "--leaf", join=relay, disk=True)
        pump.run("pub", "readings", "online").ok()
        a.kill()
        pump.run("pub", "readings", "--lines", "--receipt", "accepted", stdin=b"1\n2\n3\n").ok()
        until(lambda: await_device(relay.run, "pump7")["outbox"]["events"] == 3, "the backlog is listed")
        a.start()
        await_device(a.run, "pump7", outbox={"events": 0, "bytes": 0, "stuck": False})

    def test_a_leaf_without_a_folder_replaces_its_earlier_runs(self):
        a = self.lab.node("a", disk=True)
        for _ in range(3):
            leaf = self.lab.node("kiosk", "--leaf", join=a)
            await_device(a.run, "kiosk", id=leaf.id, state="connected", keeps_identity=False)
            leaf.kill()
        await_device(a.run, "kiosk", id=leaf.id, state="offline")
        self.assertEqual(a.run("access", "deny", "kiosk", "--json").ok().objects()[0]["peer"], leaf.id)

    def test_a_retired_device_is_forgotten_until_it_returns(self):
        a, b = self.lab.cluster(names="ab")
        pump = self.lab.node("pump7", "--leaf", join=a, disk=True)
        await_device(a.run, "pump7")
        self.need_exit(a.run("devices", "forget", "pump7"), 4, "connected")
        self.need_exit(a.run("devices", "forget", "pump8"), 5, "no device")
        a.run("nodes", "check", "pump7").ok()
        for command in ("devices", "nodes"):
            pump.stop()
            await_device(a.run, "pump7", state="offline")
            b.stop()
            a.run(command, "forget", "pump7").ok()
            a.kill()
            a.start()
            b.start()
            for node in (a, b):
                until(lambda: listed(node.run) == [], "the list is empty")
            pump.start()
            await_device(b.run, "pump7", state="connected")

    def test_the_commands_take_the_name_of_a_sleeping_device(self):
        a = self.lab.node("a", disk=True)
        a.run("topic", "create", "orders", *DISK).ok()
        pump = self.lab.node("pump7", "--leaf", join=a, disk=True)
        event = pump.run("pub", "orders", "mine", "--json").ok().objects()[-1]["id"]
        pump.stop()
        a.restart()
        a.run("trace", "orders", event.replace(pump.id, "pump7")).ok()
        a.run("topo", "tree", "orders", "--publisher", "pump7").ok()
        self.assertEqual(a.run("__complete", "access", "deny", "pu").text.split(), ["pump7"])
        by_id, by_name = (a.run("pub", "orders", "x", "--to", to, "-W", "2s") for to in (pump.id, "pump7"))
        self.assertEqual((by_name.code, by_name.error), (by_id.code, by_id.error))
        self.assertEqual(listed(a.run, "--name", pump.id[:8], "--parent", a.id[:9])[0]["id"], pump.id)
        self.assertEqual(listed(a.run, "--parent", "b"), [])
        a.run("access", "allow", pump.id[:11]).ok()
        self.lab.run("access", "deny", "pump7", "--join", a.address).ok()
        await_device(a.run, "pump7", state="denied")
        self.assertEqual([(rule["name"], rule["peer"]) for rule in a.run("access", "ls", "--json").objects()],
                         [("pump7", pump.id)])
        a.run("access", "allow", "pump7").ok()
        await_device(a.run, "pump7", state="offline")

    def test_bad_requests_are_refused(self):
        a = self.lab.node("a", "--http", "0")
        self.need_exit(a.run("devices", "--state", "asleep"), 2, "--state")
        self.need_exit(a.run("devices", "--old-key", "forget", "x"), 2, "--old-key")
        for query in ("state=asleep", "after=x", "limit=-1", "old_key=maybe", "name=" + "x" * 300):
            self.assertEqual(a.http(f"/api/devices?{query}")[0], 400, query)
        for fields in ({"invited": ["AAAA"]}, {"invited": ["!"]}, {"forget": ""}, {"forget": "x", "name": "y"}):
            self.assertEqual(Control(self.lab, "a").ask(do="devices", **fields)["t"], "error", fields)

    def test_the_first_format_is_read_and_damage_is_skipped(self):
        a = self.lab.node("a", disk=True)
        a.stop()
        stored = pathlib.Path(SOURCE, "tests/cli/devices-1").read_bytes()
        pathlib.Path(self.lab.path("a/devices")).write_bytes(stored + b"AAAA AAAA")
        a.start()
        self.assertIn("devices.unreadable", a.err())
        self.assertEqual([(device["name"], device["first_name"], device["state"], device["parent"]["name"],
                           device["version"]) for device in listed(a.run)],
                         [("valve", "pump7", "offline", "a", "0.5.0")])
        a.stop()
        later = b"boato-devices-2\nsomething\n"
        pathlib.Path(self.lab.path("a/devices")).write_bytes(later)
        a.start()
        self.lab.node("pump8", "--leaf", join=a)
        await_device(a.run, "pump8")
        a.stop()
        self.assertEqual(pathlib.Path(self.lab.path("a/devices")).read_bytes(), later)


class Invited(LabTest):
    def setUp(self):
        super().setUp()
        self.address = self.lab.address()
        self.at("a", "init", "--name", "a", "--listen", self.address).ok()

    def at(self, host, *args, **how):
        return self.lab.run("--config", f"{host}/boato.toml", *args, **how)

    def a(self, *args):
        return self.at("a", *args)

    def start(self, host, *args):
        return self.lab.ready(host, "--config", f"{host}/boato.toml", "node", *args)

    def join(self, host, name=None):
        self.at(host, "join", f"{name or host}.invitation", "--listen", self.lab.address()).ok()
        return self.start(host)

    def invite(self, *names):
        return {item["name"]: item["id"] for item in self.a("invite", *names, "--leaf", "--json").ok().objects()}

    def test_an_unseen_device_is_listed_with_or_without_a_node(self):
        self.invite("early")
        self.start("a")
        ids = self.invite("late")
        self.a("invite", "b").ok()
        os.mkdir(self.lab.path("safe"))
        shutil.copy(self.lab.path("a/authority.key"), self.lab.path("safe"))
        elsewhere = ("--authority-key", "safe/authority.key")
        for name in ("far", "lost"):
            self.a("--set", "node.name=absent", "invite", name, "--leaf", *elsewhere).ok()
        self.a("access", "deny", "lost", *elsewhere).ok()
        self.assertEqual(self.a("devices", "import", "--json", *elsewhere).ok().objects()[0]["added"], 1)
        self.a("invite", "--withdraw", "far").ok()
        self.join("b")
        key = self.lab.run("key", "show", "a/network.key").text.strip()
        self.assertEqual([(device["name"], device["state"], device["key"], device["last_contact_us"])
                          for device in listed(lambda *words: self.at("b", *words))],
                         [("early", "invited", key, None), ("far", "denied", key, None), ("late", "invited", key, None),
                          ("lost", "denied", key, None)])
        self.assertEqual(listed(self.a, "--state", "invited", "--name", "lat")[0]["id"], ids["late"])

    def test_the_first_format_of_the_authority_is_read(self):
        self.start("a")
        shutil.copy(os.path.join(SOURCE, "tests/cli/invited-devices-1.txt"), self.lab.path("a/authority.key.devices"))
        self.need_exit(self.a("devices", "import"), 4, "not signed by this overlay's authority")
        self.assertEqual(listed(self.a), [])

    def test_a_thief_does_not_escape_the_invited_name(self):
        server = self.start("a")
        ids = self.invite("pump7", "pump8")
        self.join("pump7").stop()
        thief = self.start("pump7", "--name", "pump8")
        await_device(lambda *words: self.a(*words, "--state", "connected"), "pump8", invited_as="pump7")
        thief.kill()
        self.assertIn("pump8 (invited as pump7)", self.a("devices").text)
        server.stop()
        self.start("a")
        self.need_exit(self.a("access", "deny", "pump8"), 2, "several peers", *ids.values())
        self.a("devices", "forget", "pump7").ok()
        denied = self.a("access", "deny", "pump7", "--json").ok().objects()
        self.assertEqual({(rule["peer"], rule["name"]) for rule in denied}, {(ids["pump7"], "pump7")})
        self.assertEqual(self.a("access", "grant", "pump8", "--json").ok().objects()[0]["peer"], ids["pump8"])

    def test_the_grant_of_a_denied_device_may_expire(self):
        self.start("a")
        self.a("invite", "pump7", "pump8", "--leaf", "--expires", "2d").ok()
        self.join("pump7").stop()
        self.join("pump8").stop()
        self.a("access", "deny", "pump7").ok()
        self.assertEqual(subjects(self.a, "grant_expiring"), ["pump8"])

    def test_a_device_that_an_older_release_has_invited_is_denied_by_name(self):
        ids = self.invite("pump7")
        os.remove(self.lab.path("a/authority.key.devices"))
        self.start("a")
        self.assertEqual(self.a("access", "deny", "pump7", "--json").ok().objects()[0]["peer"], ids["pump7"])

    def test_only_an_administrator_forgets(self):
        self.start("a")
        self.invite("pump7")
        self.a("invite", "weak", "--leaf", "--publish", "readings").ok()
        self.join("weak")
        self.need_exit(self.at("weak", "devices", "forget", "pump7"), 4, "administer")

    def test_pages_and_health_of_a_larger_fleet(self):
        server = self.start("a")
        names = sorted(self.invite(*(f"meter-{n:03}" for n in range(230))))
        self.join("meter-000")
        for host in ("a", "meter-000"):
            self.assertEqual([device["name"] for device in listed(lambda *words: self.at(host, *words))], names)
        self.assertIn("first 5 of 230", self.a("devices", "--limit", "5").error)
        os.rename(self.lab.path("a/network.key"), self.lab.path("a/network.key.previous"))
        self.lab.run("key", "new", "a/network.key").ok()
        self.a("access", "deny", "meter-000").ok()
        server.send(signal.SIGHUP)
        line = until(lambda: problems(self.a, "key_differs"), "health names the devices")[0]["detail"]
        self.assertRegex(line, r"missing: meter-001, .*meter-010 and 219 more\. .*boato devices --old-key")
        self.assertEqual(len(listed(self.a, "--old-key")), 229)


class Rotation(LabTest):
    def node(self, name, *args, **how):
        shutil.copy(self.lab.path("old.key"), self.lab.path(f"{name}.key"))
        return self.lab.node(name, *args, "--set", f"network.key_file={self.lab.path(name)}.key", disk=True, **how)

    def install_new_key(self, node):
        os.rename(self.lab.path(f"{node.name}.key"), self.lab.path(f"{node.name}.key.previous"))
        shutil.copy(self.lab.path("new.key"), self.lab.path(f"{node.name}.key"))
        node.send(signal.SIGHUP)

    def test_health_names_the_devices_before_and_after_the_old_key_goes(self):
        for name in ("old.key", "new.key"):
            self.lab.run("key", "new", name).ok()
        a = self.node("a")
        awake, asleep, updated = (self.node(name, "--leaf", join=a) for name in ("awake", "asleep", "updated"))
        asleep.stop()
        a.run("health").ok()
        self.install_new_key(a)
        until(lambda: subjects(a.run, "key_differs") == ["asleep", "awake", "updated"], "health names all three")
        self.install_new_key(updated)
        until(lambda: subjects(a.run, "key_differs") == ["asleep", "awake"], "a reload is reported")
        os.remove(self.lab.path("a.key.previous"))
        a.send(signal.SIGHUP)
        await_device(a.run, "awake", state="offline", key_state="refused")
        self.assertEqual(subjects(a.run, "device_cut_off"), ["asleep", "awake"])
        self.assertEqual(a.run("health").code, 7)
        self.install_new_key(awake)
        a.run("devices", "forget", "asleep").ok()
        until(lambda: a.run("health").code == 0, "health is content")


if __name__ == "__main__":
    main()
