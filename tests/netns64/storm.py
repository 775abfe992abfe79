# SPDX-License-Identifier: Apache-2.0
"""What storms over nodes in network namespaces have in common: they play rounds of faults, say what they see, and are judged."""
import random
import shutil
import signal
import time

import faults


class Storm:
    """A run of its own kind has `network`, `lab`, `peers`, run(), wait(seconds) and revive(peer, killed)."""

    def __init__(self, options):
        self.options, self.rng, self.begun, self.faults, self.may_gap = options, random.Random(options.seed), time.monotonic(), [], set()

    def say(self, text):
        print(f"{time.monotonic() - self.begun:6.1f} s  {text}", flush=True)

    def need(self, claim, what):
        if not claim:
            self.faults.append(what)

    def play(self, script):
        for number, act in enumerate(script, 1):
            self.say(f"round {number}/{len(script)}: {act}")
            self.play_round(act)

    def play_round(self, act):
        if act.long:
            self.may_gap |= {host for hosts in act.victims.values() for host in hosts}
        self.network.cut(act.pairs)
        if "loss" in act.kinds:
            self.network.lose(2)
        for host in act.victims.get("narrow", []):
            self.network.throttle(host, faults.NARROW)
        killed, stopped = ([self.peers[host] for host in act.victims.get(kind, [])] for kind in ("kill", "stop"))
        for peer in killed:
            peer.kill()
        for peer in stopped:
            peer.freeze()
        self.wait(act.seconds / 2)
        for peer in killed:  # they come back while the other faults last
            self.revive(peer, killed)
        self.wait(act.seconds / 2)
        for peer in stopped:
            peer.thaw()
        for host in act.victims.get("narrow", []):
            self.network.throttle(host, None)
        self.network.heal()
        self.wait(act.settle)

    def close(self):
        for process in self.lab.processes:
            if process.running():
                process.send(signal.SIGCONT)
        if self.options.keep and self.faults:
            shutil.copytree(self.lab.folder, self.lab.folder + "-kept", ignore=lambda at, names: [n for n in names if n == "run"])
            print(f"kept: {self.lab.folder}-kept")
        self.lab.close()
        self.network.close()
