#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Work queues while workers and nodes are killed, restarted and added, on real processes."""
import collections
import random
import signal
import time

from harness import FULL, PATIENCE, as_lines, main, until
from queue_lab import QueueTest, Worker, numbered


class Workers(QueueTest):
    def test_consumers_share_the_messages_and_only_those_of_killed_ones_come_again(self):
        count = 10000 if FULL else 2000
        hosts = self.lab.cluster(disk=False)
        self.ok(hosts[0], "create", "q", "--lease", "1h")
        doomed = [Worker(self, host, "q", "--at-once", "20", "--hold-after", "50").ready() for host in hosts[:2]]
        steady = [Worker(self, host, "q", "--at-once", "20").ready() for host in hosts[1:]]
        self.put(hosts[0], "q", numbered(count))
        self.await_figure(hosts[0], "q", "acked", count - 40)
        for worker in doomed:
            worker.need(lambda: len(worker.said("got")) == 70, "all its leases")
        self.assertCountEqual([text for worker in doomed + steady for text in worker.said("got")], numbered(count))

        for worker in doomed:
            worker.kill()

        self.await_figure(hosts[0], "q", "acked", count)
        got = collections.Counter(text for worker in doomed + steady for text in worker.said("got"))
        self.assertCountEqual([text for text, times in got.items() if times > 1],
                              [text for worker in doomed for text in worker.said("got")[50:]])

    def test_a_slow_worker_takes_less(self):
        a = self.lab.node("a")
        self.ok(a, "create", "q")
        workers = [Worker(self, a, "q", "--work", work).ready() for work in ("0.4", "0.1", "0.1", "0.1")]
        self.put(a, "q", numbered(65))
        until(lambda: sum(len(worker.said("acked")) for worker in workers) == 65, "all are done")
        slow, *fast = [worker.said("got") for worker in workers]
        self.assertCountEqual(slow + sum(fast, []), numbered(65))
        self.assertLess(len(slow), sum(map(len, fast)) / 3 / 2)

    def test_a_workflow_passes_each_order_on_exactly_once(self):
        hosts = self.lab.cluster(disk=False)
        for queue in ("s1", "s2", "done"):
            self.ok(hosts[0], "create", queue, "--tries", "0")
        self.put(hosts[0], "s1", numbered(1000))
        dice = random.Random(1)

        def worker(queue, following):
            return Worker(self, dice.choice(hosts), queue, "--next", following, "--at-once", "4", "--work", "0.002")

        # The random kills may all come between two orders. This worker passes some on, and dies while it holds others.
        holder = Worker(self, hosts[0], "s1", "--next", "s2", "--at-once", "4", "--hold-after", "20")
        holder.need(lambda: len(holder.said("got")) > 20, "an order that it holds")
        holder.kill()

        stages = [("s1", "s2")] * 2 + [("s2", "done")] * 3
        workers = [worker(*stage) for stage in stages]
        for _ in range(10):
            victim = dice.randrange(len(workers))
            until(lambda: workers[victim].said("got") or self.info(hosts[0], stages[victim][0])["depth"] == 0,
                  "it works")
            workers[victim].kill()
            workers[victim] = worker(*stages[victim])

        self.assertCountEqual(self.drain(hosts[1], "done", 1000), numbered(1000))
        self.assertGreater(sum(self.info(hosts[0], queue)["redeliveries"] for queue in ("s1", "s2")), 0)
        self.assertEqual([self.info(hosts[0], queue)["put"] for queue in ("s2", "done")], [1000, 1000])

    def test_each_message_is_acknowledged_once_or_dead_while_workers_and_a_replica_are_killed(self):
        count = 100000 if FULL else 4000
        a, b, c = self.lab.cluster()
        self.ok(a, "create", "q", "--durable", "--tries", "3", "--dead-letter", "dead")
        self.ok(a, "create", "done", "--durable")
        texts = numbered(count, "x" * 100)
        producer = a.spawn("queue", "put", "q", "--lines", "-W", "120s", stdin=as_lines(texts))

        def worker(host):
            return Worker(self, host, "q", "--next", "done", "--at-once", "50", "--refuse", "777")

        workers = [worker(host) for host in (a, b, c, c)]
        everybody = list(workers)
        for step in range(1, 9):
            until(lambda: self.info(a, "q")["acked"] >= step * count // 10, "the next tenth is done", 10 * PATIENCE)
            if step == 3:
                c.kill()
            if step == 6:
                c.start()
            for index in [step % 4] + ([2, 3] if step == 3 else []):
                workers[index].kill()
                workers[index] = worker((a, b, c)[index % (2 if 3 <= step < 6 else 3)])
                everybody.append(workers[index])

        self.assertEqual(producer.wait(10 * PATIENCE), 0, producer.err()[:1000])
        self.await_figure(c, "q", "depth", 0, 10 * PATIENCE)
        self.await_figure(c, "q", "forwarding", 0)
        info = self.info(c, "q")
        done, dead = self.drain(c, "done", info["acked"]), self.drain(c, "dead", info["dead_letters"])
        self.assertCountEqual(done + dead, texts)
        self.assertLessEqual({text for text in texts if text.endswith("777")}, set(dead))
        confirmed = [text for process in everybody for text in process.said("acked")]
        self.assertEqual(len(confirmed), len(set(confirmed)))
        self.assertLessEqual(set(confirmed), set(done))
        print(f"{info['acked']} acknowledged, {info['dead_letters']} dead, {info['redeliveries']} redeliveries")


class Nodes(QueueTest):
    def test_a_put_survives_the_kill_of_any_one_replica(self):
        hosts = self.lab.cluster()
        for queue, *options in (("memory",), ("disk", "--durable")):
            self.ok(hosts[0], "create", queue, *options)
        for index, victim in enumerate(hosts):
            for queue in ("memory", "disk"):
                self.ok(victim, "put", queue, victim.name)
            victim.kill()
            for queue in ("memory", "disk"):
                self.assertEqual(self.get(hosts[index - 1], queue, "--ack")["payload"], victim.name)
            victim.start()

    def test_a_disk_queue_survives_the_kill_of_all_nodes_after_it_was_trimmed(self):
        a, b, c = hosts = self.lab.cluster()
        self.ok(a, "create", "q", "--durable", "--lease", "1h")
        self.put(a, "q", ["leased"])
        self.ok(a, "put", "q", "delayed", "--delay", "1h", "--once", "k")
        lease = self.get(a, "q")["lease"]
        bulk = numbered(150, "x" * 100000)
        self.put(b, "q", bulk + ["waiting"])
        self.ok(c, "watch", "q", "--ack", "-C", "150")
        until(lambda: self.info(a, "q")["log_bytes"] < 10**7, "the log is trimmed beyond the two old messages")

        for host in hosts:
            host.kill()
        time.sleep(60 if FULL else 0)
        for host in hosts:
            host.start()

        self.assertEqual(self.get(c, "q", "--ack")["payload"], "waiting")
        self.ok(b, "nack", "q", lease)
        self.assertEqual(self.get(b, "q", "--ack")["payload"], "leased")
        self.assertTrue(self.done(self.queue(c, "put", "q", "again", "--once", "k",
                                             "--json")).objects()[0]["duplicate"])
        info = self.info(a, "q")
        self.assertEqual((info["depth"], info["delayed"], info["acked"]), (1, 1, 152))

    def test_a_memory_queue_survives_growth_and_a_rolling_restart(self):
        quick = "--set", "replicas.grow_after=500ms"
        a = self.lab.node("a", *quick, disk=True)
        self.ok(a, "create", "q")
        texts = numbered(120, "x" * 50000)
        self.put(a, "q", texts)
        self.ok(a, "watch", "q", "--ack", "-C", "100")
        hosts = [a, self.lab.node("b", *quick, join=a, disk=True), self.lab.node("c", *quick, join=a, disk=True)]
        until(lambda: len(self.info(a, "q")["replicas"]) == 3, "the queue has grown")
        for host in hosts:
            host.restart()
        self.assertEqual(self.drain(a, "q", 20), texts[100:])

    def test_a_memory_queue_that_lost_its_only_replica_goes_on_empty(self):
        a = self.lab.node("a", disk=True)
        self.ok(a, "create", "q")
        watcher = a.spawn("queue", "watch", "q", "--ack", "--join", a.address)
        self.put(a, "q", numbered(5))
        self.await_figure(a, "q", "acked", 5)
        a.kill()
        a.start()
        self.ok(a, "put", "q", "after")
        watcher.need(lambda: "after" in watcher.lines(), "a message of the new log")

    def test_a_memory_queue_goes_on_when_all_replicas_stop_and_one_never_returns(self):
        a, b, _ = hosts = self.lab.cluster("--set", "replicas.replace_after=1s")
        self.ok(a, "create", "q")
        self.assertEqual(len(self.info(a, "q")["replicas"]), 3)
        for host in hosts:
            until(lambda: host.run("queue", "ls", "--json").objects(), "every node knows the queue")
        for host in hosts:
            host.stop()
        a.start()
        b.start()
        self.put(a, "q", ["after"])
        self.assertEqual(self.drain(b, "q", 1), ["after"])

    def test_a_put_that_had_to_be_sent_again_is_not_called_a_duplicate(self):
        a, *others = self.lab.cluster()
        self.ok(a, "create", "q", "--durable")
        self.ok(a, "put", "q", "first")
        for host in others:
            host.send(signal.SIGSTOP)
        put = a.spawn("queue", "put", "q", "delayed", "--json", "-W", "60s")
        time.sleep(2.5)  # longer than the interval after which the node sends a put again
        for host in others:
            host.send(signal.SIGCONT)
        self.assertEqual((put.wait(), put.objects("receipt")[0]["duplicate"]), (0, False))

    def test_without_a_quorum_a_put_is_refused_and_the_queue_returns_with_it(self):
        a, b, c = self.lab.cluster()
        self.ok(a, "create", "q", "--durable")
        watcher = self.watch(a, "q", "--ack", "-C", "1")
        b.kill()
        c.kill()
        watcher.need(lambda: "no_quorum" in watcher.err(), "that there is no quorum")
        self.need_exit(self.queue(a, "put", "q", "refused"), 3, "reachable")
        b.start()
        watcher.need(lambda: "quorum_back" in watcher.err(), "that the quorum is back")
        self.ok(a, "put", "q", "taken")
        self.assertEqual((watcher.wait(), watcher.objects("event")[0]["payload"]), (0, "taken"))

    def test_a_full_store_refuses_puts_and_takes_them_again_when_the_queue_is_consumed(self):
        a = self.lab.node("a", "--set", "node.memory_max=32MiB")
        self.ok(a, "create", "q")
        payload, count = "x" * 500000, 0
        while (answer := self.queue(a, "put", "q", stdin=payload.encode())).code == 0:
            count += 1
            self.assertLess(count * len(payload), 32 << 20)
        self.need_exit(answer, 4, "no room")
        self.assertTrue(self.info(a, "q")["full"])
        self.assertEqual(self.drain(a, "q", count), [payload] * count)
        until(lambda: self.queue(a, "put", "q", "again").code == 0, "there is room again")


if __name__ == "__main__":
    main()
