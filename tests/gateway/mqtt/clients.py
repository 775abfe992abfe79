#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Real clients against three nodes, with the publisher and the subscriber at different ones.

MQTT_BROKER=mosquitto runs the class Clients against mosquitto.
"""
import base64
import os
import queue
import subprocess
import unittest

import paho.mqtt.client as paho
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

import raw
from harness import Process, main, until
from raw import PUBLISH, Raw, unique


def setUpModule():
    global CLUSTER, A, B, C
    CLUSTER = raw.start_brokers("--set", "mqtt.native=plant/#", "--set", "mqtt.retained_max=1MiB", "--set",
                                "mqtt.filters_max=50",
                                "--set", "http.listen=127.0.0.1:0")
    unittest.addModuleCleanup(CLUSTER.close)
    A, B, C = CLUSTER.nodes


def mosquitto_pub(node, *args, stdin=b""):
    subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(node.port), *args], input=stdin, check=True,
                   timeout=raw.TIMEOUT)


def mosquitto_sub(node, *args):
    """It has subscribed when this returns."""
    process = Process(CLUSTER, unique("sub"),
                      ["stdbuf", "-oL", "mosquitto_sub", "-h", "127.0.0.1", "-p", str(node.port), "-d",
                       "-F", "got %t %r %p", *args])
    process.need(lambda: "received SUBACK" in process.out(), "its SUBACK")
    return process


def printed(process):
    assert process.wait() == 0, process.err()
    return [line[4:] for line in process.lines() if line.startswith("got ")]


class Paho:
    def __init__(self, test, port, version=paho.MQTTv5, transport="tcp"):
        self.client, self.messages, self.answers = paho.Client(unique("paho"), protocol=version,
                                                               transport=transport), queue.Queue(), queue.Queue()
        self.client.on_connect = self.client.on_subscribe = lambda *_: self.answers.put(True)
        self.client.on_message = lambda _client, _data, message: self.messages.put(message)
        self.client.connect("127.0.0.1", port)
        self.client.loop_start()
        test.addCleanup(self.client.loop_stop)
        test.addCleanup(self.client.disconnect)
        self.answers.get(timeout=raw.TIMEOUT)

    def subscribe(self, text, qos):
        self.client.subscribe(text, qos)
        self.answers.get(timeout=raw.TIMEOUT)

    def message(self):
        return self.messages.get(timeout=raw.TIMEOUT)


class Case(unittest.TestCase):
    def setUp(self):
        self.name = unique()

    def connect(self, node, client=None, **more):
        connected = Raw(node.port).connect(client, **more)
        self.addCleanup(connected.close)
        self.assertEqual(connected.connack.reason, 0)
        return connected

    def subscriber(self, node, text=None, options=0, **more):
        client = self.connect(node, **more)
        self.assertEqual(client.subscribe(text or self.name, options), options & 3)
        return client


class Clients(Case):
    def test_publish_and_subscribe(self):
        lines = [str(number) for number in range(50)]
        for version, qos in (("311", "0"), ("5", "1"), ("311", "2")):
            name = unique()
            subscriber = mosquitto_sub(B, "-V", version, "-q", qos, "-t", f"{name}/+", "-C", "50")
            mosquitto_pub(A, "-V", version, "-q", qos, "-t", f"{name}/x", "-l", stdin="\n".join(lines).encode() + b"\n")
            self.assertEqual(printed(subscriber), [f"{name}/x 0 {line}" for line in lines])

    def test_retained_message(self):
        for value in ("one", "two"):
            mosquitto_pub(A, "-q", "1", "-r", "-t", self.name, "-m", value)
            self.assertEqual(printed(mosquitto_sub(C, "-t", self.name, "-C", "1")), [f"{self.name} 1 {value}"])

    def test_will(self):
        watcher = mosquitto_sub(B, "-t", self.name, "-C", "1")
        mosquitto_sub(C, "-t", unique(), "--will-topic", self.name, "--will-payload", "gone").kill()
        self.assertEqual(printed(watcher), [f"{self.name} 0 gone"])

    def test_session_resumes_at_another_node(self):
        client = self.subscriber(A, options=1, session_expiry=60)
        for step, node in enumerate((B, C, A, B)):
            self.connect(C).publish(self.name, f"taken {step}", 1)
            self.assertEqual(client.message().payload, b"taken %d" % step)
            client.disconnect() if step % 2 else client.ping()
            mosquitto_pub(B, "-q", "1", "-t", self.name, "-m", f"waits {step}")
            client = self.connect(node, client.client, clean=False, session_expiry=60)
            self.assertEqual((client.connack.present, client.message().payload), (1, b"waits %d" % step))
            self.connect(C).publish(self.name, "live")
            self.assertEqual(client.message().payload, b"live")

    def test_client_id_moves_to_another_node(self):
        watcher = self.subscriber(C)
        first = self.connect(A, will=dict(name=self.name, payload="gone"))
        second = self.connect(B, first.client)
        self.assertEqual(first.ending(), None if raw.REFERENCE else 0x8E)
        self.assertEqual((watcher.message().payload, second.ping()), (b"gone", []))

    def test_new_filters_miss_and_repeat_nothing(self):
        client, publisher = self.subscriber(B), self.connect(A)
        for number in range(30):
            name = f"{self.name}/{number:02}/{'level' * 8}"
            publisher.send(*(publisher.publish_packet(self.name, f"{number} {part}") for part in range(20)))
            client.subscribe(name)
            publisher.publish(name, "new")
            self.assertEqual([client.message().payload.decode() for _ in range(21)],
                             [f"{number} {part}" for part in range(20)] + ["new"])

    def test_request_and_response_with_paho(self):
        server, caller = Paho(self, A.port), Paho(self, C.port)
        server.subscribe(f"{self.name}/ask", 2)
        caller.subscribe(f"{self.name}/answer", 1)
        asked = Properties(PacketTypes.PUBLISH)
        asked.ResponseTopic, asked.CorrelationData, asked.UserProperty = f"{self.name}/answer", b"17", [("b", "1"),
                                                                                                        ("a", "2")]
        caller.client.publish(f"{self.name}/ask", "ping", 2, properties=asked)
        request = server.message()
        server.client.publish(request.properties.ResponseTopic, "pong", 1, properties=request.properties)
        answer = caller.message()
        self.assertEqual((answer.payload, answer.properties.CorrelationData, answer.properties.UserProperty),
                         (b"pong", b"17", asked.UserProperty))

    def test_websocket_with_paho(self):
        subscriber = Paho(self, B.ports["mqtt_ws"], paho.MQTTv311, "websockets")
        subscriber.subscribe(self.name, 1)
        publisher = Paho(self, A.ports["mqtt_ws"], transport="websockets")
        # With mosquitto 2.0.11, a message of 300 kB does not arrive.
        payloads = [b"", b"x" * 200, os.urandom(3000 if raw.REFERENCE else 300000)]
        for payload in payloads:
            publisher.client.publish(self.name, payload, 1)
        self.assertEqual([subscriber.message().payload for _ in payloads], payloads)

    def test_shared_subscription(self):
        members = [Paho(self, node.port) for node in (B, C)]
        for member in members:
            member.messages = members[0].messages
            member.subscribe(f"$share/workers/{self.name}/#", 1)
        publisher = self.connect(A)
        for number in range(100):
            publisher.publish(f"{self.name}/job", str(number), number % 2)
        self.assertEqual(sorted(int(members[0].message().payload) for _ in range(100)), list(range(100)))


@unittest.skipIf(raw.REFERENCE, "these need boato")
class Gateway(Case):
    def drops(self, node, reason):
        lines = node.http("/metrics")[1].splitlines()
        return sum(int(float(line.split()[-1])) for line in lines if f'reason="mqtt_{reason}"' in line)

    def test_message_reaches_a_native_predicate(self):
        for qos, topic in ((0, "mqtt/live"), (1, "mqtt/kept")):
            publisher = self.connect(A)
            publisher.publish(self.name, "opens the topic", qos)
            native = C.spawn_ready("sub", topic, "-w", "room = 'lab'", "--format", r"%k %a{floor} %p\n", "-C", "1")
            for room in ("hall", "lab"):
                publisher.publish(self.name, room, qos, user=[("room", room), ("floor", "3")])
            self.assertEqual((native.wait(), native.lines()), (0, [f"{self.name} 3 lab"]))

    def test_native_event_reaches_a_client(self):
        client = self.subscriber(B, f"{self.name}/+", 2)
        for qos, topic in ((0, "mqtt/live"), (1, "mqtt/kept")):
            for node in (A, B):
                self.assertEqual(node.run("pub", topic, "data", "-k", f"{self.name}/b", "-a", "floor=3").code,
                                 0)
                got = client.message()
                self.assertEqual((got.name, got.payload, got.qos, got.properties),
                                 (f"{self.name}/b", b"data", qos, {"user": [("floor", "3")]}))

    def test_predicate_of_a_subscription(self):
        client, publisher = self.connect(B), self.connect(A)
        self.assertEqual(client.subscribe(self.name, 1, user=("boato-where", "room >")), 0x83)
        self.assertEqual(client.subscribe(self.name, 1, user=("boato-where", "room = 'lab'")), 1)
        for qos in (0, 1):
            for room in ("hall", "lab"):
                publisher.publish(self.name, room, qos, user=("room", room))
            self.assertEqual(client.message().payload, b"lab")

    def test_native_names(self):
        name = f"plant/{self.name}"
        client, native = self.subscriber(B, "plant/+", 1), C.spawn_ready("sub", name, "-C", "2")
        for qos in (0, 1):
            self.assertEqual(self.connect(A).publish(name, f"qos {qos}", qos), 0)
            got = client.message()
            self.assertEqual((got.name, got.qos), (name, qos))
        self.assertEqual((native.wait(), native.lines()), (0, ["qos 0", "qos 1"]))
        C.run("pub", name, "from boato")
        self.assertEqual(client.message().payload, b"from boato")
        self.assertEqual(self.connect(A).publish("plant//x", "", 1), 0x90)

    def test_shared_message_of_a_closed_client_goes_to_another(self):
        text = f"$share/g/{self.name}"
        first = self.subscriber(B, text, 1)
        self.connect(A).publish(self.name, "job", 1)
        first.expect(PUBLISH)
        second = self.subscriber(C, text, 1)
        first.close()
        self.assertEqual(second.message().payload, b"job")
        second.close()
        until(lambda: "mqtt-share" not in A.run("queue", "ls").text, "the queue is removed")

    def test_stalled_member_holds_only_what_it_was_sent(self):
        text, publisher = f"$share/g/{self.name}", self.connect(A)
        stalled = self.subscriber(B, text, 1, receive_max=1)
        for number in range(10):
            publisher.publish(self.name, str(number), 1)
        held, other = stalled.expect(PUBLISH), self.subscriber(C, text, 1)
        self.assertEqual(sorted(int(got.payload) for got in [held] + [other.message() for _ in range(9)]),
                         list(range(10)))
        other.unsubscribe(text)
        stalled.ack(raw.PUBACK, held.id)
        publisher.publish(self.name, "later", 1)
        self.assertEqual(stalled.message().payload, b"later")

    def test_slow_client_holds_up_only_itself(self):
        slow, quick, publisher = self.subscriber(A, options=1), self.subscriber(A, options=1), self.connect(A)
        for qos, count in ((0, 160), (1, 40)):
            for number in range(count):
                publisher.publish(self.name, b"%d " % number + b"x" * 100000, qos)
                self.assertEqual(int(quick.message().payload.split()[0]), number)
        dropped = self.drops(A, "slow_client")
        got = [slow.message() for _ in range(200 - dropped)]
        self.assertGreater(dropped, 0)
        self.assertEqual([int(one.payload.split()[0]) for one in got if one.qos == 1], list(range(40)))

    def test_quotas(self):
        client = self.connect(A)
        self.assertEqual([client.publish(f"{self.name}/{part}", b"x" * 600000, 1, retain=True) for part in "ab"],
                         [0, 0x97])
        client.publish(f"{self.name}/a", "", 1, retain=True)
        client.send(client.subscribe_packet([(f"{self.name}/{number}", 0) for number in range(51)]))
        self.assertEqual(list(client.expect(raw.SUBACK).payload), [0] * 50 + [0x97])

    def test_sessions_that_resume_together_begin_at_their_own_positions(self):
        publisher, values = self.connect(A), [b"%d" % number * 20000 for number in range(20)]
        for number, value in enumerate(values):
            client = self.connect(A, f"{self.name}-{number}", session_expiry=60)
            client.subscribe(self.name, 1)
            client.disconnect()
            publisher.publish(self.name, value, 1)
        clients = [Raw(C.port) for _ in values]
        for number, client in enumerate(clients):
            self.addCleanup(client.close)
            client.send(raw.connect_packet(f"{self.name}-{number}", clean=False))
        for number, client in enumerate(clients):
            self.assertEqual(client.expect(raw.CONNACK).present, 1)
            self.assertEqual([client.message().payload for _ in values[number:]], values[number:])

    def test_native_control_characters_do_not_end_a_subscriber(self):
        subscriber = mosquitto_sub(B, "-V", "5", "-t", f"{self.name}/#", "-q", "1", "-C", "1")
        for args in (("-k", f"{self.name}/a\tb"), ("-k", f"{self.name}/c", "-a", "note=two\nlines")):
            self.assertEqual(A.run("pub", "mqtt/kept", "x", *args).code, 0)
        self.assertEqual(printed(subscriber), [f"{self.name}/c 0 x"])

    def open_websocket(self, protocol):
        client = Raw(A.ports["mqtt_ws"])
        self.addCleanup(client.close)
        key = base64.b64encode(b"the sample nonce").decode()
        client.send(f"GET /mqtt HTTP/1.1\r\nHost: localhost\r\nUpgrade: WebSocket\r\n"
                    f"Connection: keep-alive, Upgrade\r\nSec-WebSocket-Key: {key}\r\n"
                    f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: {protocol}\r\n\r\n".encode())
        return client, b"".join(iter(client.file.readline, b"\r\n"))

    def test_websocket_frames(self):
        """MQTT-6.0.0-1, 6.0.0-2, 6.0.0-3, 6.0.0-4"""
        def frame(first, data):
            return bytes([first, 128 | len(data), 0, 0, 0, 0]) + data

        def read_frame(client):
            first, size = client.file.read(2)
            return first, client.file.read(size)

        self.assertIn(b" 400 ", self.open_websocket("chat")[1])
        for ending in (frame(0x81, b"\xc0\0"), b"\x82\2\xc0\0", frame(0x88, b"")):
            client, response = self.open_websocket("chat, mqtt")
            self.assertIn(b"Protocol: mqtt\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=", response)
            connect = raw.connect_packet(unique(), 4)
            client.send(frame(0x02, connect[:5]), frame(0x89, b"hi"), frame(0x80, connect[5:] + b"\xc0"))
            self.assertEqual([read_frame(client) for _ in range(2)], [(0x8A, b"hi"), (0x82, b"\x20\2\0\0")])
            client.send(frame(0x82, b"\0"))
            self.assertEqual(read_frame(client), (0x82, b"\xd0\0"))
            client.send(ending)
            self.assertEqual((read_frame(client)[0], client.file.read()), (0x88, b""))


if __name__ == "__main__":
    main()
