# SPDX-License-Identifier: Apache-2.0
"""Collects the licences of Debian packages, for a copy of their code that is used outside Debian."""
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote

# Debian's copyright files refer to these texts instead of quoting them.
COMMON = Path("/usr/share/common-licenses")
INTRODUCTION = f"""\
boato comes with the following libraries, as built by Debian. The shared libraries differ only in their
names and search paths, and you may replace them with your own builds.
The texts that the notices place in {COMMON} are at the end of this file.
"""
HOST = Path("/")


def query(root: Path, *words: str) -> str:
    return subprocess.run(["dpkg-query", f"--admindir={root}/var/lib/dpkg", *words],
                          capture_output=True, text=True, check=True).stdout


def package_of(library: Path, root: Path) -> str:
    return query(root, "--search", f"*/{library.parent.name}/{library.resolve().name}").split(":")[0]


def notice_of(package: str, root: Path) -> str:
    # Boost's package only depends on the one that has the code.
    origin = package_of(Path("/usr/include/boost/version.hpp"), root) if package == "libboost-dev" else package
    source, version = query(root, "--show", "--showformat=${source:Package} ${source:Version} ", origin).split()[:2]
    return (f"==== {package}\n"
            f"Source code: https://snapshot.debian.org/package/{quote(source)}/{quote(version)}/\n"
            f"or, on Debian: apt-get source {source}={version}\n\n"
            + (root / f"usr/share/doc/{package}/copyright").read_text())


def cited_texts(notices: str) -> list[Path]:
    """Returns the common licences that the notices name by their path, or in a License field."""
    citations = " ".join(re.findall(r"common-licenses/\S+|^License:.*", notices, re.M))
    texts = {text.resolve() for text in COMMON.iterdir()
             if re.search(rf"\b{re.escape(text.name)}(?!-\d|\.[1-9])", citations)}
    if COMMON / "LGPL-3" in texts:
        texts.add(COMMON / "GPL-3")  # The LGPL 3 only adds permissions to it.
    return sorted(texts)


def licences_of(libraries: Iterable[Path], root: Path, compiled_in: Iterable[str]) -> str:
    """The libraries belong to the system at `root`. The other packages have the same source on every architecture."""
    roots = {**dict.fromkeys(compiled_in, HOST), **{package_of(library, root): root for library in libraries}}
    notices = "\n".join(notice_of(package, roots[package]) for package in sorted(roots))
    texts = [f"==== {text}\n\n{text.read_text()}" for text in cited_texts(notices)]
    return "\n".join([INTRODUCTION, notices, *texts])
