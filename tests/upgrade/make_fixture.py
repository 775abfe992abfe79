#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Makes a fixture of stored.py with the released program in $BOATO_BIN.

  BOATO_BIN=OLD_BUILD/bin tests/upgrade/make_fixture.py RELEASE

The archive holds three data folders, their network key, an export file and expected.json.
Since release 0.3.0, it also holds a backup.
Since release 0.4.0, it also holds the folders of a device, of an interrupted restore and of a gateway.
The file expected.json records the commands and what the released program read back.
The keys in the archive protect nothing.
"""
import json
import lzma
import os
import sys
import tarfile
import time

from client import Host, fixture, store_state
from harness import Control, Lab, as_lines, until
from stored_gateways import fill_gateway

CREATE = {
    "orders": ["--durability", "disk"],
    "ledger": ["--order", "total", "--durability", "disk", "--retain", "30d"],
    "prices": ["--durability", "disk", "--replicas", "3", "--retain", "7d", "--retain", "64MiB"],
}
CURSORS = {"orders": 7, "ledger": 5}  # the cursor "billing" has read so many events
ENDED_KEPT, LISTED = 256, 8  # the replicas list the ended streams beyond those that they keep in memory
DEVICE_TOPICS = {"readings": ["--durability", "disk"], "journal": ["--order", "total", "--durability", "disk"]}


def fill(place, hosts, release):
    first = hosts[0]
    for name, options in CREATE.items():
        first.call("topic", "create", name, *options)
        for host in hosts:
            host.await_replicas(name)
    for number in range(12):
        host = hosts[number % 3]
        host.pub("orders", f"order {number}", "--receipt", "all", "-a", f"size:i64={number}", "--type", "text/plain")
        host.pub("ledger", f"entry {number}", "--receipt", "all")
        first.pub("prices", f"price {number}", "--receipt", "all", "-k", f"item{number % 4}")
    batch = "".join(f"bulk {number}\n" for number in range(50)).encode()
    first.call("pub", "orders", "--lines", "--receipt", "all", stdin=batch)
    if release not in ("0.1.0", "0.2.0"):  # a large batch stays in the write-ahead log
        first.pub("orders", "large " * 1000, "--receipt", "all")
    first.call("topic", "export", "orders", place.path("orders.export"))
    read = {}
    for name, count in CURSORS.items():
        items = first.call("sub", name, "--durable", "billing", "--from", "beginning", "-C", str(count))
        read[name] = [item["id"] for item in items if item["t"] == "event"]
    return {
        "ids": {host.name: host.id for host in hosts},
        "create": dict(CREATE),
        "contracts": {name: first.topic(name)["contract"] for name in CREATE},
        "events": {name: first.history(name) for name in CREATE},
        "last": first.read("prices", "--from", "last"),
        "read": read,
    }


def fill_queue(host):
    """Returns the messages that are left."""
    jobs = [f"job {number}" for number in range(5)]
    host.call("queue", "create", "jobs", "--durable")
    host.call("queue", "put", "jobs", "--lines", stdin=as_lines(jobs))
    host.call("queue", "get", "jobs", "--ack")
    return jobs[1:]


def fill_visits(place, hosts, expected):
    """Adds a topic with listed streams. Each guest process makes one stream."""
    first, options = hosts[0], ["--durability", "disk", "--retain", "30d"]
    first.call("topic", "create", "visits", *options)
    for number in range(ENDED_KEPT + LISTED):
        place.run("pub", "visits", f"visit {number}", "--receipt", "all", "--join", first.address).ok()
    until(lambda: all(store_state(place, host.name) == (4, LISTED) for host in hosts), "the list", within=600)
    expected["listed"] = LISTED
    expected["create"]["visits"] = options
    expected["contracts"]["visits"] = first.topic("visits")["contract"]
    expected["events"]["visits"] = first.history("visits")


def fill_settings(host):
    """Adds a compacted topic with an endorsed checkpoint. Returns the revision and the value of each key."""
    values = {}
    for key, value in [("cold", "old"), *(("hot", f"value {number}") for number in range(40))]:
        values[key] = [int(host.run("kv", "put", "settings", key, value).ok().text), value]
    until(lambda: len(host.history("settings")) < 20, "a checkpoint")
    return values


def attach_device(place, host):
    device = Host(place, "device", "--leaf", disk=True, join=host)
    for name, options in DEVICE_TOPICS.items():
        host.call("topic", "create", name, *options)
        device.pub(name, "online", "--receipt", "all")
    return device


def fill_outbox(device):
    """Publishes offline in two runs that both crash. Returns the waiting events."""
    device.restart()
    for run in range(2):
        for name in DEVICE_TOPICS:
            device.pub(name, f"single {run}", "--receipt", "accepted", "-a", f"run:i64={run}")
            device.call("pub", name, "--lines", "--receipt", "accepted",
                        stdin=as_lines(f"line {run}.{number}" for number in range(5)))
        waiting = {name: device.call("outbox", "export", name) for name in DEVICE_TOPICS}
        device.kill()
        if run == 0:
            device.start()
    assert all(len(events) == 12 for events in waiting.values()), waiting
    return waiting


def interrupt_restore(place):
    """Kills a node after it has restored the ledger. Returns the ledger's events."""
    host = Host(place, "restoring", disk=True)
    control, restore = Control(place, host.name), host.spawn("restore", "backup")
    # The journal records a topic after the declaration of the next one, which is `orders`.
    while control.ask(do="topic", topic="prices")["t"] == "error":
        assert restore.running(), restore.err()
    host.kill()
    assert restore.wait() == 3, "the restore was too fast: try again"
    host.start()
    events = host.history("ledger")
    host.stop()
    return events


def anonymous(entry):
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return None if entry.name.endswith(".reserve") else entry


def main(release):
    with Lab() as place:
        place.use_network_key()
        first = Host(place, "a", disk=True)
        hosts = [first] + [Host(place, name, disk=True, join=first) for name in "bc"]
        for host in hosts:
            host.await_peers(2)
        expected = fill(place, hosts, release)
        if release != "0.1.0":
            expected["jobs"] = fill_queue(first)
        backups = [] if release in ("0.1.0", "0.2.0") else ["backup"]
        folders = [] if release in ("0.1.0", "0.2.0", "0.3.0") else ["device", "restoring", "gateway"]
        if folders:
            fill_visits(place, hosts, expected)
            expected["settings"] = fill_settings(first)
            device = attach_device(place, first)
        for name in backups:
            first.call("backup", place.path(name))
        hosts[2].kill()  # one folder is left as after a crash
        for host in hosts[:2]:
            host.stop()
        if folders:
            expected.update(device=device.id, waiting=fill_outbox(device), restored=interrupt_restore(place),
                            mqtt_packet=fill_gateway(place))
        expected["made"] = int(time.time())
        with open(place.path("expected.json"), "w") as file:
            json.dump(expected, file, indent=1)
        with tarfile.open(fixture(release), "w:xz", preset=9 | lzma.PRESET_EXTREME) as archive:
            for name in ("a", "b", "c", "network.key", "orders.export", "expected.json", *backups, *folders):
                archive.add(place.path(name), name, filter=anonymous)
        print(f"{fixture(release)}: {os.path.getsize(fixture(release))} bytes")


if __name__ == "__main__":
    main(sys.argv[1])
