# SPDX-License-Identifier: Apache-2.0
"""Waiting for a condition on other processes."""
import time

from .environment import PATIENCE


def until(condition, what, within=PATIENCE):
    """Returns the first true value of `condition`. Fails after `within` seconds."""
    deadline = time.monotonic() + within
    while True:
        began = time.monotonic()
        if value := condition():
            return value
        if began > deadline:
            raise AssertionError(f"did not happen within {within} s: {what}")
        # A costly condition gets a longer pause, so that it leaves CPU time to the processes that it observes.
        time.sleep(min(max(0.02, time.monotonic() - began), 0.2))
