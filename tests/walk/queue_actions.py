# SPDX-License-Identifier: Apache-2.0
"""What the walk does with work queues and with a consumer group. queue_checker.py judges the record."""
import subprocess

from plan import GROUP_TOPIC, PASSING_QUEUE, QUEUES
from queue_checker import Queue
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
        args = ["queue", "create", queue, "--lease", "2s", "--tries", "0", "-W", WITHIN]
        return self.run(node, False, args + (["--durable"] if QUEUES[queue] == "disk" else []))

    def create(self, node, queue):
        """Only the passing queue is created again, so the others have no competing declarations."""
        entered = self.walk.enter(node, "")
        with self.walk.topic_locks[queue]:
            earlier = [c for c in self.record.queue_changes if c.topic == queue and c.answer != "refused"]
            if not entered or (earlier and queue != PASSING_QUEUE):
                return
            change = Change(queue, entered[0], entered[2], self.now(), mark=1,
                            contract=Contract(order="total", durability=QUEUES[queue]))
            self.record.queue_changes.append(change)
            code, items = self.declare(node, queue)
            change.ended, change.answer = self.now(), ANSWERS.get(code, "unknown")
            change.replicas = tuple(items[0]["replicas"]) if code == 0 else ()

    def remove(self, node):
        change = Change(PASSING_QUEUE, None, None, self.now())
        self.record.queue_changes.append(change)
        code, _ = self.run(node, False, ["queue", "rm", PASSING_QUEUE, "-W", WITHIN])
        change.ended, change.answer = self.now(), ANSWERS.get(code, "unknown")

    def put(self, node, queue, guest=False, count=1, once="", delayed=False):
        puts = [Put(queue, f"m{next(self.walk.serial)}", once) for _ in range(count)]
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
        """`how` is ack, watch, later (a second command acknowledges), nack or drop (the lease expires)."""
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
        if how in ("ack", "watch", "later"):
            take.ack = "done" if code == 0 else "none" if code == 4 and how != "watch" else "unknown"
        take.ended = self.now()
        return take

    # The end.

    def listed(self, node, queue):
        _, items = self.run(node, False, ["queue", "ls", "-W", "1s"])
        return next((item for item in items if item.get("queue") == queue), None)

    def restore(self, queue, nodes, ending):
        """Recovers a queue that has lost its majority, and creates one that is gone. False: that is impossible."""
        first = nodes[0].machine.name
        listed = self.listed(first, queue) or self.listed(nodes[-1].machine.name, queue)
        created = [change.replicas for change in self.record.queue_changes if change.topic == queue and change.replicas]
        ending.replicas = tuple(listed["replicas"]) if listed else created[-1] if created else ()
        if listed and QUEUES[queue] == "disk" and Queue(self.record, queue).log.may_need_recovery():
            survivor = next((node for node in nodes if node.run.peer in ending.replicas), None)
            if not survivor:
                return False
            ending.recovered = self.walk.administer(survivor.run, survivor.machine.name, "recover",
                                                    f"boato/queue/{queue}", "--force")
        if not listed and (QUEUES[queue] == "memory" or any(node.run.folder for node in nodes)):
            if self.walk.until(lambda: self.declare(first, queue)[0] == 0):
                return True
            ending.trouble = "it cannot be created"
        return bool(listed)

    def examine(self, queue, nodes):
        """Puts a message at each node, and takes messages at the last node until the queue is empty."""
        ending = self.record.queue_endings[queue] = QueueEnding()
        names = [node.machine.name for node in nodes]
        if queue != GROUP_TOPIC and not self.restore(queue, nodes, ending):
            return
        sent, got = {name: set() for name in names}, set()

        def lacking():
            return [name for name in names if not sent[name] & got]

        def passes():
            for name in lacking():
                sent[name] |= {put.payload for put in self.put(name, queue) if put.answer == "receipt"}
            got.update(payload for payload, _ in self.take(names[-1], queue, how="watch").messages)
            return not lacking()

        def drained():
            code, items = self.run(names[0], False, ["queue", "info", queue, "-W", WITHIN])
            if code == 0 and items[0]["depth"] == 0:
                return True
            self.take(names[-1], queue, how="watch")
            return False

        if not self.walk.until(passes):
            ending.trouble = f"no message from {lacking()} gets a receipt and reaches {names[-1]}"
        elif queue != GROUP_TOPIC and not self.walk.until(drained):
            ending.trouble = "it does not drain"
