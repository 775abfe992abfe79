# SPDX-License-Identifier: Apache-2.0
"""What the tests of queues share. With BOATO_FULL=1 they use the sizes and pauses of the acceptance runs."""
import os
import sys

from harness import PATIENCE, LabTest, Process, as_lines, until

WORKER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "queue_worker.py")


def numbered(count, prefix=""):
    return [f"{prefix}{i}" for i in range(count)]


class Worker(Process):
    def __init__(self, test, host, queue, *args):
        super().__init__(test.lab, "worker", [sys.executable, WORKER, test.lab.socket_path(host.name), queue, *args])

    def ready(self):
        self.need(lambda: "ready" in self.lines(), "that it is ready")
        return self

    def said(self, word):
        return [line.split()[1] for line in self.lines() if line.startswith(word + " ")]


class QueueTest(LabTest):
    def queue(self, host, *args, stdin=b""):
        return host.run("queue", *args, stdin=stdin, within=10 * PATIENCE)

    def ok(self, host, *args, stdin=b""):
        return self.done(self.queue(host, *args, stdin=stdin)).text

    def put(self, host, queue, texts, *args):
        self.ok(host, "put", queue, "--lines", "-W", "60s", *args, stdin=as_lines(texts))

    def get(self, host, queue, *args):
        return self.done(self.queue(host, "get", queue, "--json", "-W", "60s", *args)).objects()[0]

    def info(self, host, queue):
        return self.done(self.queue(host, "info", queue, "--json", "-W", "60s")).objects()[0]

    def drain(self, host, queue, count):
        """Takes so many messages, and checks that the queue is empty then."""
        texts = self.ok(host, "watch", queue, "--ack", "--at-once", "500", "-C", str(count), "-W", "300s").splitlines()
        self.assertEqual(self.info(host, queue)["depth"], 0)
        return texts

    def watch(self, host, queue, *args):
        watcher = host.spawn("queue", "watch", queue, "--json", "--ready", *args)
        watcher.need(lambda: "ready" in watcher.err(), "that it is ready")
        return watcher

    def await_figure(self, host, queue, key, value, within=PATIENCE):
        until(lambda: self.info(host, queue)[key] == value, f"{queue} has {key} = {value}", within)
