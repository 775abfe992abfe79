# SPDX-License-Identifier: Apache-2.0
"""The measurements of tools/bench/everyday. docs/design/measurements.md describes the method of each row."""
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from compare_runs import Failed, run_library
from everyday_groups import (Audience, BoatoReplicas, Group, JetStreamReplicas, Round, Usage, create_on_three_disks,
                             sleep_until)
from everyday_table import Line

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests"))
from harness import Control, Lab  # type: ignore[import]  # noqa: E402

Result = TypeVar("Result")
Figures = dict[str, list[float]]  # by system, one for each turn
# The durations are in seconds.
SETTLE, LEAD_IN, WINDOW, IDLE_WINDOW, NAMES_WINDOW, COMPARE_WINDOW = 12, 1, 4, 10, 10, 2
RECEIPTS_PER_TURN = 40
NAME_AUDIENCES = (6, 12, 24)
BESIDE_ZENOH = ("boato", "boato-unsigned", "zenoh")


@dataclass(frozen=True)
class Setup:
    bin: Path
    systems: tuple[str, ...]  # those that are installed
    turns: int
    scale: float  # multiplies the durations

    def among(self, *systems: str) -> list[str]:
        return [system for system in systems if system in self.systems]

    def alternate(self, runs: Mapping[str, Callable[[], Result]]) -> dict[str, list[Result]]:
        turns = [{name: run() for name, run in runs.items()} for _ in range(self.turns)]
        return {name: [turn[name] for turn in turns] for name in runs}


def pick(results: Mapping[str, Sequence[Result]], figure: Callable[[Result], float]) -> Figures:
    return {system: list(map(figure, turns)) for system, turns in results.items()}


def beside_zenoh(title: str, unit: str, figures: Figures, goal: float, unsigned_goal: float | None = None,
                 more_is_better: bool = False) -> Iterator[Line]:
    for system, limit in (("boato", goal), ("boato-unsigned", unsigned_goal)):
        if system in figures:
            yield Line(title, unit, figures[system], "zenoh", figures.get("zenoh"), limit, more_is_better,
                       signed=system == "boato")


def steady_cost(setup: Setup, group: Group, rate: float) -> tuple[Usage, int]:
    """Returns the usage per event, and the number of all events that were published.

    The window opens and closes while events flow, so it includes its share of delayed acknowledgements.
    """
    lead_in = group.begin_round(time.monotonic() + 0.05, rate, LEAD_IN * setup.scale)
    measured = group.begin_round(lead_in.end, rate, WINDOW * setup.scale)
    group.finish_round(lead_in)
    before = group.usage()
    group.finish_round(measured)
    usage = group.usage().since(before, measured.events)
    group.verify(lead_in)
    group.verify(measured)
    return usage, lead_in.events + measured.events


def median_receipt_us(control: Any, topic: str) -> float:
    times = []
    for _ in range(RECEIPTS_PER_TURN):
        began = time.monotonic()
        item = control.ask(topic=topic, payload="x" * 200)
        times.append(time.monotonic() - began)
        if item.get("t") != "receipt" or not item.get("stored_by"):
            raise Failed(f"no other node has confirmed an event of the topic {topic}: {item}")
    return 1e6 * statistics.median(times)


def receipts(setup: Setup) -> Iterator[Line]:
    with Lab() as lab:
        nodes = lab.start_nodes("abc", disk=True, program=str(setup.bin / "boato"))
        create_on_three_disks(nodes, "disk")
        subscriber = nodes[1].sub("default")
        nodes[0].run("pub", "default", "first", "--wait-subs", "1").ok()
        control = Control(lab, nodes[0].name)
        times = setup.alternate({topic: partial(median_receipt_us, control, topic) for topic in ("default", "disk")})
        events = setup.turns * RECEIPTS_PER_TURN
        subscriber.need(lambda: len(subscriber.objects("event")) == 1 + events, "all events of the default topic")
        if (stored := len(nodes[1].history("disk"))) != events:
            raise Failed(f"the disk topic holds {stored} of {events} events")
    yield Line("One receipt in a default topic", "µs", times["default"], "three disks", times["disk"], 1)


def name_bytes(setup: Setup, groups: list[Audience], mode: str) -> list[float]:
    """Returns the bytes per event of each group. They include what follows the last event, for as long again."""
    seconds = NAMES_WINDOW * setup.scale
    before = [group.usage() for group in groups]
    rounds: list[Round] = [group.begin_round(time.monotonic(), 10, seconds, mode) for group in groups]
    for group, round_ in zip(groups, rounds):
        group.finish_round(round_)
    time.sleep(seconds)
    sizes = [group.usage().since(earlier, round_.events).bytes
             for group, earlier, round_ in zip(groups, before, rounds)]
    for group, round_ in zip(groups, rounds):
        group.verify(round_)
    return sizes


def new_names(setup: Setup) -> Iterator[Line]:
    old: dict[int, list[float]] = {size: [] for size in NAME_AUDIENCES}
    new: dict[int, list[float]] = {size: [] for size in NAME_AUDIENCES}
    for _ in range(setup.turns):
        # Each turn has new peers, because the upkeep of earlier names would raise the cost of the old name.
        with Lab() as lab:
            groups = [Audience(lab, setup.bin, "boato", 1, size, scope="all") for size in NAME_AUDIENCES]
            time.sleep(SETTLE * setup.scale)
            for mode, results in (("same", old), ("new", new)):
                for size, cost in zip(NAME_AUDIENCES, name_bytes(setup, groups, mode)):
                    results[size].append(cost)
    for size in NAME_AUDIENCES:
        yield Line(f"First event of a new name, {size} pattern subscribers", "B", new[size], "old name", old[size],
                   5 if size == 12 else None)
    few, many = NAME_AUDIENCES[0], NAME_AUDIENCES[-1]
    yield Line(f"The same per subscriber, with {many} (linear: 1)", "B", [cost / many for cost in new[many]],
               f"with {few}", [cost / few for cost in new[few]])


