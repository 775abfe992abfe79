# SPDX-License-Identifier: Apache-2.0
"""The tests of the Python package, embedded and with connect(). BOATO_JOIN is the address of a local node."""
import asyncio
import collections
import datetime
import logging
import os
import queue
import random
import select
import signal
import socket
import tempfile
import threading
import unittest
import warnings

import boato
import boato.aio
from boato._items import member_of

JOIN = os.environ["BOATO_JOIN"]
JOBS = int(os.environ.get("BOATO_JOBS", 300))
LONG = 60  # seconds; for what must happen


class Shared:
    """The tests that hold for both kinds of peer."""

    def setUp(self):
        self.one, self.two = (self.enterContext(self.peer()) for _ in range(2))
        self.name = self.id().replace(".", "/")

    def test_an_event_keeps_its_metadata_and_predicates_see_it(self):
        attributes = {"none": None, "flag": True, "count": -2**63, "real": 0.5, "text": "ação", "raw": b"\0\xff"}
        with self.two.subscribe(self.name, where="flag = true") as events:
            topic = self.one.topic(self.name)
            topic.publish("filtered out")
            topic.publish(b"\0payload", key="k", content_type="a/b", attributes=attributes)
            event = next(iter(events))
            self.assertEqual((event.payload, event.key, event.content_type, event.attributes, event.publisher),
                             (b"\0payload", b"k", "a/b", attributes, self.one.id))
            self.assertRaises(boato.Timeout, events.get, 0)
            large = random.randbytes(1_000_000)
            topic.publish(large, attributes={"flag": True})
            self.assertTrue(select.select([events], [], [], LONG)[0])
            self.assertEqual(events.get(LONG).payload, large)
        self.assertEqual(list(events), [])

    def test_a_burst_of_sends_arrives_in_order_without_a_further_call(self):
        with self.two.subscribe(self.name) as events:
            topic, texts = self.one.topic(self.name), [str(number) for number in range(3000)]
            sent = [topic.send(text) for text in texts]
            self.assertEqual([events.get(LONG).text for _ in texts], texts)
        self.assertEqual(sent[-1].wait(LONG), 0)

    def test_a_total_order_has_history_seek_and_compare_and_set(self):
        log = self.one.topic(self.name, order="total", durability="disk")
        self.assertEqual([log.publish(text) for text in "ab"], [1, 2])
        with self.assertRaises(boato.Error) as raised:
            log.publish("late", expect=1)
        self.assertEqual((raised.exception.code, log.publish("c", expect=2)), ("expect_failed", 3))
        hour = datetime.timedelta(hours=1)
        with self.two.subscribe(self.name, start=2) as events:
            self.assertEqual(events.get(LONG).text, "b")
            for position in (1, hour, datetime.datetime.now() - hour):
                events.seek(position)
                self.assertEqual(events.get(LONG).text, "a")

    def test_keys_and_values_and_a_producer(self):
        here, there = self.one.key_value(self.name), self.two.key_value(self.name)
        self.assertEqual((here.get("k"), here.put("k", b"\0one", expect=0)), (None, 1))
        self.assertEqual(there.get("k").payload, b"\0one")
        self.assertRaisesRegex(boato.Error, "has revision 1", there.put, "k", "two", expect=0)
        with here.watch() as changes:
            self.assertEqual(changes.get(LONG).number, 1)
            there.remove("k", expect=1)
            self.assertTrue(changes.get(LONG).deleted)
        log = self.one.topic(self.name, compact=True)
        self.assertEqual([log.publish("x", key="k", producer="p", sequence=n) for n in (1, 1, 2)], [3, 0, 4])

    def test_a_durable_subscription_continues_or_is_refused(self):
        self.one.topic(self.name + "/memory", order="fifo")
        self.assertRaisesRegex(boato.Error, "durability disk", self.two.subscribe, self.name + "/memory", durable="d")
        log = self.one.topic(self.name, durability="disk")
        for text in "abc":
            log.publish(text)
        with self.two.subscribe(self.name, durable="d", start="beginning", commit="manual") as events:
            self.assertEqual(events.get(LONG).text, "a")
            events.commit()
            self.assertEqual(events.get(LONG).text, "b")
        with self.one.subscribe(self.name, durable="d") as events:
            self.assertEqual(events.get(LONG).text, "b")

    def test_a_consumer_group_hands_on_what_was_not_committed(self):
        topic = self.one.topic(self.name, durability="disk")
        with self.two.subscribe(self.name, group="g") as events:
            for text in "abc":
                topic.publish(text, key="k")
            self.assertEqual([events.get(LONG).text for _ in range(2)], ["a", "b"])
            events.commit()
            self.assertEqual(events.get(LONG).text, "c")
        with self.one.subscribe(self.name, group="g") as events:
            self.assertEqual(events.get(LONG).text, "c")

    def test_callbacks_json_and_targets(self):
        got = queue.SimpleQueue()
        with self.two.subscribe(self.name).each(lambda event: got.put(event.json()["n"])), \
                self.assertLogs("boato") as logs:
            topic = self.one.topic(self.name)
            topic.wait_subscribers()
            topic.publish({"other": 0})
            topic.publish({"n": 1}, to=self.two.id)
            self.assertEqual(got.get(timeout=LONG), 1)
            self.assertRaises(boato.Error, topic.publish, {"n": 2}, any="random", members="site = 'nowhere'")
        self.assertIn("KeyError", logs.output[0])

    def test_each_send_of_a_burst_has_its_number_and_keeps_its_place(self):
        log = self.one.topic(self.name, order="total")
        sent = [log.send(bytes(number % 300)) for number in range(1000)]
        self.assertEqual(log.publish("last", key="k", timeout=LONG), 1001)
        self.assertEqual([each.wait(LONG) for each in sent[::37]], list(range(1, 1001, 37)))

    def test_publish_all_is_atomic(self):
        log = self.one.topic(self.name, order="total")
        self.assertRaisesRegex(boato.Error, "key", log.publish_all, ["a", boato.Message("b", key=bytes(300))])
        self.assertEqual(log.publish_all([{"n": 1}, boato.Message("b", attributes={"n": -200})]), 2)
        self.assertEqual([event.attributes for event in log.read().events], [{}, {"n": -200}])
        split = self.one.topic(self.name + "/split", order="total", partitions=2)
        self.assertRaisesRegex(boato.Error, "one partition", split.publish_all,
                               [boato.Message("x", key=str(number)) for number in range(20)])
        self.assertRaisesRegex(boato.Error, "partitions", split.read)

    def test_a_durable_block_commits_only_what_was_processed(self):
        log = self.one.topic(self.name, durability="disk", order="total")
        log.publish_all(list("abcd"))
        with self.two.subscribe(self.name, durable="d", start="beginning") as events:
            self.assertEqual(events.get(LONG).text, "a")
        with self.assertRaisesRegex(KeyError, "b"), self.two.subscribe(self.name, durable="d") as events:
            raise KeyError(events.get(LONG).text)
        got, failures = queue.SimpleQueue(), collections.Counter(b=2, c=10**6)

        def handle(event):
            got.put(event.text)
            failures[event.text] -= 1
            assert failures[event.text] < 0
        with self.assertLogs("boato"), self.two.subscribe(self.name, durable="d").each(handle, retry=True):
            self.assertEqual([got.get(timeout=LONG) for _ in range(5)], list("bbbcc"))
        with self.two.subscribe(self.name, durable="d") as events:
            self.assertEqual(events.get(LONG).text, "c")

    def test_a_lease_expires_if_the_program_wants_that(self):
        jobs = self.one.queue(self.name, lease=0.2, extend=False)
        jobs.put("job")
        held = jobs.get(LONG)
        self.assertEqual(jobs.get(LONG).tries, held.tries + 1)

    def test_prefetched_messages_go_back_without_a_try(self):
        jobs, ahead = self.one.queue(self.name, create=True), self.two.queue(self.name, prefetch=3)
        for text in "abcd":
            jobs.put(text)
        with ahead.get(LONG) as first, jobs.get(LONG) as rest:
            self.assertEqual((first.event.text, rest.event.text), ("a", "d"))
        self.two.close()
        self.assertEqual(jobs.get(LONG).tries, 1)

    def test_closing_releases_all_of_many_prefetched_messages(self):
        jobs, ahead = self.one.queue(self.name, create=True, prefetch=200), self.two.queue(self.name, prefetch=200)
        for _ in range(200):
            jobs.put("job")
        ahead.get(LONG).ack()
        self.two.close()
        leases = [jobs.get(LONG) for _ in range(199)]
        self.assertEqual({lease.tries for lease in leases}, {1})

    def test_a_failed_job_comes_again(self):
        self.one.queue(self.name, create=True).put("job")
        jobs = self.two.queue(self.name)
        with self.assertRaises(KeyError), jobs.get(0):
            raise KeyError
        self.assertEqual(jobs.get(LONG).tries, 2)
        with jobs.get(LONG) as lease:
            self.assertEqual((lease.event.text, lease.tries), ("job", 3))
        self.assertRaises(boato.Timeout, jobs.get, 0.1)

    def test_a_get_without_time_returns_a_message_that_was_waiting(self):
        producer, jobs = self.one.queue(self.name, create=True), self.two.queue(self.name)
        for _ in range(4):
            job = random.randbytes(300_000)  # a large message is leased well before it arrives
            producer.put(job)
            with jobs.get(0) as lease:
                self.assertEqual(lease.event.payload, job)

    def test_a_queue_delays_deduplicates_and_binds(self):
        jobs = self.one.queue(self.name, bind=self.name + "/source")
        jobs.put("later", delay=3600)
        self.assertEqual(jobs.put("first", once="x"), jobs.put("repeated", once="x"))
        self.two.topic(self.name + "/source").publish("bound")
        for text in ("first", "bound"):
            with jobs.get(LONG) as lease:
                self.assertEqual(lease.event.text, text)
        self.assertRaises(boato.Timeout, jobs.get, 0.1)

    def test_a_responder_answers_until_its_peer_closes(self):
        def serve(requests):
            for request in requests:
                request.reply(request.event.text.upper()) if request.event.payload else request.fail("empty")
        server = threading.Thread(target=serve, args=(self.two.respond(self.name),))
        server.start()
        self.assertEqual(self.one.request(self.name, "abc", timeout=30).text, "ABC")
        self.assertRaisesRegex(boato.Error, "empty", self.one.request, self.name, "", timeout=30)
        self.two.close()
        server.join()

    def test_a_group_has_members_until_it_is_removed(self):
        name = self.name.replace("/", "-")
        self.assertRaises(boato.Error, self.one.group, name)
        group = self.one.group(name, create=True)
        with self.two.group(name).join() as messages:
            self.assertEqual(group.members(), [self.two.id])
            member, = group.describe_members()
            self.assertEqual((member.id, type(member.name), type(member.attributes)), (self.two.id, str, dict))
            group.publish("to all")
            self.assertEqual(messages.get(LONG).text, "to all")
            self.one.admin.remove_group(name)
            self.assertEqual(list(messages), [])

    def test_topics_and_queues_are_administered(self):
        admin = self.one.admin
        topic = self.one.topic(self.name, durability="disk")
        with self.two.subscribe(self.name, durable="d", where="n > 1") as events:
            topic.publish("x", attributes={"n": 2})
            traced = admin.trace(self.name, events.get(LONG).id)
            self.assertIn(self.two.id, [peer["id"] for peer in traced])
            self.assertIn(self.two.id, [member["id"] for member in admin.members(self.name)])
        admin.forget_cursor(self.name, "d")
        admin.update_topic(self.name, retain_count=7)
        self.assertEqual(admin.topic(self.name)["contract"]["retain_count"], 7)
        self.assertRaisesRegex(boato.Error, "quorum", admin.recover_topic, self.name)
        admin.remove_topic(self.name)
        self.assertNotIn(self.name, [each["topic"] for each in admin.topics()])

        source, target = self.name + "/source", self.name + "/target"
        self.one.queue(source, create=True).put("job")
        self.one.queue(target, create=True)
        self.assertEqual(admin.move_messages(source, target)["messages"], 1)
        self.assertEqual([message["payload"] for message in admin.peek_queue(target)], ["job"])
        admin.remove_queue(source)
        self.assertNotIn(source, [each["queue"] for each in admin.queues()])

    def test_the_overlay_is_inspected(self):
        admin = boato.aio.Peer(self.one).admin
        self.assertEqual(asyncio.run(admin.status())["id"], self.one.id)
        admin = self.one.admin
        self.assertIn("boato_events_published_total", [metric["name"] for metric in admin.metrics()])
        self.assertLessEqual({self.one.id, self.two.id}, {peer["id"] for peer in admin.topology()["peers"]})
        self.assertIn("up", [node["state"] for node in admin.nodes()])
        self.assertIn("problems", admin.health())
        *_, line = admin.logs()
        self.assertLessEqual({"ts", "level", "event"}, set(line))
        self.assertNotIn(line, admin.logs(after=line["number"]))
        self.assertRaisesRegex(boato.Error, "colour", admin.call, {"do": "status", "colour": "red"})

    def test_errors_name_their_cause(self):
        self.assertRaisesRegex(boato.Error, "colour", self.one.topic, self.name, colour="red")
        self.assertRaisesRegex(boato.Error, "order", self.one.topic, self.name, order="sorted")
        self.assertRaises(ValueError, self.one.topic, "py\0x")
        with self.two.subscribe(self.name):
            self.assertRaises(TypeError, self.one.topic(self.name).publish, 5)
            self.assertRaisesRegex(boato.Error, "payload", self.one.topic(self.name).send, bytes(2 << 20))
        with self.assertRaises(boato.Error) as raised:
            self.one.subscribe(self.name + "/#", where="price >")
        self.assertEqual(raised.exception.code, "bad_predicate")

    def test_a_signal_ends_a_wait(self):
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        topic = self.one.topic(self.name)
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        self.assertRaises(KeyboardInterrupt, topic.wait_subscribers, 5, timeout=10**6)

    @unittest.skipIf(os.environ.get("LD_PRELOAD"), "another thread may hold a lock of AddressSanitizer at the fork")
    def test_a_forked_child_can_drop_the_peer_but_not_use_it(self):
        events, topic = self.one.subscribe(self.name), self.one.topic(self.name)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            child = os.fork()
        if child == 0:
            try:
                self.assertRaisesRegex(boato.Error, "fork", topic.publish, "child")
                events.close()
                self.doCleanups()
                del events, topic, self.one, self.two
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        topic.publish("parent")
        self.assertEqual(events.get(LONG).text, "parent")

    def test_asyncio_workers_that_are_cancelled_do_each_job_once(self):
        done, threads = collections.Counter(), set()

        async def work(jobs):
            async for lease in jobs:
                async with lease:
                    done[lease.event.text, lease.tries] += 1

        async def run():
            jobs = await boato.aio.Peer(self.two).queue(self.name, create=True)
            source = await boato.aio.Peer(self.one).queue(self.name)
            workers = [asyncio.create_task(work(jobs)) for _ in range(20)]
            puts = asyncio.gather(*(source.put(str(number), timeout=LONG) for number in range(JOBS)))
            while len(done) < JOBS:
                await asyncio.sleep(random.random() / 500)
                threads.update(threading.enumerate())
                worker = workers.pop(random.randrange(len(workers)))
                if not worker.cancel():
                    await worker
                workers.append(asyncio.create_task(work(jobs)))
            await puts
            for worker in workers:
                worker.cancel()
            with self.assertRaises(boato.Timeout):
                await jobs.get(0.5)
        before = set(threading.enumerate())
        asyncio.run(asyncio.wait_for(run(), 5 * LONG))
        self.assertEqual(done, {(str(number), 1): 1 for number in range(JOBS)})
        self.assertLessEqual(threads, before)

    def test_asyncio_callbacks_answer_requests(self):
        async def run():
            async def answer(request):
                await asyncio.sleep(0)
                request.reply({"sum": sum(request.event.json())})
            async with (await boato.aio.Peer(self.two).respond(self.name)).each(answer):
                client = boato.aio.Peer(self.one)
                replies = await asyncio.gather(*(client.request(self.name, [n, 1], timeout=LONG) for n in range(50)))
            return [reply.json()["sum"] for reply in replies]
        self.assertEqual(asyncio.run(run()), list(range(1, 51)))


