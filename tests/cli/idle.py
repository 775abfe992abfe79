#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Work follows activity: idle queues are silent, and a restart does not read a whole backlog."""
import time

from harness import Control, await_links, main, payloads, until
from queue_lab import QueueTest, numbered


def counter(node, name):
    return node.status()["counters"][f"boato_core_total{{counter={name}}}"]


class Idle(QueueTest):
    def test_waiting_consumers_fall_silent_and_are_still_served(self):
        a, b, c = self.lab.cluster()
        consumer = self.lab.node("consumer", "--set", "node.storage=false", join=a)
        await_links([a, b, c, consumer])
        names = numbered(12, "q")
        for name in names:
            self.ok(a, "create", name, "--durable")
        watchers = [self.watch(consumer, name, "--ack") for name in names]

        def is_silent():
            before = counter(consumer, "frames_received")
            time.sleep(2)
            return counter(consumer, "frames_received") - before < len(names)
        until(is_silent, "less than one frame per queue")
        a.kill()
        for name, watcher in zip(names, watchers):
            self.ok(b, "put", name, "late", "-W", "60s")
            watcher.need(lambda w=watcher: payloads(w) == ["late"], "its message")

    def test_a_restarted_keeper_continues_from_a_checkpoint(self):
        node = self.lab.node("a", disk=True)
        self.ok(node, "create", "q", "--durable", "--lease", "10m")
        texts = [text.ljust(20_000, ".") for text in numbered(1900)]
        self.put(node, "q", texts[:1800])
        self.put(node, "q", texts[1800:])
        node.restart()
        self.assertEqual(self.info(node, "q")["depth"], len(texts))
        self.assertLess(counter(node, "events_delivered"), len(texts) // 2)
        self.assertEqual(self.drain(node, "q", len(texts)), texts)

    def test_more_queues_than_start_at_once_come_back(self):
        node, names = self.lab.node("a", disk=True), numbered(300, "q")
        client = Control(self.lab, "a")
        for name in names:
            client.ask(do="queue", action="create", queue=name, options={"durability": "disk"})
            self.assertEqual(client.ask(do="pub", queue=name, payload=name)["t"], "receipt")
        node.restart()
        self.assertEqual(self.get(node, names[-1], "--ack")["payload"], names[-1])
        until(lambda: sum(queue.get("depth", 0) for queue in node.status()["queues"]) == len(names) - 1, "all keepers")


if __name__ == "__main__":
    main()
