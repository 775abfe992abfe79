# SPDX-License-Identifier: Apache-2.0
"""Fixed addresses and wrong clocks for nodes that a test restarts."""
import contextlib
import glob
import os


def address(index):
    """An address that stays free while its node is down. Each test process has a loopback host of its own."""
    pid = os.getpid()
    return f"127.{64 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}:{7001 + index}"


def clock(seconds):
    """The environment of a process whose wall clock is ahead by so many seconds."""
    if not seconds:
        return {}
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        raise AssertionError("libfaketime is missing: run tools/dev/bootstrap")
    return {"LD_PRELOAD": libraries[0], "FAKETIME": f"{seconds:+d}s", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


def forget_clock(pid):
    """Removes the shared memory that libfaketime leaves behind when the process with this id has been killed."""
    for path in (f"/dev/shm/faketime_shm_{pid}", f"/dev/shm/sem.faketime_sem_{pid}"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
