#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Unchanged clients at three nodes. against_rabbitmq.py runs the same tests, except the class Differences."""
import concurrent.futures
import contextlib
import datetime
import decimal
import glob
import os
import subprocess
import threading
import unittest

import pika
from amqp_lab import HERE, AmqpTest, RawClient
from pika import BasicProperties, spec
from harness import PATIENCE, Gateways, main, until


def setUpModule():
    if not AmqpTest.ports:
        cluster = Gateways("amqp")
        unittest.addModuleCleanup(cluster.close)
        AmqpTest.ports = [node.port for node in cluster.nodes]


def bodies(messages):
    return [body for _, _, body in messages]


def dead_letters_to(queue, **more):
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue,
            **{"x-" + name.replace("_", "-"): value for name, value in more.items()}}


class Clients(AmqpTest):
    def test_amqp_tools(self):
        def tool(name, node, *args):
            return subprocess.run([f"amqp-{name}", "-u", f"amqp://127.0.0.1:{self.ports[node]}", *args],
                                  capture_output=True, text=True, timeout=PATIENCE, check=True).stdout
        self.assertEqual(tool("declare-queue", 0, "-q", "hello", "-d"), "hello\n")
        for text in ("one", "two", "three"):
            tool("publish", 1, "-r", "hello", "-b", text)
        self.assertEqual(tool("get", 2, "-q", "hello"), "one")
        self.assertEqual(tool("consume", 0, "-q", "hello", "-c", "2", "cat"), "twothree")
        self.assertEqual(tool("delete-queue", 1, "-q", "hello"), "0\n")

    def test_java(self):
        jars = [jar for name in ("amqp-client", "rabbitmq-client", "slf4j-api", "slf4j-nop")
                for jar in glob.glob(f"/usr/share/java/{name}.jar")]
        done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", ":".join(jars),
                               os.path.join(HERE, "Tasks.java"), *map(str, self.ports)],
                              capture_output=True, text=True, timeout=2 * PATIENCE)
        self.assertEqual(done.stdout.splitlines(), ["task 0 Integer", "task 1 Integer", "task 2 Integer", "left 0"],
                         done.stderr)


class Extensions(AmqpTest):
    def test_amqplain_as_php_clients_send_it(self):
        client = RawClient(self.ports[0])
        self.addCleanup(client.close)
        client.socket.sendall(b"AMQP\0\0\x09\x01")
        self.assertIn(b"AMQPLAIN", pika.compat.as_bytes(client.read().mechanisms))
        pieces = []
        pika.data.encode_table(pieces, dict(zip(("LOGIN", "PASSWORD"), self.login)))
        answer = client.call(spec.Connection.StartOk({}, "AMQPLAIN", b"".join(pieces)[4:]), 0)
        self.assertIsInstance(answer, spec.Connection.Tune)

    def test_hints_and_unknown_arguments_are_ignored(self):
        channel = self.channel(0)
        channel.exchange_declare(self.name, arguments={"owner": "billing"})
        channel.queue_declare(self.name, arguments={"x-queue-mode": "lazy", "owner": "billing"})
        got = []
        channel.basic_consume(self.name, lambda *message: got.append(message[3]), arguments={"x-priority": 0, "a": 1})
        channel.basic_publish("", self.name, b"x")
        self.wait(lambda: got == [b"x"], channel)

    def test_cc_and_bcc_add_routing_keys(self):
        sender, reader = self.channel(0), self.channel(1)
        names = [f"{self.name}-{role}" for role in ("to", "cc", "bcc")]
        for name in names:
            sender.queue_declare(name)
            sender.queue_bind(name, "amq.direct", name)
        sender.confirm_delivery()
        headers = {"CC": names[:2], "BCC": names[2:]}
        for exchange in ("", "amq.direct"):
            sender.basic_publish(exchange, names[0], b"x", BasicProperties(headers=headers))
            for name in names:
                method, properties, _ = reader.basic_get(name, auto_ack=True)
                self.assertEqual((method.message_count, properties.headers), (0, {"CC": names[:2]}))

    def test_direct_reply_to(self):
        pseudo = "amq.rabbitmq.reply-to"
        client, server = self.channel(0), self.channel(1)
        server.queue_declare(self.name)
        requests, replies = self.listen(server, self.name), []
        client.basic_consume(pseudo, lambda *message: replies.append(message[3]), auto_ack=True)
        client.basic_publish("", self.name, b"?", BasicProperties(reply_to=pseudo))
        self.wait(lambda: requests, server)
        server.basic_publish("", requests[0][1].reply_to, b"!")
        self.wait(lambda: replies == [b"!"], client)
        with self.refused(406):
            server.basic_publish("", self.name, b"?", BasicProperties(reply_to=pseudo))
            server.queue_declare(self.name)


