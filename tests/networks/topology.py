#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The topology tools name the causes that are planted in an overlay of three sites.

With BOATO_SCREENSHOTS=FOLDER, the first test also saves what the console shows.
"""
import os
import re
import signal

from browser import Browser
from delivery import NetworkTest, main
from harness import Proxy, as_lines, create_topic, payloads, until

PLAIN = ("--set", "node.storage=false")
NARROW = "root tbf rate 128kbit burst 4kb latency 300ms"


def at(site):
    return "--set", f"node.site={site}"


def names(peers):
    return [peer["name"] for peer in peers]


def throttle(segment, node):
    """Narrows the way from the segment to the node, and returns the name of that device."""
    device = f"p{node.machine.holder.pid}e0"
    segment.sh(f"tc qdisc replace dev {device} {NARROW}")
    return device


class Sites(NetworkTest):
    """The mill's nodes reach the city only through mill-gate. The port's node has a link of its own to the city."""

    def setUp(self):
        super().setUp()
        self.wan, self.mill_lan = self.net.segment(), self.net.segment()
        self.city = []
        for name in ("city-1", "city-2", "city-3"):
            self.city.append(self.net.machine(name, self.wan).node(*at("city"), "--http", "0", join=self.city[:1],
                                                                   disk=True))
        self.first = self.city[0]
        self.gate = self.net.machine("mill-gate", self.wan, self.mill_lan).node(*at("mill"), *PLAIN, join=[self.first])
        self.mill = [self.net.machine(name, self.mill_lan).node(*at("mill"), *PLAIN, join=[self.gate])
                     for name in ("mill-1", "mill-2")]

    def await_nodes(self, count):
        until(lambda: self.stats()["answered"] == count, f"{count} nodes answer")

    def stats(self):
        return self.first.run("topo", "stats", "--json").ok().objects()[0]

    def health(self, key, kind):
        return [item for item in self.first.run("health", "--json").objects()[0][key] if item["kind"] == kind]

    def changes(self, kind):
        items = self.first.run("topo", "diff", "--since", "10m", "--json").objects()
        return [item for item in items if item.get("kind") == kind]

    def look(self, view, selector, *words):
        proxy = Proxy(self.lab)
        proxy.forward_to_port(int(self.first.http_address().split(":")[1]), self.first.machine)
        self.page.open(self.first, view, address=proxy.address)
        self.page.shows(selector, *words)
        self.assertEqual(self.page.errors(), [])
        if folder := os.environ.get("BOATO_SCREENSHOTS"):
            self.page.shows("#timeline", "joined")
            self.page.save(os.path.join(folder, f"{selector.strip('#')}.png"))

    def test_four_questions(self):
        self.page = Browser(self.lab)
        self.port = self.net.machine("port-1", self.wan).node(*at("port"), *PLAIN, join=[self.first])
        self.await_nodes(7)
        self.whose_loss_splits_the_overlay()
        self.which_link_is_the_bottleneck()
        self.why_did_it_not_get_the_event()
        self.what_has_changed()

    def whose_loss_splits_the_overlay(self):
        (cut,) = self.stats()["cut_nodes"]
        self.assertEqual((cut["name"], names(cut["cut_off"])), ("mill-gate", ["mill-1", "mill-2"]))
        self.need_exit(self.first.run("nodes", "check", "mill-gate"), 3, "only connection to mill-1, mill-2")
        self.first.run("nodes", "check", "mill-1").ok()
        (risk,) = self.health("risks", "cut_node")
        self.assertEqual(names(risk["subjects"] + risk["related"]), ["mill-gate", "mill-1", "mill-2"])
        self.look("topology?node=mill-1", "#risks", "Cut node: mill-gate")
        self.assertEqual(self.page.texts(".node:has(.ring)"), ["mill-gate: device, up"])
        gate = self.page.find(".node:has(.ring)").get_attribute("transform")[len("translate("):-1]
        drawn = "".join(path.get_attribute("d") or "" for path in self.page.find_all("#graph .link.relayed"))
        self.assertEqual({f"L{gate}L" in link for link in drawn.split("M")[1:]}, {True}, "all pass the gateway")

    def which_link_is_the_bottleneck(self):
        create_topic(self.city, "camera", "--durability", "disk")
        sub = self.port.sub("camera")
        device = throttle(self.wan, self.port)
        self.city[1].run("pub", "camera", "--lines", stdin=as_lines(f"{n:<1000}" for n in range(2000))).ok()
        last = self.city[1].run("pub", "camera", "last", "--json").ok().objects()[-1]["id"]
        problem = until(lambda: self.health("problems", "link_saturated"), "health names the link")[0]
        self.assertRegex(problem["detail"], r"city-\d -> port-1.*mostly of camera.*delays the subscribers at port-1")
        busiest = until(lambda: [link for link in self.first.run("topo", "links", "--json").ok().objects()[:1]
                                 if link["saturated"] and link["topics"]], "the link comes first")[0]
        self.assertEqual((busiest["to_name"], busiest["delayed"], busiest["topics"][0]["topic"]),
                         ("port-1", ["port-1"], "camera"))
        self.assertGreater(busiest["backlog_bytes"], 0)
        until(lambda: re.search(r"(?m)^port-1 .*behind the saturated link city-\d -> port-1",
                                self.first.run("trace", "camera", last).ok().text), "a trace names it too")
        # The topic's rate is what the link carries, and not what the publisher has queued on it.
        self.assertLess(busiest["topics"][0]["bytes_per_s"], 2 * busiest["sent_bytes_per_s"])
        self.look("topology?load=1", "#links", "port-1", "saturated")
        until(lambda: [c for c in self.changes("problem") if "Link saturated" in c["detail"]], "the timeline has it")
        self.wan.sh(f"tc qdisc del dev {device} root")
        sub.need(lambda: len(sub.lines()) > 2000, "all events")

    def why_did_it_not_get_the_event(self):
        create_topic([self.first, self.port, *self.mill], "alarms")
        pump = self.net.machine("pump", self.wan).node("--leaf", join=[self.city[2]])
        near, frozen, leaf = self.city[1].sub("alarms"), self.city[2].sub("alarms"), pump.sub("alarms")
        self.port.sub("alarms", "--where", "level > 3 AND zone = 'a'")
        for node in self.mill:
            node.sub("alarms")
        self.first.run("pub", "alarms", "test", "--wait-subs", "6").ok()
        frozen.need(lambda: payloads(frozen), "the first event")
        frozen.send(signal.SIGSTOP)
        self.gate.machine.silence()
        until(lambda: len(self.first.run("peers", "--topic", "alarms").text.splitlines()) <= 6, "the mill is given up")
        event = self.first.run("pub", "alarms", "fire", "--attr", "level:i64=2", "--attr", "zone=a",
                               "--json").ok().objects()[-1]["id"]
        for sub in (near, leaf):
            sub.need(lambda sub=sub: "fire" in payloads(sub), "the event")
        self.first.sub("alarms")
        wanted = {"city-1": "before_start", "city-2": "consumed", "city-3": "waiting", "mill-1": "unknown",
                  "mill-2": "unknown", "port-1": "filtered", "pump": "consumed"}
        for command in (("trace", "alarms", event), ("topo", "tree", "alarms")):
            items = self.first.run(*command, "--json").ok().objects()
            self.assertEqual({item["name"]: item["verdict"] for item in items if "verdict" in item}, wanted)
            text = self.first.run(*command).ok().text
            self.assertRegex(text, r"(?m)^port-1 .*filtered: the event fails level > 3 \(level = 2\)")
            self.assertIn("2 unknown. No answer from 1 other peer, which may subscribe: mill-gate.", text)
        self.assertIn("2 did not answer", text)
        self.look(f"topology?topic=alarms&event={event}", "#verdicts", "waiting in its program", "level > 3", "mill-2")
        self.page.shows("#caption", "7 subscriptions: 2 consumed, 1 filtered, 1 before its start")

    def what_has_changed(self):
        until(lambda: any("mill-gate" in change["subjects"] for change in self.changes("down")), "the gateway is down")
        self.gate.machine.unsilence()
        until(lambda: any("mill-gate" in change["subjects"] for change in self.changes("up")), "the gateway is back")
        self.page.driver.get("about:blank")
        self.first.restart()
        changed = self.first.run("topo", "diff", "--since", "10m")
        self.assertEqual(changed.code, 7)
        for row in (r"joined +.*city-2", r"problem +city-\d -> port-1 +Link saturated", r"attached +pump",
                    r"down +.*mill-gate.*unreachable from city-1", r"started +city-1"):
            self.assertRegex(changed.text, row)
        self.look("topology?all=1", "#timeline", "Link saturated", "mill-gate")

    def flood(self, publisher, subscriber, narrow):
        """Calls `narrow` once the subscriber gets events, and then publishes more than the narrow link carries."""
        sub = subscriber.sub("camera")
        publisher.run("pub", "camera", "first", "--wait-subs", "1").ok()
        sub.need(sub.lines, "the first event")
        narrow()
        publisher.spawn("pub", "camera", "--lines", "--rate", "100", "-W", "200s",
                        stdin=as_lines(f"{n:<1000}" for n in range(9000)))

    def await_saturation(self, link, subscriber):
        pattern = f"{link}.*delays the subscribers at {subscriber}"
        until(lambda: any(re.search(pattern, each["detail"]) for each in self.health("problems", "link_saturated")),
              "health names the link")

    def test_a_full_link_behind_a_relay(self):
        self.flood(self.first, self.mill[0], lambda: throttle(self.mill_lan, self.mill[0]))
        self.await_saturation("-> mill-1", "mill-1")

    def test_the_full_uplink_of_a_leaf(self):
        leaf = self.net.machine("cam", self.wan).node("--leaf", join=[self.city[2]])
        self.flood(leaf, self.city[1], lambda: leaf.machine.sh(f"tc qdisc replace dev eth0 {NARROW}"))
        self.await_saturation(r"cam -> city-\d", "city-2")

    def test_a_gateway_behind_a_full_link_may_not_stop(self):
        self.await_nodes(6)
        self.flood(self.first, self.mill[0], lambda: throttle(self.wan, self.gate))
        self.await_saturation("-> mill-", "mill-1")
        self.need_exit(self.first.run("nodes", "check", "mill-gate"), 3, "only connection to mill-1, mill-2")

    def test_a_second_gateway_ends_the_risk(self):
        self.net.machine("mill-gate-2", self.wan, self.mill_lan).node(*at("mill"), *PLAIN, join=[self.gate])
        self.await_nodes(7)
        self.assertEqual(self.stats()["cut_nodes"], [])
        self.first.run("nodes", "check", "mill-gate").ok()

    def test_a_gateway_that_relays_nothing_is_no_substitute(self):
        self.net.machine("mill-wall", self.wan, self.mill_lan).node(*at("mill"), *PLAIN, "--set", "network.relay=false",
                                                                    join=[self.gate])
        self.await_nodes(7)
        self.assertEqual(names(self.stats()["cut_nodes"]), ["mill-gate"])

    def test_a_single_link_between_sites(self):
        wire = self.net.segment()
        self.city[2].machine.plug(wire)
        self.net.machine("farm-1", wire).node(*at("farm"), *PLAIN, join=[self.city[2]])
        self.await_nodes(7)
        (link,) = self.stats()["single_links"]
        self.assertEqual([(end["name"], end["site"]) for end in link["ends"]], [("city-3", "city"), ("farm-1", "farm")])
        self.assertIn("city-3 -- farm-1", self.health("risks", "single_link")[0]["detail"])


if __name__ == "__main__":
    main()
