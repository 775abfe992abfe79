# SPDX-License-Identifier: Apache-2.0
"""A node with one disk topic, and what it reports about its store."""
import http.client
import json
import os

import lab


class StoreTest(lab.LabTest):
    def start(self, folder):
        self.folder, self.store = folder, os.path.join(folder, "store")
        self.database = os.path.join(self.store, "events.db")
        self.node = self.lab.node("a", "--data-dir", folder, "--http", "127.0.0.1:0", "--set", "log.format=json")
        self.address = self.logged("node.ready")["http"]

    def create(self, *more, topic="t"):
        created = self.lab.run("topic", "create", topic, "--durability", "disk", "--replicas", "1", *more)
        self.assertEqual(created.code, 0, created.error)

    def logged(self, event):
        def lines():
            return [json.loads(line) for line in self.node.err().split("\n")[:-1] if f'"{event}"' in line]
        return self.node.need(lines, event) and lines()[-1]

    def publish(self, text, topic="t"):
        published = self.lab.run("pub", topic, text, "-W", "50s")
        self.assertEqual(published.code, 0, published.error + self.node.err())

    def history(self, count):
        return self.lab.run("sub", "t", "--from", "beginning", "-C", str(count), "-W", "50s").text.split()

    def state(self):
        return self.lab.run("status", "--json").objects()[0]["store"]

    def http(self, path):
        connection = http.client.HTTPConnection(self.address, timeout=lab.PATIENCE)
        self.addCleanup(connection.close)
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
