#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Programs on boato.connect(), and commands with --reconnect, outlive their node."""
import signal
import subprocess

from harness import SOURCE, LabTest, Node, Process, library_variables, main, until

RESTARTS = 20
WRITER = """
target = {}
for number in itertools.count():
    try:
        {}
        print(number)
    except boato.Error as error:
        assert error.code in ("unknown", "no_quorum"), error.code
    time.sleep(0.1)
"""
WRITERS = {
    "orders": WRITER.format("peer.topic('orders')", "target.publish(str(number), timeout=90)"),
    "bursts": WRITER.format("peer.topic('bursts')", "[target.send(str(number)) for _ in range(4)][-1].wait(90)"),
    **{name: WRITER.format(f"peer.queue('{name}')", "target.put(str(number), timeout=90)")
       for name in ("jobs", "tasks")}}
READERS = [
    ("orders", "for event in peer.subscribe('orders', durable='loop', start='beginning'): print(event.text)"),
    ("orders", "for event in peer.subscribe('orders', group='g', start='beginning'): print(event.text)"),
    ("bursts", "peer.subscribe('bursts', durable='each', start='beginning').each(lambda e: print(e.text), retry=True)\n"
               "time.sleep(3600)"),
    ("jobs", "for lease in peer.queue('jobs'):\n with lease: print(lease.event.text); time.sleep(0.02)"),
    ("tasks", "async def work():\n async for lease in await boato.aio.Peer(peer).queue('tasks', prefetch=4):\n"
              "  async with lease: print(lease.event.text)\nasyncio.run(work())"),
    ("orders", "for event in peer.subscribe('orders', start='beginning'): print(event.text)")]


