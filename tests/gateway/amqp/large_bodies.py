#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The largest body. With sanitizers it occupies the nodes for seconds, so this suite runs alone."""
import os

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


if __name__ == "__main__":
    main()