class Exchanges(AmqpTest):
    def bound_queue(self, channel, exchange, kind="fanout", key="", **arguments):
        channel.exchange_declare(exchange, kind, arguments=arguments)
        channel.queue_declare(exchange)
        channel.queue_bind(exchange, exchange, key)
        return exchange

    def test_bindings_between_exchanges_may_form_a_ring(self):
        admin, sender = self.channel(0), self.channel(1)
        first, second = (self.bound_queue(admin, f"{self.name}{number}") for number in (1, 2))
        admin.exchange_bind(second, first)
        admin.exchange_bind(first, second)
        sender.basic_publish(first, "", "both")
        admin.exchange_unbind(second, first)
        sender.basic_publish(first, "", "one")
        self.assertEqual((self.drain(admin, first), self.drain(admin, second)), ([b"both", b"one"], [b"both"]))

    def test_alternate_exchange(self):
        channel = self.channel(0)
        spare = self.bound_queue(channel, f"{self.name}-spare")
        self.bound_queue(channel, self.name, "direct", "known", **{"alternate-exchange": spare})
        for key in ("known", "unknown"):
            self.channel(1).basic_publish(self.name, key, key, mandatory=True)
        self.assertEqual((self.drain(channel, self.name), self.drain(channel, spare)), ([b"known"], [b"unknown"]))

    def test_named_dead_letter_exchange(self):
        channel = self.channel(0)
        letters = self.listen(channel, self.bound_queue(channel, self.name, "topic", "#"), auto_ack=True)
        for exclusive in (False, True):
            queue = channel.queue_declare(f"{self.name} #{exclusive}", exclusive=exclusive, arguments={
                "x-dead-letter-exchange": self.name, "x-max-length": 1}).method.queue
            for body, expiration in (("maxlen", None), ("rejected", None), ("expired", "20")):
                channel.basic_publish("", queue, body, BasicProperties(expiration=expiration))
                if body == "rejected":
                    self.wait(lambda: letters, channel)
                    channel.basic_reject(channel.basic_get(queue)[0].delivery_tag, requeue=False)
            self.wait(lambda: len(letters) == 3, channel)
            for method, properties, body in letters:
                death, = properties.headers["x-death"]
                self.assertEqual((method.exchange, method.routing_key, death["queue"], death["reason"]),
                                 (self.name, queue, queue, body.decode()))
            letters.clear()

    def test_a_chain_of_delay_queues_keeps_the_order(self):
        channel = self.channel(0)
        first, second, last = (f"{self.name}{number}" for number in range(3))
        channel.queue_declare(first, durable=True, arguments=dead_letters_to(second, message_ttl=50))
        channel.queue_declare(second, durable=True, arguments=dead_letters_to(last, message_ttl=50))
        channel.queue_declare(last, durable=True)
        got, sent = self.listen(channel, last), [b"%d" % number for number in range(10)]
        for body in sent:
            channel.basic_publish("", first, body)
        self.wait(lambda: len(got) == len(sent), channel)
        self.assertEqual(bodies(got), sent)
        self.assertEqual([death["queue"] for death in got[0][1].headers["x-death"]], [second, first])


