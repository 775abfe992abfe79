#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Programs that handle signals, fork, and unload the library. $BOATO_SEEDS sets the number of seeded runs."""
import os
import subprocess
import unittest

from harness import FULL, SANITIZED, LabTest, Process, library_variables, main

HERE = os.path.dirname(os.path.abspath(__file__))
SEEDS = int(os.environ.get("BOATO_SEEDS") or (10 if FULL else 1))

# The helper lives until the test closes its input.
WITH_A_HELPER = """
import os, pathlib, sys, boato
{setup}
if os.fork() == 0:
    print("sockets", sum(path.is_socket() for path in pathlib.Path("/proc/self/fd").iterdir()), flush=True)
sys.stdin.read()
os._exit(0)
"""
UNLOADER = """
import _ctypes, ctypes, os
library, peer = ctypes.CDLL(os.environ["BOATO_LIBRARY"]), ctypes.c_void_p()
assert library.boato_peer_launch(None, ctypes.byref(peer)) == 0
library.boato_peer_free(peer)
_ctypes.dlclose(library._handle)
print("libboato_c" in open("/proc/self/maps").read())
"""
LEAVER = """
import boato
peer = boato.connect()
jobs, events = peer.queue("jobs", prefetch=3), peer.subscribe("log", durable="d", start="beginning")
jobs.get().ack()
print(events.get().text, events.get().text)
"""
FORKED_IN_C = """
import ctypes, os, signal, time, boato
inherited = boato.connect()
time.sleep(0.5)  # no other thread may want the interpreter's lock at the fork
if ctypes.PyDLL(None).fork() == 0:
    signal.alarm(30)
    print(boato.connect().topic("log", order="total").publish("child"), flush=True)
    os._exit(0)
os.wait()
print(inherited.topic("log").publish("parent"))
"""
FROZEN = """
import signal, time, boato
signal.alarm(60)
time.monotonic = lambda: 1000.0
with boato.Peer({join!r}, timeout=60) as peer:
    print(peer.topic("log", order="total").publish("a"))
"""
WITHOUT_EPOLL = """
import select, boato
del select.epoll
with boato.connect() as peer:
    print(peer.topic("log", order="total").publish("a"))
"""
GREENLETS = """
from gevent import monkey
monkey.patch_all()
import os, signal, time, gevent, boato
signal.alarm(60)
with boato.connect() as peer, peer.subscribe("news") as news:
    reader = gevent.spawn(lambda: [news.get().text for _ in range(50)])
    if (child := os.fork()) == 0:
        reader.kill()
        time.sleep(60)
        os._exit(0)
    for number in range(50):
        peer.topic("news").publish(str(number))
    print(len(reader.get()), len(signal.pthread_sigmask(signal.SIG_BLOCK, [])))
    os.kill(child, signal.SIGKILL)
"""
SELECTOR = """
import contextlib, select, time, boato
peer = boato.connect()
log = peer.topic("log", order="total", durability="disk")
events = peer.subscribe("log", durable="d")
descriptor = events.fileno()
def is_readable(seconds):
    return bool(select.select([descriptor], [], [], seconds)[0])
def drain():
    with contextlib.suppress(boato.Timeout):
        while True:
            print(events.get(0).text)
log.publish("a")
print(events.get(60).text)
events.commit()
drain()
log.publish("b")
assert is_readable(60)
time.sleep(0.2)
events.commit()  # its answer is behind the event
print(is_readable(0))
drain()
"""
REOPENER = """
import boato
for _ in range(2):
    with boato.Peer(data_dir="program") as peer:
        events, responder, status = peer.subscribe("news/#"), peer.respond("time"), peer.admin.status()
for call in peer.admin.status, lambda: peer.topic("news"), lambda: peer.respond("time"), events.get:
    try:
        while True:
            call()
    except boato.Error as error:
        print(error.code)
"""


