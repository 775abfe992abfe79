# SPDX-License-Identifier: Apache-2.0
"""What the tests of queues share. With BOATO_FULL=1 they use the sizes and pauses of the acceptance runs."""
import os
import sys

import lab
from hosts import ClusterTest

FULL_SIZE = os.environ.get("BOATO_FULL") == "1"
WORKER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "queue_worker.py")


def numbered(count, prefix=""):
    return [f"{prefix}{i}" for i in range(count)]


def as_lines(texts):
    return "".join(f"{text}\n" for text in texts).encode()


class Worker(lab.Process):
    def __init__(self, test, host, queue, *args):
        path = test.lab.path(f"run/boato/{host.name}.sock")
        super().__init__(test.lab, f"worker-{len(test.lab.processes)}", [sys.executable, WORKER, path, queue, *args])

    def ready(self):
        self.need(lambda: "ready" in self.lines(), "that it is ready")
        return self

    def said(self, word):
        return [line.split()[1] for line in self.lines() if line.startswith(word + " ")]


class QueueTest(ClusterTest):
    def queue(self, host, *args, stdin=b""):
        return self.lab.run("queue", *args, env=host.env, stdin=stdin, within=10 * lab.PATIENCE)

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

    def start(self, host, *args):
        return self.lab.start(f"client-{len(self.lab.processes)}", *args, env=host.env)

    def watch(self, host, queue, *args):
        watcher = self.start(host, "queue", "watch", queue, "--json", "--ready", *args)
        watcher.need(lambda: "ready" in watcher.err(), "that it is ready")
        return watcher

    def await_figure(self, host, queue, key, value, within=lab.PATIENCE):
        lab.until(lambda: self.info(host, queue)[key] == value, f"{queue} has {key} = {value}", within)