class SixUses(AmqpTest):
    def subscriber(self, node, exchange, kind, *keys, arguments=None):
        channel = self.channel(node)
        channel.exchange_declare(exchange, kind)
        queue = channel.queue_declare("", exclusive=True).method.queue
        for key in keys:
            channel.queue_bind(queue, exchange, key, arguments)
        return channel, queue

    def test_work_queue(self):
        sender, slow, fast = (self.channel(node) for node in range(3))
        sender.queue_declare(self.name, durable=True)
        for worker in (slow, fast):
            worker.basic_qos(prefetch_count=1)
        held = self.listen(slow, self.name)
        for number in range(5):
            sender.basic_publish("", self.name, b"%d" % number, BasicProperties(delivery_mode=2))
        self.wait(lambda: held, slow)
        done = []
        for method, _, body in fast.consume(self.name, inactivity_timeout=PATIENCE):
            done.append((body, method.redelivered))
            fast.basic_ack(method.delivery_tag)
            if len(done) == 4:
                slow.connection.close()
            if len(done) == 5:
                break
        self.assertEqual(done, [(b"1", False), (b"2", False), (b"3", False), (b"4", False), (b"0", True)])

    def test_workflow(self):
        shop, packer, shipper = (self.channel(node) for node in range(3))
        for queue in ("to-pack", "to-ship"):
            shop.queue_declare(queue)
        shop.basic_publish("", "to-pack", b"shoes")
        method, _, order = packer.basic_get("to-pack")
        packer.basic_publish("", "to-ship", b"packed " + order)
        packer.basic_ack(method.delivery_tag)
        packer.close()
        self.assertEqual((self.drain(shipper, "to-pack"), self.drain(shipper, "to-ship")), ([], [b"packed shoes"]))

    def test_fan_out(self):
        readers = [self.subscriber(node, "news", "fanout", "") for node in range(3)]
        got = [self.listen(*reader, auto_ack=True) for reader in readers]
        sender, sent = self.connect(0).channel(), [b"%d" % number for number in range(200)]
        for body in sent:
            sender.basic_publish("news", "", body)
        self.wait(lambda: all(len(messages) == len(sent) for messages in got), *(channel for channel, _ in readers))
        self.assertEqual([bodies(messages) for messages in got], [sent] * 3)
        self.assertEqual((got[1][0][0].exchange, got[1][0][0].routing_key), ("news", ""))

    def test_routing_by_key(self):
        errors = self.subscriber(1, "levels", "direct", "error")
        both = self.subscriber(2, "levels", "direct", "error", "info")
        sender = self.channel(0)
        for level in ("debug", "info", "error"):
            sender.basic_publish("levels", level, level)
        self.assertEqual((self.drain(*errors), self.drain(*both)), ([b"error"], [b"info", b"error"]))

    def test_routing_by_topic(self):
        keys = ["", "a", "a.b", "a.b.c", "a..c", "b.a.b.c", "c"]
        wanted = {("#",): keys, ("*",): ["a", "c"], ("",): [""], ("a.*", "*.b"): ["a.b"], ("a.*.c",): ["a.b.c", "a..c"],
                  ("#.a.#.c",): ["a.b.c", "a..c", "b.a.b.c"], ("#.b.*.#",): ["a.b.c", "b.a.b.c"]}
        readers = {patterns: self.subscriber(1, "logs", "topic", *patterns) for patterns in wanted}
        sender = self.channel(0)
        for key in keys:
            sender.basic_publish("logs", key, key)
        self.assertEqual({patterns: [body.decode() for body in self.drain(*reader)]
                          for patterns, reader in readers.items()}, wanted)

    def test_routing_by_content(self):
        wanted = {"type": "pdf", "pages": 2}
        every, some = (self.subscriber(1, "files", "headers", "", arguments={"x-match": mode, **wanted})
                       for mode in ("all", "any"))
        sender = self.channel(2)
        for body, headers in (("both", {"type": "pdf", "pages": 2, "more": True}), ("one", {"pages": 2}),
                              ("other", {"pages": "2"}), ("none", None)):
            sender.basic_publish("files", "", body, BasicProperties(headers=headers))
        self.assertEqual((self.drain(*every), self.drain(*some)), ([b"both"], [b"both", b"one"]))

    def test_remote_invocation(self):
        server, caller = self.channel(0), self.channel(1)
        server.queue_declare("square")
        server.basic_consume("square", lambda _, method, request, body: server.basic_publish(
            "", request.reply_to, b"%d" % int(body) ** 2, BasicProperties(correlation_id=request.correlation_id)), True)
        inbox = caller.queue_declare("", exclusive=True).method.queue
        replies = self.listen(caller, inbox, auto_ack=True)
        caller.basic_publish("", "square", b"12", BasicProperties(reply_to=inbox, correlation_id="call 1"))
        self.wait(lambda: replies, server, caller)
        self.assertEqual((replies[0][1].correlation_id, replies[0][2]), ("call 1", b"144"))


