# SPDX-License-Identifier: Apache-2.0
"""What order_compare puts beside boato: NATS JetStream, Corosync and JGroups, as Debian has them, on three hosts each."""
import glob
import json
import os
import shutil
import subprocess
import zipfile

from order_systems import Failed, Member, System, end, free_port, until


class JetStream(System):
    title = "JetStream R3"
    storage = "memory"
    trial_s = 12

    def start(self):
        self.ports = [(free_port(), free_port()) for _ in range(3)]
        routes = ",".join(f"nats://{self.address(i)}:{self.ports[i][1]}" for i in range(3))
        for index, (port, route) in enumerate(self.ports):
            with open(os.path.join(self.folder, f"{index}.conf"), "w", encoding="ascii") as conf:
                conf.write(f'server_name: n{index}\nlisten: "{self.address(index)}:{port}"\n'
                           f'jetstream {{ store_dir: "{self.folder}/{index}", max_mem: 2G, max_file: 8G }}\n'
                           f'cluster {{ name: c, listen: "{self.address(index)}:{route}", routes: [{routes}], no_advertise: true }}\n')
            self.launch(index)
        stream = {"name": "ordered", "subjects": ["ordered"], "retention": "limits", "storage": self.storage, "num_replicas": 3,
                  "discard": "old", "max_bytes": 512 << 20, "max_msgs": -1, "max_age": 0, "max_consumers": -1, "max_msg_size": -1}
        until("a stream", lambda: "config" in self.members[0].ask("$JS.API.STREAM.CREATE.ordered " + json.dumps(stream)), every=0.3)
        self.settle()
        for index in range(3):
            consumer = {"stream_name": "ordered", "config": {
                "deliver_subject": f"to.{index + 1}", "ack_policy": "none", "deliver_policy": "new", "replay_policy": "instant",
                "max_deliver": -1, "num_replicas": 1, "mem_storage": True, "inactive_threshold": 600 * 10**9}}
            until("a consumer", lambda: "config" in self.members[0].ask("$JS.API.CONSUMER.CREATE.ordered " + json.dumps(consumer)), every=0.3)

    def launch(self, index):
        self.serve(index, "nats-server", "-c", os.path.join(self.folder, f"{index}.conf"))
        port = self.ports[index][0]
        command = self.run(index, os.path.join(self.binaries, "bench-order-peers"), "jetstream", str(index + 1), self.address(index), str(port))

        def connected():
            self.members[index] = Member(command, self.log)
            if self.members[index].ask("open").get("open"):
                return True
            end(self.members[index].process)
            self.members[index] = None
            return False
        until("a server", connected, every=0.1)

    def cluster(self):
        return self.members[0].ask("$JS.API.STREAM.INFO.ordered").get("cluster", {})

    def settle(self):
        def whole():
            cluster = self.cluster()
            return cluster.get("leader") and sum(r.get("current", False) and not r.get("offline") for r in cluster.get("replicas", [])) == 2
        until("three replicas", whole, every=0.2)

    def holder(self):
        until("a leader", lambda: self.cluster().get("leader"))
        return int(self.cluster()["leader"][1:])

    def revive(self, index):
        end(self.servers[index])
        end(self.members[index].process)
        self.launch(index)
        self.settle()


class JetStreamFile(JetStream):
    title = "JetStream R3 on file, synced every 2 minutes"
    storage = "file"


