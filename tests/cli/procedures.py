#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each procedure of an operator, as the manual states it, with every kind of peer in a guarded overlay.

  [BOATO_PREVIOUS=SOURCE_OF_0.4.0] tests/cli/procedures.py [Procedures.test_ROW]

The row `upgrade` needs that source, with the targets boato_node and boato_c built by its preset demo.
"""
import os
import shutil
import time

from guarded_lab import SMALL_GRANT, GuardedTest, Host, Program
from harness import BOATO, library_variables, main, until

PREVIOUS = os.environ.get("BOATO_PREVIOUS") and os.path.abspath(os.environ["BOATO_PREVIOUS"])
# The options of each peer's invitation. The sleeper is off when a procedure begins, and is started after it.
PEERS = {"node": (), "program": (), "leaf": ("--leaf",), "sleeper": ("--leaf",)}


class Procedures(GuardedTest):
    def play(self, procedure, outcome, from_previous=False):
        program, library = BOATO, None
        if from_previous:
            if not PREVIOUS:
                self.skipTest("BOATO_PREVIOUS is not set; tools/check upgrade sets it")
            program = f"{PREVIOUS}/build/demo/bin/boato"
            library = {"PYTHONPATH": f"{PREVIOUS}/tools/python",
                       "BOATO_LIBRARY": f"{PREVIOUS}/build/demo/node/libboato_c.so.1"}
        self.found("abc", program)
        self.create_topics()
        self.peers = {}
        for name, options in PEERS.items():
            peer = Program(self.lab, name, library=library) if name == "program" else Host(self.lab, name, program)
            self.peers[name] = self.admit(peer, *options, *SMALL_GRANT)
            self.need_service(peer)
        self.sleeper = self.peers["sleeper"]
        self.sleeper.stop()

        procedure(self)

        self.sleeper.start()
        for name, peer in self.peers.items():
            with self.subTest(name):
                outcome(self, peer)

    def is_served(self, peer):
        self.need_service(peer)
        peer.start()
        self.need_service(peer)

    def is_shut_out(self, peer):
        until(lambda: not peer.may_subscribe(), f"{peer.name} knows that it is denied")
        self.assertFalse(peer.publish("forbidden", ("-W", "2s")))
        self.assertNotIn("forbidden", self.readings())

    def rotate(self):
        """security.md: Rotating the network key"""
        new = self.new_key()
        self.install_key(*self.servers)
        self.await_lacking("sleeper")
        self.sleeper.start()
        self.await_lacking()
        self.sleeper.stop()
        self.withdraw_key(*self.servers)
        self.await_prints([*self.servers, self.peers["node"]], new)

    def deny(self):
        """security.md: Denying a peer"""
        for name in PEERS:
            self.first.run("access", "deny", name).ok()

    def renew(self):
        """security.md: The authority and grants. The sleeper wakes after the grant that it knows has expired."""
        self.sleeper.start()
        seconds = 20
        for peer in self.peers.values():
            self.first.run("access", "grant", peer.id, *SMALL_GRANT, "--expires", f"{seconds}s").ok()
        expired_at = time.monotonic() + seconds

        def expiry_at(host):
            return [rule["expires_us"] for rule in host.run("access", "ls", "--json").objects()
                    if rule["peer"] == self.sleeper.id]
        until(lambda: expiry_at(self.sleeper) == expiry_at(self.first), "the sleeper has its short grant")
        self.sleeper.stop()
        self.first.run("access", "renew").ok()
        time.sleep(max(0, expired_at - time.monotonic()))

    def upgrade(self):
        """upgrading.md: Steps. The old peers use the new servers before their own upgrade."""
        def upgrade_host(host):
            host.stop()
            host.run("doctor", str(host.folder / "data")).ok()
            host.program = BOATO
            host.run("config", "check").ok()
        for server in self.servers:
            upgrade_host(server)
            server.start()
            until(lambda: server.run("nodes", "check", server.name).code == 0, "its replicas have caught up")
        for name, peer in self.peers.items():
            if peer is self.sleeper:
                peer.start()
            self.need_service(peer)
            if name == "program":
                peer.library = library_variables()
            else:
                upgrade_host(peer)
            if peer is not self.sleeper:
                peer.start()

    def upgrade_and_rotate(self):
        self.upgrade()
        self.rotate()

    def replace_a_host(self):
        """disaster.md: A lost host. It is the one that has written the invitations."""
        lost, self.first = self.servers[:2]
        for kept in lost.folder.glob("authority.key*"):
            shutil.copy(kept, self.first.folder)
        lost.lose()
        self.first.run("access", "deny", "a").ok()
        self.first.run("nodes", "forget", "a").ok()
        self.servers[0] = self.admit(Host(self.lab, "a"))
        self.await_servers()

    def restore(self):
        """disaster.md: A lost overlay, and Devices"""
        self.first.run("backup", "backup").ok()
        before = self.readings()
        for server in self.servers:
            server.lose()
        for name in ("node", "leaf"):
            self.peers[name].run("pub", "readings", f"{name}-offline", "--receipt", "accepted").ok()
        self.found("abc")
        self.first.run("restore", "backup").ok()
        for name, peer in self.peers.items():
            peer.stop()
            peer.accept(self.invite(name, *PEERS[name], *SMALL_GRANT))
            if peer is not self.sleeper:
                peer.start()
        expected = sorted([*before, "node-offline", "leaf-offline"])
        until(lambda: sorted(self.readings()) == expected, "the backup and the outboxes have arrived")


TABLE = {
    "rotate": (Procedures.rotate, Procedures.is_served),
    "deny": (Procedures.deny, Procedures.is_shut_out),
    "renew": (Procedures.renew, Procedures.is_served),
    "upgrade": (Procedures.upgrade_and_rotate, Procedures.is_served, True),
    "replace_a_host": (Procedures.replace_a_host, Procedures.is_served),
    "restore": (Procedures.restore, Procedures.is_served),
}
for title, row in TABLE.items():
    setattr(Procedures, f"test_{title}", lambda self, row=row: self.play(*row))

if __name__ == "__main__":
    main()