class Messages(AmqpTest):
    def test_properties_and_bodies_come_back(self):
        plain = {"text": "é", "small": 7, "large": 1 << 40, "flag": True, "none": None, "data": b"\0\xff",
                 "time": datetime.datetime(2020, 1, 2, 3, 4, 5)}
        tables = [None, {}, plain, {"nested": {"list": [1, "a", {}]}, "price": decimal.Decimal("1.5")},
                  {"long": "x" * 5000}, {f"h{n}": n for n in range(40)}, {"amqp_type": "mine", "$cause": "ttl"}]
        sent = [(BasicProperties("text/plain", "gzip", headers, 2, 3, "c", "r", "600000", "m", 1234, "t", "guest", "a"),
                 b"body") for headers in tables]
        sent += [(BasicProperties(), b""), (BasicProperties("application/vnd.boato.amqp"), os.urandom(300_000)),
                 (BasicProperties(), os.urandom(1 << 20))]
        for sender, reader, queue in self.both_kinds():
            reader.queue_bind(queue, "amq.direct", queue)
            for properties, body in sent:
                sender.basic_publish("amq.direct", queue, body, properties)
                method, got, content = reader.basic_get(queue, auto_ack=True)
                self.assertEqual((method.exchange, method.routing_key, vars(got), content),
                                 ("amq.direct", queue, vars(properties), body))

    def test_ack_nack_reject_and_recover(self):
        for sender, reader, queue in self.both_kinds():
            for body in "abcde":
                sender.basic_publish("", queue, body)
            got = [reader.basic_get(queue)[0] for _ in range(5)]
            self.assertEqual([method.message_count for method in got], [4, 3, 2, 1, 0])
            reader.basic_ack(2, multiple=True)
            reader.basic_reject(3, requeue=False)
            reader.basic_nack(4)
            method, _, body = reader.basic_get(queue)
            self.assertEqual((body, method.redelivered), (b"d", True))
            reader.basic_recover(requeue=True)
            self.assertEqual(self.drain(reader, queue), [b"d", b"e"])
            with self.refused(406):
                reader.basic_ack(1)
                reader.basic_qos()

    def test_prefetch(self):
        for sender, reader, queue in self.both_kinds():
            for number in range(10):
                sender.basic_publish("", queue, b"%d" % number)
            reader.basic_qos(prefetch_count=3)
            got = self.listen(reader, queue)
            self.wait(lambda: len(got) >= 3, reader)
            self.assertEqual(self.depth(reader, queue), 7)
            reader.basic_ack(2, multiple=True)
            self.wait(lambda: len(got) >= 5, reader)
            self.assertEqual((self.depth(reader, queue), bodies(got)), (5, [b"0", b"1", b"2", b"3", b"4"]))
            self.assertEqual(reader.queue_purge(queue).method.message_count, 5)
            self.assertEqual(self.depth(reader, queue), 0)

    def test_large_prefetch_keeps_the_order(self):
        for sender, reader, queue in self.both_kinds():
            sent, unconfirmed = [b"%d" % number for number in range(450)], sender.connection.channel()
            for body in sent:
                unconfirmed.basic_publish("", queue, body)
            unconfirmed.close()
            reader.basic_qos(prefetch_count=200)
            got = self.listen(reader, queue)
            for count in (200, 400, 450):
                self.wait(lambda: len(got) >= count, reader)
                self.assertEqual((self.depth(reader, queue), bodies(got)), (450 - count, sent[:count]))
                reader.basic_ack(count, multiple=True)

    def test_prefetch_of_a_whole_channel(self):
        channel = self.channel(0)
        channel.basic_qos(prefetch_count=2, global_qos=True)
        got = []
        for queue in (self.name + "1", self.name + "2"):
            channel.queue_declare(queue, exclusive=True)
            channel.basic_consume(queue, lambda _, *message: got.append(message))
            for _ in range(3):
                channel.basic_publish("", queue, b"")
        for count in (2, 4, 6):
            self.wait(lambda: len(got) >= count, channel)
            self.depth(channel, queue)
            channel.connection.process_data_events()
            self.assertEqual(len(got), count)
            channel.basic_ack(count, multiple=True)

    def test_length_limit_refuses_the_newest(self):
        for sender, reader, queue in self.both_kinds({"x-max-length": 2, "x-overflow": "reject-publish"}):
            for body in "ab":
                sender.basic_publish("", queue, body)
            self.assertRaises(pika.exceptions.NackError, sender.basic_publish, "", queue, "c")
            self.assertEqual(self.drain(reader, queue), [b"a", b"b"])

    def test_length_limits_drop_the_oldest(self):
        for name, limit in (("x-max-length", 2), ("x-max-length-bytes", 9)):
            self.name += "+"
            for sender, reader, queue in self.both_kinds({name: limit}):
                sender.basic_publish("", queue, "held")
                reader.basic_get(queue)
                for body in ("aaaa", "bbbb", "cccc"):
                    sender.basic_publish("", queue, body)
                self.assertEqual(self.drain(reader, queue), [b"bbbb", b"cccc"])

    def test_priorities(self):
        for sender, reader, queue in self.both_kinds({"x-max-priority": 5}):
            for body, priority in (("none", None), ("low", 1), ("high", 5), ("above", 9), ("low too", 1)):
                sender.basic_publish("", queue, body, BasicProperties(priority=priority))
            self.assertEqual(self.drain(reader, queue), [b"high", b"above", b"low", b"low too", b"none"])

    def test_single_active_consumer(self):
        sender, *readers = (self.channel(node) for node in (0, 1, 1, 2))
        sender.queue_declare(self.name, arguments={"x-single-active-consumer": True})
        got = []
        for turn, reader in enumerate(readers):
            reader.basic_qos(prefetch_count=2)
            got.append(self.listen(reader, self.name))
            sender.basic_publish("", self.name, b"%d" % turn)
            self.wait(lambda: got[0], readers[0])
        for turn, reader in enumerate(readers):
            self.wait(lambda: len(got[turn]) == 2, *readers[turn:])
            self.assertEqual([bodies(each) for each in got[turn:]], [[b"0", b"1"]] + [[]] * (2 - turn))
            reader.close()

    def test_delivery_count(self):
        channel = self.channel(0)
        channel.queue_declare(self.name, durable=True, arguments={"x-queue-type": "quorum"})
        got = self.listen(channel, self.name)
        channel.basic_publish("", self.name, "job")
        for tries in (1, 2, 3):
            self.wait(lambda: len(got) == tries, channel)
            channel.basic_nack(tries) if tries < 3 else channel.basic_ack(tries)
        self.assertEqual([properties.headers["x-delivery-count"] for _, properties, _ in got[1:]], [1, 2])

    def test_no_prefetch_means_no_limit(self):
        sender, reader = self.connect(0).channel(), self.channel(1)
        sender.queue_declare(self.name)
        got = self.listen(reader, self.name)
        for _ in range(2500):
            sender.basic_publish("", self.name, b"")
        self.wait(lambda: len(got) == 2500, reader)

    def test_a_full_channel_leaves_messages_to_others(self):
        full, other = self.channel(0), self.channel(1)
        queues = [f"{self.name}{number}" for number in range(3)]
        for queue in queues:
            other.queue_declare(queue)
        full.basic_qos(prefetch_count=1, global_qos=True)
        held = [self.listen(full, queue) for queue in queues]
        for queue in queues:
            other.basic_publish("", queue, queue)
        self.wait(lambda: any(held), full)
        rest = [self.listen(other, queue) for queue in queues]
        self.wait(lambda: sum(map(len, rest)) == 2, other)

    def test_dead_letters(self):
        morgue = self.channel(2)
        morgue.queue_declare("dead")
        letters = self.listen(morgue, "dead", auto_ack=True)
        for sender, reader, queue in self.both_kinds(dead_letters_to("dead")):
            sender.basic_publish("", queue, "bad")
            reader.basic_reject(reader.basic_get(queue)[0].delivery_tag, requeue=False)
            self.wait(lambda: letters, morgue)
            sender.basic_publish("", queue, "old", BasicProperties(expiration="20"))
            self.wait(lambda: len(letters) == 2, morgue)
            self.assertEqual([(method.routing_key, body, got.expiration, each["reason"], each["queue"], each["count"])
                              for method, got, body in letters for each in got.headers["x-death"]],
                             [("dead", b"bad", None, "rejected", queue, 1),
                              ("dead", b"old", None, "expired", queue, 1)])
            self.assertEqual(self.drain(reader, queue), [])
            letters.clear()

    def test_retry_through_a_queue_with_a_time_to_live(self):
        channel = self.channel(0)
        channel.queue_declare("work", arguments=dead_letters_to("retry"))
        channel.queue_declare("retry", arguments=dead_letters_to("work", message_ttl=20))
        got = self.listen(channel, "work")
        channel.basic_publish("", "work", "job")
        for tries in (1, 2, 3):
            self.wait(lambda: len(got) == tries, channel)
            channel.basic_reject(tries, requeue=False) if tries < 3 else channel.basic_ack(tries)
        self.assertEqual({death["reason"]: death["count"] for death in got[2][1].headers["x-death"]},
                         {"rejected": 2, "expired": 2})

    def test_mandatory(self):
        channel = self.channel(0)
        for exchange in ("", "amq.topic"):
            with self.assertRaises(pika.exceptions.UnroutableError) as caught:
                channel.basic_publish(exchange, "nowhere", "lost", mandatory=True)
            self.assertEqual([(m.method.reply_code, m.body) for m in caught.exception.messages], [(312, b"lost")])
        with self.refused(404):
            channel.basic_publish("no-exchange", "", "lost")


