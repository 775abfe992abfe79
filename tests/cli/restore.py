#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The files of backups, and the checks, selection, resumption and cost of a restore."""
import os
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Sequence
from typing import Any

from backup import DISK, Backups, content, peek, stored, texts
from harness import Control, Node, as_lines, main, until


def send_all(node: Node, requests: Sequence[dict[str, Any]]) -> None:
    control = Control(node.lab, node.name)
    control.exchange(requests, lambda answer: answer.get("done"))
    control.close()


def problems(node: Node) -> set[str]:
    return {problem["kind"] for problem in node.run("health", "--json").objects()[0]["problems"]}


class Files(Backups):
    def test_every_transfer_works_through_a_pipe(self) -> None:
        a, x = self.overlay("a")[0], self.overlay("x")[0]
        a.run("topic", "create", "t", *DISK).ok()
        a.run("pub", "t", "event").ok()
        a.run("queue", "create", "q").ok()
        a.run("queue", "put", "q", "message").ok()
        saved = a.run("backup", "-", "--json").ok().out
        x.run("restore", "-", stdin=saved).ok()
        x.run("topic", "import", "-", "t2", stdin=a.run("topic", "export", "t", "-").ok().out).ok()
        x.run("queue", "import", "-", "q2", stdin=a.run("queue", "export", "q", "-").ok().out).ok()
        self.assertEqual(texts(stored(x, "t") + stored(x, "t2")), ["event"] * 2)
        self.assertEqual(texts(peek(x, "q") + peek(x, "q2")), ["message"] * 2)
        self.need_exit(self.lab.run_full("backup", "-", "--join", a.address), 2, "No space left")
        self.assertIn("descriptor", Control(self.lab, "a").ask(do="transfer", action="backup", passed="f")["detail"])

        a.stop()
        x.stop()
        *listed, totals = self.lab.run("backup", "--list", "-", "--json", stdin=saved).ok().objects()
        self.assertEqual([(item["kind"], item["name"], item["count"]) for item in listed],
                         [("topic", "t", 1), ("queue", "q", 1)])
        self.assertGreater(totals["began_us"], 0)
        self.need_exit(self.lab.run("backup", "--verify", "-", stdin=saved.replace(b"event", b"other")), 2, "digest")

    def test_an_incomplete_or_interrupted_backup_replaces_no_other(self) -> None:
        a = self.overlay("a")[0]
        a.run("topic", "create", "t", *DISK).ok()
        a.run("pub", "t", stdin=b"x" * 900_000).ok()
        a.run("backup", "saved").ok()
        file = pathlib.Path(self.lab.path("saved/overlay.backup"))
        complete = file.read_bytes()

        a.send(signal.SIGSTOP)
        waiting = a.spawn("backup", "saved")
        waiting.need(lambda: len(os.listdir(file.parent)) > 1, "its temporary file")
        self.assertEqual(waiting.stop(), 143)
        a.send(signal.SIGCONT)
        self.need_exit(self.lab.run("backup", "saved", enter=["prlimit", "--fsize=100000"]), 2, "File too large")
        self.assertEqual(os.listdir(file.parent), [file.name])

        limited = {"BOATO_LIMITS_PAYLOAD_MAX": "64KiB"}
        self.need_exit(self.lab.run("backup", "saved", "-q", "--join", a.address, env=limited), 8, ".incomplete")
        self.need_exit(self.lab.run("backup", "--verify", f"{file}.incomplete", "-q"), 8, "lacks 1 ")
        self.assertEqual(file.read_bytes(), complete)

        stalled = a.spawn("backup", "-", stdout=subprocess.PIPE)
        with stalled.process.stdout as pipe:
            pipe.read(1)
            self.assertEqual((a.stop(), stalled.stop()), (0, 143))

    def test_a_topic_that_is_removed_during_the_backup_is_left_out(self) -> None:
        a = self.overlay("a")[0]
        for topic in "st":
            a.run("topic", "create", topic, *DISK).ok()
        a.run("pub", "s", "--lines", stdin=as_lines(["x" * 600_000] * 2)).ok()
        stalled = a.spawn("backup", "-", stdout=subprocess.PIPE)
        with stalled.process.stdout as pipe:
            saved = pipe.read(1)
            a.run("topic", "rm", "t").ok()
            saved += pipe.read()
        listed = a.run("backup", "--list", "-", "--json", stdin=saved).ok().objects()[:-1]
        self.assertEqual((stalled.wait(), [item["name"] for item in listed], a.topics()), (0, ["s"], ["s"]))

    def test_a_guest_finds_every_topic_among_more_names_than_one_answer_holds(self) -> None:
        a = self.overlay("a")[0]
        names = [f"t/{number}" for number in range(1200)]
        send_all(a, [{"do": "topic", "topic": name, "create": True, "contract": {}} for name in names])
        guest = ("--json", "--join", a.address)
        self.assertEqual(self.lab.run("backup", "saved", *guest).ok().objects()[0]["topics"], len(names))
        self.assertCountEqual([item["topic"] for item in self.lab.run("topic", "ls", *guest).ok().objects()], names)