class Corosync(System):
    title = "Corosync CPG"
    trial_s = 6
    totem = "transport: knet"

    def start(self):
        nodes = "".join(f" node {{\n ring0_addr: {self.address(i)}\n nodeid: {i + 1}\n name: n{i + 1}\n }}\n" for i in range(3))
        for index in range(3):
            state = os.path.join(self.folder, str(index))
            os.makedirs(state)
            with open(state + ".conf", "w", encoding="ascii") as conf:
                conf.write(f"totem {{\n version: 2\n cluster_name: bench\n {self.totem}\n crypto_cipher: none\n crypto_hash: none\n}}\n"
                           f"nodelist {{\n{nodes}}}\nsystem {{\n state_dir: {state}\n sched_rr: no\n move_to_root_cgroup: no\n}}\n"
                           f"logging {{\n to_syslog: no\n to_stderr: no\n to_logfile: yes\n logfile: {state}.log\n}}\n")
            self.launch(index)
        for index in range(3):
            self.join(index)
        self.together()

    def launch(self, index):
        # Its lock is /run/corosync.pid: each has a /run of its own.
        self.serve(index, "sh", "-c", f"mount -t tmpfs tmpfs /run && exec corosync -f -c {self.folder}/{index}.conf")

    def join(self, index):
        def joined():
            self.members[index] = Member(self.run(index, os.path.join(self.binaries, "bench-order-peers"), "corosync", str(index + 1)), self.log)
            if self.members[index].ask("open").get("open"):
                return True
            end(self.members[index].process)
            self.members[index] = None
            return False
        until("corosync", joined, every=0.2)

    def together(self):
        until("one group", lambda: all(m.ask("state").get("members") == 3 for m in self.members))

    def holder(self):
        return 2  # the token is everywhere in turn

    def revive(self, index):
        end(self.servers[index])
        self.forget(index)
        end(self.members[index].process)
        self.launch(index)
        self.join(index)
        self.together()

    def forget(self, index):
        """Rings in shared memory, which a process that is killed leaves behind."""
        pid = self.servers[index].pid
        for pattern in (f"/dev/shm/qb-{pid}-*", f"/dev/shm/qb-corosync-{pid}-*"):
            for left in glob.glob(pattern):
                if os.path.isdir(left):
                    shutil.rmtree(left, ignore_errors=True)
                else:
                    os.unlink(left)

    def close(self):
        super().close()
        for index in range(3):
            if self.servers[index]:
                self.forget(index)


class CorosyncTuned(Corosync):
    """Fails over in half a second, and sends more in each round of the token, in larger packets."""
    title = "Corosync CPG, tuned"
    trial_s = 3
    totem = "transport: knet\n token: 500\n token_coefficient: 0\n join: 30\n consensus: 600\n window_size: 300\n max_messages: 100"

    def start(self):
        for host in self.hosts:
            self.network.enlarge(host, 9000)
        super().start()


class JGroups(System):
    """The stack that its package brings for total order: the eldest member numbers what the others send to it."""
    title = "JGroups SEQUENCER"
    trial_s = 6
    jar = "/usr/share/java/jgroups.jar"
    bundle_ms = 30  # as the package has it

    def start(self):
        if not (shutil.which("javac") and os.path.exists(self.jar)):
            raise Failed("JGroups is not installed: apt-get install libjgroups-java default-jdk-headless")
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "JGroupsMember.java")
        if subprocess.run(["javac", "-nowarn", "-cp", self.jar, "-d", self.folder, source], stderr=self.log, check=False).returncode != 0:
            raise Failed("the JGroups member does not compile")
        with zipfile.ZipFile(self.jar) as jar, open(os.path.join(self.folder, "stack.xml"), "w", encoding="utf-8") as stack:
            stack.write(jar.read("sequencer.xml").decode().replace('max_bundle_timeout="30"', f'max_bundle_timeout="{self.bundle_ms}"')
                        .replace('print_local_addr="true"', 'print_local_addr="false"'))  # on standard output
        self.port = free_port()  # of the multicast group
        for index in (2, 1, 0):  # as two members of three, the first one is not the eldest
            self.launch(index)
        self.together()
        for member in self.members:  # or the first turn would measure the compiler of the virtual machine
            member.ask("publish 2 100 1024 0")

    def launch(self, index):
        self.members[index] = Member(self.run(
            index, "java", "-cp", f"{self.jar}:{self.folder}", "-Djava.net.preferIPv4Stack=true", f"-Djgroups.bind_addr={self.address(index)}",
            f"-Djgroups.udp.mcast_port={self.port}", "JGroupsMember", str(index + 1), os.path.join(self.folder, "stack.xml")), self.log)
        self.members[index].open()

    def together(self):
        until("one group", lambda: all(m.ask("state").get("members") == 3 for m in self.members))

    def voter(self, index):
        return self.members[index].process

    def holder(self):
        return self.members[0].ask("state")["eldest"] - 1

    def revive(self, index):
        end(self.members[index].process)
        self.launch(index)
        self.together()


class JGroupsTuned(JGroups):
    """Sends what there is after a millisecond at most."""
    title = "JGroups SEQUENCER, tuned"
    bundle_ms = 1
