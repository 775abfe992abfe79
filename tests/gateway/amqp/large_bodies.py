#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The largest body. With sanitizers it occupies the nodes for seconds, so this suite runs alone."""
import os
from concurrent.futures import ThreadPoolExecutor

import programs
from amqp_lab import AmqpTest
from harness import main, until
from pika import BasicProperties

setUpModule = programs.setUpModule


class LargeBodies(AmqpTest):
    def test_a_body_of_16_mib(self):
        body, morgue = os.urandom(16 << 20), self.channel(2)
        morgue.queue_declare(self.name)
        for sender, reader, queue in self.both_kinds(programs.dead_letters_to(self.name)):
            sender.basic_publish("", queue, body, BasicProperties(expiration="1", headers={"nested": {}}))
            self.assertTrue(until(lambda: morgue.basic_get(self.name, auto_ack=True)[2], "the dead letter") == body)

    def test_declarations_wait_while_large_bodies_fill_the_node(self):
        sender, declarer = self.channel(0), self.channel(0)
        sender.queue_declare(self.name, arguments={"x-max-length": 1})
        with ThreadPoolExecutor(1) as pool:
            sent = pool.submit(lambda: [sender.basic_publish("", self.name, bytes(16 << 20)) for _ in range(2)])
            while not sent.done():
                declarer.exchange_declare(self.name)
                declarer.exchange_delete(self.name)
        self.assertEqual(len(sent.result()), 2)


if __name__ == "__main__":
    main()
