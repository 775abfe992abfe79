#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Celery with a real worker. against_rabbitmq.py runs the class Celery."""
import contextlib
import os
import queue
import threading
import unittest

import celery_tasks
from amqp_lab import HERE, AmqpTest
from harness import PATIENCE, Gateways, Lab, main, until


def urls(ports):
    return ";".join(f"amqp://127.0.0.1:{port}" for port in ports)


def start_worker(lab, ports):
    worker = lab.start("worker", "-m", "celery", "-A", "celery_tasks", "worker", "-c", "2", "-E", "-l", "info",
                       program="/usr/bin/python3", env={"PYTHONPATH": HERE, "TASKS_BROKER": urls(ports)},
                       start_new_session=True)
    lab.resources.callback(stop_children, worker.pid)
    worker.need(lambda: " ready." in worker.err(), "its start")
    return worker


def stop_children(group):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, 9)


def client_of(ports, **settings):
    app = celery_tasks.Celery("client", broker=urls(ports), backend="rpc://")
    app.conf.update(settings)
    return app


class Celery(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lab = cls.enterClassContext(Lab() if AmqpTest.ports else Gateways("amqp"))
        ports = AmqpTest.ports or [node.port for node in lab.nodes]
        start_worker(lab, ports[:1])
        cls.app = client_of(ports[1:2])
        cls.addClassCleanup(cls.app.close)

    def call(self, task, *args, **options):
        return self.app.send_task(f"celery_tasks.{task}", args, **options)

    def test_results(self):
        results = [self.call("add", number, 1) for number in range(20)]
        self.assertEqual([result.get(PATIENCE) for result in results], list(range(1, 21)))

    def test_retries(self):
        self.assertEqual(self.call("flaky", 2).get(PATIENCE), 2)

    def test_scheduled_tasks_exceed_the_prefetch_and_can_be_inspected(self):
        for _ in range(30):
            self.call("add", 0, 0, countdown=3600)
        self.assertEqual(self.call("add", 2, 3, countdown=0.2).get(PATIENCE), 5)
        scheduled, = until(self.app.control.inspect(limit=1, timeout=10).scheduled, "an answer").values()
        self.assertEqual(len(scheduled), 30)

    def test_events(self):
        succeeded = queue.Queue()
        with self.app.connection() as connection:
            receiver = self.app.events.Receiver(connection, handlers={"task-succeeded": succeeded.put})
            listener = threading.Thread(target=receiver.capture, daemon=True)
            listener.start()
            until(lambda: self.call("add", 40, 2).get(PATIENCE) and not succeeded.empty(), "an event")
            receiver.should_stop = True
            listener.join()
        self.assertEqual(succeeded.get()["result"], "42")


class Failures(unittest.TestCase):
    def test_no_task_is_lost_in_a_rolling_restart_and_a_crash(self):
        cluster = self.enterContext(Gateways("amqp"))
        ports = [node.port for node in cluster.nodes]
        start_worker(cluster, ports)
        app = self.enterContext(client_of(ports, broker_transport_options={"confirm_publish": True}))
        sent = set()

        def send_some():
            for number in range(len(sent), len(sent) + 100):
                def attempt():
                    with contextlib.suppress(Exception):
                        return app.send_task("celery_tasks.note", [number], ignore_result=True)
                until(attempt, "the task is confirmed")
                sent.add(number)

        def noted():
            with contextlib.suppress(FileNotFoundError), open(cluster.path("notes")) as file:
                return set(map(int, file))
            return set()

        def keep_worker_busy():
            """Celery 5.2 overlooks a close in the first 100 ms of a consumer, so this waits for a new task to run."""
            first = len(sent)
            send_some()
            until(lambda: max(noted(), default=-1) >= first, "the worker runs a new task")
        for index, node in enumerate(cluster.nodes):
            keep_worker_busy()
            self.assertEqual(node.stop(), 0)
            send_some()
            cluster.restart(index)
        keep_worker_busy()
        cluster.nodes[0].kill()
        send_some()
        until(lambda: sent <= noted(), "every task has run")


if __name__ == "__main__":
    main()