class Guest(LabTest):
    def setUp(self) -> None:
        super().setUp()
        self.node = self.lab.node("a", disk=True)

    def python(self, *words: str) -> Process:
        program = Process(self.lab, "python", ["/usr/bin/python3", *words], env=library_variables(),
                          stdin=subprocess.PIPE)
        self.addCleanup(program.close_input)
        return program

    def output(self, code: str) -> str:
        return self.lab.run("-c", code, program="/usr/bin/python3", env=library_variables()).ok().text

    def disturb(self, join: str, style: str) -> None:
        for seed in range(SEEDS):
            program = self.python(f"{HERE}/signalled.py", join, style, str(seed))
            program.need(lambda: "sending" in program.lines(), f"the end of seed {seed}")
            self.assertEqual(program.stop(), 0, program.err())
            accepted = int(program.lines()[-1])
            stored = self.node.history(f"{style}/{seed}/{'connect' if join == 'connect' else 'peer'}/last")
            stored.remove("bye")
            self.assertIn(len(stored), (accepted, accepted + 1))
            self.assertEqual(stored, [str(number) for number in range(len(stored))])

    def test_signals_and_forks_cost_a_peer_no_event(self) -> None:
        self.disturb(self.node.address, "sync")

    def test_signals_and_forks_cost_a_client_no_event(self) -> None:
        self.disturb("connect", "sync")

    def test_signals_and_forks_cost_a_peer_in_asyncio_no_event(self) -> None:
        self.disturb(self.node.address, "asyncio")

    def test_signals_and_forks_cost_a_client_in_asyncio_no_event(self) -> None:
        self.disturb("connect", "asyncio")

    def kill_beside_a_helper(self, setup: str) -> None:
        program = self.python("-c", WITH_A_HELPER.format(setup=setup))
        self.assertEqual(program.need(program.lines, "the helper"), ["sockets 0"])
        program.kill()

    @unittest.skipIf(SANITIZED, "another thread may hold a lock of the sanitizer at the fork")
    def test_a_helper_keeps_no_lease_of_a_dead_worker(self) -> None:
        self.node.run("queue", "create", "jobs", "--lease", "1h").ok()
        self.node.run("queue", "put", "jobs", "resize").ok()
        self.kill_beside_a_helper("lease = boato.connect().queue('jobs').get()")
        self.assertEqual(self.node.run("queue", "get", "jobs", "--ack", "-W", "60s").ok().text, "resize\n")

    @unittest.skipIf(SANITIZED, "another thread may hold a lock of the sanitizer at the fork")
    def test_a_helper_keeps_no_folder_port_or_link_of_a_dead_peer(self) -> None:
        opening = f"boato.Peer({self.node.address!r}, listen={self.lab.address()!r}, data_dir='program', timeout=60)"
        self.kill_beside_a_helper(f"peer = {opening}")
        self.output(f"import boato; {opening}.close()")

    def test_dlclose_leaves_the_code_of_detached_threads_in_place(self) -> None:
        self.assertEqual(self.output(UNLOADER), "True\n")

    def test_a_program_that_just_ends_commits_and_returns_its_prefetched_messages(self) -> None:
        self.node.run("queue", "create", "jobs").ok()
        self.node.run("queue", "put", "jobs", "--lines", stdin=b"a\nb\n").ok()
        self.node.run("topic", "create", "log", "--durability", "disk").ok()
        self.node.run("pub", "log", "--lines", stdin=b"a\nb\nc\n").ok()
        self.assertEqual(self.output(LEAVER), "a b\n")
        self.assertEqual(self.output("import boato; peer = boato.connect(); "
                                     "print(peer.queue('jobs').get(60).tries, "
                                     "peer.subscribe('log', durable='d').get(60).text)"), "1 b\n")

    @unittest.skipIf(SANITIZED, "another thread may hold a lock of the sanitizer at the fork")
    def test_a_child_that_is_forked_without_the_hooks_of_python_connects(self) -> None:
        self.assertEqual(self.output(FORKED_IN_C), "1\n2\n")

    def test_a_peer_joins_and_closes_while_a_test_has_frozen_the_time(self) -> None:
        self.assertEqual(self.output(FROZEN.format(join=self.node.address)), "1\n")

    def test_a_client_needs_no_epoll(self) -> None:
        self.assertEqual(self.output(WITHOUT_EPOLL), "1\n")

    def test_greenlets_share_a_client_and_keep_their_signals(self) -> None:
        if subprocess.run(["/usr/bin/python3", "-c", "import gevent"], capture_output=True).returncode:
            self.skipTest("python3-gevent is missing")
        self.assertEqual(self.output(GREENLETS), "50 0\n")

    def test_a_descriptor_shows_the_events_that_were_read_for_another_call(self) -> None:
        self.assertEqual(self.output(SELECTOR), "a\nTrue\nb\n")

    def test_a_closed_peer_frees_its_data_folder(self) -> None:
        self.assertEqual(self.output(REOPENER), "closed\n" * 4)


if __name__ == "__main__":
    main()
