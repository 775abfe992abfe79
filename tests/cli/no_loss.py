#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Slow, dead and absent readers get their events or a gap, queues keep what they were given, and disks are freed."""
import contextlib
import glob
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import time

from harness import PATIENCE, LabTest, as_lines, await_links, create_topic, kill_all, main, payloads, until
from harness.environment import clock_variables

DISK = ("--durability", "disk")
SMALL_CACHE = ("--set", "limits.cache_bytes_max=8MiB")
COUNT = 400


def event_file_bytes(store):
    total = 0
    for path in (os.path.join(store, "events.db"), *glob.glob(os.path.join(store, "events.log-*"))):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(path)
    return total


def large_events():
    return b"".join(b"%-100000d\n" % number for number in range(COUNT))


def numbers(subscriber):
    return [int(line) for line in subscriber.lines()]


def unknown_gaps(subscriber):
    return [gap for gap in subscriber.objects("gap") if "between_us" in gap]


def restart_together(nodes):
    kill_all(nodes)
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.ready()


class SlowReaders(LabTest):
    def test_a_paused_subscriber_of_a_disk_topic_continues_from_the_log(self):
        a = self.lab.node("a", *SMALL_CACHE, disk=True)
        b = self.lab.node("b", *SMALL_CACHE, join=a)
        for order in ("fifo", "causal", "total"):
            create_topic([a, b], order, *DISK, "--order", order)
            readers = [node.spawn_ready("sub", order, "-C", str(COUNT)) for node in (a, b)]
            readers.append(b.spawn_ready("sub", "+", "-C", str(COUNT)))
            for reader in readers:
                reader.send(signal.SIGSTOP)
            a.run("pub", order, "--lines", "-W", "60s", stdin=large_events()).ok()
            for reader in readers:
                reader.send(signal.SIGCONT)
                self.assertEqual((reader.wait(), numbers(reader)), (0, list(range(COUNT))), reader.err())

    def test_a_publisher_can_wait_for_a_slow_subscriber(self):
        a, b = self.lab.cluster("--set", "limits.cache_bytes_max=16MiB", names="ab", disk=False)
        reader = b.spawn_ready("sub", "t", "-C", str(COUNT))
        reader.send(signal.SIGSTOP)
        publisher = a.spawn("pub", "t", "--lines", "--wait-for-slow", stdin=large_events())
        reader.need(lambda: b.info("t")["received"] > 50, "events arrive")
        with self.assertRaises(subprocess.TimeoutExpired):
            publisher.process.wait(3)
        reader.send(signal.SIGCONT)
        self.assertEqual((publisher.wait(), reader.wait(), numbers(reader)), (0, 0, list(range(COUNT))))