class Topology(AmqpTest):
    def exists(self, queue):
        try:
            return self.channel(2).queue_declare(queue, passive=True) is not None
        except pika.exceptions.ChannelClosedByBroker as closed:
            return closed.reply_code != 404

    def test_declarations_must_agree(self):
        self.channel(0).queue_declare(self.name, durable=True)
        self.channel(1).queue_declare(self.name, durable=True)
        self.channel(0).exchange_declare(self.name, "topic")
        for code, call in ((406, lambda c: c.queue_declare(self.name)),
                           (406, lambda c: c.queue_declare(self.name, durable=True, arguments={"x-message-ttl": 5})),
                           (406, lambda c: c.exchange_declare(self.name, "direct")),
                           (403, lambda c: c.queue_declare("amq.mine")),
                           (403, lambda c: c.exchange_declare("amq.mine")),
                           (403, lambda c: c.queue_bind(self.name, "")), (404, lambda c: c.basic_get("missing")),
                           (404, lambda c: c.queue_bind(self.name, "missing")),
                           (404, lambda c: c.exchange_declare("missing", passive=True)),
                           (503, lambda c: c.exchange_declare("odd", "x-odd"))):
            with self.refused(code):
                call(self.channel(2))

    def test_exclusive_queue_ends_with_its_connection(self):
        owner = self.channel(0)
        owner.queue_declare(self.name, exclusive=True)
        for node in (0, 1):
            with self.refused(405):
                self.channel(node).basic_get(self.name)
        owner.basic_publish("", self.name, "old")
        owner.connection.close()
        until(lambda: not self.exists(self.name), "the deletion")
        self.assertEqual(self.channel(1).queue_declare(self.name, exclusive=True).method.message_count, 0)

    def test_auto_delete(self):
        first, second = self.channel(0), self.channel(1)
        first.queue_declare(self.name, auto_delete=True)
        first.exchange_declare(self.name, auto_delete=True)
        first.queue_bind(self.name, self.name)
        for channel in (first, second):
            self.listen(channel, self.name)
        self.assertEqual(first.queue_declare(self.name, passive=True).method.consumer_count, 2)
        first.close()
        self.assertEqual(second.queue_declare(self.name, passive=True).method.consumer_count, 1)
        second.close()
        until(lambda: not self.exists(self.name), "the deletion")
        with self.refused(404):
            self.channel(2).exchange_declare(self.name, passive=True)

    def test_an_unused_queue_expires(self):
        channel, used = self.channel(0), f"{self.name}-used"
        channel.queue_declare(used, arguments={"x-expires": 3000})
        self.listen(channel, used)
        channel.exchange_declare(self.name, "fanout")
        channel.queue_declare(self.name, arguments={"x-expires": 4000})
        channel.queue_bind(self.name, self.name)

        def is_unroutable():
            with contextlib.suppress(pika.exceptions.UnroutableError):
                return channel.basic_publish(self.name, "", "a publish is no use", mandatory=True)
            return True
        until(is_unroutable, "the queue expires")
        self.assertEqual((self.exists(self.name), self.exists(used)), (False, True))

    def test_a_declaration_succeeds_while_another_client_deletes_the_queue(self):
        declarer, deleter = self.channel(0), self.channel(1)
        for attempt in range(30):
            declarer.queue_declare(self.name)
            deletion = threading.Thread(target=deleter.queue_delete, args=[self.name])
            deletion.start()
            try:
                while deletion.is_alive():
                    self.assertEqual(declarer.queue_declare(self.name).method.queue, self.name, attempt)
            finally:
                deletion.join()

    def test_any_name(self):
        names = ["Outer+Inner", "Outer%2BInner", "#1", "//x/", "+" * 254 + "a", "+" * 254 + "b"]
        for name in names:
            self.channel(0).queue_declare(name)
            self.channel(1).basic_publish("", name, name)
        self.assertEqual([self.drain(self.channel(2), name) for name in names], [[name.encode()] for name in names])

    def test_exclusive_consumer(self):
        owner = self.channel(0)
        owner.queue_declare(self.name)
        self.listen(owner, self.name, exclusive=True)
        with self.refused(403):
            self.listen(self.channel(1), self.name)
        owner.close()
        self.listen(self.channel(1), self.name)
        with self.refused(403):
            self.listen(self.channel(2), self.name, exclusive=True)

    def test_delete_cancels_consumers_and_bindings(self):
        admin, reader = self.channel(0), self.channel(1)
        admin.queue_declare(self.name)
        admin.queue_bind(self.name, "amq.fanout")
        admin.basic_publish("amq.fanout", "", "old")
        with self.refused(406):
            self.channel(2).queue_delete(self.name, if_empty=True)
        cancelled = []
        reader.add_on_cancel_callback(cancelled.append)
        self.listen(reader, self.name)
        with self.refused(406):
            self.channel(2).queue_delete(self.name, if_unused=True)
        admin.queue_delete(self.name)
        self.wait(lambda: cancelled, reader)
        reader.queue_declare(self.name, durable=True)
        admin.basic_publish("amq.fanout", "", "unbound")
        admin.basic_publish("", self.name, "new")
        self.assertEqual(self.drain(reader, self.name), [b"new"])

    def test_subscribers_that_leave_do_not_fail_a_publisher(self):
        sender, leaving = self.channel(0), threading.Event()
        sender.exchange_declare(self.name, "fanout")

        def publish():
            while not leaving.is_set():
                sender.basic_publish(self.name, "", "news")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            publisher = pool.submit(publish)
            try:
                for number in range(6):
                    reader, queue = self.channel(1), f"{self.name}{number}"
                    reader.queue_declare(queue, exclusive=number % 2 == 0, auto_delete=True)
                    reader.queue_bind(queue, self.name)
                    got = self.listen(reader, queue, auto_ack=True)
                    self.wait(lambda: got or publisher.done(), reader)
                    reader.connection.close()
            finally:
                leaving.set()
            self.assertIsNone(publisher.exception())

    def test_unbind_and_exchange_delete(self):
        admin, sender = self.channel(0), self.channel(1)
        admin.exchange_declare(self.name)
        admin.queue_declare(self.name)
        for key in "ab":
            admin.queue_bind(self.name, self.name, key)
        admin.queue_unbind(self.name, self.name, "a")
        for key in "ab":
            sender.basic_publish(self.name, key, key)
        with self.refused(406):
            self.channel(2).exchange_delete(self.name, if_unused=True)
        admin.exchange_delete(self.name)
        admin.exchange_declare(self.name)
        sender.basic_publish(self.name, "b", "late")
        self.assertEqual(self.drain(admin, self.name), [b"b"])


