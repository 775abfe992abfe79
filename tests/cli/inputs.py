#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Input is taken with its exact meaning, or refused with its cause: arguments, stdin, requests, configuration."""
import base64
import datetime
import json
import os
import pathlib
import random
import shutil
import socket
import unicodedata

from harness import Control, LabTest, main, payloads

DEEP = "[" * 100_000 + "]" * 100_000


class AtNode(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a", "--data-dir", "a", "--set", "limits.subscriptions_max=400")

    def done(self, *args, **how):
        return self.lab.run(*args, **how).ok()

    def received(self, sub, topic="t"):
        """The events that the subscriber gets before a last one that this function publishes."""
        self.done("pub", topic, "the end")
        sub.need(lambda: any(event.get("payload") == "the end" for event in sub.objects("event")), "the last event")
        return sub.objects("event")[:-1]


class Arguments(AtNode):
    def test_a_payload_or_key_is_never_a_command_or_a_list(self):
        sub = self.lab.sub("s", "t", "--json")
        words = ["status", "node", "pub", "++", "[a,b]", "{}", "", "-5"]
        for word in words:
            self.done("pub", "t", word, "-k", word, stdin=b"stdin")
        self.done("pub", "t", "--key=", "data", stdin=b"stdin")
        self.done("pub", "-k", "--", "t", "--", "--json")
        got = [(event["key"], event["payload"]) for event in self.received(sub)]
        self.assertEqual(got, [(word, word) for word in words] + [("", "data"), ("--", "--json")])

    def test_a_pattern_is_never_a_command_or_a_list(self):
        sub = self.lab.sub("s", "t", "status", "[a,b]", "--json")
        for topic in ("a", "status", "[a,b]"):
            self.done("pub", topic, topic)
        sub.need(lambda: len(payloads(sub)) == 2, "two events")
        self.assertEqual(sorted(payloads(sub)), ["[a,b]", "status"])

    def test_names_must_be_utf8_and_composed(self):
        for args in (["pub", b"caf\xe9", "x"], ["pub", "t", "x", "-k", b"Jos\xe9"], ["sub", b"caf\xe9"],
                     ["pub", "t", "x", "--type", b"\xff"], ["topic", "create", b"caf\xe9"]):
            self.need_exit(self.lab.run(*args), 2, "not UTF-8")
        decomposed = unicodedata.normalize("NFD", "café")
        for args in (["pub", decomposed, "x"], ["sub", decomposed + "/#"], ["topic", "create", decomposed]):
            self.need_exit(self.lab.run(*args), 2, "NFC")

    def test_columns_line_up_in_other_scripts(self):
        for topic in ("café/温度", "plainname"):
            self.done("topic", "create", topic)
        rows = self.done("topic", "ls").text.splitlines()[1:]
        widths = {sum(1 + (unicodedata.east_asian_width(c) == "W") for c in row.partition("reliable")[0])
                  for row in rows}
        self.assertEqual((len(rows), len(widths)), (2, 1), rows)

    def test_numbers_are_decimal_and_within_their_range(self):
        sub = self.lab.sub("s", "t", "-C", "010")
        self.done("pub", "t", "--lines", stdin=b"x\n" * 12)
        self.assertEqual((sub.wait(), len(sub.lines())), (0, 10))
        for option, value in (("--copies", "4294967297"), ("--wait-subs", "-1"), ("--rate", "nan"),
                              ("--rate", "1e-300"), ("-a", "x:f64=inf")):
            self.need_exit(self.lab.run("pub", "t", "x", option, value), 2)

    def test_the_longest_duration_does_not_overflow(self):
        self.done("topic", "create", "t", "--durability", "disk", "--retain", "106751991d")
        self.done("pub", "t", "kept", "-W", "106751991d", "--ttl", "106751991d")
        read = self.done("sub", "t", "--from", "106751991d-ago", "--exit-at-end", "-W", "106751991d")
        self.assertEqual(read.text, "kept\n")

    def test_printed_times_and_addresses_are_read_back(self):
        self.done("topic", "create", "t", "--durability", "disk", "--retain", "1h30m", "--retain", "1.5 GB")
        for payload in "ab":
            self.done("pub", "t", payload)
        times = self.done("sub", "t", "--from", "beginning", "--exit-at-end", "--format", "%T\\n").text.split()
        self.assertEqual(self.done("sub", "t", "--from", times[1], "--exit-at-end").text, "b\n")
        second = datetime.datetime.fromisoformat(times[1].replace("Z", "+00:00"))
        east = second.astimezone(datetime.timezone(datetime.timedelta(hours=1)))
        for form in (east.isoformat(), second.strftime("%Y-%m-%d %H:%M:%S.%f")):
            self.assertEqual(self.done("sub", "t", "--from", form, "--exit-at-end").text, "b\n")
        self.done("status", "--join", f"tcp://{self.node.address}, {self.node.address}")

    def test_a_retention_limit_has_the_usual_spellings_and_stands_alone(self):
        forms = {"1h30m": (5400e6, 0, 0), "1.5h": (5400e6, 0, 0), "20min": (1200e6, 0, 0), "1TiB": (0, 1 << 40, 0),
                 "1.5GB": (0, 1.5e9, 0), "64 MiB": (0, 64 << 20, 0), "1000": (0, 0, 1000)}
        for n, (form, limits) in enumerate(forms.items()):
            created = self.done("topic", "create", f"t{n}", "--durability", "disk", "--retain", form, "--json")
            contract = created.objects()[0]["contract"]
            self.assertEqual((contract["retain_us"], contract["retain_bytes"], contract["retain_count"]), limits)
        self.done("pub", "t0", "x", "--ttl", "1.5h", "-W", "1h30m", "--set", "node.drain=20min")
        self.assertEqual(self.done("sub", "t0", "--from", "20min-ago", "--exit-at-end").text, "x\n")

    def test_a_value_without_effect_gets_a_warning(self):
        for args, words in ((["topic", "create", "t", "--durability", ""], "--durability is empty"),
                            (["pub", "t", "x", "-a", "v=a", "-a", "v:i64=1"], "the last value counts"),
                            (["pub", "t", "x", "--ttl", "0s"], "does not expire")):
            self.assertIn(words, self.done(*args).error)
        self.assertEqual(self.done("pub", "t", "", "-k", "", "--type", "").error, "")

    def test_an_operand_that_cannot_reach_the_node_is_refused(self):
        for args in (["topic", "export", "t", ""], ["topic", "forget", "t", ""], ["topo", "tree", ""]):
            self.need_exit(self.lab.run(*args), 2)
        folder = os.fsencode(self.lab.folder) + b"/caf\xe9"
        os.mkdir(folder)
        self.need_exit(self.lab.run("topic", "export", "t", "f", enter=["env", "-C", folder]), 2, "not UTF-8")

    def test_the_ready_line_on_stdout_leaves_it_open(self):
        sub = self.lab.start("s", "sub", "t", "-C", "1", "--ready-fd", "1")
        sub.need(sub.lines, "the ready line")
        self.done("pub", "t", "x")
        self.assertEqual((sub.wait(), sub.lines()), (0, ["ready topics=1", "x"]))

    def test_conditions_that_can_never_match_get_a_warning(self):
        self.assertIn("v:f64=31.5", self.done("pub", "t", "x", "-a", "v=31.5").error)
        self.assertEqual(self.done("pub", "t", "x", "-a", "v:str=31.5").error, "")
        self.assertIn("`room`", self.done("sub", "t", "-W", "1ms", "-w", "a = 1 OR \"room\" = 'lab'").error)
        self.assertEqual(self.done("sub", "t", "-W", "1ms", "-w", '"lab" = room AND a = "b"').error, "")

    def test_any_chooses_by_key_and_type(self):
        self.lab.node("b", join=self.node)
        where = "$key = 'k' AND $type = 'text/plain'"
        sub = self.lab.sub("s", "t", "-w", where, "--json", env={"BOATO_NODE_NAME": "b"})
        self.done("pub", "t", "x", "-k", "k", "--type", "text/plain", "--any", "random", "--wait-subs", "1",
                  env={"BOATO_NODE_NAME": "a"})
        sub.need(lambda: payloads(sub) == ["x"], "the event")

    def test_limits_are_named(self):
        self.need_exit(self.lab.run("sub", *(f"p{i}/#" for i in range(257))), 4, "limits.patterns_max")
        self.need_exit(self.lab.run("sub", *["t"] * 401), 4, "limits.subscriptions_max")


class Stdin(AtNode):
    def test_nothing_of_a_line_above_the_limit_is_published(self):
        sub = self.lab.sub("s", "t", "--json")
        for half_mebibytes in (35, 36, 65):
            result = self.lab.run("pub", "t", "--lines", stdin=b"a\n" + b"x" * (half_mebibytes << 19) + b"\nb\n")
            self.need_exit(result, 4, "limits.payload_max")
        self.assertEqual([event["payload"] for event in self.received(sub)], ["a", "b"] * 3)

    def test_a_read_error_is_not_an_empty_event(self):
        sub = self.lab.sub("s", "t", "--json")
        folder = os.open(self.lab.folder, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        for more in ([], ["--lines"]):
            self.need_exit(self.lab.run("pub", "t", *more, stdin=folder), 2, "cannot read stdin")
        self.assertEqual(self.received(sub), [])


class Requests(AtNode):
    def setUp(self):
        super().setUp()
        self.control = Control(self.lab, "a")
        self.send, self.outcome = self.control.send, self.control.outcome

    def test_a_wrong_type_or_an_unknown_field_is_refused_by_name(self):
        sub = self.lab.sub("s", "t", "--json")
        for name, value in (("payload", {"a": 1}), ("payload", 21.5), ("data", "x"), ("key", 42), ("to", ["x"]),
                            ("expect", "7"), ("ttl_us", -1), ("ttl_us", 1 << 63), ("copies", 1.5)):
            self.send(topic="t", **{name: value})
            item = self.outcome()
            self.assertEqual(item["t"], "refused")
            self.assertIn(f"'{name}'", item["detail"])
        self.send(topic="t", attrs={"big": 1 << 63})
        self.assertIn("big", self.outcome()["detail"])
        self.send(topic="t", to="abcdefgh", any="random")
        self.assertIn("cannot be combined", self.outcome()["detail"])
        self.assertEqual(self.received(sub), [])

    def test_a_deep_or_wide_request_is_refused_and_the_node_goes_on(self):
        for attrs, cause in (('{"a":%s}' % DEEP, "64 levels"), ('{"a":1,"b":{"a":1},"b":2}', "'b' twice"),
                             (json.dumps(dict.fromkeys(range(50_000))), "1024 members")):
            self.control.send_line('{"id":1,"do":"pub","topic":"t","attrs":%s}' % attrs)
            self.assertIn(cause, self.outcome()["detail"])
        self.done("status")

    def test_a_field_that_would_have_no_effect_is_refused(self):
        for fields, cause in (({"contract": {"order": "total"}}, "'contract' needs 'create' or 'update'"),
                              ({"import": True}, "'import' needs 'file'"), ({"force": True}, "'force' needs 'recover'"),
                              ({"forget": ""}, "'forget' must not be empty"),
                              ({"file": "a\0b", "import": True}, "NUL")):
            self.send(do="topic", topic="t", **fields)
            self.assertIn(cause, self.outcome()["detail"])
        for last, outcome in (({}, "refused"), ({"key": "other"}, "refused"), ({"key": "k"}, "receipt")):
            self.send(more=True, key="k", payload="head")
            self.send(topic="t", payload="tail", **last)
            self.assertEqual(self.outcome()["t"], outcome)

    def test_a_request_without_its_newline_is_not_dropped_in_silence(self):
        self.control.socket.sendall(b'{"id":1,"do":"pub","topic":"t"}')
        self.control.socket.shutdown(socket.SHUT_WR)
        self.assertIn("newline", self.outcome()["detail"])

    def test_the_rest_of_a_refused_payload_is_not_published(self):
        sub = self.lab.sub("s", "t", "--json")
        for parts in ([{"payload": "x" * 1_000_000}] * 19, [{"payload": "head"}, {"payload_b64": "!"}]):
            for part in parts:
                self.send(more=True, **part)
            self.send(topic="t", payload="tail")
            self.assertEqual(self.outcome()["t"], "refused")
        self.assertEqual(self.received(sub), [])

    def test_any_bytes_arrive_unchanged(self):
        sub, rng, sent = self.lab.sub("s", "t", "--json"), random.Random(1), []

        def draw():
            return b"".join(rng.choices([b"\0", b"\n", b'"', b"\\", b"\xff", b"\xc3", "é".encode(), b"a"],
                                        k=rng.randrange(6)))

        def field(event, name):
            return base64.b64decode(event[f"{name}_b64"]) if f"{name}_b64" in event else event[name].encode()

        for _ in range(100):
            payload, key, value = draw(), draw(), draw()
            self.send(topic="t", payload_b64=base64.b64encode(payload).decode(),
                      key_b64=base64.b64encode(key).decode(), attrs={"a": {"hex": value.hex()}})
            self.assertEqual(self.outcome()["t"], "receipt")
            sent.append((payload, key, {"a": {"hex": value.hex()}}))
        self.assertEqual([(field(e, "payload"), field(e, "key"), e["attrs"]) for e in self.received(sub)], sent)

    def test_each_of_many_predicates_gets_its_events(self):
        for i in range(300):
            self.send(id=i + 1, do="sub", pattern="t", where=f"dev = {i}")
        for _ in range(300):
            self.assertEqual(self.control.read()["item"]["state"], "ready")
        for i in (0, 299):
            self.done("pub", "t", "x", "-a", f"dev:i64={i}")
            self.assertEqual(self.control.read()["id"], i + 1)


class Configuration(LabTest):
    def config(self, text, *args, name="c.toml"):
        with open(self.lab.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        return self.lab.run("--config", name, "config", *args)

    def test_check_lists_all_that_a_node_would_refuse(self):
        result = self.config("""[node]
name = "lab 1"
memory_max = "1MiB"
[network]
listen = ["127.0.0.1"]
key_file = "missing.key"
[http]
listen = "localhost:x"
[limits]
payload_max = "32MiB"
[topics."a/+"]
order = "none"
[topics.b]
reliability = "unreliable"
order = "total"
[topics.c]
replicas = 10
""", "check")
        self.assertEqual(result.code, 7)
        places = [line.split(": ")[1] for line in result.error.splitlines()]
        self.assertCountEqual(places, [f"c.toml:{line}:1" for line in (2, 3, 5, 6, 8, 10)]
                              + [f"c.toml:{line}:9" for line in (11, 13, 16)], result.error)

    def test_a_huge_or_deep_file_is_refused(self):
        self.need_exit(self.config("#" * (5 << 20), "check"), 7, "4MiB")
        self.need_exit(self.config("a." * 100_000 + "a = 1", "check"), 7, "c.toml:1:1")
        nested = "a = [\n" + ("{" + "a." * 1000 + "a = [\n") * 120 + "]}" * 120 + "]"
        self.need_exit(self.config(nested, "check"), 7, "dots")
        wide = "".join(f"a{n} = 1\n" for n in range(2000))
        self.need_exit(self.config("[node.attributes]\n" + wide, "check"), 7, "32 attributes")
        seeds = [f"127.0.0.1:{port}" for port in range(1, 500)]
        self.assertEqual(self.config(f"# {'.' * 2000}\nnetwork.join = {seeds}", "check").code, 0)

    def test_check_and_node_refuse_the_same(self):
        pathlib.Path(self.lab.path("file")).touch()
        for text, cause in (('node.data_dir = "file/data"', "file is not a folder"),
                            ("network.name = 1.10", "put it in quotes"), ("node.name = 0x10", "put it in quotes"),
                            ("limits.active_max = 0", "must not be 0"), ("http.listen = 70000", "http.listen"),
                            ("limits.topics_max = 1\n[topics.a]\n[topics.b]", "limits.topics_max"),
                            ('[topics.a]\n[topics.b]\ndomain = "a"\norder = "total"', "contract of its domain"),
                            ('[topics.a]\n[topics.b]\ndomain = "a"\n[topics.c]\ndomain = "b"', "cannot be a domain"),
                            ('[topics.a]\ndomain = "a"', "cannot be a domain"),
                            ('node.broadcast = true\n[topics."boato/all"]\norder = "none"', "node.broadcast")):
            self.need_exit(self.config(text, "check"), 7, "c.toml:", cause)
            self.assertIn(cause, self.lab.run("--config", "c.toml", "node", "--listen", "127.0.0.1:0").error)
        self.need_exit(self.lab.run("--set", b"network.name=caf\xe9", "config", "check"), 7, "UTF-8")
        self.need_exit(self.lab.run("--set", "topics.a=total", "config", "check"), 7, "names no field")

    def test_whole_numbers_and_a_decomposed_name_start_a_node(self):
        name = unicodedata.normalize("NFD", "café")
        text = f'network.name = 7\n[topics."{name}"]\nreplicas = 5\nretain_count = 1000'
        self.assertEqual(self.config(text, "check").code, 0)
        self.lab.node("a", "--config", "c.toml")
        contract = self.lab.run("topic", "info", name, "--json").objects()[0]["contract"]
        self.assertEqual((contract["replicas"], contract["retain_count"]), (5, 1000))
        self.assertEqual(self.config(text, "show", "--json").objects()[-1]["contract"], contract)
        self.assertEqual(self.lab.run("pub", name, "x").code, 0)
        self.need_exit(self.lab.run("pub", "café", "x"), 2, "NFD")

    def test_the_library_takes_every_limit(self):
        """It refuses a key that it does not know. tests/host/limits_test.cpp has a test for each that it knows."""
        limits = [item for item in self.lab.run("config", "default", "--json").objects()
                  if item["key"].startswith("limits.")]
        sets = [f"--set={item['key']}={item['default'] or '1MiB'}" for item in limits]
        self.assertGreater(len(sets), 30)
        self.need_exit(self.lab.run(*sets, "config", "check"), 0, "ok")

    def test_a_tilde_means_the_home_folder(self):
        self.lab.node("a", "--set", "node.data_dir=~/data")
        self.assertTrue(os.path.exists(self.lab.path("data/identity")))
        self.need_exit(self.lab.run("node", "--set", "node.data_dir=~nobody/data"), 2, "~nobody")

    def test_what_show_prints_is_read_back(self):
        def values(result):
            self.assertEqual(result.code, 0, result.error)
            return [{**item, "origin": ""} for item in result.objects()]

        rng = random.Random(1)
        for _ in range(10):
            text = "".join(rng.choices('a"\\#\x7f\té温', k=5))
            sets = [f"node.attributes=s={text},h:hex={rng.randbytes(2).hex()},n:nil=,f:f64={rng.random()},i:i64=-3",
                    f"network.name={text}", f"node.drain={rng.randrange(99)}.5s",
                    f"topics.t.retain_for={rng.randrange(1, 9)}h",
                    f"topics.t.replicas={rng.choice((1, 5))}", f"limits.links_max={rng.randrange(9, 999)}"]
            args = [word for one in sets for word in ("--set", one)]
            shown = self.lab.run(*args, "config", "show").text
            self.assertEqual(values(self.config(shown, "show", "--json")),
                             values(self.lab.run(*args, "config", "show", "--json")))


class Catalog(LabTest):
    def topics(self):
        return [item["topic"] for item in self.lab.run("topic", "ls", "--json").objects()]

    def test_new_topics_are_appended_and_survive_a_torn_append(self):
        node, catalog = self.lab.node("a", "--data-dir", "a"), pathlib.Path(self.lab.path("a/catalog"))
        contents = []
        for name in "abc":
            self.assertEqual(self.lab.run("topic", "create", name).code, 0)
            contents.append(catalog.read_bytes())
        self.assertTrue(contents[2].startswith(contents[0]))
        node.kill()
        catalog.write_bytes(contents[2][:-20])
        node = self.lab.node("a", "--data-dir", "a")
        for action, name in (("create", "d"), ("rm", "b"), ("create", "e")):
            self.assertEqual(self.lab.run("topic", action, name).code, 0)
        node.kill()
        self.lab.node("a", "--data-dir", "a")
        self.assertEqual(self.topics(), ["a", "d", "e"])

    def test_format_2_opens_whole(self):
        os.mkdir(self.lab.path("a"), 0o700)
        shutil.copy(pathlib.Path(__file__).with_name("catalog-2"), self.lab.path("a/catalog"))
        self.lab.node("a", "--data-dir", "a")
        self.assertEqual(self.topics(), ["appended", "first"])

    def test_the_nodes_file_opens_whole_and_is_refused_if_damaged(self):
        os.mkdir(self.lab.path("new"), 0o700)
        whole = pathlib.Path(__file__).with_name("nodes-1").read_bytes()
        pathlib.Path(self.lab.path("new/nodes")).write_bytes(whole[:-10])
        refused = self.lab.run("node", "--listen", "127.0.0.1:0", "--data-dir", "new")
        self.assertEqual((refused.code, "nodes is damaged" in refused.error), (2, True), refused.error)
        pathlib.Path(self.lab.path("new/nodes")).write_bytes(whole)
        node = self.lab.node("new", "--data-dir", "new")
        self.assertEqual([(item["name"], item["site"]) for item in node.run("nodes", "--json").ok().objects()],
                         [("first", "east"), ("new", ""), ("second", "east")])


if __name__ == "__main__":
    main()
