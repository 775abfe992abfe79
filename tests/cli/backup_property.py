#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""For random contracts and contents, clients observe the same before a backup and after its restore.

BACKUP_SEEDS="3 4 5" chooses the seeds.
"""
import os
import random
from typing import Any

from backup import content, peek, stored
from harness import Control, Lab, LabTest, Node, kill_all, main, until

Json = dict[str, Any]


class World:
    def __init__(self, seed: int, nodes: list[Node]) -> None:
        self.random, self.node = random.Random(seed), nodes[0]
        self.publishers = [Control(node.lab, node.name) for node in nodes]
        self.topics: list[str] = []
        self.cursors: list[str] = []
        self.queues: list[str] = []
        for number in range(8):
            self.add_topic(f"t{number}")
        for number in range(3):
            self.add_queue(f"q{number}")

    def maybe(self, *words: str) -> tuple[str, ...]:
        return words if self.random.random() < 0.4 else ()

    def publish(self, **fields: Any) -> None:
        pick = self.random.choice
        attributes = {name: pick([True, -7, 2.5, "text", ""]) for name in self.random.sample("abc", pick(range(3)))}
        event = {"payload": pick(["", "x", "ü\n", "y" * 5000]), "key": pick(["", "k", "l", "m"]),
                 "type": pick(["", "text/plain"]), "attrs": {**attributes, "n": pick(range(4))}}
        answer = pick(self.publishers).ask(do="pub", **{**event, **fields})
        assert answer["t"] == "receipt", answer

    def add_topic(self, name: str) -> None:
        kind = self.random.choice(["plain", "plain", "prefix", "domain", "memory", "compacted", "checkpoint"])
        order = self.random.choice(["none", "fifo", "causal", "total", "total-causal"])
        uniform = self.maybe("--reliability", "uniform")
        hold = () if uniform or "total" in order else self.maybe("--hold", "cursors")
        stored_args = ("--durability", "disk", "--order", order, *uniform, *hold, *self.maybe("--retain", "1h"),
                       *self.maybe("--replicas", "1"))
        args = {"memory": ("--order", "total"), "compacted": ("--compact",),
                "checkpoint": ("--durability", "disk", "--order", "total", "--hold", "checkpoint")}
        topic = f"{name}/#" if kind == "prefix" else name
        names = {"prefix": [f"{name}/a", f"{name}/b/c"], "domain": [name, f"{name}-part"]}.get(kind, [name])
        self.node.run("topic", "create", topic, *args.get(kind, stored_args)).ok()
        if kind == "domain":
            self.node.run("topic", "create", names[1], "--domain", name).ok()
        count = self.random.randrange(15)
        for _ in range(count):
            key = {"key": self.random.choice("klm")} if kind == "compacted" else {}
            lifetime = {"ttl_us": 3_600_000_000} if kind == "plain" and self.maybe("ttl") else {}
            self.publish(topic=self.random.choice(names), receipt="all", **key, **lifetime)
        if kind == "checkpoint" and count > 0:
            first = self.random.randint(1, count)
            self.publish(topic=name, keep_from=first)
            count += 2 - first
        until(lambda: len(stored(self.node, topic)) == count, f"{topic} has its events")
        self.topics += sorted({topic, *names})
        if kind != "memory" and count > 0:
            taken = str(self.random.randint(1, count))
            self.node.run("sub", topic, "--durable", "d", "--from", "beginning", "-C", taken).ok()
            self.cursors.append(topic)
        if kind in ("plain", "prefix") and self.maybe("bound"):
            self.node.run("queue", "create", name, "--bind", topic, "--from", "beginning",
                          *self.maybe("--durable")).ok()
            until(lambda: len(peek(self.node, name)) == count, f"the queue {name} has its events")
            self.consume(name, count)

    def add_queue(self, name: str) -> None:
        order = self.random.choice([(), ("--keyed",), ("--priority", "n")])
        self.node.run("queue", "create", name, *order, *self.maybe("--durable"), *self.maybe("--lease", "1h")).ok()
        count = self.random.randrange(10)
        for _ in range(count):
            self.publish(queue=name)
        self.consume(name, count)
        if self.maybe("delayed"):
            self.publish(queue=name, delay_us=3_600_000_000)

    def consume(self, queue: str, count: int) -> None:
        self.queues.append(queue)
        if taken := self.random.randint(0, count):
            self.node.run("queue", "watch", queue, "--ack", "-C", str(taken)).ok()

    def observe(self, node: Node) -> Json:
        seen: Json = {"names": sorted(node.topics())}
        for topic in self.topics:
            seen[f"contract of {topic}"] = node.info(topic)["contract"]
            seen[f"history of {topic}"] = ordered(stored(node, topic))
            seen[f"last values of {topic}"] = sorted(content(stored(node, topic, "--from", "last")), key=str)
        for topic in self.cursors:
            seen[f"cursor of {topic}"] = ordered(stored(node, topic, "--durable", "d"))
        for queue in self.queues:
            info = node.run("queue", "info", queue, "--json").ok().objects()[0]
            seen[f"queue {queue}"] = [info["options"], info["waiting"], info["delayed"], content(peek(node, queue))]
        return seen


def ordered(events: list[Json]) -> list[Json]:
    """Without sequence numbers, only the order within each publisher counts."""
    return sorted(content(events), key=lambda event: "" if event["number"] else event["id"].split(":")[0])


class Property(LabTest):
    maxDiff = None

    def test_clients_observe_the_same_after_a_restore(self) -> None:
        for seed in map(int, os.environ.get("BACKUP_SEEDS", "2 7").split()):
            with self.subTest(seed=seed), Lab() as lab:
                old = lab.cluster()
                world = World(seed, old)
                old[seed % 3].run("backup", "saved").ok()
                before = world.observe(old[0])
                kill_all(old)
                new = lab.cluster(names="xyz")
                new[0].run("restore", "saved", *(("--join", new[1].address) if seed % 2 else ())).ok()
                until(lambda: "boato/restore" not in new[2].topics(), "the last node knows that the restore has ended")
                for what, seen in world.observe(new[2]).items():
                    self.assertEqual(seen, before[what], what)


if __name__ == "__main__":
    main()
