#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the portable tests against three RabbitMQ nodes, which it starts. tools/check does not run it."""
import os
import sys
import tempfile
import unittest

from amqp_lab import HERE, AmqpTest

sys.path.insert(0, os.path.join(HERE, "..", "..", "..", "tools", "bench"))
from queue_clusters import RabbitMq  # noqa: E402

PORTABLE = [f"programs.{name}"
            for name in ("Clients", "Extensions", "Exchanges", "SixUses", "Messages", "Topology")] + [
    "semantics", "version_1.Portable", "celery_application.Celery", "frameworks", "large_bodies"]

if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="boato-rabbitmq-") as folder:
        rabbitmq = RabbitMq("", folder)
        rabbitmq.plugins = "rabbitmq_amqp1_0"
        try:
            rabbitmq.start()
            AmqpTest.ports = rabbitmq.ports
            unittest.main(None, argv=[sys.argv[0], *(sys.argv[1:] or PORTABLE)], verbosity=2)
        finally:
            rabbitmq.close()
