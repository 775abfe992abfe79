#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes a fixture of stored.py with the released program in $BOATO_BIN.

  BOATO_BIN=OLD_BUILD/bin tests/upgrade/make_fixture.py RELEASE

The archive holds three data folders, their network key, an export file and expected.json.
Since release 0.3.0, it also holds a backup.
The file expected.json records the commands and what the released program read back.
The keys in the archive protect nothing.
"""
import json
import os
import sys
import tarfile
import time

from client import Host, fixture
from harness import Lab, as_lines

CREATE = {
    "orders": ["--durability", "disk"],
    "ledger": ["--order", "total", "--durability", "disk", "--retain", "30d"],
    "prices": ["--durability", "disk", "--replicas", "3", "--retain", "7d", "--retain", "64MiB"],
}
CURSORS = {"orders": 7, "ledger": 5}  # the cursor "billing" has read so many events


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
        "made": int(time.time()),
        "ids": {host.name: host.id for host in hosts},
        "create": CREATE,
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
        for name in backups:
            first.call("backup", place.path(name))
        hosts[2].kill()  # one folder is left as after a crash
        for host in hosts[:2]:
            host.stop()
        with open(place.path("expected.json"), "w") as file:
            json.dump(expected, file, indent=1)
        with tarfile.open(fixture(release), "w:xz") as archive:
            for name in ("a", "b", "c", "network.key", "orders.export", "expected.json", *backups):
                archive.add(place.path(name), name, filter=anonymous)
        print(f"{fixture(release)}: {os.path.getsize(fixture(release))} bytes")


if __name__ == "__main__":
    main(sys.argv[1])
