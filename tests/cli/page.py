#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The live page in headless Chromium. With BOATO_SCREENSHOTS set to a folder, it also saves pictures there."""
import os
import socket
import subprocess

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from harness import LabTest, Process, library_variables, main, until

HOSTILE = "<script>"
MQTT_CONNECT = b"\x10\x13\0\x04MQTT\x04\x02\0\0\0\x07meter-7"


class Page(LabTest):
    def open(self, node):
        options = webdriver.ChromeOptions()
        for flag in (
            "headless",
            "no-sandbox",
            "disable-gpu",
            "disable-quic",
            "disable-background-networking",
            "no-proxy-server",
            "disable-dev-shm-usage",
            "window-size=1300,860",
            "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
        ):
            options.add_argument(f"--{flag}")
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        self.browser = webdriver.Chrome(service=Service("/usr/bin/chromedriver", self.lab.port()), options=options)
        self.addCleanup(self.browser.quit)
        self.browser.get("http://" + node.http_address())

    def texts(self, selector):
        return self.browser.execute_script(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector
        )

    def shows(self, selector, text):
        until(lambda: any(text in each for each in self.texts(selector)), f"{selector} shows {text}")

    def picture(self, name):
        if folder := os.environ.get("BOATO_SCREENSHOTS"):
            places = (
                "return [...document.querySelectorAll('.node')].map(e => e.getAttribute('transform')).sort().join()"
            )
            last = []
            until(
                lambda: last.append(self.browser.execute_script(places)) or len(last) > 30 and last[-30] == last[-1],
                "the layout rests",
            )
            self.browser.save_screenshot(os.path.join(folder, f"{name}.png"))

    def test_it_follows_a_fleet_and_opens_a_simulated_one(self):
        first = self.lab.node("lisbon", "--http", "0", "--data-dir", "lisbon", "--mqtt", "127.0.0.1:0")
        self.enterContext(socket.create_connection(first.ready()["mqtt"].split(":"))).sendall(MQTT_CONNECT)
        nodes = {
            name: self.lab.node(name, "--data-dir", name, join=first) for name in ("porto", "braga", "faro", "evora")
        }
        at = {"BOATO_NODE_NAME": "lisbon"}
        self.lab.run("topic", "create", "orders", "--order", "total", "--durability", "disk", env=at)
        self.lab.run("queue", "create", "invoices", env=at)
        for name in ("lisbon", *nodes):
            self.lab.sub(name, "sensors/temp", "orders", env={"BOATO_NODE_NAME": name})
        self.open(first)
        self.assertEqual(self.lab.run("pub", "sensors/temp", "21", env={"BOATO_NODE_NAME": "faro"}).code, 0)
        until(lambda: sorted(self.texts(".node text")) == sorted(["lisbon", *nodes]), "all names")
        for selector, text in (
            ("#problems", "No problems"),
            ("#topics td", "orders"),
            ("#queues td", "invoices"),
            ("#clients td", "meter-7"),
            (".rtt", " ms"),
        ):
            self.shows(selector, text)
        self.browser.find_element(By.NAME, "topic").send_keys("sensors/temp\n")
        self.shows("#traced", "Event 1 of faro")
        self.assertEqual(len(self.texts(".node.reached")), 5)
        self.picture("5")

        # The command line takes no such name for a node, but the library does.
        script = f"import boato, sys\npeer = boato.Peer('{first.address}', name='{HOSTILE}')\nsys.stdin.read()"
        Process(self.lab, "hostile", ["/usr/bin/python3", "-c", script], stdin=subprocess.PIPE, env=library_variables())
        self.lab.run("topic", "create", "<img src=x>", env=at)
        self.shows(".node text", HOSTILE)
        self.shows("#topics td", "<img src=x>")
        self.assertEqual(self.texts("body script, body img"), [])

        nodes["braga"].kill()
        self.shows("#problems", "braga does not answer")
        self.assertEqual(self.texts(".node.down text"), ["braga"])
        self.picture("killed")

        for size in (50, 1000) if "BOATO_SCREENSHOTS" in os.environ else (50,):
            with open(self.lab.path(f"{size}.json"), "wb") as file:
                self.lab.run("sim", "topo", "quiet-1000", "--peers", str(size), "--at", "25s", "--format", "json",
                             stdout=file, within=300)
            self.browser.find_element(By.ID, "file").send_keys(self.lab.path(f"{size}.json"))
            self.shows("#summary", f"{size} nodes")
            self.browser.find_element(By.ID, "search").clear()
            self.browser.find_element(By.ID, "search").send_keys("peer 17")
            self.shows("#selected h2", "peer 17 ")
            self.picture(str(size))
        self.assertEqual([entry for entry in self.browser.get_log("browser") if "favicon" not in entry["message"]], [])


if __name__ == "__main__":
    main()
