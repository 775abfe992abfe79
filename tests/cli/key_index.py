#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Replicas answer for one key from their indexes, through compactions, restarts and concurrent writes."""
import concurrent.futures
import re
import threading

from compaction import history, update
from harness import PATIENCE, Control, LabTest, Node, main, until


def pulled_events(node: Node) -> int:
    return int(re.search(r'counter="events_pulled"} (\d+)', node.http("/metrics")[1])[1])


def ask(control: Control, action: str, key: str, **more: object) -> dict:
    return control.ask(do="kv", topic="t", action=action, key=key, within_us=PATIENCE * 500_000, **more)


class KeyIndex(LabTest):
    def setUp(self) -> None:
        super().setUp()
        self.nodes = self.lab.cluster()
        self.nodes[0].run("topic", "create", "t", "--compact").ok()

    def test_a_get_reads_no_history(self) -> None:
        a, b, c = self.nodes
        update(a, "t", [(f"k{n}", str(n)) for n in range(200)])
        a.run("kv", "rm", "t", "k9").ok()
        app = self.lab.node("app", "--http", "127.0.0.1:0", "--set", "node.storage=false", join=self.nodes)
        control = Control(self.lab, "app")

        def reads_only_indexes() -> bool:
            before = pulled_events(app)
            found, *absent = (ask(control, "get", key) for key in ("k7", "k9", "never"))
            if any(item.get("code") == "no_quorum" for item in (found, *absent)):
                return False
            self.assertEqual((found["payload"], found["number"]), ("7", 8))
            self.assertEqual([item["code"] for item in absent], ["no_such"] * 2)
            return pulled_events(app) == before

        until(reads_only_indexes, "answers from the log")
        update(a, "t", [("hot", str(n)) for n in range(300)])
        until(lambda: len(history(a, "t")) < 400, "the compaction")
        until(reads_only_indexes, "answers from the checkpoint")
        for node in self.nodes:
            node.kill()
        for node in (a, b):
            node.start(wait=False)
        until(reads_only_indexes, "answers from the stores of two replicas")
        self.assertEqual(ask(control, "get", "hot")["payload"], "299")
        b.kill()
        self.assertNotEqual(a.run("kv", "get", "t", "k7", "-W", "2s").code, 0)

    def test_increments_and_reads_beside_a_busy_key(self) -> None:
        stop, written, rounds = threading.Event(), [0], 10
        update(self.nodes[0], "t", [("n", "0"), ("busy", "0")])

        def write_busy_key(control: Control) -> None:
            while not stop.is_set():
                written[0] = ask(control, "put", "busy", payload="x")["number"]

        def increment(control: Control) -> None:
            done = 0
            while done < rounds:
                completed = written[0]
                self.assertGreaterEqual(ask(control, "get", "busy")["number"], completed)
                item = ask(control, "get", "n")
                result = ask(control, "put", "n", payload=str(int(item["payload"]) + 1), expect=item["number"])
                self.assertIn(result.get("code"), (None, "expect_failed"))
                done += result["t"] == "revision"

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            noise = [pool.submit(write_busy_key, Control(self.lab, name)) for name in "abc"]
            try:
                list(pool.map(increment, [Control(self.lab, name) for name in "abc"]))
            finally:
                stop.set()
            for writer in noise:
                writer.result()
        self.assertEqual(self.nodes[1].run("kv", "get", "t", "n").ok().text, f"{3 * rounds}\n")


if __name__ == "__main__":
    main()
