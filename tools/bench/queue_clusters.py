# SPDX-License-Identifier: Apache-2.0
"""The clusters that queue_compare measures. Each has three servers on loopback, with their files in one folder."""
import ctypes
import os
import shutil
import signal
import socket
import subprocess
import time
from typing import Callable, Optional

RABBITMQ = "/usr/lib/rabbitmq/bin/rabbitmq-server"


class Failed(Exception):
    pass


def end_with_parent() -> None:
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)


def free_ports(count: int) -> list[int]:
    probes = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [int(probe.getsockname()[1]) for probe in probes]
    for probe in probes:
        probe.close()
    return ports


def until(what: str, condition: Callable[[], object], within: float = 90) -> None:
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Failed(f"{what}: not within {within} s")
        time.sleep(0.1)


class Cluster:
    name = ""
    storages: tuple[str, ...] = ("disk", "memory")

    def __init__(self, binaries: str, folder: str) -> None:
        self.binaries, self.folder = binaries, os.path.join(folder, self.name)
        self.ports = free_ports(3)
        self.processes: list[subprocess.Popen[bytes]] = []
        os.mkdir(self.folder)

    def missing(self) -> Optional[str]:
        """The package that is not installed."""
        return None

    def start(self) -> None:
        raise NotImplementedError

    def prepare(self, queue: str, storage: str) -> None:
        """Creates a queue that the clients should not create themselves."""

    def address(self, index: int) -> str:
        return f"127.0.0.1:{self.ports[index]}"

    def write(self, name: str, text: str) -> str:
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def output(self, process: int) -> str:
        with open(os.path.join(self.folder, f"{process}.log"), encoding="utf-8", errors="replace") as log:
            return log.read()

    def launch(self, command: list[str], ready: str = "", **variables: str) -> None:
        """Starts a server in a process group of its own, and waits until its output has `ready`."""
        log = self.write(f"{len(self.processes)}.log", "")
        with open(log, "ab") as output:
            self.processes.append(subprocess.Popen(
                command, env={"PATH": os.environ["PATH"], "HOME": self.folder, "LANG": "C.UTF-8", **variables},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True,
                preexec_fn=end_with_parent))

        def started() -> bool:
            text = self.output(len(self.processes) - 1)
            if self.processes[-1].poll() is not None:
                raise Failed(f"{command[0]} has exited: {text[-500:]}")
            return ready in text
        until(f"{self.name} starts", started)

    def close(self) -> None:
        for process in self.processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


class Boato(Cluster):
    name = "boato"

    def start(self) -> None:
        for index in range(3):
            seed = ["--join", self.address(0)] if index else []
            self.launch([os.path.join(self.binaries, "boato"), "node", "--name", f"n{index}", "--listen",
                         self.address(index),
                         "--data-dir", os.path.join(self.folder, str(index)), *seed], "ready name=",
                        XDG_RUNTIME_DIR=self.folder)

    def prepare(self, queue: str, storage: str) -> None:
        """A client is a guest. It knows only one node, which would become the only replica at first."""
        command = [os.path.join(self.binaries, "boato"), "queue", "create", queue]
        output = subprocess.run(command + ["--durable"] * (storage == "disk"), capture_output=True, text=True,
                                env={"XDG_RUNTIME_DIR": self.folder, "BOATO_NODE_NAME": "n0"})
        if output.returncode != 0 or "grows" in output.stdout:
            raise Failed(f"{queue} does not have three replicas: {output.stdout}{output.stderr}")

    def peak_memory(self) -> int:
        """Of the largest node, in bytes."""
        def peak(pid: int) -> int:
            with open(f"/proc/{pid}/status", encoding="ascii") as status:
                return next(int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM"))
        return max(peak(process.pid) for process in self.processes)


class JetStream(Cluster):
    name = "jetstream"

    def missing(self) -> Optional[str]:
        return None if shutil.which("nats-server") else "nats-server"

    def start(self) -> None:
        ports = free_ports(3)
        routes = ",".join(f"nats://127.0.0.1:{port}" for port in ports)
        for index, port in enumerate(ports):
            config = self.write(f"{index}.conf", f'server_name: n{index}\nlisten: "{self.address(index)}"\n'
                                f'jetstream {{ store_dir: "{self.folder}/{index}", max_mem: 2G, max_file: 8G }}\n'
                                f'cluster {{ name: c, listen: "127.0.0.1:{port}", routes: [{routes}] }}\n')
            self.launch(["nats-server", "-c", config], "Server is ready")
        until("jetstream elects a leader", lambda: any("metadata leader" in self.output(i) for i in range(3)), 30)


class RabbitMq(Cluster):
    name = "rabbitmq"
    plugins = ""
    storages = ("disk",)

    def missing(self) -> Optional[str]:
        return None if os.path.exists(RABBITMQ) else "rabbitmq-server"

    def start(self) -> None:
        epmd, *ports = free_ports(4)
        self.launch(["epmd", "-port", str(epmd), "-address", "127.0.0.1"])
        members = "".join(f"cluster_formation.classic_config.nodes.{i + 1} = n{i}@localhost\n" for i in range(3))
        plugins = self.write("plugins", f"[{self.plugins}].\n")
        for index, port in enumerate(ports):
            config = self.write(f"{index}.conf",
                                f"listeners.tcp.1 = {self.address(index)}\ndistribution.listener.interface = "
                                f"127.0.0.1\ncluster_formation.peer_discovery_backend = classic_config\n{members}"
                                "cluster_formation.discovery_retry_limit = 1\n")
            data = os.path.join(self.folder, str(index))
            # Schedulers that wait busily would take the processors from the other nodes on this host.
            self.launch([RABBITMQ], "completed with", RABBITMQ_NODENAME=f"n{index}@localhost",
                        RABBITMQ_CONFIG_FILE=config,
                        RABBITMQ_DIST_PORT=str(port), ERL_EPMD_PORT=str(epmd), RABBITMQ_MNESIA_BASE=data,
                        RABBITMQ_LOG_BASE=data,
                        RABBITMQ_ENABLED_PLUGINS_FILE=plugins, RABBITMQ_CONF_ENV_FILE=os.devnull,
                        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-start_epmd false +sbwt none +sbwtdcpu none +sbwtdio none")
