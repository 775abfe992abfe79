# SPDX-License-Identifier: Apache-2.0
"""Publishes at a low rate, closes its peer, and forks two workers in turn. Both use one identity."""
import os
import sys
import time

import boato


def work(name, count, folder):
    with boato.Peer(join=sys.argv[1], data_dir=folder, guest=True) as peer:
        topic = peer.topic("jobs")
        for index in range(count):
            time.sleep(0.02)
            topic.publish(f"<{name}{index}>")


work("parent", 8, "parent")
for worker in ("first", "second"):
    if os.fork() == 0:
        work(worker, 2, "worker")
        os._exit(0)
    assert os.wait()[1] == 0
