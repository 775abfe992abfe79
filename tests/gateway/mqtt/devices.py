#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What devices and bridges do: wills across reconnections, MQTT 3.1, $SYS, and a mosquitto bridge."""
import os
import pathlib
import shutil
import signal
import unittest

from harness import Gateways, Process, main, until
from raw import PUBACK, SUBACK, Raw, unique

MOSQUITTO = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")


def setUpModule():
    global CLUSTER, A, B, C
    CLUSTER = Gateways("mqtt")
    unittest.addModuleCleanup(CLUSTER.close)
    A, B, C = CLUSTER.nodes


class Case(unittest.TestCase):
    def setUp(self):
        self.name = unique("name")

    def connect(self, port, client=None, version=4, **more):
        connection = Raw(port, version)
        self.addCleanup(connection.close)
        connection.connect(client, **more)
        self.assertEqual(connection.connack.reason, 0)
        return connection

    def subscriber(self, port, text):
        client = self.connect(port)
        self.assertEqual(client.subscribe(text, 1), 1)
        return client

    def payloads(self, client, count):
        return [client.message().payload.decode() for _ in range(count)]


class Wills(Case):
    def device(self, node, name):
        """It announces itself as Tasmota does."""
        client = self.connect(node.port, name, will=dict(name=name, payload="Offline", qos=1, retain=True))
        client.publish(name, "Online", retain=True)
        client.ping()
        return client

    def retained(self, node, name):
        return self.payloads(self.subscriber(node.port, name), 1)[0]

    def test_the_will_of_a_half_open_connection_precedes_the_next_one(self):
        watcher = self.subscriber(C.port, self.name)
        self.device(A, self.name)
        self.assertEqual(self.payloads(watcher, 1), ["Online"])
        for node in (A, B, B, A):
            self.device(node, self.name)
            self.assertEqual(self.payloads(watcher, 2), ["Offline", "Online"])
            self.assertEqual(self.retained(C, self.name), "Online")

    def test_a_will_survives_a_suspension_right_after_the_connack(self):
        watcher = self.subscriber(B.port, self.name)
        moved = self.connect(C.port, self.name, will=dict(name=self.name, payload="Offline", qos=1, retain=True))
        os.kill(C.pid, signal.SIGSTOP)
        try:
            moved.close()
            until(lambda: A.run("nodes").text.count("down") == 1, "the node is missed")
            self.device(A, self.name)
        finally:
            os.kill(C.pid, signal.SIGCONT)
        until(lambda: "down" not in A.run("nodes").text, "the node is back")
        later = unique("name")
        self.assertEqual(self.payloads(watcher, 2), ["Offline", "Online"])
        watcher = self.subscriber(B.port, later)
        self.connect(C.port, later, will=dict(name=later, payload="Offline", qos=1)).close()
        self.assertEqual(self.payloads(watcher, 1), ["Offline"])
        self.assertEqual(self.retained(B, self.name), "Online")

    def test_a_node_that_was_suspended_publishes_no_will_of_a_device_that_has_moved(self):
        stays = f"{self.name}-stays"
        moved, staying = self.device(C, self.name), self.device(C, stays)
        os.kill(C.pid, signal.SIGSTOP)
        try:
            moved.close()
            until(lambda: A.run("nodes").text.count("down") == 1, "the node is missed")
            self.device(A, self.name)
        finally:
            os.kill(C.pid, signal.SIGCONT)
        until(lambda: "down" not in A.run("nodes").text, "the node is back")
        # This later will shows that the node has dealt with its closed connections.
        try:
            staying.publish(stays, "Online", 1, retain=True)
        except (AssertionError, OSError):
            # The other nodes have published its will, which ends a connection.
            self.assertEqual(self.retained(B, stays), "Offline")
            staying = self.device(C, stays)
        watcher = self.subscriber(B.port, stays)
        self.assertEqual(self.payloads(watcher, 1), ["Online"])
        staying.close()
        self.assertEqual(self.payloads(watcher, 1), ["Offline"])
        self.assertEqual(self.retained(B, self.name), "Online")


class Clients(Case):
    def test_qos_0_follows_an_earlier_message_of_its_name(self):
        watcher, client = self.subscriber(B.port, self.name), self.connect(A.port)
        client.send(client.publish_packet(self.name, "first", 1), client.publish_packet(self.name, "second"))
        client.expect(PUBACK)
        self.assertEqual(self.payloads(watcher, 2), ["first", "second"])

    def test_all_predicates_of_a_subscription_apply(self) -> None:
        client = self.connect(A.port, version=5)
        client.subscribe(self.name, 1, user=[("boato-where", "a = 'x'"), ("boato-where", "b = 'x'")])
        for names in ("b", "ab"):
            client.publish(self.name, names, 1, user=[(name, "x") for name in names])
        self.assertEqual(self.payloads(client, 1), ["ab"])

    def test_mqtt_3_1(self):
        old = self.connect(A.port, version=3, protocol="MQIsdp")
        old.send(b"\x8a" + old.subscribe_packet([(self.name, 1)])[1:])
        self.assertEqual(old.expect(SUBACK).payload, b"\1")
        CLUSTER.run("-V", "mqttv31", "-h", "127.0.0.1", "-p", str(B.port), "-t", self.name, "-m", "old", "-q", "2",
                    program="mosquitto_pub").ok()
        self.assertEqual(self.payloads(old, 1), ["old"])

    def test_sys_is_read_only(self):
        self.assertGreater(int(self.payloads(self.subscriber(A.port, "$SYS/broker/clients/connected"), 1)[0]), 0)
        self.assertEqual(self.connect(A.port, version=5).publish("$SYS/broker/version", "forged", 1), 0x87)

    def test_a_session_has_thousands_of_subscriptions(self):
        client = self.connect(A.port)
        client.send(client.subscribe_packet([(f"{self.name}/{number}", 0) for number in range(2000)]))
        self.assertEqual(set(client.expect(SUBACK).payload), {0})
        self.connect(B.port).publish(f"{self.name}/1999", "last")
        self.assertEqual(self.payloads(client, 1), ["last"])

    def test_a_mosquitto_bridge_with_default_settings(self):
        port = CLUSTER.port()
        pathlib.Path(CLUSTER.path("edge.conf")).write_text(
            f"listener {port} 127.0.0.1\nallow_anonymous true\n"
            f"connection site\naddress 127.0.0.1:{A.port}\ntopic site/# both 1\n")
        self.connect(B.port).publish("site/retained", "kept", 1, retain=True)
        edge = Process(CLUSTER, "edge", [MOSQUITTO, "-c", "edge.conf"])
        edge.need(lambda: "running" in edge.err(), "its start")
        ends = self.subscriber(port, "site/#"), self.subscriber(B.port, "site/#")
        for end in ends:
            self.assertEqual(self.payloads(end, 1), ["kept"])
        # An echo would come before the next message.
        for sender, text in zip(ends * 2, ("up", "down", "up again", "down again")):
            sender.publish("site/news", text, 1)
            for end in ends:
                self.assertEqual(self.payloads(end, 1), [text])


if __name__ == "__main__":
    main()
