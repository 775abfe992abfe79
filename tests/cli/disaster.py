#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of docs/disaster.md on three guarded hosts. Under root, the nodes have a user of their own."""
import concurrent.futures
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import threading
from typing import Any

from backup import DISK, content, peek, stored, texts
from harness import BIN, BOATO, PATIENCE, SOURCE, Lab, LabTest, Process, as_lines, main, until

SERVICE_USER = 64001


class Host:
    """Stands in for the package and for systemd."""

    def __init__(self, lab: Lab, name: str) -> None:
        self.lab, self.name, self.folder = lab, name, lab.path(name)
        self.env = {"BOATO_CONFIG": f"{self.folder}/boato.toml", "BOATO_NODE_SYSTEM_DIR": f"{self.folder}/run",
                    "PATH": BIN + os.pathsep + os.environ["PATH"]}
        self.node: Process | None = None

    def run(self, *args: str, **how: Any) -> Any:
        return self.lab.run(*args, env=self.env, **how)

    def stop(self) -> None:
        if self.node:
            self.node.stop()
        self.node = None

    def start(self, *args: str) -> None:
        self.stop()
        os.makedirs(f"{self.folder}/run", 0o755, exist_ok=True)
        how, group = {}, os.getegid()
        if os.geteuid() == 0:
            os.chmod(self.folder, 0o755)
            owned = [f"{self.folder}/{name}" for name in ("data", "run", "network.key")]
            subprocess.run(["chown", "-R", f"{SERVICE_USER}:{SERVICE_USER}", *owned], check=True)
            if not os.path.exists(self.lab.path("boato")):
                shutil.copy(BOATO, self.lab.path("boato"))
            group = SERVICE_USER
            how = {"enter": self.lab.as_user(SERVICE_USER, group), "program": self.lab.path("boato")}
        self.node = self.lab.start(self.name, "node", "--set", f"node.socket_group={group}",
                                   "--set", f"node.site={self.name}", *args, env=self.env, **how)
        self.node.need(self.node.lines, "its ready line")

    def execute(self, command: str) -> None:
        if command == "systemctl stop boato":
            return self.stop()
        if command.startswith("systemctl"):
            return self.start()
        for usual, own in (("/etc/boato", self.folder), ("/srv", self.lab.path("srv")),
                           ("--system", f"--listen {self.lab.address()}")):
            command = command.replace(usual, own)
        self.run("-ec", command, program="bash").ok()

    def lose(self) -> None:
        assert self.node
        self.node.kill()
        self.node = None
        shutil.rmtree(self.folder)
        pathlib.Path(self.lab.path(f"{self.name}.invitation")).unlink(missing_ok=True)


class Site(LabTest):
    def setUp(self) -> None:
        super().setUp()
        os.mkdir(self.lab.path("srv"), 0o700)
        self.hosts = {name: Host(self.lab, name) for name in "abc"}
        self.a, self.b, self.c = self.hosts.values()
        self.follow("A lost overlay", before="boato restore")

    def follow(self, heading: str, before: str = "\n## ") -> None:
        section = pathlib.Path(SOURCE, "docs/disaster.md").read_text().split(f"## {heading}\n")[1].split(before)[0]
        steps = re.findall(r"^(.*?) +# on (.*)$", section, re.M)
        self.assertTrue(steps)
        for command, names in steps:
            for name in names.split(", "):
                self.hosts[name].execute(command)
            if command.startswith("systemctl") and "pump" not in names:
                until(lambda: sum(node["state"] == "up" and not node["joining"]
                                  for node in self.a.run("nodes", "--json").objects()) == 3, "three nodes are up")