class Restores(Backups):
    def test_placements_and_sizes_are_checked_first_and_topics_can_be_selected(self) -> None:
        a = self.overlay("a", "--set", "node.site=east", "--set", "limits.payload_max=2MiB")[0]
        for topic, *args in (("early",), ("large",), ("placed", "--place", "site = 'east'")):
            a.run("topic", "create", topic, *DISK, *args).ok()
        a.run("pub", "placed", "event").ok()
        self.lab.run("pub", "large", stdin=b"x" * 1_500_000, env={"BOATO_LIMITS_PAYLOAD_MAX": "2MiB"}).ok()
        a.run("queue", "create", "bound", "--durable", "--bind", "placed", "--from", "beginning").ok()
        a.run("queue", "create", "jobs").ok()
        a.run("backup", "saved").ok()
        x = self.overlay("x")[0]
        selection = ("--topic", "early", "--topic", "placed", "--queue", "jobs")
        self.need_exit(x.run("restore", "saved"), 4, "limits.payload_max", "nothing was changed")
        self.need_exit(x.run("restore", "saved", *selection), 3, "--place", "nothing was changed")
        self.need_exit(x.run("restore", "saved", "--topic", "typo"), 5, "typo")
        self.assertEqual(x.topics(), [])
        x.run("restore", "saved", *selection, "--place", "TRUE").ok()
        self.assertCountEqual(x.topics(), ["early", "placed", "boato/queue/jobs"])
        self.assertEqual((x.history("placed"), x.info("placed")["cursors"]), (["event"], []))

    def test_the_free_disk_space_is_checked_first(self) -> None:
        os.mkdir(self.lab.path("small"))
        enter = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                 'mount -t tmpfs -o size=72m none small && exec "$@"', "sh"]
        if self.lab.run("version", enter=enter).code != 0:
            self.skipTest("no mount namespaces")
        a, x = self.overlay("a")[0], self.lab.node("x", "--data-dir", "small/x", enter=enter)
        pathlib.Path(f"/proc/{x.pid}/cwd/small/filler").write_bytes(
            bytes(max(0, shutil.disk_usage(f"/proc/{x.pid}/cwd/small").free - 500_000)))
        a.run("topic", "create", "t", *DISK).ok()
        a.run("pub", "t", stdin=b"x" * 900_000).ok()
        a.run("backup", "saved").ok()
        self.need_exit(self.lab.run("restore", "saved", "--join", x.address), 4, " free; nothing was changed")

    def test_an_interrupted_restore_is_reported_and_continues(self) -> None:
        a = self.overlay("a")[0]
        topics = [f"t{number:02}" for number in range(30)]
        for number, topic in enumerate(topics):
            a.run("topic", "create", topic, *DISK, "--order", ("fifo", "total")[number % 2]).ok()
            a.run("pub", topic, "--lines", stdin=as_lines(range(50))).ok()
        queues = [f"q{number:02}" for number in range(10)]
        for queue in queues:
            a.run("queue", "create", queue, "--durable", "--bind", "t00", "--from", "beginning").ok()
        a.run("backup", "saved").ok()
        x = self.overlay("x")[0]

        def crash_at(topic: str) -> None:
            control, restore = Control(self.lab, "x"), x.spawn("restore", "saved")
            while control.ask(do="topic", topic=topic)["t"] == "error":
                self.assertTrue(restore.running(), restore.err())
            x.kill()
            self.assertEqual(restore.wait(), 3)
            x.start()
            self.assertIn("restore_unfinished", problems(x))

        crash_at("t03")
        first = [event["id"] for event in stored(x, "t00")]
        self.need_exit(x.run("backup", "saved"), 4, "unfinished")
        self.need_exit(x.run("restore", "saved", "--topic", "t29"), 4, "another backup or selection")
        x.run("topic", "create", "t28", *DISK).ok()
        x.run("pub", "t28", "new").ok()
        self.need_exit(x.run("restore", "saved"), 4, "t28 has new events")
        x.run("topic", "rm", "t28").ok()
        crash_at("boato/queue/q01")
        x.run("restore", "saved").ok()

        until(lambda: "restore_unfinished" not in problems(x), "the restore is finished")
        self.assertEqual([event["id"] for event in stored(x, "t00")], first)
        for topic in topics:
            self.assertEqual(content(stored(x, topic)), content(stored(a, topic)))
        x.run("pub", "t00", "50").ok()
        for queue in queues:
            until(lambda: texts(peek(x, queue)) == [str(number) for number in range(51)], f"{queue} is whole")

    def test_deleted_numbers_cost_nothing(self) -> None:
        old = self.overlay("a")
        a = old[0]
        kinds = {"keys": ("--compact",), "short": (*DISK, "--order", "total", "--retain", "1"),
                 "log": (*DISK, "--order", "total", "--hold", "checkpoint"),
                 "volatile": ("--order", "total", "--retain", "1")}
        for topic, args in kinds.items():
            a.run("topic", "create", topic, *args).ok()
            a.run("pub", topic, "first", "-k", "cold").ok()
            a.run("pub", topic, "--lines", "-k", "hot", "-W", "60s", stdin=as_lines(range(5000))).ok()
            a.run("pub", topic, "last", "-k", "hot", *(("--keep-from", "5002") if topic == "log" else ())).ok()

        def try_to_shrink(topic):
            count = len(stored(a, topic, "--from", "1"))
            # The restored topic deletes outdated events at once. Here, a compaction needs 16 new events to start.
            if topic == "keys" and 2 < count < 20:
                a.run("pub", topic, "--lines", "-k", "hot", stdin=as_lines(["last"] * 20)).ok()
            return count <= (2 if topic == "keys" else 1)

        for topic in kinds:
            until(lambda: try_to_shrink(topic), f"{topic} has shrunk")
        a.run("sub", "keys", "--durable", "d", "--from", "beginning", "-C", "1").ok()
        before = {topic: content(stored(a, topic, "--from", "1")) for topic in kinds}

        x = self.move(old)

        for topic in kinds:
            self.assertEqual(content(stored(x, topic)), before[topic], topic)
            receipt = x.run("pub", topic, "next", "-k", "new", "--json").ok().objects()[-1]
            self.assertGreater(receipt["number"], before[topic][-1]["number"])
            self.assertLess(int(receipt["id"].split(":")[2]), 30, "the events that the restore has published")
        x.restart()
        x.run("pub", "log", "later", "--expect", "5003").ok()
        # All of these have one key, so a compaction may have deleted the earlier ones.
        resumed = content(stored(x, "keys", "--durable", "d"))[:-1]
        self.assertEqual(resumed, before["keys"][1:][-len(resumed):])
        x.run("pub", "keys", "--lines", "-k", "hot", stdin=as_lines(range(100))).ok()
        until(lambda: len(stored(x, "keys")) < 20, "the next compaction")
        self.assertEqual(x.run("kv", "get", "keys", "cold").ok().text.strip(), "first")

    def test_last_values_and_ids_survive_two_restores(self) -> None:
        a = self.overlay("a")[0]
        a.run("topic", "create", "rooms", *DISK, "--retain", "1s").ok()
        for key in "pq":
            a.run("pub", "rooms", key, "-k", key).ok()
        until(lambda: a.history("rooms") == [], "the events have expired")
        before = content(stored(a, "rooms", "--from", "last"))
        y = self.move([self.move([a], names="x")], names="y")
        self.assertEqual((len(before), content(stored(y, "rooms", "--from", "last"))), (2, before))

    def test_events_at_the_limits_come_back_with_a_warning(self) -> None:
        a, x = self.overlay("a")[0], self.overlay("x")[0]
        a.run("topic", "create", "full", *DISK, "--retain", "32KiB").ok()
        a.run("pub", "full", "--lines", stdin=as_lines(range(2000))).ok()
        a.run("pub", "full", "wide", *(f"--attr=a{number}=1" for number in range(32))).ok()
        a.run("backup", "saved").ok()
        totals = x.run("restore", "saved", "--json").ok().objects()[0]
        self.assertRegex(" ".join(totals["warnings"]), r"instead of 32768.* 1 events of full have no \$origin")
        self.assertEqual(len(x.history("full")), totals["events"])


if __name__ == "__main__":
    main()
