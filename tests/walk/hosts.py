# SPDX-License-Identifier: Apache-2.0
"""The actions of a walk that lose a host or its data.

Before each of them the operator repeats any failed creation and runs `boato nodes check`, as the manual says.
If that fails, the data stays. No other precaution is taken, and no topic is ever recovered by hand.
"""
import contextlib
import os
import shutil
import signal
import threading

from cluster import Child
from plan import ALL_TOPICS, GROUP_TOPIC, MAPS

CHECKS_MAX = 3  # another creation can begin during each check


class Hosts:
    def __init__(self, walk):
        self.walk, self.cluster = walk, walk.cluster
        self.one_at_a_time = threading.Lock()
        self.wiped = set()  # the identities that were in a wiped folder

    def another(self, other_than):
        return next((node for node in self.cluster.members() if node is not other_than and node.ready), None)

    def ask(self, other_than, *args):
        """Runs `boato nodes` at another node, and returns whether it succeeded."""
        asked = self.another(other_than)
        if not asked:
            return False
        child = Child(self.cluster, f"nodes-{asked.run.name}", ["nodes", *args], node=asked.run.name)
        code = child.wait(self.walk.patience)
        self.cluster.log(f"nodes {args[0]} {args[1][:6]} at {asked.run.name}: exit {code} "
                         f"{[item.get('topic') for _, item in child.items]} {child.last_error() if code else ''}")
        return code == 0

    def may_lose(self, node):
        return node.await_ready(2) and (not node.machine.folder or self.check(node))

    def check(self, node):
        """`nodes check` knows only the topics that exist. An undecided creation may have chosen the node too."""
        record = self.cluster.record
        for _ in range(CHECKS_MAX):
            if other := self.another(node):
                self.repeat_creations(other.machine.name)
            began = self.cluster.now()
            if not self.ask(node, "check", node.run.peer):
                return False
            if not record.undecided(began) and not record.is_group_undecided(GROUP_TOPIC, began):
                return True
        self.cluster.log(f"{node.machine.name} keeps its data, because a creation is undecided")
        return False

    def repeat_creations(self, at):
        record = self.cluster.record
        for name, creation in record.undecided(self.cluster.now()).items():
            if name in ALL_TOPICS:
                self.walk.create(at, name, creation.mark, creation.contract, creation.centralised, then=None)
            elif name in MAPS:
                self.walk.keys.create(at, name)
            else:
                self.walk.queues.create(at, name)
        if record.is_group_undecided(GROUP_TOPIC, self.cluster.now()):
            self.walk.queues.take(at, GROUP_TOPIC)

    def is_gone(self, node):
        self.cluster.log(f"{node.machine.name} is gone for good")
        node.member = False
        self.cluster.gone.add(node.machine.name)

    def shrink(self, node):
        with self.one_at_a_time:
            lost = self.may_lose(node)
            node.stop(signal.SIGKILL, "lost host" if lost else "kill")
        if lost:
            self.is_gone(node)

    def leave(self, node):
        self.hand_over(node, node.leave)

    def retire(self, node):
        self.hand_over(node, lambda: node.stop(signal.SIGTERM, "replaced host"))

    def hand_over(self, node, stop):
        with self.one_at_a_time:
            if not self.may_lose(node):
                return
            self.cluster.record.resizes.append((self.cluster.now(), None))
            stop()
        self.is_gone(node)

    def folder_of(self, node, suffix=""):
        return self.cluster.lab.path(node.machine.name + suffix)

    def replace_data(self, node, kind, change):
        """The node is in the register again before the next check, which would otherwise count its old state."""
        with self.one_at_a_time:
            if not self.may_lose(node):
                return
            node.stop(signal.SIGKILL, kind)
            self.cluster.log(f"{kind} of {node.machine.name}")
            change()
            node.start(node.run.clock)
            node.await_ready(2)

    def wipe(self, node, part):
        """Without a part, the identity goes too."""
        def remove():
            with contextlib.suppress(FileNotFoundError):  # the node may have been killed while it started
                shutil.rmtree(os.path.join(self.folder_of(node), part))
            if not part:
                self.wiped.add(node.run.peer)
                node.first_of_identity = len(node.runs)
                shutil.rmtree(self.folder_of(node, "-copy"), ignore_errors=True)
        self.replace_data(node, f"wiped {part or 'folder'}", remove)

    def copy(self, node):
        """Takes a snapshot of the data folder, as a file system would."""
        if not node.await_ready(2):
            return
        node.child.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.child.process.pid, os.WSTOPPED | os.WNOWAIT)
        shutil.rmtree(self.folder_of(node, "-copy"), ignore_errors=True)
        shutil.copytree(self.folder_of(node), self.folder_of(node, "-copy"))
        node.child.process.send_signal(signal.SIGCONT)
        self.cluster.log(f"copy of {node.machine.name}")

    def restore(self, node):
        def put_back():
            shutil.rmtree(self.folder_of(node))
            shutil.copytree(self.folder_of(node, "-copy"), self.folder_of(node))
        if os.path.isdir(self.folder_of(node, "-copy")):
            self.replace_data(node, "restored folder", put_back)

    def forget_the_lost(self):
        """Nodes wait ten minutes for a host that is down, unless the operator says that it will not return.

        A host without a data folder has had another identity in each run.
        """
        runs = [run for name in self.cluster.gone for run in self.cluster.nodes[name].runs]
        for peer in sorted(self.wiped | {run.peer for run in runs if run.peer}):
            self.ask(None, "forget", peer)
