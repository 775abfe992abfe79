#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks that includes only go down the table of rooms, and that the pure core stays pure.

  layers.py          check, and write the graph to tools/dev/layers.txt
  layers.py --check  check, and fail if the committed graph differs

The table is ROOMS: which rooms a room may include directly; what those may include, it may too, except for
the rooms in STRICT. Files directly in overlay/ are the composition, the room overlay/peer_core. A folder with
sources and no row is an error: a new room is a decision.

FOLDERS orders the sub-folders of a room. A sub-folder may include only those listed before it.
"""
import os
import re
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
GRAPH = os.path.join(ROOT, "tools/dev/layers.txt")
SUFFIXES = (".hpp", ".cpp")

OVERLAY = ["base", "wire", "effects", "access", "link", "relay", "membership", "interest", "fleet", "roster", "stream", "multicast", "replica", "past", "sequencer", "order", "core", "queue", "request"]
CORE = ["overlay/" + room for room in OVERLAY] + ["overlay/peer_core"]
ROOMS = {
    "include": [],
    "overlay/parse": [],
    "overlay/base": ["include", "overlay/parse"],
    "overlay/wire": ["overlay/base"],
    "overlay/effects": ["overlay/wire"],
    "overlay/access": ["overlay/effects"],
    "overlay/link": ["overlay/effects"],
    "overlay/relay": ["overlay/link"],
    "overlay/membership": ["overlay/effects"],
    "overlay/interest": ["overlay/wire"],
    "overlay/fleet": ["overlay/effects", "overlay/interest"],
    "overlay/roster": ["overlay/effects", "overlay/interest"],
    "overlay/stream": ["overlay/effects"],
    "overlay/multicast": ["overlay/roster", "overlay/interest", "overlay/stream"],
    "overlay/replica": ["overlay/stream"],
    "overlay/past": ["overlay/replica", "overlay/order", "overlay/interest"],
    "overlay/sequencer": ["overlay/stream"],
    "overlay/order": ["overlay/stream"],
    "overlay/queue": ["overlay/peer_core"],
    "overlay/request": ["overlay/peer_core"],
    "overlay/core": CORE[:-4],
    "overlay/peer_core": CORE[:-3],
    "node/store": ["overlay/link", "overlay/order", "node/util"],
    "node/engine": ["include", "node/util"] + CORE,
    "node/host": ["include", "node/engine", "node/loop", "node/store", "node/transport", "node/util"] + CORE,
    "node/util": ["include", "overlay/parse"],
    "node/loop": ["include", "node/util"],
    "node/transport": ["include", "node/util"],
    "node/gateway": ["node/loop", "node/transport", "node/util", "overlay/interest"],
    "node/wasm": ["node/c", "node/engine", "node/host"],
    "node/c": ["node", "node/util"],
    "node": ["node/util", "node/loop", "node/gateway", "node/engine", "node/host", "node/store", "include", "overlay/parse"],
    "tools/topo": ["node/util"],
    "tools/order": CORE,
    "tools/sim": ["node/engine", "tools/topo"] + CORE,
    "tools": ["include", "node", "node/host", "node/store", "tools/order", "tools/sim", "tools/topo"] + CORE,
    "tests": ["include", "node", "node/gateway", "node/host", "node/store", "tools", "tools/order", "tools/sim", "tools/topo"] + CORE,
}
STRICT = {"node"}
# "." stands for the files directly in the room's folder.
FOLDERS = {
    "overlay/multicast": ["base", "tree", "repair", "selective", "start", "receive", "publish", "leaves", "."],
    "overlay/core": ["per_topic", "base", "access", "streams", "replicas", "ended", "delivery", "topics", "outbox",
                     "consensus", "directory", "leaves", "fleet", "links", "inspect", "dispatch", "."],
    "node/engine": ["base", "delivery", "publish", "access", "topics", "queues", "requests", "keys", ".", "api"],
    "node/host": ["base", "config", "net", "storage", "inspect", "devices", ".", "api", "topology", "backup"],
    "node/wasm": ["shim", "platform", "boundary", "leaf", "calls"],
    "node": ["format", "config", "health", "server/base", "server/hub", "server/messaging", "server/admin", "server/socket",
             "server/process", "http", "cli", "commands", "."],
    "tools/sim": ["engine", "oracles", "metrics", "baselines", "cluster", "checkers", "monitors", "world", "runner", "process", "queues", "names", "identity", "programs", "whatif", "campaign", "mutation", "."],
}

# In these folders a header and its source count as one file, so classes that call each other form a loop.
ONE_WAY = ("overlay/core/", "overlay/multicast/", "node/engine/topics/")
ONE_WAY += ("tools/sim/cluster/", "tools/sim/checkers/", "tools/sim/monitors/", "tools/sim/world/")

# Not in overlay/: what is not a function of bytes, time and randomness that were passed in, and what hides cost or order.
BANNED = [
    (r"\b\w+_clock\b", "a clock: time is an argument"),
    (r"\brandom_device\b|\bmt19937|\buniform_(int|real)_distribution\b", "std randomness: use overlay/base/rng.hpp"),
    (r"(?<![\w.>])s?rand\s*\(", "rand: use overlay/base/rng.hpp"),
    (r"\brandombytes\w*", "randomness from the system: entropy is an argument"),
    (r"#\s*include\s*<(thread|mutex|shared_mutex|condition_variable|future)>", "threads live in node/host"),
    (r"\bstd::(jthread|thread|this_thread|mutex|recursive_mutex|shared_mutex|condition_variable)\b", "threads live in node/host"),
    (r"\bunordered_\w+|#\s*include\s*<unordered_\w+>", "hash order must not decide effects"),
    (r"#\s*include\s*<iostream>", "iostream"),
    (r"\bshared_ptr\b", "shared_ptr: ownership is a tree, others hold ids"),
    (r"\bvirtual\b", "virtual: roles are variants, sinks are templates"),
]
# Not in node/engine: it starts no thread, waits for nothing, and has the world only through its ports.
BANNED_IN_ENGINE = [
    (r"\b\w+_clock::now\b|\b(time|clock_gettime|gettimeofday)\s*\(\s*(nullptr|NULL|CLOCK)", "a clock: use ClockPort"),
    (r"\brandom_device\b|\brandombytes\w*|(?<![\w.>])s?rand\s*\(", "randomness from the system: use the engine's Rng"),
    (r"\bstd::(jthread|async|future|promise)\b|\bstd::thread\b(?!::id)", "threads live in node/host"),
    (r"\bsleep_for\b|\bthis_thread::(?!get_id)|(\.|->)wait(_for|_until)?\s*\(", "a wait: blocking forms live in node/host"),
    (r"#\s*include\s*<(filesystem|fstream|iostream)>", "files live behind StorePort"),
]
# This class is a lock, so it waits for the thread that holds it.
ENGINE_LOCK = "node/engine/base/thread_claim.hpp"
# Third-party headers and who may include them; everywhere else in include/, overlay/ and node/engine only std is allowed.
ALLOWED_HEADERS = {
    "sodium.h": re.compile(r"overlay/(link/(sodium|identity|openssl)|base/text|parse/hex)\.cpp$"),
    "arpa/inet.h": re.compile(r"overlay/base/text\.cpp$"),
    "openssl/": re.compile(r"overlay/link/openssl\w*\.cpp$"),
    "msgpack.hpp": re.compile(r"overlay/wire/packer\.cpp$"),
}
STD_HEADER = re.compile(r"^[a-z_0-9]+$")
POSIX = re.compile(r"^(sys|net|netinet|arpa|linux)/|^(unistd|fcntl|signal|poll|termios|errno|dirent|netdb|pwd|spawn)\.h$")
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^>"]+)[>"]', re.M)
CODE = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])+\'', re.S)


def code_only(text):
    """The text without comments and without what stands in quotes; line numbers stay."""
    def blank(match):
        token = match.group(0)
        if token.startswith('"') or token.startswith("R"):
            start = text.rfind("\n", 0, match.start()) + 1
            if text[start:match.start()].lstrip().startswith("#"):
                return token  # the name in an #include
            return '""' + "\n" * token.count("\n")
        if token.startswith("'"):
            before = text[match.start() - 1 : match.start()]
            return token if before.isalnum() else "' '"  # 1'000'000 is a number
        return "\n" * token.count("\n") + " "

    return CODE.sub(blank, text)


def room_of(path):
    parts = path.split("/")
    if parts[0] == "overlay" and len(parts) == 2:
        return "overlay/effects" if parts[1].startswith("effects.") else "overlay/peer_core"
    if parts[0] in ("include", "tests"):
        return parts[0]
    if parts[0] == "node":
        has_own_room = parts[1] in ("engine", "host", "store", "util", "loop", "transport", "gateway", "c", "wasm")
        return "/".join(parts[:2]) if has_own_room else "node"
    if parts[0] == "tools":
        return "/".join(parts[:2]) if parts[1] in ("sim", "topo") else "tools"
    return "/".join(parts[:2])


def folder_of(path, room):
    return os.path.relpath(os.path.dirname(path), room)


def folder_rank(path, room):
    """The position of the file's sub-folder in FOLDERS; None if the sub-folder is not listed."""
    order, folder = FOLDERS[room], folder_of(path, room)
    return order.index(folder) if folder in order else None


