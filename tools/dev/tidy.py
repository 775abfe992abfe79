#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""House rules that a machine can check.

usage: tidy.py [--build DIR]   DIR is a configured build folder (default: that of tools/check)

- Each header compiles alone.
- Each .cpp is listed in the CMakeLists.txt of its top folder.
- The umbrella header includes every public header.
- Each fault of `boato-sim mutants` is planted in the core.
- Links in *.md resolve.
- A source starts with the SPDX line, has no trailing white space, and has no marker of unfinished work.

tools/dev/lint.py runs clang-tidy, flake8 and mypy.
"""
import os
import re
import sys
from pathlib import Path

from headers import check_headers
from source_tree import configured_build, project_files

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOPS = ("include", "overlay", "node", "tools", "tests")
TEXT = (".hpp", ".cpp", ".py", ".md", ".cmake", ".json", ".toml", ".sh", ".in", ".txt", ".yml", ".yaml")
SPDX = "SPDX-License-Identifier: Apache-2.0"
LEFT = re.compile(r"\b(" + "FIX" + "ME|TO" + "DO|X" + r"XX)\b")


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8", errors="replace") as file:
        return file.read()


def is_script(path):
    if os.path.splitext(path)[1]:
        return False
    with open(os.path.join(ROOT, path), "rb") as file:
        return file.read(2) == b"#!"


def check_text(path, errors):
    name, suffix = os.path.basename(path), os.path.splitext(path)[1]
    script = is_script(path)
    if not script and suffix not in TEXT and name not in (".clang-format", ".clang-tidy", ".gitignore"):
        return
    text = read(path)
    lines = text.split("\n")
    source = suffix in (".hpp", ".cpp", ".py", ".cmake", ".sh") or name == "CMakeLists.txt" or script
    if source and SPDX not in lines[0] and not (lines[0].startswith("#!") and len(lines) > 1 and SPDX in lines[1]):
        errors.append(f"{path}:1: the first line is not the SPDX line")
    for number, line in enumerate(lines, 1):
        if line != line.rstrip() and suffix != ".md":
            errors.append(f"{path}:{number}: white space at the end of the line")
        if LEFT.search(line):
            errors.append(f"{path}:{number}: {LEFT.search(line).group(0)}: say what is, or do it")
    if text and not text.endswith("\n"):
        errors.append(f"{path}: no end of line at the end of the file")
    if suffix == ".hpp" and "#pragma once" not in text:
        errors.append(f"{path}: no #pragma once")
    if suffix in (".hpp", ".cpp") and "\t" in text:
        errors.append(f"{path}: a tab")


def check_listed(files, errors):
    lists = {os.path.dirname(path): set(re.split(r"[\s()]+", read(path))) for path in files if path.endswith("/CMakeLists.txt")}
    for path in files:
        folder = max((each for each in lists if path.startswith(each + "/")), key=len, default=None)
        if path.endswith(".cpp") and folder and os.path.relpath(path, folder) not in lists[folder]:
            errors.append(f"{path}: not listed in {folder}/CMakeLists.txt")


def check_umbrella(files, errors):
    if "include/boato/boato.hpp" not in files:
        return
    umbrella = read("include/boato/boato.hpp")
    for path in files:
        if path.startswith("include/boato/") and path.endswith(".hpp") and not path.endswith("/boato.hpp"):
            if f"<{path[len('include/'):]}>" not in umbrella:
                errors.append(f"{path}: not in boato.hpp")


def check_planted(files, errors):
    """A rewrite that drops a planted fault would leave its row of the table, and a judge nobody tests."""
    table = "tools/sim/mutation/mutants.cpp"
    if table not in files:
        return
    core = "\n".join(read(f) for f in files if f.startswith(("overlay/", "node/engine/")) and f.endswith((".hpp", ".cpp")))
    constants = "\n".join(read(f) for f in files if f.startswith(("overlay/", "node/engine/")) and f.endswith("mutants.hpp"))
    numbers = dict(re.findall(r"inline constexpr int (\w+) = (\d+);", constants))
    planted = set(re.findall(r"BOATO_MUTANT\((\d+)\)", core))
    planted |= {numbers.get(name) for name in re.findall(r"BOATO_MUTANT\(\s*mutant::(\w+)\)", core)}
    rows = set(re.findall(r"^ *\{(\d+), \"", read(table), re.M))
    errors.extend(f"{table}: fault {n} is planted nowhere" for n in sorted(rows - planted))


def slug(heading):
    heading = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading.strip().lower())
    return re.sub(r"[^\w\- ]", "", heading).replace(" ", "-")


def anchors(path):
    found, fenced = set(), False
    for line in read(path).split("\n"):
        if line.startswith("```"):
            fenced = not fenced
        if not fenced and line.startswith("#"):
            found.add(slug(line.lstrip("#")))
    return found


def check_links(files, errors):
    for path in (f for f in files if f.endswith(".md")):
        text = re.sub(r"```.*?```", lambda m: "\n" * m.group(0).count("\n"), read(path), flags=re.S)
        text = re.sub(r"`[^`\n]*`", "", text)
        for match in re.finditer(r"\[[^\]]*\]\(([^)\s]+)\)", text):
            link = match.group(1)
            line = text.count("\n", 0, match.start()) + 1
            if re.match(r"[a-z]+:", link):
                continue
            target, _, anchor = link.partition("#")
            place = os.path.normpath(os.path.join(os.path.dirname(path), target)) if target else path
            if not os.path.exists(os.path.join(ROOT, place)):
                errors.append(f"{path}:{line}: no such file: {link}")
            elif anchor and place.endswith(".md") and anchor not in anchors(place):
                errors.append(f"{path}:{line}: no such heading: {link}")


def main(args):
    if "-h" in args or "--help" in args:
        print(__doc__)
        return 0
    build = os.path.abspath(args[args.index("--build") + 1]) if "--build" in args else str(configured_build())
    if "--clang-tidy" in args:
        lint = os.path.join(ROOT, "tools/dev/lint.py")
        os.execv(lint, [lint, "--only", "cpp", *(arg for arg in args if arg != "--clang-tidy")])
    if not os.path.isdir(os.path.join(build, "generated")):
        print(f"{build} is not configured: cmake --preset test")
        return 1
    files, errors = project_files(), []
    for path in files:
        check_text(path, errors)
    check_listed(files, errors)
    check_umbrella(files, errors)
    check_planted(files, errors)
    check_links(files, errors)
    headers = [f for f in files if f.endswith(".hpp") and f.split("/")[0] in TOPS and not f.startswith("tests/install/")]
    # The headers of node/wasm need the WebAssembly target.
    errors += check_headers([path for path in headers if not path.startswith("node/wasm/")], Path(build))
    print("\n".join(errors) if errors else f"{len(files)} files are tidy; {len(headers)} headers compile alone")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
