#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""64 nodes, each in a network namespace of its own, through kills, stops, cuts, loss and narrow links, while several of them publish.

  run.py [--minutes 10] [--seed S] [--peers 64] [--quiet 60] [--rate 5] [--keep]      as root, with iproute2 and nftables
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
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
os.environ.setdefault("BOATO_BIN", os.path.join(HERE, "..", "..", "build", "release", "bin"))
sys.path.insert(0, os.path.join(HERE, "..", "cli"))
import faults  # noqa: E402
import network  # noqa: E402
import storm  # noqa: E402
from perform import perform  # noqa: E402
import swarm  # noqa: E402

TOPICS = ("storm/a", "storm/b")
SETTLE_WITHIN = 90


class Run(storm.Storm):
    def __init__(self, options):
        super().__init__(options)
        count = options.peers
        chosen = self.rng.sample(range(count), count // 2)
        self.mortal = set(chosen[: count // 4])
        self.publishers = chosen[: max(1, count // 32)] + chosen[count // 4:][: max(2, count // 16)]
        self.network = network.Network(count)
        self.swarm = swarm.Swarm(self.network)
        self.lab, self.peers = self.swarm.lab, self.swarm.peers
        self.line_number, self.next_line, self.next_word = 0, 0.0, 0.0

    def wait(self, seconds, until=lambda: False):
        """Lets time pass: feeds the publishers, brings peers on, reads what was told. True if `until` came about."""
        deadline = time.monotonic() + seconds
        while not until():
            now = time.monotonic()
            if now >= deadline:
                return False
            for peer in self.swarm.peers:
                if not peer.frozen and peer.node is not None:
                    peer.poll()
            if now >= self.next_line:
                self.next_line = max(now, self.next_line + 1 / self.options.rate)
                self.line_number += 1
                for peer in self.swarm.peers:
                    peer.feed(b"%0100d\n" % self.line_number)
            if now >= self.next_word:
                self.next_word = now + 10
                self.say(f"{self.swarm.gather()} delivered, {self.line_number} lines for each publisher, "
                         f"{sum(log.gapped for log in self.logs())} in gaps, {sum(len(log.faults) for log in self.logs())} faults")
            time.sleep(max(0.0, min(0.05, self.next_line - time.monotonic())))
        return True

    def logs(self):
        return [log for peer in self.swarm.peers for log in peer.logs]

    def everybody_ready(self):
        return all(peer.log and peer.log.ready_us is not None for peer in self.swarm.peers)

    def run(self):
        for host in range(self.options.peers):
            place = self.publishers.index(host) if host in self.publishers else None
            peer = self.swarm.add(TOPICS, None if place is None else TOPICS[place % len(TOPICS)], host in self.mortal)
            peer.node = None
        for peer in self.swarm.peers:
            peer.start([] if peer.host == 0 else [0])
        self.need(self.wait(SETTLE_WITHIN, self.everybody_ready), "not everybody is ready")
        self.say(f"{self.options.peers} peers are ready, each in its own network namespace; {len(self.publishers)} publish, "
                 f"{len(self.mortal)} may be killed")
        self.wait(10)
        before = self.idle()

        sent, delivered = sum(self.network.sent().values()), self.swarm.gather()
        for host in self.publishers:
            self.swarm.peers[host].publish()
        self.wait(5)
        self.play(faults.draw(self.rng, self.options.minutes * 60, self.options.peers, self.mortal, self.publishers))
        self.settle()
        delivered = self.swarm.gather() - delivered
        sent = sum(self.network.sent().values()) - sent
        self.judge()
        self.wait(10)
        after = self.idle()
        self.say(f"{delivered} deliveries, {sent / max(1, delivered):.0f} B on the wire for each (100 B of payload; faults, repair and upkeep included)")
        self.say(f"an idle peer sent {before:.0f} B/s before and {after:.0f} B/s after, with {len(TOPICS)} idle topics, TCP and IP included")

    def idle(self):
        begun, sent = time.monotonic(), sum(self.network.sent().values())
        self.wait(self.options.quiet)
        return (sum(self.network.sent().values()) - sent) / (time.monotonic() - begun) / self.options.peers

    def revive(self, peer, killed):
        peer.start(self.rng.sample([other.host for other in self.peers if other not in killed], 3))

    def settle(self):
        """No more lines; every publisher gets its receipts, and everybody what is still on its way."""
        self.need(self.wait(SETTLE_WITHIN, self.everybody_ready), "not everybody came back")
        for peer in self.swarm.peers:
            peer.end_input()
        pubs = [peer.pub for peer in self.swarm.peers if peer.pub]
        self.need(self.wait(SETTLE_WITHIN, lambda: not any(pub.running() for pub in pubs)), "a publisher lacks receipts")
        self.swarm.note_receipts()

        def complete():
            self.swarm.gather()
            return not any(peer.log.absent() for peer in self.swarm.peers)
        self.wait(SETTLE_WITHIN, complete)

    def judge(self):
        self.swarm.gather()
        for peer in self.swarm.peers:
            for log in peer.logs:
                for fault in log.faults:
                    self.faults.append(f"{log.name}: {fault}")
                if log.gapped:
                    self.faults.append(f"{log.name}: {log.gapped} in gaps ({log.reasons}), though no outage was longer than the topics retain")
            for absent in peer.log.absent() if peer.log else ["it never came back"]:
                self.faults.append(f"{peer.log.name if peer.log else peer.name}: lost without a gap: {absent}")
            for pub in peer.pubs if not peer.mortal else []:
                self.need(pub.process.poll() == 0, f"pub at {peer.name} ended with {pub.process.poll()}: {pub.err()[-300:]}")
        published = sum(self.swarm.truth.last.values())
        self.need(published > 0, "nothing was published")
        self.say(f"{published} events in {len(self.swarm.truth.last)} streams; told as gaps: {sum(log.gapped for log in self.logs())}")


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
    return perform("netns64", lambda: Run(options), "nothing lost, nothing twice, nothing out of order",
                   f"--minutes {options.minutes:g} --seed {options.seed} --peers {options.peers} --quiet {options.quiet:g} --rate {options.rate:g} --keep")


if __name__ == "__main__":
    sys.exit(main())