class Procedures(Site):
    def setUp(self) -> None:
        super().setUp()
        self.a.run("topic", "create", "orders", *DISK, "--order", "total").ok()
        self.a.run("queue", "create", "jobs", "--durable").ok()
        self.a.run("queue", "put", "jobs", "job").ok()
        self.a.run("pub", "orders", "before", "--receipt", "all").ok()

    def need_service(self, host: Host) -> None:
        until(lambda: host.run("pub", "orders", "after", "--producer", "p", "--sequence", "1").code == 0, "a receipt")
        self.assertEqual(texts(stored(host, "orders")), ["before", "after"])
        self.assertEqual(texts(peek(host, "jobs")), ["job"])

    def test_a_lost_host(self) -> None:
        self.c.lose()
        self.follow("A lost host")
        self.need_service(self.c)

    def test_a_lost_site(self) -> None:
        self.a.run("topic", "create", "invoices", *DISK, "--place", "site = 'b'").ok()
        self.a.run("pub", "invoices", "paid").ok()
        self.follow("What to keep")
        self.b.lose()
        self.c.lose()
        self.follow("A lost site")
        self.need_service(self.a)
        self.assertEqual(texts(stored(self.a, "invoices")), ["paid"])

    def test_a_lost_authority(self) -> None:
        os.unlink(f"{self.a.folder}/authority.key")
        self.follow("A lost authority")
        self.need_service(self.b)

    def test_a_device_delivers_its_outbox_to_a_new_overlay(self) -> None:
        servers = list(self.hosts.values())
        pump = self.hosts["pump"] = Host(self.lab, "pump")
        self.a.run("topic", "create", "readings", *DISK).ok()
        self.follow("Devices")
        pump.run("pub", "readings", "stored").ok()
        self.follow("What to keep", before="cp ")
        for host in servers:
            host.lose()
        os.unlink(self.lab.path("pump.invitation"))
        first = pump.run("pub", "readings", "first", "--receipt", "accepted", "--json").objects()[0]["id"]
        pump.start()
        second = pump.run("pub", "readings", "second", "--receipt", "accepted", "--json").objects()[0]["id"]

        self.follow("A lost overlay")
        self.follow("Devices")

        pump.run("pub", "readings", "new").ok()
        events = stored(self.b, "readings")
        self.assertEqual(texts(events), ["stored", "first", "second", "new"])
        self.assertEqual([event["attrs"]["$origin"] for event in events[1:3]], [first, second])
        former = pathlib.Path(pump.folder, "boato.toml.old")
        settings = former.read_text()
        os.unlink(self.lab.path("pump.invitation"))
        self.a.execute("boato invite spare --leaf --publish readings")
        self.need_exit(pump.run("join", "spare.invitation"), 4, "stop the device's node")
        pump.stop()
        pump.run("join", "spare.invitation").ok()
        self.assertEqual(former.read_text(), settings)


