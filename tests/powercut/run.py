#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three replicas lose their power at once, again and again, while events are published as fast as they are acknowledged.

  run.py [--events 1000000] [--cuts 10] [--cut kill|power] [--lose] [--seed S]

  --cut kill    kill -9 of all processes (default)
  --cut power   besides, their file systems forget what was not synced: ext4 in a file, shut down by ioctl; needs root
  --lose        at the end one replica is gone for good, with its disk

Passed (exit 0) if a reader that comes afterwards gets every event whose receipt said `stored`, once and in its order.
BOATO_BIN names the folder with the programs.
"""
import argparse
import os
import random
import sys
import time

from harness import clean_up_on_signals
from judge import acknowledged
from replicas import NAMES, Replicas, publish, read_all


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--events", type=int, default=1_000_000, help="acknowledged before the last cut, about")
    parser.add_argument("--cuts", type=int, default=10)
    parser.add_argument("--cut", choices=["kill", "power"], default="kill")
    parser.add_argument("--lose", action="store_true")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    options = parser.parse_args()
    clean_up_on_signals()
    if options.cut == "power" and os.geteuid() != 0:
        sys.exit("run.py: --cut power mounts file systems: run it as root")
    # A mount namespace that another test creates meanwhile would keep the file system that was shut down. The next mount of its image
    # would then get that file system again, where every call fails with EIO.
    if options.cut == "power" and "BOATO_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], {**os.environ, "BOATO_OWN_MOUNTS": "1"})
    rng, begun = random.Random(options.seed), time.monotonic()
    hosts = Replicas(options)
    try:
        hosts.start()
        hosts.found()
        receipts, share = {}, options.events // options.cuts
        for number in range(1, options.cuts + 1):
            publisher = publish(hosts, f"pub{number}", 4 * share, rng.choice(NAMES))
            wanted = int(share * rng.uniform(0.7, 1.4)) * 150  # bytes of receipts, about
            publisher.need(lambda p=publisher, w=wanted: os.path.getsize(p.out_path) > w, "its receipts")
            time.sleep(rng.uniform(0, 0.05))  # anywhere in what the replicas do
            hosts.cut()
            publisher.kill()
            name, numbers = acknowledged(publisher.out_path)
            receipts[name] = numbers
            os.unlink(publisher.out_path)
            print(f"cut {number}: {len(numbers)} acknowledged, {time.monotonic() - begun:.0f} s", flush=True)
            hosts.restore()
        if options.lose:
            lost = rng.choice(NAMES)
            hosts.nodes.pop(lost).kill()
            print(f"{lost} is gone for good", flush=True)
        verdict, good = read_all(hosts, rng.choice(sorted(hosts.nodes)), receipts)
        print(f"seed {options.seed}, {options.cuts} cuts by {options.cut}, {time.monotonic() - begun:.0f} s: {verdict}")
        return 0 if good else 7
    finally:
        hosts.lab.close()


if __name__ == "__main__":
    sys.exit(main())
