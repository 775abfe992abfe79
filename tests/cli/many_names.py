#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prefix topics and many implicit topics, on real processes."""
from harness import Control, LabTest, main, payloads


class ManyNames(LabTest):
    def test_names_are_stored_right_after_the_creation_and_survive_a_restart(self):
        a, b, c = self.lab.cluster()
        for prefix, order in (("log", "fifo"), ("ord", "total")):
            self.done(a.run("topic", "create", f"{prefix}/#", "--durability", "disk", "--order", order))
            receipt = self.done(b.run("pub", f"{prefix}/1/temp", "one", "--json")).objects()[0]
            self.assertEqual(receipt["level"], "stored" if order == "fifo" else "ordered")
            self.done(b.run("pub", f"{prefix}/2/fan", "two"))
            self.done(self.lab.run("pub", f"{prefix}/1/temp", "three", "--join", c.address))
            durable = ("sub", f"{prefix}/1/temp", "--durable", "d", "--from", "beginning", "-C", "1", "-W", "20s")
            self.assertIn(self.done(c.run(*durable)).text, ("one\n", "three\n"))
        for host in (a, b, c):
            host.stop()
        for host in (a, b, c):
            host.start()
        for prefix in ("log", "ord"):
            self.assertCountEqual(c.history(f"{prefix}/1/temp"), ["one", "three"])
            self.assertEqual(b.history(f"{prefix}/+/fan"), ["two"])
            once = ("--exit-at-end", "-W", "20s")
            self.assertEqual(a.run("sub", f"{prefix}/2/fan", "--from", "last", *once).text, "two\n")
            whole = self.lab.run("sub", f"{prefix}/#", "--from", "beginning", *once, "--join", a.address)
            self.assertCountEqual(self.done(whole).text.split(), ["one", "two", "three"])
            rest = self.done(c.run("sub", f"{prefix}/1/temp", "--durable", "d", *once))
            self.assertEqual(len(rest.text.split()), 1)
        self.assertEqual(c.topics(), ["log/#", "ord/#"])

    def test_early_subscribers_are_told_and_miss_nothing(self):
        a, b, c = self.lab.cluster(disk=False)
        for prefix, order in (("plain", "fifo"), ("ord", "total")):
            name = f"{prefix}/1"
            exact, pattern = c.sub(name), c.sub(f"{prefix}/+")
            self.done(b.run("pub", name, "before", "--wait-subs", "1"))
            self.done(a.run("topic", "create", f"{prefix}/#", "--order", order))
            self.done(b.run("pub", name, "after"))
            self.done(b.run("pub", f"{prefix}/2", "other"))
            exact.need(lambda s=exact: sorted(payloads(s)) == ["after", "before"], "both events")
            pattern.need(lambda s=pattern: sorted(payloads(s)) == ["after", "before", "other"], "all events")
            self.assertIn("topic_refused", [status["state"] for status in exact.objects("status")])

    def test_exceptions_are_declared_first_and_keep_their_contracts(self):
        with open(self.lab.path("a.toml"), "w", encoding="utf-8") as file:
            file.write('[topics."dev/#"]\norder = "none"\n[topics."dev/eu/#"]\norder = "causal"\n'
                       '[topics."dev/admin"]\norder = "total"\n')
        a = self.lab.node("a", "--config", "a.toml", disk=True)
        a.restart()
        contracts = {name: a.info(name)["contract"] for name in ("dev/1", "dev/eu/1", "dev/admin")}
        self.assertEqual([(c["order"], c["domain"]) for c in contracts.values()],
                         [("none", "dev/#"), ("causal", "dev/eu/#"), ("total", "")])
        self.need_exit(a.run("topic", "create", "dev/2", "--order", "total"), 4, "under the prefix topic dev/#")
        self.need_exit(a.run("topic", "create", "dev/us/#", "--order", "none"), 4, "under the prefix topic dev/#")
        self.done(a.run("topic", "create", "dev/2", "--order", "none"))
        self.need_exit(a.run("topic", "rm", "dev/2"), 4, "belongs to the prefix topic dev/#")
        self.assertEqual(a.topics(), ["dev/#", "dev/admin", "dev/eu/#"])
        self.done(a.run("topic", "rm", "dev/eu/#"))
        self.assertEqual(a.info("dev/eu/1")["contract"]["domain"], "dev/#")
        self.done(a.run("topic", "rm", "dev/#"))
        self.need_exit(a.run("topic", "info", "dev/1"), 5, "no topic")

    def test_bad_uses_name_their_cause(self):
        a = self.lab.node("a")
        self.done(a.run("topic", "create", "dev/#"))
        for args, words in ((("pub", "dev/#", "x"), "publish to a name under it"),
                            (("pub", "other/#", "x"), "not a valid topic name"),
                            (("pub", "boato/prefix/dev", "x"), "reserved"),
                            (("topic", "create", "#"), "not a valid topic name"),
                            (("topic", "create", "x/+/#"), "not a valid topic name"),
                            (("topic", "create", "x", "--domain", "dev/#"), "only the names under it"),
                            (("sub", "other/#", "--from", "beginning"), "within a prefix topic")):
            result = a.run(*args)
            self.assertNotEqual(result.code, 0, args)
            self.need_exit(result, result.code, words)

    def test_a_prefix_topic_is_exported_and_imported_whole(self):
        a, other = self.lab.node("a", disk=True), self.lab.node("other", disk=True)
        self.done(a.run("topic", "create", "dev/#", "--durability", "disk"))
        for name in "12":
            self.done(a.run("pub", f"dev/{name}", name))
        self.done(a.run("topic", "export", "dev/#", "dev.topic"))
        self.done(other.run("topic", "import", "dev.topic"))
        self.assertEqual((other.history("dev/2"), other.topics()), (["2"], ["dev/#"]))

    def test_more_names_than_the_limit_pass_through_a_node_to_a_pattern(self):
        a = self.lab.node("a", "--set", "limits.topics_max=100")
        subscriber = self.lab.node("b", join=a).sub("job/#")
        client, names = Control(self.lab, "a"), [f"job/{i}" for i in range(150)]
        for name in names:
            while True:  # an opening may time out while the oldest topics are still too young to be released
                client.request(do="pub", topic=name, payload=name)
                if (item := client.next_item(topic=name))["t"] == "accepted":
                    break
                self.assertIn("limits.topics_max", item["detail"])
        subscriber.need(lambda: sorted(payloads(subscriber)) == sorted(names), "every event")


if __name__ == "__main__":
    main()
