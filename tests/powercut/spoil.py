#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The disk of one replica of three after another goes bad while events are acknowledged by the majority.

  spoil.py [--rounds 20] [--events 20000] [--seed S]

Each round one replica has one trouble: flipped bits, files cut off or removed (while it is down), syncs or writes that fail, a
full disk (while it runs). Then the cause is gone, its operator does what the program says, and the replica must have
everything again before the next one is hurt. Passed (exit 0) if all receipts were true, as run.py judges them.
BOATO_BIN names the folder with the programs; a C compiler is needed.
"""
import argparse
import random
import sys
import time

import damage
from harness import PATIENCE, clean_up_on_signals, until
from judge import acknowledged
from replicas import NAMES, TOPIC, Replicas, publish, read_all

DOWN = {"bits": damage.flip, "cut off": damage.truncate, "removed": damage.remove}
RUNNING = {"syncs fail": "s", "writes fail": "w", "disk full": "f"}


def stores(hosts, at):
    infos = hosts.nodes[at].run("topic", "info", TOPIC, "--json").objects()
    return infos[0].get("stores", []) if infos else []


def whole(hosts):
    """All replicas keep the same events, and lack none that they have heard of."""
    seen = [stores(hosts, name) for name in NAMES]
    every = [store for row in seen for store in row]
    return (len(every) == len(NAMES) ** 2 and all(s["answered"] and s["behind"] == 0 and s["kept"] > 0 for s in every)
            and len({s["kept"] for s in every}) == 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--events", type=int, default=20_000, help="acknowledged in each round, about")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    options = parser.parse_args()
    clean_up_on_signals()
    options.cut = "kill"
    rng, begun = random.Random(options.seed), time.monotonic()
    hosts, receipts = Replicas(options), {}
    switches = {name: damage.Switch(hosts, name) for name in NAMES}
    try:
        for name in NAMES:
            hosts.start([name], hosts.nodes.get("a"), env=switches[name].env)
        hosts.found()
        order = []
        for number in range(1, options.rounds + 1):
            order = order or rng.sample([*DOWN, *RUNNING], len(DOWN) + len(RUNNING))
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
                if trouble != "disk full":  # it goes on by itself
                    hosts.nodes[victim].kill()
            else:
                hosts.nodes[victim].kill()
                more(0.2)
                what = DOWN[trouble](hosts.data(victim), rng)
            said = []
            if not hosts.nodes[victim].running():
                said = damage.start(hosts, victim, hosts.nodes[others[0]], switches[victim])
            more(0.2)
            publisher.kill()
            name, numbers = acknowledged(publisher.out_path)
            receipts[name] = numbers
            until(lambda: whole(hosts), f"all of it at {victim} again: {stores(hosts, victim)}", 2 * PATIENCE)
            print(f"{number}: {victim}, {', '.join([what, *said])}; {len(numbers)} acknowledged, {time.monotonic() - begun:.0f} s", flush=True)
        verdict, good = read_all(hosts, rng.choice(NAMES), receipts)
        print(f"seed {options.seed}, {options.rounds} rounds, {time.monotonic() - begun:.0f} s: {verdict}")
        return 0 if good else 7
    except (AssertionError, damage.Refused) as error:
        print(f"seed {options.seed}: {error}")
        return 7
    finally:
        hosts.lab.close()


if __name__ == "__main__":
    sys.exit(main())
