#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The operator's walk: ordinary actions on real nodes, with no pauses to let things settle.

A seed fixes the actions and their times. The interleaving of the processes differs between runs.
After the actions, all nodes run again and each topic, queue and map is used once more.
checker.py and the files *_checker.py then judge the record.
BOATO_BIN names the folder with the programs. The exit code is 0 if all seeds pass.
"""
import argparse
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
import traceback
from collections import Counter
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from operator import attrgetter

import checker
import sites
from cluster import Child, Cluster, retention
from figures import Figures, Prober
from harness import BIN, PATIENCE, clean_up_on_signals
from hosts import Hosts
from key_actions import KeyActions
from key_checker import check_keys
from leaf_actions import LeafActions
from leaf_checker import check_leaves
from plan import ALL_TOPICS, DISK_QUEUE, GROUP_TOPIC, MAPS, QUEUES, Plan
from queue_actions import QueueActions
from queue_checker import check_queues
from record import NEVER, Change, Ending, Event, Reader, Run
from start_actions import StartActions
from start_checker import check_starts

NODE_VERBS = ("start", "term", "kill", "pause", "shrink", "leave", "retire", "wipe", "copy", "restore")
PASSING_RULES = ("lost", "hole", "missed", "unusable")  # events that are on their way can end these faults
COMMAND_WITHIN = "3s"  # a command that gives up has an unknown outcome, which is no fault


class Walk:
    def __init__(self, plan, patience, site):
        self.plan, self.patience = plan, patience
        self.cluster = Cluster(plan, patience, site, partial(self.background, StartActions(self).subscribe))
        self.record, self.nodes = self.cluster.record, {**self.cluster.nodes, **self.cluster.leaves}
        self.log, self.now = self.cluster.log, self.cluster.now
        self.serial, self.errors, self.threads, self.following = itertools.count(1), [], [], []
        self.partitioning = threading.Lock()
        self.topic_locks = {topic: threading.Lock() for topic in (*ALL_TOPICS, *QUEUES, GROUP_TOPIC)}
        self.queues, self.hosts, self.prober = QueueActions(self), Hosts(self), Prober(self.cluster)
        self.keys, self.leaves = KeyActions(self), LeafActions(self)

    def guarded(self, function, *args, **named):
        try:
            function(*args, **named)
        except Exception:
            self.errors.append(traceback.format_exc())

    def background(self, function, *args, **named):
        thread = threading.Thread(target=self.guarded, args=(function, *args), kwargs=named, daemon=True)
        thread.start()
        self.threads.append(thread)
        return thread

    def join(self):
        while self.threads:
            self.threads.pop().join()

    def act(self):
        """The signals and starts of one node happen in the order of the plan. Nothing else waits."""
        queues = {name: ThreadPoolExecutor(1) for name in self.cluster.nodes}
        try:
            for action in self.plan.actions:
                time.sleep(max(0, action.at - self.now()))
                if action.verb in NODE_VERBS:
                    queues[action.args["node"]].submit(self.guarded, self.operate, action.verb, **action.args)
                else:
                    self.background(attrgetter(action.verb)(self), **action.args)
            self.leaves.await_episodes()
        finally:
            self.cluster.healing.set()
            for queue in queues.values():
                queue.shutdown()

    # Actions.

    def operate(self, verb, node, clock=0, seconds=0, **how):
        node = self.nodes[node]
        with node.busy:
            if verb == "start":
                node.start(clock)
            elif verb == "pause":
                node.pause(seconds)
            elif verb in ("term", "kill"):
                node.stop(signal.SIGKILL if verb == "kill" else signal.SIGTERM)
            else:
                getattr(self.hosts, verb)(node, **how)

    def partition(self, **how):
        with self.partitioning:
            if self.cluster.site.can_partition:
                self.cluster.partition(**how)

    def roll(self, nodes):
        """Restarts each node, and waits for its ready line. The operator gives up if a node stays away."""
        for node in (self.nodes[name] for name in nodes):
            with node.busy:
                if not node.ready or self.cluster.healing.is_set():
                    continue
                clock = node.run.clock
                node.stop(signal.SIGTERM)
                node.start(clock)
            if not node.await_ready(5):
                return

    def enter(self, name, topic):
        """Returns the run of a node, the time and the node's view. Returns None if the node does not come up."""
        node = self.nodes[name]
        if not node.await_ready(2):
            return None
        run, began = node.run, self.now()
        return run, began, node.view(run, topic)

    def command(self, run, name, guest, args, **more):
        """Starts a command at a node, or as a guest that joins through the node. Returns it and its peer's run."""
        if not guest:
            return Child(self.cluster, f"{args[0]}-{run.name}", args, node=run.name, **more), run
        own = Run(f"guest{next(self.serial)}-via-{run.name}", clock=more.get("clock", 0), entry=run)
        node = self.nodes[name]
        return Child(self.cluster, own.name, [*args, "--join", node.address], enter=node.enter, **more), own

    def change(self, node, topic, args, **declared):
        with self.topic_locks[topic]:
            entered = self.enter(node, topic)
            if not entered:
                return None
            run, began, view = entered
            change = Change(topic, run, view, began, **declared)
            self.record.changes.append(change)
            child, _ = self.command(run, node, False, ["topic", *args])
            code = child.wait(self.patience)
            change.ended = self.now()
        view.whole &= self.cluster.undisturbed(began)
        change.answer = {0: "done", 4: "refused", 5: "refused"}.get(code, "unknown")
        if code == 0 and child.items:
            change.replicas = tuple(child.items[0][1].get("replicas", ()))
        self.log(f"topic {' '.join(args)} at {run.name} from {began:.3f}, {show(view)}: exit {code} "
                 f"{[peer[:6] for peer in change.replicas]} {child.last_error() if code else ''}")
        return change

    def create(self, node, topic, mark, contract, centralised, then):
        args = ["create", topic, "--retain", retention(mark)] + (["--sequencer", "centralised"] if centralised else [])
        args += [word for field, value in vars(contract).items() for word in (f"--{field}", value)]
        if self.change(node, topic, args, mark=mark, contract=contract, centralised=centralised) and then:
            self.publish(then, topic)

    def remove(self, node, topic):
        self.change(node, topic, ["rm", topic])

    def update(self, node, topic, replicas):
        """Changes the number of replicas. The retention stays, because it carries the declaration's mark."""
        with self.topic_locks[topic]:
            entered = self.enter(node, topic)
            if entered and entered[2].mark:
                self.record.resizes.append((self.now(), topic))
                self.administer(entered[0], node, "update", topic, "--replicas", str(replicas))

    def administer(self, run, node, *args):
        child, _ = self.command(run, node, False, ["topic", *args])
        code = child.wait(self.patience)
        self.log(f"topic {' '.join(args)} at {run.name}: exit {code} {child.last_error() if code else ''}")
        return code == 0

    def publish(self, node, topic, count=1, guest=False, asked="", clock=0, expect=None):
        """Publishes events one after the other, so that each answer belongs to a known payload."""
        entered = self.enter(node, topic)
        if not entered:
            return []
        entry, began, view = entered
        args = ["pub", topic, "--lines", "-W", COMMAND_WITHIN] + (["--receipt", asked] if asked else [])
        args += [] if expect is None else ["--expect", str(expect)]
        child, run = self.command(entry, node, guest, args, clock=clock, stdin=subprocess.PIPE)
        events = []
        for index in range(count):
            event = Event(topic, f"e{next(self.serial)}", run, view, began, asked=asked, expect=expect)
            events.append(event)
            self.record.events.append(event)
            try:
                child.process.stdin.write(f"{event.payload}\n".encode())
            except BrokenPipeError:
                pass
            event.receipt = line = child.await_line(index, self.patience) or {}
            event.ended, event.answer = self.now(), line.get("t", "unknown")
            self.log(f"pub {topic} {event.payload} {asked} at {run.name} from {began:.3f}, {show(view)}: {brief(line)}")
            if event.answer != "receipt":
                break
        child.process.stdin.close()
        code = child.wait(self.patience)
        view.whole &= self.cluster.undisturbed(began)
        if guest:
            run.ended, run.code = self.now(), code
            if entry.ended < NEVER:  # the guest may have joined a later start of the node
                view.mark, view.met = None, False
        return events

    def compare_and_set(self, node, topic, guest):
        """Expects the newest number that any receipt has shown. A refusal names the right one for a second try."""
        receipts = [event.receipt for event in self.record.events if event.topic == topic and event.answer == "receipt"]
        for event in self.publish(node, topic, guest=guest, expect=receipts[-1].get("number", 0) if receipts else 0):
            if event.receipt.get("code") == "expect_failed":
                self.publish(node, topic, guest=guest, expect=event.receipt.get("number", 0))

    def reader(self, node, guest, pattern, kind, args, final=False):
        entered = self.enter(node, pattern)
        if not entered:
            return None, None
        entry, began, view = entered
        child, run = self.command(entry, node, guest, ["sub", pattern, *args])
        reader = Reader(pattern, kind, run, view, began, final=final, items=child.items)
        self.record.readers.append(reader)
        self.log(f"sub {pattern} {kind} at {run.name} from {began:.3f}, {show(view)}")
        return reader, child

    def subscribe(self, node, pattern, guest=False):
        reader, child = self.reader(node, guest, pattern, "live", [])
        if reader:
            self.following.append((reader, child, node))
        return reader

    def read(self, node, topic, kind, guest=False, final=False):
        args = ["--from", "beginning"] if kind == "history" else ["--durable", "walk"]
        within = f"{self.patience:g}s" if final else COMMAND_WITHIN
        reader, child = self.reader(node, guest, topic, kind, args + ["--exit-at-end", "-W", within], final)
        if not reader:
            return None
        code = child.wait(self.patience)
        reader.ended = self.now()
        # Exit code 8 reports gaps. The checker judges the events that they leave out.
        reader.complete = code in (0, 8) and any(checker.is_state(item, "live") for _, item in child.items)
        self.log(f"{checker.describe(reader)}: exit {code} {child.last_error()}")
        return reader

    # The end.

    def until(self, condition):
        deadline = time.monotonic() + self.patience
        while not (value := condition()) and time.monotonic() < deadline:
            time.sleep(0.1)
        return value

    def note_ended_readers(self):
        """A guest whose only known node has left may have nobody to dial, so it counts as ended."""
        for reader, child, node in list(self.following):
            if reader.ended == NEVER and (child.finished or reader.run.ended < NEVER or node in self.cluster.gone):
                reader.ended = self.now() if reader.run.ended == NEVER else reader.run.ended
                if child.process.returncode not in (None, 3) and reader.run.ended == NEVER:
                    self.record.troubles.append(f"{checker.describe(reader)} ended: {child.last_error()}")

    def heal(self):
        self.log("the faults end")
        for node in (*self.cluster.members(), *self.cluster.leaves.values()):
            with node.busy:
                node.start()
        self.join()
        members = self.cluster.members()
        self.until(lambda: all(node.ready or not node.running() for node in members))
        self.record.troubles += [f"{node.run.name} is not ready" for node in members if not node.ready]
        self.hosts.forget_the_lost()
        return [node for node in members if node.ready]

    def examine(self, topic, nodes):
        """Publishes at each node, expects the event at the next node, and reads what the replicas store."""
        ending = self.record.endings[topic] = Ending()

        def agreed():
            views = [node.view(node.run, topic) for node in nodes]
            ending.replicas = views[0].replicas
            ending.mark = views[0].mark if len({(view.mark, view.replicas) for view in views}) == 1 else None
            return ending.mark is not None and all(view.met for view in views)

        if not self.until(agreed):
            views = "; ".join(show(node.view(node.run, topic)) for node in nodes)
            ending.trouble = f"the nodes are not all linked, or disagree: {views}"
            return
        names = [node.machine.name for node in nodes]
        reader = self.subscribe(names[-1], topic)
        self.subscribe(names[0], topic)  # after the loss of a subscriber, only another peer can acknowledge an event

        def delivered(name):
            acknowledged = [event.payload for event in self.publish(name, topic) if event.answer == "receipt"]
            sent[name].update(acknowledged)
            time.sleep(0.02)
            return any(item.get("payload") in sent[name] for _, item in list(reader.items))

        sent = {name: set() for name in names}
        if not self.until(lambda: any(checker.is_state(item, "ready") for _, item in list(reader.items))):
            ending.trouble = f"a new subscriber at {reader.run.name} does not become ready"
        for name in names:
            if not ending.trouble and not self.until(lambda: delivered(name)):
                ending.trouble = f"no event from {name} is acknowledged and delivered at {reader.run.name}"
        if not ending.trouble and not self.until(agreed):  # the set of replicas may have grown meanwhile
            ending.trouble = "the nodes no longer agree on the topic"
        if not ending.trouble and checker.Topic(self.record, topic).contract.disk:
            for kind in ("durable", "history"):
                if not self.until(lambda: self.read(names[0], topic, kind, final=True).complete):
                    ending.trouble = f"a {kind} reader at {names[0]} does not reach the end"

    def judge(self, nodes):
        """Waits for events that are still on their way. An earlier final history counts as an ordinary one."""
        faults = self.check_topics()
        if self.record.leaf_troubles or any(ending.trouble for ending in self.record.endings.values()):
            return faults
        deadline = time.monotonic() + self.patience
        while any(fault.rule in PASSING_RULES for fault in faults) and time.monotonic() < deadline:
            time.sleep(0.5)
            for topic in {fault.topic for fault in faults if fault.rule == "lost"}:
                earlier = [r for r in self.record.readers if r.final and r.kind == "history" and r.pattern == topic]
                if earlier and self.read(nodes[0].machine.name, topic, "history", final=True).complete:
                    for reader in earlier:
                        reader.final, reader.repeated = False, True
            faults = self.check_topics()
        return faults

    def check_topics(self):
        self.note_ended_readers()
        self.record.excused.clear()
        return checker.check(self.record) + check_leaves(self.record) + check_starts(self.record)

    def perform(self):
        self.prober.start()
        self.act()
        nodes = self.heal()
        if len(nodes) < len(self.cluster.members()):
            return [fault for fault in checker.check(self.record) if fault.rule != "unusable"]
        self.leaves.drain()
        for topic in ALL_TOPICS:
            self.background(self.examine, topic, nodes)
        for queue in (*QUEUES, GROUP_TOPIC):
            self.background(self.queues.examine, queue, nodes)
        for topic in MAPS:
            self.background(self.keys.examine, topic, nodes)
        self.join()
        self.prober.stop()
        if any(node.run.folder for node in nodes):  # the other queues may have forwarded messages since
            self.queues.drain(DISK_QUEUE, [node.machine.name for node in nodes])
        for node in nodes:
            for item in (node.ask(node.run, {"do": "topics"}) or [[]])[0]:
                name = item.get("topic", "").removeprefix("boato/queue/")
                name = GROUP_TOPIC if name.startswith("group") else name
                if getattr({**self.record.endings, **self.record.queue_endings}.get(name), "trouble", ""):
                    self.log(f"state at {node.run.name}: {json.dumps(item)}")
        return self.judge(nodes) + check_queues(self.record) + check_keys(self.record)

    def transcript(self):
        lines = list(self.cluster.lines)
        for reader in self.record.readers:
            if reader.repeated:
                continue
            words = [f"{at:.2f}:{item.get('topic', '')[2:] + ':' if reader.wildcard else ''}{word(item)}"
                     for at, item in reader.items if not item.get("state", "").startswith("member_")]
            lines.append(f"{checker.describe(reader)}, until {reader.ended:.2f}: {' '.join(words)}")
        return lines