class Differences(AmqpTest):
    def test_publishes_before_a_disconnect_count(self):
        reader = self.channel(1)
        reader.queue_declare(self.name)
        sender = RawClient(self.ports[0], self.login)
        sender.publish(self.name, [b"x"] * 100)
        sender.send(spec.Connection.Close(200, "", 0, 0), 0)
        sender.close()
        until(lambda: self.depth(reader, self.name) == 100, "all messages")

    def test_what_is_not_offered_is_refused(self):
        def declare(arguments, name=self.name):
            return lambda channel: channel.queue_declare(name, arguments=arguments)
        for code, call in ((540, lambda c: c.basic_qos(prefetch_size=1)), (406, declare({"x-queue-type": "stream"})),
                           (406, declare({"x-overflow": "reject-publish-dlx"}))):
            with self.refused(code):
                call(self.channel(0))

    @unittest.skipUnless(os.environ.get("BOATO_LARGE"), "it takes long with sanitizers: set BOATO_LARGE=1")
    def test_endless_consume_is_held_back(self):
        with contextlib.closing(RawClient(self.ports[0], self.login)) as client:
            client.call(spec.Queue.Declare(queue=self.name, exclusive=True))
            client.socket.sendall(pika.frame.Method(1, spec.Basic.Consume(nowait=True)).marshal() * 65536)
            client.send(spec.Basic.Consume())
            client.publish(self.name, [b"still served"])
            delivery, body = client.message()
            self.assertEqual(body, b"still served")
            self.assertIsInstance(client.call(spec.Basic.Cancel(delivery.consumer_tag)), spec.Basic.CancelOk)
            self.assertIsInstance(client.read(), spec.Basic.ConsumeOk)

    def test_virtual_hosts_need_no_creation_and_do_not_meet(self):
        hosts = ("/", "shop", "/shop")
        for host in hosts:
            channel = self.channel(0, virtual_host=host)
            channel.queue_declare(self.name)
            channel.queue_bind(self.name, "amq.direct", self.name)
        for host in hosts:
            for exchange in ("", "amq.direct"):
                self.channel(1, virtual_host=host).basic_publish(exchange, self.name, host)
        with self.refused(404):
            self.channel(2).basic_get(f"amq.vhost/shop/{self.name}")
        for host in hosts:
            self.assertEqual(self.drain(self.channel(2, virtual_host=host), self.name), [host.encode()] * 2)

    def test_delivery_limit(self):
        channel = self.channel(0)
        channel.queue_declare(self.name, arguments=dead_letters_to("poison", delivery_limit=1))
        channel.basic_publish("", self.name, "bad")
        for _ in range(2):
            channel.basic_nack(channel.basic_get(self.name)[0].delivery_tag)
        letters = self.listen(channel, "poison")
        self.wait(lambda: letters, channel)
        self.assertEqual((letters[0][1].headers["x-first-death-reason"], self.depth(channel, self.name)),
                         ("delivery_limit", 0))


if __name__ == "__main__":
    main()
