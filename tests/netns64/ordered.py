#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Ordered topics through kills, stops, cuts, loss and clocks that jump, while four publish and eight subscribe.

  ordered.py [--minutes 60] [--seed S] [--rate 2] [--keep]      needs iproute2, nftables and faketime
  ordered.py --short                                            half a minute of faults

Ten nodes, each in a network namespace of its own; five of them may be chosen to keep topics. Four topics of order total have three
or five replicas, on disk or in memory. Judged: each event has one number and each number one event, whoever tells it; nobody is told
anything twice, out of order, or is not told of a number; gaps come after outages of more than a minute only; who publishes after a
receipt gets a higher number; what has a receipt is read from disk at the end; `boato check-order` finds nothing. Exit 0: passed. 1:
failed. 77: this machine cannot.
"""
import argparse
import os
import subprocess
import sys
import time

import faults
import growing
import order_judge
import storm
from harness import PATIENCE, create_topic, until
from perform import perform

TOPICS = {f"order/{durability}{replicas}": (durability, replicas) for durability in ("disk", "memory") for replicas in (3, 5)}
HOSTS, KEEPERS = 10, 5
MORTAL = {0, 1, 2, 3, 4, 5}  # may be killed; one at a time, since memory is lost with it
PUBLISH, SUBSCRIBE, FILTER = (1, 3, 5, 6), (0, 1, 2, 5, 6, 7, 8, 9), (8, 9)
KINDS = faults.KINDS + ("bridge",)


def is_odd(line):
    return '"odd":1' in line


class Host:
    """A node with its clients. They end with it, and begin again when it is back."""

    def __init__(self, run, host):
        self.run, self.host, self.name, self.lives, self.clock = run, host, f"n{host}", 0, 0
        self.node = self.sub = self.log = None
        self.pubs, self.logs, self.frozen = {}, [], False

    def start(self):
        self.lives += 1
        self.clock += self.run.rng.choice((0, 0, -3600, 1800, 86400)) if self.lives > 1 else 0
        seeds = [seed for seed in range(KEEPERS) if seed != self.host]
        self.node = storm.start_node(self.run.lab, self.run.network, self.host, seeds, self.clock)

    def client(self, what, *args, **more):
        self.run.started += 1
        return self.run.lab.start(f"{self.name}-{what}-{self.run.started}", *args, env={"BOATO_NODE_NAME": self.name}, **more)

    def poll(self):
        """Whatever should run here does."""
        if self.node is None or self.frozen:
            return
        if not self.node.running():
            raise AssertionError(f"the node {self.name} ended with {self.node.process.returncode}\n{self.node.err()}")
        if not self.node.lines() or not self.run.created:
            return
        if self.host in SUBSCRIBE and (self.sub is None or not self.sub.running()):
            where = ("-w", "$payload.odd = 1") if self.host in FILTER else ()
            self.sub = self.client("sub", "sub", *TOPICS, "--json", *where)
            self.log = order_judge.Log(self.sub.name, self.sub.out_path, self.run.topics, is_odd if where else None)
            self.logs.append(self.log)
        for topic in TOPICS if self.host in PUBLISH and self.run.publishes else ():
            pub = self.pubs.get(topic)
            if pub is None or not pub.process.running():
                if pub:
                    pub.process.close_input()
                    self.run.ended.append(pub)
                self.pubs[topic] = Pub(self, topic)

    def kill(self):
        self.node.kill()
        for client in [self.sub] + [pub.process for pub in self.pubs.values()]:
            if client:
                client.wait()
        if self.log:
            self.log.update()  # the last of what it was told is judged too
        self.node = self.sub = None


class Pub:
    """One `boato pub`, fed line by line; its receipts are read as they come."""

    def __init__(self, host, topic):
        self.topic = host.run.topics[topic]
        self.process = host.client("pub", "pub", topic, "--lines", "--json", "-W", "300s", "--type", "application/json", stdin=subprocess.PIPE)
        self.receipts = growing.Growing(self.process.out_path)

    def feed(self, number):
        line = f'{{"n":"{self.process.name}-{number}","odd":{number % 2}}}'
        written = time.monotonic()
        if self.process.offer(line.encode() + b"\n"):
            self.topic.written[line] = written

    def read(self):
        for item in self.receipts.items():
            if item["t"] == "receipt":
                self.topic.receipt(item["number"], item["id"], time.monotonic())


class Run(storm.Storm):
    def __init__(self, options):
        super().__init__(options, HOSTS)
        self.topics = {name: order_judge.Topic(name) for name in TOPICS}
        self.created = self.publishes = False
        self.started, self.number, self.next_line, self.next_word, self.ended = 0, 0, 0.0, 0.0, []
        self.peers = [Host(self, host) for host in range(HOSTS)]

    def pubs(self):
        return [pub for host in self.peers for pub in host.pubs.values()] + self.ended

    def logs(self):
        return [log for host in self.peers for log in host.logs]

    def read(self):
        for pub in self.pubs():
            pub.read()
        self.ended.clear()
        for host in self.peers:
            if host.log:
                host.log.update()

    def wait(self, seconds, until=lambda: False):
        deadline = time.monotonic() + seconds
        while not until():
            now = time.monotonic()
            if now >= deadline:
                return False
            for host in self.peers:
                host.poll()
            if self.publishes and now >= self.next_line:
                self.next_line = max(now, self.next_line + 1 / self.options.rate)
                self.number += 1
                for pub in self.pubs():
                    pub.feed(self.number)
            self.read()
            if now >= self.next_word:
                self.next_word = now + 30
                receipts = sum(len(topic.receipts) for topic in self.topics.values())
                self.say(f"{receipts} receipts, {sum(log.delivered for log in self.logs())} delivered, "
                         f"{sum(len(topic.faults) for topic in self.topics.values())} faults")
            time.sleep(0.05)
        return True

    def run(self):
        for host in self.peers:
            host.start()
        nodes = [host.node for host in self.peers]
        until(lambda: all(node.lines() for node in nodes), "all nodes")
        until(lambda: len(nodes[0].peers()) >= KEEPERS, "links between the nodes")
        for name, (durability, replicas) in TOPICS.items():
            create_topic(nodes, name, "--order", "total", "--durability", durability, "--replicas", str(replicas), "--retain", "2h")
        self.created = True

        def subscribed(sub):
            return sub and {status["topic"] for status in sub.objects("status") if status["state"] == "ready"} >= set(TOPICS)
        self.need(self.wait(PATIENCE, lambda: all(subscribed(self.peers[host].sub) for host in SUBSCRIBE)), "a subscriber is not ready")
        self.publishes = True
        self.wait(5)
        self.play(faults.draw(self.rng, self.options.minutes * 60, HOSTS, MORTAL, PUBLISH, KINDS))
        self.settle()
        self.judge()

    @staticmethod
    def revive(peer, _killed):
        peer.start()

    def settle(self):
        self.publishes = False
        pubs = self.pubs()
        for pub in pubs:
            pub.process.close_input()
        self.need(self.wait(120, lambda: not any(pub.process.running() for pub in pubs)), "a publisher lacks receipts")
        self.read()
        self.upto = {name: max(topic.events, default=0) for name, topic in self.topics.items()}
        self.wait(90, lambda: not any(self.absent()))

    def absent(self):
        """Of each subscriber that runs, and each topic: what it still lacks."""
        for host in self.peers:
            for name, topic in self.topics.items():
                if host.log and (missing := host.log.absent(topic, self.upto[name])):
                    yield f"{host.log.name} lacks {len(missing)} of {name}, the first is {missing[0]}"

    def judge(self):
        self.faults += self.absent()
        for log in self.logs():
            log.judge_holes()
        for host in self.peers:
            gaps = [log.gaps for log in host.logs if log.gaps]
            self.need(not gaps or host.host in self.may_gap, f"{host.name} is told gaps, and no outage was long: {gaps}")
        for name, topic in self.topics.items():
            topic.judge_time()
            self.need(topic.receipts, f"{name}: no receipt at all")
            gapped, before = (sum(count(log) for log in self.logs()) for count in
                              (lambda log: log.gapped(name), lambda log: log.before.get(name, 0)))
            if TOPICS[name][0] == "disk":
                self.read_again(name, topic)
            self.say(f"{name}: {self.upto[name]} events, {len(topic.receipts)} receipts, {gapped} told as gaps, {before} from before somebody subscribed")
            self.faults += topic.faults
        logs = [log.told.path for host in self.peers for log in host.logs if host.host not in MORTAL | set(FILTER)]
        order = self.lab.run("check-order", *logs, within=600)
        self.need(order.code == 0, f"check-order: {order.text[-500:]}{order.error[-500:]}")
        self.say(f"boato check-order: {order.text.strip()}")

    def read_again(self, name, topic):
        """Who comes when all is over reads everything, at the numbers that everybody was told."""
        reader = self.peers[9].client("reader", "sub", name, "--json", "--from", "beginning", "--exit-at-end")
        self.need(reader.wait(300) == 0, f"{name}: its past cannot be read: {reader.err()}")
        log = order_judge.Log(reader.name, reader.out_path, self.topics)
        log.update()
        last = log.last.get(name, 0)
        self.need(log.first.get(name) == 1 and last >= self.upto[name] and not log.gaps and not log.holes,
                  f"{name}: {log.first} to {last} are read, with gaps {log.gaps} and holes {log.holes[:3]}")
        lost = [number for number, _, _ in topic.receipts if number > last]
        self.need(not lost, f"{name}: {len(lost)} with a receipt are gone, the first is {lost[:1]}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=60, help="of faults (60)")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    parser.add_argument("--rate", type=float, default=2, help="events per second of each publisher in each topic (2)")
    parser.add_argument("--short", action="store_true", help="half a minute of faults")
    parser.add_argument("--keep", action="store_true", help="leave the logs of a failed run")
    options = parser.parse_args()
    if options.short:
        options.minutes = 0.5
    print(f"ordered: seed {options.seed}", flush=True)
    return perform(lambda: Run(options), "one order for all",
                   f"--minutes {options.minutes:g} --seed {options.seed} --rate {options.rate:g} --keep")


if __name__ == "__main__":
    sys.exit(main())
