#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Frameworks with their default settings. Each has its server at one node and its client at another."""
import asyncio
import os
import queue
import shutil
import subprocess
import unittest

import aio_pika.patterns
import oslo_messaging
from amqp_lab import HERE, AmqpTest
from harness import PATIENCE, SOURCE, Gateways, main
from oslo_config import cfg

PROGRAMS, MODULES = os.path.join(HERE, "clients"), os.path.join(SOURCE, "build", "amqp-clients")


def setUpModule():
    os.makedirs(MODULES, exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(os.path.join(PROGRAMS, name), MODULES)
    subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=MODULES, check=True)
    if not AmqpTest.ports:
        cluster = Gateways("amqp")
        unittest.addModuleCleanup(cluster.close)
        AmqpTest.ports = [node.port for node in cluster.nodes]


class Frameworks(AmqpTest):
    def output_of(self, interpreter, program):
        done = subprocess.run([interpreter, os.path.join(PROGRAMS, program), *map(str, self.ports[:2])], text=True,
                              env={**os.environ, "NODE_PATH": os.path.join(MODULES, "node_modules")},
                              capture_output=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_nestjs(self):
        self.assertEqual(self.output_of("node", "nest.js"), "6\n")

    def test_moleculer(self):
        self.assertEqual(self.output_of("node", "moleculer.js"), "6\n")

    def test_rhea(self):
        self.assertEqual(self.output_of("node", "rhea.js"), "3000 accepted, 3000 received in order\n")

    def test_php_amqplib(self):
        self.assertEqual(self.output_of("php", "delay.php"), "later\n")

    def test_aio_pika_rpc(self):
        async def call():
            first, second = [await aio_pika.connect_robust(f"amqp://127.0.0.1:{port}") for port in self.ports[:2]]
            async with first, second:
                server, caller = [await aio_pika.patterns.RPC.create(await each.channel()) for each in (first, second)]
                await server.register("multiply", lambda *, x, y: x * y, auto_delete=True)
                return await asyncio.wait_for(caller.proxy.multiply(x=2, y=3), PATIENCE)
        self.assertEqual(asyncio.run(call()), 6)

    def test_oslo_messaging(self):
        told = queue.Queue()

        class Endpoint:
            def add(self, context, first, second):
                return first + second

            def tell(self, context, text):
                told.put(text)
        first, second = (oslo_messaging.get_rpc_transport(cfg.CONF, f"rabbit://guest:guest@127.0.0.1:{port}/")
                         for port in self.ports[:2])
        server = oslo_messaging.get_rpc_server(first, oslo_messaging.Target(topic="compute", server="one"),
                                               [Endpoint()], "threading")
        server.start()
        for step in (first.cleanup, second.cleanup, server.wait, server.stop):
            self.addCleanup(step)
        client = oslo_messaging.RPCClient(second, oslo_messaging.Target(topic="compute"))
        self.assertEqual(client.call({}, "add", first=2, second=4), 6)
        client.prepare(fanout=True).cast({}, "tell", text="everyone")
        self.assertEqual(told.get(timeout=PATIENCE), "everyone")


if __name__ == "__main__":
    main()
