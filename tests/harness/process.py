# SPDX-License-Identifier: Apache-2.0
"""Programs that run in the background, and the results of those that have ended."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import threading

from .environment import PATIENCE, clock_variables, remove_clock_files
from .waiting import until


def as_lines(texts):
    return "".join(f"{text}\n" for text in texts).encode()


def payloads(subscriber):
    return [event["payload"] for event in subscriber.objects("event")]


class Result:
    """The exit code and the output of a finished command. `out` and `err` are bytes; `text` and `error` are strings."""

    def __init__(self, completed):
        self.args, self.code = completed.args, completed.returncode
        self.out, self.err = completed.stdout, completed.stderr

    @property
    def text(self):
        return self.out.decode()

    @property
    def error(self):
        return self.err.decode()

    def objects(self):
        return [json.loads(line) for line in self.text.splitlines()]

    def ok(self):
        """Returns this result. Fails unless the exit code is 0."""
        if self.code != 0:
            raise AssertionError(f"{self.args} ended with {self.code}\n{(self.out or b'')[-2000:]}\n{self.error}")
        return self


class Process:
    """A program that runs in a lab's folder and ends with the lab. Its output goes to files, so it never blocks."""

    def __init__(self, lab, name, words, **how):
        self.lab, self.name = lab, name
        self._launch(words, **how)
        lab.processes.append(self)

    def _launch(self, words, stdin=subprocess.DEVNULL, env=None, clock=0, **more):
        """`stdin` may be bytes. `clock` shifts the wall clock by so many seconds. Popen gets the other options."""
        stem = self.lab.path(f"{next(self.lab.serial)}-{self.name.replace('/', '_')}")
        self.out_path, self.err_path, self._has_clock_files = f"{stem}.out", f"{stem}.err", bool(clock)
        env = self.lab.env({**(env or {}), **(clock_variables(clock) if clock else {})})
        with open(self.out_path, "wb") as out, open(self.err_path, "wb") as err, tempfile.TemporaryFile() as file:
            if isinstance(stdin, bytes):
                file.write(stdin)
                file.seek(0)
                stdin = file
            self.process = subprocess.Popen(words, stdin=stdin, env=env, cwd=self.lab.folder,
                                            **{"stdout": out, "stderr": err, **more})

    @property
    def pid(self):
        return self.process.pid

    def out(self):
        return pathlib.Path(self.out_path).read_bytes().decode(errors="replace")

    def err(self):
        return pathlib.Path(self.err_path).read_bytes().decode(errors="replace")

    def lines(self):
        """The complete lines on stdout so far."""
        text = self.out()
        return text[:text.rfind("\n") + 1].splitlines()

    def objects(self, t=None):
        """The JSON lines on stdout so far, or those of type `t`."""
        return [item for item in map(json.loads, self.lines()) if t is None or item["t"] == t]

    def memory(self, row="VmRSS"):
        """A row of /proc/PID/status, in bytes."""
        with open(f"/proc/{self.pid}/status") as file:
            return next(int(line.split()[1]) << 10 for line in file if line.startswith(row))

    def written(self):
        """The bytes that the process has written to storage."""
        with open(f"/proc/{self.pid}/io") as file:
            return next(int(line.split()[1]) for line in file if line.startswith("write_bytes"))

    def write(self, data):
        """Writes to a process that was started with stdin=PIPE."""
        self.process.stdin.write(data)
        self.process.stdin.flush()

    def offer(self, line):
        """Like write(), but never blocks. Returns False if the pipe is full or closed."""
        try:
            os.set_blocking(self.process.stdin.fileno(), False)
            return bool(os.write(self.process.stdin.fileno(), line))
        except (BlockingIOError, BrokenPipeError, ValueError):
            return False

    def close_input(self):
        if self.process.stdin:
            with contextlib.suppress(BrokenPipeError):
                self.process.stdin.close()

    def running(self):
        return self.process.poll() is None

    def need(self, condition, what):
        """Like until(), but fails at once if the process ends first."""
        def check():
            ended = not self.running()
            if not (value := condition()) and ended:
                raise AssertionError(f"{self.name} ended with {self.process.returncode} before: {what}\n{self.err()}")
            return value
        return until(check, f"{self.name}: {what}")

    def wait(self, within=PATIENCE):
        """Returns the exit code."""
        try:
            code = self.process.wait(within)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} does not end\n{self.err()}") from None
        if self._has_clock_files:
            self._has_clock_files = False
            remove_clock_files(self.pid)
        return code

    def send(self, number):
        """Sends a signal, unless the process has ended."""
        self.process.send_signal(number)

    def stop(self, number=signal.SIGTERM, within=PATIENCE):
        self.send(number)
        return self.wait(within)

    def kill(self):
        self.stop(signal.SIGKILL)


def kill_all(processes):
    """Signals all processes before it waits for any, so that none reacts to the death of another."""
    for process in processes:
        process.send(signal.SIGKILL)
    for process in processes:
        process.wait()


@contextlib.contextmanager
def stutter(process):
    """Lets a process run only for moments, as on an overloaded host."""
    ended = threading.Event()

    def pause_and_resume():
        while not ended.wait(0.001):
            process.send(signal.SIGSTOP)
            ended.wait(0.06)
            process.send(signal.SIGCONT)
    thread = threading.Thread(target=pause_and_resume)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
