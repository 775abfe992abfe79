#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Request/reply on real processes. BOATO_FULL=1 runs 1,000 concurrent requests."""
import collections
import os
import pathlib
import signal
import time
import unittest

from harness import FULL, PATIENCE, SANITIZED, Control, LabTest, main, until

PATIENT = "-W", f"{PATIENCE}s"
A, B, C = (("--set", f"node.name={name}") for name in "abc")


class RequestReply(LabTest):
    def setUp(self):
        super().setUp()
        self.a = self.lab.node("a")
        self.b = self.lab.node("b", join=self.a)
        self.guest = "--join", self.a.address

    def reply(self, where, pattern, *command, options=()):
        return self.lab.ready("reply", "reply", pattern, *options, *where, command=command)

    def req(self, where, *args, **more):
        return self.lab.run("req", *args, *PATIENT, *where, **more)

    def answers(self, where, *args, **more):
        return sorted(self.req(where, *args, **more).ok().text.splitlines())

    def start_req(self, where, *args):
        return self.lab.start("req", "req", *args, *PATIENT, *where)

    def test_rr1_concurrent_requests_get_their_own_replies(self):
        """No reply comes before all requests have started."""
        gate = pathlib.Path(self.lab.path("gate"))
        self.reply(B, "calc/square", "sh", "-c", f"until [ -e {gate} ]; do sleep 0.1; done; awk '{{print $1*$1}}'",
                   options=("--jobs", "4"))
        requests = [self.start_req(A, "calc/square", str(n)) for n in range(1000 if FULL else 80)]
        until(lambda: len(os.listdir(f"/proc/{self.a.pid}/fd")) > 4 * len(requests), "four descriptors per client")
        gate.touch()
        for n, request in enumerate(requests):
            self.assertEqual((request.wait(), request.out()), (0, f"{n * n}\n"), request.err())

    def test_rr2_a_group_shares_the_work_and_survives_a_death(self):
        c = self.lab.node("c", join=self.a)
        script = 'read n; echo $n >> "$0.log"; if [ $n = stuck ] && [ $0 = c ]; then exec cat gate; fi; echo $0 $n'
        os.mkfifo(self.lab.path("gate"))
        for name, where in (("b", B), ("c", C), ("guest", self.guest)):
            self.reply(where, "work", "sh", "-c", script, name, options=("--group", "w"))
        served = collections.Counter(self.answers(A, "work", f"{n}\n")[0].split()[0] for n in range(12))
        self.assertEqual(set(served), {"b", "c", "guest"})
        logs = [pathlib.Path(self.lab.path(f"{name}.log")) for name in served]
        self.assertEqual(sorted(int(n) for log in logs for n in log.read_text().split()), list(range(12)))
        self.assertEqual(len(self.answers(A, "work", "0\n", "--replies", "all")), 1)

        stuck = []
        while "stuck" not in pathlib.Path(self.lab.path("c.log")).read_text():
            stuck.append(self.start_req(A, "work", "stuck\n"))
            until(lambda: sum(log.read_text().count("stuck") for log in logs) == len(stuck), "it has arrived")
        c.kill()
        for request in stuck:
            self.assertEqual(request.wait(), 0, request.err())
            self.assertIn(request.out(), ("b stuck\n", "guest stuck\n"))

    def test_rr3_nobody_there(self):
        """Exit code 5 comes before the timeout, which would give 6."""
        for where in (A, self.guest):
            self.need_exit(self.req(where, "nobody", "x"), 5, "no responders for nobody")
        self.assertEqual(self.lab.run("topic", "ls", "--json", *A).objects(), [])
        for end in ("stop", "kill"):
            for place in (B, self.guest):
                responder = self.reply(place, f"{end}/one", "cat")
                for where in (A, self.guest):
                    self.assertEqual(self.answers(where, f"{end}/one", "x"), ["x"])
                    self.need_exit(self.req(where, f"{end}/other", "x"), 5, "no responders")
                getattr(responder, end)()
                for where in (A, self.guest):
                    self.need_exit(self.req(where, f"{end}/one", "x"), 5, "no responders")
        self.reply(B, "last", "cat")
        self.b.kill()
        self.need_exit(self.req(A, "last", "x"), 5, "no responders")

    def test_rr4_replies_from_many(self):
        for n, where in enumerate((A, B, B, self.guest, self.guest)):
            self.reply(where, "who/+" if n % 2 else "who/#", "echo", str(n))
            self.assertEqual(len(self.answers(A, "who/is", "", "--replies", "all")), n + 1)
        self.assertEqual(self.answers(self.guest, "who/is", "", "--replies", "all"), list("01234"))
        self.assertEqual(len(self.answers(B, "who/is", "", "--replies", "2")), 2)
        self.assertEqual(len(self.answers(B, "who/is", "")), 1)
        short = self.req(B, "who/is", "", "--replies", "6")
        self.need_exit(short, 6, "5 of 6")
        self.assertEqual(len(short.text.splitlines()), 5)

    def test_failures_and_limits(self):
        self.reply(B, "fails", "sh", "-c", "exit 3")
        self.need_exit(self.req(A, "fails", "x"), 4, "sh exited with code 3")
        self.reply(B, "large", "head", "-c", "2000000", "/dev/zero")
        self.need_exit(self.req(A, "large", "x"), 4, "limits.payload_max")
        self.need_exit(self.req(A, "large", stdin=b"x" * 2_000_000), 4, "limits.payload_max")
        slow = self.reply(B, "slow", "sleep", "20")
        self.need_exit(self.lab.run("req", "slow", "x", "-W", "100ms", *A), 6, "timed out")
        self.assertEqual(slow.stop(), 143)
        once = self.reply(self.guest, "echo", "cat", options=("-C", "1", "--json"))
        payload = os.urandom((1 << 20) - 1) + b"\n"
        self.assertEqual(self.req(A, "echo", "-k", "k", stdin=payload).out, payload)
        self.assertEqual((once.wait(), once.objects("request")[0]["key"]), (0, "k"))

    @unittest.skipIf(SANITIZED, "making the replies takes so long that the stopped node counts as failed")
    def test_a_responder_that_exits_sends_all_its_replies_first(self):
        """The requesting node is stopped while the replies are made, so they exceed what the link takes."""
        gate, made = pathlib.Path(self.lab.path("gate")), pathlib.Path(self.lab.path("made"))
        script = f"head -c 900000 /dev/zero; echo >>{made}; until [ -e {gate} ]; do sleep 0.1; done; echo >>{made}"
        responder = self.reply(self.guest, "large", "sh", "-c", script, options=("-C", "12", "--jobs", "12"))
        requests = [self.start_req(A, "large", "x") for _ in range(12)]
        until(lambda: made.exists() and len(made.read_text()) == 12, "all jobs run")
        self.a.send(signal.SIGSTOP)
        gate.touch()
        until(lambda: len(made.read_text()) == 24, "all replies are made")
        time.sleep(0.5)  # a responder that does not wait for its replies would exit in this time
        self.a.send(signal.SIGCONT)
        self.assertEqual([request.wait() for request in requests], [0] * 12)
        self.assertEqual(responder.wait(), 0)

    def test_words_stay_words(self):
        script = 'printf "%s|" "$REQUEST_TOPIC" "$(cat)" "$@"'
        self.reply(B, "say/+", "sh", "-c", script, "sh", "--json", "", "[a,b]", "--", "++")
        reply, = self.req(A, "say/it", "[1,2]", "--json").objects()
        self.assertEqual((reply["payload"], reply["publisher"]), ("say/it|[1,2]|--json||[a,b]|--|++|", self.b.id))
        for args, word in ((("reply", "+/x", "cat"), "first level"), (("reply", "x", "no-such-program"), "PATH"),
                           (("reply", "x"), "CMD"), (("req", "a/#", "x"), "request name"),
                           (("req", "x", "x", "--replies", "0"), "--replies"), (("req", "x", "x", "-W", "2"), "unit")):
            self.need_exit(self.lab.run(*args, *A), 2, word)

    def test_a_client_that_declines_or_goes_leaves_the_request_to_another(self):
        for decline in (True, False):
            client = Control(self.lab, "b")
            client.send(do="respond", pattern=f"job{decline}")
            self.assertEqual(client.read()["item"]["state"], "ready")
            request = self.start_req(A, f"job{decline}", "x")
            number = client.read()["item"]["request"]
            self.reply(A, f"job{decline}", "cat")
            if decline:
                client.send(id=2, do="reply", request=number, decline=True)
                self.assertIsNone(client.outcome())
                client.send(id=3, do="reply", request=number, payload="late")
                self.assertEqual(client.outcome()["code"], "no_such")
            client.close()
            self.assertEqual((request.wait(), request.out()), (0, "x\n"))


if __name__ == "__main__":
    main()
