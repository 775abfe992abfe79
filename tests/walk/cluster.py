# SPDX-License-Identifier: Apache-2.0
"""The processes of a walk: commands with timed output, and nodes that stop, pause and start again."""
import json
import re
import signal
import socket
import subprocess
import threading
import time

from harness import Lab
from plan import CONFIGURED
from record import IMPLICIT, NEVER, Change, Record, Run, View

RETENTION_MINUTES = 1200  # far longer than any clock error; a declaration adds its mark
CONFIGURED_MARK = 1
SPAWNS_AT_ONCE = 8  # on a busy machine, a single line of starts falls seconds behind the plan


def retention(mark):
    return f"{RETENTION_MINUTES + mark}m"


def mark_in(topic):
    minutes = topic["contract"]["retain_us"] // 60_000_000 if topic else 0
    return max(minutes - RETENTION_MINUTES, IMPLICIT)


class Child:
    """A boato process. `items` holds its JSON lines, each with a time at or after its printing."""

    def __init__(self, cluster, label, args, node="", clock=0, stdin=subprocess.DEVNULL, enter=()):
        self.cluster, self.items, self.finished, self.is_abandoned = cluster, [], False, False
        with cluster.spawning:
            if cluster.closed:
                raise SystemExit
            self.started = cluster.lab.start(label, *args, "--json", enter=enter, clock=clock, stdin=stdin, bufsize=0,
                                             stdout=subprocess.PIPE, env={"BOATO_NODE_NAME": node} if node else {})
        self.process = self.started.process
        self.changed = threading.Condition()
        threading.Thread(target=self.collect, daemon=True).start()

    def collect(self):
        with open(self.process.stdout.fileno(), "rb", closefd=False) as lines:
            for line in lines:
                if line.endswith(b"\n"):
                    with self.changed:
                        self.items.append((self.cluster.now(), json.loads(line)))
                        self.changed.notify_all()
        self.process.stdout.close()
        self.started.wait(None)
        with self.changed:
            self.finished = True
            self.changed.notify_all()

    def await_line(self, index, within):
        with self.changed:
            self.changed.wait_for(lambda: len(self.items) > index or self.finished, within)
        return self.items[index][1] if len(self.items) > index else None

    def wait(self, within):
        """Returns the exit code. A process that does not end in time is killed, and None is returned."""
        with self.changed:
            if self.changed.wait_for(lambda: self.finished, within):
                return self.process.returncode
        self.started.kill()
        return None

    def last_error(self):
        return "".join(self.started.err().splitlines()[-1:]).strip()


