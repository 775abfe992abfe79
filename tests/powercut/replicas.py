# SPDX-License-Identifier: Apache-2.0
"""Three replicas of one topic on disk, as processes on this host, and who publishes to them."""
import os

from disks import Disk, PlainFolder
from harness import Lab, as_lines, await_links, create_topic, kill_all
from judge import Verdict

NAMES = ["a", "b", "c"]
TOPIC = "ledger"
READ_WITHIN = 600  # seconds for a reader of everything


class Replicas:
    def __init__(self, options):
        self.options, self.lab = options, Lab()
        self.nodes, self.addresses = {}, {name: self.lab.address() for name in NAMES}
        size = (1 << 30) + options.events * 1500  # a store refuses events when little room is left
        self.disks = {n: Disk(self.lab.path(n), size) if options.cut == "power" else PlainFolder(self.lab.path(n)) for n in NAMES}
        for disk in self.disks.values():
            self.lab.resources.callback(disk.close)

    def data(self, name):
        return os.path.join(self.disks[name].path, "data")

    def launch(self, name, join=None, **more):
        """Does not wait for it."""
        self.nodes[name] = self.lab.node(name, "--data-dir", self.data(name), "--set", "log.level=warn", join=join, wait=False,
                                         listen=self.addresses[name], **more)
        return self.nodes[name]

    def start(self, names=NAMES, join=None, **more):
        for name in names:
            self.launch(name, join, **more).ready()
            join = join or self.nodes[name]

    def found(self):
        await_links(self.nodes.values())
        create_topic(list(self.nodes.values()), TOPIC, "--durability", "disk", "--retain", "30d",
                     "--order", getattr(self.options, "order", "fifo"))

    def cut(self):
        for disk in self.disks.values():
            disk.cut()
        kill_all(self.nodes.values())

    def restore(self):
        for disk in self.disks.values():
            disk.restore()
        self.start()


def publish(hosts, name, count, until, *more):
    """Numbers from 1 on; killed at a random moment by whoever called."""
    return hosts.lab.start(name, "pub", TOPIC, "--lines", "--json", "--join", hosts.nodes[until].address, *more,
                           stdin=as_lines(range(1, count + 1)))


def read_all(hosts, at, receipts, as_guest=True):
    """What a reader from the beginning gets, beside what was acknowledged. It joins at the node `at`."""
    out = hosts.lab.path("read")
    with open(out, "wb") as file:
        client, join = (hosts.lab, ("--join", hosts.nodes[at].address)) if as_guest else (hosts.nodes[at], ())
        done = client.run("sub", TOPIC, "--from", "beginning", "--exit-at-end", "--format", "%P %s %p\n", *join,
                          stdout=file, within=READ_WITHIN)
    if done.code != 0:
        print(f"the reader ended with {done.code}: {done.error.strip()}")
    with open(out, encoding="ascii") as lines:
        verdict = Verdict().judge(receipts, lines)
    return verdict, verdict.good and done.code == 0