class AbsentReaders(LabTest):
    def test_a_dead_subscriber_holds_up_no_publisher(self):
        a, b, c = self.lab.cluster(disk=False)
        local = a.sub("t")
        c.sub("t")
        a.run("pub", "t", "1").ok()
        c.kill()
        for payload in "23":
            a.run("pub", "t", payload, "-W", "60s").ok()
        local.need(lambda: payloads(local) == list("123"), "all events")

    def test_a_subscriber_hears_of_a_publisher_that_came_and_went_during_its_absence(self):
        a, b, c = self.lab.cluster(disk=False)
        reader = c.sub("t")
        a.run("pub", "t", "seen").ok()
        began = time.time()
        c.send(signal.SIGSTOP)
        until(lambda: a.info("t")["receivers"] == 0 and time.time() > began + 6, "the subscriber is declared dead")
        a.run("pub", "t", "missed", "-W", "60s").ok()
        published = time.time()
        a.kill()
        c.send(signal.SIGCONT)

        gap = reader.need(lambda: unknown_gaps(reader), "a gap")[0]

        self.assertLess(gap["between_us"][0], published * 1e6)
        self.assertGreater(gap["between_us"][1], published * 1e6)

    def test_a_node_that_hides_its_filter_reports_an_event_that_was_for_it_alone(self):
        a = self.lab.node("a")
        reader = self.lab.node("b", "--set", "interest.routed=false", join=a).sub("t", "-w", "size = 1")
        a.run("pub", "t", "rejected", "--any", "random", "--wait-subs", "1").ok()
        self.assertEqual(reader.need(lambda: reader.objects("gap"), "a gap")[0]["reason"], "refused")

    def test_a_late_subscriber_hears_that_last_values_were_evicted(self):
        a, b = self.lab.cluster(names="ab", disk=False)
        create_topic([a, b], "t", "--reliability", "unreliable", "--order", "none")
        a.run("pub", "t", "small", "-k", "first").ok()
        self.assertEqual(b.run("sub", "t", "--from", "last", "--exit-at-end").ok().text, "small\n")
        for key in range(10):
            a.run("pub", "t", "-", "-k", str(key), "-W", "60s", stdin=b"x" * 1_000_000).ok()
        late = b.sub("t", "--from", "last")
        late.need(lambda: unknown_gaps(late), "a gap")

    def test_a_binding_counts_the_time_in_which_all_its_replicas_were_down(self):
        nodes = self.lab.cluster()
        nodes[0].run("queue", "create", "q", "--durable", "--bind", "t").ok()

        def missed():
            return [info.get("missed") for info in nodes[0].run("queue", "info", "q", "--json").objects()]
        for node in nodes:
            node.restart()
        time.sleep(5)  # a restarted keeper waits 3 s for the others' word
        self.assertEqual(missed(), [0])
        restart_together(nodes)
        until(lambda: missed() == [1], "the interruption is counted")

    def read_across_a_recovery(self, end_survivor):
        """A cursor takes six events, and a survivor with two of them continues. Returns what the cursor gets next."""
        a, b, c = self.lab.cluster()
        create_topic([a, b, c], "t", *DISK, "--order", "total")
        reader = self.lab.node("reader", join=a)
        running = reader.sub("t", "--durable", "d")
        a.run("pub", "t", "--lines", "--receipt", "all", stdin=as_lines("12")).ok()
        end_survivor(c)
        a.run("pub", "t", "--lines", stdin=as_lines("3456")).ok()
        running.need(lambda: len(payloads(running)) == 6, "the first events")
        kill_all([a, b])
        reader.send(signal.SIGSTOP)  # the survivor would repair its log from this node's cache
        c.join = None
        c.start()
        c.run("topic", "recover", "t", "--force").ok()

        receipts = c.run("pub", "t", "--lines", "--json", stdin=as_lines("xy")).objects()
        reader.send(signal.SIGCONT)
        self.assertEqual(running.wait(), 4, "the restart of the numbers ends the command")
        resumed = c.run("sub", "t", "--durable", "d", "--exit-at-end", "-W", "30s").ok().text.split()

        self.assertEqual([receipt["number"] for receipt in receipts], [3, 4])
        return "".join((payloads(running) + resumed)[6:])

    def test_a_cursor_follows_a_recovery_that_restarts_the_numbers_below_it(self):
        def stop(node):
            until(lambda: node.info("t")["order"]["number"] == 2, "the survivor knows the numbers")
            node.stop()
        self.assertRegex(self.read_across_a_recovery(stop), "^xy")

    def test_a_cursor_skips_nothing_after_the_recovery_of_a_killed_survivor(self):
        # The survivor may have the payloads without their numbers. It then assigns them again, so the cursor repeats.
        self.assertRegex(self.read_across_a_recovery(lambda node: node.kill()), "^(12|2|)xy")

    def test_replicas_follow_a_corrected_clock(self):
        offset = pathlib.Path(self.lab.path("offset"))
        offset.write_text("-3600s")
        variables = {**clock_variables(0), "FAKETIME_TIMESTAMP_FILE": str(offset), "FAKETIME_NO_CACHE": "1"}
        del variables["FAKETIME"]
        a = self.lab.node("a", disk=True, env=variables)
        a.run("topic", "create", "t", *DISK, "--order", "total", "--retain", "1d").ok()
        a.run("pub", "t", "old").ok()
        offset.write_text("+0s")
        a.run("pub", "t", "fresh").ok()
        self.assertEqual(a.run("sub", "t", "--from", "5m-ago", "--exit-at-end").ok().text, "fresh\n")
        a.stop()  # libfaketime removes its shared memory only at a normal exit


