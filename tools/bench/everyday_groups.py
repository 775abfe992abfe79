# SPDX-License-Identifier: Apache-2.0
"""Groups of processes for tools/bench/everyday. Each group runs one system in a network namespace of its own."""
import itertools
import os
import sys
import time
from collections.abc import Sequence
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Any

from compare_runs import OURS, Failed
from order_systems import PATIENCE, Member, end

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests"))
from harness import await_links, create_topic, network  # type: ignore[import]  # noqa: E402

TOPIC = "bench/0"
WARM_UP_ROUNDS = 10


@dataclass(frozen=True)
class Usage:
    """Packets and bytes include the headers and the acknowledgements of TCP/IP."""

    cpu_us: float
    packets: float
    bytes: float

    def since(self, earlier: "Usage", divisor: float) -> "Usage":
        return Usage(*((now - then) / divisor for now, then in zip(astuple(self), astuple(earlier))))


@dataclass(frozen=True)
class Round:
    """Events that are published together. `end` is the time at which one more event would be due."""

    number: int
    events: int
    end: float


def sleep_until(moment: float) -> None:
    time.sleep(max(0.0, moment - time.monotonic()))


class Group:
    """The processes end with the lab."""

    def __init__(self, lab: Any, bin_folder: Path, system: str) -> None:
        self.lab, self.bin, self.system = lab, bin_folder, system
        self.space = network.Namespace(lab.resources)
        self.space.sh("ip link set lo up")
        self.pids: list[int] = []
        self.publishers: list[Member] = []
        self.mode = "same"  # see the command `publish` in everyday_peer.hpp
        self.rounds = itertools.count(1)

    def add_peer(self, port: int, others: Sequence[int]) -> Member:
        program = self.bin / ("boato-bench-everyday" if self.system in OURS else "bench-everyday-peers")
        peer = Member([*self.space.enter, str(program), self.system, str(port), *map(str, others)], None)
        self.lab.resources.callback(end, peer.process)
        self.pids.append(peer.process.pid)
        return peer

    def usage(self) -> Usage:
        cpu_ns = sum(time.clock_gettime_ns(~pid << 3 | 2) for pid in self.pids)  # see clock_getcpuclockid()
        devices = Path(f"/proc/{self.space.holder.pid}/net/dev").read_text()
        size, packets = devices.partition(" lo:")[2].split()[:2]
        return Usage(cpu_ns / 1000, int(packets), int(size))

    def begin_round(self, start: float, rate: float, seconds: float, mode: str | None = None) -> Round:
        """Each publisher sends `rate` events a second. The events of all publishers are evenly spaced."""
        count, number = max(1, round(rate * seconds)), next(self.rounds)
        for index, peer in enumerate(self.publishers):
            first = start + (index + 0.5) / len(self.publishers) / rate
            peer.post(f"publish {number} {int(first * 1e9)} {int(1e9 / rate)} {count} {mode or self.mode}")
        return Round(number, count * len(self.publishers), start + count / rate)

    def finish_round(self, round_: Round) -> None:
        sleep_until(round_.end)
        for peer in self.publishers:
            peer.answer(4 * PATIENCE)

    def verify(self, round_: Round) -> None:
        """Raises Failed unless all events of the round have arrived."""
        raise NotImplementedError


class Audience(Group):
    """Publishers and subscribers of default topics.

    boato's peers join the first one. zenoh's peers do not forward, so each of them connects to every publisher.
    """

    def __init__(self, lab: Any, bin_folder: Path, system: str, publishers: int, subscribers: int,
                 scope: str = "one") -> None:
        """With `subscribers` 0, the publishers subscribe."""
        super().__init__(lab, bin_folder, system)
        ports = [lab.port() for _ in range(publishers + subscribers)]
        seeds = 1 if system in OURS else publishers
        peers = [self.add_peer(ports[0], [])]
        peers[0].open()
        peers += [self.add_peer(port, ports[:min(index, seeds)]) for index, port in enumerate(ports) if index]
        self.publishers, self.subscribers = peers[:publishers], peers[publishers:] or peers
        for peer in self.subscribers:
            peer.ask(f"subscribe {scope}")
        for peer in self.publishers[1:]:
            peer.open()
        self.warm_up()

    def warm_up(self) -> None:
        """Publishes until a whole round arrives, because zenoh does not confirm a subscription."""
        for _ in range(WARM_UP_ROUNDS):
            round_ = self.begin_round(time.monotonic(), rate=2, seconds=0)
            self.finish_round(round_)
            if not self.missing(round_, within=2):
                return
        raise Failed(f"{self.system}: not all subscribers receive the events of all publishers")

    def missing(self, round_: Round, within: float) -> int:
        deadline = time.monotonic() + within
        while True:
            counts = [peer.ask(f"received {round_.number}") for peer in self.subscribers]
            if any(count["events"] != count["distinct"] for count in counts):
                raise Failed(f"{self.system} has delivered an event twice")
            missing: int = sum(round_.events - count["distinct"] for count in counts)
            if not missing or time.monotonic() > deadline:
                return missing
            time.sleep(0.2)

    def verify(self, round_: Round) -> None:
        if missing := self.missing(round_, within=10):
            raise Failed(f"{self.system} has lost {missing} of {round_.events * len(self.subscribers)} deliveries")


