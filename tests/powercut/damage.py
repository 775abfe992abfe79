# SPDX-License-Identifier: Apache-2.0
"""What befalls the disk of one replica."""
import glob
import os
import shutil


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
