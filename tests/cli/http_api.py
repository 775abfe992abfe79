#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The HTTP API: who may read messages, and how it answers bad requests."""
import base64
import json
import os
import pathlib
import sys
import unittest

from harness import LabTest, main, until


def get(node, route, user=None):
    """Returns the status and the JSON of the first answer that is ready."""
    login = {"Authorization": "Basic " + base64.b64encode(f"{user}:secret".encode()).decode()} if user else {}
    status, body = until(lambda: (answer := node.http(f"/api/{route}", **login))[0] != 202 and answer, route)
    return status, json.loads(body)


class Api(LabTest):
    def start(self, *options):
        node = self.lab.node("a", "--http", "0", *options, disk=True)
        for topic in ("public/news", "private/pay"):
            node.run("topic", "create", topic, "--durability", "disk").ok()
            node.run("pub", topic, f"text of {topic}").ok()
        return node

    def test_a_user_sees_only_the_messages_that_the_users_file_allows(self):
        digest = self.lab.run("key", "password", stdin=b"secret").ok().text.strip()
        pathlib.Path(self.lab.path("users")).write_text(f"ana {digest} read=public/#\nrui {digest} read=#\n")
        node = self.start("--set", "http.users_file=users")
        node.run("queue", "create", "public/copies", "--bind", "private/pay").ok()
        node.run("pub", "private/pay", "bound").ok()
        until(lambda: node.run("queue", "peek", "public/copies").out, "the queue has the event")

        for user, topic in (("ana", "public/news"), ("rui", "private/pay")):
            self.assertEqual(get(node, f"messages?topic={topic}", user)[1]["items"][0]["payload"], f"text of {topic}")
        for route in ("messages?topic=private/pay", "tail?topic=private/pay", "tail?topic=%23", "messages?queue=other"):
            self.assertEqual(get(node, route, "ana")[0], 403, route)
        self.assertEqual(get(node, "messages?queue=public/copies", "ana")[1]["items"],
                         [{"t": "withheld", "topic": "private/pay"}])
        self.assertIn("private/pay", [topic["name"] for topic in get(node, "topics", "ana")[1]["topics"]])

    @unittest.skipUnless(os.geteuid() == 0, "only root can be several users")
    def test_without_a_login_another_local_user_sees_no_messages(self):
        node = self.start()
        script = (f"import http.client\nlink = http.client.HTTPConnection('{node.http_address()}')\n"
                  "link.request('GET', '/api/tail?topic=public/news')\nprint(link.getresponse().status)")
        stranger = self.lab.run("-c", script, program="/usr/bin/python3", enter=self.lab.as_user(64001, "64001"))
        self.assertEqual(stranger.text, "403\n", stranger.error)
        self.assertEqual(self.lab.run("-c", script, program=sys.executable).text, "200\n")

    def test_a_bad_request_names_its_cause_and_creates_nothing(self):
        node = self.start()
        for route, status, words in (("tail?topic=typo", 404, "no topic typo"), ("topics?name=typo", 404, "typo"),
                                     ("messages?queue=typo", 404, "typo"), ("nodes?id=%FF", 404, "nodes"),
                                     ("members?topic=typo", 404, "typo"), ("clients?id=x", 404, "no node"),
                                     ("messages", 400, "give a topic"), ("nothing", 404, "no route"),
                                     ("messages?topic=public/news&from=soon", 400, "soon")):
            answer = get(node, route)
            self.assertEqual(answer[0], status, (route, answer))
            self.assertIn(words, answer[1]["detail"])
        self.assertEqual(get(node, "tail?topic=public/news&where=a+%3E%3E+1")[1]["column"], 4)
        self.assertEqual(sorted(node.topics()), ["private/pay", "public/news"])


if __name__ == "__main__":
    main()
