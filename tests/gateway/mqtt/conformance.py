#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The normative statements of MQTT 5 for a server, and the differences of 3.1.1, against one fresh node.

A docstring or label names the statements, without "MQTT-". MQTT_BROKER=mosquitto runs the tests against mosquitto.
To show that a message does not come, a test publishes a later one and receives that first.
"""
import time

import raw
from harness import main
from one_node import MESSAGE_PROPERTIES, PROTOCOL_ERROR, Case
from raw import (CONNACK, DISCONNECT, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, Raw, connect_packet, packet,
                 unique)
from refusals import Refusals  # noqa: F401


class Sessions(Case):
    def test_client_identifiers(self):
        """3.1.3-5, 3.1.3-6, 3.1.3-7, 3.2.2-16, 3.1.2-28"""
        self.connect("0123456789abcdefghijXYZ")
        first, second = self.connect("").connack.properties, self.connect("").connack.properties
        self.assertNotEqual(first["assigned"], second["assigned"])
        self.assertNotIn("assigned", self.connect(login=(None, "password")).connack.properties)

    def test_packets_behind_connect_and_in_pieces(self):
        client = self.open()
        data = connect_packet(unique()) + client.subscribe_packet([(self.name, 0)]) + client.publish_packet(self.name,
                                                                                                            "x")
        for byte in data:
            client.send(bytes([byte]))
        self.assertEqual([client.read().kind for _ in range(3)], [CONNACK, SUBACK, PUBLISH])

    def test_session_present(self):
        """3.1.2-4, 3.1.2-5, 3.1.2-6, 3.1.2-23, 3.2.2-2, 3.2.2-3"""
        client = self.subscriber(options=1, clean=False, session_expiry=60)
        self.assertEqual(client.connack.present, 0)
        client.disconnect()
        client = self.resume(client)
        self.need_nothing_more(client, qos=0)
        client.disconnect()
        client = self.connect(client.client)
        self.assertEqual((client.connack.present, client.unsubscribe(self.name)), (0, [0x11]))
        client.disconnect()
        self.assertEqual(self.connect(client.client, clean=False).connack.present, 0)

    def test_disconnect_ends_the_session(self):
        client = self.connect(session_expiry=60)
        client.disconnect(session_expiry=0)
        self.assertEqual(self.connect(client.client, clean=False).connack.present, 0)

    def test_takeover(self):
        """3.1.4-3"""
        watcher = self.subscriber()
        first = self.connect(will=dict(name=self.name, payload="gone"))
        second = self.connect(first.client)
        self.assertEqual((watcher.message().payload, second.ping(), first.ending()), (b"gone", [], 0x8E))

    def test_offline_messages(self):
        """4.5.0-1, 4.6.0-5, 3.1.2-23"""
        publisher = self.connect()
        publisher.publish(self.name, "before", 1)
        client = self.subscriber(options=2, session_expiry=60)
        client.disconnect()
        for number in range(6):
            publisher.publish(self.name, str(number), 1 + number % 2)
        client = self.resume(client)
        self.assertEqual([(got.payload, got.qos, got.dup) for got in (client.message() for _ in range(6))],
                         [(b"%d" % number, 1 + number % 2, False) for number in range(6)])
        self.need_nothing_more(client)

    def test_unacknowledged_messages_come_again(self):
        """4.4.0-1, 3.3.1-1, 4.3.3-6, 4.6.0-1"""
        publisher = self.connect()
        publisher.publish(self.name, "retained", 1, retain=True)
        client = self.subscriber(options=2, session_expiry=60)
        for qos in (1, 2, 2):
            publisher.publish(self.name, str(qos), qos)
        sent = [client.expect(PUBLISH) for _ in range(4)]
        client.ack(PUBREC, sent[2].id)
        client.expect(PUBREL)
        client = self.resume(client)
        self.assertEqual(client.expect(PUBREL).id, sent.pop(2).id)
        self.assertEqual([(got.id, got.payload, got.dup) for got in (client.expect(PUBLISH) for _ in sent)],
                         [(got.id, got.payload, True) for got in sent])

    def test_refused_message_does_not_come_again(self):
        """4.4.0-2, 4.3.3-4"""
        client = self.subscriber(options=2, session_expiry=60)
        for qos, kind in ((1, PUBACK), (2, PUBREC)):
            self.connect().publish(self.name, "unwanted", qos)
            client.ack(kind, client.expect(PUBLISH).id, 0x80)
        client.ping()
        self.need_nothing_more(self.resume(client))

    def test_qos_2_is_once_across_connections(self):
        """4.3.3-8, 4.3.3-10, 4.3.3-11, 4.3.3-12"""
        watcher, client = self.subscriber(options=1), self.connect(session_expiry=60)
        repeat = client.publish_packet(self.name, "once", 2, 5, dup=True)
        client.send(client.publish_packet(self.name, "once", 2, 5), repeat)
        self.assertEqual([client.expect(PUBREC).id for _ in range(2)], [5, 5])
        client = self.resume(client)
        client.send(repeat)
        client.expect(PUBREC)
        client.ack(PUBREL, 5)
        self.assertEqual(client.expect(PUBCOMP).reason, 0)
        client.send(client.publish_packet(self.name, "new", 2, 5))
        client.ack(PUBREL, client.expect(PUBREC).id)
        self.assertEqual([watcher.message().payload for _ in range(2)], [b"once", b"new"])

    def test_unknown_packet_identifiers(self):
        """3.6.2-1, 3.7.2-1"""
        client = self.connect()
        client.ack(PUBREL, 9)
        self.assertEqual(client.expect(PUBCOMP).reason, 0x92)
        client.ack(PUBREC, 9)
        self.assertEqual(client.expect(PUBREL).reason, 0x92)

    def test_timers(self):
        """3.1.2-22, 3.1.3-9, 4.1.0-2, 3.3.2-5, 3.3.2-6, 4.3.3-7. They run together, since each takes a second."""
        name, publisher = self.name, self.connect()
        watcher, offline = self.subscriber(f"{name}/will/+"), self.subscriber(f"{name}/kept/+", 1, session_expiry=60)
        offline.disconnect()
        unconfirmed = self.subscriber(f"{name}/kept/short", 1, session_expiry=60)
        publisher.publish(f"{name}/kept/short", "x", 1, expiry=1, retain=True)
        publisher.publish(f"{name}/kept/long", "x", 1, expiry=2**32 - 1, retain=True)
        sent = unconfirmed.expect(PUBLISH)
        began, clients = time.monotonic(), {}
        for label, delay, expiry in (("cancelled", 1, 60), ("expired", 60, 1), ("delayed", 2, 60)):
            clients[label] = self.connect(will=dict(name=f"{name}/will/{label}", payload="", will_delay=delay),
                                          session_expiry=expiry)
            clients[label].disconnect(4)
            if label == "cancelled":
                self.resume(clients[label])
        silent = self.connect(keep_alive=1, will=dict(name=f"{name}/will/silent", payload=""))
        waited = {watcher.message().name.rsplit("/")[-1]: time.monotonic() - began for _ in range(3)}
        for label, least in (("expired", 1), ("silent", 1.5), ("delayed", 2)):
            self.assertGreaterEqual(waited[label], least)
        self.assertEqual(silent.ending(), 0x8D)
        self.assertEqual(self.connect(clients["expired"].client, clean=False).connack.present, 0)
        self.assertEqual(self.resume(unconfirmed).message().id, sent.id)
        for client in (self.resume(offline), self.subscriber(f"{name}/kept/+")):
            got = client.message()
            self.assertEqual(got.name, f"{name}/kept/long")
            self.assertIn(got.properties["expiry"], range(2**32 - 1000, 2**32 - 2))
            self.need_nothing_more(client, got.name)


class Wills(Case):
    def test_will_and_its_properties(self):
        """3.1.2-7, 3.1.2-8, 3.1.2-15, 3.1.3-10"""
        watcher = self.subscriber(options=2)
        self.connect(will=dict(MESSAGE_PROPERTIES, name=self.name, payload="gone", qos=2, retain=True)).close()
        got = watcher.message()
        self.assertEqual((got.payload, got.qos, got.retain, got.properties), (b"gone", 2, False, MESSAGE_PROPERTIES))
        self.assertTrue(self.subscriber().message().retain)

    def test_endings(self):
        """3.1.2-10, 3.1.2-14, 3.14.4-3"""
        watcher = self.subscriber()
        for payload, last in (("normal", packet(DISCONNECT)), ("asked", packet(DISCONNECT, b"\4")), ("error", b"\0\0")):
            client = self.connect(will=dict(name=self.name, payload=payload))
            client.send(last)
            client.ending()
        self.assertEqual([watcher.message().payload for _ in range(2)], [b"asked", b"error"])
        self.need_nothing_more(self.subscriber())

    def test_the_end_of_the_session_ends_the_delay(self):
        """3.1.2-8"""
        watcher, will = self.subscriber(), dict(name=self.name, payload="gone", will_delay=1000)
        self.connect(will=will).close()
        watcher.message()
        client = self.connect(will=will, session_expiry=1000)
        client.disconnect(4)
        self.connect(client.client)
        self.assertEqual(watcher.message().payload, b"gone")


class Messages(Case):
    def test_qos_is_the_lower_one(self):
        """3.8.4-7, 3.8.4-8, 3.3.1-3, 2.2.1-4, 2.2.1-5"""
        clients, publisher = [self.subscriber(options=qos) for qos in range(3)], self.connect()
        for qos in range(3):
            publisher.publish(self.name, "x", qos, dup=qos > 0)
            self.assertEqual([(got.qos, got.dup) for got in map(Raw.message, clients)],
                             [(min(qos, own), False) for own in range(3)])

    def test_order(self):
        """4.6.0-2, 4.6.0-5, 4.6.0-6"""
        client, publisher = self.subscriber(options=1), self.connect()
        publisher.send(*(publisher.publish_packet(self.name, str(id), 1, id, retain=id % 3 == 0)
                         for id in range(1, 20)))
        self.assertEqual([publisher.expect(PUBACK).id for _ in range(19)], list(range(1, 20)))
        self.assertEqual([int(client.message().payload) for _ in range(19)], list(range(1, 20)))

    def test_properties_are_unchanged(self):
        """3.3.2-4, 3.3.2-15, 3.3.2-16, 3.3.2-17, 3.3.2-18, 3.3.2-20"""
        client, publisher = self.subscriber(options=1), self.connect()
        for values in (MESSAGE_PROPERTIES, {}, dict(utf8=0, content_type="", correlation=b""),
                       dict(correlation=b"x" * 5000),
                       dict(user=[("a", "2"), ("a", "1"), ("", ""), ("mqtt.qos", "0"), ("$key", "k")]),
                       dict(user=[(f"k{99 - number}", "v") for number in range(40)])):
            for qos in (0, 1):
                publisher.publish(self.name, "payload", qos, **values)
                got = client.message()
                self.assertEqual((got.payload, got.properties), (b"payload", values))

    def test_matching(self):
        """4.7.2-1, 4.7.3-4, 3.3.2-3, 1.5.4-3"""
        n, publisher = self.name, self.connect()
        long = f"{n}/" + "é" * 30000
        names = [n, f"{n}/", f"{n}/a", f"{n}/A", f"{n}/a/b", f"{n}//b", f"/{n}", f"${n}/a", f"{n}/\ufeff %'_", long]
        for text, expected in {f"{n}/#": [0, 1, 2, 3, 4, 5, 8, 9], f"{n}/+": [1, 2, 3, 8, 9], f"{n}/+/b": [4, 5],
                               f"+/{n}": [6],
                               "+/a": [2], f"${n}/#": [7], "#": [0, 1, 2, 3, 4, 5, 6, 8, 9], names[8]: [8],
                               long: [9]}.items():
            client = self.subscriber(text, raw.NO_RETAINED)
            client.subscribe(f"{n}-end")
            for qos in (0, 1):
                for name in (*names, f"{n}-end"):
                    publisher.publish(name, "x", qos)
                got = list(iter(lambda: client.message().name, f"{n}-end"))
                self.assertEqual([names.index(name) for name in got if name in names], expected)
                client.ping()
            client.close()

    def test_topic_aliases(self):
        """3.3.2-7, 3.3.2-10, 3.3.2-11, 3.3.2-12, 3.1.2-26, 3.1.2-27"""
        plain, aliased = self.subscriber(f"{self.name}/+"), self.subscriber(f"{self.name}/+", alias_max=1)
        publisher, a, b = self.connect(session_expiry=60), f"{self.name}/a", f"{self.name}/b"
        alias, known = publisher.connack.properties["alias_max"], {}
        for name, meant in ((a, a), ("", a), (b, b), ("", b)):
            publisher.publish(name, "x", alias=alias)
            got = plain.message()
            self.assertEqual((got.name, got.properties), (meant, {}))
            got = aliased.message()
            self.assertIn(got.properties.get("alias"), (None, 1))
            self.assertEqual(known.setdefault(got.properties.get("alias"), got.name) if not got.name else got.name,
                             meant)
            known[got.properties.get("alias")] = meant
        publisher = self.resume(publisher)
        publisher.publish("", "x", alias=alias)
        self.assertIn(publisher.ending(), (0x94, PROTOCOL_ERROR))

    def test_maximum_packet_size_of_the_client(self):
        """3.1.2-24, 3.1.2-25, 3.14.2-3"""
        client = self.subscriber(options=1, packet_max=30, receive_max=1)
        self.connect().publish(self.name, "x" * 30, 1)
        self.need_nothing_more(client)
        client.send(b"\0\0")
        self.assertEqual(client.expect(DISCONNECT).properties, {})

    def test_receive_maximum_of_the_client(self):
        """3.3.4-9, 3.3.4-10, 4.9.0-1, 4.9.0-2, 4.9.0-3"""
        client, publisher = self.subscriber(options=2, receive_max=2, session_expiry=60), self.connect()
        for number in range(4):
            publisher.publish(self.name, str(number), 2 if number == 0 else 1)
        first, second = client.expect(PUBLISH), client.expect(PUBLISH)
        client.ack(PUBREC, first.id)
        client.expect(PUBREL)
        self.assertEqual(client.ping(), [])
        client.ack(PUBCOMP, first.id)
        self.assertEqual((client.expect(PUBLISH).payload, client.ping()), (b"2", []))
        client = self.resume(client, receive_max=1)
        self.assertEqual((client.expect(PUBLISH).id, client.ping()), (second.id, []))
        client.ack(PUBACK, second.id)
        self.assertEqual([client.message().payload for _ in range(2)], [b"2", b"3"])


class Subscriptions(Case):
    def test_one_answer_for_several_filters(self):
        """3.8.4-1, 3.8.4-2, 3.8.4-5, 3.8.4-6, 3.9.3-1, 3.10.4-1, 3.10.4-2, 3.10.4-4, 3.10.4-5, 3.10.4-6, 3.11.3-1"""
        n, client = self.name, self.connect()
        client.send(client.subscribe_packet([(f"{n}/a", 2), (f"{n}/b", 0), (f"{n}/c", 1)], id=300))
        got = client.expect(SUBACK)
        self.assertEqual((got.id, list(got.payload)), (300, [2, 0, 1]))
        self.assertEqual(client.unsubscribe(f"{n}/a", f"{n}/+", f"{n}/b"), [0, 0x11, 0])
        self.connect().publish(f"{n}/a", "x", 1)
        self.need_nothing_more(client, f"{n}/c")

    def test_replacement_and_identifiers(self):
        """3.8.4-3, 3.3.4-2, 3.3.4-3, 3.3.4-4, 3.3.4-5"""
        client = self.connect()
        client.subscribe(self.name, 2, subscription_id=1)
        client.subscribe(self.name, 0, subscription_id=268435455)
        client.subscribe(f"{self.name}/#", 1, subscription_id=3)
        publisher = self.connect()
        publisher.publish(self.name, "x", 2)
        publisher.publish(f"{self.name}/end", "last", 2)
        copies = []
        while (got := client.message()).payload != b"last":
            copies.append(got)
        self.assertEqual(max(got.qos for got in copies), 1)
        self.assertEqual(sorted(id for got in copies for id in got.properties["subscription_id"]), [3, 268435455])

    def test_no_local(self):
        """3.8.3-3"""
        client = self.connect()
        client.publish(self.name, "own", 1, retain=True)
        client.subscribe(self.name, 1 | raw.NO_LOCAL)
        client.publish(self.name, "own")
        client.publish(self.name, "own", 1)
        self.need_nothing_more(client)

    def test_retained_messages(self):
        """3.3.1-5, 3.3.1-6, 3.3.1-7, 3.3.1-8"""
        publisher = self.connect()
        publisher.publish(self.name, "old", 1, retain=True)
        publisher.publish(self.name, "new", 0, retain=True, **MESSAGE_PROPERTIES)
        publisher.publish(self.name, "not retained")
        publisher.subscribe(self.name, 1, subscription_id=4)
        got = publisher.message()
        self.assertEqual((got.payload, got.qos, got.retain, got.properties),
                         (b"new", 0, True, dict(MESSAGE_PROPERTIES, subscription_id=[4])))
        publisher.publish(self.name, "", 1, retain=True)
        self.assertEqual(publisher.message().payload, b"")
        self.need_nothing_more(self.subscriber())

    def test_retain_options(self):
        """3.3.1-9, 3.3.1-10, 3.3.1-11, 3.3.1-12, 3.3.1-13, 3.8.4-4"""
        publisher = self.connect()
        publisher.publish(self.name, "x", 1, retain=True)
        for options, count in ((0, 2), (raw.RETAINED_IF_NEW, 1), (raw.NO_RETAINED, 0)):
            client = self.subscriber(options=options)
            client.subscribe(self.name, options)
            self.assertEqual([client.message().retain for _ in range(count)], [True] * count)
            self.need_nothing_more(client)
        clients = [self.subscriber(options=raw.NO_RETAINED | more) for more in (0, raw.RETAIN_AS_PUBLISHED)]
        publisher.publish(self.name, "y", 1, retain=True)
        self.assertEqual([client.message().retain for client in clients], [False, True])

    def test_shared_subscriptions(self):
        """4.8.2-3, and section 4.8.2: each group gets each message once, and no retained one."""
        n, publisher = self.name, self.connect()
        publisher.publish(f"{n}/x/a", "retained", 1, retain=True)
        members = [self.subscriber(f"$share/g/{n}/+/a", qos) for qos in (0, 1)]
        other = self.subscriber(f"$share/h/{n}/+/a", 2)
        for qos in (0, 2):
            publisher.publish(f"{n}/x/b", "other name", qos)
            for number in range(4):
                publisher.publish(f"{n}/x/a", str(number), qos)
            got = [member.message() for member in members * 2]
            self.assertEqual(sorted(one.payload for one in got), [b"0", b"1", b"2", b"3"])
            self.assertEqual([one.qos for one in got], [0, min(qos, 1)] * 2)
            self.assertEqual([other.message().payload for _ in range(4)], [b"0", b"1", b"2", b"3"])
        self.assertEqual(members[0].unsubscribe(f"$share/g/{n}/+/a"), [0])
        for _ in range(2):
            self.need_nothing_more(members[1], f"{n}/x/a")

    def test_shared_message_stays_with_its_client(self):
        """4.8.2-4, 4.8.2-5, 4.8.2-6"""
        text, publisher = f"$share/g/{self.name}", self.connect()
        client = self.subscriber(text, 2, session_expiry=60)
        publisher.publish(self.name, "refused", 1)
        client.ack(PUBACK, client.expect(PUBLISH).id, 0x80)
        publisher.publish(self.name, "begun", 2)
        sent = client.expect(PUBLISH)
        other = self.subscriber(text, 2)
        client = self.resume(client)
        got = client.expect(PUBLISH)
        self.assertEqual((got.id, got.payload, got.dup), (sent.id, b"begun", True))
        client.disconnect(session_expiry=0)
        self.need_nothing_more(other)


class Version311(Case):
    def test_refusals(self):
        for label, data, reason in (("empty ID", connect_packet("", 4, clean=False), 2),
                                    ("level 2", connect_packet("c", 2), 1),
                                    ("password alone", connect_packet("c", 4, login=(None, "p")), None)):
            with self.subTest(label):
                client = self.open(4)
                client.send(data)
                self.assertEqual(client.ending(), reason)
        for filters in ([("a", 4)], [("a#", 0)]):
            client = self.connect(version=4)
            client.send(client.subscribe_packet(filters))
            self.assertIsNone(client.ending())

    def test_session_with_a_publisher_of_version_5(self):
        client = self.subscriber(options=1, version=4, clean=False)
        client.disconnect()
        self.connect().publish(self.name, "x", 2, **MESSAGE_PROPERTIES)
        client = self.resume(client)
        self.assertEqual((client.message().payload, client.unsubscribe(self.name)), (b"x", []))
        self.connect(client.client, 4).disconnect()
        self.assertIsNone(client.ending())
        self.assertEqual(self.connect(client.client, 4, clean=False).connack.present, 0)


if __name__ == "__main__":
    main()