class Replicas(Group):
    """Three servers that store an ordered topic on disk, and a separate publisher that waits for each receipt."""

    def __init__(self, lab: Any, bin_folder: Path, system: str) -> None:
        super().__init__(lab, bin_folder, system)
        self.mode, self.published = "stored", 0

    def add_publisher(self, server_port: int) -> str:
        """Returns the name of the leader, if the system reports it."""
        self.publishers = [self.add_peer(self.lab.port(), [server_port])]
        return str(self.publishers[0].ask("open", 2 * PATIENCE)["leader"])

    def finish_round(self, round_: Round) -> None:
        super().finish_round(round_)
        self.published += round_.events

    def verify(self, round_: Round) -> None:
        if (stored := self.publishers[0].ask("stored")["stored"]) != self.published:
            raise Failed(f"{self.system} holds {stored} of {self.published} events")


class BoatoReplicas(Replicas):
    """The nodes' topic decides whether events are signed, so the publisher opens it without a contract."""

    def __init__(self, lab: Any, bin_folder: Path, signed: bool) -> None:
        super().__init__(lab, bin_folder, "boato")
        self.counters = [Path(lab.path(f"{name}.syncs")) for name in ("abc" if signed else "def")]
        nodes: list[Any] = []
        for counter in self.counters:
            counter.write_bytes(bytes(8))
            counting = {"LD_PRELOAD": str(bin_folder / "libbench-sync-count.so"), "BENCH_SYNCS": str(counter)}
            nodes.append(lab.node(counter.stem, join=nodes[:1], disk=True, env=counting, enter=self.space.enter,
                                  program=str(bin_folder / "boato")))
        self.pids += [node.pid for node in nodes]
        create_on_three_disks(nodes, TOPIC, "--order", "total", *([] if signed else ["--unsigned"]))
        self.add_publisher(int(nodes[0].address.rpartition(":")[2]))

    def syncs(self) -> list[int]:
        return [int.from_bytes(counter.read_bytes(), sys.byteorder) for counter in self.counters]


class JetStreamReplicas(Replicas):
    """All links use TLS. The publisher's server matters, because a follower must forward each event."""

    def __init__(self, lab: Any, bin_folder: Path) -> None:
        super().__init__(lab, bin_folder, "jetstream")
        self.ports = {name: lab.port() for name in ("s1", "s2", "s3")}
        routes = {name: lab.port() for name in self.ports}
        tls = 'tls {{ ca_file: "{0}/ca.pem", cert_file: "{0}/cert.pem", key_file: "{0}/key.pem", timeout: 20 }}'
        tls = tls.format(os.environ["BENCH_TLS"])
        for name, port in self.ports.items():
            others = ", ".join(f"nats://localhost:{route}" for other, route in routes.items() if other != name)
            config = Path(lab.path(f"{name}.conf"))
            config.write_text(f'server_name: {name}\nlisten: "127.0.0.1:{port}"\n{tls}\n'
                              f'jetstream {{ store_dir: "{lab.path(name)}" }}\n'
                              f'cluster {{\nname: bench\nlisten: "127.0.0.1:{routes[name]}"\n{tls}\n'
                              f'routes: [{others}]\nno_advertise: true\n}}\n')
            self.pids.append(lab.start(name, "-c", str(config), enter=self.space.enter, program="nats-server").pid)
        self.leader = self.add_publisher(self.ports["s1"])

    def connect(self, to_leader: bool) -> None:
        """Replaces the publisher with one at the leader, or at a follower."""
        end(self.publishers[0].process)
        self.pids.remove(self.publishers[0].process.pid)
        port = next(port for name, port in self.ports.items() if (name == self.leader) == to_leader)
        if self.add_publisher(port) != self.leader:
            raise Failed("the leader of the JetStream stream has changed")


def create_on_three_disks(nodes: list[Any], topic: str, *options: str) -> None:
    await_links(nodes)
    create_topic(nodes, topic, "--durability", "disk", "--replicas", "3", *options)
    nodes[0].need(lambda: len(nodes[0].info(topic)["replicas"]) == 3, f"three replicas of {topic}")
