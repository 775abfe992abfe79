# SPDX-License-Identifier: Apache-2.0
"""What befalls the disk of one replica, and how its operator gets it back: by what the program says."""
import glob
import os
import shutil
import subprocess

from harness import until
from harness.environment import preload_variables

FOLDER = os.path.dirname(os.path.abspath(__file__))


def files(folder):
    found = [os.path.join(folder, "store", name) for name in ("events.db", "events.db-wal", "events.mark")]
    found += sorted(glob.glob(os.path.join(folder, "store", "events.log-*")))
    return [path for path in found if os.path.exists(path) and os.path.getsize(path) > 0]


def flip(folder, rng):
    """Some bits of any of its files."""
    path = rng.choice(files(folder))
    bits = [rng.randrange(8 * os.path.getsize(path)) for _ in range(rng.choice([1, 1, 8, 64]))]
    with open(path, "r+b") as file:
        for bit in bits:
            file.seek(bit // 8)
            byte = file.read(1)[0]
            file.seek(bit // 8)
            file.write(bytes([byte ^ 1 << bit % 8]))
    return f"{len(bits)} bits of {os.path.basename(path)} flipped"


def truncate(folder, rng):
    path = rng.choice(files(folder))
    size = rng.randrange(os.path.getsize(path))
    os.truncate(path, size)
    return f"{os.path.basename(path)} cut off at {size}"


def remove(folder, rng):
    """All but its identity, or one file."""
    if rng.random() < 0.5:
        shutil.rmtree(os.path.join(folder, "store"))
        return "its store removed"
    path = rng.choice(files(folder))
    os.remove(path)
    return f"{os.path.basename(path)} removed"


class Switch:
    """The disk of a running process fails while this is set: bad_disk.c."""

    def __init__(self, hosts, name):
        self.path = hosts.lab.path(f"{name}.disk")
        with open(self.path, "wb") as file:
            file.write(b" ")
        self.env = {"BOATO_TEST_DISK": self.path, **preload_variables(build(hosts.lab))}

    def set(self, trouble=" "):
        with open(self.path, "r+b") as file:
            file.write(trouble.encode())


def build(of):
    out = of.path("bad_disk.so")
    if not os.path.exists(out):
        subprocess.run(["cc", "-O1", "-shared", "-fPIC", os.path.join(FOLDER, "bad_disk.c"), "-o", out, "-ldl"],
                       check=True)
    return out


class Refused(Exception):
    """A node that does not start on its data folder, and says why."""


def start(hosts, name, join, switch):
    """What its operator does: start it; if it refuses its store, look at it and rescue it, as it says."""
    said = []
    for _ in range(2):
        node = hosts.launch(name, join, env=switch.env)
        until(lambda n=node: n.lines() or not n.running(), f"a word of {name}")
        if node.running():
            node.ready()
            return said
        error = node.err().strip().splitlines()[-1]
        if "boato doctor" not in error:
            raise Refused(f"{name} ended with {node.process.returncode}: {error}")
        looked = hosts.lab.run("doctor", hosts.data(name))
        rescued = hosts.lab.run("doctor", hosts.data(name), "--rescue")
        if looked.code != 7 or rescued.code != 0:
            raise Refused(f"{name}: {error}\ndoctor ended with {looked.code}, rescue with {rescued.code}:\n{looked.text}{rescued.text}{rescued.error}")
        said.append("rescued")
    raise Refused(f"{name} refuses its store after it was rescued: {error}")
