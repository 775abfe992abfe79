#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Topics, selectors and subscriptions of JMS. Proton's client attaches its links as Qpid JMS does."""
import uuid
from typing import Any

import proton
import version_1
from harness import main, until
from proton import Described, Message, Terminus, symbol
from proton.reactor import Container, Filter, LinkOption, Selector
from proton.utils import LinkDetached

setUpModule = version_1.setUpModule


class Destination(LinkOption):  # type: ignore[misc]
    def __init__(self, *capabilities: str, durable: bool = False, dynamic: bool = False) -> None:
        self.capabilities, self.durable, self.dynamic = capabilities, durable, dynamic

    def apply(self, link: Any) -> None:
        terminus = link.source if link.is_receiver else link.target
        terminus.capabilities.put_object(
            proton.Array(proton.UNDESCRIBED, proton.Data.SYMBOL, *map(symbol, self.capabilities)))
        terminus.dynamic = self.dynamic
        if self.durable:
            terminus.durability, terminus.expiry_policy = Terminus.DELIVERIES, Terminus.EXPIRE_NEVER
            terminus.distribution_mode = Terminus.DIST_MODE_COPY


class Preferred(LinkOption):  # type: ignore[misc]
    def apply(self, link: Any) -> None:
        link.properties = {symbol("rabbitmq:priority"): proton.int32(5)}


TOPIC, DURABLE = Destination("topic"), Destination("topic", durable=True)


