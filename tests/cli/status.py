#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`boato status` prints a summary on a terminal, and every counter with -v or into a pipe."""
import errno
import json
import os
import pty
import select
import socket
import threading

from harness import PATIENCE, LabTest, main


def first_words(text):
    return [line.split()[0] for line in text.splitlines() if line]


class Status(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a")

    def on_terminal(self, *args, env=None):
        """Runs `boato status` with a pseudo-terminal as stdout, and returns its output."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        process = self.lab.start("status", "status", *args, stdout=slave, env=env)
        os.close(slave)
        output = b""
        try:
            while select.select([master], [], [], PATIENCE)[0] and (chunk := os.read(master, 65536)):
                output += chunk
        except OSError as error:
            if error.errno != errno.EIO:  # Linux reports the end of a pty's output as EIO.
                raise
        self.assertEqual(process.wait(), 0)
        return output.decode().replace("\r\n", "\n")

    def summary_of(self, status):
        """Returns the summary of `status`, served by a mock control socket."""
        path = self.lab.path("mock.sock")

        def serve(listener):
            with listener.accept()[0] as connection, connection.makefile() as requests:
                for request in requests:
                    reply = {"id": json.loads(request)["id"], "done": True, "item": status}
                    listener.close()  # the mock has no answer to the second connection, which asks for the health
                    connection.sendall(json.dumps(reply).encode() + b"\n")

        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(path)
            listener.listen()
            threading.Thread(target=serve, args=(listener,), daemon=True).start()
            return self.on_terminal(env={"BOATO_SOCKET": path})

    def test_a_terminal_shows_a_summary(self):
        sub = self.lab.sub("s", "news", "-C", "2")
        self.assertEqual(self.lab.run("pub", "news", "--lines", stdin=b"one\ntwo\n").code, 0)
        self.assertEqual(sub.wait(), 0)
        text = self.on_terminal()
        self.assertLessEqual(len(text.splitlines()), 22, text)
        self.assertRegex(text, rf"(?m)^id +{self.node.id}$")
        self.assertRegex(text, rf"(?m)^listen +{self.node.address}$")
        self.assertRegex(text, r"(?m)^events +2 published, \d+ received, 2 delivered")
        self.assertIn("\nno warnings\n\nno drops\n", text)
        self.assertIn("boato status -v", text)
        self.assertNotIn("boato_", text)

    def test_a_pipe_and_verbose_show_every_counter(self):
        (status,) = self.lab.run("status", "--json").objects()
        piped = first_words(self.lab.run("status").text)
        fields = [key for key in status if key not in ("t", "drops", "queues", "gateways", "counters")]
        self.assertEqual(piped, [*fields, *status["counters"], "no"])
        self.assertEqual(first_words(self.on_terminal("-v")), piped)

    def test_json_is_the_same_on_a_terminal(self):
        (status,) = self.lab.run("status", "--json").objects()
        self.assertEqual(list(json.loads(self.on_terminal("--json"))), list(status))

    def test_the_summary_shows_problems_and_drops(self):
        (status,) = self.lab.run("status", "--json").objects()
        status["joined"] = False
        status["counters"]["boato_gaps_total{reason=lost}"] = 7
        status["drops"] = [{"reason": "bad_event", "count": 3, "topic": "news"}]
        text = self.summary_of(status)
        self.assertRegex(text, r"(?m)^warning +this node has not joined an overlay$")
        self.assertRegex(text, r"(?m)^warning +events lost: 7$")
        self.assertEqual(first_words(text).count("warning"), 2)
        self.assertRegex(text, r"(?m)^3 +bad_event +news +-$")

    def test_every_warning_reads_a_counter_that_the_node_reports(self):
        (status,) = self.lab.run("status", "--json").objects()
        status["counters"] = dict.fromkeys(status["counters"], 1)
        # The number of entries in `symptoms` in node/cli/status_summary.cpp.
        self.assertEqual(first_words(self.summary_of(status)).count("warning"), 23)


if __name__ == "__main__":
    main()
