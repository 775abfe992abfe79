#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node reports network problems in its log, in `status` and in /readyz, and a restarted seed rejoins."""
import os
import shutil
import signal

from harness import LabTest, main, payloads, until

HTTP = ("--http", "127.0.0.1:0")


def problems(host):
    return {problem["kind"]: problem for problem in host.status()["problems"]}


class Problems(LabTest):
    def copy_identity(self, source, target):
        """The other files of a running node change during a copy."""
        os.mkdir(self.lab.path(target), 0o700)
        shutil.copy(self.lab.path(f"{source}/identity"), self.lab.path(target))

    def need_problem(self, host, kind, code):
        problem = until(lambda: problems(host).get(kind), f"{host.name} reports {kind}")
        status, body = host.http("/readyz")
        self.assertEqual(status, code, body)
        self.assertIn(f"{kind}: ", body)
        host.need(lambda: f"network.{kind}" in host.err(), "the log line")
        return problem

    def test_a_node_is_alone_until_its_seed_returns_without_a_data_folder(self):
        a, b = self.lab.cluster(*HTTP, names="ab", disk=False)
        self.assertEqual(b.http("/readyz"), (200, "ready\n"))
        a.stop()
        self.assertIn(a.address, self.need_problem(b, "alone", 503)["detail"])
        self.assertEqual(b.run("doctor", "net").code, 7)
        a.start()
        b.need(lambda: "network.resolved" in b.err(), "the end of the problem")
        self.assertEqual(b.http("/readyz"), (200, "ready\n"))
        b.stop()
        self.need_problem(a, "alone", 200)  # the first node stays ready when the others have left

    def test_a_first_node_is_dialled_by_a_neighbour_that_has_another_seed(self):
        a = self.lab.node("a")
        b = self.lab.node("b", join=a)
        c = self.lab.node("c", join=b)
        until(lambda: sum(peer["active"] for peer in c.run("peers", "--json").objects()) == 2, "a full mesh")
        b.stop()
        a.stop(signal.SIGKILL)
        a.start()
        until(lambda: c.id in a.run("peers").text, "c has found the new a")

    def test_a_cloned_identity_is_reported_by_both_and_by_the_witness(self):
        a, original = self.lab.cluster(*HTTP, names="ab")
        self.copy_identity("b", "clone")
        clone = self.lab.node("clone", *HTTP, join=a, disk=True)
        self.assertIn(clone.address, self.need_problem(original, "shared_identity", 503)["detail"])
        self.assertIn(original.address, self.need_problem(clone, "shared_identity", 503)["detail"])
        self.assertEqual(self.need_problem(a, "shared_identity", 200)["peer"], original.id)

    def test_a_clone_that_dials_its_original_says_so(self):
        original = self.lab.node("a", disk=True)
        self.copy_identity("a", "clone")
        clone = self.lab.node("clone", "--data-dir", "clone", join=original.address, wait=False)
        clone.need(lambda: "network.shared_identity" in clone.err(), "the log line")

    def test_another_network_name_is_reported(self):
        seed = self.lab.node("a", "--set", "network.name=other")
        node = self.lab.node("b", join=seed, wait=False)
        node.need(lambda: "network.settings" in node.err(), "the log line")

    def test_an_oversized_event_becomes_a_gap(self):
        a = self.lab.node("a", *HTTP, "--set", "limits.payload_max=16MiB")
        b = self.lab.node("b", *HTTP, "--set", "node.memory_max=16MiB", join=a)
        self.assertEqual(self.need_problem(b, "settings", 200)["peer"], a.id)
        self.assertIn("limits.payload_max", self.need_problem(a, "settings", 200)["detail"])
        sub = b.sub("news")
        lines = b"one\n" + b"x" * (15 << 20) + b"\nthree\n"
        self.done(self.lab.run("pub", "news", "--lines", "--wait-subs", "1", "-W", "50s", stdin=lines, env=a.env))
        sub.need(lambda: len(payloads(sub)) == 2, "the two small events")
        self.assertEqual([item.get("payload", item.get("reason")) for item in sub.objects() if item["t"] != "status"],
                         ["one", "refused", "three"])
        self.assertIn({"reason": "too_large", "count": 1}, b.status()["drops"])

    def test_an_event_above_the_cache_of_its_publisher_is_refused(self):
        a = self.lab.node("a", "--set", "limits.payload_max=16MiB", "--set", "node.memory_max=16MiB")
        sub = self.lab.node("b", join=a).sub("news")
        lines = b"one\n" + b"x" * (5 << 20) + b"\nthree\n"
        result = self.lab.run("pub", "news", "--lines", "--wait-subs", "1", "-W", "50s", "-q", stdin=lines, env=a.env)
        self.need_exit(result, 4, "limits.cache_bytes_max")
        sub.need(lambda: payloads(sub) == ["one", "three"], "the two small events")


if __name__ == "__main__":
    main()