class Drill(Site):
    TOPICS = {"fifo": DISK, "causal": (*DISK, "--order", "causal"), "uniform": (*DISK, "--reliability", "uniform"),
              "total": (*DISK, "--order", "total"), "held": (*DISK, "--hold", "cursors"), "dev/#": DISK,
              "log": (*DISK, "--order", "total", "--hold", "checkpoint"), "part": ("--domain", "total")}
    LARGE = "x" * 3_000_000

    def setUp(self) -> None:
        super().setUp()
        mqtt, kafka, amqp = self.lab.port(), self.lab.address(), self.lab.address()
        self.gateways = ("--mqtt", f"127.0.0.1:{mqtt}", "--kafka", kafka, "--amqp", amqp)
        self.mqtt = ("-h", "127.0.0.1", "-p", str(mqtt), "-q", "1", "-V", "5")
        self.amqp, self.kcat = ("--url", f"amqp://{amqp}"), ("kcat", "-b", kafka)
        self.session = ("mosquitto_sub", *self.mqtt, "-c", "-i", "meter", "-t", "readings", "-F", "%P %p")
        self.group = (*self.kcat, "-G", "billing", "-X", "auto.offset.reset=earliest", "-eq", "-f", "%o %h %s", "sales")

    def client(self, program: str, *args: str, stdin: str = "") -> str:
        return str(self.lab.run(*args, program=program, stdin=stdin.encode(), within=2 * PATIENCE).ok().text.strip())

    def use_gateways(self) -> None:
        self.c.start(*self.gateways)
        self.client(*self.session, "-E")
        self.client("mosquitto_pub", *self.mqtt, "-t", "readings", "-m", "21",
                    "-D", "publish", "user-property", "u", "C")
        self.client("mosquitto_pub", *self.mqtt, "-t", "state", "-m", "retained", "-r")
        self.client(*self.kcat, "-P", "-t", "sales", "-k", "k", stdin="read\n")
        self.assertEqual(self.client(*self.group), "0  read")
        self.client(*self.kcat, "-P", "-t", "sales", "-k", "k", "-H", "z=1", "-H", "a=2", stdin="unread\n")
        self.client("amqp-declare-queue", *self.amqp, "-d", "-q", "tasks")
        self.client("amqp-publish", *self.amqp, "-r", "tasks", "-p", stdin=self.LARGE)
        until(lambda: any(item.get("waiting") for item in self.a.run("queue", "ls", "--json").objects()), "the task")

    def check_gateways(self) -> None:
        self.c.start(*self.gateways)
        self.assertEqual(self.client(*self.session, "-C", "1"), "u:C 21")
        self.assertEqual(self.client("mosquitto_sub", *self.mqtt, "-t", "state", "-C", "1"), "retained")
        self.assertEqual(self.client(*self.group), "1 z=1,a=2 unread")
        self.assertTrue(self.client("amqp-get", *self.amqp, "-q", "tasks") == self.LARGE)

    def use_topics(self) -> None:
        for topic, args in self.TOPICS.items():
            self.a.run("topic", "create", topic, *args).ok()
            self.b.run("pub", topic.replace("#", "1"), "--lines", stdin=as_lines("123")).ok()
            self.a.run("sub", topic, "--durable", "reader", "--from", "beginning", "-C", "1").ok()
        for command in ("topic create volatile --order total", "pub volatile v", "group create team",
                        "topic create lossy --reliability unreliable", "kv put settings colour blue",
                        "topic create split --durability disk --partitions 2", "pub split s -k k",
                        "topic create busy --durability disk", "queue create bound --durable --bind busy",
                        "queue create jobs --durable", "pub busy taken", "sub busy --group ship --from beginning -C 1"):
            self.a.run(*command.split()).ok()
        self.lab.sub("volatile", "volatile", env=self.a.env)

    def back_up_under_writes(self) -> set[str]:
        """Returns the payloads that were acknowledged before the backup began."""
        acknowledged: list[str] = []
        stop = threading.Event()

        def write(host: Host) -> None:
            for turn in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                payloads = [f"{host.name}{turn:04}{number}" for number in range(5)]
                for command in (("pub", "busy"), ("queue", "put", "jobs")):
                    host.run(*command, "--lines", "-k", host.name, stdin=as_lines(payloads)).ok()
                acknowledged.extend(payloads)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(write, host) for host in (self.b, self.c)]
            try:
                until(lambda: len(acknowledged) >= 30, "the writers run")
                promised = set(acknowledged)
                self.follow("What to keep", before="cp ")
            finally:
                stop.set()
        for writer in writers:
            writer.result()
        return promised

    def test_every_application_continues_after_the_loss_of_all_but_the_backup(self) -> None:
        self.use_gateways()
        self.use_topics()
        before = {topic: content(stored(self.b, topic)) for topic in (*self.TOPICS, "volatile", "split")}
        promised = self.back_up_under_writes()
        for host in self.hosts.values():
            host.lose()

        self.follow("A lost overlay")

        a, b = self.a, self.b
        self.assertEqual({topic: content(stored(b, topic)) for topic in before}, before)
        for topic in self.TOPICS:
            self.assertEqual(content(stored(b, topic, "--durable", "reader")), before[topic][1:], topic)
        b.run("pub", "total", "next", "--expect", "6").ok()
        b.run("kv", "put", "settings", "colour", "red", "--expect", "1").ok()
        b.run("group", "members", "team").ok()
        self.assertIn("unreliable", b.run("topic", "info", "lossy").ok().text)
        a.run("pub", "busy", "new").ok()
        events = texts(stored(b, "busy"))
        self.assertLessEqual(promised, set(events) & set(texts(peek(b, "jobs"))))
        until(lambda: "new" in texts(peek(b, "bound")), "the binding continues")
        self.assertCountEqual(texts(peek(b, "bound")), events)
        shipped = b.run("sub", "busy", "--group", "ship", "-C", str(len(events) - 1)).ok().text.split()
        self.assertEqual(sorted(shipped, key=lambda payload: payload[0]), sorted(set(events) - {"taken"}))
        self.check_gateways()


if __name__ == "__main__":
    main()
