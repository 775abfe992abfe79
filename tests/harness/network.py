# SPDX-License-Identifier: Apache-2.0
"""Test networks made of namespaces: machines, segments, NAT routers and the nodes that run on them.

Every device and rule lives in an unnamed network namespace, so the network of the real machine is never touched.
A namespace ends with its processes. A user other than root gets a user namespace first.
"""
import contextlib
import ctypes
import itertools
import json
import os
import shutil
import subprocess
import sys

from .environment import SKIPPED
from .node import Node

PORT = 7470
os.environ["PATH"] += ":/usr/sbin:/sbin"


def endpoint(ip, port=PORT):
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"


class Namespace:
    def __init__(self, resources):
        """`resources` is the ExitStack that closes the namespace."""
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        resources.callback(self.close)
        if not self.holder.stdout.readline():
            raise OSError("unshare --net failed")
        self.enter = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]

    def sh(self, script):
        """Runs a shell script in this namespace and returns its output."""
        done = subprocess.run([*self.enter, "sh", "-ec", script], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise OSError(f"{script}: {done.stderr.strip()}")
        return done.stdout

    def move_thread_in(self):
        """The calling thread's later sockets belong to this namespace."""
        with open(f"/proc/{self.holder.pid}/ns/net", "rb") as file:
            if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), "setns failed")

    def nft(self, rules):
        self.sh(f"nft -f - <<'END'\n{rules}\nEND")

    def close(self):
        self.holder.kill()
        self.holder.communicate()


class Segment(Namespace):
    """One Ethernet segment. Machines on it get the addresses prefix + 1, prefix + 2 and so on."""

    def __init__(self, resources, prefix):
        super().__init__(resources)
        self.prefix, self.numbers, self.gateway = prefix, itertools.count(1), None
        self.length = 64 if ":" in prefix else 24
        self.sh("ip link add br0 type bridge forward_delay 0 mcast_snooping 0; ip link set br0 up")

    def next_ip(self):
        return f"{self.prefix}{next(self.numbers)}"


class Machine(Namespace):
    """A host with the devices eth0, eth1 and so on. It does not route between them."""

    def __init__(self, network, name, segments):
        super().__init__(network.lab.resources)
        self.lab, self.name, self.segments, self.ips = network.lab, name, [], []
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

    def address_for(self, other):
        """The address of this machine's node on a segment that it shares with `other`, or else its first address."""
        shared = [ip for ip, segment in zip(self.ips, self.segments) if segment in other.segments]
        return endpoint((shared or self.ips)[0])

    def node(self, *args, join=(), listen=None, disk=False):
        """Starts this machine's node. `join` lists nodes on other machines, or addresses."""
        seeds = [seed.machine.address_for(self) if isinstance(seed, Node) else seed for seed in join]
        node = self.lab.node(self.name, *args, join=seeds, disk=disk, enter=self.enter,
                             listen=listen or endpoint("::" if ":" in self.ip else "0.0.0.0"))
        node.machine = self
        return node


class Nat(Machine):
    """A masquerading router with a private segment `inside`. It drops inbound connections to unmapped ports.

    Unless it `keeps_ports`, each connection gets a random outside port, which defeats hole punching.
    """

    def __init__(self, network, outside, keeps_ports=False):
        self.inside = network.segment()
        super().__init__(network, "nat", [outside, self.inside])
        self.inside.gateway = self.ips[1]
        self.sh("echo 1 > /proc/sys/net/ipv4/ip_forward")
        self.nft("""table ip nat {
                      chain pre { type nat hook prerouting priority -100; }
                      chain post { type nat hook postrouting priority 100; oifname "eth0" masquerade PORTS; }
                      chain local { type filter hook input priority 0; iifname "eth0" ct state new drop; }
                      chain pass {
                        type filter hook forward priority 0;
                        iifname "eth0" ct state new ct status ! dnat drop;
                      }
                    }""".replace("PORTS", "" if keeps_ports else "fully-random"))

    def map_port(self, port, machine, to=PORT):
        """Forwards an outside port to a machine inside, like `docker run -p`. Returns the outside address."""
        self.nft(f'add rule ip nat pre iifname "eth0" tcp dport {port} dnat to {machine.ip}:{to}')
        return endpoint(self.ip, port)


