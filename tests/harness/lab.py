# SPDX-License-Identifier: Apache-2.0
"""The owner of everything that a test starts or reserves."""
import atexit
import contextlib
import glob
import itertools
import os
import pathlib
import random
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from .environment import BOATO, PATIENCE, SANITIZED, sanitizer_options
from .node import Node, await_links
from .process import Process, Result, kill_all

PORTS = range(10000, 32768)  # Linux assigns only higher ports by itself


def clean_up_on_signals():
    """Makes SIGTERM and SIGINT raise KeyboardInterrupt, so that open labs are closed at exit."""
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.default_int_handler)


class Lab:
    """A temporary folder with processes and ports. Its processes find only its own nodes and configuration."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="boato-test-")
        self.processes, self.serial, self.keep = [], itertools.count(1), False
        self.resources = contextlib.ExitStack()  # it is closed after the processes have ended
        self._variables = {"XDG_RUNTIME_DIR": self.path("run"), "XDG_CONFIG_HOME": self.path("config"),
                           "XDG_CONFIG_DIRS": self.path("etc"), "XDG_STATE_HOME": self.path("state"),
                           "HOME": self.folder}
        if os.path.isdir("/run/boato"):
            self._variables["BOATO_NODE_SYSTEM_DIR"] = self.path("system")
        os.mkdir(self.path("run"), 0o700)
        atexit.register(self.close)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def path(self, name):
        return os.path.join(self.folder, name)

    def socket_path(self, node_name):
        return self.path(f"run/boato/{node_name}.sock")

    def env(self, more=None):
        """The whole environment of a child. It inherits the options of the sanitizers."""
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith(("BOATO_", "XDG_")) and not name.upper().endswith("_PROXY")}
        return {**inherited, **self._variables, **(more or {})}

    def port(self):
        """Reserves a free port until the lab closes.

        The port stays free while its node is down. Peers that still dial it therefore never reach another test's node.
        The reservation is an abstract socket, which all test processes see and which ends with its owner.
        """
        for port in random.SystemRandom().sample(PORTS, 100):
            lock = self.resources.enter_context(socket.socket(socket.AF_UNIX))
            try:
                lock.bind(f"\0boato-test-port-{port}")
                socket.create_server(("127.0.0.1", port)).close()
                return port
            except OSError:
                lock.close()
        raise AssertionError("no port is free")

    def address(self):
        return f"127.0.0.1:{self.port()}"

    def use_network_key(self):
        """Gives all later processes the file network.key. Creates it unless it exists."""
        if not os.path.exists(self.path("network.key")):
            self.run("key", "new", "network.key").ok()
        self._variables["BOATO_NETWORK_KEY_FILE"] = self.path("network.key")

    def as_user(self, uid, groups):
        """Returns a command prefix that changes the user. close() fails if such a process had a sanitizer report.

        The user may be unable to write to the inherited folder for reports, so the lab provides one.
        """
        os.makedirs(self.path("reports"), exist_ok=True)
        os.chmod(self.path("reports"), 0o777)
        os.chmod(self.folder, 0o755)
        options = [f"{name}={value}" for name, value in sanitizer_options(f"log_path={self.path('reports/r')}").items()]
        return ["setpriv", f"--reuid={uid}", f"--regid={uid}", f"--groups={groups}", "env", *options]

    def run(self, *args, stdin=b"", stdout=subprocess.PIPE, env=None, within=PATIENCE, enter=(), program=BOATO):
        """Runs a command to its end. `stdin` is bytes or a descriptor."""
        source = {"input" if isinstance(stdin, bytes) else "stdin": stdin}
        return Result(subprocess.run([*enter, program, *args], **source, stdout=stdout, stderr=subprocess.PIPE,
                                     env=self.env(env), cwd=self.folder, timeout=within))

    def run_full(self, *args):
        """Runs a command whose stdout is a full disk."""
        with open("/dev/full", "wb") as full:
            return self.run(*args, stdout=full)

    def start(self, name, *args, enter=(), program=BOATO, **how):
        """Starts a command in the background."""
        return Process(self, name, [*enter, program, *args], **how)

    def ready(self, name, *args, command=(), **how):
        """Starts a command, and waits for its ready line. `command` follows after `--`."""
        read, write = os.pipe()
        with open(read, "rb", buffering=0) as pipe:
            with open(write, "wb"):
                process = self.start(name, *args, "--ready-fd", str(write), *(("--", *command) if command else ()),
                                     pass_fds=(write,), **how)
            if not select.select([pipe], [], [], PATIENCE)[0] or not pipe.read(100).startswith(b"ready"):
                raise AssertionError(f"{args} is not ready\n{process.err()}")
        return process

    def sub(self, name, *args, **how):
        """Starts a subscriber. It misses nothing that is published after this call."""
        return self.ready(f"sub-{name}", "sub", *args, **how)

    def node(self, name, *args, **how):
        return Node(self, name, *args, **how)

    def start_nodes(self, names, *args, **how):
        """Starts nodes one after the other. The first is the seed of the others."""
        first = self.node(names[0], *args, **how)
        return [first, *(self.node(name, *args, join=first, **how) for name in names[1:])]

    def cluster(self, *args, names="abc", disk=True, **how):
        """Starts nodes, and waits until each is linked to all others."""
        nodes = self.start_nodes(names, *args, disk=disk, **how)
        await_links(nodes)
        return nodes

    def _stop_processes(self):
        """Lets the processes exit by themselves, because LeakSanitizer checks only at a normal exit."""
        for process in self.processes:
            process.send(signal.SIGCONT)
            process.send(signal.SIGTERM)
        deadline = time.monotonic() + PATIENCE / 6
        for process in self.processes:
            with contextlib.suppress(AssertionError):
                process.wait(deadline - time.monotonic())

    def close(self):
        atexit.unregister(self.close)
        if SANITIZED:
            self._stop_processes()
        kill_all(self.processes)
        for process in self.processes:
            process.close_input()
        self.resources.close()
        reports = [pathlib.Path(path).read_text() for path in glob.glob(self.path("reports/*"))]
        if self.keep:
            print(f"the logs and data folders are in {self.folder}")
        else:
            shutil.rmtree(self.folder, ignore_errors=True)
        if reports:
            raise AssertionError("\n".join(reports))
