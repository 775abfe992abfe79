#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The Kafka gateway with killed nodes, and with login, TLS and rights."""
import itertools
import subprocess
import threading

from kafka import errors
from kafka.protocol.admin import SaslAuthenticateRequest, SaslHandShakeRequest
from kafka.protocol.commit import OffsetFetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.scram import ScramClient
from harness import PATIENCE, Gateways, Process, main, until
from kafka_lab import KafkaTest, address, batch


class Kill(KafkaTest):
    def setUp(self):
        self.cluster = Gateways("kafka")
        self.addCleanup(self.cluster.close)

    def start_kcat(self, name, *args, **more):
        words = ["kcat", "-b", address(*self.cluster.nodes), "-X", "topic.metadata.refresh.interval.ms=200", *args]
        return Process(self.cluster, name, words, **more)

    def feed(self, process, stop):
        """Writes numbered lines until `stop` is set, and returns their count."""
        count = 0
        with process.process.stdin as pipe:
            while not stop.wait(0.01):
                pipe.write(b"".join(b"%d\n" % n for n in range(count, count + 300)))
                count += 300
        return count

    def test_no_acknowledged_record_is_lost_with_its_leader(self):
        nodes = self.cluster.nodes
        self.create(nodes[0], "ledger")
        wire = self.wire(nodes[0])
        victim = next(node for node in nodes if node.port == wire.leader_port("ledger"))
        survivor, last = (node for node in nodes if node is not victim)
        group = next(name for name in (f"group{n}" for n in range(1000)) if wire.coordinator_port(name) == victim.port)
        wire = self.wire(survivor)

        def committed():
            return wire.ask(OffsetFetchRequest[1](group, [("ledger", [0])])).topics[0][1][0][1]
        producer = self.start_kcat("producer", "-P", "-t", "ledger", "-X", "enable.idempotence=true",
                                   stdin=subprocess.PIPE)
        stop, fed = threading.Event(), []
        feeder = threading.Thread(target=lambda: fed.append(self.feed(producer, stop)))
        feeder.start()
        self.addCleanup(stop.set)
        member = ("-G", group, "-u", "-X", "auto.offset.reset=earliest", "-X", "heartbeat.interval.ms=200")
        early = self.kcat(survivor, *member, "-c", "1000", "ledger").split()
        self.assertEqual(committed(), 1000)
        consumer = self.start_kcat("consumer", *member, "ledger")
        before = len(until(consumer.lines, "the second member reads"))
        victim.kill()
        until(lambda: len(consumer.lines()) > before + 30_000, "the producer and the group go on at other nodes")
        stop.set()
        feeder.join()
        self.assertEqual(producer.wait(), 0, producer.err())

        sent = [str(n) for n in range(fed[0])]
        log = self.kcat(survivor, "-C", "-t", "ledger", "-e").split()
        self.assertEqual(log, sent)
        until(lambda: set(early + consumer.lines()) == set(sent), "the group has read everything")
        self.assertEqual(consumer.err().count("assigned:"), 1)
        self.assertGreaterEqual(committed(), 1000)
        self.assertNotIn("0", consumer.lines())
        consumer.kill()

        last.kill()
        self.assertIn(wire.produce("ledger", batch([b"no quorum"]))[0], (7, 19, 20))


class Settings(KafkaTest):
    def start(self, setting):
        self.cluster = Gateways("kafka", "--set", setting, size=1)
        self.addCleanup(self.cluster.close)
        return self.cluster.nodes[0]

    def test_advertised_address(self):
        for advertised, host, port in (("localhost", "localhost", None), ("[::1]:19092", "::1", 19092)):
            node = self.start(f"kafka.advertise={advertised}")
            self.assertEqual(self.wire(node).ask(MetadataRequest[1]([])).brokers[0][1:3], (host, port or node.port))
        for wrong in ("PLAINTEXT://localhost:9092", "localhost:", "localhost:70000", ":9092", "::1", "a,b"):
            result = self.cluster.run("node", "--name", "b", "--listen", "127.0.0.1:0", "--kafka", "127.0.0.1:0",
                                      "--set", f"kafka.advertise={wrong}")
            self.assertNotEqual(result.code, 0)
            self.assertIn("HOST or HOST:PORT", result.error)

    def test_without_auto_create_only_an_administrator_creates_topics(self):
        node = self.start("kafka.auto_create=false")
        wire = self.wire(node)
        self.assertEqual(wire.ask(MetadataRequest[1](["orders"])).topics[0][0], 3)
        self.assertEqual(wire.produce("orders", batch([b"early"])), (3, -1))
        self.create(node, "orders")
        self.assertEqual(wire.produce("orders", batch([b"first"])), (0, 0))