class Network:
    """Builds segments and machines, which end with the lab. All nodes and guests share one network key."""

    def __init__(self, lab):
        self.lab, self.numbers = lab, itertools.count(1)
        lab.use_network_key()

    def segment(self, ipv6=False):
        number = next(self.numbers)
        return Segment(self.lab.resources, f"fd00:{number}::" if ipv6 else f"10.{number}.0.")

    def machine(self, name, *segments):
        return Machine(self, name, segments)

    def nat(self, outside):
        return Nat(self, outside)

    def behind_nat(self, name, outside, keeps_ports=False):
        """A machine behind a NAT router of its own."""
        return self.machine(name, Nat(self, outside, keeps_ports).inside)

    def two_homes_and_two_relays(self):
        """Two nodes behind NATs, and a list of two public nodes. The homes are given only the first as a seed."""
        internet = self.segment()
        first = self.machine("public1", internet).node()
        relays = [first, self.machine("public2", internet).node(join=[first])]
        return *(self.behind_nat(name, internet).node(join=[first]) for name in ("home1", "home2")), relays


class Switch:
    """Up to `count` numbered hosts on one bridge, which cuts, loses and throttles their traffic."""
    CUT_RULE = "add rule bridge faults forward ip saddr . ip daddr @cut drop"

    def __init__(self, count):
        self.count, self._hosts, self._resources = count, {}, contextlib.ExitStack()
        self._bridge = Segment(self._resources, "10.77.")
        self._bridge.nft("""table bridge faults {
                              set cut { type ipv4_addr . ipv4_addr; }
                              chain forward { type filter hook forward priority 0; }
                            }\n""" + self.CUT_RULE)

    @staticmethod
    def address(host):
        return f"10.77.{host // 250}.{host % 250 + 1}"

    @staticmethod
    def _mac(host):
        return f"02:00:00:00:{host // 256:02x}:{host % 256:02x}"

    def inside(self, host):
        """The command prefix that runs a program on this host. The program keeps the process id."""
        return self._hosts[host].enter

    def add(self, host):
        space = self._hosts[host] = Namespace(self._resources)
        self._bridge.sh(f"ip link add p{host} type veth peer name eth0 address {self._mac(host)} "
                        f"netns {space.holder.pid}; ip link set p{host} master br0 up")
        # The neighbours are static, because all namespaces share one ARP table and 64 times 63 entries overflow it.
        neighbours = "".join(f"neigh add {self.address(other)} lladdr {self._mac(other)} dev eth0 nud permanent\n"
                             for other in range(self.count) if other != host)
        space.sh(f"ip -batch - <<END\nlink set lo up\naddr add {self.address(host)}/16 dev eth0\n"
                 f"link set eth0 up\n{neighbours}END")

    def cut(self, pairs):
        """Silently drops the packets from the first to the second host of each pair."""
        if elements := ", ".join(f"{self.address(a)} . {self.address(b)}" for a, b in sorted(pairs)):
            self._bridge.nft(f"add element bridge faults cut {{ {elements} }}")

    def lose(self, percent):
        self._bridge.nft(f"add rule bridge faults forward ether type ip numgen random mod 100 < {percent} drop")

    def heal(self):
        """Ends all cuts and losses."""
        self._bridge.nft(f"flush chain bridge faults forward\nflush set bridge faults cut\n{self.CUT_RULE}")

    def _at_both_ends(self, host, command):
        for space, device in ((self._bridge, f"p{host}"), (self._hosts[host], "eth0")):
            space.sh(command.format(device))

    def throttle(self, host, bits_per_s):
        """Limits both directions of a host's link. None removes the limit."""
        self._at_both_ends(host, "tc qdisc del dev {} root" if bits_per_s is None else
                           f"tc qdisc replace dev {{}} root tbf rate {int(bits_per_s)}bit burst 16kb latency 200ms")

    def enlarge(self, host, frame_bytes):
        self._at_both_ends(host, f"ip link set {{}} mtu {frame_bytes}")

    def sent_bytes(self):
        """What all hosts have sent so far, including the headers of TCP and IP."""
        links = json.loads(self._bridge.sh("ip -s -j link show master br0"))
        return sum(link["stats64"]["rx"]["bytes"] for link in links)

    def close(self):
        self._resources.close()


def isolated():
    """Returns a command prefix that gives a program a network without devices. It is empty where that is forbidden."""
    words = ["unshare", "--map-root-user", "--net"] if os.geteuid() else ["unshare", "--net"]
    return words if subprocess.run(["env", *words, "true"], capture_output=True, check=False).returncode == 0 else []


def lacks_namespaces():
    """Returns why this process cannot build networks, or None. It may restart the script in a user namespace."""
    as_root = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
    probe = ("ip link add br0 type bridge; ip link add p0 type veth peer name p1; nft 'add table ip t; "
             "add chain ip t c { type nat hook postrouting priority 100; }; add rule ip t c masquerade'")
    absent = [program for program in ("unshare", "nsenter", "ip", "tc", "nft") if not shutil.which(program)]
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