class Jms(version_1.Case):
    def client(self, node: int, login: str = "guest:guest") -> Any:
        """All such connections of a test have the same client ID."""
        container = Container()
        container.container_id = self.name
        return self.open(node, login, container=container)

    def publish(self, *texts: str) -> None:
        sender = self.open(0).create_sender(self.name, options=TOPIC)
        for text in texts:
            sender.send(Message(text, subject=text))

    def texts(self, receiver: Any, count: int) -> list[str]:
        return [message.body for message in self.take(receiver, count)]

    def test_each_subscriber_of_a_topic_gets_every_message(self) -> None:
        self.publish("before")
        subscribers = [self.open(node).create_receiver(self.name, options=TOPIC) for node in (1, 2)]
        self.open(0).create_sender(self.name, options=Destination("queue")).send(Message("for the queue"))
        self.publish("a", "b")
        self.open(0).create_sender(None).send(
            Message("relayed", address=self.name, annotations={symbol("x-opt-jms-dest"): proton.byte(1)}))
        self.assertEqual([self.texts(each, 3) for each in subscribers], [["a", "b", "relayed"]] * 2)

    def test_a_temporary_topic_needs_no_rights(self) -> None:
        owner, temporary = self.open(1, "reader:books"), Destination("temporary-topic")
        address = owner.create_sender(None, options=Destination("temporary-topic", dynamic=True)).remote_target.address
        subscribers = [owner.create_receiver(address, name=name, options=temporary) for name in "ab"]
        self.open(0).create_sender(address, options=temporary).send(Message("reply"))
        self.assertEqual([self.texts(each, 1) for each in subscribers], [["reply"]] * 2)

    def test_no_local_and_an_unknown_filter(self) -> None:
        connection = self.open(1)
        filters = Filter({symbol("no-local"): Described(proton.ulong(0x0000468C00000003), "NoLocalFilter{}"),
                          symbol("odd"): Described(symbol("example:odd"), 1)})
        subscriber = connection.create_receiver(self.name, options=[TOPIC, filters])
        connection.create_sender(self.name, options=TOPIC).send(Message("own"))
        self.publish("foreign")
        self.assertEqual(self.texts(subscriber, 1), ["foreign"])
        until(lambda: "ignores the filter 'odd'" in version_1.CLUSTER.nodes[1].err(), "the warning")

    def test_selectors_know_the_header_fields(self) -> None:
        connection, call = self.open(0), uuid.uuid4()
        cases: dict[str, dict[str, Any]] = {
            "JMSCorrelationID = 'order-7'": {"correlation_id": "order-7"},
            f"JMSCorrelationID = 'ID:AMQP_UUID:{call}'": {"correlation_id": call},
            "JMSMessageID = 'ID:1' AND JMSType = 'car'": {"id": "ID:1", "subject": "car"},
            "JMSPriority > 4 AND JMSDeliveryMode = 'PERSISTENT'": {"priority": 7, "durable": True},
            "JMSTimestamp = 1500 AND JMSXGroupID = 'g'": {"creation_time": 1.5, "group_id": "g"},
            "p99 = 99": {"properties": {f"p{number}": number for number in range(100)}}}
        subscribers = [connection.create_receiver(self.name, name=text, options=[TOPIC, Selector(text)])
                       for text in cases]
        for name in ("topic", "queue"):
            sender = connection.create_sender(self.name, name=name, options=Destination(name))
            for text, fields in reversed(cases.items()):
                sender.send(Message(text, **fields))
        self.assertEqual([each.receive().body for each in subscribers], list(cases))
        first = next(iter(cases))
        self.assertEqual(connection.create_receiver(self.name, options=Selector(first)).receive().body, first)

    def test_a_durable_subscription_lasts_until_its_link_is_closed(self) -> None:
        first, second = self.client(1), self.client(2)
        options = [DURABLE, Selector("JMSType <> 'noise'")]
        subscriber = first.create_receiver(self.name, name="audit", options=options)
        with self.assertRaisesRegex(LinkDetached, "exclusive use"):
            self.client(0).create_receiver(self.name, name="audit", options=options)
        subscriber.detach()
        first.close()
        self.publish("a", "noise", "b")
        self.assertEqual(self.texts(second.create_receiver(self.name, name="audit", options=options), 2), ["a", "b"])
        second.close()
        self.client(0).create_receiver(None, name="audit").close()
        with self.assertRaisesRegex(LinkDetached, "not-found"):
            self.client(1).create_receiver(None, name="audit")

    def test_another_selector_replaces_a_subscription(self) -> None:
        first = self.client(1)
        first.create_receiver(self.name, name="audit", options=DURABLE)
        first.close()
        self.publish("old")
        subscriber = self.client(2).create_receiver(self.name, name="audit", options=[DURABLE, Selector("TRUE")])
        self.publish("new")
        self.assertEqual(self.texts(subscriber, 1), ["new"])

    def test_the_links_of_a_shared_subscription_divide_its_messages(self) -> None:
        for durable in (True, False):
            shared = Destination("topic", "shared", "global", durable=durable)
            workers = [self.open(node).create_receiver(self.name, 0, name=f"work|global{node}", options=shared)
                       for node in (1, 2)]
            self.publish("a", "b")
            self.assertEqual([each.receive().body for each in workers], ["a", "b"])

    def test_a_link_has_a_priority(self) -> None:
        connection = self.open(0)
        low = connection.create_receiver(self.name, 10, name="low")
        high = connection.create_receiver(self.name, 10, name="high", options=Preferred())
        sender = connection.create_sender(self.name)
        for text in "abcd":
            sender.send(Message(text))
        connection.wait(lambda: low.fetcher.has_message + high.fetcher.has_message == 4)
        self.assertEqual(high.fetcher.has_message, 4)

    def test_rights_follow_the_name_of_a_topic(self) -> None:
        owner = self.client(0)
        owner.create_receiver("private", name="secret", options=DURABLE)
        owner.close()
        self.client(1, "reader:books").create_receiver("public", name="news", options=DURABLE)
        for address, name in (("private", "own"), ("public.#", "own"), (None, "secret"), ("public", "secret")):
            with self.assertRaisesRegex(LinkDetached, "unauthorized-access"):
                self.client(1, "reader:books").create_receiver(address, name=name, options=DURABLE)
        with self.assertRaisesRegex(LinkDetached, "unauthorized-access"):
            self.client(1, "reader:books").create_sender("public", options=TOPIC)


if __name__ == "__main__":
    main()
