#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`boato sim run --topology` answers what a real overlay does with more nodes or after a loss."""
import itertools
import json
import pathlib
import shutil
from typing import Any

from harness import BUILD, SOURCE, LabTest, main, program

Json = dict[str, Any]
SIM = program("boato-sim")
ON_DISK = {"order": "total", "durability": "disk", "replicas": 3}


class Overlay:
    """Builds what `topo json` prints. A node's id is its name in capitals, and its site is its first letter."""

    def __init__(self, names: str) -> None:
        self.peers: dict[str, Json] = {
            name: {"id": name.upper(), "name": name, "site": name[0], "kind": "storage", "disk": True, "links": []}
            for name in names.split()}
        self.more: Json = {"topics": []}

    def link(self, ones: str, others: str = "", **fields: Any) -> "Overlay":
        pairs = itertools.product(ones.split(), others.split()) if others else itertools.combinations(ones.split(), 2)
        for pair in pairs:
            for end, other in (pair, pair[::-1]):
                self.peers[end]["links"].append({"peer": other.upper(), "rtt_us": 400, **fields})
        return self

    def topic(self, name: str, publishers: str, subscribers: str, rate: float = 2, size: int = 100,
              replicas: str = "", contract: Json | None = None) -> "Overlay":
        load = {"events_per_s": rate, "batches_per_s": rate, "bytes_per_s": rate * size}
        self.more["topics"].append({
            "name": name, "contract": contract or {}, "replicas": replicas.upper().split(),
            "publishers": [{"id": peer, **load} for peer in publishers.upper().split()],
            "subscribers": [{"id": peer, "filter": ""} for peer in subscribers.upper().split()]})
        return self

    def text(self) -> str:
        return json.dumps({"t": "topology", "peers": list(self.peers.values()), **self.more})


def behind_gateway() -> Overlay:
    """Only e1 has direct links to the site w. Most other pairs across the sites have no link at all."""
    overlay = Overlay("w1 w2 w3 w4 e1 e2 e3").link("w1 w2 w3 w4").link("e1 e2 e3")
    overlay.link("e1", "w1 w2 w3", rtt_us=40_000).link("e2", "w1 w2", relayed=True, rtt_us=41_000)
    return overlay.topic("news", "w1", "w2 w4 e2 e3")


def triangle() -> Overlay:
    return Overlay("a1 a2 a3").link("a1 a2 a3")


