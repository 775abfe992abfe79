#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Current releases of Sarama and librdkafka produce, consume in a group and administer.

Debian 12 has neither. The first run unpacks Sarama and Go from Debian 13 into build/kafka-clients, and installs
librdkafka there from conda-forge, which needs micromamba.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness import PATIENCE, SOURCE, Gateways, main
from kafka_lab import address

PROGRAMS = pathlib.Path(__file__).absolute().parent / "clients"
CLIENTS = pathlib.Path(SOURCE, "build", "kafka-clients")


def unpack_sarama(target: pathlib.Path) -> None:
    """apt runs with a state of its own, so the system stays as it is."""
    mirrors = subprocess.check_output(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"],
                                      text=True)
    with tempfile.TemporaryDirectory(dir=CLIENTS) as name:
        state = pathlib.Path(name)
        for folder in ("lists/partial", "archives/partial"):
            (state / folder).mkdir(parents=True)
        (state / "status").touch()
        (state / "debian.list").write_text(f"deb {mirrors.split()[0]} trixie main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={state}/debian.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State={state}", f"-oDir::State::status={state}/status", f"-oDir::Cache={state}"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "--download-only", "--no-install-recommends", "install", "golang-1.24-go",
                        "golang-github-ibm-sarama-dev"], check=True)
        for package in state.glob("archives/golang*.deb"):
            subprocess.run(["dpkg", "-x", package, state / "root"], check=True)
        (state / "root").rename(target)


class CurrentClients(unittest.TestCase):
    def setUp(self) -> None:
        CLIENTS.mkdir(parents=True, exist_ok=True)

    def check(self, program: pathlib.Path, *arguments: str) -> None:
        with Gateways("kafka", users={"ann": ("secret", "*", "*")}) as cluster:
            done = cluster.run(*arguments, address(cluster.nodes[0]), program=str(program), within=4 * PATIENCE)
            self.assertEqual(done.code, 0, done.text + done.error)
            for node in cluster.nodes:
                self.assertNotRegex(node.err(), "malformed|not offered")
        print(done.text)

    def test_sarama(self) -> None:
        root = CLIENTS / "go"
        if not root.exists():
            unpack_sarama(root)
        settings = {"GO111MODULE": "off", "CGO_ENABLED": "0", "GOPATH": f"{root}/usr/share/gocode",
                    "GOROOT": f"{root}/usr/lib/go-1.24", "GOCACHE": f"{root}/cache"}
        subprocess.run([root / "usr/lib/go-1.24/bin/go", "build", "-gcflags=all=-N -l", "-o", CLIENTS / "sarama",
                        PROGRAMS / "sarama.go"], env={**os.environ, **settings}, check=True)
        self.check(CLIENTS / "sarama", "2.4.0,2.8.0,3.6.0")

    @unittest.skipUnless(shutil.which("micromamba"), "it needs micromamba")
    def test_librdkafka(self) -> None:
        root = CLIENTS / "librdkafka"
        if not root.exists():
            subprocess.run(["micromamba", "create", "-qy", "-p", root, "-c", "conda-forge",
                            "python-confluent-kafka>=2.14"], check=True)
        self.check(root / "bin/python", str(PROGRAMS / "librdkafka.py"))


if __name__ == "__main__":
    main()
