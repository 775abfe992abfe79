#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the tests of programs.py against three RabbitMQ nodes, which it starts. tools/check does not run it."""
import os
import sys
import tempfile
import unittest

import programs
from amqp_lab import HERE, AmqpTest

sys.path.insert(0, os.path.join(HERE, "..", "..", "..", "tools", "bench"))
from queue_clusters import RabbitMq  # noqa: E402

if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="boato-rabbitmq-") as folder:
        rabbitmq = RabbitMq("", folder)
        try:
            rabbitmq.start()
            AmqpTest.ports = rabbitmq.ports
            unittest.main(programs, ["Clients", "SixUses", "Messages", "Topology"], verbosity=2)
        finally:
            rabbitmq.close()
