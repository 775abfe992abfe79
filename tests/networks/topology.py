# SPDX-License-Identifier: Apache-2.0
"""Test networks made of namespaces: machines, segments, NAT routers and the nodes that run on them.

Every device and rule lives in an unnamed network namespace, so the network of the real machine is never touched.
A namespace ends with its processes. A user other than root gets a user namespace first.
"""
import itertools
import os
import shutil
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cli"))
import lab  # noqa: E402

PORT = 7470
SKIPPED = 77
os.environ["PATH"] += ":/usr/sbin:/sbin"


def endpoint(ip, port=PORT):
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"


class Namespace:
    def __init__(self, network):
        self.network = network
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        network.namespaces.append(self)
        if not self.holder.stdout.readline():
            raise OSError("unshare --net failed")
        self.enter = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]

    def sh(self, script):
        """Runs a shell script in this namespace and returns its output."""
        done = subprocess.run([*self.enter, "sh", "-ec", script], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise OSError(f"{script}: {done.stderr.strip()}")
        return done.stdout

    def nft(self, rules):
        self.sh(f"nft -f - <<'END'\n{rules}\nEND")

    def close(self):
        self.holder.kill()
        self.holder.communicate()


class Segment(Namespace):
    """One Ethernet segment. Machines on it get the addresses prefix + 1, prefix + 2 and so on."""

    def __init__(self, network, prefix):
        super().__init__(network)
        self.prefix, self.numbers, self.gateway = prefix, itertools.count(1), None
        self.length = 64 if ":" in prefix else 24
        self.sh("ip link add br0 type bridge forward_delay 0 mcast_snooping 0; ip link set br0 up")

    def next_ip(self):
        return f"{self.prefix}{next(self.numbers)}"


class Machine(Namespace):
    """A host with the devices eth0, eth1 and so on. It does not route between them."""

    def __init__(self, network, name, segments):
        super().__init__(network)
        self.name, self.segments, self.ips = name, [], []
        self.sh("ip link set lo up; echo 0 > /proc/sys/net/ipv4/ip_forward")
        for segment in segments:
            self.plug(segment)

    @property
    def ip(self):
        return self.ips[0]

    def plug(self, segment):
        """Adds a device on this segment and returns its address."""
        index = len(self.segments)
        port = f"p{self.holder.pid}e{index}"
        segment.sh(f"ip link add {port} type veth peer name eth{index} netns {self.holder.pid}; "
                   f"ip link set {port} master br0 up")
        self.segments.append(segment)
        self.ips.append(None)
        return self.renumber(index)

    def renumber(self, index=0):
        """Replaces the address of a device with a new one, as a new DHCP lease does. Returns the new address."""
        segment, device = self.segments[index], f"eth{index}"
        ip = self.ips[index] = segment.next_ip()
        self.sh(f"ip addr flush dev {device} scope global; "
                f"ip addr add {ip}/{segment.length} dev {device} {'nodad' if ':' in ip else ''}; "
                f"ip link set {device} up; "
                + (f"ip route replace default via {segment.gateway}" if segment.gateway else ""))
        return ip

    def silence(self):
        """Drops every packet from and to this machine, as a power failure does. Nobody gets a reset."""
        self.nft("""table inet silence {
                      chain in { type filter hook prerouting priority -300; iifname != "lo" drop; }
                      chain out { type filter hook postrouting priority -300; oifname != "lo" drop; }
                    }""")

    def unsilence(self):
        self.nft("delete table inet silence")

    def sent_bytes(self):
        """What this machine has sent on eth0 so far."""
        with open(f"/proc/{self.holder.pid}/net/dev", encoding="ascii") as file:
            return next(int(line.split()[9]) for line in file if line.split()[0] == "eth0:")

    def node(self, *args, **how):
        return Node(self, *args, **how)

    def run(self, *args, **how):
        """Runs a command of boato on this machine, for example a guest with --join."""
        return self.network.lab.run(*args, env=self.network.env, enter=self.enter, **how)

    def sub(self, *args):
        """A guest subscriber on this machine; `args` contains --join."""
        name = f"{self.name}-{len(self.network.lab.processes)}"
        return self.network.lab.sub(name, *args, "--json", env=self.network.env, enter=self.enter)


class Nat(Machine):
    """A masquerading router with a private segment `inside`. It drops inbound connections to unmapped ports."""

    def __init__(self, network, outside):
        self.inside = network.segment()
        super().__init__(network, "nat", [outside, self.inside])
        self.inside.gateway = self.ips[1]
        self.sh("echo 1 > /proc/sys/net/ipv4/ip_forward")
        self.nft("""table ip nat {
                      chain pre { type nat hook prerouting priority -100; }
                      chain post { type nat hook postrouting priority 100; oifname "eth0" masquerade; }
                      chain local { type filter hook input priority 0; iifname "eth0" ct state new drop; }
                      chain pass {
                        type filter hook forward priority 0;
                        iifname "eth0" ct state new ct status ! dnat drop;
                      }
                    }""")

    def map_port(self, port, machine, to=PORT):
        """Forwards an outside port to a machine inside, like `docker run -p`. Returns the outside address."""
        self.nft(f'add rule ip nat pre iifname "eth0" tcp dport {port} dnat to {machine.ip}:{to}')
        return endpoint(self.ip, port)


class Node:
    """A node on a machine. It keeps its arguments across restarts. `join` lists nodes or addresses."""

    def __init__(self, machine, *args, join=(), listen=None, disk=False, name=None):
        self.machine, self.lab, self.name = machine, machine.network.lab, name or machine.name
        self.listen = listen or endpoint("::" if ":" in machine.ip else "0.0.0.0")
        self.env = {**machine.network.env, "BOATO_NODE_NAME": self.name}
        self.args = list(args) + (["--data-dir", self.lab.path(self.name)] if disk else [])
        for seed in join:
            self.args += ["--join", seed if isinstance(seed, str) else seed.address_for(machine)]
        self.start()

    def start(self):
        self.process = self.lab.node(self.name, *self.args, listen=self.listen, env=self.machine.network.env,
                                     enter=self.machine.enter)
        self.id = self.process.id

    def address_for(self, other):
        """This node's address on a segment that it shares with the machine `other`, or else its first address."""
        shared = [ip for ip, segment in zip(self.machine.ips, self.machine.segments) if segment in other.segments]
        return endpoint((shared or self.machine.ips)[0], self.listen.rsplit(":", 1)[1])

    def run(self, *args, **how):
        return self.lab.run(*args, env=self.env, enter=self.machine.enter, **how)

    def sub(self, *args):
        name = f"{self.name}-{len(self.lab.processes)}"
        return self.lab.sub(name, *args, "--json", env=self.env, enter=self.machine.enter)

    def spawn(self, *args, **how):
        """Starts a client command of this node in the background."""
        name = f"{self.name}-{len(self.lab.processes)}"
        return lab.Process(self.lab, name, [*self.machine.enter, lab.BOATO, *args], env=self.env, **how)

    def peers(self):
        return self.run("peers", "--json").objects()


class Network:
    """The namespaces of one test. All nodes and guests share one network key."""

    def __init__(self, test_lab):
        self.lab, self.namespaces, self.numbers = test_lab, [], itertools.count(1)
        self.env = {"BOATO_NETWORK_KEY_FILE": self.lab.path("network.key")}
        made = self.lab.run("key", "new", self.lab.path("network.key"))
        if made.code != 0:
            raise AssertionError(made.error)

    def segment(self, ipv6=False):
        number = next(self.numbers)
        return Segment(self, f"fd00:{number}::" if ipv6 else f"10.{number}.0.")

    def machine(self, name, *segments):
        return Machine(self, name, segments)

    def nat(self, outside):
        return Nat(self, outside)

    def behind_nat(self, name, outside):
        """A machine behind a NAT router of its own."""
        return self.machine(name, self.nat(outside).inside)

    def two_homes_and_two_relays(self):
        """Two nodes behind NATs, and a list of two public nodes. The homes are given only the first as a seed."""
        internet = self.segment()
        first = self.machine("public1", internet).node()
        relays = [first, self.machine("public2", internet).node(join=[first])]
        return *(self.behind_nat(name, internet).node(join=[first]) for name in ("home1", "home2")), relays

    def close(self):
        for namespace in self.namespaces:
            namespace.close()


class NetworkTest(lab.LabTest):
    def setUp(self):
        super().setUp()
        self.net = Network(self.lab)
        self.addCleanup(self.net.close)

    def done(self, result):
        self.assertEqual(result.code, 0, result.error)
        return result

    def need_delivery(self, publisher, subscribers, topic="news", count=5):
        """Each of the nodes `subscribers` receives what the node `publisher` publishes, once and in order."""
        subs = [node.sub(topic) for node in subscribers]
        sent = [f"{publisher.name}-{i}" for i in range(count)]
        self.done(publisher.run("pub", topic, "--lines", "--wait-subs", str(len(subs)), "-W", "40s", stdin=lines(sent)))
        for sub in subs:
            self.need_payloads(sub, sent)
            sub.stop()

    def need_payloads(self, sub, expected):
        sub.need(lambda: len(payloads(sub)) >= len(expected), f"{len(expected)} events")
        self.assertEqual(payloads(sub), expected)


def lines(texts):
    return "".join(f"{text}\n" for text in texts).encode()


def payloads(subscriber):
    return [event["payload"] for event in subscriber.objects("event")]


def lacks_namespaces():
    """Returns why this process cannot build networks, or None. It may restart the script in a user namespace."""
    as_root = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
    probe = ("ip link add br0 type bridge; ip link add p0 type veth peer name p1; nft 'add table ip t; "
             "add chain ip t c { type nat hook postrouting priority 100; }; add rule ip t c masquerade'")
    absent = [program for program in ("unshare", "nsenter", "ip", "nft") if not shutil.which(program)]
    if absent:
        why = f"{absent[0]} is missing: run tools/dev/bootstrap"
    else:
        done = subprocess.run([*as_root, "unshare", "--net", "sh", "-ec", probe], capture_output=True, text=True,
                              check=False)
        if done.returncode == 0:
            if as_root:
                os.execvp(as_root[0], [*as_root, sys.executable, *sys.argv])
            return None
        why = "no network namespaces with NAT: " + done.stderr.strip().partition("\n")[0]
    return why


def require_namespaces():
    """Returns if this process can build networks. Otherwise it prints one line and exits with SKIPPED."""
    if why := lacks_namespaces():
        print(f"{os.path.basename(sys.argv[0])}: skipped: {why}")
        sys.exit(SKIPPED)


def main():
    require_namespaces()
    lab.main()