class Login(KafkaTest):
    @classmethod
    def setUpClass(cls):
        users = {"ann": ("secret", "shop.*", "shop.*"), "bob": ("hidden", "shop.*", "bob.*"), "meter": (None, "*", "*")}
        cls.cluster = Gateways("kafka", users=users)
        cls.addClassCleanup(cls.cluster.close)
        cls.a, cls.b, cls.c = cls.cluster.nodes

    def as_user(self, node, name, password, *args, **more):
        settings = ("security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", f"sasl.username={name}",
                    f"sasl.password={password}", f"ssl.ca.location={self.cluster.ca}")
        return self.kcat(address(node, listener="kafka_tls"), *(f"-X{s}" for s in settings), *args, **more)

    @staticmethod
    def plain(name, password):
        return {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "PLAIN", "sasl_plain_username": name,
                "sasl_plain_password": password}

    def test_passwords_with_and_without_tls(self):
        self.as_user(self.a, "ann", "secret", "-P", "-t", "shop.orders", stdin="shoes")
        self.assertEqual(self.read(self.b, "shop.orders", 1, **self.plain("bob", "hidden"))[0].value, b"shoes")
        # kcat always uses up its time for metadata. On a busy machine, the check of the password takes longer.
        seconds = (str(2 ** n) for n in itertools.count())
        until(lambda: "password is wrong" in self.as_user(self.c, "ann", "hidden", "-C", "-t", "shop.orders",
                                                          "-m", next(seconds), code=1), "the refusal")

    def test_scram(self):
        def log_in(name, password):
            wire, scram = self.wire(self.a), ScramClient(name, password, "SCRAM-SHA-256")
            wire.ask(SaslHandShakeRequest[1]("SCRAM-SHA-256"))
            challenge = wire.ask(SaslAuthenticateRequest[0](scram.first_message().encode()))
            scram.process_server_first_message(challenge.sasl_auth_bytes.decode())
            return wire.ask(SaslAuthenticateRequest[0](scram.final_message().encode())).error_code
        attempts = (("ann", "secret"), ("ann", "hidden"), ("nobody", "secret"), ("meter", "secret"))
        self.assertEqual([log_in(*attempt) for attempt in attempts], [0, 58, 58, 58])
        login = {**self.plain("ann", "secret"), "sasl_mechanism": "SCRAM-SHA-256"}
        self.assertEqual(self.producer(self.b, **login).send("shop.scram", b"x").get(PATIENCE).offset, 0)

    def test_a_client_that_repeats_its_nonce_is_told_so(self):
        wire = self.wire(self.a)
        wire.ask(SaslHandShakeRequest[1]("SCRAM-SHA-256"))
        nonce = wire.ask(SaslAuthenticateRequest[0](b"n,,n=ann,r=abc")).sasl_auth_bytes.split(b",")[0][2:]
        answer = wire.ask(SaslAuthenticateRequest[0](b"c=biws,r=abc" + nonce + b",p=AAAA"))
        self.assertIn("repeats its SCRAM nonce", answer.error_message)

    def test_a_certificate_names_the_user(self):
        certificate, key = self.cluster.certificate("meter")
        tls = {"bootstrap_servers": address(self.a, listener="kafka_tls"), "security_protocol": "SSL",
               "ssl_cafile": self.cluster.ca, "ssl_certfile": certificate, "ssl_keyfile": key}
        self.assertEqual(self.producer(self.a, **tls).send("readings", b"17").get(PATIENCE).offset, 0)
        self.assertNotIn("readings", self.as_user(self.b, "ann", "secret", "-L"))

    def test_rights(self):
        self.as_user(self.a, "ann", "secret", "-P", "-t", "shop.stock", stdin="12")
        bob = self.wire(self.b)
        bob.ask(SaslHandShakeRequest[1]("PLAIN"))
        bob.send_raw(36, 0, b"\0\0\0\x0b\0bob\0hidden")
        self.assertEqual(bob.receive_raw()[:2], b"\0\0")
        topics = bob.ask(MetadataRequest[1](["bob.notes", "other", "shop.new", "shop.stock"])).topics
        self.assertEqual([topic[0] for topic in topics], [0, 29, 3, 0])
        self.assertEqual((bob.produce("shop.stock", batch([b"0"])), bob.fetch("shop.stock", 0)),
                         ((29, -1), (0, [b"12"])))
        self.assertEqual((bob.produce("bob.notes", batch([b"x"])), bob.fetch("bob.notes", 0)), ((0, 0), (29, [])))
        self.assertEqual(bob.ask(OffsetFetchRequest[1]("g", [("bob.notes", [0])])).topics[0][1][0][3], 29)
        admin = self.admin(self.c, **self.plain("bob", "hidden"))
        self.assertRaises(errors.TopicAuthorizationFailedError, admin.delete_topics, ["shop.stock"])

    def test_nothing_is_served_before_the_login(self):
        wire = self.wire(self.a)
        wire.send(MetadataRequest[1](None))
        self.assertTrue(wire.is_closed())
        wire = self.wire(self.a)
        wire.socket.sendall(b"\0\1\0\0")
        self.assertTrue(wire.is_closed())
        answer = self.wire(self.a).ask(SaslHandShakeRequest[1]("GSSAPI"))
        self.assertEqual((answer.error_code, answer.enabled_mechanisms), (33, ["PLAIN", "SCRAM-SHA-256"]))


if __name__ == "__main__":
    main()
