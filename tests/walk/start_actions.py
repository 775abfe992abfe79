# SPDX-License-Identifier: Apache-2.0
"""Subscriptions that start while their node or leaf does. start_checker.py judges the record."""
import os
import time

from record import NEVER, Reader, View


class StartActions:
    def __init__(self, walk):
        self.walk = walk

    def subscribe(self, node, run):
        """Runs sub as soon as the control socket exists, and does not wait for the node's ready line."""
        walk = self.walk
        patterns, path = walk.plan.first_patterns(run.name), walk.cluster.lab.socket_path(run.name)
        deadline = time.monotonic() + walk.patience
        while patterns and not os.path.exists(path):
            if run.ended < NEVER or time.monotonic() > deadline:
                return
            time.sleep(0.005)
        for pattern in patterns:
            began = walk.now()
            child, _ = walk.command(run, node.machine.name, False, ["sub", pattern])
            reader = Reader(pattern, "early", run, View(), began, items=child.items)
            walk.record.readers.append(reader)
            walk.following.append((reader, child, node.machine.name))
            walk.log(f"sub {pattern} early at {run.name} from {began:.3f}")