class Restarts(LabTest):
    def python(self, node: Node | None, code: str, peer: str = "connect()") -> Process:
        variables = library_variables() if "Peer" in peer else {"PYTHONPATH": f"{SOURCE}/tools/python"}
        script = f"import asyncio, itertools, time, boato.aio\npeer = boato.{peer}\n{code}"
        return self.lab.start("python", "-uc", script, program="/usr/bin/python3", stdin=subprocess.PIPE,
                              env={**(node.env if node else {}), **variables})

    def test_no_service_stops_and_nothing_acknowledged_is_lost(self) -> None:
        other, _, node = self.lab.cluster()
        node.run("topic", "create", "orders", "--durability", "disk", "--order", "total").ok()
        node.run("topic", "create", "bursts", "--durability", "disk", "--partitions", "2").ok()
        for name in ("jobs", "tasks"):
            node.run("queue", "create", name, "--durable", "--tries", "0").ok()
        writers = {name: self.python(node, code) for name, code in WRITERS.items()}
        readers = [(name, self.python(node, code)) for name, code in READERS]
        readers += [("orders", node.spawn_ready("sub", "orders", "--from", "beginning", "--reconnect", *more))
                    for more in ([], ["--durable", "command"])]
        responder = self.python(node, "for request in peer.respond('echo'): request.reply('back')")
        for _, reader in readers:
            reader.need(reader.lines, "its first message")
        responder.need(lambda: other.run("req", "echo", "x").text.strip() == "back", "its first reply")

        for turn in range(RESTARTS):
            node.stop(signal.SIGKILL if turn % 2 else signal.SIGTERM)
            counts = {writer: len(writer.lines()) for writer in writers.values()}
            node.start()
            for writer, count in counts.items():
                writer.need(lambda: len(writer.lines()) > count + 1, "further receipts")

        for writer in writers.values():
            writer.kill()
        for name, reader in readers:
            reader.need(lambda: set(writers[name].lines()) <= set(reader.lines()), f"all of {name}")
            self.assertTrue(reader.running(), reader.err())
        for _, by_number in readers[-3:-1]:
            self.assertEqual(len(lines := by_number.lines()), len(set(lines)))
        responder.need(lambda: other.run("req", "echo", "x").text.strip() == "back", "its reply")

    def test_a_node_without_a_name_or_a_folder_is_found_again_and_the_gap_is_reported(self) -> None:
        def start() -> Process:
            started = self.lab.start("node", "node", "--listen", "127.0.0.1:0")
            started.need(started.lines, "its ready line")
            return started
        node, stranger = start(), self.lab.node("zzzzzzzzz")
        program = self.python(None, "peer.topic('log', order='total')\nevents = peer.subscribe('t')\n"
                                    "while True: print(events.item())")
        single = self.python(None, "events = peer.subscribe('t')\nprint()\nlist(events)", "connect(reconnect=False)")
        command = self.lab.sub("t", "t", "--reconnect", "-C", "1")
        until(lambda: program.lines() and single.lines(), "the subscriptions")
        node.stop()
        self.assertEqual(single.wait(), 1)
        start()
        self.lab.run("pub", "t", "after", "--wait-subs", "2", "-W", "60s").ok()
        program.need(lambda: "after" in program.out(), "the event")
        self.assertRegex(program.out(), r"(?s)Gap\(topic='t', reason='lost', missing=0\).*after")
        self.assertEqual((command.wait(), command.out()), (8, "after\n"))
        self.assertIn("total", self.lab.run("topic", "info", "log").text)
        self.assertNotIn("t", stranger.topics())

    def test_a_starting_program_gets_no_old_event_of_partitions_from_a_clock_that_is_ahead(self) -> None:
        node = self.lab.node("a", disk=True, clock=24 * 3600)
        node.run("topic", "create", "orders", "--durability", "disk", "--partitions", "2").ok()
        node.run("pub", "orders", "old", "-k", "key").ok()
        program = self.python(None, "for event in peer.subscribe('orders'): print(event.text)",
                              f"Peer({node.address!r}, guest=True, wait=False)")
        until(lambda: node.run("pub", "orders", "new", "-k", "key").ok() and program.lines(), "an event")
        self.assertNotIn("old", program.lines())
        node.stop()

    def test_the_other_long_running_commands_go_on(self) -> None:
        node = self.lab.node("a", disk=True)
        node.run("queue", "create", "q", "--durable").ok()
        node.run("group", "create", "g").ok()
        node.run("kv", "put", "map", "k", "before").ok()
        put = node.spawn("queue", "put", "q", "--lines", "--reconnect", "--json", stdin=subprocess.PIPE)
        pub = node.spawn("pub", "map", "-k", "k", "--lines", "--reconnect", stdin=subprocess.PIPE)
        watchers = [node.spawn("queue", "watch", "q", "--ack", "--reconnect"),
                    node.spawn("kv", "watch", "map", "--reconnect")]
        member = node.spawn_ready("group", "join", "g", "--reconnect")
        replier = node.spawn_ready("reply", "echo", "--reconnect", command=["cat"])
        for word, number in ("first", 0), ("second", signal.SIGTERM), ("third", signal.SIGKILL):
            if number:
                node.stop(number)
                node.start()
            for writer, watcher in zip((put, pub), watchers):
                watcher.need(lambda: word in watcher.out() or writer.write(f"{word}\n".encode()), word)
            member.need(lambda: node.run("group", "send", "g", word) and word in member.lines(), word)
            replier.need(lambda: word in node.run("req", "echo", word).text, word)

    def test_an_exit_flushes_or_fails(self) -> None:
        node = self.lab.node("a", disk=True)
        for name, peer in ("client", "connect()"), ("peer", f"Peer({node.address!r}, guest=True)"):
            sender = self.python(node, f"topic = peer.topic('{name}', durability='disk')\n"
                                       "for number in range(2000): topic.send(str(number))", peer)
            self.assertEqual(sender.wait(), 0, sender.err())
            self.assertEqual(node.history(name), [str(number) for number in range(2000)])

        sender = self.python(node, "topic = peer.topic('client')\nprint(topic.publish('x'))\ninput()\n"
                                   "topic.send('y')\nprint('sent')")
        sender.need(sender.lines, "its receipt")
        node.send(signal.SIGSTOP)
        sender.write(b"\n")
        sender.need(lambda: "sent" in sender.lines(), "its send")
        node.kill()
        self.assertEqual(sender.wait(), 8)
        self.assertIn("may be lost", sender.err())


if __name__ == "__main__":
    main()
