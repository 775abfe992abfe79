# SPDX-License-Identifier: Apache-2.0
"""What the walk does with leaves and their outboxes. leaf_checker.py judges the record."""
import signal
import threading
import time
from collections import Counter

from plan import LEAF_TOPICS
from record import NEVER

MARK = 2
FAULT_BEGINS_SECONDS = 0.1
OFFLINE_START_SECONDS = 3  # a leaf without a network tries to join for two seconds


class LeafActions:
    def __init__(self, walk):
        self.walk, self.cluster, self.record = walk, walk.cluster, walk.record
        self.isolating = {name: threading.Lock() for name in self.cluster.leaves}
        self.episodes_done = Counter()

    def create(self, topic, contract):
        """Tries at each storage node in turn, until one succeeds."""
        while not self.cluster.healing.wait(0.1):
            for node in self.cluster.members():
                if self.record.created(topic) < NEVER:
                    return
                if node.ready and node.machine.folder and not node.paused:
                    self.walk.create(node.machine.name, topic, MARK, contract, centralised=False, then=None)

    def live(self, leaf, clock, episodes):
        """Starts a leaf, which uses each topic once as the manual asks, and then goes through its episodes."""
        leaf, healing = self.cluster.leaves[leaf], self.cluster.healing
        self.start(leaf, clock)
        while not healing.wait(0.02) and any(self.record.created(topic) == NEVER for topic in LEAF_TOPICS):
            pass
        for topic in LEAF_TOPICS:
            self.publish(leaf, topic, 1)
        for episode in episodes:
            if healing.wait(0.1):
                return
            self.go_through(leaf, episode)
            self.episodes_done[leaf.machine.name] += 1

    def await_episodes(self):
        """On a busy machine, the plan can end before a leaf has begun. The leaves get as much time again."""
        plan = self.walk.plan
        deadline = time.monotonic() + plan.seconds
        while time.monotonic() < deadline and any(node.machine.folder for node in self.cluster.members()):
            if all(self.episodes_done[name] >= plan.seconds // 2 for name in plan.leaves):
                return
            time.sleep(0.02)

    def go_through(self, leaf, episode):
        if episode.fault in ("cut", "reset"):
            self.walk.background(self.isolate, leaf.machine.name, episode.seconds, episode.fault == "reset")
        elif episode.fault:
            self.walk.background(self.strand, leaf, episode.seconds, episode.fault == "pause_parent")
        time.sleep(FAULT_BEGINS_SECONDS if episode.fault else 0)
        self.walk.background(self.publish, leaf, episode.topic, episode.count).join(episode.stop_after)
        if not episode.stop:
            return
        with leaf.busy:
            if self.cluster.healing.is_set():
                return
            leaf.stop(signal.SIGKILL if episode.stop == "kill" else signal.SIGTERM)
        self.cluster.healing.wait(episode.down)
        self.start(leaf, episode.clock)
        self.publish(leaf, episode.topic, episode.count)

    def start(self, leaf, clock):
        with leaf.busy:
            leaf.start(clock)

    def publish(self, leaf, topic, count):
        """Only a disk topic uses the outbox."""
        if self.record.created(topic) < NEVER and leaf.await_ready(OFFLINE_START_SECONDS):
            self.walk.publish(leaf.machine.name, topic, count, asked="accepted")

    def isolate(self, leaf, seconds, resets):
        """Cuts the leaf off from all nodes. The nodes still reach each other, so this is no partition of theirs."""
        site = self.cluster.site
        with self.isolating[leaf]:
            if site.can_partition and not self.cluster.healing.is_set():
                site.cut([leaf], resets)
                self.walk.log(f"CUT {leaf} {'with resets' if resets else 'silently'}")
                self.cluster.healing.wait(seconds)
                site.mend([leaf])
                self.walk.log(f"MEND {leaf}")

    def parent_of(self, leaf):
        status = leaf.ask(leaf.run, {"do": "status"}) if leaf.ready else None
        peer = (status[0][0].get("parent") or {}).get("id") if status else None
        return next((node for node in self.cluster.members() if node.ready and node.run.peer == peer), None)

    def strand(self, leaf, seconds, pause):
        """Pauses the leaf's present parent, or kills it and starts it again later."""
        parent = self.parent_of(leaf)
        if not parent:
            return
        with parent.busy:
            if not parent.ready or self.cluster.healing.is_set():
                return
            if pause:
                parent.pause(seconds)
            else:
                parent.stop(signal.SIGKILL)
                self.cluster.healing.wait(seconds)
                parent.start(parent.run.clock)

    # The end.

    def drain(self):
        """Waits until each leaf is ready and its outbox is empty."""
        def waiting(leaf):
            answers = leaf.ask(leaf.run, {"do": "outbox"}) if leaf.ready else None
            return [item for item in answers[0] if item.get("events") != 0] if answers else "no answer"

        for leaf in self.cluster.leaves.values():
            if not self.walk.until(lambda: not leaf.running() or not waiting(leaf)) or not leaf.running():
                self.record.leaf_troubles.append(f"the outbox of {leaf.run.name} does not drain: {waiting(leaf)}")
