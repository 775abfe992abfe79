# SPDX-License-Identifier: Apache-2.0
"""What order_compare measures: systems of three members, every one on a host of its own (a network namespace), and boato as the first
of them. All that they write is in a temporary folder, and they end with the process that started them."""
import ctypes
import json
import os
import select
import signal
import socket
import subprocess
import time

PATIENCE = 30  # s, for anything that should take less than five


class Failed(Exception):
    pass


def with_us():
    """Between fork and exec: the process ends when we do, however that comes about."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)


def until(what, condition, within=PATIENCE, every=0.05):
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Failed(f"{what}: not within {within} s")
        time.sleep(every)


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Loopback:
    """Where namespaces are not permitted: all hosts are this one."""

    def inside(self, host):
        return []

    def address(self, host):
        return "127.0.0.1"

    def add(self, host):
        pass

    def close(self):
        pass


class Member:
    """A process that takes commands and answers each with a line of JSON (ordered.hpp)."""

    def __init__(self, command, log):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, start_new_session=True,
                                        preexec_fn=with_us)
        self.buffer = b""

    def post(self, command):
        try:
            self.process.stdin.write(command.encode() + b"\n")
            self.process.stdin.flush()
        except OSError as error:
            raise Failed(f"a member has exited: {error}") from error

    def answer(self, within=PATIENCE):
        deadline = time.monotonic() + within
        while b"\n" not in self.buffer:
            if not select.select([self.process.stdout], [], [], max(0.0, deadline - time.monotonic()))[0]:
                raise Failed("a member does not answer")
            read = os.read(self.process.stdout.fileno(), 65536)
            if not read:
                raise Failed("a member has exited")
            self.buffer += read
        line, self.buffer = self.buffer.split(b"\n", 1)
        return json.loads(line)

    def ask(self, command, within=PATIENCE):
        self.post(command)
        return self.answer(within)

    def open(self):
        if not self.ask("open").get("open"):
            raise Failed("a member could not join")


def end(process):
    """`process`: one that we started."""
    if process.poll() is None:
        process.send_signal(signal.SIGCONT)
        process.kill()
    process.wait()
    for pipe in (process.stdin, process.stdout):
        if pipe:
            pipe.close()


class System:
    title = ""
    trial_s = 1  # how long one goes on publishing when a member is killed

    def __init__(self, name, binaries, folder, network, first_host):
        self.name, self.binaries, self.folder, self.network = name, binaries, os.path.join(folder, name), network
        self.hosts = range(first_host, first_host + 3)
        self.members, self.servers = [None] * 3, [None] * 3
        os.makedirs(self.folder)
        self.log = open(os.path.join(self.folder, "log"), "wb")
        for host in self.hosts:
            network.add(host)

    def run(self, index, *command):
        return [*self.network.inside(self.hosts[index]), *command]

    def address(self, index):
        return self.network.address(self.hosts[index])

    def serve(self, index, *command):
        self.servers[index] = subprocess.Popen(self.run(index, *command), stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log,
                                               start_new_session=True, preexec_fn=with_us)

    def processes(self):
        return [p for p in self.servers + [m and m.process for m in self.members] if p]

    def cpu_s(self):
        """User and system time of all processes so far."""
        ticks = 0
        for process in self.processes():
            with open(f"/proc/{process.pid}/stat", encoding="ascii") as stat:
                ticks += sum(int(word) for word in stat.read().rsplit(")", 1)[1].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK")

    def voter(self, index):
        """The process that takes part in the ordering at that place."""
        return self.servers[index]

    def publisher(self, holder):
        """Who publishes while `holder` is killed."""
        return self.members[(holder + 1) % 3]

    def close(self):
        for process in self.processes():
            end(process)
        self.log.close()


class Boato(System):
    title = "boato"
    durability = "memory"

    def start(self):
        self.ports = [free_port() for _ in range(4)]
        self.outsider = None
        for index in range(3):
            self.launch(index)
        until("links", lambda: all(m.ask("state")["links"] >= 2 for m in self.members))
        for member in self.members:
            member.open()
        until("three voters", lambda: all(m.ask("state").get("reachable") == 3 for m in self.members))

    def launch(self, index):
        data = os.path.join(self.folder, str(index))
        joins = [f"{self.address(i)}:{self.ports[i]}" for i in range(3) if i != index and self.members[i]]
        self.members[index] = Member(self.run(index, os.path.join(self.binaries, "boato-bench-order"), str(index + 1),
                                              f"{self.address(index)}:{self.ports[index]}", data, self.durability, *joins), self.log)

    def voter(self, index):
        return self.members[index].process

    def holder(self):
        ids, found = [m.ask("state")["id"] for m in self.members], []

        def known():
            found[:] = [h for h in (m.ask("state").get("holder") for m in self.members) if h in ids]
            if not found:  # whoever has just come back hears of it with the next event
                self.members[0].ask("publish 0.01 100 1 0")
            return found
        until("somebody's turn", known)
        return ids.index(found[0])

    def publisher(self, holder):
        """None of the voters, since the turn goes to the one that publishes."""
        if not self.outsider:
            joins = [f"{self.address(i)}:{self.ports[i]}" for i in range(3)]
            self.outsider = Member(self.run(0, os.path.join(self.binaries, "boato-bench-order"), "4", f"{self.address(0)}:{self.ports[3]}",
                                            os.path.join(self.folder, "3"), self.durability, *joins), self.log)
            until("links", lambda: self.outsider.ask("state")["links"] >= 3)
            self.outsider.open()
        return self.outsider

    def revive(self, index):
        end(self.members[index].process)
        self.members[index] = None
        self.launch(index)
        self.members[index].open()
        # It has lost its memory, and counts again once the others have seated it. One that is killed before makes two of three
        # without memory, which is another fault than the one that is measured.
        until("three seated voters", lambda: all(m.ask("state").get("seated") == 3 for m in self.members))

    def processes(self):
        return super().processes() + ([self.outsider.process] if self.outsider else [])


class BoatoDisk(Boato):
    title = "boato, synced before each receipt"
    durability = "disk"
