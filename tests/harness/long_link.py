# SPDX-License-Identifier: Apache-2.0
"""A program that joins two network namespaces by a link with a delay. Run it in a namespace of its own.

usage: long_link.py PID PID SECONDS
Each namespace gets the device `wan`. For each line of input, the program prints how many bytes it has carried.
"""
import collections
import contextlib
import fcntl
import os
import select
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def device_in(pid):
    descriptor = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", "wan", "netns", pid], check=True)
    return descriptor


def main():
    ends = [device_in(pid) for pid in sys.argv[1:3]]
    opposite, delay = dict(zip(ends, reversed(ends))), float(sys.argv[3])
    packets, carried = collections.deque(), 0
    while True:
        timeout = max(0, packets[0][0] - time.monotonic()) if packets else None
        for ready in select.select([0, *ends], [], [], timeout)[0]:
            if ready in opposite:
                packets.append((time.monotonic() + delay, opposite[ready], os.read(ready, 1 << 16)))
            elif os.read(0, 1):
                print(carried, flush=True)
            else:
                return
        while packets and packets[0][0] <= time.monotonic():
            _, end, packet = packets.popleft()
            with contextlib.suppress(OSError):  # The other device is not up yet.
                carried += os.write(end, packet)


if __name__ == "__main__":
    main()
