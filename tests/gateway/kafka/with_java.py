#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The Java client, which Debian lacks. KAFKA_CLIENTS_JAR names its jar, such as that of conda-forge's trino-server."""
import os
import unittest

from harness import PATIENCE, Gateways, main
from kafka_lab import address

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients", "Admin.java")


class Java(unittest.TestCase):
    def test_admin_producer_and_consumer(self):
        jars = [os.environ["KAFKA_CLIENTS_JAR"], "/usr/share/java/slf4j-api.jar", "/usr/share/java/slf4j-nop.jar"]
        with Gateways("kafka", users={"ann": ("secret", "*", "*")}) as cluster:
            done = cluster.run("-XX:TieredStopAtLevel=1", "-cp", ":".join(jars), PROGRAM, address(cluster.nodes[0]),
                               program="java", within=4 * PATIENCE)
        self.assertEqual((done.code, done.text.splitlines()), (0, ["5000", "3", "0", "1", "10 4999", "Stable", "1"]),
                         done.error)


if __name__ == "__main__":
    main()
