#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Other people's programs, unchanged: kafkajs, Burrow and rsyslog."""
import json
import os
import shutil
import socket
import subprocess
import urllib.request

from harness import SOURCE, Gateways, main, until
from kafka_lab import KafkaTest, address

PROGRAMS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients")
MODULES = os.path.join(SOURCE, "build", "kafka-clients")
# Burrow insists on a ZooKeeper address, but needs the server only for notifications.
BURROW = """[general]
pidfile="burrow.pid"
[zookeeper]
servers=["{unused}"]
root-path="/"
[client-profile.new]
kafka-version="0.11.0"
[cluster.boato]
class-name="kafka"
client-profile="new"
servers=["{broker}"]
offset-refresh=1
[consumer.boato]
class-name="kafka"
client-profile="new"
cluster="boato"
servers=["{broker}"]
[httpserver.default]
address="{http}"
"""
RSYSLOG = """module(load="imtcp")
module(load="omkafka")
input(type="imtcp" address="127.0.0.1" port="{port}")
action(type="omkafka" broker=["{broker}"] topic="syslog")
"""


class Programs(KafkaTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Gateways("kafka")
        cls.addClassCleanup(cls.cluster.close)
        cls.node = cls.cluster.nodes[0]

    def configure(self, name, template, **values):
        with open(self.cluster.path(name), "w") as file:
            file.write(template.format(broker=address(self.node), **values))
        return file.name

    def test_kafkajs(self):
        os.makedirs(MODULES, exist_ok=True)
        shutil.copy(os.path.join(PROGRAMS, "package.json"), MODULES)
        subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=MODULES, check=True)
        done = self.cluster.run(os.path.join(PROGRAMS, "admin.js"), address(self.node), program="node",
                                env={"NODE_PATH": os.path.join(MODULES, "node_modules")})
        self.assertEqual((done.code, done.text.splitlines()), (0, ["5000 3", "b", "Stable", "true"]), done.error)

    def test_burrow_shows_the_lag_of_a_group(self):
        self.kcat(self.node, "-P", "-t", "backlog", stdin="x\n" * 10)
        http = self.cluster.address()
        self.configure("burrow.toml", BURROW, http=http, unused=self.cluster.address())
        burrow = self.cluster.start("burrow", "-config-dir", self.cluster.folder, program="/usr/bin/Burrow")
        self.addCleanup(burrow.kill)

        def ask(path):
            try:
                with urllib.request.urlopen(f"http://{http}/v3/kafka/boato/{path}") as response:
                    return json.load(response)
            except OSError:
                return {}
        burrow.need(lambda: ask("topic/backlog").get("offsets") == [10], "the end offset")
        self.kcat(self.node, "-G", "slow", "-X", "auto.offset.reset=earliest", "-c", "4", "backlog")
        burrow.need(lambda: ask("consumer/slow").get("topics", {}).get("backlog", [{}])[0].get("current-lag") == 6,
                    "a lag of 6")

    def test_rsyslog(self):
        port = self.cluster.port()
        settings = self.configure("rsyslog.conf", RSYSLOG, port=port)
        rsyslog = self.cluster.start("rsyslog", "-n", "-iNONE", "-f", settings, program="/usr/sbin/rsyslogd")
        self.addCleanup(rsyslog.kill)
        with socket.socket() as sender:
            until(lambda: sender.connect_ex(("127.0.0.1", port)) == 0, "rsyslog listens")
            sender.sendall(b"<14>Jan  1 00:00:00 host app: the disk is full\n")
        until(lambda: "syslog" in self.node.topics(), "the topic")
        until(lambda: "the disk is full" in self.kcat(self.node, "-C", "-t", "syslog", "-e"), "the message")


if __name__ == "__main__":
    main()