class WhatIf(LabTest):
    def sim(self, text: str | bytes, *args: str) -> Any:
        content = text.encode() if isinstance(text, str) else text
        return self.lab.run("run", "--topology", "-", "--quiet", *args, stdin=content, program=SIM)

    def forecast(self, overlay: Overlay, *args: str) -> Any:
        return json.loads(self.sim(overlay.text(), "--json", *args).ok().text)

    def test_delays_and_rates_come_from_the_file(self) -> None:
        result = self.forecast(Overlay("a1 b1").link("a1 b1", rtt_us=80_000).topic("t", "a1", "b1", 10, 5000))
        self.assertEqual(result["delivered"], result["expected"])
        self.assertAlmostEqual(result["expected"], 10 * result["measured_ms"] / 1000, delta=1)
        self.assertAlmostEqual(result["latency_ms"]["p50"], 40, delta=4)
        self.assertEqual(result["hops"], {"mean": 1, "max": 1})
        link = result["busiest_links"][0]
        self.assertEqual((link["from"], link["to"]), ("a1", "b1"))
        self.assertAlmostEqual(link["bytes_per_s"], 51_500, delta=1500)

    def test_a_site_stays_behind_its_gateway_at_any_scale(self) -> None:
        result = self.forecast(behind_gateway(), "--scale", "2", "--lose", "e1")
        self.assertEqual((result["nodes"], result["sites"], result["missing"]), (14, 2, []))
        self.assertEqual(result["busiest_nodes"][0]["name"], "e1")
        self.assertEqual(sorted(result["cut_off"]), ["e1#2", "e2", "e2#2", "e3", "e3#2"])
        (stalled,) = result["loss"]["stalled"]
        self.assertEqual(sorted(stalled["subscribers"]), ["e2", "e2#2", "e3", "e3#2"])
        self.assertEqual(result["loss"]["delivered"] * 2, result["loss"]["expected"])

    def test_the_cuts_of_the_file_count_without_relayed_links(self) -> None:
        overlay = Overlay("w1 w2 w3 e1 e2").link("w1 w2 w3").link("e1 e2").link("w1 e1")
        self.assertEqual(self.forecast(overlay, "--lose", "w1")["cut_off"], [])
        overlay.more["single_links"] = [{"ends": [{"id": "E1"}, {"id": "W1"}], "cut_off": [{"id": "E1"}, {"id": "E2"}]}]
        self.assertEqual(self.forecast(overlay, "--lose", "w1")["cut_off"], ["e1", "e2"])
        overlay.more = {"cut_nodes": [{"id": "E1", "cut_off": [{"id": "E2"}]}]}
        self.assertEqual(self.forecast(overlay, "--lose", "e1")["cut_off"], ["e2"])

    def test_nodes_behind_nats_need_the_public_ones(self) -> None:
        overlay = Overlay("a1 a2 a3 a4 a5").link("a1 a2").link("a1 a2", "a3 a4 a5").link("a3 a4", relayed=True)
        self.assertEqual(self.forecast(overlay, "--lose", "a1")["cut_off"], [])
        self.assertEqual(self.forecast(overlay, "--lose", "a1", "--lose", "a2")["cut_off"], ["a4", "a5"])

    def test_a_gateway_needs_no_listener(self) -> None:
        overlay = Overlay("w1 m1 e1").link("m1", "w1 e1").link("w1 e1", relayed=True)
        overlay.peers["m1"].update(addresses=[], kind="device")
        result = self.forecast(overlay, "--scale", "2")
        self.assertEqual((result["missing"], result["cut_off"]), ([], []))

    def test_a_topic_recovers_unless_it_loses_its_quorum(self) -> None:
        overlay = Overlay("a1 a2 a3 a4 b1 b2").link("a1 a2 a3 a4 b1 b2")
        overlay.topic("kept", "a3", "a4", replicas="a1 a2 b1", contract=ON_DISK)
        overlay.topic("stuck", "a3", "a4", replicas="a1 b1 b2", contract=ON_DISK)
        result = self.forecast(overlay, "--lose", "b")
        self.assertEqual(result["no_quorum"],
                         [{"topic": "stuck", "replicas": 3, "reachable": 1, "among_cut_off": False}])
        self.assertEqual(result["loss"]["stalled"],
                         [{"topic": "stuck", "subscribers": ["a4"], "expected": 120, "delivered": 0}])
        self.assertEqual((result["loss"]["peers"], result["cut_off"]), (["b1", "b2"], []))
        text = self.sim(overlay.text(), "--lose", "b1", "--lose", "b2").ok().text
        self.assertIn("stuck has 1 of its 3 replicas", text)
        self.assertLessEqual(len(text.splitlines()), 15)

    def test_a_silent_replica_is_down(self) -> None:
        overlay = triangle().topic("t", "a1", "a3", replicas="a1 a2 gone", contract=ON_DISK)
        overlay.more["silent"] = [{"id": "GONE", "name": "gone", "site": "a"}]
        result = self.forecast(overlay, "--lose", "a2")
        self.assertEqual((result["nodes"], result["missing"]), (3, []))
        self.assertEqual([topic["reachable"] for topic in result["no_quorum"]], [1])
        self.assertIn("nodes that did not answer are down: gone", result["assumptions"])

    def test_leaves_move_to_another_parent_and_guests_are_left_out(self) -> None:
        overlay = triangle().topic("t", "a1 guest", "sensor")
        overlay.peers["a2"]["leaves"] = [{"id": "SENSOR", "name": "sensor"}]
        overlay.peers["guest"] = {"id": "GUEST", "kind": "guest", "links": [{"peer": "A1"}]}
        result = self.forecast(overlay, "--lose", "a2")
        self.assertEqual((result["nodes"], result["leaves"], result["hops"]["max"]), (3, 1, 2))
        self.assertEqual(result["loss"]["delivered"], result["loss"]["expected"])
        self.assertGreater(result["loss"]["recovery_ms"], 1000)
        self.assertIn("the load of 1 guest is left out", result["assumptions"])

    def test_a_leaf_keeps_the_delay_and_the_capacity_of_its_link(self) -> None:
        overlay = triangle().topic("small", "a1", "far").topic("large", "a1", "thin", rate=10, size=5000)
        overlay.peers["a1"]["leaves"] = [{"id": "FAR", "name": "far", "rtt_us": 300_000}]
        overlay.peers["a2"]["leaves"] = [{"id": "THIN", "name": "thin", "saturated": True, "sent_bytes_per_s": 8000}]
        self.assertEqual([topic["subscribers"] for topic in self.forecast(overlay)["missing"]], [["thin"]])
        overlay.more["topics"].pop()
        self.assertAlmostEqual(self.forecast(overlay)["latency_ms"]["p50"], 150, delta=10)

    def test_a_load_that_is_too_heavy_is_lowered_and_says_so(self) -> None:
        result = self.forecast(Overlay("a1").topic("t", "a1", "", rate=1e6, size=4000))
        self.assertLess(result["load_share"], 0.01)
        self.assertIn("too much to simulate", result["assumptions"][-1])

    def test_a_filter_takes_its_measured_share(self) -> None:
        overlay = triangle().topic("t", "a1", "a2", rate=40, size=2000)
        overlay.more["topics"][0]["subscribers"][0].update(filter="room = 'lab'", events_per_s=4)
        result = self.forecast(overlay)
        self.assertEqual(result["delivered"], result["expected"])
        self.assertAlmostEqual(result["expected"] / result["events"], 0.1, delta=0.03)
        self.assertLess(result["bytes_per_s"], 40 * 2000 / 4)

    def test_a_saturated_link_limits_its_receiver(self) -> None:
        overlay = triangle().topic("t", "a1", "a2 a3", rate=20, size=5000)
        fast, slow = overlay.peers["a1"]["links"]
        fast["sent_bytes_per_s"] = 103_000
        slow.update(sent_bytes_per_s=16_000, saturated=True)
        result = self.forecast(overlay)
        (missing,) = result["missing"]
        self.assertEqual(missing["subscribers"], ["a3"])
        self.assertLess(missing["delivered"], missing["expected"] / 3)
        self.assertIn("saturated links show the capacity: 15.6 KiB/s into a3", result["assumptions"])

    def test_a_file_of_release_0_4_0_says_what_is_assumed(self) -> None:
        peers = [{"id": name, "name": name, "topics": 1, "links": [{"peer": "a", "active": True}]} for name in "abc"]
        saved = json.dumps({"t": "topology", "peers": peers}, indent=2).replace("\n", "\r\n").encode("utf-8-sig")
        text = self.sim(saved).ok().text
        for words in ("3 nodes", "100 %", "no sites", "no topics", "no round trips"):
            self.assertIn(words, text)

    def test_names_stay_text(self) -> None:
        overlay = triangle().topic("t", "a1", "a2")
        overlay.peers["a1"]["name"] = name = "a\x1b[2J\nb"
        self.assertIn(r"a\x1b[2J\x0ab -> a2", self.sim(overlay.text()).ok().text)
        self.assertEqual(self.forecast(overlay)["busiest_links"][0]["from"], name)
        self.need_exit(self.sim(overlay.text(), "--lose", name + "x"), 2, r"did you mean a\x1b[2J\x0ab")

    def test_a_lost_name_must_be_known_and_unique(self) -> None:
        overlay = Overlay("a twin-1 twin-2").link("a twin-1 twin-2")
        overlay.peers["twin-1"]["name"] = overlay.peers["twin-2"]["name"] = "twin"
        self.need_exit(self.sim(overlay.text(), "--lose", "twine"), 2, "no node or site 'twine'")
        self.need_exit(self.sim(overlay.text(), "--lose", "twin"), 2, "2 nodes", "TWIN-1, TWIN-2")
        self.need_exit(self.sim(overlay.text(), "--lose", "a"), 2, "node:a or site:a")
        self.need_exit(self.sim(overlay.text(), "--lose", "site:a", "--lose", "t"), 2, "no node running")
        self.assertEqual(self.forecast(overlay, "--lose", "node:a", "--lose", "TWIN-2")["loss"]["peers"], ["a", "twin"])

    def test_bad_files_get_one_line(self) -> None:
        good = triangle().topic("t", "a1", "a2").text()
        many = json.dumps({"peers": [{"id": str(n)} for n in range(5001)]})
        for text, words in (("", "is empty"), (good[:-9], "ends inside"), ("[]", "JSON object"), ("{}", "'peers'"),
                            ('{"peers":[]}', "lists no node"), (good + good, "text follows"), (many, "5,000 peers"),
                            (good.replace('"A2", "name"', '"A1", "name"'), "'A1' twice"),
                            (good.replace('"events_per_s": 2', '"events_per_s": -2'), "'events_per_s'"),
                            (good.replace('"contract": {}', '"contract": {"order": "best"}'), "'order'")):
            self.need_exit(self.sim(text), 2, words)
        self.need_exit(self.sim(good, "--scale", "2000"), 2, "6,000 peers", "--scale")
        self.need_exit(self.lab.run("run", "--topology", "absent", program=SIM), 2, "absent cannot be read")
        self.need_exit(self.lab.run("run", program=SIM), 2, "--topology")

    def test_a_scenario_begins_with_the_summary(self) -> None:
        text = self.lab.run("run", f"{SOURCE}/tools/sim/scenarios/mutants/calm.sim", program=SIM).ok().text
        summary, _, figures = text.partition("\n\n")
        self.assertEqual([line[:15].strip() for line in summary.splitlines()],
                         ["overlay", "delivery", "latency", "hops", "traffic", "busiest links", "busiest nodes",
                          "checks"])
        self.assertIn("latency_p99", figures)

    def test_an_installed_program_uses_its_own_scenarios(self) -> None:
        prefix = pathlib.Path(self.lab.path("prefix"))
        self.lab.run("--install", BUILD, "--prefix", prefix, "--component", "scenarios", program="cmake").ok()
        (prefix / "bin").mkdir()
        installed = shutil.copy(SIM, prefix / "bin")
        listed = self.lab.run("list", program=installed).ok().text
        self.assertEqual(listed, self.lab.run("list", program=SIM).ok().text)
        (prefix / "share/boato/scenarios/mine.sim").write_text("peers = 3\n")
        self.assertIn("3 nodes", self.lab.run("run", "mine", program=installed).ok().text)


if __name__ == "__main__":
    main()
