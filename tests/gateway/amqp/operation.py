#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Logins and rights, bad and slow clients, native peers, and the failure of nodes."""
import base64
import contextlib
import signal
import ssl
import struct
import threading
import time

import pika
from amqp_lab import AmqpTest, RawClient, frame
from pika import BasicProperties, spec
from harness import PATIENCE, Control, Gateways, main, until

USERS = {"admin": ("secret", "*", "*"), "reader": ("books", "public*", "inbox*"), "robot": (None, "*", "*")}


class Secured(AmqpTest):
    login = ("admin", "secret")

    @classmethod
    def setUpClass(cls):
        cls.cluster = Gateways("amqp", users=USERS)
        cls.addClassCleanup(cls.cluster.close)
        cls.ports = [node.port for node in cls.cluster.nodes]

    def raw(self, **options):
        client = RawClient(self.ports[0], **{"login": self.login, **options})
        self.addCleanup(client.close)
        return client

    def boato(self, *args):
        return self.cluster.nodes[2].run(*args).ok().text

    def test_login(self):
        for login in (("admin", "wrong"), ("nobody", "secret"), ("robot", "")):
            with self.assertRaisesRegex(pika.exceptions.ProbableAuthenticationError, "403"):
                self.connect(0, login)
        with self.assertRaisesRegex(pika.exceptions.ProbableAccessDeniedError, "530"):
            self.connect(0, ("reader", "books"), virtual_host="public")

    def test_tls_with_a_password_or_a_certificate(self):
        def channel(certificate=None, **options):
            context = ssl.create_default_context(cafile=self.cluster.ca)
            if certificate:
                context.load_cert_chain(*self.cluster.certificate(certificate))
            return self.channel(0, port=self.cluster.nodes[0].ports["amqp_tls"],
                                ssl_options=pika.SSLOptions(context, "localhost"), **options)
        channel().queue_declare(self.name)
        external = pika.credentials.ExternalCredentials()
        robot = channel("robot", credentials=external)
        robot.basic_publish("", self.name, "x" * 200_000, BasicProperties(user_id="robot"))
        self.assertEqual(self.drain(channel(), self.name), [b"x" * 200_000])
        self.assertRaises(pika.exceptions.ProbableAuthenticationError, channel, credentials=external)

    def test_rights(self):
        admin = self.channel(0)
        for name in ("public", "private"):
            admin.exchange_declare(name, "fanout")
            admin.queue_declare(name)
        connection = self.connect(1, ("reader", "books"))
        own = connection.channel()
        inbox = own.queue_declare("", exclusive=True).method.queue
        own.queue_bind(inbox, "public")
        admin.basic_publish("public", "", "news")
        self.assertEqual((self.drain(own, inbox), self.drain(own, "public")), ([b"news"], []))
        stealing = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "private"}
        for call in (lambda c: c.basic_get("private"), lambda c: self.listen(c, "private"),
                     lambda c: c.queue_purge("private"), lambda c: c.queue_delete("public"),
                     lambda c: c.exchange_delete("public"), lambda c: c.queue_bind(inbox, "private"),
                     lambda c: c.queue_bind("public", "public"), lambda c: c.queue_declare("other"),
                     lambda c: c.basic_publish("", "public", ""), lambda c: c.basic_publish("public", "", ""),
                     lambda c: c.queue_declare("inbox", arguments=stealing)):
            channel = connection.channel()
            channel.confirm_delivery()
            with self.refused(403):
                call(channel)
        with self.refused(406):
            admin.basic_publish("public", "", "", BasicProperties(user_id="reader"))

    def test_bad_input_closes_only_its_connection(self):
        def header(size, properties=b"\0\0"):
            return publish + frame(2, 1, struct.pack(">HHQ", 60, 0, size) + properties)

        def nested(levels):
            table = b"\0\0\0\0"
            for _ in range(levels - 1):
                table = struct.pack(">I", len(table) + 2) + b"\0F" + table
            return table
        bystander = self.channel(0)
        bystander.queue_declare(self.name, exclusive=True)
        publish = pika.frame.Method(1, spec.Basic.Publish(routing_key=self.name)).marshal()
        for code, data in ((501, frame(9, 0, b"")), (501, frame(8, 0, b"")[:-1] + b"\0"),
                           (501, b"\1\0\1\xff\xff\xff\xff"),
                           (502, frame(1, 1, b"\0\x32\0\x0a\0")), (540, frame(1, 1, b"\0\x63\0\x63")),
                           (502, frame(1, 1, b"\0\x32\0\x0a\0\0\0\0" + nested(9))),
                           (502, header(0, b"\x20\0" + nested(20_000))), (311, header(1 << 60)),
                           (501, header(1) + frame(3, 1, b"ab")), (505, frame(3, 1, b"a")), (505, publish + publish),
                           (504, pika.frame.Method(2, spec.Basic.Qos()).marshal())):
            client = self.raw()
            client.socket.sendall(data)
            self.assertEqual((client.read().reply_code, client.read()), (code, None), data[:40])
        self.raw().socket.sendall(header(0, b"\x20\0" + nested(8)))
        until(lambda: self.depth(bystander, self.name) == 1, "the message with eight levels")
        stranger = self.raw(login=None)
        stranger.socket.sendall(b"AMQP\1\1\0\x0a")
        self.assertEqual(stranger.input.read(), b"AMQP\0\0\x09\x01")
        early = self.raw(login=None)
        early.socket.sendall(b"AMQP\0\0\x09\x01")
        early.read()
        self.assertEqual(early.call(spec.Channel.Open()).reply_code, 504)
        self.assertIn("a frame lacks its end marker", self.cluster.nodes[0].err())

    def test_arguments_without_effect_are_logged_once(self) -> None:
        channel, node = self.channel(0), self.cluster.nodes[0]
        for _ in range(2):
            channel.queue_declare(self.name, exclusive=True,
                                  arguments={"x-queue-mode": "lazy", "x-consumer-timeout": 1, "x-max-length": 1})
        self.listen(channel, self.name, arguments={"x-priority": "high"})
        until(lambda: "consumer argument 'x-priority'" in node.err(), "the warning")
        self.assertEqual([node.err().count(name) for name in ("x-consumer-timeout", "x-queue-mode", "x-max-length")],
                         [1, 0, 0])

    def test_silent_client_gets_heartbeats_and_is_closed(self):
        frames = list(iter(self.raw(heartbeat=1).read, None))
        self.assertEqual({type(each) for each in frames}, {pika.frame.Heartbeat})

    def test_slow_client_holds_up_only_itself(self):
        sender, fast, slow = self.channel(0), self.channel(0), self.raw()
        for queue in ("slow", "fast"):
            sender.queue_declare(queue, durable=True)
        slow.call(spec.Basic.Consume(queue="slow", no_ack=True))
        sent = [b"%08d" % number * 60_000 for number in range(80)]
        for body in sent:
            sender.basic_publish("", "slow", body)
        got = self.listen(fast, "fast")
        sender.basic_publish("", "fast", "through")
        self.wait(lambda: got, fast)
        self.assertGreater(self.depth(sender, "slow"), 0)
        self.assertEqual([slow.message()[1][:8] for _ in sent], [body[:8] for body in sent])

    def test_messages_reach_native_peers(self):
        channel = self.channel(0)
        channel.queue_declare("orders")
        channel.queue_bind("orders", "amq.topic", "order.*")
        large = self.cluster.sub("large", "boato/queue/orders", "--format", "%k %p\n", "-w",
                                 "total > 100 AND amqp_app_id = 'shop'", env=self.cluster.nodes[1].env)
        for key, total in (("order.hat", 20), ("order.coat", 300)):
            channel.basic_publish("amq.topic", key, "new", BasicProperties(app_id="shop", headers={"total": total}))
        self.assertEqual(until(large.lines, "the large order"), ["order.coat new"])
        self.assertEqual(self.boato("queue", "get", "orders", "--ack", "--format", "%k %a{total} %a{amqp_exchange}"),
                         "order.hat 20 amq.topic")

    def test_native_events_reach_consumers_whose_leases_are_extended(self):
        self.boato("queue", "create", "alarms", "--bind", "logs/#", "-w", "level > 2", "--lease", "1s")
        channel = self.channel(0)
        channel.basic_qos(prefetch_count=1)
        got = self.listen(channel, "alarms")
        self.boato("pub", "logs/web", "fine", "-a", "level:i64=1")
        self.boato("pub", "logs/db", "failed", "-a", "level:i64=3", "-a", "amqp_type=alarm")
        self.wait(lambda: got, channel)
        method, properties, body = got[0]
        self.assertEqual((method.routing_key, properties.type, properties.headers, body),
                         ("logs/db", "alarm", {"level": 3}, b"failed"))
        # A later lease that nobody extends shows that the time of the first has passed.
        channel.basic_publish("", "alarms", "later")
        self.assertEqual(self.boato("queue", "get", "alarms"), "later\n")
        self.assertEqual(self.boato("queue", "get", "alarms", "--ack"), "later\n")