class Member:
    """One machine. Each start has a new node name, so a command cannot reach a later start by mistake."""

    def __init__(self, cluster, machine):
        self.cluster, self.machine, self.address = cluster, machine, cluster.site.address(machine.name)
        self.enter = cluster.site.enter(machine.name)
        self.first_of_identity = 0  # the earlier runs had another data folder
        self.runs, self.child, self.busy = [], None, threading.RLock()
        self.last_fault = "start"
        self.member = self.ready = self.met = self.paused = False

    @property
    def run(self):
        return self.runs[-1]

    def running(self):
        return bool(self.runs) and self.run.ended == NEVER and not self.child.finished

    def start(self, clock=0):
        if self.running():
            return
        cluster, machine = self.cluster, self.machine
        args = ["node", *self.role()]
        args += [word for name in machine.join for word in ("--join", cluster.nodes[name].address)]
        args += ["--data-dir", machine.name] if machine.folder else []
        args += ["--config", "declaring.toml"] if machine.declares else []
        run = Run(f"{machine.name}{len(self.runs) + 1}", clock=clock, folder=machine.folder,
                  blank=bool(self.runs) and not machine.folder and not machine.join)
        self.member, self.met = True, False
        if run.blank:
            cluster.end_guest_puts()
        change = self.declaration(run)
        child = self.child = Child(cluster, run.name, args, node=run.name, clock=clock, enter=self.enter)
        self.runs.append(run)
        self.register(run)
        cluster.log(f"start {run.name} {machine} clock={clock}")
        threading.Thread(target=self.watch, args=(run, child, change), daemon=True).start()
        cluster.on_start(self, run)

    def role(self):
        return ["--listen", self.address]

    def register(self, run):
        self.cluster.record.nodes.append(run)

    def note(self, fault):
        self.cluster.note(fault)

    def declaration(self, run):
        """Records the declaration in the node's configuration."""
        cluster, machine = self.cluster, self.machine
        if not machine.declares:
            return None
        remembers = machine.folder and any(earlier.peer for earlier in self.runs[self.first_of_identity:])
        others = [node for node in cluster.members() if node is not self]
        whole = all(node.ready and node.met and not node.paused for node in others) and bool(machine.join or not others)
        change = Change(CONFIGURED, run, View(CONFIGURED_MARK if remembers else None, whole=whole), cluster.now(),
                        mark=CONFIGURED_MARK, contract=cluster.plan.configured)
        cluster.record.changes.append(change)
        return change

    def watch(self, run, child, change):
        cluster = self.cluster
        line = child.await_line(0, None)
        if line:
            run.peer, run.ready = line["id"], cluster.now()
            for earlier in self.runs[self.first_of_identity:]:
                if earlier is not run and self.machine.folder and earlier.back == NEVER:
                    earlier.peer, earlier.back = run.peer, cluster.now()
            self.ready = run is self.run and run.ended == NEVER
            cluster.log(f"ready {run.name} {run.peer[:6]}")
            self.note(self.last_fault)
        if change:
            change.ended = cluster.now()
            change.view.whole &= bool(line) and cluster.undisturbed(change.began)
            view = self.view(run, CONFIGURED)
            if line and view.mark == CONFIGURED_MARK:
                change.answer, change.replicas = "done", view.replicas
        run.code = child.wait(None)
        if named := re.search("the hand-over of (.*) did not finish", child.started.err()):  # log lines may follow
            run.unfinished = tuple(named[1].split(", "))
            cluster.log(f"{run.name} did not hand over {named[1]}")
        if not run.signalled:
            run.ended, self.ready = cluster.now(), False
        cluster.log(f"ended {run.name} with {run.code} {child.last_error() if run.code not in (0, -9) else ''}")

    def await_ready(self, within):
        deadline = time.monotonic() + within
        while not self.ready and time.monotonic() < deadline:
            time.sleep(0.005)
        return self.ready

    def stop(self, number, kind=""):
        if not self.running():
            return
        run, self.ready = self.run, False
        run.signalled, run.ended = True, self.cluster.now()
        self.last_fault = kind or number.name[3:].lower()
        self.note(self.last_fault)
        self.cluster.log(f"{number.name} {run.name}")
        if number == signal.SIGTERM and not run.peer:
            number = signal.SIGKILL  # the process may have no signal handler yet
        self.child.process.send_signal(number)
        if self.child.wait(self.cluster.patience) is None:
            self.cluster.record.troubles.append(f"{run.name} did not stop")

    def leave(self):
        """An operator whose handover fails stops the node anyway."""
        if self.running() and self.ready:
            run, self.ready = self.run, False
            run.signalled, run.ended = True, self.cluster.now()
            self.cluster.note("leave")
            command = Child(self.cluster, f"leave-{run.name}", ["leave", "-W", "3s"], node=run.name)
            code = command.wait(self.cluster.patience)
            self.cluster.log(f"leave {run.name} from {run.ended:.3f}: exit {code} {command.last_error()}")
            if code not in (0, 8):
                run.terminated = self.cluster.now()
                self.child.process.send_signal(signal.SIGTERM)
            if self.child.wait(self.cluster.patience) is None:
                self.cluster.record.troubles.append(f"{run.name} did not stop")
        self.stop(signal.SIGTERM)

    def pause(self, seconds):
        if not self.running():
            return
        run, began, self.paused = self.run, self.cluster.now(), True
        run.pauses.append((began, NEVER))
        self.cluster.log(f"SIGSTOP {run.name}")
        self.cluster.note("pause")
        self.child.process.send_signal(signal.SIGSTOP)
        self.cluster.healing.wait(seconds)
        self.child.process.send_signal(signal.SIGCONT)
        run.pauses[-1], self.paused = (began, self.cluster.now()), False
        self.cluster.log(f"SIGCONT {run.name}")
        self.cluster.note("pause")

    def ask(self, run, *requests):
        """Returns the items that the control socket gives for each request, or None."""
        answers, unanswered = [[] for _ in requests], len(requests)
        try:
            with socket.socket(socket.AF_UNIX) as link:
                link.settimeout(0.1 if self.paused else 5)
                link.connect(self.cluster.lab.socket_path(run.name))
                link.sendall("".join(json.dumps({"id": i + 1, **request}) + "\n"
                                     for i, request in enumerate(requests)).encode())
                for line in link.makefile("rb"):
                    answer = json.loads(line)
                    if answer.get("item") and answer["id"]:
                        answers[answer["id"] - 1].append(answer["item"])
                    unanswered -= bool(answer.get("done"))
                    if not unanswered:
                        return answers
        except (OSError, ValueError):
            pass
        return None

    def view(self, run, name):
        answers = self.ask(run, {"do": "topics"}, {"do": "peers"})
        if not answers or any(item["t"] == "error" for items in answers for item in items):
            return View()
        for item in answers[0]:
            self.cluster.record.replicas.setdefault(item["topic"], set()).update(item["replicas"])
        topic = next((item for item in answers[0] if item["topic"] == name), None)
        linked = {item["id"] for item in answers[1]}
        whole = all(node.ready and not node.paused and (node is self or node.run.peer in linked)
                    for node in self.cluster.members()) and not self.cluster.record.is_cut(self.cluster.now())
        self.met |= whole and run is self.run
        return View(mark_in(topic), tuple(topic["replicas"]) if topic else (), whole, self.met and run is self.run)


