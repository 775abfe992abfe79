#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Topics and receipts through start-up, restarts, growth and cuts, on real processes."""
import base64
import os
import shutil
import signal

from harness import SLOWDOWN, LabTest, main, payloads, until


class Lifecycle(LabTest):
    def test_an_event_published_right_after_the_creation_is_stored(self):
        a, b, c = self.lab.cluster()
        for number in range(5):
            self.done(a.run("topic", "create", f"t{number}", "--durability", "disk"))
            receipt = self.done(b.run("pub", f"t{number}", "x", "--json")).objects()[0]
            self.assertEqual(receipt["level"], "stored")
            self.assertEqual(c.history(f"t{number}"), ["x"])

    def test_an_early_subscriber_neither_blocks_a_declaration_nor_misses_events(self):
        a, b, c = self.lab.cluster()
        early = c.sub("orders")
        self.done(b.run("pub", "orders", "one", "--wait-subs", "1"))
        self.done(a.run("topic", "create", "orders", "--durability", "disk"))
        self.done(b.run("pub", "orders", "two"))
        until(lambda: a.history("orders") == ["one", "two"], "both events are on disk")
        early.need(lambda: "two" in payloads(early), "the second event")
        self.assertEqual(payloads(early), ["one", "two"])
        self.assertIn("topic_refused", [status["state"] for status in early.objects("status")])

    def test_history_does_not_wait_for_events_of_the_implicit_topic_whose_publisher_is_gone(self):
        a = self.lab.node("a", disk=True)
        early = a.sub("t")
        self.done(self.lab.run("pub", "t", "implicit", "--join", a.address))
        until(lambda: payloads(early), "the event")
        self.done(a.run("topic", "create", "t", "--durability", "disk"))
        self.done(a.run("pub", "t", "declared"))
        read = self.done(a.run("sub", "t", "--from", "beginning", "--exit-at-end", "-W", "20s"))
        self.assertEqual(read.text, "declared\n")

    def test_create_prints_the_contract_and_warns_of_options_without_effect(self):
        a = self.lab.node("a", disk=True)
        created = self.done(a.run("topic", "create", "log", "--durability", "disk"))
        self.assertIn("retain 10GiB", created.text.replace(" GiB", "GiB"))
        self.assertNotIn("10m", created.text)
        self.assertIn(a.id, created.text)
        self.assertIn("--replicas has no effect", self.done(a.run("topic", "create", "t", "--replicas", "5")).error)

    def test_a_declaration_that_made_a_topic_with_the_old_default_retention_is_accepted(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "log", "--durability", "disk", "--retain", "10m"))
        self.assertIn("retain 10m", self.done(a.run("topic", "create", "log", "--durability", "disk")).text)

    def test_a_topic_with_too_few_replicas_refuses_events(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "t", "--durability", "disk", "--min-replicas", "3"))
        self.need_exit(a.run("pub", "t", "x"), 3, "1 of the 3 replicas")

    def test_the_newest_event_expires_but_stays_the_last_value(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "t", "--durability", "disk", "--retain", "1s"))
        self.done(a.run("pub", "t", "x"))
        until(lambda: a.history("t") == [], "the event expires")
        self.assertEqual(a.run("sub", "t", "--from", "last", "--exit-at-end", "-W", "20s").text, "x\n")

    def test_a_pattern_is_told_of_a_topic_beyond_the_limit(self):
        a = self.lab.node("a")
        b = self.lab.node("b", "--set", "limits.topics_max=1", "--set", "node.broadcast=false", join=a)
        subscriber = b.sub("dev/#")
        for name in ("dev/1", "dev/2"):
            self.done(a.run("pub", name, "x"))
        subscriber.need(lambda: any("limits.topics_max" in s.get("detail", "") for s in subscriber.objects("status")),
                        "a status that names the limit")

    def test_a_subscriber_is_told_of_a_stream_beyond_the_limit(self):
        a = self.lab.node("a", "--set", "limits.streams_max=1")
        subscriber = a.sub("t")
        a.run("pub", "t", "x")
        self.lab.start("guest", "pub", "t", "y", "--join", a.address)
        subscriber.need(lambda: any("limits.streams_max" in s.get("detail", "") for s in subscriber.objects("status")),
                        "a status that names the limit")

    def test_a_node_that_declares_a_disk_topic_waits_for_a_node_with_a_data_folder(self):
        address = self.lab.address()
        first = self.lab.node("first", "--set", "topics.t.durability=disk", listen=address, wait=False)
        first.need(lambda: "node.waiting" in first.err(), "it says what it waits for")
        self.lab.node("second", "--data-dir", "second", join=address)
        first.ready()

    def test_a_node_that_declares_a_disk_topic_waits_for_its_seed(self):
        seed = self.lab.address()
        other = self.lab.node("other", "--data-dir", "other", join=seed, wait=False)
        node = self.lab.node("node", "--data-dir", "node", "--set", "topics.t.durability=disk", "--join", seed,
                             join=other)
        self.lab.node("seed", "--data-dir", "seed", listen=seed)
        node.need(lambda: "disk" in node.run("topic", "info", "t").text, "the topic is declared")

    def test_a_restarted_node_that_is_no_member_gives_a_guest_no_receipt_of_its_own(self):
        a = self.lab.node("a", disk=True)
        b = self.lab.node("b", join=a, disk=True)
        self.done(b.run("pub", "t", "makes b a contact"))
        sub = a.sub("t")
        b.kill()
        b.start()
        self.done(self.lab.run("pub", "t", "from a guest", "--join", b.address, "-W", "40s"))
        until(lambda: "from a guest" in payloads(sub), "the acknowledged event", within=20 * SLOWDOWN)

    def test_a_conflict_names_the_fields_that_differ(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "t", "--order", "causal"))
        self.need_exit(a.run("topic", "create", "t", "--replicas", "5"), 4, "differs in order, replicas")

    def test_events_of_a_node_that_restarted_alone_move_into_the_declared_topic(self):
        first = self.lab.node("first")
        replica = self.lab.node("replica", join=first, disk=True)
        self.done(replica.run("topic", "create", "orders", "--durability", "disk"))
        replica.send(signal.SIGSTOP)
        first.kill()
        first.start()
        alone = self.done(first.run("pub", "orders", "alone", "--json")).objects()[0]
        replica.send(signal.SIGCONT)
        until(lambda: first.info("orders")["contract"]["durability"] == "disk", "the declaration arrives")
        joined = self.done(first.run("pub", "orders", "joined", "--json", "-W", "30s")).objects()[0]
        self.assertNotEqual(alone["id"], joined["id"])
        self.assertEqual(replica.history("orders"), ["alone", "joined"])

    def test_a_restarted_first_node_remembers_topics_and_peers(self):
        a, b, c = self.lab.cluster()
        self.done(b.run("topic", "create", "notes", "--order", "causal"))
        until(lambda: "notes" in a.topics(), "a knows the topic")
        a.stop()
        for host in (b, c):
            host.send(signal.SIGSTOP)
        a.address = self.lab.address()  # nobody can dial it
        a.start()
        self.assertEqual(a.info("notes")["contract"]["order"], "causal")
        self.assertEqual(a.run("pub", "notes", "cut off", "-W", "3s").code, 6)
        for host in (b, c):
            host.send(signal.SIGCONT)
        until(lambda: a.run("peers", "--json").objects(), "a has dialled a peer that it remembered")

    def test_a_catalog_of_format_1_opens_whole(self):
        os.mkdir(self.lab.path("a"), 0o700)
        shutil.copy(os.path.join(os.path.dirname(os.path.abspath(__file__)), "catalog-1"), self.lab.path("a/catalog"))
        a = self.lab.node("a", disk=True)
        self.assertEqual(sorted(a.topics()), ["ledger", "notes"])
        self.assertEqual(a.info("notes")["contract"]["order"], "causal")
        self.assertEqual(a.info("ledger")["contract"]["min_replicas"], 1)

    def test_a_removal_is_forgotten_as_configured(self):
        a = self.lab.node("a", "--set", "node.removals_for=1s", "--set", "node.removals_kept=0", disk=True)

        def catalog_after_removal(topic):
            self.done(a.run("topic", "create", topic))
            self.done(a.run("topic", "rm", topic))
            with open(self.lab.path("a/catalog")) as catalog:
                return b"".join(base64.b64decode(line[6:]) for line in catalog if line.startswith("topic "))

        self.assertIn(b"older-topic", catalog_after_removal("older-topic"))
        # Only further changes make the node rewrite its catalog.
        until(lambda: b"older-topic" not in catalog_after_removal("other"), "the removal is forgotten", within=120)

    def test_a_damaged_catalog_is_named(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "t"))
        a.stop()
        os.truncate(self.lab.path("a/catalog"), 40)
        result = self.lab.run("node", "--name", "a", "--listen", "127.0.0.1:0", *a.args)
        self.assertEqual(result.code, 2, result.error)
        self.assertIn("catalog is damaged", result.error)

    def test_a_change_that_the_catalog_cannot_hold_is_not_reported_as_done(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "kept"))
        os.remove(self.lab.path("a/catalog"))
        os.makedirs(self.lab.path("a/catalog/in-the-way"))
        for args in (("create", "new"), ("rm", "kept")):
            result = a.run("topic", *args)
            self.assertEqual(result.code, 6, result.error)
            self.assertIn("a restart of this node may undo it", result.error)

    def test_a_voter_does_not_continue_the_log_of_a_declaration_that_lost(self):
        create = ("topic", "create", "t", "--order", "total", "--durability", "disk")
        a, b, c = self.lab.cluster()
        self.done(a.run(*create))
        for host in (a, b, c):
            host.stop()
        shutil.move(self.lab.path("a/catalog"), self.lab.path("older"))
        shutil.rmtree(self.lab.path("a/store"))
        os.unlink(self.lab.path("a/nodes"))
        a.start()
        self.done(a.run(*create))
        self.done(a.run("pub", "t", "numbered alone"))
        a.stop()
        shutil.move(self.lab.path("older"), self.lab.path("a/catalog"))
        a.start()
        a.restart()
        self.assertEqual(a.info("t")["order"]["needed"], 2)

    def test_the_only_replica_serves_its_topic_after_a_rescue(self):
        a = self.lab.node("a", disk=True)
        self.done(a.run("topic", "create", "t", "--durability", "disk"))
        self.done(a.run("pub", "t", "kept"))
        a.stop()
        self.done(a.run("doctor", self.lab.path("a"), "--rescue"))
        a.start()
        self.assertEqual(a.history("t"), ["kept"])

    def test_any_node_removes_a_topic_and_an_absent_replica_does_not_bring_it_back(self):
        a, b, c = self.lab.cluster()
        self.done(a.run("topic", "create", "old", "--durability", "disk"))
        self.done(a.run("pub", "old", "x", "--receipt", "all"))
        a.stop()
        self.done(b.run("topic", "rm", "old"))
        b.kill()
        c.kill()
        a.start()
        b.start()
        until(lambda: "old" not in a.topics(), "the creator learns of the removal")
        self.assertNotIn("old", b.topics())
        self.done(b.run("topic", "create", "old", "--order", "causal"))

    def test_a_name_with_two_lives_is_listed_once(self):
        a, b = self.lab.node("a", disk=True), self.lab.node("b", disk=True)
        self.done(a.run("topic", "create", "t", "--order", "causal"))
        for command in (("pub", "t", "x"), ("topic", "rm", "t"), ("topic", "create", "t")):
            self.done(b.run(*command))
        b.join = a.address
        b.restart()
        until(lambda: b.info("t")["contract"]["order"] == "causal", "the first life takes the name back")
        self.assertEqual(b.topics(), ["t"])
        self.done(b.run("topic", "update", "t", "--retain", "1h"))

    def test_receipts_follow_the_replica_set_when_it_grows(self):
        soon = ("--set", "replicas.grow_after=1s")
        a = self.lab.node("a", *soon, disk=True)
        self.done(a.run("topic", "create", "t", "--durability", "disk"))
        self.done(a.run("pub", "t", "early"))
        others = [self.lab.node(name, *soon, join=a, disk=True) for name in "bc"]
        until(lambda: len(a.info("t")["replicas"]) == 3, "three replicas")
        self.done(a.run("pub", "t", "grown", "--copies", "3"))
        for host in others:
            host.send(signal.SIGSTOP)
        for level in ("stored", "all"):
            self.assertEqual(a.run("pub", "t", level, "--receipt", level, "-W", "1s").code, 6, level)

    def test_an_accepted_event_without_a_quorum_is_unknown_not_refused(self):
        a, b, c = self.lab.cluster()
        self.done(a.run("topic", "create", "t", "--order", "total", "--durability", "disk"))
        self.done(a.run("pub", "t", "start", "--receipt", "all"))
        for host in (b, c):
            host.send(signal.SIGSTOP)
        result = a.run("pub", "t", "open", "--json", "-W", "25s")
        answer = result.objects()[0]
        self.assertEqual((result.code, answer["t"], answer["code"]), (6, "unknown", "no_quorum"))
        self.assertTrue(answer["id"])

    def test_a_cut_off_publisher_and_its_node_do_not_report_success(self):
        far = self.lab.node("far")
        near = self.lab.node("near", "--set", "node.drain=1s", join=far)
        far.sub("t")
        self.done(near.run("pub", "t", "start", "--wait-subs", "1"))
        far.kill()
        until(lambda: near.info("t")["receivers"] == 0, "the subscriber is given up")
        self.assertEqual(near.run("pub", "t", "important", "-W", "1s").code, 6)
        self.assertEqual(near.stop(), 8)

    def test_a_durable_subscription_is_ready_only_when_its_cursor_is_saved(self):
        a, b, c = self.lab.cluster()
        self.done(a.run("topic", "create", "d", "--durability", "disk"))
        for number in range(6):
            name = f"reader{number}"
            reader = self.lab.node(name, join=a)
            reader.sub("d", "--durable", name)
            reader.kill()
            self.done(c.run("pub", "d", name))
            self.assertEqual(b.run("sub", "d", "--durable", name, "--exit-at-end", "-W", "20s").text.split(), [name])

    def test_a_rolling_restart_that_waits_for_ready_keeps_an_order_in_memory(self):
        hosts = self.lab.cluster()
        self.done(hosts[0].run("topic", "create", "t", "--order", "total"))
        writer = self.lab.node("writer", join=hosts[1])
        before = self.done(writer.run("pub", "t", "before", "--json")).objects()[0]
        for host in hosts * 2:
            host.restart()
        after = self.done(writer.run("pub", "t", "after", "--json", "-W", "30s")).objects()[0]
        self.assertEqual((before["number"], after["number"]), (1, 2))


if __name__ == "__main__":
    main()
