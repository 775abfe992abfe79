# SPDX-License-Identifier: Apache-2.0
"""What the environment tells the tests, and the variables that special processes need."""
import contextlib
import glob
import os

SOURCE = os.path.normpath(os.path.join(os.path.realpath(__file__), "../../.."))
BIN = os.path.abspath(os.environ.get("BOATO_BIN") or os.path.join(SOURCE, "build/release/bin"))
BUILD = os.environ.get("BOATO_BUILD") or os.path.dirname(BIN)
BOATO = os.path.join(BIN, "boato")
FULL = os.environ.get("BOATO_FULL") == "1"
SANITIZED = os.environ.get("BOATO_SANITIZED") == "1"
SLOWDOWN = 5 if SANITIZED else 1  # the factor for an assertion that limits a duration
PATIENCE = 180 if SANITIZED else 90  # seconds; the upper bound on waiting for something that must happen
SKIPPED = 77  # the exit code that ctest reports as a skipped test


def program(name):
    return os.path.join(BIN, name)


def sanitizer_options(options, sanitizers=("ASAN", "LSAN", "UBSAN", "TSAN")):
    """Returns variables that add these options to the inherited ones, which name the folder for reports."""
    return {f"{name}_OPTIONS": f"{os.environ.get(f'{name}_OPTIONS', '')}:{options}" for name in sanitizers}


def preload_variables(library):
    """Returns variables that load a library before all others, in a way that the sanitizers tolerate.

    The sanitizer's allocator must not read the clock, because a preloaded clock function allocates on its first call.
    """
    options = "verify_asan_link_order=0:allocator_release_to_os_interval_ms=-1"
    return {"LD_PRELOAD": library, **sanitizer_options(options, ["ASAN", "TSAN"])}


def library_variables():
    """Returns the variables with which Python imports the package `boato` from the source and the build."""
    variables = {"PYTHONPATH": f"{SOURCE}/tools/python", "BOATO_LIBRARY": f"{BUILD}/node/libboato_c.so.1"}
    if runtime := os.environ.get("BOATO_PRELOAD"):
        # Python does not free its own memory at exit. The C program in tests/embed checks the library for leaks.
        variables.update(sanitizer_options("detect_leaks=0", ["ASAN", "LSAN"]), LD_PRELOAD=runtime)
    return variables


def clock_variables(seconds):
    """Returns the variables of a process whose wall clock is ahead by so many seconds."""
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        raise AssertionError("libfaketime is missing: run tools/dev/bootstrap")
    return {**preload_variables(libraries[0]), "FAKETIME": f"{seconds:+d}s", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


def remove_clock_files(pid):
    """Removes the shared memory that libfaketime leaves behind when its process is killed."""
    for path in (f"/dev/shm/faketime_shm_{pid}", f"/dev/shm/sem.faketime_sem_{pid}"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