class Leaf(Member):
    """A device with a data folder and an outbox. It is no member of the cluster, and its faults excuse no node."""

    def role(self):
        """By default, an idle leaf needs two minutes to notice a link that a partition has ended."""
        return ["--leaf", "--set", "node.keep_alive=5s"]

    def register(self, run):
        run.leaf = self.machine.name
        self.cluster.record.leaves.append(run)

    def note(self, fault):
        pass

    def view(self, run, name):
        """A leaf asks only its parent. The view is whole if every node is up and has been linked to all others."""
        topics = (self.ask(run, {"do": "topics"}) or [None])[0]
        if topics is None or any(item["t"] == "error" for item in topics):
            return View()
        topic = next((item for item in topics if item["topic"] == name), None)
        whole = all(node.ready and node.met and not node.paused for node in self.cluster.members())
        whole = whole and not self.cluster.record.is_cut(self.cluster.now())
        return View(mark_in(topic), tuple(topic["replicas"]) if topic else (), whole)


class Cluster:
    def __init__(self, plan, patience, site, on_start):
        self.on_start = on_start
        self.plan, self.patience, self.lab, self.record = plan, patience, Lab(), Record()
        self.site = site(self.lab, [*plan.machines, *plan.leaves])
        self.lines, self.gone, self.closed = [], set(), False
        self.guest_puts = []  # the commands that may create a map
        self.spawning = threading.Semaphore(SPAWNS_AT_ONCE)
        self.healing, self.origin = threading.Event(), time.monotonic()
        self.nodes = {name: Member(self, machine) for name, machine in plan.machines.items()}
        self.leaves = {name: Leaf(self, machine) for name, machine in plan.leaves.items()}
        with open(self.lab.path("declaring.toml"), "w") as file:
            file.write(f'[topics."{CONFIGURED}"]\nretain_for = "{retention(CONFIGURED_MARK)}"\n')
            file.writelines(f'{field} = "{value}"\n' for field, value in vars(plan.configured).items())

    def now(self):
        return time.monotonic() - self.origin

    def log(self, text):
        self.lines.append(f"{self.now():7.3f} {text}")

    def note(self, fault):
        self.record.incidents.append((self.now(), fault))

    def members(self):
        return [node for node in self.nodes.values() if node.member]

    def is_adrift(self, since):
        """True if the first node may have been an overlay of its own since then.

        Without a data folder and an address to join, it knows nothing after a restart until the others reach it.
        """
        first = self.nodes["a"]
        return bool(first.runs) and first.run.blank and (not first.met or first.runs[-2].ended > since)

    def end_guest_puts(self):
        """A guest dials until its time is up, so it could create its map at a first node that is adrift."""
        while self.guest_puts:
            child = self.guest_puts.pop()
            child.is_abandoned = True
            child.started.kill()

    def undisturbed(self, since):
        """True if no node has stopped, paused or been cut off since that time."""
        return not self.record.is_cut(since, self.now()) and not any(
            since < run.ended < NEVER or any(until > since for _, until in run.pauses) for run in self.record.nodes)

    def partition(self, side, seconds, resets):
        began = self.now()
        self.record.cuts.append((began, NEVER))
        self.site.cut(side, resets)
        self.note("partition")
        self.log(f"CUT {side} {'with resets' if resets else 'silently'}")
        self.healing.wait(seconds)
        self.site.mend(side)
        self.note("partition")
        self.log(f"MEND {side}")
        # TCP doubles its timeouts, so a connection can stay silent for as long again.
        self.record.cuts[-1] = (began, self.now() + (0 if resets else self.now() - began))

    def close(self):
        self.closed = True
        for _ in range(SPAWNS_AT_ONCE):  # waits for the processes that are being started
            self.spawning.acquire()
        self.spawning.release(SPAWNS_AT_ONCE)
        for node in (*self.nodes.values(), *self.leaves.values()):
            if node.runs:
                node.run.signalled = True
        self.lab.close()
