# SPDX-License-Identifier: Apache-2.0
"""Clients of many nodes in one thread: requests and answers as lines of JSON on their control sockets.

Answers are too many to parse each: what is counted is found by its text, and only what is rare is read as JSON.
"""
import json
import re
import selectors
import socket

DONE, ROW, EVENT = re.compile(rb'"done":true'), re.compile(rb'"row":(\d+)'), re.compile(rb'"id":"[a-z2-7]{52}:(\d+):')
RARE = re.compile(rb'"t":"(?:error|refused|unknown|gap|status)"')


class Loop:
    def __init__(self):
        self.selector, self.rows = selectors.DefaultSelector(), 0  # how many have been published

    def turn(self, within):
        """Sends and receives what there is; waits at most so many seconds for the first of it. Whether there was anything."""
        ready = self.selector.select(within)
        for key, events in ready:
            key.data.on_ready(events)
        return bool(ready)


class Connection:
    def __init__(self, loop, path):
        self.loop, self.unsent, self.held, self.last_id, self.gone = loop, bytearray(), b"", 0, False
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(path)
        self.socket.setblocking(False)
        self.events = selectors.EVENT_READ
        loop.selector.register(self.socket, self.events, self)

    def ask(self, request):
        self.last_id += 1
        self.unsent += json.dumps({"id": self.last_id, **request}, separators=(",", ":")).encode() + b"\n"
        self.watch()
        return self.last_id

    def watch(self):
        wanted = selectors.EVENT_READ | (selectors.EVENT_WRITE if self.unsent else 0)
        if wanted != self.events and not self.gone:
            self.events = wanted
            self.loop.selector.modify(self.socket, wanted, self)

    def on_ready(self, events):
        try:
            if events & selectors.EVENT_WRITE:
                del self.unsent[: self.socket.send(self.unsent)]
                self.watch()
            if events & selectors.EVENT_READ:
                got = self.socket.recv(1 << 20)
                if not got:
                    return self.close()
                whole, line, rest = (self.held + got).rpartition(b"\n")
                self.held = rest
                if line:
                    self.on_lines(whole + line)
        except BlockingIOError:
            pass
        except OSError:
            self.close()

    def close(self):
        if not self.gone:
            self.gone = True
            self.loop.selector.unregister(self.socket)
            self.socket.close()

    def rare(self, lines):
        """Lines that are no plain events, accepted events or receipts."""
        return [json.loads(line) for line in lines.splitlines() if RARE.search(line)] if RARE.search(lines) else []


class Publisher(Connection):
    """One stream: the events one process of a node publishes. `rows` are their numbers, in order."""

    def __init__(self, loop, node, probe):
        super().__init__(loop, node.lab.socket_path(node.name))
        self.peer, self.incarnation, self.probe = node.id, None, probe
        self.rows, self.done, self.refused = [], 0, []

    @property
    def outstanding(self):
        return 0 if self.gone else len(self.rows) - self.done

    def publish(self, row, request):
        self.rows.append(row)
        self.ask(request)

    def on_lines(self, lines):
        self.done += len(DONE.findall(lines))
        if self.incarnation is None and (known := EVENT.search(lines)):
            self.incarnation = int(known[1])
        self.refused += [answer for answer in self.rare(lines) if answer["item"]["t"] != "status"]


class Subscriber(Connection):
    """One subscription. What it gets are numbers of rows."""

    def __init__(self, loop, node, topic, where):
        super().__init__(loop, node.lab.socket_path(node.name))
        self.node, self.where, self.got, self.gaps, self.errors = node, where, [], [], []
        self.topic, self.since, self.until, self.lagging = topic, None, None, False  # since, until: numbers of rows
        self.ask({"do": "sub", "pattern": topic, "where": where})

    def end(self):
        self.until = self.loop.rows
        self.close()

    def on_lines(self, lines):
        self.got += map(int, ROW.findall(lines))
        for answer in self.rare(lines):
            item = answer["item"]
            if item["t"] == "gap":
                self.gaps.append(item)
            elif item["t"] != "status":
                self.errors.append(item)
            elif item["state"] == "ready" and item["topic"] == self.topic:
                self.since = self.loop.rows
            elif item["state"] in ("lagging", "live"):
                self.lagging = item["state"] == "lagging"
