# SPDX-License-Identifier: Apache-2.0
"""What the walk does with work queues and with a consumer group. queue_checker.py judges the record."""
import subprocess

from plan import DISK_QUEUE, GROUP_TOPIC, LASTING_QUEUE, PASSING_QUEUE, QUEUES
from queue_checker import Group
from record import Change, Contract, Put, QueueEnding, Take

WITHIN = "3s"
ANSWERS = {0: "done", 4: "refused", 5: "refused"}


class QueueActions:
    def __init__(self, walk):
        self.walk, self.record, self.log, self.now = walk, walk.record, walk.log, walk.now

    def run(self, node, guest, args, lines=()):
        """Returns the exit code and the printed items. The code is None if the node does not come up."""
        entered = self.walk.enter(node, "")
        if not entered:
            return None, []
        child, run = self.walk.command(entered[0], node, guest, args, stdin=subprocess.PIPE)
        try:
            child.process.stdin.write("".join(f"{line}\n" for line in lines).encode())
            child.process.stdin.close()
        except BrokenPipeError:
            pass
        code = child.wait(self.walk.patience)
        items = [item for _, item in child.items]
        said = [item.get("payload") or item["t"] for item in items]
        self.log(f"{' '.join([*args, *lines])} at {run.name} from {entered[1]:.3f}: exit {code} {said} "
                 f"{child.last_error() if code else ''}")
        return code, items

    def declare(self, node, queue):
        """Returns whether the queue, or the topic of the group, exists."""
        entered = self.walk.enter(node, "")
        if not entered:
            return False
        durability = QUEUES.get(queue, "disk")
        change = Change(queue, entered[0], entered[2], self.now(), mark=1,
                        contract=Contract(order="total", durability=durability))
        self.record.queue_changes.append(change)
        args = ["queue", "create", queue, "--lease", "2s", "--tries", "0", "-W", WITHIN]
        args += ["--durable"] if durability == "disk" else []
        if queue == GROUP_TOPIC:
            args = ["topic", "create", queue, "--durability", "disk", "--retain", "1d"]
        code, items = self.run(node, False, args)
        change.ended, change.answer = self.now(), ANSWERS.get(code, "unknown")
        change.replicas = tuple(items[0]["replicas"]) if code == 0 else ()
        return code == 0

    def create(self, node, queue):
        """The lasting queue in memory is created once, because a second creation might begin another log."""
        with self.walk.topic_locks[queue]:
            earlier = [c for c in self.record.queue_changes if c.topic == queue and c.answer != "refused"]
            if not earlier or queue != LASTING_QUEUE:
                self.declare(node, queue)

    def remove(self, node):
        change = Change(PASSING_QUEUE, None, None, self.now())
        self.record.queue_changes.append(change)
        code, _ = self.run(node, False, ["queue", "rm", PASSING_QUEUE, "-W", WITHIN])
        change.ended, change.answer = self.now(), ANSWERS.get(code, "unknown")

    def put(self, node, queue, guest=False, count=1, once="", delayed=False):
        puts = [Put(queue, f"m{next(self.walk.serial)}", once, began=self.now()) for _ in range(count)]
        self.record.puts += puts
        args = ["pub", queue] if queue == GROUP_TOPIC else ["queue", "put", queue]
        args += [puts[0].payload, "--once", once] if once else ["--lines"]
        args += ["-W", WITHIN] + (["--delay", "500ms"] if delayed else [])
        _, items = self.run(node, guest, args, [] if once else [put.payload for put in puts])
        # The answers name no payload, so they only count if they are all alike.
        if len(items) == count and {item["t"] for item in items} in ({"receipt"}, {"refused"}):
            for put, line in zip(puts, items):
                put.answer, put.receipt = line["t"], line
        return puts

    def take(self, node, queue, guest=False, how="ack"):
        """`how` is ack, watch, later (a second command acknowledges), forward (by ack_and_put), nack or drop."""
        take = Take(queue, self.now())
        self.record.takes.append(take)
        if queue == GROUP_TOPIC:
            how, args = "ack", ["sub", queue, "--group", "walk", "-W", "2s"] + ([] if how == "watch" else ["-C", "3"])
        elif how == "watch":
            args = ["queue", "watch", queue, "--ack", "--at-once", "20", "-W", "1s"]
        else:
            args = ["queue", "get", queue, "-W", "1s"] + (["--ack"] if how == "ack" else [])
        code, items = self.run(node, guest, args)
        take.messages = [(item["payload"], item.get("lease")) for item in items if item["t"] == "event"]
        if take.messages and how in ("later", "nack"):
            verb = "ack" if how == "later" else "nack"
            code, _ = self.run(node, guest, ["queue", verb, queue, take.messages[0][1], "-W", WITHIN])
        if take.messages and how == "forward":
            code = self.forward(node, guest, take)
        take.ready = any(item.get("state") == "ready" for item in items)
        if how in ("ack", "watch", "later", "forward"):
            take.ack = "done" if code == 0 else "none" if code == 4 and how != "watch" else "unknown"
        take.ended = self.now()
        return take

    def forward(self, node, guest, take):
        put = Put(DISK_QUEUE, f"m{next(self.walk.serial)}", began=self.now(), source=take.topic)
        self.record.puts.append(put)
        take.result = put.payload
        code, _ = self.run(node, guest, ["queue", "put", DISK_QUEUE, put.payload, "--ack-queue", take.topic,
                                         "--ack-lease", take.messages[0][1], "-W", WITHIN])
        put.answer = {0: "receipt", 4: "refused", 5: "refused"}.get(code, "unknown")
        return 4 if code == 5 else code

    # The end.

    def is_listed(self, node, queue):
        return any(item.get("queue") == queue for item in self.run(node, False, ["queue", "ls", "-W", "1s"])[1])

    def drain(self, queue, names):
        """Takes messages until the queue has none, and owes none to another queue."""
        def drained():
            if queue == GROUP_TOPIC:
                empty = not Group(self.record, queue).lost()
            else:
                code, items = self.run(names[0], False, ["queue", "info", queue, "-W", WITHIN])
                empty = code == 0 and items[0]["depth"] + items[0]["forwarding"] == 0
            if not empty:
                self.take(names[-1], queue, how="watch")
            return empty

        ending = self.record.queue_endings[queue]
        if not ending.trouble and not self.walk.until(drained) and queue != GROUP_TOPIC:
            ending.trouble = "it does not drain"

    def examine(self, queue, nodes):
        """Puts a message at each node, and takes messages at the last node until the queue is empty."""
        ending = self.record.queue_endings[queue] = QueueEnding()
        names = [node.machine.name for node in nodes]
        if queue != GROUP_TOPIC and not any(self.is_listed(name, queue) for name in (names[0], names[-1])):
            if QUEUES[queue] == "disk" and not any(node.run.folder for node in nodes):
                return
            if not self.walk.until(lambda: self.declare(names[0], queue)):
                ending.trouble = "it cannot be created"
                return
        sent, got = {name: set() for name in names}, set()

        def lacking():
            return [name for name in names if not sent[name] & got]

        def passes():
            for name in lacking():
                sent[name] |= {put.payload for put in self.put(name, queue) if put.answer == "receipt"}
            got.update(payload for payload, _ in self.take(names[-1], queue, how="watch").messages)
            return not lacking()

        if not self.walk.until(passes):
            ending.trouble = f"no message from {lacking()} gets a receipt and reaches {names[-1]}"
        self.drain(queue, names)
