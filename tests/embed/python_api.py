# SPDX-License-Identifier: Apache-2.0
"""The tests of the Python package. BOATO_JOIN is the address of a node."""
import asyncio
import os
import threading
import unittest

import boato
import boato.aio

JOIN = os.environ["BOATO_JOIN"]


class Blocking(unittest.TestCase):
    def setUp(self):
        self.one, self.two = (self.enterContext(boato.Peer(JOIN, guest=True)) for _ in range(2))

    def test_an_event_keeps_its_metadata_and_predicates_see_it(self):
        attributes = {"none": None, "flag": True, "count": -2**63, "real": 0.5, "text": "ação", "raw": b"\0\xff"}
        with self.two.subscribe("py/events", where="flag = true") as events:
            topic = self.one.topic("py/events")
            topic.publish("filtered out")
            topic.publish(b"\0payload", key="k", content_type="a/b", attributes=attributes)
            event = next(iter(events))
            self.assertEqual((event.payload, event.key, event.content_type, event.attributes, event.publisher),
                             (b"\0payload", b"k", "a/b", attributes, self.one.id))
            self.assertRaises(boato.Timeout, events.get, 0)
        self.assertEqual(list(events), [])

    def test_a_total_order_has_numbers_and_history(self):
        log = self.one.topic("py/log", order="total")
        self.assertEqual([log.publish(text) for text in "ab"], [1, 2])
        with self.two.subscribe("py/log", start=2) as events:
            self.assertEqual(events.get(30).text, "b")

    def test_a_failed_job_comes_again(self):
        self.one.queue("py-jobs", create=True).put("job")
        jobs = self.two.queue("py-jobs")
        with self.assertRaises(KeyError), jobs.get(30):
            raise KeyError
        with jobs.get(30) as lease:
            self.assertEqual((lease.event.text, lease.tries), ("job", 2))
        self.assertRaises(boato.Timeout, jobs.get, 0.1)

    def test_a_responder_answers_until_its_peer_closes(self):
        def serve(requests):
            for request in requests:
                request.reply(request.event.text.upper()) if request.event.payload else request.fail("empty")
        server = threading.Thread(target=serve, args=(self.two.respond("py/upper"),))
        server.start()
        self.assertEqual(self.one.request("py/upper", "abc", timeout=30).text, "ABC")
        self.assertRaisesRegex(boato.Error, "empty", self.one.request, "py/upper", "", timeout=30)
        self.two.close()
        server.join()

    def test_errors_name_their_cause(self):
        self.assertRaisesRegex(boato.Error, "no option colour", self.one.topic, "py/x", colour="red")
        self.assertRaisesRegex(boato.Error, "sorted", self.one.topic, "py/x", order="sorted")
        self.assertRaises(ValueError, self.one.topic, "py\0x")
        with self.two.subscribe("py/x"):
            self.assertRaises(TypeError, self.one.topic("py/x").publish, 5)
        with self.assertRaises(boato.Error) as raised:
            self.one.subscribe("py/x", where="price >")
        self.assertEqual(raised.exception.code, "bad_predicate")


class Asyncio(unittest.IsolatedAsyncioTestCase):
    async def test_it_exchanges_events_with_the_node_and_uses_a_queue(self):
        async with await boato.aio.Peer.start(JOIN, guest=True) as peer, await peer.subscribe("in") as events:
            answer = asyncio.ensure_future(anext(events))
            await (await peer.topic("out")).publish("from python")
            self.assertEqual((await asyncio.wait_for(answer, 60)).text, "to python")
            jobs = await peer.queue("aio-jobs", create=True)
            await jobs.put("job")
            async with await jobs.get() as lease:
                self.assertEqual(lease.event.text, "job")


if __name__ == "__main__":
    unittest.main()
