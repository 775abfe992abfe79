# SPDX-License-Identifier: Apache-2.0
"""A program that joins two network namespaces by a link with a delay. Run it in a namespace of its own.

usage: long_link.py PID PID SECONDS
Each namespace gets the device `wan`. For each line of input, the program prints how many bytes it has carried.
A line with three numbers also sets the rate in bytes/s, the share of lost packets, and whether each connection has
that rate for itself (1) or all share it (0).
"""
import collections
import contextlib
import fcntl
import heapq
import os
import random
import select
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
QUEUE_SECONDS, QUEUE_BYTES = 0.5, 4000  # A limited link drops what exceeds their sum.
TCP_PORTS = slice(20, 24)  # of an IPv4 packet without options


def device_in(pid):
    descriptor = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", "wan", "netns", pid], check=True)
    return descriptor


def main():
    ends = [device_in(pid) for pid in sys.argv[1:3]]
    opposite, delay = dict(zip(ends, reversed(ends))), float(sys.argv[3])
    packets, carried, rate, loss, each, free_at = [], 0, float("inf"), 0, 0, collections.defaultdict(float)
    while True:
        timeout = max(0, packets[0][0] - time.monotonic()) if packets else None
        for ready in select.select([0, *ends], [], [], timeout)[0]:
            data, now = os.read(ready, 1 << 16), time.monotonic()
            queue = ready, data[TCP_PORTS] if each else b""
            if ready not in opposite:
                if not data:
                    return
                rate, loss, each = map(float, data.split() or (rate, loss, each))
                print(carried, flush=True)
            elif free_at[queue] - now < QUEUE_SECONDS + QUEUE_BYTES / rate and random.random() >= loss:
                free_at[queue] = max(free_at[queue], now) + len(data) / rate
                heapq.heappush(packets, (free_at[queue] + delay, opposite[ready], data))
        while packets and packets[0][0] <= time.monotonic():
            _, end, packet = heapq.heappop(packets)
            with contextlib.suppress(OSError):  # The other device is not up yet.
                carried += os.write(end, packet)


if __name__ == "__main__":
    main()
