#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What an operator sees and uses: metrics, readiness, log events, names, top, completion, and a system node."""
import json
import os
import re
import shutil
import socket
import subprocess
import unittest

from harness import BOATO, PATIENCE, SOURCE, Control, LabTest, main, until


class Observing(LabTest):
    def at(self, name, *args):
        return super().at(name, *args).ok().text

    def test_the_clients_of_all_gateways_are_counted(self):
        protocols = ("kafka", "amqp", "mqtt")
        node = self.lab.node("alpha", "--http", "0", *(f"--{protocol}=127.0.0.1:0" for protocol in protocols))
        for protocol in protocols:
            self.enterContext(socket.create_connection(node.ready()[protocol].split(":")))
            until(lambda: re.search(rf"(?m)^{protocol} +1 ", self.at("alpha", "status")), f"status counts {protocol}")
            self.assertIn(f'boato_gateway_connections{{protocol="{protocol}"}} 1', node.http("/metrics")[1])
        subprocess.run(["promtool", "check", "metrics"], input=node.http("/metrics")[1], text=True, check=True)

    def test_no_event_counter_falls_or_counts_twice(self) -> None:
        node = self.lab.node("alpha", "--http", "0")
        subscriber = node.sub("#")
        before: dict[str, int] = {}
        sent = 0
        control = Control(self.lab, "alpha")
        for topics in (["other", *(f"t{number}" for number in range(104))] * 2, ["t99"] * 9, ["late"] * 20):
            for topic in topics:
                control.ask(do="pub", topic=topic, payload="x")
            sent += len(topics)
            subscriber.need(lambda: len(subscriber.objects("event")) == sent, "all events")
            series = re.findall(r'boato_events_delivered_total{topic="(.*)"} (\d+)', node.http("/metrics")[1])
            counts = {topic: int(count) for topic, count in series}
            self.assertEqual((len(series), len(counts), sum(counts.values())), (101, 101, sent))
            self.assertEqual([topic for topic in before if counts.get(topic, 0) < before[topic]], [])
            before = counts

    def test_metrics_names_and_log_events_of_a_small_fleet(self):
        a = self.lab.node("alpha", "--data-dir", "a", "--http", "0", "--set", "log.level=debug")
        others = [self.lab.node(name, "--data-dir", name, join=a) for name in ("beta", "gamma")]
        self.at("alpha", "topic", "create", "orders", "--order", "total", "--durability", "disk")
        self.at("alpha", "queue", "create", "jobs")
        self.at("alpha", "pub", "orders", "first")
        self.at("alpha", "sub", "orders", "--durable", "billing", "--from", "beginning", "-C", "1")
        heard = [self.lab.sub(name, "news", env={"BOATO_NODE_NAME": name}) for name in ("alpha", "beta")]
        self.at("alpha", "pub", "orders", "second")
        self.at("gamma", "pub", "news", "only for alpha", "--wait-subs", "2", "--to", "alpha")
        self.at("gamma", "pub", "news", "for all")
        heard[0].need(lambda: heard[0].lines() == ["only for alpha", "for all"], "both events")
        heard[1].need(lambda: heard[1].lines() == ["for all"], "one event")

        text = until(lambda: "boato_health_problems" in (page := a.http("/metrics")[1]) and page, "a survey")
        checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)
        for line in (
            r"boato_order_receipt_seconds_count [1-9]",
            r"boato_delivery_seconds_count [1-9]",
            r"boato_store_sync_seconds_count [1-9]",
            r"boato_store_bytes [1-9]",
            r'boato_topic_quorum{topic="orders"} 1',
            r'boato_replica_lag_events{topic="orders"}',
            r'boato_consumer_lag_events{topic="orders",cursor="billing"} 1',
        ):
            self.assertRegex(text, line)
        rules = os.path.join(SOURCE, "tools/package/alerts.yml")
        subprocess.run(["promtool", "check", "rules", rules], check=True, capture_output=True)
        with open(os.path.join(SOURCE, "tools/package/grafana.json")) as file:
            queries = [target["expr"] for panel in json.load(file)["panels"] for target in panel["targets"]]
        records = [{"record": f"panel{number}", "expr": query.replace("$__rate_interval", "1m")}
                   for number, query in enumerate(queries)]
        with open(self.lab.path("panels.yml"), "w") as file:
            json.dump({"groups": [{"name": "dashboard", "rules": records}]}, file)
        subprocess.run(["promtool", "check", "rules", self.lab.path("panels.yml")], check=True, capture_output=True)
        with open(rules) as file:
            for name in set(re.findall(r"boato_\w+", file.read() + " ".join(queries))):
                self.assertIn(name, text)

        for command in (
            ("peers",),
            ("peers", "--topic", "news"),
            ("top", "-C", "1"),
            ("topo", "tree", "news", "--publisher", "gamma"),
        ):
            self.assertIn("gamma", self.at("alpha", *command))
        self.assertRegex(self.at("alpha", "top", "-C", "1"), r"orders +3 +3/3")
        self.assertEqual(a.http("/readyz")[0], 200)
        self.assertEqual(a.http("/api/node", Host="rebound.example")[0], 403)

        for node in others:
            node.kill()
        until(lambda: "no_quorum: orders" in a.http("/readyz")[1], "the quorum is missed")
        self.assertEqual(a.http("/readyz")[0], 503)
        a.need(lambda: "overlay.split" in a.err(), "the loss is logged")
        self.lab.node("beta", "--data-dir", "beta", join=a, wait=False)
        for event in ("topic.created", "order.epoch", "peer.dead", "overlay.merged", "member.joined", "link.dial"):
            a.need(lambda: event in a.err(), event)

    def test_systemd_is_told_of_start_life_and_stop(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(self.lab.path("notify"))
            manager.settimeout(PATIENCE)
            node = self.lab.node("a", env={"NOTIFY_SOCKET": self.lab.path("notify"), "WATCHDOG_USEC": "1500000"})
            said = []
            while "READY=1" not in said or said.count("WATCHDOG=1") < 2:
                said += manager.recv(200).decode().split("\n")
            self.assertEqual(node.stop(), 0)
            while "STOPPING=1" not in said:
                said += manager.recv(200).decode().split("\n")

    def test_bash_completes_commands_actions_and_options(self):
        def complete(*words):
            script = 'source <("$0" completion bash); COMP_WORDS=("$0" "$@"); COMP_CWORD=$#; _boato;'
            return self.lab.run("-c", script + "echo ${COMPREPLY[*]}", BOATO, *words, program="bash").text.split()

        self.assertEqual(complete("to"), ["top", "topic", "topo"])
        self.assertEqual(complete("access", "a"), ["allow", "authority"])
        self.assertEqual(complete("queue", "create", "jobs", "--dur"), ["--durable"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can be several users")
    def test_a_system_node_serves_its_group_and_root(self):
        copy = shutil.copy(BOATO, self.lab.path("boato"))
        os.mkdir(self.lab.path("system"), 0o755)
        os.chown(self.lab.path("system"), 64001, 64001)
        env = {"BOATO_NODE_SYSTEM_DIR": self.lab.path("system")}

        def user(uid, groups):
            # The wrapper drops the path of the built program, which other users may be unable to reach.
            return [*self.lab.as_user(uid, groups), "sh", "-c", f'exec {copy} "$@"']

        self.lab.node("shared", "--set", "node.socket_group=64001", env=env, enter=user(64001, 64001))
        heard = self.lab.sub("root", "news", env=env)
        self.assertEqual(self.lab.run("pub", "news", "from a member", env=env, enter=user(64002, 64001)).code, 0)
        heard.need(lambda: heard.lines() == ["from a member"], "the event")
        self.need_exit(self.lab.run("pub", "news", "x", env=env, enter=user(64003, 64003)), 3, "group")
        member = {"env": env, "enter": user(64002, 64001)}
        self.need_exit(self.lab.run("topic", "export", "news", "system/x", **member), 2, "Permission denied")
        ask = ("import socket, sys; s = socket.socket(socket.AF_UNIX); s.connect('system/shared.sock');"
               "s.sendall(sys.stdin.buffer.read()); print(s.makefile().readline())")
        answer = self.lab.run("-c", ask, program="/usr/bin/python3", enter=self.lab.as_user(64002, 64001),
                              stdin=b'{"id": 1, "do": "topic", "topic": "news", "file": "system/x"}\n')
        self.assertIn("own rights", answer.ok().text)


if __name__ == "__main__":
    main()
