# SPDX-License-Identifier: Apache-2.0
"""What a walk observed. Times are seconds on the walk's own monotonic clock.

Each declaration of a name has a mark, a number that the walk encodes in the retention of the contract.
A node's contract therefore shows which life of the topic the node is in.
"""
import math
from dataclasses import dataclass, field

NEVER = math.inf
IMPLICIT = 0  # the mark of a topic that is implicit or absent


@dataclass(frozen=True)
class Contract:
    reliability: str = "reliable"
    order: str = "fifo"
    durability: str = "memory"

    @property
    def total(self):
        return self.order.startswith("total")

    @property
    def uniform(self):
        return self.total or self.reliability == "uniform"

    @property
    def disk(self):
        return self.durability == "disk"


@dataclass
class Run:
    """One process of a node, a leaf or a guest."""
    name: str
    peer: str = ""
    ended: float = NEVER  # when the walk began to end it
    back: float = NEVER  # when the same peer was ready again
    code: int = None
    signalled: bool = False
    unfinished: tuple = ()  # the topics that it could not hand over
    terminated: float = 0  # when TERM has followed a `leave` that failed
    pauses: list = field(default_factory=list)  # (from, until)
    clock: int = 0
    folder: bool = False  # it has a data folder
    ready: float = NEVER  # when it printed its ready line
    entry: "Run" = None  # the node through which a guest joined
    leaf: str = ""  # the machine of a leaf
    blank: bool = False  # it is a first node that has restarted without a data folder


@dataclass
class View:
    """What a node knew just before a command that used it."""
    mark: int = None  # None: the node did not answer
    replicas: tuple = ()
    whole: bool = False  # the node was linked to all nodes, and none of them stopped during the command
    met: bool = False  # the node has been linked to all nodes at some time


@dataclass
class Change:
    """A declaration (with a contract) or a removal (without one)."""
    topic: str
    run: Run
    view: View
    began: float
    ended: float = NEVER
    answer: str = "unknown"  # done, refused or unknown
    mark: int = None
    contract: Contract = None
    replicas: tuple = ()
    centralised: bool = False


@dataclass
class Event:
    """A published event. No two events have the same payload."""
    topic: str
    payload: str
    run: Run
    view: View
    began: float
    ended: float = NEVER
    asked: str = ""  # the value of --receipt
    answer: str = "unknown"  # receipt, refused or unknown
    receipt: dict = field(default_factory=dict)  # the line that pub printed
    expect: int = None  # the value of --expect


@dataclass
class Reader:
    """One run of sub."""
    pattern: str
    kind: str  # live, early (a live one that starts with its node), history or durable
    run: Run
    view: View
    began: float
    ended: float = NEVER  # NEVER: it still runs
    complete: bool = False  # it has read to the end of the stored events
    final: bool = False  # it began after all faults had ended
    repeated: bool = False  # a later final reader has taken its place
    items: list = field(default_factory=list)  # (time, line)

    @property
    def wildcard(self):
        """The walk's patterns match all of its topics."""
        return self.pattern.endswith(("#", "+"))


@dataclass
class Ending:
    """The state of a topic after all faults have ended."""
    mark: int = None  # None: the nodes disagree
    replicas: tuple = ()
    trouble: str = ""  # why the topic cannot be used


@dataclass
class Put:
    """A message for a queue, or an event for the consumer group. No two have the same payload."""
    topic: str
    payload: str
    once: str = ""
    answer: str = "unknown"  # receipt, refused or unknown
    receipt: dict = field(default_factory=dict)
    began: float = 0
    source: str = ""  # the queue whose message ack_and_put has settled with it


@dataclass
class Take:
    """One run of a consumer, with the command that settles its message."""
    topic: str
    began: float
    ended: float = NEVER
    messages: list = field(default_factory=list)  # (payload, lease)
    ack: str = "none"  # done, unknown, or none: not sent, or fenced
    result: str = ""  # the payload that ack_and_put has put
    ready: bool = False  # a member of the group has printed that the group collects events


@dataclass
class QueueEnding:
    trouble: str = ""


@dataclass
class KeyCall:
    """One run of kv put, kv get or kv rm. No two puts have the same value."""
    topic: str
    key: str
    verb: str
    place: str  # the name of the run that was asked
    began: float
    ended: float = NEVER
    value: str = ""  # of a put
    expect: int = None  # the value of --expect
    code: int = None  # None: the command did not end
    line: dict = field(default_factory=dict)  # its result or its error
    adrift: bool = False  # see Cluster.is_adrift


@dataclass
class Record:
    nodes: list = field(default_factory=list)
    leaves: list = field(default_factory=list)  # the runs of leaves, which hold no replicas
    leaf_troubles: list = field(default_factory=list)  # outboxes that do not drain after the faults
    changes: list = field(default_factory=list)
    events: list = field(default_factory=list)
    readers: list = field(default_factory=list)
    resizes: list = field(default_factory=list)  # (time, topic) of updates; the topic is None if a node left
    replicas: dict = field(default_factory=dict)  # for each topic, the peers that any node has named as a replica
    endings: dict = field(default_factory=dict)
    troubles: list = field(default_factory=list)  # nodes that did not start or stop
    cuts: list = field(default_factory=list)  # (from, until) of partitions
    incidents: list = field(default_factory=list)  # (time, kind) of the beginning and the end of each fault
    probes: list = field(default_factory=list)  # (sent, acknowledged) of the events that measure availability
    queue_changes: list = field(default_factory=list)
    puts: list = field(default_factory=list)
    takes: list = field(default_factory=list)
    queue_endings: dict = field(default_factory=dict)
    key_changes: list = field(default_factory=list)  # the commands that may have created a map
    key_calls: list = field(default_factory=list)
    key_troubles: list = field(default_factory=list)  # (map, text) of what does not work after the faults
    excused: set = field(default_factory=set)  # see excuse()

    def excuse(self, exception, case):
        """Notes that a documented exception has kept this case from being a fault. Returns True."""
        self.excused.add((exception, case))
        return True

    def is_cut(self, since, until=None):
        """True if the network was partitioned at that time, or at some time in between."""
        return any(began <= (until or since) and since < ended for began, ended in self.cuts)

    def all_changes(self):
        return self.changes + self.queue_changes + self.key_changes

    def created(self, topic):
        """When the first creation of a name returned with success."""
        return min((change.ended for change in self.all_changes() if change.topic == topic and change.answer == "done"),
                   default=NEVER)

    def undecided(self, at):
        """The creations on disk that had no known outcome at that time. Each name has only its newest one."""
        changes = self.all_changes()
        creations = [change for change in changes if change.contract]
        removals = [change for change in changes if not change.contract and change.answer != "refused"]
        answered = [creation for creation in creations if creation.answer != "unknown" and creation.ended < at]

        def settles(other, creation):
            """A refusal also shows that the name exists."""
            return other.topic == creation.topic and not any(
                removal.topic == creation.topic and other.began < removal.ended and removal.began < creation.ended
                for removal in removals)

        return {creation.topic: creation for creation in creations if creation.contract.disk
                and not any(other is creation or settles(other, creation) for other in answered)}

    def is_group_undecided(self, topic, at):
        """The first member of a group creates its queue, which is on disk if the topic is."""
        members = [take for take in self.takes if take.topic == topic]
        return (any(take.ended > self.created(topic) for take in members)
                and not any(take.ready and take.ended < at for take in members))

    def may_have_group_in_memory(self, topic):
        """A group that is older than its disk topic stays in memory."""
        return any(take.topic == topic and take.began <= self.created(topic) for take in self.takes)
