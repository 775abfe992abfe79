# SPDX-License-Identifier: Apache-2.0
"""Single runs for compare and everyday. Each returns its figures, with the CPU time and memory of its processes."""
import contextlib
import json
import os
import platform
import re
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

Figures = dict[str, Any]
PATIENCE = 120
TOPIC = "bench"
OURS = {"boato": "pub", "boato-on-loop": "on-loop", "boato-unreliable": "unreliable", "boato-unsigned": "unsigned"}
# glibc and boato follow the first variable, and OpenSSL the second.
WITHOUT_AVX512 = {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-AVX512F,-AVX512VL", "OPENSSL_ia32cap": ":~0xc0230000"}


class Failed(Exception):
    pass


class Processes:
    """The processes of one run. They are killed when the run ends or takes too long."""

    def __init__(self) -> None:
        self.running: list[subprocess.Popen[bytes]] = []
        self.cpu_s = 0.0
        self.peak_mib = 0.0

    def start(self, command: list[str], stdin: IO[bytes] | int = subprocess.DEVNULL,
              stdout: IO[bytes] | int = subprocess.PIPE, stderr: int = subprocess.DEVNULL) -> subprocess.Popen[bytes]:
        self.running.append(subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=stderr))
        return self.running[-1]

    def wait(self, process: subprocess.Popen[bytes]) -> int:
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        self.running.remove(process)
        self.cpu_s += usage.ru_utime + usage.ru_stime
        self.peak_mib = max(self.peak_mib, usage.ru_maxrss / 1024)
        return process.returncode

    def kill(self) -> None:
        for process in list(self.running):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, 9)

    def cost(self, events: int) -> Figures:
        return {"cpu_us": self.cpu_s * 1e6 / events, "peak_mib": self.peak_mib} if events else {}


@contextlib.contextmanager
def processes() -> Iterator[Processes]:
    group = Processes()
    watchdog = threading.Timer(PATIENCE, group.kill)
    watchdog.start()
    try:
        yield group
    finally:
        watchdog.cancel()
        group.kill()
        while group.running:
            group.wait(group.running[0])


def hardware() -> str:
    text = Path("/proc/cpuinfo").read_text()
    model = re.search(r"model name\s*: (.*)", text)
    features = [name for name in ("aes", "avx2", "avx512f", "vaes") if re.search(rf"\b{name}\b", text)]
    if os.environ.get("GLIBC_TUNABLES") == WITHOUT_AVX512["GLIBC_TUNABLES"]:
        features = [name for name in features if name != "avx512f"]
    return (f"{model[1] if model else platform.machine()}, {len(os.sched_getaffinity(0))} cores "
            f"({' '.join(features)}), Linux {platform.release()}")


def make_certificates(folder: str) -> None:
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    for words in (["-subj", "/CN=bench", "-keyout", "ca.key", "-out", "ca.pem"],
                  ["-subj", "/CN=localhost", "-keyout", "key.pem", "-out", "cert.pem", "-CA", "ca.pem", "-CAkey",
                   "ca.key", "-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=CA:FALSE"]):
        subprocess.run(request + words, cwd=folder, check=True, capture_output=True)
    os.environ["BENCH_TLS"] = folder


def line_of(stream: IO[bytes] | None) -> str:
    return stream.readline().decode() if stream else ""


def run_program(command: list[str]) -> Figures:
    """Runs a benchmark program that prints one JSON object."""
    with processes() as group:
        program = group.start(command)
        line = line_of(program.stdout)
        group.wait(program)
    figures: Figures = json.loads(line) if line.startswith("{") else {}
    if not figures.get("complete"):
        raise Failed("events were lost, or the program failed")
    return figures | group.cost(figures.get("published", 0))


def run_library(system: str, bin_folder: str, arguments: list[str]) -> Figures:
    """Runs one publisher and its subscribers, which embed the library of a system."""
    program, command = ("boato-bench", OURS[system]) if system in OURS else ("bench-peers", system)
    return run_program([os.path.join(bin_folder, program), command, *arguments])


def start_boato(group: Processes, boato: str, count: int, output: IO[bytes]) -> list[str]:
    """Starts two nodes and a subscriber. Returns the publisher's command."""
    node = [boato, "node", "--listen", "127.0.0.1:0", "--name"]
    words = line_of(group.start([*node, "a"]).stdout).split()
    address = next((word.removeprefix("listen=") for word in words if word.startswith("listen=")), "")
    line_of(group.start([*node, "b", "--join", address]).stdout)
    subscriber = group.start([boato, "sub", TOPIC, "-C", str(count), "--ready", "--set", "node.name=b"],
                             stdout=output, stderr=subprocess.PIPE)
    if not line_of(subscriber.stderr).startswith("ready"):
        raise Failed("the subscriber did not start")
    return [boato, "pub", TOPIC, "--lines", "--wait-subs", "1", "--set", "node.name=a"]


def start_mosquitto(group: Processes, folder: str, count: int, output: IO[bytes]) -> list[str]:
    """Starts a broker that drops nothing, and a subscriber. Returns the publisher's command."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    path = os.path.join(folder, "mosquitto.conf")
    with open(path, "w") as file:
        file.write(f"listener {port} 127.0.0.1\nallow_anonymous true\nmax_queued_messages 0\n"
                   "log_type information\nlog_type subscribe\n")
    log = group.start(["mosquitto", "-c", path], stderr=subprocess.PIPE).stderr

    def wait_for(ending: str) -> None:
        while not (line := line_of(log)).strip().endswith(ending):
            if not line:
                raise Failed("mosquitto did not start")

    wait_for("running")
    client = ["-h", "127.0.0.1", "-p", str(port), "-t", TOPIC]
    group.start(["mosquitto_sub", *client, "-C", str(count)], stdout=output)
    wait_for(TOPIC)
    return ["mosquitto_pub", *client, "-l"]


def run_commands(system: str, bin_folder: str, folder: str, payload: int, count: int) -> Figures:
    """Sends lines from a file through the command-line clients of a system to another file."""
    source, sink = os.path.join(folder, "lines.in"), os.path.join(folder, "lines.out")
    with open(source, "w") as file:
        file.writelines(f"{number:0{payload}}\n" for number in range(count))
    with processes() as group, open(source, "rb") as lines, open(sink, "wb") as output:
        command = (start_boato(group, os.path.join(bin_folder, "boato"), count, output) if system == "boato"
                   else start_mosquitto(group, folder, count, output))
        subscriber = group.running[-1]
        begin = time.monotonic()
        publisher = group.start(command, stdin=lines)
        codes = [group.wait(subscriber)]
        seconds = time.monotonic() - begin
        codes.append(group.wait(publisher))
    if any(codes) or subprocess.run(["cmp", "-s", source, sink]).returncode != 0:
        raise Failed("the output differs from the input, or a client failed")
    return {"system": system, "events_per_s": count / seconds} | group.cost(count)
