# SPDX-License-Identifier: Apache-2.0
"""Nodes that a test stops and starts again."""
import itertools

import lab
import loopback

ADDRESSES = itertools.count()


def free_address():
    return loopback.address(next(ADDRESSES))


class Host:
    """A node that keeps its address and its arguments across restarts."""

    def __init__(self, test, name, *args, join=None, disk=True):
        self.lab, self.name, self.address = test.lab, name, free_address()
        self.args = list(args) + (["--data-dir", self.lab.path(name)] if disk else [])
        self.join = join.address if join else None
        self.env = {"BOATO_NODE_NAME": name}
        self.start()

    def start(self):
        self.node = self.lab.node(self.name, *self.args, join=self.join, listen=self.address)

    def restart(self):
        self.node.stop()
        self.start()

    @property
    def id(self):
        return self.node.id

    def run(self, *args):
        return self.lab.run(*args, env=self.env)

    def sub(self, *args):
        return self.lab.sub(f"{self.name}-{len(self.lab.processes)}", *args, "--json", env=self.env)

    def history(self, topic):
        return self.run("sub", topic, "--from", "beginning", "--exit-at-end", "-W", "20s").text.split()

    def info(self, topic):
        return self.run("topic", "info", topic, "--json").objects()[0]

    def topics(self):
        return [item["topic"] for item in self.run("topic", "ls", "--json").objects()]


def payloads(subscriber):
    return [event["payload"] for event in subscriber.objects("event")]


class ClusterTest(lab.LabTest):
    def cluster(self, *args, names="abc", **how):
        first = Host(self, names[0], *args, **how)
        hosts = [first] + [Host(self, name, *args, join=first, **how) for name in names[1:]]
        for host in hosts:
            lab.until(lambda: len(host.run("peers", "--json").objects()) >= len(hosts) - 1, "all nodes are linked")
        return hosts

    def done(self, result):
        self.assertEqual(result.code, 0, result.error)
        return result
