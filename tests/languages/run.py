#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One table of scenarios runs through the command, C++, C, and Python's Peer and connect(), blocking and in asyncio.

With BOATO_JAVASCRIPT=1 it also runs through JavaScript, whose package tools/js/build must have built.

An actor reads steps of three words, and answers each with a line:

  declare NAME KIND   a totally ordered disk topic that is plain, aged (10 minutes), counted (1,000) or split (3)
  publish NAME WORD   the word is the payload and the key
  pair NAME WORD      two such events with adjacent numbers; answers the last number
  read NAME FIRST     answers the payloads from that number on, and the last number
  consume NAME COUNT  answers TOPIC:PAYLOAD for so many events of the durable subscription "shared"
  put NAME WORD       into a durable queue with a lease of 3 s and a limit of 1 MiB
  work NAME SECONDS   holds a message of that queue so long; answers its payload and its tries
  ask NAME WORD       answers the number of all replies
"""
import os
import pathlib
import shlex
import subprocess
from typing import Callable, Iterator

from harness import BUILD, SOURCE, Lab, LabTest, Process, library_variables, main, program, until

HERE = os.path.dirname(os.path.abspath(__file__))
JAVASCRIPT = os.environ.get("BOATO_JAVASCRIPT") == "1"
ACTORS = 8 if JAVASCRIPT else 7
Steps = Iterator[tuple[int, str, str]]  # an actor, a step, and its answer
RETENTION = {"plain": (0, 10 << 30, 0), "aged": (600 * 10**6, 0, 0), "counted": (0, 0, 1000), "split": (0, 10 << 30, 0)}


def declarations(creator: int) -> Steps:
    for kind in RETENTION:
        yield from ((creator + other, f"declare {kind}{creator} {kind}", "") for other in range(ACTORS))
    # Earlier releases made the topic "aged" of a plain declaration.
    yield from ((creator + 1, f"declare {kind}{creator} plain", "") for kind in ("aged", "split"))


def logs(creator: int) -> Steps:
    yield creator, f"publish plain{creator} first", ""
    yield creator, f"pair plain{creator} twice", "3"
    yield from ((other, f"read plain{creator} 2", "twice twice 3") for other in range(ACTORS))


def partitions_and_cursors(creator: int) -> Steps:
    """The events of one publisher have the same ids in each partition."""
    for other in range(ACTORS):
        key, partition = KEYS[other % len(KEYS)]
        yield creator, f"publish split{creator} {key}", ""
        yield other, f"consume split{creator} 1", f"split{creator}/{partition}:{key}"


def queues(creator: int) -> Steps:
    for other in range(ACTORS):
        yield creator, f"put jobs{creator} job{other}", ""
        yield other, f"work jobs{creator} 0", f"job{other} 1"


def requests(creator: int) -> Steps:
    yield creator, "ask echo hello", "2"


KEYS = [("oporto", 0), ("warsaw", 1), ("lisbon", 2)]  # with their partitions
SCENARIOS = declarations, logs, partitions_and_cursors, queues, requests


def command_step(lab: Lab, step: str, name: str, word: str) -> str:
    def run(*words: str, stdin: bytes = b"") -> str:
        return str(lab.run(*words, stdin=stdin).ok().text)
    if step == "declare":
        kind = {"aged": ["--retain", "10m"], "counted": ["--retain", "1000"], "split": ["--partitions", "3"]}
        run("topic", "create", name, "--order", "total", "--durability", "disk", *kind.get(word, []))
    elif step == "consume":
        return run("sub", name, "--from", "beginning", "--durable", "shared", "-C", word, "--format", "%t:%p ")
    elif step == "ask":
        return str(run("req", name, word, "--replies", "all", "-W", "60s").count(word))
    elif step == "read":
        events = run("sub", name, "--from", word, "--exit-at-end", "--format", "%p %n ").split()
        return " ".join([*events[::2], events[-1]])
    elif step in ("put", "work"):
        run("queue", "create", name, "--durable", "--lease", "3s", "--bytes", "1MiB")
        if step == "work":
            return run("queue", "get", name, "--ack", "--format", "%p %r")
        run("queue", "put", name, word)
    elif step == "pair":
        sent = lab.run("pub", name, "--lines", "-k", word, "--json", stdin=f"{word}\n{word}\n".encode()).ok()
        return str(sent.objects()[-1]["number"])
    else:
        run("pub", name, "--lines", "-k", word, stdin=word.encode())
    return ""


def begin(actor: Process, step: str) -> Callable[[], str]:
    """The result waits for the answer."""
    before = len(actor.lines())
    actor.write(f"{step}\n".encode())
    return lambda: str(actor.need(lambda: actor.lines()[before:], step)[0].strip())


class Guarded(LabTest):
    def setUp(self) -> None:
        super().setUp()
        self.address = self.lab.address()
        node = self.lab.start("a", "init", "--name", "a", "--listen", self.address, "--run")
        node.need(node.lines, "its ready line")

    def start_actors(self) -> list[Process]:
        flags = shlex.split(os.environ.get("BOATO_SANITIZE_FLAGS", ""))
        self.lab.run("-std=c99", "-Wall", "-Wextra", "-Werror", *flags, f"-I{SOURCE}/include", "-c", f"{HERE}/actor.c",
                     program=os.environ.get("BOATO_CC") or "cc").ok()
        self.lab.run(*flags, "actor.o", f"{BUILD}/node/libboato_c.so", f"-Wl,-rpath,{BUILD}/node", "-o", "actor",
                     program=os.environ.get("BOATO_CXX") or "c++").ok()
        self.lab.run("invite", "cpp", "c", "sync", "asyncio").ok()
        actors = [self.lab.start(name, f"{name}.invitation", program=path, stdin=subprocess.PIPE)
                  for name, path in (("cpp", program("test_actor")), ("c", "./actor"))]
        without_library = {"PYTHONPATH": f"{SOURCE}/tools/python", "BOATO_LIBRARY": "/missing"}
        for style in ("sync", "asyncio"):
            for kind, words, env in ("Peer", [f"{style}.invitation"], library_variables()), \
                                    ("connect", [], without_library):
                actors.append(self.lab.start(f"{style}-{kind}", f"{HERE}/actor.py", style, *words, env=env,
                                             program="/usr/bin/python3", stdin=subprocess.PIPE))
        if JAVASCRIPT:
            self.lab.run("invite", "javascript").ok()
            actors.append(self.lab.start("javascript", f"{HERE}/actor.mjs", "javascript.invitation", program="node",
                                         stdin=subprocess.PIPE))
        return actors

    def test_what_one_creates_or_writes_each_other_opens_and_reads(self) -> None:
        for name in "12":
            self.lab.ready(f"reply{name}", "reply", "echo", command=["cat"])
        actors = self.start_actors()
        for scenario in SCENARIOS:
            for index, step, expected in (each for creator in range(ACTORS) for each in scenario(creator)):
                actor = [*actors, None][index % ACTORS]
                answer = begin(actor, step)() if actor else command_step(self.lab, *step.split()).strip()
                self.assertEqual(answer, expected, f"{actor.name if actor else 'command'}: {step}")

        contracts = {item["topic"]: item["contract"] for item in self.lab.run("topic", "ls", "--json").objects()}
        for kind, retention in RETENTION.items():
            for creator in range(ACTORS):
                contract = contracts[f"{kind}{creator}{'/2' * (kind == 'split')}"]
                self.assertEqual((contract["retain_us"], contract["retain_bytes"], contract["retain_count"]), retention)
                self.assertNotIn(f"split{creator}", contracts)

        for index in range(len(actors)):
            command_step(self.lab, "put", f"jobs{index}", "long")
        answers = [begin(actor, f"work jobs{index} 7") for index, actor in enumerate(actors)]
        self.assertEqual([answer() for answer in answers], ["long 1"] * len(actors))
        for actor in actors:
            actor.close_input()
            self.assertEqual(actor.wait(), 0, actor.err())

    def python_error(self, code: str) -> str:
        result = self.lab.run("-c", f"import boato\n{code}", program="/usr/bin/python3", env=library_variables())
        return str(result.error.splitlines()[-1]) if result.code else ""

    def test_a_peer_without_a_grant_gets_an_error(self) -> None:
        for wait, use in (True, "subscribe('t').get(60)"), (True, "topic('t').publish('x')"), \
                         (False, "subscribe('t/#').get(60)"):
            self.assertIn("no grant", self.python_error(
                f"peer = boato.Peer({self.address!r}, key_file='config/boato/network.key', wait={wait})\npeer.{use}"))

    def test_an_invitation_is_a_line_or_a_file_and_gives_only_its_rights(self) -> None:
        line = self.lab.run("invite", "p", "--publish", "out", "--print").ok().text.strip()
        pathlib.Path(self.lab.path("saved")).write_text(f"\ufeff{line}\r\n")
        heard = self.lab.sub("out", "out", "-C", "2")
        for given in (line, "saved"):
            self.assertIn("may not subscribe", self.python_error(
                f"with boato.Peer(invitation={given!r}, data_dir='p') as peer:\n"
                "  peer.topic('out').publish('x'); peer.subscribe('out')"))
        self.assertEqual(heard.wait(), 0)
        self.lab.run("invite", "q").ok()
        for arguments, cause in ((repr(line[:-40]), "damaged"), (repr(line[3:]), "no invitation"),
                                 ("'absent'", "absent"), ("'q.invitation', data_dir='p'", "another identity")):
            self.assertIn(cause, self.python_error(f"boato.Peer(invitation={arguments})"))


class Leaf(LabTest):
    def test_an_embedded_leaf_sends_its_outbox_in_a_later_run(self) -> None:
        node = self.lab.node("a", disk=True)
        node.run("topic", "create", "t", "--durability", "disk").ok()

        def publish(text: str, receipt: str) -> None:
            self.lab.run("-c", f"import boato, os; peer = boato.Peer({node.address!r}, leaf=True, data_dir='d', "
                         f"wait=False); peer.topic('t').publish({text!r}, receipt={receipt!r}); os._exit(0)",
                         program="/usr/bin/python3", env=library_variables()).ok()
        publish("first", "stored")
        node.stop()
        publish("offline", "accepted")
        node.start()
        publish("last", "stored")
        self.assertEqual(node.history("t"), ["first", "offline", "last"])

    def test_an_embedded_leaf_keeps_a_contract_as_soon_as_the_topic_is_open(self) -> None:
        node = self.lab.node("a", disk=True)
        topics = [f"t{number}" for number in range(5)]

        def run(code: str) -> None:
            self.lab.run("-c", f"import boato, os; peer = boato.Peer({node.address!r}, leaf=True, data_dir='d', "
                         f"wait=False); {code}; os._exit(0)", program="/usr/bin/python3", env=library_variables()).ok()
        for topic in topics:
            node.run("topic", "create", topic, "--durability", "disk").ok()
            run(f"peer.topic({topic!r})")
        node.stop()
        run(f"[peer.topic(name).publish('offline', receipt='accepted') for name in {topics}]")


class AddedPartitions(LabTest):
    """The test declares the topics that a Kafka client's CreatePartitions does."""

    def test_open_topics_and_subscriptions_follow(self) -> None:
        node = self.lab.node("a", disk=True)
        log = "--order", "total", "--durability", "disk"
        for name, count in ("plain", 1), ("split", 2):
            node.run("topic", "create", name, *log, *(["--partitions", "2"] if count > 1 else [])).ok()
            readers = [node.spawn_ready("sub", name, "--format", "%t:%p\\n", *more)
                       for more in ([], ["--group", "g"], ["--durable", "d"], ["--join", node.address])]
            node.spawn_ready("sub", name, "--durable", "away").stop()
            node.run("pub", name, "--lines", "-k", "x", stdin=b"before").ok()
            for index in range(2, count - 1, -1):
                node.run("topic", "create", f"{name}/{index}", *log, "--note", "partitions=3").ok()
            until(lambda: node.run("pub", name, "--lines", "-k", KEYS[2][0], "--json", stdin=b"before").objects()[0]
                  ["topic"] == f"{name}/2", "the open topic has the new partition")
            node.run("queue", "create", name, "--bind", name).ok()
            readers.append(node.spawn("queue", "watch", name, "--ack", "--format", "%t:%p\\n"))
            for key, _ in KEYS:
                node.run("pub", name, key, "-k", key).ok()
            readers.append(node.spawn("sub", name, "--durable", "away", "--format", "%t:%p\\n"))

            expected = sorted(f"{name}/{index}:{key}".replace("plain/0", "plain") for key, index in KEYS)
            for reader in readers:
                reader.need(lambda: sorted(line for line in reader.lines() if "before" not in line) == expected, name)
                reader.stop()
            self.assertEqual(node.info(name)["partitions"], 3)
        node.run("topic", "export", "plain", "first").ok()
        self.assertNotIn(KEYS[1][0].encode(), pathlib.Path(self.lab.path("first")).read_bytes())

    def test_a_subscriber_that_starts_before_its_peer_joins_finds_them(self) -> None:
        node = self.lab.node("a", disk=True)
        node.run("topic", "create", "t", "--durability", "disk", "--partitions", "3").ok()
        for key, _ in KEYS:
            node.run("pub", "t", key, "-k", key).ok()
        code = (f"import boato\npeer = boato.Peer({node.address!r}, wait=False, guest=True)\n"
                "events = peer.subscribe('t', start='beginning', timeout=60)\n"
                "print(*sorted(events.get(60).topic for _ in range(3)))")
        result = self.lab.run("-c", code, program="/usr/bin/python3", env=library_variables())
        self.assertEqual((result.ok().text, "t" in node.topics()), ("t/0 t/1 t/2\n", False))


if __name__ == "__main__":
    main()