def steady_audiences(setup: Setup, publishers: int, subscribers: int, rate: float) -> dict[str, list[Usage]]:
    with Lab() as lab:
        groups = [Audience(lab, setup.bin, system, publishers, subscribers) for system in setup.among(*BESIDE_ZENOH)]
        time.sleep(SETTLE * setup.scale)
        results = setup.alternate({group.system: partial(steady_cost, setup, group, rate) for group in groups})
    return {system: [usage for usage, _ in turns] for system, turns in results.items()}


def ten_a_second(setup: Setup) -> Iterator[Line]:
    results, title = steady_audiences(setup, 1, 8, 10), "1 to 8 at 10 events/s"
    yield from beside_zenoh(f"{title}, CPU per event", "µs", pick(results, lambda usage: usage.cpu_us), 1.3)
    yield from beside_zenoh(f"{title}, packets per event", "", pick(results, lambda usage: usage.packets), 1.2)


def thirty_peers(setup: Setup) -> Iterator[Line]:
    results, title = steady_audiences(setup, 30, 0, 1), "30 peers at 1 event/s each"
    yield from beside_zenoh(f"{title}, CPU per event", "µs", pick(results, lambda usage: usage.cpu_us), 1.5)
    yield from beside_zenoh(f"{title}, bytes per event", "B", pick(results, lambda usage: usage.bytes), 1.7)


def idle_peer(setup: Setup) -> Iterator[Line]:
    """Idle groups hardly disturb each other, so they share their windows."""
    seconds = IDLE_WINDOW * setup.scale
    with Lab() as lab:
        groups = [Audience(lab, setup.bin, system, 1, 8) for system in setup.among("boato", "zenoh")]
        time.sleep(SETTLE * setup.scale)
        figures: Figures = {group.system: [] for group in groups}
        for _ in range(setup.turns):
            start, before = time.monotonic(), [group.usage() for group in groups]
            sleep_until(start + seconds)
            for group, earlier in zip(groups, before):
                figures[group.system].append(group.usage().since(earlier, seconds * len(group.pids)).cpu_us)
        for group in groups:  # A peer that has lost its links would be cheap too.
            last = group.begin_round(time.monotonic(), rate=10, seconds=0)
            group.finish_round(last)
            group.verify(last)
    yield from beside_zenoh("An idle peer, CPU per second", "µs", figures, 2)


def stored_event(setup: Setup) -> Iterator[Line]:
    syncs: dict[str, list[float]] = {system: [] for system in setup.among("boato", "boato-unsigned")}

    def run_boato(system: str, group: BoatoReplicas) -> float:
        before = group.syncs()
        usage, events = steady_cost(setup, group, 50)
        counts = [now - earlier for now, earlier in zip(group.syncs(), before)]
        if not all(counts):
            raise Failed("a replica has not synced, or libbench-sync-count.so does not see its calls")
        syncs[system].append(max(counts) / events)
        return usage.cpu_us

    def run_jetstream(group: JetStreamReplicas, to_leader: bool) -> float:
        group.connect(to_leader)
        return steady_cost(setup, group, 50)[0].cpu_us

    with Lab() as lab:
        runs = {system: partial(run_boato, system, BoatoReplicas(lab, setup.bin, system == "boato"))
                for system in syncs}
        if "jetstream" in setup.systems:
            servers = JetStreamReplicas(lab, setup.bin)
            runs |= {role: partial(run_jetstream, servers, role == "leader") for role in ("follower", "leader")}
        time.sleep(SETTLE * setup.scale)
        cpu = setup.alternate(runs)
    title = "Ordered disk event at 50/s"
    for system, counts in syncs.items():
        signed = system == "boato"
        yield Line(f"{title}, syncs at the busiest replica", "", counts, goal=1 if signed else None, signed=signed)
        for role in ("follower", "leader"):
            yield Line(f"{title}, CPU", "µs", cpu[system], f"JetStream via {role}", cpu.get(role),
                       1.3 if signed else None, signed=signed)


def library_runs(setup: Setup, *work: str) -> dict[str, list[dict[str, float]]]:
    arguments = [*work, "--seconds", str(COMPARE_WINDOW * setup.scale), "--json"]
    return setup.alternate({system: partial(run_library, system, str(setup.bin), arguments)
                            for system in setup.among(*BESIDE_ZENOH)})


def latency(setup: Setup) -> Iterator[Line]:
    results, title = library_runs(setup, "--payload", "200", "--rate", "10000"), "Latency at 10,000 events/s"
    yield from beside_zenoh(f"{title}, p50", "µs", pick(results, lambda run: run["p50_us"]), 1.6, 1)
    yield from beside_zenoh(f"{title}, p99", "µs", pick(results, lambda run: run["p99_us"]), 1.5, 1)


def throughput(setup: Setup) -> Iterator[Line]:
    for kib in (1, 16):
        rates = pick(library_runs(setup, "--payload", str(kib << 10)), lambda run: run["events_per_s"])
        yield from beside_zenoh(f"Events of {kib} KiB, 1 to 1", "/s", rates, 1, 1.3, more_is_better=True)


ROWS = dict(enumerate((receipts, new_names, ten_a_second, thirty_peers, idle_peer, stored_event, latency, throughput),
                      start=1))
ROWS_IN_NAMESPACES = range(2, 7)
