# SPDX-License-Identifier: Apache-2.0
"""What storms over nodes in network namespaces have in common: they play rounds of faults, say what they see, and are judged."""
import random
import signal
import time

import faults
from harness import Lab
from harness.network import Switch, endpoint


def start_node(lab, network, host, seeds, clock=0):
    """Starts the node of a host, and does not wait for it. `seeds` lists hosts."""
    listen, *join = (endpoint(network.address(each)) for each in (host, *seeds))
    return lab.node(f"n{host}", "--set", "log.level=warn", listen=listen, join=join, disk=True,
                    enter=network.inside(host), clock=clock, wait=False)


def lab_with_hosts(count):
    """Returns a lab, and a switch with so many hosts that ends with the lab."""
    lab, network = Lab(), Switch(count)
    lab.resources.callback(network.close)
    lab.use_network_key()
    for host in range(count):
        network.add(host)
    return lab, network


class Storm:
    """A run of its own kind has `peers`, run(), wait(seconds) and revive(peer, killed)."""

    def __init__(self, options, hosts):
        self.options, self.rng, self.begun, self.faults, self.may_gap = options, random.Random(options.seed), time.monotonic(), [], set()
        self.lab, self.network = lab_with_hosts(hosts)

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
            peer.frozen = True
            peer.node.send(signal.SIGSTOP)
        self.wait(act.seconds / 2)
        for peer in killed:  # they come back while the other faults last
            self.revive(peer, killed)
        self.wait(act.seconds / 2)
        for peer in stopped:
            peer.node.send(signal.SIGCONT)
            peer.frozen = False
        for host in act.victims.get("narrow", []):
            self.network.throttle(host, None)
        self.network.heal()
        self.wait(act.settle)

    def close(self):
        self.lab.keep = self.options.keep and self.faults
        self.lab.close()
