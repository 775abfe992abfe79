#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""64 nodes, each in a network namespace of its own, through kills, stops, cuts, loss and narrow links, while several of them publish.

  run.py [--minutes 10] [--seed S] [--peers 64] [--quiet 60] [--rate 5] [--keep]      needs iproute2 and nftables
  run.py --short                                                                      16 nodes, about a minute

Everybody subscribes to two reliable FIFO topics and writes down what it is told. Judged at the end, after all is healed: nobody
was told anything twice or out of order, every hole is told by an exact gap, and everybody that was never killed was told of
everything; who was killed and came back, of everything since its subscription was ready. No outage may cost an event: in a run
of five minutes and more one lasts longer than the age of the caches (60 s), so that what the topics retain is needed.

Printed, not judged: bytes on the wire for each delivery, and bytes per second of an idle peer before and after. A failed run
prints the command that repeats its script. Exit 0: passed. 1: failed. 77: this machine cannot run it, and why.
"""
import argparse
import os
import subprocess
import sys
import time

import faults
import judge
import storm
from perform import perform

TOPICS = ("storm/a", "storm/b")
SETTLE_WITHIN = 90


class Peer:
    """A node, its subscriber with a log, and perhaps a publisher. poll() advances it, so a restart never blocks the run."""

    def __init__(self, run, host, publishes):
        self.run, self.host, self.name, self.publishes, self.mortal = run, host, f"n{host}", publishes, host in run.mortal
        self.node = self.log = self.sub = self.pub = None
        self.lives, self.logs, self.pubs, self.frozen = 0, [], [], False

    def start(self, seeds):
        self.lives += 1
        self.node = storm.start_node(self.run.lab, self.run.network, self.host, seeds)

    def poll(self):
        """Takes the next step towards a subscriber that is ready."""
        if self.log and self.log.ready_us is not None:
            return
        for process in filter(None, (self.node, self.sub)):
            if not process.running():
                raise AssertionError(f"{process.name} ended with {process.wait()}\n{process.err()}")
        if self.sub is None and self.node.lines():
            self.sub = self.node.spawn("sub", *TOPICS, "--json", "--ready")
            self.log = judge.Log(f"{self.name}, life {self.lives}", self.sub.out_path, self.run.truth, correct=not self.mortal)
            self.logs.append(self.log)
        if self.sub and "ready" in self.sub.err():
            self.log.ready_us = int(time.time() * 1e6) if self.lives > 1 else 0
            if self.lives > 1 and self.publishes:
                self.publish()

    def publish(self):
        self.pub = self.node.spawn("pub", self.publishes, "--lines", "--json", "-W", "300s", stdin=subprocess.PIPE)
        self.pubs.append(self.pub)

    def feed(self, line):
        if self.pub and not self.frozen:
            self.pub.offer(line)

    def kill(self):
        self.node.kill()
        for client in filter(None, (self.sub, self.pub)):
            client.close_input()
            client.wait()
        if self.log:
            self.log.update()  # what it was told in this life is judged too, but no longer awaited
        self.node = self.log = self.sub = self.pub = None


class Run(storm.Storm):
    def __init__(self, options):
        super().__init__(options, options.peers)
        count = options.peers
        chosen = self.rng.sample(range(count), count // 2)
        self.mortal = set(chosen[: count // 4])
        self.publishers = chosen[: max(1, count // 32)] + chosen[count // 4:][: max(2, count // 16)]
        topics = {host: TOPICS[place % len(TOPICS)] for place, host in enumerate(self.publishers)}
        self.truth, self.peers = judge.Truth(), [Peer(self, host, topics.get(host)) for host in range(count)]
        self.line_number, self.next_line, self.next_word = 0, 0.0, 0.0

    def wait(self, seconds, until=lambda: False):
        """Lets time pass: feeds the publishers, brings peers on, reads what was told. True if `until` came about."""
        deadline = time.monotonic() + seconds
        while not until():
            now = time.monotonic()
            if now >= deadline:
                return False
            for peer in self.peers:
                if not peer.frozen and peer.node is not None:
                    peer.poll()
            if now >= self.next_line:
                self.next_line = max(now, self.next_line + 1 / self.options.rate)
                self.line_number += 1
                for peer in self.peers:
                    peer.feed(b"%0100d\n" % self.line_number)
            if now >= self.next_word:
                self.next_word = now + 10
                self.say(f"{self.gather()} delivered, {self.line_number} lines for each publisher, "
                         f"{sum(log.gapped for log in self.logs())} in gaps, {sum(len(log.faults) for log in self.logs())} faults")
            time.sleep(max(0.0, min(0.05, self.next_line - time.monotonic())))
        return True

    def logs(self):
        return [log for peer in self.peers for log in peer.logs]

    def gather(self):
        """Reads the new lines of all logs, and returns the number of deliveries so far."""
        for log in self.logs():
            log.update()
        return sum(log.delivered for log in self.logs())

    def everybody_ready(self):
        return all(peer.log and peer.log.ready_us is not None for peer in self.peers)

    def run(self):
        for peer in self.peers:
            peer.start([] if peer.host == 0 else [0])
        self.need(self.wait(SETTLE_WITHIN, self.everybody_ready), "not everybody is ready")
        self.say(f"{self.options.peers} peers are ready, each in its own network namespace; {len(self.publishers)} publish, "
                 f"{len(self.mortal)} may be killed")
        self.wait(10)
        before = self.idle()

        sent, delivered = self.network.sent_bytes(), self.gather()
        for host in self.publishers:
            self.peers[host].publish()
        self.wait(5)
        self.play(faults.draw(self.rng, self.options.minutes * 60, self.options.peers, self.mortal, self.publishers))
        self.settle()
        delivered = self.gather() - delivered
        sent = self.network.sent_bytes() - sent
        self.judge()
        self.wait(10)
        after = self.idle()
        self.say(f"{delivered} deliveries, {sent / max(1, delivered):.0f} B on the wire for each (100 B of payload; faults, repair and upkeep included)")
        self.say(f"an idle peer sent {before:.0f} B/s before and {after:.0f} B/s after, with {len(TOPICS)} idle topics, TCP and IP included")

    def idle(self):
        begun, sent = time.monotonic(), self.network.sent_bytes()
        self.wait(self.options.quiet)
        return (self.network.sent_bytes() - sent) / (time.monotonic() - begun) / self.options.peers

    def revive(self, peer, killed):
        peer.start(self.rng.sample([other.host for other in self.peers if other not in killed], 3))

    def settle(self):
        """No more lines; every publisher gets its receipts, and everybody what is still on its way."""
        self.need(self.wait(SETTLE_WITHIN, self.everybody_ready), "not everybody came back")
        pubs = [peer.pub for peer in self.peers if peer.pub]
        for pub in pubs:
            pub.close_input()
        self.need(self.wait(SETTLE_WITHIN, lambda: not any(pub.running() for pub in pubs)), "a publisher lacks receipts")
        for pub in (pub for peer in self.peers if not peer.mortal for pub in peer.pubs):
            for receipt in pub.objects("receipt"):
                self.truth.published(receipt["topic"], receipt["id"])

        def complete():
            self.gather()
            return not any(peer.log.absent() for peer in self.peers)
        self.wait(SETTLE_WITHIN, complete)

    def judge(self):
        self.gather()
        for peer in self.peers:
            for log in peer.logs:
                for fault in log.faults:
                    self.faults.append(f"{log.name}: {fault}")
                if log.gapped:
                    self.faults.append(f"{log.name}: {log.gapped} in gaps ({log.reasons}), though no outage was longer than the topics retain")
            for absent in peer.log.absent() if peer.log else ["it never came back"]:
                self.faults.append(f"{peer.log.name if peer.log else peer.name}: lost without a gap: {absent}")
            for pub in peer.pubs if not peer.mortal else []:
                self.need(pub.process.poll() == 0, f"pub at {peer.name} ended with {pub.process.poll()}: {pub.err()[-300:]}")
        published = sum(self.truth.last.values())
        self.need(published > 0, "nothing was published")
        self.say(f"{published} events in {len(self.truth.last)} streams; told as gaps: {sum(log.gapped for log in self.logs())}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, help="of faults (10)")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    parser.add_argument("--peers", type=int, help="how many (64)")
    parser.add_argument("--quiet", type=float, help="seconds of silence that are measured before and after (60)")
    parser.add_argument("--rate", type=float, default=5, help="events per second of each publisher (5)")
    parser.add_argument("--short", action="store_true", help="16 peers, half a minute of faults")
    parser.add_argument("--keep", action="store_true", help="leave the logs of a failed run")
    options = parser.parse_args()
    defaults = (0.4, 16, 5) if options.short else (10, 64, 60)
    for name, value in zip(("minutes", "peers", "quiet"), defaults):
        if getattr(options, name) is None:
            setattr(options, name, value)
    if options.peers < 8:
        parser.error("--peers: eight or more")
    print(f"netns64: seed {options.seed}", flush=True)
    return perform(lambda: Run(options), "nothing lost, nothing twice, nothing out of order",
                   f"--minutes {options.minutes:g} --seed {options.seed} --peers {options.peers} --quiet {options.quiet:g} --rate {options.rate:g} --keep")


if __name__ == "__main__":
    sys.exit(main())
