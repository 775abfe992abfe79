# SPDX-License-Identifier: Apache-2.0
"""The base of the conformance tests. They share one broker, which the first of them starts."""
import functools
import unittest

from raw import Raw, start_brokers, unique

MALFORMED, PROTOCOL_ERROR = 0x81, 0x82
MESSAGE_PROPERTIES = dict(utf8=1, content_type="text/plain", response_topic="an/answer", correlation=b"\0\xff",
                          user=[("z", "1"), ("a", "2"), ("m", "")])


@functools.cache
def port():
    return start_brokers(size=1).nodes[0].port


class Case(unittest.TestCase):
    def setUp(self):
        self.name = unique()

    def open(self, version=5):
        client = Raw(port(), version)
        self.addCleanup(client.close)
        return client

    def connect(self, client=None, version=5, **more):
        connected = self.open(version).connect(client, **more)
        self.assertEqual(connected.connack.reason, 0)
        return connected

    def subscriber(self, text=None, options=0, **more):
        client = self.connect(**more)
        self.assertEqual(client.subscribe(text or self.name, options), options & 3)
        return client

    def resume(self, client, **more):
        client.close()
        resumed = self.connect(client.client, client.version, clean=False, session_expiry=60, **more)
        self.assertEqual(resumed.connack.present, 1)
        return resumed

    def need_nothing_more(self, client, name=None, qos=1):
        self.connect().publish(name or self.name, "last", qos)
        self.assertEqual(client.message().payload, b"last")
