# SPDX-License-Identifier: Apache-2.0
"""The hosts and programs of a guarded overlay, set up with init, invite and join."""
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from harness import BOATO, PATIENCE, LabTest, library_variables, payloads, until

SMALL_GRANT = ("--publish", "readings", "--subscribe", "commands")
WAIT = ("-W", f"{PATIENCE}s")


class Host:
    """A node with a folder of its own. `enter` is a command prefix for the node, but not for its commands."""

    def __init__(self, lab, name, program=BOATO):
        self.lab, self.name, self.program, self.address = lab, name, program, lab.address()
        self.folder = pathlib.Path(lab.path(name))
        self.key, self.previous = self.folder / "network.key", self.folder / "network.key.previous"
        self.env = {"BOATO_CONFIG": str(self.folder / "boato.toml")}
        self.process, self.id, self.enter = None, None, ()

    def run(self, *args):
        return self.lab.run(*args, env=self.env, program=self.program, within=2 * PATIENCE)

    def set_up(self, *args):
        self.id = self.run(*args, "--listen", self.address, "--json").ok().objects()[0]["id"]

    def accept(self, invitation):
        self.set_up("join", invitation)

    def start(self, *args):
        self.stop()
        self.process = self.lab.start(self.name, "node", *args, env=self.env, program=self.program, enter=self.enter)
        self.process.need(self.process.lines, "its ready line")
        return self

    def stop(self):
        if self.process:
            self.process.stop()
        self.process = None

    def lose(self):
        self.process.kill()
        self.process = None
        shutil.rmtree(self.folder)

    def log(self):
        return self.process.err()

    def reload(self):
        self.process.send(signal.SIGHUP)

    def publish(self, text, wait=WAIT):
        """Returns whether the event has got a receipt from the replicas."""
        return self.run("pub", "readings", text, *wait).code == 0

    def receives(self, send):
        """Subscribes, calls `send`, and returns the next command."""
        reader = self.lab.sub(self.name, "commands", "--json", env=self.env, program=self.program)
        send()
        received = reader.need(lambda: payloads(reader), "a command")[0]
        reader.stop()
        return received

    def may_subscribe(self):
        return self.run("sub", "commands", "-C", "1", "-W", "2s").code != 4


class Program:
    """An embedded peer that starts from an invitation."""

    def __init__(self, lab, name, has_folder=True, library=None):
        self.lab, self.name, self.library = lab, name, library or library_variables()
        self.folder = lab.path(name) if has_folder else ""
        self.process = self.invitation = self.id = None

    def accept(self, invitation):
        self.invitation = invitation

    def start(self):
        self.stop()
        self.process = self.lab.start(self.name, str(pathlib.Path(__file__).with_name("invited_program.py")),
                                      self.invitation, self.folder, program=sys.executable, env=self.library,
                                      stdin=subprocess.PIPE)
        self.id = self.process.need(self.process.lines, "its id")[0]
        return self

    def stop(self):
        if self.process:
            self.process.close_input()
            self.process.wait()
        self.process = None

    def ask(self, line):
        answered = len(self.process.lines())
        self.process.write(f"{line}\n".encode())
        return self.process.need(lambda: self.process.lines()[answered:], line)[0]

    def publish(self, text, wait=WAIT):
        return self.ask(f"publish {wait[1][:-1]} {text}") == "done"

    def receives(self, send):
        if (answer := self.ask(f"subscribe {PATIENCE} -")) != "done":
            return answer
        send()
        return self.ask(f"receive {PATIENCE} -")

    def may_subscribe(self):
        return self.ask("subscribe 2 -") != "not_allowed"


class GuardedTest(LabTest):
    def found(self, names, program=BOATO):
        """Starts the servers. The first one has the authority's key."""
        self.servers = [Host(self.lab, name, program) for name in names]
        self.first = self.servers[0]
        self.first.set_up("init", "--name", self.first.name)
        self.first.start()
        for server in self.servers[1:]:
            self.admit(server)
        self.await_servers()
        return self.servers

    def await_servers(self):
        names = {server.name for server in self.servers}
        until(lambda: names <= {node["name"] for node in self.first.run("nodes", "--json").objects()
                                if node.get("state") == "up" and not node["joining"]}, "all servers are up")

    def create_topics(self):
        for topic in ("readings", "commands"):
            self.first.run("topic", "create", topic, "--durability", "disk",
                           "--replicas", str(len(self.servers))).ok()

    def invite(self, name, *args):
        return self.first.run("invite", name, *args, "--print").ok().text.strip()

    def admit(self, peer, *args):
        peer.accept(self.invite(peer.name, *args))
        return peer.start()

    def named(self, *kinds):
        """The names that `boato health` gives for these kinds of problems."""
        problems = self.first.run("health", "--json").objects()[0]["problems"]
        return {subject["name"] for problem in problems if problem["kind"] in kinds for subject in problem["subjects"]}

    def await_lacking(self, *names):
        until(lambda: self.named("key_differs", "key_unusable") == set(names), f"health names only {names}")

    def new_key(self, name="network.key.new"):
        """Step 1 of docs/security.md. Returns the key's fingerprint."""
        self.new = pathlib.Path(self.lab.path(name))
        return self.lab.run("key", "new", name, "--json").ok().objects()[0]["fingerprint"]

    def install_key(self, *hosts):
        """Step 2."""
        for host in hosts:
            os.rename(host.key, host.previous)
            shutil.copy(self.new, host.key)
            host.reload()

    def withdraw_key(self, *hosts):
        """Step 4."""
        for host in hosts:
            host.previous.unlink()
            host.reload()

    def prints(self, host):
        """The fingerprints of a node's keys, as the first server knows them."""
        nodes = self.first.run("nodes", "--json").ok().objects()
        return next((node["key_prints"] for node in nodes if node["id"] == host.id), None)

    def await_prints(self, hosts, *prints):
        for host in hosts:
            until(lambda: self.prints(host) == list(prints), f"{host.name} has the keys {prints}")

    def need_service(self, peer):
        """The peer publishes with a receipt, and receives."""
        text = f"{peer.name}-{next(self.lab.serial)}"
        self.assertTrue(peer.publish(text), f"{peer.name} gets no receipt\n{peer.process.err()}")
        self.assertIn(text, self.readings())
        self.assertEqual(peer.receives(lambda: self.first.run("pub", "commands", text, *WAIT).ok()), text)

    def readings(self):
        return self.first.run("sub", "readings", "--from", "beginning", "--exit-at-end", *WAIT).ok().text.split()
