# SPDX-License-Identifier: Apache-2.0
"""What walks measure besides their verdict: how much they held the system to, and how long it was unavailable."""
import threading
from collections import Counter
from dataclasses import dataclass, field

from checker import Topic
from leaf_checker import Outboxes
from plan import LEAF_TOPICS
from queue_checker import queues_in

PROBED = "probe"
PROBE_CONTRACT = {"durability": "disk", "order": "total"}


class Prober:
    """Publishes to an ordered disk topic at every node that is up, ten times a second."""

    def __init__(self, cluster):
        self.cluster, self.stopped, self.exists = cluster, threading.Event(), False

    def start(self):
        for node in self.cluster.nodes.values():
            threading.Thread(target=self.probe, args=(node,), daemon=True).start()

    def stop(self):
        self.stopped.set()

    def probe(self, node):
        while not self.stopped.wait(0.1) and not self.cluster.closed:
            if not node.ready or node.paused:
                continue
            if self.exists:
                sent = self.cluster.now()
                if "receipt" in self.kinds(node, {"do": "pub", "topic": PROBED, "payload": "x"}):
                    self.cluster.record.probes.append((sent, self.cluster.now()))
            elif sum(other.ready and other.machine.folder for other in self.cluster.members()) >= 3:
                create = {"do": "topic", "topic": PROBED, "create": True, "contract": PROBE_CONTRACT}
                self.exists |= "topic" in self.kinds(node, create)

    def kinds(self, node, request):
        return [item["t"] for item in (node.ask(node.run, request) or [[]])[0]]


@dataclass
class Figures:
    on_disk: int = 0  # the events and messages with a receipt from a disk
    owed: int = 0  # those of them whose loss would fail the walk
    pauses: dict = field(default_factory=dict)  # by kind of fault: the longest time without a receipt
    from_outboxes: int = 0  # the events whose loss from an outbox would fail the walk
    early: int = 0  # the subscriptions that started with their node and became ready
    excuses: Counter = field(default_factory=Counter)  # by the name of the exception

    @staticmethod
    def of(record):
        """A pause counts from the last time at which a fault began or ended. A quorum may not exist before that."""
        counts = [Topic(record, name).on_disk() for name in record.endings]
        counts += [queue.on_disk() for queue in queues_in(record)]
        figures = Figures(sum(count for count, _ in counts), sum(owed for _, owed in counts))
        figures.from_outboxes = sum(len(Outboxes(record, name).owed()) for name in LEAF_TOPICS)
        figures.early = sum(reader.kind == "early" and bool(reader.items) for reader in record.readers)
        figures.excuses = Counter(exception for exception, _ in record.excused)
        receipts = sorted(acknowledged for _, acknowledged in record.probes)
        for before, after in zip(receipts, receipts[1:]):
            at, kind = max((incident for incident in record.incidents if incident[0] < after), default=(0, "start"))
            figures.pauses[kind] = max(figures.pauses.get(kind, 0), after - max(at, before))
        return figures

    def __add__(self, other):
        pauses = {kind: max(self.pauses.get(kind, 0), other.pauses.get(kind, 0))
                  for kind in {**self.pauses, **other.pauses}}
        return Figures(self.on_disk + other.on_disk, self.owed + other.owed, pauses,
                       self.from_outboxes + other.from_outboxes, self.early + other.early, self.excuses + other.excuses)

    def __str__(self):
        pauses = ", ".join(f"{kind} {seconds:.1f} s" for kind, seconds in sorted(self.pauses.items()))
        excuses = ", ".join(f"{exception} {count}" for exception, count in sorted(self.excuses.items()))
        return (f"{self.owed} of {self.on_disk} events and messages with a receipt from a disk were owed "
                f"({self.owed / max(self.on_disk, 1):.1%})\nlongest time without a receipt after: {pauses}\n"
                f"excuses: {excuses or 'none'}")
