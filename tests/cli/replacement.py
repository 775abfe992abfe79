#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Hosts are replaced by TERM alone under steady writes, and added hosts receive their share of the replicas.

BOATO_FULL=1 replaces all three hosts 30 times, and rebalances 300 topics.
"""
import collections
import contextlib
import glob
import os
import shutil
import threading
import time

from fleet_lab import ORDERED, FleetTest, await_admission, register
from harness import FULL, PATIENCE, SANITIZED, Control, main, until

# Every replacement copies all that was written so far, and must do so within node.drain.
WRITE_EVERY = 0.1


class Writer(threading.Thread):
    """Sends one message at a time, and keeps what was acknowledged and the longest wait for that."""

    def __init__(self, node, **request):
        super().__init__(daemon=True)
        self.control, self.request, self.stopping = Control(node.lab, node.name), request, threading.Event()
        self.acknowledged, self.failures, self.longest_pause = [], [], 0
        self.start()

    def run(self):
        while not self.stopping.wait(WRITE_EVERY):
            text, began = f"m{len(self.acknowledged) + len(self.failures)}", time.monotonic()
            answer = self.control.ask(payload=text, **self.request)
            self.longest_pause = max(self.longest_pause, time.monotonic() - began)
            (self.acknowledged.append(text) if answer.get("t") == "receipt" else self.failures.append(answer))

    def await_progress(self):
        count = len(self.acknowledged)
        until(lambda: len(self.acknowledged) > count, f"a receipt for {self.request}")

    def stop(self):
        self.stopping.set()
        self.join()


class Replacement(FleetTest):
    def test_nothing_acknowledged_is_lost_while_all_hosts_are_replaced(self):
        drain = ("--set", "node.drain=60s") if SANITIZED else ()
        hosts = collections.deque(self.lab.cluster(*drain, names=["h0", "h1", "h2"]))
        client = self.lab.node("client", "--set", "node.storage=false", join=list(hosts))
        client.run("topic", "create", "ledger", *ORDERED).ok()
        client.run("topic", "create", "orders", "--durability", "disk").ok()
        client.run("queue", "create", "jobs", "--durable").ok()
        readers = {"ledger": client.spawn_ready("sub", "ledger", "--from", "beginning"),
                   "jobs": client.spawn("queue", "watch", "jobs", "--ack"),
                   "orders": client.spawn_ready("sub", "orders", "--group", "shipping", "--from", "beginning")}
        writers = {"ledger": Writer(client, topic="ledger"), "jobs": Writer(client, queue="jobs"),
                   "orders": Writer(client, topic="orders")}
        for writer in writers.values():
            self.addCleanup(writer.stop)

        longest_stop = 0
        for number in range(3, 3 + 3 * (30 if FULL else 2)):
            hosts.append(self.lab.node(f"h{number}", *drain, join=hosts[-1], disk=True))
            old = hosts.popleft()
            began = time.monotonic()
            self.assertEqual(old.stop(), 0)
            longest_stop = max(longest_stop, time.monotonic() - began)
            self.assertNotIn("node.at_risk", old.err())
            shutil.rmtree(self.lab.path(old.name))
            for writer in writers.values():
                writer.await_progress()

        print(f"longest stop {longest_stop:.1f} s")
        for name, writer in writers.items():
            writer.stop()
            self.assertEqual(writer.failures, [], name)
            readers[name].need(lambda: set(writer.acknowledged) <= set(readers[name].lines()), "every message")
            print(f"{name}: {len(writer.acknowledged)} receipts, longest pause {writer.longest_pause:.2f} s")
        self.assertEqual(readers["ledger"].lines(), writers["ledger"].acknowledged)
        for name in ("ledger", "orders"):
            self.assertEqual(hosts[-1].history(name), writers[name].acknowledged)
        hosts[-1].run("topic", "create", "later", *ORDERED).ok()


class Rebalancing(FleetTest):
    def stored_bytes(self, node):
        total = 0
        for path in glob.glob(self.lab.path(f"{node.name}/store/events.*")):
            with contextlib.suppress(FileNotFoundError):  # the node deletes the segments of its log
                total += 0 if path.endswith(".reserve") else os.path.getsize(path)
        return total

    def test_added_nodes_receive_their_share_and_the_old_disks_shrink(self):
        topics = [f"t{number}" for number in range(300 if FULL else 20)]
        payload = "x" * (100_000 if FULL else 600_000)
        old = self.lab.cluster("--set", "node.site=east", *(() if FULL else ("--set", "replicas.grow_after=1s")))
        for number, topic in enumerate(topics):
            old[0].run("topic", "create", topic, *(ORDERED if number % 2 else ("--durability", "disk"))).ok()
            self.send(old[0], topic, [payload])
        for node in old:
            node.restart()  # It empties the write-ahead log, which would otherwise count as well.
        before, began = [self.stored_bytes(node) for node in old], time.monotonic()
        sites = {"a": "east", "b": "east", "c": "east", "d": "west", "e": "west", "f": "north"}
        new = [self.lab.node(name, "--set", f"node.site={sites[name]}", join=old[0], disk=True) for name in "def"]
        await_admission(old + new)

        def loads():
            return [item["replicas"] for item in register(old[0]).values()]

        def places():
            return [{sites[name] for name in item["replica_names"]}
                    for item in old[0].run("topic", "ls", "--json").ok().objects() if item["topic"] in topics]
        even = len(topics) / 2
        until(lambda: all(abs(load - even) <= even / 5 for load in loads()) and min(map(len, places())) > 1,
              "the replicas are spread", within=5 * PATIENCE)
        took = time.monotonic() - began
        for node, size in zip(old, before):
            until(lambda: self.stored_bytes(node) < 0.8 * size, f"the disk of {node.name} shrinks")
        print(f"replicas after {took:.0f} s: {loads()}; bytes of the old nodes: {before}, "
              f"then {[self.stored_bytes(node) for node in old]}")
        old[0].kill()
        for topic in topics[::len(topics) // 10]:
            self.assertEqual(new[0].history(topic), [payload])


if __name__ == "__main__":
    main()
