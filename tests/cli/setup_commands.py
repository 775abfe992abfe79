#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""init, invite and join; key files that a container mounts; the login of the page."""
import base64
import os
import pathlib
import re
import shutil
import signal
import subprocess
import urllib.error
import urllib.request

from harness import LabTest, main, payloads, until


class Setup(LabTest):
    def at(self, host, *args, **how):
        return self.lab.run("--config", f"{host}/boato.toml", *args, **how)

    def start(self, host, *args):
        node = self.lab.start(host, "--config", f"{host}/boato.toml", *args, "--listen", self.lab.address(), "--run")
        node.need(node.lines, "its ready line")
        return node

    def test_five_guarded_hosts_need_seven_commands(self):
        self.start("a", "init", "--name", "a")
        files = self.at("a", "invite", "b", "c", "d").ok().text.split()
        self.assertEqual(files, [f"{name}.invitation" for name in "bcd"])
        line = self.at("a", "invite", "e", "--publish", "sensors/#", "--print").ok().text.strip()
        for host, invitation in (*((name, f"{name}.invitation") for name in "bcd"), ("e", line)):
            self.start(host, "join", invitation)

        self.assertEqual(len(self.at("b", "topic", "create", "sensors/1", "--durability", "disk", "--json").ok()
                             .objects()[0]["replicas"]), 3)
        until(lambda: self.at("a", "health").code == 0, "a healthy overlay")
        self.assertEqual(self.at("a", "health", "--json").objects()[0]["risks"], [])
        reader = self.lab.sub("d", "sensors/1", "--json", "--config", "d/boato.toml")
        self.at("e", "pub", "sensors/1", "21.5").ok()
        reader.need(lambda: payloads(reader) == ["21.5"], "the event")
        self.need_exit(self.at("e", "sub", "sensors/1"), 4, "may not subscribe")
        self.at("a", "access", "grant", "d").ok()
        self.assertEqual(reader.wait(), 4)
        for secret in ("a/authority.key", "b/network.key", "b/data/identity", "b.invitation"):
            self.assertEqual(os.stat(self.lab.path(secret)).st_mode & 0o777, 0o600)

    def test_a_host_joins_while_the_inviting_node_is_down(self):
        first = self.start("a", "init", "--name", "a")
        self.at("a", "invite", "b").ok()
        self.start("b", "join", "b.invitation")
        addresses = until(lambda: (nodes := self.at("a", "nodes", "--json").objects())[1:] and nodes, "two nodes")
        seeds = self.at("a", "invite", "c", "--json").ok().objects()[0]["seeds"]
        self.assertCountEqual(seeds, [node["addresses"][0] for node in addresses])
        first.stop()
        self.start("c", "join", "c.invitation")

    def test_urls_pass_through_an_invitation(self):
        def seeds(*args):
            return self.at("a", "invite", "b", "--print", "--json", *args).ok().objects()[0]["seeds"]
        address, url = self.lab.address(), "wss://localhost/overlay"
        self.at("a", "init", "--name", "a", "--listen", address).ok()
        self.assertEqual(seeds("--add-seed", url, "--add-seed", address), [address, url])
        self.assertEqual(seeds("--seed", url), [url])
        self.assertEqual(seeds("--set", f"network.advertise={url}"), [url])
        self.assertEqual(seeds("--set", f"network.listen=wss://{address}/a"), [f"wss://{address}/a", address])
        self.need_exit(self.at("a", "invite", "b", "--print", "--seed", "https://localhost/overlay"), 2, "wss://")
        self.at("b", "join", self.at("a", "invite", "b", "--print", "--seed", url).ok().text.strip()).ok()
        self.assertIn(f'join = ["{url}"]', pathlib.Path(self.lab.path("b/boato.toml")).read_text())

    def test_an_invited_leaf_survives_an_outage(self):
        server = self.start("a", "init", "--name", "a")
        self.at("a", "topic", "create", "readings", "--durability", "disk").ok()
        self.at("a", "invite", "pump7", "--leaf", "--publish", "readings", "--subscribe", "commands").ok()
        device = self.start("pump7", "join", "pump7.invitation")
        self.at("pump7", "pub", "readings", "20.5").ok()
        self.assertIn("pump7", self.at("a", "status").text)
        server.send(signal.SIGSTOP)
        self.at("pump7", "pub", "readings", "20.7", "--receipt", "accepted").ok()
        device.kill()
        server.kill()
        for host in ("pump7", "a"):
            self.lab.ready(host, "--config", f"{host}/boato.toml", "node")
        self.assertEqual(self.at("a", "sub", "readings", "--from", "beginning", "-C", "2").text.split(),
                         ["20.5", "20.7"])

    def test_unused_invitations_are_listed_and_withdrawn(self) -> None:
        def unused() -> list[str]:
            return [item["name"] for item in self.at("a", "invite", "--list", "--json").ok().objects()]
        self.start("a", "init", "--name", "a")
        ids = [item["id"] for item in self.at("a", "invite", "b", "c", "--json").ok().objects()]
        second = self.at("a", "invite", "c", "--print", "--json").ok().objects()[0]["id"]
        self.start("b", "join", "b.invitation")
        until(lambda: unused() == ["c", "c"], "b has used its invitation")
        self.need_exit(self.at("a", "invite", "--withdraw", "b"), 5, "no unused invitation")
        self.need_exit(self.at("a", "invite", "--withdraw", "c"), 2, ids[1], second)
        for name in (second, "c"):
            self.at("a", "invite", "--withdraw", name).ok()
        self.assertEqual(unused(), [])
        self.lab.start("c", "--config", "c/boato.toml", "join", "c.invitation", "--listen", self.lab.address(), "--run")
        until(lambda: "it is denied" in self.at("c", "topic", "rm", "t").error, "c is shut out")

    def test_the_first_list_of_invitations_is_read(self) -> None:
        shutil.copy(pathlib.Path(__file__).with_name("invited-1.txt"), self.lab.path("root.key.invitations"))
        self.lab.run("access", "authority", "root.key").ok()
        node = self.lab.node("a", "--set", "access.authority=f4lqollj6ym7vmbopmj4erko6tubuuatznfcalau3t5uegissiqa")
        self.assertRegex(node.run("invite", "--list", "--authority-key", "root.key").ok().text, r"\nb .* publish #")

    def test_an_expired_invitation_is_refused(self) -> None:
        self.at("a", "init", "--name", "a", "--listen", self.lab.address()).ok()
        self.at("a", "invite", "b", "--expires", "1us").ok()
        self.need_exit(self.at("b", "join", "b.invitation"), 4, "expired")
        self.assertFalse(os.path.exists(self.lab.path("b")))

    def test_the_default_files_serve_every_later_command(self):
        self.lab.run("init", "--name", "a", "--listen", self.lab.address()).ok()
        node = self.lab.start("a", "node")
        node.need(node.lines, "its ready line")
        self.assertIn("administer #", self.lab.run("access", "ls").ok().text)
        self.need_exit(self.lab.run("init"), 4, "set up already")

    def test_a_damaged_invitation_writes_nothing(self):
        line = pathlib.Path(__file__).with_name("invitation-1.txt").read_text().strip()
        flipped = line[:60] + ("A" if line[60] != "A" else "B") + line[61:]
        for text, cause in ((line[:-20], "damaged"), (flipped, "damaged"), ("hello", "no invitation"),
                            (line.replace("-1:", "-2:"), "later release"), ("boato-invitation-1:", "damaged")):
            self.need_exit(self.at("b", "join", "-", stdin=text.encode()), 2, cause)
        self.assertFalse(os.path.exists(self.lab.path("b")))
        self.at("b", "join", "-", stdin=f"\ufeff{line[:70]}\r\n{line[70:]}\r\n".encode()).ok()
        self.at("b", "config", "check").ok()

    def test_an_invitation_needs_the_overlays_authority(self):
        self.need_exit(self.lab.run("invite", "b"), 2, "boato init")
        self.at("a", "init", "--name", "a").ok()
        self.lab.run("access", "authority", "other.key").ok()
        self.need_exit(self.at("a", "invite", "b", "--authority-key", "other.key"), 2, "not the key")
        self.need_exit(self.at("a", "invite", "b", "b"), 4, "two hosts")
        self.assertFalse(os.path.exists(self.lab.path("b.invitation")))


