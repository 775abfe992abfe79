# SPDX-License-Identifier: Apache-2.0
"""The conformance tests for invalid packets. conformance.py runs them."""
import raw
from one_node import MALFORMED, PROTOCOL_ERROR, Case
from raw import (AUTH, CONNACK, DISCONNECT, PINGREQ, PINGRESP, PUBACK, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE,
                 UNSUBSCRIBE, connect_packet, packet, properties, string)


class Refusals(Case):
    def test_invalid_connect(self):
        """4.13.1-1, 3.1.4-1, 3.2.2-6, 3.2.2-7"""
        will = dict(name="w", payload="")
        for label, data in {
            "3.1.0-1 no CONNECT": packet(PINGREQ),
            "3.1.2-1 protocol name": connect_packet("c", protocol="MQTX"),
            "3.1.2-3 reserved flag": connect_packet("c", flags=1),
            "2.1.3-1 header flags": b"\x11" + connect_packet("c")[1:],
            "3.1.2-9 will without fields": connect_packet("c", flags=4),
            "3.1.2-11 will QoS without will": connect_packet("c", flags=8),
            "3.1.2-12 will QoS 3": connect_packet("c", will=dict(will, qos=3)),
            "3.1.2-13 will retain without will": connect_packet("c", flags=32),
            "3.1.2-16 user without flag": packet(1, connect_packet("c")[2:] + string("u")),
            "3.1.2-17 flag without user": connect_packet("c", flags=128),
            "3.1.2-19 flag without password": connect_packet("c", flags=64),
            "3.1.3-4 client ID": connect_packet(b"\xff"),
            "3.1.3-11 will topic": connect_packet("c", will=dict(will, name=b"\xc0\x80")),
            "3.1.3-12 user name": connect_packet("c", login=(b"\xed\xa0\x80",)),
            "4.7.0-1 will wildcard": connect_packet("c", will=dict(will, name="a/#")),
            "receive maximum 0": connect_packet("c", receive_max=0),
            "maximum packet size 0": connect_packet("c", packet_max=0),
            "repeated property": connect_packet("c", session_expiry=[1, 1]),
            "foreign property": connect_packet("c", alias=1),
            "problem information 2": connect_packet("c", problem_information=2),
            "authentication data alone": connect_packet("c", auth_data=b"x"),
        }.items():
            with self.subTest(label):
                client = self.open()
                client.send(data)
                self.assertGreaterEqual(client.ending() or 0x80, 0x80)

    def test_unsupported_version(self):
        """3.1.2-2"""
        client = self.open()
        client.send(connect_packet("c", version=6))
        self.assertEqual(client.ending(), 0x84)

    def test_authentication_method(self):
        """4.12.0-1, 3.1.4-6"""
        watcher, client = self.subscriber(), self.open()
        client.send(connect_packet("c", auth_method="SCRAM-SHA-1"), client.publish_packet(self.name, "early"))
        self.assertEqual(client.ending(), 0x8C)
        self.need_nothing_more(watcher, qos=0)

    def test_invalid_packet(self):
        """4.13.1-1: the connection ends, with the reason in a DISCONNECT."""
        make = self.open()
        publish, subscribe = make.publish_packet, make.subscribe_packet
        either = (MALFORMED, PROTOCOL_ERROR)
        for label, (data, reasons) in {
            "3.1.0-2 second CONNECT": (connect_packet("c"), either),
            "1.5.4-1 surrogate": (publish(b"\xed\xa0\x80"), either),
            "1.5.4-2 null character": (publish("a\0b"), either),
            "control character in a name": (publish("a\nb"), either),
            "control character in a property": (publish("a", user=("k", "\x9f")), either),
            "non-character in a filter": (subscribe([("a\uffff", 0)]), either),
            "1.5.5-1 long integer": (b"\xc0\x80\x00", either),
            "five length bytes": (b"\x30\xff\xff\xff\xff\x01", either),
            "1.5.7-1 string pair": (publish("a", user=(b"\xff", "v")), either),
            "packet type 0": (b"\0\0", either),
            "2.1.3-1 PINGREQ flags": (b"\xc1\0", either),
            "2.1.3-1 PUBACK flags": (b"\x41\2\0\1", either),
            "PINGREQ body": (packet(PINGREQ, b"x"), either),
            "2.2.1-3 PUBLISH identifier 0": (publish("a", qos=1, id=0), either),
            "2.2.1-3 SUBSCRIBE identifier 0": (subscribe([("a", 0)], id=0), either),
            "2.2.2-1 no property length": (packet(PUBLISH, string("a")), either),
            "3.3.1-2 DUP with QoS 0": (publish("a", dup=True), either),
            "3.3.1-4 QoS 3": (publish("a", qos=3), either),
            "3.3.2-2 wildcard": (publish("a/+"), (0x90, *either)),
            "4.7.3-1 empty name": (publish(""), either),
            "3.3.2-8 alias 0": (publish("a", alias=0), (0x94,)),
            "3.3.2-9 alias too high": (publish("a", alias=65535), (0x94,)),
            "unknown alias": (publish("", alias=1), (0x94, PROTOCOL_ERROR)),
            "3.3.2-13 response topic": (publish("a", response_topic=b"\xff"), either),
            "3.3.2-14 response wildcard": (publish("a", response_topic="a/#"), either),
            "3.3.2-19 content type": (publish("a", content_type=b"\xff"), either),
            "3.3.4-6 subscription identifier": (publish("a", subscription_id=1), either),
            "payload format 2": (publish("a", utf8=2), either),
            "3.4.2-1 PUBACK reason": (packet(PUBACK, b"\0\1\1"), either),
            "3.6.1-1 PUBREL flags": (packet(PUBREL, b"\0\1"), either),
            "3.8.1-1 SUBSCRIBE flags": (b"\x80" + subscribe([("a", 0)])[1:], either),
            "3.8.3-1 filter": (subscribe([(b"\xff", 0)]), either),
            "3.8.3-2 no filter": (subscribe([]), either),
            "3.8.3-4 shared No Local": (subscribe([("$share/g/a", raw.NO_LOCAL)]), either),
            "3.8.3-5 reserved option": (subscribe([("a", 64)]), either),
            "subscription QoS 3": (subscribe([("a", 3)]), either),
            "retain handling 3": (subscribe([("a", 48)]), either),
            "subscription identifier 0": (subscribe([("a", 0)], subscription_id=0), either),
            "no options": (packet(SUBSCRIBE, b"\0\1\0" + string("a"), 2), either),
            "3.10.1-1 UNSUBSCRIBE flags": (packet(UNSUBSCRIBE, b"\0\1\0" + string("a")), either),
            "3.10.3-2 no filter": (packet(UNSUBSCRIBE, b"\0\1\0", 2), either),
            "3.14.1-1 DISCONNECT flags": (b"\xe1\0", either),
            "3.14.2-1 DISCONNECT reason": (packet(DISCONNECT, b"\3"), either),
            "late session expiry": (packet(DISCONNECT, b"\0" + properties(dict(session_expiry=9))), (PROTOCOL_ERROR,)),
            "3.15.1-1 AUTH flags": (b"\xf1\0", either),
            "4.12.1-1 AUTH without a method": (packet(AUTH, b"\x19\0"), either),
            "CONNACK": (packet(CONNACK, b"\0\0\0"), either),
            "SUBACK": (packet(SUBACK, b"\0\1\0\0"), either),
            "PINGRESP": (packet(PINGRESP), either),
        }.items():
            with self.subTest(label):
                client = self.connect()
                client.send(data)
                self.assertIn(client.ending(), reasons)

    def test_wrong_kind_of_acknowledgement(self):
        for qos, kind in ((1, PUBREC), (1, raw.PUBCOMP), (2, PUBACK), (2, raw.PUBCOMP)):
            client = self.subscriber(options=qos)
            self.connect().publish(self.name, "x", qos)
            client.ack(kind, client.expect(PUBLISH).id)
            self.assertEqual(client.ending(), PROTOCOL_ERROR)

    def test_invalid_filter(self):
        """4.7.1-1, 4.7.1-2, 4.7.3-1, 4.8.2-1, 4.8.2-2"""
        for text in ("", "a#", "a/#/b", "a+", "+a/b", "$share/g", "$share//a", "$share/g/", "$share/+/a",
                     "$share/g#/a"):
            with self.subTest(text):
                client = self.connect()
                client.send(client.subscribe_packet([(text, 0)]))
                got = client.read()
                self.assertGreaterEqual(got.payload[0] if got.kind == SUBACK else got.reason, 0x80)

    def test_oversized_packet(self):
        """3.2.2-15: it is refused by its length alone."""
        client = self.connect()
        if "packet_max" not in client.connack.properties:
            self.skipTest("the server has no maximum")
        client.send(b"\x30" + raw.varint(client.connack.properties["packet_max"]))
        self.assertEqual(client.ending(), 0x95)

    def test_receive_maximum_of_the_server(self):
        """3.3.4-7"""
        client = self.connect()
        limit = client.connack.properties["receive_max"]
        client.send(*(client.publish_packet(self.name, qos=2, id=id) for id in range(1, limit + 2)))
        self.assertEqual([client.expect(PUBREC).id for _ in range(limit)], list(range(1, limit + 1)))
        self.assertEqual(client.ending(), 0x93)
