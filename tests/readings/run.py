#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Content routing on real data: nodes publish what /proc says of this machine, and SQLite says who was owed what.

  run.py [--events 20000] [--nodes 20] [--subscribers 50] [--kill 4] [--seed S] [--part readings|cities]

Each node publishes readings with attributes and payloads of JSON, while subscribers with predicates listen; half of them change
their predicate meanwhile, and some nodes are killed (SIGKILL) and started again. Then the cities of the system's time-zone table are
published, and subscribers with areas listen. Passed (exit 0) if nobody misses an event that he was owed, gets one that his predicate
does not take, gets one twice, or gets those of one publisher out of order. The seed draws predicates, changes and kills.
"""
import argparse
import os
import random
import sys
import time

import cities
import machine
from harness import Lab, clean_up_on_signals
from judge import Judge, Verdict
from wire import Loop, Publisher, Subscriber

QUIET = 60  # seconds without any event after which what is missing will not come


class Swarm:
    """Nodes, a publisher at each, and subscribers, all on one topic."""

    def __init__(self, options, topic, judge):
        self.options, self.topic, self.judge = options, topic, judge
        self.rng, self.lab, self.loop = random.Random(options.seed), Lab(), Loop()
        self.nodes, self.publishers, self.seats, self.subscribers = {}, {}, {}, []
        self.deliveries_before, self.begun = 0, time.monotonic()

    def start_node(self, name):
        others = [node.address for node in self.nodes.values() if node.running()]
        seeds = self.rng.sample(others, min(3, len(others)))
        return self.lab.node(name, "--set", "log.level=warn", join=seeds, disk=True, wait=False)

    def settle(self, name, node):
        node.ready()
        self.nodes[name] = node
        self.publishers[name] = Publisher(self.loop, node, int(name[1:]))

    def start(self):
        for number in range(self.options.nodes):
            self.settle(f"n{number}", self.start_node(f"n{number}"))

    def subscribe(self, seat, name, where):
        subscriber = Subscriber(self.loop, self.nodes[name], self.topic, where)
        self.seats[seat] = name, subscriber
        self.subscribers.append(subscriber)
        return subscriber

    def turn_until(self, condition, what):
        deadline = time.monotonic() + QUIET
        while not condition():
            if self.loop.turn(0.05):
                deadline = time.monotonic() + QUIET
            elif time.monotonic() > deadline:
                raise AssertionError(f"nothing happens any more, and still not: {what}")

    def publish(self, publisher, request, values):
        self.judge.add(self.loop.rows, publisher, values)
        publisher.publish(self.loop.rows, request)
        self.loop.rows += 1

    def living(self):
        return [s for s in self.subscribers if s.until is None]

    def finish(self):
        """Waits for all that is owed to who is still there, and judges everybody. Whether all is as it should be."""
        alive = [publisher for publisher in self.judge.publishers() if not publisher.gone]
        self.turn_until(lambda: not any(p.outstanding for p in alive), "every event has its receipt")
        self.say("published", time.monotonic() - self.begun)
        open_ = []
        for subscriber in self.living():
            owed = {row for row in self.judge.wanted(subscriber.where)
                    if row >= subscriber.since and not self.judge.streams[row].gone}
            open_.append([subscriber, owed, 0])

        def complete():
            for entry in open_:
                subscriber, owed, seen = entry
                owed.difference_update(subscriber.got[seen:])
                entry[2] = len(subscriber.got)
            return not any(owed for _, owed, _ in open_)
        try:
            self.turn_until(complete, "every subscriber has what it was owed")
        except AssertionError as error:
            print(error)
        self.say("delivered", time.monotonic() - self.begun)
        while self.loop.turn(1):  # what comes now is too much
            pass
        return self.tell()

    def tell(self):
        sums = dict.fromkeys(("owed", "missing", "wrong", "twice", "disorder", "told"), 0)
        passed = not any(p.refused for p in self.judge.publishers())
        for publisher in self.judge.publishers():
            if publisher.refused:
                print(f"  refused at n{publisher.probe}: {publisher.refused[0]}")
        for subscriber in self.subscribers:
            verdict = Verdict(subscriber, self.judge)
            for name in sums:
                found = getattr(verdict, name)
                sums[name] += found if name == "owed" else len(found)
            if not verdict.passed or subscriber.errors:
                passed = False
                print(f"  {verdict} of {subscriber.where}, subscribed at {subscriber.node.name} from {subscriber.since} to "
                      f"{subscriber.until or 'the end'} {subscriber.errors}")
        print(f"{self.loop.rows} events, {len(self.subscribers)} subscriptions: " +
              ", ".join(f"{count} {name}" for name, count in sums.items()) + f"; {'passed' if passed else 'NOT PASSED'}", flush=True)
        return passed

    def say(self, what, seconds):
        deliveries = sum(len(s.got) for s in self.subscribers)
        print(f"  {seconds:6.1f} s  {self.loop.rows} events {what}, {self.loop.rows / seconds:.0f}/s; {deliveries} deliveries, "
              f"{deliveries / seconds:.0f}/s", flush=True)


class Readings(Swarm):
    def __init__(self, options):
        super().__init__(options, "machine/readings", Judge(machine.COLUMNS))
        self.sources = {f"n{i}": machine.source(i, options.nodes) for i in range(options.nodes)}
        self.coming, self.dead = {}, []  # nodes that start; where nobody runs

    def plan(self):
        """What happens at which event: half of the subscribers change their predicate, some nodes die and come back."""
        total, steps = self.options.events, []
        for seat in self.rng.sample(range(self.options.subscribers), self.options.subscribers // 2):
            steps.append((self.rng.uniform(0.1, 0.9) * total, self.change, seat))
        for name in self.rng.sample([f"n{i}" for i in range(1, self.options.nodes)], self.options.kill):
            at = self.rng.uniform(0.1, 0.8)
            steps += [(at * total, self.kill, name), ((at + 0.05) * total, self.revive, name)]
        return sorted(steps, key=lambda step: step[0], reverse=True)

    def change(self, seat):
        name, before = self.seats[seat]
        if before.until is None and before.since is not None and name in self.publishers:
            self.subscribe(seat, name, machine.predicate(self.rng, self.options.nodes)).follows = before

    def kill(self, name):
        self.nodes[name].kill()
        self.publishers.pop(name).close()
        for _, subscriber in list(self.seats.values()):
            for each in (subscriber, getattr(subscriber, "follows", None)):
                if each and each.node is self.nodes[name] and each.until is None:
                    each.end()

    def revive(self, name):
        self.coming[name] = self.start_node(name)

    def tend(self):
        """What has become ready meanwhile takes its place."""
        for name in [name for name, node in self.coming.items() if node.lines()]:
            self.settle(name, self.coming.pop(name))
            for seat, (at, subscriber) in list(self.seats.items()):
                if at == name:
                    self.subscribe(seat, name, subscriber.where)
        for _, subscriber in self.seats.values():
            before = getattr(subscriber, "follows", None)
            if before and subscriber.since is not None:
                if before.until is None:
                    before.end()
                subscriber.follows = None

    def run(self):
        self.start()
        names = list(self.nodes)
        for seat in range(self.options.subscribers):
            self.subscribe(seat, names[seat % len(names)], machine.predicate(self.rng, self.options.nodes))
        self.turn_until(lambda: all(s.since is not None for s in self.subscribers), "every subscriber is ready")
        print(f"{len(names)} nodes, {self.options.subscribers} subscribers", flush=True)
        steps, self.begun = self.plan(), time.monotonic()
        told = self.begun
        while self.loop.rows < self.options.events or steps or self.coming:
            while steps and steps[-1][0] <= self.loop.rows:
                _, step, which = steps.pop()
                step(which)
            self.tend()
            self.publish_some()
            self.loop.turn(0 if self.loop.rows < self.options.events else 0.05)
            if time.monotonic() - told > 10:
                told = time.monotonic()
                self.say("published", told - self.begun)
        self.turn_until(lambda: self.tend() or all(s.since is not None for s in self.living()), "who changed is ready")
        return self.finish()

    def publish_some(self):
        # Who lags is waited for: what has left the caches could not be repaired.
        if any(s.lagging for s in self.living()):
            return self.loop.turn(0.01)
        for name, publisher in self.publishers.items():
            for _ in range(min(50, self.options.window - publisher.outstanding, self.options.events - self.loop.rows)):
                attributes, payload = next(self.sources[name])
                attributes = {**attributes, "probe": publisher.probe}
                self.publish(publisher, machine.request(self.topic, self.loop.rows, attributes, payload), machine.row(attributes, payload))


class Cities(Swarm):
    def __init__(self, options):
        super().__init__(options, "cities", Judge(cities.COLUMNS, cities.FUNCTIONS, cities.as_sql))

    def run(self):
        self.start()
        names, places = list(self.nodes), list(cities.cities())
        for seat in range(self.options.subscribers):
            self.subscribe(seat, names[seat % len(names)], cities.predicate(self.rng, places))
        self.turn_until(lambda: all(s.since is not None for s in self.subscribers), "every subscriber is ready")
        self.begun = time.monotonic()
        publishers = list(self.publishers.values())
        for place in places:
            request = {"do": "pub", "topic": self.topic, "attrs": {**place, "row": self.loop.rows}}
            self.publish(self.rng.choice(publishers), request, [place[name] for name in cities.COLUMNS])
        return self.finish()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--events", type=int, default=20_000, help="readings to publish (20000); the real run has 1000000")
    parser.add_argument("--nodes", type=int, default=20)
    parser.add_argument("--subscribers", type=int, default=50)
    parser.add_argument("--kill", type=int, default=4, help="how many nodes are killed and started again (4)")
    parser.add_argument("--window", type=int, default=500, help="events without a receipt, at each node (500)")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    parser.add_argument("--part", choices=("readings", "cities"), help="only this one")
    options = parser.parse_args()
    clean_up_on_signals()
    passed = True
    for name, part in (("readings", Readings), ("cities", Cities)):
        if options.part not in (None, name):
            continue
        print(f"{name}, seed {options.seed}", flush=True)
        swarm = part(options)
        try:
            passed = swarm.run() and passed
        finally:
            swarm.lab.close()
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()
