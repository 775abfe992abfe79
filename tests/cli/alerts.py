#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Causes the fault behind each shipped alert, and lets promtool evaluate the rules on the nodes' real scrapes.

promtool gets one scrape from before the fault and one from after it, each repeated for half an hour.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import sqlite3
import subprocess
from collections.abc import Callable

from fleet_lab import ORDERED, await_admission
from harness import PATIENCE, SOURCE, LabTest, Node, as_lines, kill_all, main, until

RULES = pathlib.Path(SOURCE, "tools/package/alerts.yml")
MINUTES = 30
Scrape = dict[str, float]


def scrape(*nodes: Node) -> Scrape:
    """The series as Prometheus stores them, with the labels of their target."""
    series: Scrape = {}
    for node in nodes:
        target = f'job="boato",instance="{node.name}"'
        series[f"up{{{target}}}"] = node.running()
        text = node.http("/metrics")[1] if node.running() else ""
        for name, labels, value in re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", text):
            series[f"{name}{{{target},{labels}}}"] = float(value)
    return series


class AlertTest(LabTest):
    def start(self, *options: str, names: str = "abc") -> list[Node]:
        self.nodes: list[Node] = self.lab.cluster("--http", "0", *options, names=names)
        await_admission(self.nodes)
        return self.nodes

    def holds(self, expression: str, minute: int, after: Scrape, repeats: bool = False) -> bool:
        """If the fault `repeats`, the counters rise by as much in every minute."""
        def values(name: str) -> str:
            first, last = self.before.get(name), after.get(name)
            step = last - first if repeats and first is not None and last is not None else 0
            return (f"_x{MINUTES}" if first is None else f"{first:f}x{MINUTES - 1}") + " " + (
                "stale" if last is None else f"{last:f}{step:+f}x{MINUTES}")
        used = set(re.findall(r"\w+", RULES.read_text()))
        series = [{"series": name, "values": values(name)} for name in {**self.before, **after}
                  if name.partition("{")[0] in used]
        check = {"expr": f"count({expression}) > bool 0", "eval_time": f"{minute}m",
                 "exp_samples": [{"labels": "{}", "value": 1}]}
        test = {"rule_files": [str(RULES)], "tests": [{"interval": "1m", "input_series": series,
                                                       "promql_expr_test": [check]}]}
        pathlib.Path(self.lab.path("test.yml")).write_text(json.dumps(test))
        done = subprocess.run(["promtool", "test", "rules", self.lab.path("test.yml")], capture_output=True, text=True,
                              check=False)
        self.assertTrue(done.returncode == 0 or "got: nil" in done.stdout + done.stderr, done.stdout + done.stderr)
        return done.returncode == 0

    def fires(self, alerts: str, fault: Callable[[], object], repeats: bool = False) -> None:
        self.before = scrape(*self.nodes)
        self.assertFalse(self.holds("max_over_time(ALERTS[1h])", 2 * MINUTES, self.before), "an alert without a fault")
        fault()
        for alert in alerts.split():
            firing = f'max_over_time(ALERTS{{alertname="{alert}",alertstate="firing"}}[1h])'
            until(lambda: self.holds(firing, 2 * MINUTES, scrape(*self.nodes), repeats), f"{alert} fires")

    def lock_store(self, node: Node) -> sqlite3.Connection:
        path = self.lab.path(f"{node.name}/store/events.db")
        lock = self.enterContext(contextlib.closing(sqlite3.connect(path, isolation_level=None, timeout=PATIENCE)))
        lock.execute("BEGIN IMMEDIATE")
        return lock


class Alerts(AlertTest):
    def test_every_alert_has_a_case(self) -> None:
        for alert in re.findall(r"alert: (\w+)", RULES.read_text()):
            self.assertRegex(pathlib.Path(__file__).read_text(), rf'fires\("[\w ]*\b{alert}\b')

    def test_lost_nodes(self) -> None:
        a, b, c = self.start()
        a.run("topic", "create", "t", *ORDERED).ok()
        a.run("pub", "t", "x", "--receipt", "all").ok()
        self.fires("BoatoNodeDown BoatoNodeAlone BoatoNoQuorum BoatoReplicaMissing BoatoProblem",
                   lambda: kill_all([b, c]))

    def test_a_blocked_store(self) -> None:
        a, _, c = self.start()
        a.run("topic", "create", "t", *ORDERED).ok()
        a.run("pub", "t", "x", "--receipt", "all").ok()

        def fault() -> None:
            self.lock_store(c)
            a.run("pub", "t", "--lines", stdin=as_lines(range(2000))).ok()
        self.fires("BoatoStoreUnwritable BoatoReplicaBehind", fault)

    def test_slow_receipts(self) -> None:
        (a,) = self.start(names="a")
        a.run("topic", "create", "t", *ORDERED).ok()
        a.run("pub", "t", "x").ok()

        def fault() -> None:
            lock = self.lock_store(a)
            waiting = a.spawn("pub", "t", "slow", "-W", f"{PATIENCE}s")
            a.run("pub", "t", "slower", "-W", "3s")
            lock.close()
            self.assertEqual(waiting.wait(), 0)
        self.fires("BoatoSlowReceipts", fault, repeats=True)

    def test_a_consumer_that_has_stopped(self) -> None:
        (a,) = self.start(names="a")
        a.run("topic", "create", "t", "--durability", "disk").ok()
        a.run("pub", "t", "x").ok()
        a.run("sub", "t", "--durable", "billing", "--from", "beginning", "-C", "1").ok()
        self.fires("BoatoConsumerBehind", lambda: a.run("pub", "t", "--lines", stdin=as_lines(range(101_000))).ok())

    def test_a_queue_that_nobody_serves(self) -> None:
        (a,) = self.start(names="a")
        a.run("queue", "create", "jobs", "--durable").ok()

        def fault() -> None:
            a.run("queue", "put", "jobs", "x").ok()
            a.clock = 3600
            a.restart()
        self.fires("BoatoQueueStalled", fault)

    def test_lost_events(self) -> None:
        a, b = self.start("--set", "limits.cache_bytes_max=1MiB", names="ab")
        b.sub("t")
        a.run("pub", "t", "x", "--wait-subs", "1").ok()

        def fault() -> None:
            b.send(signal.SIGSTOP)
            a.run("pub", "t", "--lines", "-W", "5s", stdin=as_lines([os.urandom(32768).hex()] * 600))
            b.send(signal.SIGCONT)
        self.fires("BoatoEventsLost", fault)

    def test_a_first_refusal(self) -> None:
        ruled = ("--set", "access.authority=" + self.lab.run("access", "authority", "root.key").text.strip())
        (a,) = self.start(*ruled, names="a")
        grant = ("access", "grant", "--authority-key", "root.key")
        a.run(*grant, "a", "--publish", "#", "--subscribe", "#", "--administer", "#").ok()
        a.run("topic", "create", "orders", "--durability", "disk", "--replicas", "1").ok()
        reader = self.lab.node("reader", *ruled, "--set", "access.local_check=false", join=a)
        a.run(*grant, "reader", "--subscribe", "orders").ok()
        until(lambda: reader.run("topic", "info", "orders").code == 0, "the reader knows the topic")
        self.fires("BoatoAccessRefused", lambda: reader.spawn("topic", "rm", "orders"))


if __name__ == "__main__":
    main()