class MountedKeys(LabTest):
    def test_a_key_that_others_can_read_is_usable_only_on_a_read_only_mount(self):
        enter = ["unshare", "--map-root-user", "--mount"]
        if not shutil.which("unshare") or subprocess.run([*enter, "true"], check=False).returncode != 0:
            self.skipTest("no mount namespaces")
        fingerprint = self.lab.run("key", "new", "net.key").ok().text
        os.chmod(self.lab.path("net.key"), 0o444)
        self.need_exit(self.lab.run("key", "show", "net.key"), 2, "chmod 600")
        mounted = [*enter, "sh", "-c", 'mount --bind -o ro net.key net.key && exec "$@"', "sh"]
        self.assertEqual(self.lab.run("key", "show", "net.key", enter=mounted).ok().text, fingerprint)


class Page(LabTest):
    def get(self, node, listener, path, login=None):
        node.need(lambda: "node.ready" in node.err(), "its log")
        port = re.search(rf'{listener}=[\d.]+:(\d+)', node.err())[1]
        headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(urllib.request.Request(f"http://127.0.0.1:{port}{path}", headers=headers)) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            error.close()
            return error.code

    def test_metrics_listen_apart_and_the_page_is_closed_beyond_loopback(self):
        node = self.lab.node("a", "--http", "0.0.0.0:0", "--set", "http.metrics_listen=0")
        paths = ("/metrics", "/healthz", "/", "/api/node")
        self.assertEqual([self.get(node, "metrics", path) for path in paths], [200, 200, 404, 404])
        self.assertEqual([self.get(node, "http", path) for path in paths], [200, 200, 403, 403])

    def test_the_page_needs_a_user_of_its_file(self):
        users = pathlib.Path(self.lab.path("users"))
        users.write_text("ana " + self.lab.run("key", "password", stdin=b"secret").ok().text)
        node = self.lab.node("a", "--http", "0.0.0.0:0", "--set", "http.users_file=users")
        logins = (None, "ana:secret", "ana:wrong")
        self.assertEqual([self.get(node, "http", "/api/node", login) for login in logins], [401, 200, 401])
        until(lambda: [self.get(node, "http", "/", login) for login in ("ana:wrong", "ana:secret")] == [401, 429],
              "the pause hides whether a guess is right")
        until(lambda: self.get(node, "http", "/api/node", "ana:secret") == 200, "the pause ends")
        users.write_text("")
        node.send(signal.SIGHUP)
        until(lambda: self.get(node, "http", "/", "ana:secret") == 401, "the user is removed")


if __name__ == "__main__":
    main()