class Queues(LabTest):
    def test_dead_messages_are_kept_by_default_and_can_be_sent_again(self):
        a, b, _ = self.lab.cluster()
        for queue, args in (("jobs", ()), ("noise", ("--discard",))):
            a.run("queue", "create", queue, "--tries", "1", *args).ok()
            a.run("queue", "put", queue, "--lines", stdin=as_lines("123")).ok()
            worker = b.spawn("queue", "watch", queue, "--at-once", "3")
            worker.need(lambda: len(worker.lines()) == 3, "all messages")
            worker.kill()
            until(lambda: a.run("queue", "info", queue, "--json").objects()[0]["dead_letters"] == 3, "they are dead")

        until(lambda: sorted(a.run("queue", "peek", "jobs/dead").text.split()) == list("123"), "they are listed")
        a.run("queue", "move", "jobs/dead", "jobs").ok()

        self.assertEqual(sorted(b.run("queue", "get", "jobs", "--ack", "-C", "3").ok().text.split()), list("123"))
        self.assertEqual(a.run("queue", "peek", "jobs/dead").ok().text, "")
        self.need_exit(a.run("queue", "info", "noise/dead"), 5, "noise/dead")

    def test_a_move_into_a_full_queue_reports_no_success(self):
        a = self.lab.node("a")
        for queue in ("source", "target"):
            a.run("queue", "create", queue, "--depth", "1").ok()
            a.run("queue", "put", queue, queue).ok()

        for _ in range(2):  # The second attempt finds no waiting message.
            self.need_exit(a.run("queue", "move", "source", "target"), 6, "do not remove source")

        self.assertEqual(a.run("queue", "get", "target", "--ack", "-C", "2").ok().text.split(), ["target", "source"])

    def test_a_group_that_is_older_than_its_disk_topic_keeps_its_backlog(self):
        nodes = a, _, _ = self.lab.cluster()
        member = a.sub("orders", "--group", "ship", "-C", "1")
        create_topic(nodes, "orders", *DISK)
        a.run("pub", "orders", "first").ok()
        self.assertEqual(member.wait(), 0)
        a.run("pub", "orders", "--lines", stdin=as_lines("123")).ok()
        until(lambda: a.run("queue", "ls", "--json").objects()[0].get("waiting") == 3, "the group has the events")
        time.sleep(1.5)  # a cursor is saved within a second

        restart_together(nodes)

        member = a.sub("orders", "--group", "ship")
        member.need(lambda: set(payloads(member)) >= set("123"), "the backlog")

    def test_a_queue_that_lost_its_state_tells_its_consumers(self):
        nodes = a, _, _ = self.lab.cluster()
        a.run("queue", "create", "jobs").ok()
        a.run("queue", "put", "jobs", "lost").ok()
        member = a.sub("news", "--group", "readers")
        member.stop()

        restart_together(nodes)

        member, worker = a.sub("news", "--group", "readers"), a.spawn("queue", "watch", "jobs")
        member.need(lambda: unknown_gaps(member), "a gap")
        worker.need(lambda: "lost its state" in worker.err(), "a warning")


