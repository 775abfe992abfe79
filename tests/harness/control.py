# SPDX-License-Identifier: Apache-2.0
"""A client of a node's control socket (docs/control.md)."""
import itertools
import json
import socket
import threading

from .environment import PATIENCE


class Control:
    """A connection that ends with its lab at the latest."""

    def __init__(self, lab, name):
        self.socket = lab.resources.enter_context(socket.socket(socket.AF_UNIX))
        self.socket.settimeout(PATIENCE)
        self.socket.connect(lab.socket_path(name))
        self.answers = lab.resources.enter_context(self.socket.makefile("rb"))
        self._ids = itertools.count(1)

    def close(self):
        self.answers.close()
        self.socket.close()

    def send_line(self, line):
        self.socket.sendall(line.encode() + b"\n")

    def send(self, **fields):
        self.send_line(json.dumps({"id": 1, "do": "pub", **fields}))

    def read(self):
        return json.loads(self.answers.readline())

    def request(self, **fields):
        """Sends a request with a new id, and returns that id."""
        self.send(id=(number := next(self._ids)), **fields)
        return number

    def ask(self, **fields):
        """Sends a request, and returns the item that ends it."""
        number = self.request(**fields)
        while (answer := self.read())["id"] != number or not answer.get("done"):
            pass
        return answer.get("item", {})

    def next_item(self, **like):
        """The next item that has these fields."""
        while not like.items() <= (item := self.read().get("item", {})).items():
            pass
        return item

    def outcome(self):
        """The item of the next answer that ends a request."""
        while not (answer := self.read()).get("done"):
            pass
        return answer.get("item")

    def exchange(self, requests, counts, wanted=None):
        """Sends the requests with ids from 1, and reads until `counts` was true of `wanted` answers: one for each."""
        lines = [json.dumps({"id": n + 1, **request}) for n, request in enumerate(requests)]
        sender = threading.Thread(target=self.send_line, args=("\n".join(lines),), daemon=True)
        sender.start()
        left = len(lines) if wanted is None else wanted
        while left > 0:
            answer = self.read()
            if answer.get("item", {}).get("t") in ("error", "refused", "unknown"):
                raise AssertionError(f"a request failed: {answer}")
            left -= bool(counts(answer))
        sender.join()
