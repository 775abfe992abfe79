#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the trace hash of each scenario at a small size, and of one random world of each kind.

A restructuring must not change this output. Compare it for two builds by the same compiler.
"""
import argparse
import json
import re
import subprocess
import tempfile
from pathlib import Path

from source_tree import ROOT

# This scenario restarts peers 13,500 times, which takes minutes with more peers.
PEERS_MAX = {"missing-1-of-10000": 6}
SWARM_KINDS = ("", "--disks", "--causal", "--total", "--uniform", "--targets", "--domains", "--queues")


def trace_of(command: list[str]) -> str:
    """Runs the simulator. A small world may miss a scenario's gates, so the exit code alone is no error."""
    run = subprocess.run([*command, "--quiet", "--json"], capture_output=True, text=True)
    if run.returncode < 0 or not run.stdout:
        return f"ended with {run.returncode}: {run.stderr.partition(chr(10))[0]}"
    return str(json.loads(run.stdout.splitlines()[0])["trace"])


def shrunk(scenario: Path, peers_max: int) -> str:
    """Returns the scenario with at most `peers_max` peers. Invariant checks are slow and leave no trace."""
    text = re.sub(r"^check_every = .*$", "", scenario.read_text(), flags=re.M)
    return re.sub(r"^peers = (\d+)", lambda found: f"check_every = 0\npeers = {min(int(found[1]), peers_max)}",
                  text, count=1, flags=re.M)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("simulator", help="the path of boato-sim")
    parser.add_argument("--peers", type=int, default=24, help="the largest number of peers (default: 24)")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--only", default="", metavar="REGEX", help="run only the names that match")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        runs = {}
        for scenario in sorted((ROOT / "tools/sim/scenarios").glob("*.sim")):
            copy = Path(folder, scenario.name)
            copy.write_text(shrunk(scenario, PEERS_MAX.get(scenario.stem, arguments.peers)))
            runs[scenario.stem] = ["run", str(copy), "--seed", arguments.seed]
        for kind in SWARM_KINDS:
            runs[f"swarm{kind[1:]}"] = ["swarm", *kind.split(), "--seeds", "1", "--from", arguments.seed,
                                        "--jobs", "1", "--peers", f"4-{arguments.peers}"]
        for name, command in runs.items():
            if re.search(arguments.only, name):
                print(name, trace_of([arguments.simulator, *command]), flush=True)


if __name__ == "__main__":
    main()