class EndedNode(LabTest):
    def forward_until(self, listener, marker):
        """Passes one client's requests to node a, and closes the connection after the one with the marker."""
        client, _ = listener.accept()
        with client, socket.socket(socket.AF_UNIX) as node:
            node.connect(self.lab.socket_path("a"))
            while ready := select.select([client, node], [], [], PATIENCE)[0]:
                data = ready[0].recv(1 << 16)
                (node if ready[0] is client else client).sendall(data)
                if not data or (ready[0] is client and marker in data):
                    return

    def test_a_write_that_the_node_has_got_is_unknown_and_not_refused(self):
        self.lab.node("a", "--data-dir", self.lab.path("a"))
        listener = self.lab.resources.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(self.lab.socket_path("dying"))
        listener.listen()
        listener.settimeout(PATIENCE)
        for marker, *words in ((b"event", "pub", "t", "event"), (b"message", "queue", "put", "q", "message"),
                               (b"create", "topic", "create", "d", *DISK), (b"create", "queue", "create", "q"),
                               (b"remove", "topic", "rm", "d"), (b"remove", "queue", "rm", "q")):
            with self.subTest(words):
                command = self.lab.start("command", *words, env={"BOATO_NODE_NAME": "dying"})
                self.forward_until(listener, marker)
                self.assertEqual(command.wait(), 6, command.err())


class Stalls(LabTest):
    def miss_creation(self, *contract):
        """One of three first replicas restarts before it hears of the topic, and another one is gone."""
        a, b, c, *others = self.lab.cluster(names="abcde")
        replicas = [a, b, c]
        for node in replicas:
            node.run("set", "rack:i64=1").ok()
        until(lambda: all(sum("rack" in node["tags"] for node in n.run("nodes", "--json").objects()) == 3
                          for n in others), "the tags are known", 60)
        b.send(signal.SIGSTOP)
        others[0].run("topic", "create", "t", *DISK, *contract, "--place", "rack = 1")  # gives up on b
        self.assertEqual(len(others[0].info("t")["replicas"]), 3)
        kill_all([b, c])
        b.start()
        return others[0]

    def test_a_log_begins_after_a_first_replica_has_missed_the_creation(self):
        node = self.miss_creation("--order", "total")
        node.run("pub", "t", "x", "-W", "30s").ok()
        self.assertEqual(node.history("t"), ["x"])

    def test_no_log_begins_after_a_majority_has_lost_its_stores(self):
        nodes = a, b, _ = self.lab.cluster()
        create_topic(nodes, "t", *DISK, "--order", "total")
        a.run("pub", "t", "x").ok()
        kill_all(nodes)
        for node in (a, b):
            shutil.rmtree(self.lab.path(f"{node.name}/store"))
            node.start(wait=False)
        for node in (a, b):
            node.ready()
        until(lambda: a.run("nodes", "forget", "c").code == 0, "c is forgotten")
        self.assertEqual(a.run("pub", "t", "y", "-W", "6s").code, 6)


class DiskSpace(LabTest):
    def test_a_topic_is_readable_in_the_rows_of_a_deleted_one(self):
        a = self.lab.node("a", disk=True)
        for topic in ("first", "second"):
            a.run("topic", "create", topic, *DISK).ok()
            self.lab.run("pub", topic, topic, "--join", a.address).ok()
            read = self.lab.run("sub", topic, "--from", "beginning", "--exit-at-end", "-W", "20s", "--join", a.address)
            self.assertEqual(read.text.split(), [topic])
            a.run("topic", "rm", topic).ok()

    def test_space_comes_back_without_a_restart(self):
        nodes = a, _, _ = self.lab.cluster()
        await_links(nodes)

        def sizes():
            return [event_file_bytes(self.lab.path(f"{node.name}/store")) for node in nodes]
        steps = ((("topic", "create", "t", *DISK, "--order", "total"), ("pub", "t"), ("topic", "rm", "t")),
                 (("queue", "create", "q", "--durable"), ("queue", "put", "q"), ("queue", "rm", "q")),
                 (("topic", "create", "r", *DISK), ("pub", "r"), ("topic", "update", "r", "--retain", "1")))
        for create, fill, free in steps:
            a.run(*create).ok()
            a.run(*fill, "--lines", "-W", "60s", stdin=large_events()[:200 * 100_001]).ok()
            until(lambda: min(sizes()) > 12 << 20, "the stores have grown")
            a.run(*free).ok()
            until(lambda: max(sizes()) < 4 << 20, f"the stores shrink after {free}")


if __name__ == "__main__":
    main()
