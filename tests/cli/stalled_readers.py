#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Readers that take nothing stay within node.memory_max, do not stop others, and lose nothing.

READERS sets their number, and MEMORY_MIB the limit.
"""
import os
import resource
import time

from harness import SANITIZED, Control, LabTest, Node, main

READERS, MEMORY_MIB = int(os.environ.get("READERS", 40)), int(os.environ.get("MEMORY_MIB", 64))
EVENTS, PADDING = 1500, "x" * 4000


class StalledReaders(LabTest):
    def read_all(self, reader: Control, first: int = 0) -> None:
        while first < EVENTS:
            item = reader.read()["item"]
            self.assertIn(item["t"], ("event", "status"), item)
            if item["t"] == "event":
                self.assertEqual(item["payload"], f"{first}{PADDING}")
                first += 1

    def subscribe(self, node: Node, start: str) -> Control:
        reader = Control(self.lab, node.name)
        reader.request(do="sub", pattern="t", **{"from": start})
        return reader

    def check(self, order: str, is_replica: bool) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        limit = ("--set", f"node.memory_max={MEMORY_MIB}MiB")
        store = self.lab.node("store", *limit, disk=True)
        store.run("topic", "create", "t", "--durability", "disk", "--order", order).ok()
        node = store if is_replica else self.lab.node("app", *limit, "--set", "node.storage=false", join=store)
        live = [self.subscribe(node, "now") for _ in range(4)]
        for reader in live:
            reader.next_item(t="status")
        before = node.memory()
        store.run("pub", "t", "--lines", stdin="".join(f"{n}{PADDING}\n" for n in range(EVENTS)).encode()).ok()
        stalled = [self.subscribe(node, "beginning") for _ in range(READERS)]
        for reader in stalled:
            reader.next_item(t="event")
        self.read_all(self.subscribe(node, "beginning"))
        peak = 0
        while node.memory("VmHWM") > peak + (1 << 20):
            peak = node.memory("VmHWM")
            time.sleep(max(1, READERS / 200))
        print(f"{READERS} stalled readers: from {before >> 20} to {peak >> 20} MiB")
        if not SANITIZED:
            self.assertLess(peak - before, MEMORY_MIB << 20)
        self.read_all(live[-1])
        for reader in (stalled[-1], stalled[0]):
            self.read_all(reader, 1)

    def test_a_fifo_topic_at_its_replica(self) -> None:
        self.check("fifo", True)

    def test_an_ordered_topic_at_another_node(self) -> None:
        self.check("total", False)


if __name__ == "__main__":
    main()