class Stop(AmqpTest):
    def test_a_client_is_told_that_its_node_stops(self):
        cluster = Gateways("amqp", size=1)
        self.addCleanup(cluster.close)
        client = RawClient(cluster.nodes[0].port, self.login)
        self.addCleanup(client.close)
        self.assertEqual((cluster.nodes[0].stop(), client.read().reply_code), (0, 320))


class Failures(AmqpTest):
    def setUp(self):
        super().setUp()
        self.cluster = Gateways("amqp")
        self.addCleanup(self.cluster.close)
        self.ports = [node.port for node in self.cluster.nodes]

    def produce(self, node, numbers, confirmed):
        """Publishes in bursts until the numbers are used up or the node is gone."""
        with contextlib.closing(RawClient(self.ports[node], self.login)) as client, contextlib.suppress(OSError):
            client.call(spec.Confirm.Select())
            answered = 0
            while answered < len(numbers):
                burst = numbers[answered:answered + 100]
                client.publish(self.name, [b"%d" % number for number in burst])
                sent = answered + len(burst)
                while answered < sent:
                    answer = client.read()
                    if not isinstance(answer, (spec.Basic.Ack, spec.Basic.Nack)):
                        return
                    if isinstance(answer, spec.Basic.Ack):
                        confirmed.update(numbers[answered:answer.delivery_tag])
                    answered = answer.delivery_tag

    def test_confirms_outlive_the_node_of_a_listener(self) -> None:
        sender, node = self.channel(0), self.cluster.nodes[2]
        sender.queue_declare(self.name, durable=True)
        sender.queue_bind(self.name, "amq.fanout")
        for fault in (signal.SIGSTOP, signal.SIGKILL):
            listener = self.channel(2)
            inbox = listener.queue_declare("", exclusive=True).method.queue
            listener.queue_bind(inbox, "amq.fanout")
            self.listen(listener, inbox)
            sender.basic_publish("amq.fanout", "", "before")
            node.send(fault)
            self.addCleanup(node.kill)  # a connection to a suspended node would never close
            for body in ("during", "after"):
                sender.basic_publish("amq.fanout", "", body)
            self.assertEqual(self.drain(sender, self.name), [b"before", b"during", b"after"])
            if fault == signal.SIGSTOP:  # the listener has missed confirmed messages, so it is cancelled
                node.send(signal.SIGCONT)
                self.wait(lambda: not listener.consumer_tags, listener)

    def test_a_gateway_that_declares_queues_is_not_taken_for_gone(self) -> None:
        """A resumed node can declare a queue before the others list it again. This test acts as that node."""
        def refusal() -> str:
            with self.assertRaises(pika.exceptions.ChannelClosedByBroker) as closed:
                self.channel(0).queue_declare("inbox 0", passive=True)
            return str(closed.exception.reply_text)
        self.channel(0).queue_declare(self.name)
        control = Control(self.cluster, "a")
        for number in range(60):
            key, owner = b"qinbox %d" % number, b"\7" * 40
            record = (number + 1).to_bytes(8) + bytes(9) + b"\1" + owner + (1).to_bytes(8)
            write = b"\1\0" + b"\1".join(len(field).to_bytes(4) + field for field in (key, record)) + bytes(8)
            answer = control.ask(topic="boato/amqp/state", payload_b64=base64.b64encode(write).decode())
            self.assertEqual(answer["t"], "receipt")
            time.sleep(0.15)
        self.assertIn("has stopped", refusal())
        until(lambda: "no queue" in refusal(), "the queue is deleted after the last write")

    def test_no_confirmed_message_is_lost(self):
        reader = self.channel(0)
        reader.queue_declare(self.name, durable=True)
        reader.queue_declare("mine", exclusive=True)
        reader.basic_qos(prefetch_count=50)
        unacked, confirmed = self.listen(reader, self.name), set()
        producer = threading.Thread(target=self.produce, args=(0, range(10**9), confirmed), daemon=True)
        producer.start()
        self.wait(lambda: len(confirmed) >= 2000 and len(unacked) == 50, reader)
        self.cluster.nodes[0].kill()
        producer.join(PATIENCE)
        wanted = set(range(max(confirmed) + 1000))
        until(lambda: self.produce(1, sorted(wanted - confirmed), confirmed) or wanted <= confirmed, "all confirms")
        reader = self.channel(2)
        got = self.listen(reader, self.name, auto_ack=True)
        self.wait(lambda: wanted <= {int(body) for _, _, body in got}, reader)
        self.assertTrue(all(method.redelivered for method, _, body in got if body == unacked[0][2]))

        def take_over():
            with contextlib.suppress(pika.exceptions.ChannelClosedByBroker):
                return self.channel(1).queue_declare("mine", exclusive=True)
        until(take_over, "the name of the dead node's exclusive queue is free")

        # Without a quorum nothing is confirmed. After a restart, the queue and its binding are still there.
        sender = self.channel(1)
        sender.queue_declare("kept", durable=True)
        sender.queue_bind("kept", "amq.direct", "key")
        sender.basic_publish("amq.direct", "key", "before")
        self.cluster.nodes[2].kill()
        with self.assertRaises((pika.exceptions.NackError, pika.exceptions.ConnectionClosedByBroker)):
            sender.basic_publish("", self.name, "unconfirmed")
        for node in (2, 0):
            self.cluster.restart(node)

        def publish():
            with contextlib.suppress(pika.exceptions.AMQPError):
                return self.channel(0).basic_publish("amq.direct", "key", "after", mandatory=True) is None
        until(publish, "a confirm")
        self.assertEqual(set(self.drain(self.channel(0), "kept")), {b"before", b"after"})


if __name__ == "__main__":
    main()
