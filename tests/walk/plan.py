# SPDX-License-Identifier: Apache-2.0
"""Draws the actions of a walk. The plan depends only on the seed and the duration."""
import random
from collections import namedtuple

from record import Contract

Action = namedtuple("Action", "at verb args")
Machine = namedtuple("Machine", "name folder declares join")
# A fault lasts for `seconds`. The leaf publishes, and `stop` ends it: after the receipts, or at `stop_after`.
# It stays down for `down` seconds, starts with `clock`, and publishes again.
Episode = namedtuple("Episode", "fault seconds topic count stop stop_after down clock")

CONTRACTS = [
    Contract(), Contract(order="none"), Contract(order="causal"),
    Contract("unreliable"), Contract("unreliable", "none"),
    Contract("uniform"), Contract(order="total"), Contract(order="total-causal"),
    Contract(durability="disk"), Contract(durability="disk"), Contract(order="causal", durability="disk"),
    Contract("uniform", durability="disk"), Contract(order="total", durability="disk"),
    Contract(order="total", durability="disk"),
]
CONFIGURED = "w/conf"  # some configurations declare this topic, so the walk never removes it
NEVER_DECLARED = "w/free"
MANAGED = ("w/t1", "w/t2", "w/t3")
TOPICS = (CONFIGURED, NEVER_DECLARED) + MANAGED
LEAF_TOPICS = ("w/box1", "w/box2")  # disk topics that the walk creates once, and never removes
ALL_TOPICS = TOPICS + LEAF_TOPICS
PATTERN, LEVEL_PATTERN = "w/#", "w/+"
PASSING_QUEUE = "passing"  # the only queue that the walk removes
LASTING_QUEUE, DISK_QUEUE = "in-memory", "on-disk"
QUEUES = {LASTING_QUEUE: "memory", DISK_QUEUE: "disk", PASSING_QUEUE: "memory"}
GROUP_TOPIC = "grouped"
MAPS, KEYS = ("first-map", "second-map"), ("k1", "k2")
LEAF_FAULTS = ("", "", "", "cut", "cut", "reset", "pause_parent", "kill_parent")
CLOCKS = (-3600, -90, 90, 3600)
NODES_MAX = 6


