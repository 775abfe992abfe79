# SPDX-License-Identifier: Apache-2.0
"""The base of the tests in network namespaces."""
import harness
from harness import LabTest, as_lines, payloads
from harness.network import Network, require_namespaces


class NetworkTest(LabTest):
    def setUp(self):
        super().setUp()
        self.net = Network(self.lab)

    def need_delivery(self, publisher, subscribers, topic="news", count=5):
        """Each of the nodes `subscribers` receives what the node `publisher` publishes, once and in order."""
        subs = [node.sub(topic) for node in subscribers]
        sent = [f"{publisher.name}-{i}" for i in range(count)]
        publisher.run("pub", topic, "--lines", "--wait-subs", str(len(subs)), "-W", "40s", stdin=as_lines(sent)).ok()
        for sub in subs:
            self.need_payloads(sub, sent)
            sub.stop()

    def need_payloads(self, sub, expected):
        sub.need(lambda: len(payloads(sub)) >= len(expected), f"{len(expected)} events")
        self.assertEqual(payloads(sub), expected)


def main():
    require_namespaces()
    harness.main()
