#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The console in headless Chromium."""
import json
import os
import signal
import socket
import subprocess

from selenium.webdriver import ActionChains

from browser import Browser
from fleet_lab import ORDERED, await_admission
from harness import LabTest, Process, library_variables, main, until

HOSTILE = "<img src=x>"
MQTT_CONNECT = b"\x10\x13\0\x04MQTT\x04\x02\0\0\0\x07meter-7"
HOLD_OVERVIEW = """const original = fetch;
window.fetch = async (url, options) => {
  const answer = await original(url, options);
  if (url.includes("overview")) await new Promise((resolve) => { window.release = resolve; });
  return answer;
};"""


class Console(LabTest):
    def setUp(self):
        super().setUp()
        self.page = Browser(self.lab)

    def tearDown(self):
        self.assertEqual(self.page.errors(), [])

    def test_a_parent_shows_its_leaves_and_a_leaf_its_outbox(self):
        parent = self.lab.node("a", "--http", "0", disk=True)
        leaf = self.lab.node("pump7", "--leaf", "--http", "0", join=parent, disk=True)
        leaf.run("topic", "create", "readings", "--durability", "disk").ok()
        self.page.open(parent, "nodes")
        self.page.press("a")
        self.page.shows("tbody tr", "pump7")
        self.page.open(leaf, "nodes")
        parent.kill()
        leaf.run("pub", "readings", "20.5", "--receipt", "accepted").ok()
        self.page.press("pump7")
        self.page.shows(".card", "Outbox", "readings")

    def test_the_devices_are_listed_searched_and_paged(self):
        page, at = self.page, lambda *words: self.lab.run("--config", "a/boato.toml", *words).ok()
        at("init", "--name", "a", "--listen", self.lab.address())
        at("invite", "--leaf", *(f"meter-{n:02}" for n in range(60)))
        node = self.lab.node("a", "--config", "a/boato.toml", "--http", "0")
        self.lab.run("--config", "m/boato.toml", "join", "meter-03.invitation", "--listen", self.lab.address()).ok()
        at("access", "deny", "meter-05")
        self.lab.node("meter-02", "--config", "m/boato.toml", join=node)
        page.open(node, "devices")
        page.shows("tbody tr", "meter-02 (invited as meter-03)", "connected", "now", "current", "empty")
        page.press("Next")
        page.shows(".pager", "51 to 60 of 60")
        page.shows("tbody tr", "meter-59", "invited", "never")
        page.type("input[type=search]", "meter-0")
        until(lambda: len(page.find_all("tbody tr")) == 10, "the search has ten results")

        os.rename(self.lab.path("a/network.key"), self.lab.path("a/network.key.previous"))
        self.lab.run("key", "new", "a/network.key").ok()
        node.send(signal.SIGHUP)
        page.find("input[type=checkbox]").click()
        until(lambda: len(page.find_all("tbody tr")) == 8, "one device has got the key, and a denied one needs none")
        if folder := os.environ.get("BOATO_SCREENSHOTS"):
            page.save(f"{folder}/devices.png")
        page.press("Overview")
        page.shows(".problem", "Network key missing", "and 46 more")
        page.press("meter-00")
        until(lambda: len(page.find_all("tbody tr")) == 1 and "meter-00" in page.texts("tbody tr")[0], "it is found")

    def test_a_quiet_store_raises_no_false_alarm(self):
        page, node = self.page, self.lab.node("a", "--http", "0", disk=True)
        node.run("topic", "create", "orders", "--durability", "disk").ok()
        event = node.run("pub", "orders", "old", "--json").ok().objects()[-1]["id"]
        node.restart()  # empties the cache
        page.open(node, f"topology?topic=orders&event={event}")
        page.shows("#caption", "missing at 0", "Stored at 1")

        reserve = os.path.getsize(self.lab.path("a/store/events.reserve"))
        totals = until(lambda: json.loads(node.http("/api/overview")[1]).get("totals"), "a survey")
        self.assertIn(totals["store_bytes"], range(1, reserve))

        node.run("sub", "orders", "--group", "shipping", "--from", "beginning", "-C", "1").ok()
        node.run("queue", "create", "copies", "--bind", "orders").ok()
        page.press("Topics")
        page.press("orders")
        for label in ("group shipping", "queue copies"):
            page.shows("td", label)
            self.assertIn(f"cursor {label}", node.run("topic", "info", "orders").text)

    def test_the_views_show_what_happens_at_other_nodes(self):
        page = self.page
        a = self.lab.node("a", "--set", "node.site=east", disk=True)
        b = self.lab.node("b", "--set", "node.site=east", "--mqtt", "127.0.0.1:0", join=a, disk=True)
        c = self.lab.node("c", "--set", "node.site=west", join=a, disk=True)
        watcher = self.lab.node("watcher", "--http", "0", "--set", "node.storage=false", join=a)
        await_admission([a, b, c])
        self.enterContext(socket.create_connection(b.ready()["mqtt"].split(":"))).sendall(MQTT_CONNECT)
        a.run("topic", "create", "orders", *ORDERED).ok()
        a.run("queue", "create", "invoices").ok()
        a.run("queue", "put", "invoices", "--lines", stdin=b"first\n" + b"more\n" * 49).ok()
        self.lab.node("edge", "--set", "node.storage=false", join=a).sub("orders", "--where", "total > 100")
        b.sub("orders", "--group", "billing")
        a.run("pub", "orders", "big", "--attr", "total:i64=500").ok()

        page.open(watcher, "queues")
        page.shows("tbody tr", "invoices", "50", "3 of 3")
        page.press("invoices")
        page.press("Waiting messages")
        page.shows("#browsed", "50 messages")
        self.assertEqual(page.texts("#messages pre")[0], "first")
        self.assertEqual(a.run("queue", "info", "invoices", "--json").objects()[0]["waiting"], 50)

        page.press("Topics")
        page.press("orders")
        page.shows("tr", "edge", "total > 100")
        page.shows("tr", "leader")
        page.type("[name=where]", "total >> 1\n")
        page.shows("#browsed pre", "total >> 1\n", "^")
        page.type("[name=where]", "total > 7\n")
        page.shows("#browsed", "Live")
        for text, total in (("small", 1), (HOSTILE, 8)):
            a.run("pub", "orders", text, "--attr", f"total:i64={total}").ok()
        until(lambda: page.texts("#messages pre") == [HOSTILE], "the tail shows the matching event")
        page.press("History")
        until(lambda: page.texts("#messages pre") == ["big", HOSTILE], "the history shows the matching events")
        page.press("Path")
        page.shows("#caption", "Event 1 of a in orders", "missing at 0")

        page.press("Groups")
        page.press("billing")
        page.shows(".tile", "Consumers", "1")
        page.press("Gateways")
        page.press("mqtt at b")
        page.shows("td", "meter-7")
        page.press("b")
        page.shows("dl", "east", b.address, "orders")
        page.press("Show in the topology")
        page.shows("#caption", "b has")
        self.assertEqual(page.texts(".site text"), ["east · 2 nodes", "west · 1 node", "No site · 2 nodes"])
        self.assertEqual(page.texts("#graph .device"), ["edge: device, up", "watcher: device, up"])

        c.kill()
        page.open(watcher, "topology?topic=orders")
        page.shows(".node.down", "c: storage")
        page.shows("#caption", "Replicas:")
        page.press("Overview")
        page.shows(".problem", "Node down: c")
        page.shows("[data-kind=site_down]", "site west")
        b.kill()
        page.shows(".problem", "Node down: b, c")
        self.assertEqual(len(page.texts("[data-kind=site_down]")), 1, "the site east still has a node")
        until(lambda: page.driver.execute_script(
            "return Object.values(Chart.instances).some(chart => chart.data.datasets[0].data.length)"), "a chart")
        watcher.kill()
        page.shows("#failure", "does not answer")
        self.assertEqual([error for error in page.errors() if "Failed to fetch" not in error], [])
        page.driver.get("about:blank")
        page.errors()

    def test_names_stay_text_and_the_keyboard_and_a_narrow_screen_work(self):
        page, node = self.page, self.lab.node("a", "--http", "0")
        # The command line takes no such name for a node, but the library does.
        script = f"import boato, sys\npeer = boato.Peer('{node.address}', name='{HOSTILE}')\nsys.stdin.read()"
        Process(self.lab, "hostile", ["/usr/bin/python3", "-c", script], stdin=subprocess.PIPE, env=library_variables())
        for name in (HOSTILE, "50%/a?b=c&d", "x" * 200, "plain"):
            node.run("topic", "create", name).ok()
        page.open(node)
        page.shows("#state", "")
        ActionChains(page.driver).send_keys("4").perform()
        page.shows("td", HOSTILE)
        ActionChains(page.driver).send_keys("/50%").perform()
        until(lambda: len(page.texts("tbody tr")) == 1, "one row")
        page.find("tbody a").send_keys("\n")
        page.shows("h1", "Topic 50%/a?b=c&d")
        page.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": 360, "height": 700, "deviceScaleFactor": 1, "mobile": False})
        for view, selector, text in (("Topology", ".labels text", HOSTILE), ("Nodes", "td", HOSTILE),
                                     ("Topics", "td", HOSTILE), (HOSTILE, "h1", HOSTILE),
                                     ("Overview", ".tile", "4 topics")):
            page.press(view)
            page.shows(selector, text)
            self.assertEqual(page.texts("main img"), [])
            self.assertLessEqual(page.driver.execute_script("return document.documentElement.scrollWidth"), 360, view)
        page.press("Dark theme")
        page.open(node)
        page.find("html[data-theme=dark]")

    def test_an_answer_for_a_closed_view_is_ignored(self):
        page, node = self.page, self.lab.node("a", "--http", "0")
        page.open(node)
        page.shows(".tile", "Nodes up")
        page.driver.execute_script(HOLD_OVERVIEW)
        until(lambda: page.driver.execute_script("return 'release' in window"), "a request is held")
        page.press("Nodes")
        page.shows("h1", "Nodes")
        page.driver.execute_script("release()")
        page.shows("td", "storage")

    def test_it_opens_a_simulated_topology_also_without_its_libraries(self):
        page, node = self.page, self.lab.node("a", "--http", "0")
        with open(self.lab.path("50.json"), "wb") as file:
            self.lab.run("sim", "topo", "quiet-1000", "--peers", "50", "--at", "25s", "--format", "json", stdout=file)
        page.driver.execute_cdp_cmd("Network.enable", {})
        for blocked in ([], ["*/libraries.js"]):
            page.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": blocked})
            page.open(node, "topology")
            page.find("#file").send_keys(self.lab.path("50.json"))
            page.shows("#caption", "50 nodes", "forwarded to")
            page.type("[name=node]", "peer 17\n")
            page.shows("#caption", "peer 17 has")
            page.press("All links")
            page.shows("#caption", "between gossip neighbours")
        page.press("Overview")
        page.shows(".card", "no chart library")
        page.shows(".tile", "Nodes up")


if __name__ == "__main__":
    main()
