#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The examples for queues and consumer groups do what their first lines say."""
import os

from harness import BIN, Process, main, program, until
from queue_lab import QueueTest, numbered

SIX_USES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tools/examples/six_uses")


class Examples(QueueTest):
    def example(self, name, host, *args):
        return self.lab.start(name, host.address, *args, program=program(f"example-{name}"))

    def run_example(self, *args):
        process = self.example(*args)
        self.assertEqual(process.wait(), 0, process.err())

    def test_consumer_groups_in_the_style_of_kafka(self):
        a, b, c = self.lab.cluster()
        records = [f"records {value}" for value in numbered(200)]
        self.run_example("producer", a, "200")
        for group in ("first", "second"):
            alone = self.example("consumer", b, group)
            alone.need(lambda: len(alone.lines()) >= 200, "all records")
            self.assertEqual(alone.stop(), 0)
            self.assertCountEqual(alone.lines(), records)

        leaving, staying = members = [self.example("consumer", host, "first") for host in (b, c)]
        self.await_figure(a, self.done(a.run("queue", "ls", "--json")).objects()[0]["queue"], "consumers", 2)
        self.run_example("producer", a, "200")
        until(lambda: len(leaving.lines() + staying.lines()) >= 200, "the group has all records")
        self.assertTrue(all(member.lines() for member in members))
        self.assertEqual(leaving.stop(), 0)
        self.run_example("producer", a, "200")
        staying.need(lambda: len(leaving.lines() + staying.lines()) >= 400, "the records after the other has left")
        self.assertCountEqual(leaving.lines() + staying.lines(), 2 * records)

    def test_a_sender_and_a_receiver_meet_in_either_order(self):
        a, b = self.lab.cluster(names="ab")
        self.run_example("tasks", a, "send", "Hello World!")
        receiver = self.example("tasks", b, "receive", "ack-after")
        receiver.need(lambda: receiver.lines() == ["Hello World!"], "the first task")
        self.ok(a, "rm", "tasks")
        self.assertEqual(receiver.wait(), 0)

        receiver = self.example("tasks", b, "receive", "ack-after")
        until(lambda: self.queue(a, "poll", "tasks").code == 0, "the receiver has created the queue")
        self.run_example("tasks", a, "send", "Hello World!")
        receiver.need(lambda: receiver.lines() == ["Hello World!"], "the second task")

    def test_a_task_of_a_killed_handler_comes_again_unless_it_was_acknowledged_before(self):
        a, = self.lab.cluster(names="a")
        for when in ("ack-before", "ack-after"):
            self.run_example("tasks", a, "send", when + "." * 600)
            receiver = self.example("tasks", a, "receive", when)
            receiver.need(receiver.lines, "its task")
            receiver.kill()
        again = self.get(a, "tasks", "--ack")
        self.assertEqual((again["payload"].rstrip("."), again["tries"]), ("ack-after", 2))
        self.assertEqual(self.info(a, "tasks")["depth"], 0)

    def test_the_six_uses(self):
        a, _, _ = self.lab.cluster()
        script = Process(self.lab, "six", [SIX_USES], env={**a.env, "PATH": BIN + os.pathsep + os.environ["PATH"]})
        self.assertEqual(script.wait(), 0, script.err())
        self.assertEqual(script.lines(), [
            "work queue: 1 2 3 4 5 6", "workflow: packed shoes", "fan-out to shop: sale on Monday",
            "fan-out to warehouse: sale on Monday", "by topic: page not found", "by content: slow query",
            "invocation: 144"])

    def test_fan_out_reaches_a_durable_subscriber_that_was_away(self):
        hosts = self.lab.cluster()
        self.done(hosts[0].run("topic", "create", "t", "--durability", "disk"))
        *present, away = [host.sub("t", "--durable", host.name, "-C", "3") for host in hosts]
        away.kill()
        for text in "123":
            self.done(hosts[0].run("pub", "t", text))
        for subscriber in [*present, hosts[0].sub("t", "--durable", "c", "-C", "3")]:
            self.assertEqual(subscriber.wait(), 0)
            self.assertEqual([event["payload"] for event in subscriber.objects("event")], list("123"))


if __name__ == "__main__":
    main()
