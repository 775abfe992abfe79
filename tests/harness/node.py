# SPDX-License-Identifier: Apache-2.0
"""A node as a process, and the commands that use it."""
import contextlib
import http.client
import json
import re

from .environment import BOATO, PATIENCE
from .process import Process
from .waiting import until


class Node(Process):
    """A node keeps its address and its arguments across restarts. A test may change `address`, `join` and `program`.

    `join` is a node, an address, or a list of them. `disk` gives the node a data folder with its name.
    `enter` is a command prefix, such as nsenter. It and `env` apply to the node and to its client commands.
    """

    def __init__(self, lab, name, *args, join=None, listen=None, disk=False, env=None, enter=(), program=BOATO,
                 clock=0, wait=True):
        self.lab, self.name, self.join, self.address = lab, name, join, listen or lab.address()
        self.args = [*args, *(("--data-dir", lab.path(name)) if disk else ())]
        self.env, self.enter, self.program, self.clock = {**(env or {}), "BOATO_NODE_NAME": name}, enter, program, clock
        self.id = None
        self.start(wait=False)
        lab.processes.append(self)
        if wait:
            self.ready()

    def start(self, wait=True):
        words = [*self.enter, self.program, "node", "--name", self.name, "--listen", self.address]
        for seed in self.join if isinstance(self.join, list) else [self.join] if self.join else []:
            words += ["--join", seed.address if isinstance(seed, Node) else seed]
        self._launch(words + self.args, env=self.env, clock=self.clock)
        if wait:
            self.ready()

    def ready(self):
        """Waits for the ready line, and returns its fields."""
        fields = dict(field.split("=", 1) for field in self.need(self.lines, "its ready line")[0].split()[1:])
        self.address, self.id = fields["listen"].split(",")[0] or self.address, fields["id"]
        return fields

    def restart(self):
        self.stop()
        self.start()

    def _client(self):
        return {"env": self.env, "enter": self.enter, "program": self.program}

    def run(self, *args, **how):
        return self.lab.run(*args, **self._client(), **how)

    def spawn(self, *args, **how):
        """Starts a client command in the background."""
        return self.lab.start(f"{args[0]}-at-{self.name}", *args, **self._client(), **how)

    def spawn_ready(self, *args, **how):
        """Starts a client command, and waits for its ready line."""
        return self.lab.ready(f"{args[0]}-at-{self.name}", *args, **self._client(), **how)

    def sub(self, *args, **how):
        """Starts a subscriber that prints JSON, and waits until it is ready."""
        return self.spawn_ready("sub", *args, "--json", **how)

    def status(self):
        return self.run("status", "--json").objects()[0]

    def peers(self):
        return self.run("peers", "--json").objects()

    def topics(self):
        return [item["topic"] for item in self.run("topic", "ls", "--json").objects()]

    def info(self, topic):
        return self.run("topic", "info", topic, "--json").objects()[0]

    def history(self, topic):
        return self.run("sub", topic, "--from", "beginning", "--exit-at-end", "-W", f"{PATIENCE // 3}s").text.split()

    def logged(self, event):
        """Waits for a log line of this event, and returns the last one. The node needs log.format=json."""
        lines = self.need(lambda: [line for line in self.err().split("\n")[:-1] if f'"{event}"' in line], event)
        return json.loads(lines[-1])

    def http_address(self):
        return self.need(lambda: re.search(r'http(?:=|":")([\d.]+:\d+)\D', self.err()), "its HTTP address")[1]

    def http(self, path, **headers):
        """Returns the status and the body of a GET request."""
        with contextlib.closing(http.client.HTTPConnection(self.http_address(), timeout=PATIENCE)) as connection:
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            return response.status, response.read().decode()


def await_links(nodes):
    for node in nodes:
        until(lambda: len(node.peers()) >= len(nodes) - 1, f"{node.name} is linked to the other nodes")


def create_topic(nodes, topic, *args):
    """Creates a topic at the first node, and waits until all nodes know it. Otherwise one might create it again."""
    until(lambda: nodes[0].run("topic", "create", topic, *args).code == 0, f"{topic} is created")
    for node in nodes:
        until(lambda: node.run("topic", "info", topic).code == 0, f"{node.name} knows {topic}")