class Plan:
    def __init__(self, seed, seconds):
        self.seed, self.seconds = seed, seconds
        self.rng = rng = random.Random(seed)
        self.configured = rng.choice(CONTRACTS)
        self.folder_share, self.declaring_share = rng.choice((1, 1, 0.6)), rng.choice((0, 0.5, 1))
        self.wrong_clock_share = rng.choice((0, 0, 0.3))
        self.machines, self.up, self.down, self.actions = {}, [], [], []
        self.declared, self.marks, self.now = {}, 1, 0.0
        self.loses_disks, self.queues, self.copied = rng.random() < 0.7, [], []

        first = [self.new_machine() for _ in range(rng.choice((1, 3, 3, 3, 4)))]
        for name in rng.sample(first, len(first)):
            self.start(name)
            self.now += rng.choice((0, 0, 0.2))
        faults = rng.choice((0.5, 1, 1.5))
        weights = {self.publish: 45, self.subscribe: 10, self.read: 4, self.create: 9, self.remove: 2,
                   self.start_any: 7, self.grow: 1.5 if len(first) > 1 else 5, self.term: 1.5 * faults,
                   self.kill: 1.5 * faults, self.restart: 2 * faults, self.roll: 0.7 * faults,
                   self.shrink: 0.7 * faults, self.pause: 2 * faults, self.update: 1.5,
                   self.replace: 0.7 * faults, self.wipe: faults, self.copy: faults, self.restore: 2 * faults,
                   self.expect: 5, self.create_queue: 7, self.remove_queue: 1, self.put: 14, self.take: 10}
        while self.now < seconds:
            rng.choices(list(weights), list(weights.values()))[0]()
            self.now += rng.expovariate(1 / 0.055)
        self.partitions(seconds)
        self.keys(seconds)
        self.leaves = {name: Machine(name, True, False, tuple(sorted({"a", rng.choice(first)})))
                       for name in ("leaf-x", "leaf-y")[:rng.choice((1, 2))]}
        self.leaf_topics(seconds)
        for name in self.leaves:
            self.leaf_life(name, seconds)
        self.restarts_in_partitions()
        self.actions.sort(key=lambda action: action.at)

    def partitions(self, seconds):
        """Half of the walks have partitions. They do not overlap, and each cuts one or two machines off."""
        rng, self.now = self.rng, 0.0
        for _ in range(rng.choice((0, 0, 1, 2)) if len(self.machines) > 1 else 0):
            self.now += rng.uniform(0.3, seconds / 2)
            started = sorted({a.args["node"] for a in self.actions if a.verb == "start" and a.at < self.now} | {"a"})
            side = rng.sample(started, max(1, min(rng.choice((1, 1, 2)), len(started) - 1)))
            lasts = rng.choice((0.5, 1, 2, 4))
            if self.now < seconds:
                self.add("partition", side=side, seconds=lasts, resets=rng.random() < 0.5)
            self.now += lasts

    def moments(self, since, until, rate):
        """Moves the plan's time through a period, in random steps."""
        self.now = since
        while self.now < until:
            yield
            self.now += self.rng.expovariate(rate)

    def running(self):
        """The nodes that the actions before the plan's time leave running."""
        verbs = {action.args["node"]: action.verb for action in sorted(self.actions, key=lambda action: action.at)
                 if action.at <= self.now and action.verb in ("start", "term", "kill", "shrink", "leave", "retire")}
        return [name for name in self.machines if verbs.get(name) == "start"]

    def keys(self, seconds):
        """The first put creates a map. For the second map, that happens during the faults."""
        rng = self.rng
        second_from = rng.uniform(0, seconds * 0.7)
        for _ in self.moments(0.3, seconds, rate=4):
            topic, key = rng.choice(MAPS if self.now > second_from else MAPS[:1]), rng.choice(KEYS)
            for _ in range(rng.choice((1, 1, 2))):
                steps = rng.choices(("get", "put", "swap", "claim", "rm", "rm_seen"), (8, 4, 4, 1, 1, 1), k=2)
                self.add("keys.use", topic=topic, key=key, steps=steps, node=rng.choice(self.running()),
                         guest=rng.random() < 0.2)

    def leaf_topics(self, seconds):
        """Nodes publish there too, so that a subscription that starts finds stored events."""
        rng, self.now = self.rng, 0.5
        for topic in LEAF_TOPICS:
            self.add("leaves.create", topic=topic, contract=rng.choice([one for one in CONTRACTS if one.disk]))
        for _ in self.moments(1, seconds, rate=1):
            self.add("publish", topic=rng.choice(LEAF_TOPICS), node=rng.choice(self.running()))

    def leaf_life(self, name, seconds):
        """A leaf takes its episodes one after the other, so there are more than it has time for."""
        rng, self.now = self.rng, self.rng.uniform(0, 0.7)
        episodes = [Episode(rng.choice(LEAF_FAULTS), rng.choice((0.5, 1, 3)),
                            rng.choice(LEAF_TOPICS), rng.choice((1, 3, 8)), rng.choice(("", "kill", "kill", "term")),
                            rng.choice((None, None, 0.03, 0.1)), rng.choice((0, 0, 1.2)), self.clock())
                    for _ in range(int(seconds * 4))]
        self.add("leaves.live", leaf=name, clock=self.clock(), episodes=episodes)

    def restarts_in_partitions(self):
        """A node that starts while it is cut off gives its first subscriptions nobody to ask."""
        for partition in [action for action in self.actions if action.verb == "partition"]:
            self.now = partition.at + 0.1
            names = [name for name in self.running() if name in partition.args["side"]]
            if names and self.rng.random() < 0.5:
                self.add("kill", node=names[0])
                self.add("start", node=names[0], clock=self.clock())

    def first_patterns(self, run):
        """The subscriptions that start with a run. The run's name fixes them, because not every start is planned."""
        rng = random.Random(f"{self.seed} {run}")
        name, pattern = rng.choice(ALL_TOPICS), rng.choice((PATTERN, LEVEL_PATTERN))
        return rng.choice(([], [name], [name], [pattern], [name, pattern]))

    def add(self, verb, **args):
        self.actions.append(Action(self.now, verb, args))

    def new_machine(self):
        """The first machine has no address to join. The others join through it, and some through another one too."""
        rng, earlier = self.rng, list(self.machines)
        name = "abcdefghijklmnopqrstuvwxyz"[len(self.machines)]
        join = tuple(sorted({"a", rng.choice(earlier)})) if earlier else ()
        folder, declares = rng.random() < self.folder_share, rng.random() < self.declaring_share
        # A node refuses to start if it declares a disk topic and no node has a data folder.
        has_disk = folder or any(machine.folder for machine in self.machines.values())
        self.machines[name] = Machine(name, folder, declares and (has_disk or not self.configured.disk), join)
        return name

    def clock(self):
        return self.rng.choice(CLOCKS) if self.rng.random() < self.wrong_clock_share else 0

    def place(self):
        return {"node": self.rng.choice(self.up), "guest": self.rng.random() < 0.25}

    def start(self, name):
        self.up.append(name)
        self.add("start", node=name, clock=self.clock())

    def start_any(self):
        if self.down:
            self.start(self.down.pop(self.rng.randrange(len(self.down))))

    def grow(self):
        if len(self.up + self.down) < NODES_MAX and len(self.machines) < 26:
            self.start(self.new_machine())

    def stop(self, verb):
        if len(self.up) > 1:
            self.down.append(self.up.pop(self.rng.randrange(len(self.up))))
            self.add(verb, node=self.down[-1])

    def term(self):
        self.stop("term")

    def kill(self):
        self.stop("kill")

    def restart(self):
        names = list(self.up) if self.rng.random() < 0.15 else [self.rng.choice(self.up)]
        verb = self.rng.choice(("term", "kill"))
        for name in names:
            self.add(verb, node=name)
        for name in self.rng.sample(names, len(names)):
            self.add("start", node=name, clock=self.clock())

    def roll(self):
        self.add("roll", nodes=self.rng.sample(self.up, len(self.up)))

    def dispensable(self, names):
        """Nobody could join without the first machine. A walk that loses disks has no topic with one replica."""
        names = [name for name in names if name != "a" and (self.loses_disks or not self.machines[name].folder)]
        return self.rng.choice(names) if names and len(self.up) > 1 else None

    def shrink(self, verbs=("shrink", "leave")):
        name = self.dispensable(self.up)
        if name and len(self.up + self.down) > 3:
            self.up.remove(name)
            self.add(self.rng.choice(verbs), node=name)

    def replace(self):
        """An orchestrator starts a new host, and stops an old one with TERM."""
        self.grow()
        self.now += self.rng.choice((0, 0.3))
        self.shrink(("retire",))

    def with_folder(self):
        return [name for name in self.up if self.machines[name].folder]

    def wipe(self):
        if name := self.dispensable(self.with_folder()):
            self.add("wipe", node=name, part=self.rng.choice(("", "store")))

    def copy(self):
        if name := self.dispensable(self.with_folder()):
            self.copied.append(name)
            self.add("copy", node=name)

    def restore(self):
        if name := self.dispensable([name for name in self.copied if name in self.up]):
            self.add("restore", node=name)

    def pause(self):
        seconds = self.rng.choice((0.3, 1, 2, 4))
        for name in self.rng.sample(self.up, min(len(self.up), self.rng.choice((1, 1, 2)))):
            self.add("pause", node=name, seconds=seconds)

    def create(self):
        """Repeats the declaration of a topic that has one. Half of the creations are followed at once by events."""
        rng, topic = self.rng, self.rng.choice(MANAGED)
        if topic not in self.declared:
            self.marks += 1
            self.declared[topic] = self.marks, rng.choice(CONTRACTS)
        mark, contract = self.declared[topic]
        self.add("create", topic=topic, mark=mark, contract=contract, node=rng.choice(self.up),
                 centralised=contract.total and mark % 3 == 0, then=rng.choice(self.up) if rng.random() < 0.5 else None)

    def remove(self):
        if self.declared:
            topic = self.rng.choice(sorted(self.declared))
            del self.declared[topic]
            self.add("remove", topic=topic, node=self.rng.choice(self.up))

    def update(self):
        if self.declared:
            topic = self.rng.choice(sorted(self.declared))
            self.add("update", topic=topic, node=self.rng.choice(self.up),
                     replicas=self.rng.choice((3, 5) if self.loses_disks else (1, 3, 5)))

    def publish(self):
        rng, place = self.rng, self.place()
        self.add("publish", topic=rng.choice(TOPICS), count=rng.choice((1, 1, 3, 8)), **place,
                 asked=rng.choice(("",) * 7 + ("accepted", "stored", "all")),
                 clock=self.clock() if place["guest"] else 0)

    def expect(self):
        topics = [topic for topic, (_, contract) in sorted(self.declared.items()) if contract.total]
        topics += [CONFIGURED] if self.configured.total else []
        if topics:
            self.add("compare_and_set", topic=self.rng.choice(topics), **self.place())

    def create_queue(self):
        names = [*QUEUES, GROUP_TOPIC]
        queue = self.rng.choice([name for name in names if name not in self.queues] or names)
        self.queues.append(queue)
        self.add("queues.create", node=self.rng.choice(self.up), queue=queue)

    def remove_queue(self):
        if PASSING_QUEUE in self.queues:
            self.queues = [name for name in self.queues if name != PASSING_QUEUE]
            self.add("queues.remove", node=self.rng.choice(self.up))

    def some_queue(self):
        return self.rng.choice(sorted(set(self.queues)) * 2 + [GROUP_TOPIC])

    def put(self):
        rng, queue = self.rng, self.some_queue()
        how = {"count": rng.choice((1, 3, 8))}
        if queue != GROUP_TOPIC and rng.random() < 0.3:
            how = rng.choice(({"once": "x"}, {"once": "y"}, {"delayed": True}))
        self.add("queues.put", queue=queue, **self.place(), **how)

    def take(self):
        self.add("queues.take", queue=self.some_queue(), **self.place(),
                 how=self.rng.choice(("ack", "ack", "watch", "later", "forward", "forward", "nack", "drop")))

    def subscribe(self):
        self.add("subscribe", pattern=self.rng.choice(TOPICS * 2 + (PATTERN,)), **self.place())

    def read(self):
        topics = [topic for topic, (_, contract) in sorted(self.declared.items()) if contract.disk]
        topics += [CONFIGURED] if self.configured.disk else []
        if topics:
            self.add("read", topic=self.rng.choice(topics), kind=self.rng.choice(("history", "durable")),
                     **self.place())
