#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The disk of one replica of three after another goes bad while events are acknowledged by the majority.

  spoil.py [--rounds 20] [--events 20000] [--seed S]

Each round one replica has one trouble: flipped bits or files that are cut off or removed (while it runs or is down), syncs that hang,
a full disk, or syncs or writes that fail (it is restarted then). Without another command, it must have everything again before the
next one is hurt. A reader at that replica reads the history meanwhile. Passed (exit 0) if all receipts were true, as run.py judges them.
BOATO_BIN names the folder with the programs; a C compiler is needed.
"""
import argparse
import random
import sys
import time

import damage
from harness import PATIENCE, clean_up_on_signals, until
from harness.bad_disk import BadDisk
from judge import acknowledged
from replicas import NAMES, TOPIC, Replicas, publish, read_all

DOWN = {"bits": damage.flip, "cut off": damage.truncate, "removed": damage.remove}
RUNNING = {"syncs fail": "s", "writes fail": "w", "disk full": "f", "syncs hang": "h"}
LIVE = {f"{name}, running": harm for name, harm in DOWN.items()}


def stores(hosts, at):
    infos = hosts.nodes[at].run("topic", "info", TOPIC, "--json").objects()
    return infos[0].get("stores", []) if infos else []


def whole(hosts):
    """All replicas keep the same events, and lack none that they have heard of."""
    seen = [stores(hosts, name) for name in NAMES]
    every = [store for row in seen for store in row]
    return (len(every) == len(NAMES) ** 2 and all(s["answered"] and s["behind"] == 0 and s["kept"] > 0 for s in every)
            and len({s["kept"] for s in every}) == 1)


def is_healed(hosts, name):
    node = hosts.nodes[name]
    return (node.run("doctor", hosts.data(name)).code == 0 and node.status()["store"] == "ok" and whole(hosts)
            and node.run("nodes", "check", NAMES[NAMES.index(name) - 1]).code == 0)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--events", type=int, default=20_000, help="acknowledged in each round, about")
    parser.add_argument("--order", default="fifo", help="of the topic")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    options = parser.parse_args()
    clean_up_on_signals()
    options.cut = "kill"
    rng, begun = random.Random(options.seed), time.monotonic()
    hosts, receipts = Replicas(options), {}
    switches = {name: BadDisk(hosts.lab, name) for name in NAMES}
    try:
        for name in NAMES:
            hosts.start([name], hosts.nodes.get("a"), env=switches[name].env)
        hosts.found()
        order = []
        for number in range(1, options.rounds + 1):
            order = order or rng.sample([*DOWN, *RUNNING, *LIVE], len(DOWN) + len(RUNNING) + len(LIVE))
            trouble, victim = order.pop(), rng.choice(NAMES)
            others = [name for name in NAMES if name != victim]
            publisher = publish(hosts, f"pub{number}", 50 * options.events, rng.choice(others), "--rate", str(options.events // 2))

            def more(share, p=publisher):
                wanted = acknowledged(p.out_path)
                count = (len(wanted[1]) if wanted[0] else 0) + int(share * options.events)
                p.need(lambda: len(acknowledged(p.out_path)[1]) >= count, "receipts of a majority")

            more(rng.uniform(0.1, 0.4))
            if trouble in RUNNING:
                switches[victim].set(RUNNING[trouble])
                more(0.3)
                switches[victim].set()
                what = trouble
                if trouble.endswith("fail"):
                    hosts.nodes[victim].kill()
            elif trouble in LIVE:
                what = LIVE[trouble](hosts.data(victim), rng) + ", running"
            else:
                hosts.nodes[victim].kill()
                more(0.2)
                what = DOWN[trouble](hosts.data(victim), rng)
            if not hosts.nodes[victim].running():
                hosts.start([victim], hosts.nodes[others[0]], env=switches[victim].env)
            receipts.update([acknowledged(publisher.out_path)])
            verdict, good = read_all(hosts, victim, receipts, as_guest=False)
            assert good, f"{what}: the reader at {victim}: {verdict}"
            more(0.2)
            publisher.kill()
            name, numbers = acknowledged(publisher.out_path)
            receipts[name] = numbers
            until(lambda: is_healed(hosts, victim) or time.sleep(0.5), f"{what}: all of it at {victim} again: {stores(hosts, victim)}", 2 * PATIENCE)
            print(f"{number}: {victim}, {what}; {len(numbers)} acknowledged, {time.monotonic() - begun:.0f} s", flush=True)
        verdict, good = read_all(hosts, rng.choice(NAMES), receipts)
        print(f"seed {options.seed}, {options.rounds} rounds, {time.monotonic() - begun:.0f} s: {verdict}")
        return 0 if good else 7
    except AssertionError as error:
        print(f"seed {options.seed}: {error}", *(f"{name}: {node.err()[-2000:]}" for name, node in hosts.nodes.items()), sep="\n")
        print(*(node.run("health").text for node in hosts.nodes.values() if node.running()))
        return 7
    finally:
        hosts.lab.close()


if __name__ == "__main__":
    sys.exit(main())
