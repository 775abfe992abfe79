#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A worker process for the queue tests. It speaks to a node's control socket (docs/control.md).

It prints `got PAYLOAD TRIES` for each message, and `acked PAYLOAD` when the queue has confirmed its acknowledgement.
"""
import argparse
import json
import socket
import time


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("socket")
    parser.add_argument("queue")
    parser.add_argument("--at-once", type=int, default=1)
    parser.add_argument("--work", type=float, default=0, help="seconds for each message")
    parser.add_argument("--next", help="pass each message on to this queue, together with its acknowledgement")
    parser.add_argument("--refuse", default=None, help="nack the payloads that end in this")
    parser.add_argument("--hold-after", type=int, default=-1, help="settle only so many messages")
    args = parser.parse_args()

    connection = socket.socket(socket.AF_UNIX)
    connection.connect(args.socket)

    def send(**request):
        connection.sendall(json.dumps(request).encode() + b"\n")

    send(id=1, do="queue", action="take", queue=args.queue, at_once=args.at_once)
    acks, count = {}, 0
    for line in connection.makefile("rb"):
        answer = json.loads(line)
        item = answer.get("item", {})
        if answer["id"] != 1:
            if (payload := acks.pop(answer["id"], None)) is not None and not item:
                print("acked", payload, flush=True)
        elif item["t"] == "status":
            print(item["state"], flush=True)
        elif item["t"] == "event":
            print("got", item["payload"], item["tries"], flush=True)
            count += 1
            if 0 <= args.hold_after < count:
                continue
            if args.work:
                time.sleep(args.work)
            if args.refuse and item["payload"].endswith(args.refuse):
                send(id=1 + count, do="queue", action="nack", queue=args.queue, leases=[item["lease"]])
                continue
            acks[1 + count] = item["payload"]
            if args.next:
                send(id=1 + count, do="pub", queue=args.next, payload=item["payload"], ack=item["lease"],
                     ack_queue=args.queue)
            else:
                send(id=1 + count, do="queue", action="ack", queue=args.queue, leases=[item["lease"]])
        else:
            raise SystemExit(f"the queue has ended: {item}")


if __name__ == "__main__":
    main()