class Embedded(Shared, unittest.TestCase):
    def peer(self):
        return boato.Peer(JOIN)

    def test_a_disk_topic_has_the_defaults_of_the_node_and_an_older_one_still_opens(self):
        with boato.connect() as node:
            node.topic(self.name, durability="disk")
            node.topic(self.name + "/older", durability="disk", retain_for="10m")
        for name in (self.name, self.name + "/older"):
            self.one.topic(name, durability="disk").publish("stored")
        self.assertRaises(boato.Error, self.one.topic, self.name, durability="disk", retain_for="1h")

    def test_a_backup_is_restored_and_leaving_stops_only_the_peer(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        with boato.Peer(data_dir=f"{folder}/old") as old, boato.Peer(data_dir=f"{folder}/new") as new:
            old.topic("kept", durability="disk").publish("x")
            self.assertEqual(old.admin.back_up(f"{folder}/backup")["events"], 1)
            new.admin.restore(f"{folder}/backup")
            with new.subscribe("kept", start="beginning") as events:
                self.assertEqual(events.get(LONG).text, "x")
        self.one.admin.leave()
        self.assertRaisesRegex(boato.Error, "closed", self.one.topic, self.name)

    def test_a_peer_can_start_before_its_seed(self):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        with boato.Peer(address, wait=False) as early:
            self.assertRaises(boato.Error, early.wait_joined, 0.1)
            with boato.Peer(listen=address):
                early.wait_joined(LONG)

    def test_a_leaf_starts_offline_unless_it_is_told_to_wait(self):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        self.assertRaises(boato.Error, boato.Peer, address, leaf=True, wait=True, timeout=0.1)
        with self.assertLogs("boato") as logs:
            leaf = self.enterContext(boato.Peer(address, leaf=True))
        self.assertIn("offline", logs.output[0])
        with boato.Peer(listen=address):
            leaf.wait_joined(LONG)

    def test_discovery_names_a_missing_key(self):
        self.assertRaisesRegex(boato.Error, "network key", boato.Peer, discover=True)


class Connected(Shared, unittest.TestCase):
    def peer(self):
        return boato.connect()

    def test_close_raises_a_refusal_that_nobody_has_waited_for(self):
        with boato.Peer(JOIN, settings={"limits.payload_max": "1KiB"}) as peer:
            group = peer.group("small", create=True)
            with group.join():
                group.publish(bytes(1000))
                group.send(bytes(2000))
            self.assertRaisesRegex(boato.Error, "payload", peer.close)

    def test_a_log_handler_may_publish(self):
        class Publishing(logging.Handler):
            def emit(_, record):
                topic.publish(record.getMessage())
        with boato.Peer(JOIN, settings={"limits.payload_max": "1KiB"}) as peer, self.two.subscribe(self.name) as lines:
            topic, group = self.one.topic(self.name), peer.group("logged", create=True)
            logging.getLogger("boato").addHandler(handler := Publishing())
            self.addCleanup(logging.getLogger("boato").removeHandler, handler)
            with group.join():
                group.publish(bytes(1000))
                refused = group.send(bytes(2000))
                self.assertIn("no receipt", lines.get(LONG).text)
            self.assertRaises(boato.Error, refused.wait)

    def test_a_missing_node_is_named(self):
        self.assertRaisesRegex(boato.Error, "no node named nobody", boato.connect, "nobody")


class Items(unittest.TestCase):
    def test_a_member_may_lack_its_name_and_attributes(self):
        self.assertEqual(member_of({"id": "x"}), boato.Member("x", "", {}))
        self.assertEqual(member_of({"id": "x", "name": "n", "attrs": {"load": 1, "raw": {"hex": "00"}}}),
                         boato.Member("x", "n", {"load": 1, "raw": b"\0"}))


class Asyncio(unittest.IsolatedAsyncioTestCase):
    async def test_it_exchanges_events_with_the_node_and_uses_a_queue(self):
        async with await boato.aio.Peer.start(JOIN, guest=True) as peer, await peer.subscribe("in") as events:
            answer = asyncio.ensure_future(anext(events))
            await (await peer.topic("out")).publish("from python")
            self.assertEqual((await asyncio.wait_for(answer, 60)).text, "to python")
            await (await peer.queue("aio-jobs", create=True)).put("job")
        async with await boato.aio.connect() as peer, await (await peer.queue("aio-jobs")).get() as lease:
            self.assertEqual(lease.event.text, "job")


if __name__ == "__main__":
    unittest.main()