def reach(room):
    if room in STRICT:
        return set(ROOMS[room])
    seen, todo = set(), [room]
    while todo:
        for other in ROOMS[todo.pop()]:
            if other not in seen:
                seen.add(other)
                todo.append(other)
    return seen


def sources():
    for top in ("include", "overlay", "node", "tools", "tests"):
        for folder, dirs, files in os.walk(os.path.join(ROOT, top)):
            dirs[:] = sorted(d for d in dirs if d not in ("install", "build"))
            for name in sorted(files):
                if name.endswith(SUFFIXES):
                    yield os.path.relpath(os.path.join(folder, name), ROOT)


def target_of(path, quote, name):
    """The file of this project that an include names, else None."""
    if name.startswith("boato/"):
        return "include/" + name
    if quote == '"':
        for candidate in (name, os.path.normpath(os.path.join(os.path.dirname(path), name))):
            if os.path.exists(os.path.join(ROOT, candidate)):
                return candidate
    return None


def main():
    errors, arrows, outside, includes = [], {}, {}, {}
    for path in sources():
        with open(os.path.join(ROOT, path), encoding="utf-8") as file:
            text = file.read()
        code = code_only(text)
        room = room_of(path)
        if room not in ROOMS:
            errors.append(f"{path}: the room {room} has no row in tools/dev/layers.py")
            continue
        if room in FOLDERS and folder_rank(path, room) is None:
            errors.append(f"{path}: the sub-folder {os.path.dirname(path)} is not listed in tools/dev/layers.py")
            continue
        may = reach(room)
        includes[path] = []
        for match in INCLUDE.finditer(code):
            quote, name = match.groups()
            line = code.count("\n", 0, match.start()) + 1
            target = target_of(path, quote, name)
            if target is None:
                if quote == '"':
                    errors.append(f'{path}:{line}: no file "{name}": includes are rooted at the top of the project')
                elif not STD_HEADER.match(name) and room != "tests" and room != "tools":
                    if not POSIX.match(name):
                        outside.setdefault(room, set()).add(name)
                    if room in ("include", "node/engine") or room.startswith("overlay/"):
                        rule = next((r for h, r in ALLOWED_HEADERS.items() if name.startswith(h)), None)
                        if rule is None or not rule.search(path):
                            errors.append(f"{path}:{line}: <{name}> does not belong here")
                continue
            includes[path].append(target)
            other = room_of(target)
            if other == room:
                if room in FOLDERS and (folder_rank(target, room) or 0) > folder_rank(path, room):
                    errors.append(f"{path}:{line}: {os.path.dirname(path)} may not include {os.path.dirname(target)} ({name})")
                continue
            arrows.setdefault(room, set()).add(other)
            if other not in may:
                errors.append(f"{path}:{line}: {room} may not include {other} ({name})")
        if room.startswith("overlay/") or (room == "node/engine" and path != ENGINE_LOCK):
            for pattern, why in BANNED_IN_ENGINE if room == "node/engine" else BANNED:
                for match in re.finditer(pattern, code):
                    line = code.count("\n", 0, match.start()) + 1
                    errors.append(f"{path}:{line}: {match.group(0).strip()}: {why}")
        if room != "tests" and "msgpack::unpack" in code:
            errors.append(f"{path}: msgpack::unpack is the tests' oracle; the decoder is overlay/wire/cursor.hpp")
    errors += loops(by_class(includes))

    lines = ["# The include graph, written by tools/dev/layers.py. A new arrow is a decision."]
    for room in ROOMS:
        for other in sorted(arrows.get(room, ()), key=list(ROOMS).index):
            lines.append(f"{room} -> {other}")
        lines += [f"{room} -> <{name}>" for name in sorted(outside.get(room, ()))]
    graph = "\n".join(lines) + "\n"
    old = ""
    if os.path.exists(GRAPH):
        with open(GRAPH, encoding="utf-8") as file:
            old = file.read()
    if old != graph:
        if "--check" in sys.argv:
            new, known = set(graph.splitlines()[1:]), set(old.splitlines()[1:])
            for line in sorted(new - known):
                errors.append(f"tools/dev/layers.txt: new arrow: {line}")
            for line in sorted(known - new):
                errors.append(f"tools/dev/layers.txt: arrow that is gone: {line}")
            errors.append("tools/dev/layers.txt is not the graph: run tools/dev/layers.py and commit the file")
        elif not errors:
            with open(GRAPH, "w", encoding="utf-8") as file:
                file.write(graph)
    print("\n".join(errors) if errors else f"{sum(len(a) for a in arrows.values())} arrows, all go down")
    return 1 if errors else 0


def by_class(includes):
    """The include graph, with each source in a ONE_WAY folder merged into its header."""
    merged = {}
    for path, targets in includes.items():
        header = os.path.splitext(path)[0] + ".hpp" if path.startswith(ONE_WAY) else path
        merged.setdefault(header, []).extend(t for t in targets if t != header or path == header)
    return merged


def loops(includes):
    """Files that include each other in a ring."""
    found, state = [], {}

    def visit(path, trail):
        state[path] = 1
        for target in includes.get(path, ()):
            if state.get(target) == 1:
                ring = trail[trail.index(target):] + [target]
                found.append("include loop: " + " -> ".join(ring))
            elif target not in state:
                visit(target, trail + [target])
        state[path] = 2

    for path in includes:
        if path not in state:
            visit(path, [path])
    return found


if __name__ == "__main__":
    if len(sys.argv) > 1 and sys.argv[1] in ("-h", "--help"):
        print(__doc__)
        sys.exit(0)
    sys.exit(main())