def show(view):
    return f"mark={view.mark} replicas={[peer[:6] for peer in view.replicas]}{' whole' if view.whole else ''}"


def brief(line):
    peer, _, rest = line.get("id", "").partition(":")
    fields = [f"{key}={line[key]}" for key in ("level", "stored_by", "number", "generation", "detail") if line.get(key)]
    return " ".join([line.get("t", "no answer"), f"{peer[:6]}:{rest}" if peer else "", *fields])


def word(item):
    if item["t"] == "event":
        return item["payload"] + (f"#{item['number']}" if item["number"] else "")
    if item["t"] == "gap":
        span = item.get("between_us") or item.get("numbers") or (item["publisher"][:6], item["first"], item["last"])
        return f"gap({item['reason']} {span})"
    return item.get("state", item["t"]) + (f"({item['detail']})" if item.get("detail") else "")


def walk(seed, options, site):
    one = Walk(Plan(seed, options.seconds), options.patience, site)
    try:
        faults = one.perform()
        transcript, seconds = one.transcript(), one.now()
    finally:
        one.cluster.lab.keep = options.keep
        one.cluster.close()
    failed = bool(faults or one.errors)
    if failed or options.verbose:
        print("\n".join(transcript + one.errors))
    for fault in faults:
        print(f"seed {seed}: FAULT {fault.rule} {fault.topic}: {fault.text}")
    answers, figures = Counter(event.answer for event in one.record.events), Figures.of(one.record)
    print(f"seed {seed}: {'FAILED' if failed else 'passed'} in {seconds:.0f} s; {len(one.record.nodes)} starts, "
          f"{answers['receipt']} receipts, {answers['refused']} refused, {answers['unknown']} unknown; "
          f"{figures.owed} of {figures.on_disk} owed; {len(one.record.key_calls)} calls for keys, "
          f"{figures.from_outboxes} events owed from outboxes, {figures.early} subscriptions at a start")
    if failed:
        print(f"replay: BOATO_BIN={BIN} {os.path.abspath(__file__)} --seed {seed} --seconds {options.seconds:g}")
    sys.stdout.flush()
    return not failed, figures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="the number of walks")
    parser.add_argument("--jobs", type=int, default=1, help="the number of walks at once")
    parser.add_argument("--seconds", type=float, default=7, help="the duration of the actions")
    parser.add_argument("--patience", type=float, default=PATIENCE, help="seconds to wait for a condition")
    parser.add_argument("--keep", action="store_true", help="keep the logs and data folders")
    parser.add_argument("--verbose", action="store_true", help="print the action log of passed walks too")
    options = parser.parse_args()
    clean_up_on_signals()
    seeds = range(options.seed, options.seed + options.seeds)
    with ProcessPoolExecutor(options.jobs, initializer=clean_up_on_signals) as pool:
        results = list(pool.map(partial(walk, options=options, site=sites.choose()), seeds))
    failed = [seed for seed, (passed, _) in zip(seeds, results) if not passed]
    print(sum((figures for _, figures in results), Figures()))
    print(f"{len(failed)} of {options.seeds} seeds failed {failed or ''}")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
