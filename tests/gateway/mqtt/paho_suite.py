#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""usage: paho_suite.py SOURCE [TEST...]

Runs the MQTT 5 interoperability tests of Eclipse Paho against one of three nodes. SOURCE is the source folder of
paho-mqtt 2.1. MQTT_BROKER=mosquitto runs them against mosquitto. Each test gets new brokers, so that one failure
causes no others.
"""
import importlib
import os
import sys
import unittest
from unittest import mock

import raw

if len(sys.argv) < 2:
    sys.exit(__doc__)
source = sys.argv.pop(1)
sys.path[:0] = [os.path.join(source, "src"), os.path.join(source, "tests")]
suite = importlib.import_module("test_mqttv5")


class Paho(suite.Test):
    setUpClass = tearDownClass = classmethod(lambda cls: None)

    def setUp(self):
        """The suite asks Paho's own broker for its port, so that module is replaced."""
        brokers = raw.start_brokers()
        self.addCleanup(brokers.close)
        module = mock.Mock()
        module.brokers.listeners.TCPListeners.server.socket.getsockname.return_value = ("", brokers.nodes[0].port)
        with mock.patch.dict(sys.modules, {"mqtt": module, "mqtt.brokers": module.brokers}):
            super().setUpClass()
        for client in (suite.aclient, suite.bclient):
            self.addCleanup(client.disconnect)


if __name__ == "__main__":
    unittest.main(verbosity=2, buffer=True, warnings="ignore")
