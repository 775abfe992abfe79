# SPDX-License-Identifier: Apache-2.0
"""The embedded peer of guarded_lab.py: invited_program.py INVITATION DATA_DIR. It answers each line with a line."""
import sys

import boato

peer = boato.Peer(invitation=sys.argv[1], data_dir=sys.argv[2] or None, wait=False)
print(peer.id, flush=True)
commands = None
for line in sys.stdin:
    step, seconds, text = line.split()
    answer = "done"
    try:
        if step == "publish":
            peer.topic("readings", timeout=int(seconds)).publish(text, timeout=int(seconds))
        elif step == "subscribe":
            commands = peer.subscribe("commands", timeout=int(seconds))
        else:
            with commands:
                answer = commands.get(int(seconds)).text
    except boato.Error as error:
        print(error, file=sys.stderr)
        answer = error.code
    print(answer, flush=True)
peer.close()
