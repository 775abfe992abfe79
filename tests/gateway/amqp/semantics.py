#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Transactions, consumer priorities, limits of 0 and other details of 0-9-1. RabbitMQ passes the same tests."""
import contextlib
from typing import Any

import pika
import programs
from amqp_lab import AmqpTest, RawClient, frame
from harness import main
from pika import BasicProperties
from programs import bodies, dead_letters_to

setUpModule = programs.setUpModule


class Details(AmqpTest):
    def test_the_server_has_a_version(self) -> None:
        with contextlib.closing(RawClient(self.ports[0])) as client:
            client.socket.sendall(b"AMQP\0\0\x09\x01")
            self.assertRegex(client.read().server_properties["version"], r"^\d+\.\d+\.\d+")

    def test_update_secret(self) -> None:
        with contextlib.closing(RawClient(self.ports[0], self.login)) as client:
            client.socket.sendall(frame(1, 0, b"\0\x0a\0\x46" + b"\0\0\0\5guest" + b"\7renewal"))
            self.assertEqual(client.input.read(12), frame(1, 0, b"\0\x0a\0\x47"))

    def test_a_server_named_queue_is_at_every_node(self) -> None:
        owner, other = self.channel(0), self.channel(1)
        queue = owner.queue_declare("").method.queue
        for body in "ab":
            owner.basic_publish("", queue, body)
        self.assertEqual(other.basic_get(queue, auto_ack=True)[2], b"a")
        self.assertEqual(self.channel(2).queue_delete(queue).method.message_count, 1)

    def test_auto_delete_follows_a_chain_of_exchanges(self) -> None:
        channel, chain = self.channel(0), [f"{self.name}{number}" for number in range(3)]
        for end in (lambda: channel.queue_unbind(self.name, chain[-1], "key"),
                    lambda: channel.exchange_delete(chain[-1]), lambda: channel.queue_delete(self.name)):
            for name in chain:
                channel.exchange_declare(name, auto_delete=True)
            for source, destination in zip(chain, chain[1:]):
                channel.exchange_bind(destination, source)
            channel.queue_declare(self.name, exclusive=True)
            channel.queue_bind(self.name, chain[-1], "key")
            end()
            with self.refused(404):
                self.channel(1).exchange_declare(chain[0], passive=True)

    def test_a_dead_letter_keeps_all_its_routing_keys(self) -> None:
        morgue, keys = self.channel(2), [f"{self.name}-{role}" for role in ("cc", "bcc")]
        for key in keys:
            morgue.queue_declare(key, exclusive=True)
            morgue.queue_bind(key, "amq.topic", key)
        letters = [self.listen(morgue, key) for key in keys]
        for sender, reader, queue in self.both_kinds({"x-dead-letter-exchange": "amq.topic"}):
            reader.queue_bind(queue, "amq.direct", queue)
            sender.basic_publish("amq.direct", queue, "x", BasicProperties(headers={"CC": keys[:1], "BCC": keys[1:]}))
            self.assertEqual(reader.basic_get(queue)[1].headers, {"CC": keys[:1]})
            reader.basic_reject(1, requeue=False)
            self.wait(lambda: all(letters), morgue)
            for headers in (got.pop()[1].headers for got in letters):
                self.assertEqual((headers["x-death"][0]["routing-keys"], "BCC" in headers), ([queue, keys[0]], False))

    def test_an_exclusive_queue_limits_only_waiting_messages(self) -> None:
        channel = self.channel(0)
        channel.queue_declare(self.name, exclusive=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
        for body in (b"a", b"b"):
            channel.basic_publish("", self.name, body)
            self.assertEqual(channel.basic_get(self.name)[2], body)

    def test_a_short_queue_drops_nothing_that_a_consumer_can_take(self) -> None:
        burst = [b"%d" % number for number in range(100)]
        for _, reader, queue in self.both_kinds({"x-max-length": 2}):
            got = self.listen(reader, queue)
            with contextlib.closing(RawClient(self.ports[0], self.login)) as sender:
                sender.publish(queue, burst)
                self.wait(lambda: burst[-1] in bodies(got), reader)
            self.assertEqual(bodies(got), burst)

    def test_get_does_not_count_towards_the_prefetch(self) -> None:
        for sender, reader, queue in self.both_kinds():
            for body in "ab":
                sender.basic_publish("", queue, body)
            reader.basic_qos(prefetch_count=1, global_qos=True)
            reader.basic_get(queue)
            got = self.listen(reader, queue)
            self.wait(lambda: got, reader)

    def test_polling_consumers_keep_the_order_and_their_acknowledgements(self) -> None:
        sender, *readers = (self.channel(node) for node in range(3))
        sender.queue_declare(self.name)
        for number in range(9):
            sender.basic_publish("", self.name, b"%d" % number)
        for number in range(9):
            reader = readers[number // 3 % 2]
            method, _, body = reader.basic_get(self.name)
            self.assertEqual((int(body), method.message_count), (number, 8 - number))
            reader.basic_ack(method.delivery_tag)
        for reader in readers:
            reader.connection.close()
        self.assertEqual(self.drain(sender, self.name), [])


class Zero(AmqpTest):
    def check_only_ready_consumers_are_served(self, reason: str, expiration: Any = None, **arguments: int) -> None:
        morgue, properties = self.channel(2), BasicProperties(expiration=expiration)
        morgue.queue_declare(self.name)
        letters = self.listen(morgue, self.name)
        for sender, reader, queue in self.both_kinds(dead_letters_to(self.name, **arguments)):
            reader.basic_publish("", queue, "early", properties)
            self.assertIsNone(reader.basic_get(queue)[0])
            got, burst = self.listen(reader, queue), [b"%d" % number for number in range(40)]
            unconfirmed = sender.connection.channel()
            for body in burst:
                unconfirmed.basic_publish("", queue, body, properties)
            self.wait(lambda: len(got) + len(letters) > len(burst), reader, morgue)
            reader.basic_reject(1)
            self.wait(lambda: len(got) + len(letters) > len(burst) + 1, reader, morgue)
            self.assertEqual((bodies(got), bodies(letters)), (burst, [b"early", b"0"]))
            self.assertEqual({letter[1].headers["x-first-death-reason"] for letter in letters}, {reason})
            letters.clear()

    def test_time_to_live_of_a_queue(self) -> None:
        self.check_only_ready_consumers_are_served("expired", message_ttl=0)

    def test_time_to_live_of_a_message(self) -> None:
        self.check_only_ready_consumers_are_served("expired", "0")

    def test_length_limit(self) -> None:
        self.check_only_ready_consumers_are_served("maxlen", max_length=0)

    def test_byte_limit(self) -> None:
        self.check_only_ready_consumers_are_served("maxlen", max_length_bytes=0)

    def test_a_consumer_is_ready_when_it_is_answered(self) -> None:
        for sender, reader, queue in self.both_kinds({"x-message-ttl": 0}):
            sender.basic_publish("", queue, "early")
            self.assertEqual(self.depth(reader, queue), 0)
            reader.basic_qos(prefetch_count=1)
            got = self.listen(reader, queue)
            sender.basic_publish("", queue, "in time")
            self.wait(lambda: bodies(got) == [b"in time"], reader)
            reader.basic_ack(1)
            reader.basic_publish("", queue, "behind the acknowledgement")
            self.wait(lambda: len(got) == 2, reader)

    def test_length_limit_that_refuses(self) -> None:
        for sender, _, queue in self.both_kinds({"x-max-length": 0, "x-overflow": "reject-publish"}):
            self.assertRaises(pika.exceptions.NackError, sender.basic_publish, "", queue, "x")


class ConsumerPriorities(AmqpTest):
    def check(self, low: Any, high: Any, exclusive: bool = False) -> None:
        sender = self.channel(0)
        low.queue_declare(self.name, exclusive=exclusive)
        rest = self.listen(low, self.name)
        high.basic_qos(prefetch_count=4)
        first = self.listen(high, self.name, arguments={"x-priority": 5})
        self.depth(low, self.name)
        for body in "abcdef":
            sender.basic_publish("", self.name, body)
        self.wait(lambda: len(first) + len(rest) == 6, low, high)
        self.assertEqual((b"".join(bodies(first)), b"".join(bodies(rest))), (b"abcd", b"ef"))
        high.basic_ack(first[0][0].delivery_tag)
        high.basic_cancel(first[0][0].consumer_tag)
        sender.basic_publish("", self.name, "g")
        self.wait(lambda: len(rest) == 3, low)

    def test_in_one_channel(self) -> None:
        channel = self.channel(1)
        self.check(channel, channel)

    def test_in_one_connection(self) -> None:
        channel = self.channel(1)
        self.check(channel, channel.connection.channel(), exclusive=True)

    def test_at_two_nodes(self) -> None:
        self.check(self.channel(1), self.channel(2))


class Transactions(AmqpTest):
    def transactional(self, connection: Any = None) -> Any:
        channel = (connection or self.connect(2)).channel()
        channel.tx_select()
        return channel

    def test_publishes_wait_for_the_commit(self) -> None:
        for _, reader, queue in self.both_kinds():
            channel = self.transactional()
            for batch, end in (("ab", channel.tx_rollback), ("", channel.tx_commit), ("cde", channel.tx_commit)):
                for body in batch:
                    channel.basic_publish("", queue, body)
                channel.basic_qos()
                self.assertEqual(self.depth(reader, queue), 0)
                end()
            channel.basic_publish("", queue, "never committed")
            channel.close()
            self.assertEqual(self.drain(reader, queue), [b"c", b"d", b"e"])

    def test_verdicts_wait_for_the_commit(self) -> None:
        for sender, reader, queue in self.both_kinds():
            channel = self.transactional(reader.connection)
            for body in "abc":
                sender.basic_publish("", queue, body)
                channel.basic_get(queue)
            channel.basic_ack(3, multiple=True)
            channel.tx_rollback()
            channel.basic_ack(1)
            channel.basic_reject(2)
            self.assertEqual(self.depth(channel, queue), 0)
            channel.tx_commit()
            self.assertEqual(self.drain(channel, queue), [b"b"])
            channel.basic_ack(3)
            channel.close()
            self.assertEqual(self.drain(reader, queue), [b"c"])

    def test_a_message_is_routed_when_it_is_published(self) -> None:
        channel, returned = self.transactional(), list[bytes]()
        channel.add_on_return_callback(lambda *message: returned.append(message[3]))
        channel.queue_declare(self.name, exclusive=True)
        channel.basic_publish("amq.direct", self.name, "unbound", mandatory=True)
        channel.queue_bind(self.name, "amq.direct")
        channel.basic_publish("amq.direct", self.name, "bound", mandatory=True)
        channel.tx_commit()
        self.wait(lambda: returned, channel)
        self.assertEqual((returned, self.drain(channel, self.name)), ([b"unbound"], [b"bound"]))
        with self.refused(404):
            channel.basic_publish("missing", "", "x")
            channel.basic_qos()

    def test_a_full_queue_fails_the_commit(self) -> None:
        for _, reader, queue in self.both_kinds({"x-max-length": 1, "x-overflow": "reject-publish"}):
            channel = self.transactional()
            for body in "ab":
                channel.basic_publish("", queue, body)
            with self.refused(406):
                channel.tx_commit()
            self.assertEqual(self.drain(reader, queue), [b"a"])

    def test_modes_do_not_mix(self) -> None:
        for call in (self.channel(0).tx_select, self.channel(0).tx_commit, self.channel(0).tx_rollback,
                     self.transactional().confirm_delivery):
            with self.refused(406):
                call()


if __name__ == "__main__":
    main()
