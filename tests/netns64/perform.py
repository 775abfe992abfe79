# SPDX-License-Identifier: Apache-2.0
"""How a run in network namespaces begins, is interrupted, and says how it ended."""
import sys

from harness import clean_up_on_signals
from harness.network import require_namespaces


def perform(begin, passed, again):
    """Runs what begin() makes, and says how it ended: `passed`, or its faults and the words that repeat it. The exit code."""
    require_namespaces()
    clean_up_on_signals()
    run = begin()
    try:
        run.run()
    except AssertionError as error:
        run.faults.append(str(error))
    except KeyboardInterrupt:
        print("interrupted; cleaning up")
        return 130
    finally:
        run.close()
    if run.faults:
        print(f"FAILED with {len(run.faults)} faults")
        for fault in run.faults[:30]:
            print(f"  {fault[:1000]}")
        print(f"  repeat with: {sys.argv[0]} {again}")
        return 1
    print(f"ok: {passed}")
    return 0
