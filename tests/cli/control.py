# SPDX-License-Identifier: Apache-2.0
"""A client of a node's control socket (docs/control.md)."""
import json
import socket
import threading

import lab


class Control:
    def __init__(self, place, name):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(lab.PATIENCE)
        self.socket.connect(place.path(f"run/boato/{name}.sock"))
        self.answers = self.socket.makefile("rb")

    def close(self):
        self.answers.close()
        self.socket.close()

    def send_line(self, line):
        self.socket.sendall(line.encode() + b"\n")

    def send(self, **fields):
        self.send_line(json.dumps({"id": 1, "do": "pub", **fields}))

    def read(self):
        return json.loads(self.answers.readline())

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
