#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Packs BOATO_BUILD, and uses the packages outside the checkout: the node, a C program and the Python wheel.

With BOATO_INSTALL=1, as root, it really installs the .deb and removes it again. It then runs the node as the user
boato, publishes as the user nobody, and also builds a C++ program through FetchContent, which takes minutes.
"""
import glob
import os
import pathlib
import re
import tarfile
import zipfile

from harness import BUILD, SOURCE, LabTest, Process, main

EMBED = f"{SOURCE}/tests/embed"
INSTALL = os.environ.get("BOATO_INSTALL") == "1"
DATA = ["--data-dir", "data"]


class Packages(LabTest):
    def call(self, program, *args, env=None):
        done = self.lab.run(*args, program=program, env={"BOATO_BUILD": BUILD, **(env or {})}, within=None).ok()
        return done.text + done.error

    def packed(self, pattern):
        (path,) = glob.glob(self.lab.path(f"out/{pattern}"))
        return path

    def exchange(self, language, *program, env=None):
        """The program publishes "from LANGUAGE", and must then receive "to LANGUAGE"."""
        process = Process(self.lab, language, program, env=env)
        process.need(lambda: f"from {language}" in self.heard.lines(), "its event")
        self.call(*self.member, "pub", "in", f"to {language}", "--wait-subs", "1")
        self.assertEqual(process.wait(), 0, process.err())
        return process.out()

    def start_node(self, root):
        boato, self.member, service = f"{root}/usr/bin/boato", [f"{root}/usr/bin/boato"], []
        if INSTALL:
            self.member = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--groups=boato", "env", "-i", boato]
            service = ["setpriv", "--reuid=boato", "--regid=boato", "--init-groups", "env", "-i"]
        options = ["--data-dir", "/var/lib/boato", "--set", "node.socket_group=boato"] if INSTALL else DATA
        node = Process(self.lab, "node", [*service, boato, "node", "--listen", "127.0.0.1:0", *options])
        node.need(node.lines, "its ready line")
        self.addCleanup(node.stop)
        self.heard = Process(self.lab, "sub", [*self.member, "sub", "out", "--ready"])
        self.heard.need(lambda: "ready" in self.heard.err(), "the subscription")
        return node.out().split("listen=")[1].split()[0]

    def check_unit(self, root):
        with open(f"{root}/lib/systemd/system/boato.service") as unit, open(
            self.lab.path("boato.service"), "w"
        ) as copy:
            copy.write(unit.read().replace("/usr/bin/boato", f"{root}/usr/bin/boato"))
        self.assertNotIn(
            "boato.service", self.call("systemd-analyze", "verify", "--man=no", self.lab.path("boato.service"))
        )

    def check_licences(self, text, packages, licences):
        for package in packages:
            self.assertTrue(f"==== {package}\nSource code: https://" in text, package)
        for name in licences:
            self.assertTrue(pathlib.Path("/usr/share/common-licenses", name).read_text() in text, name)

    def test_the_packages_work_outside_the_checkout(self):
        self.call(f"{SOURCE}/tools/package/build", "out")
        self.call("lintian", "--fail-on", "error", self.packed("*.deb"))
        root = "" if INSTALL else self.lab.path("root")
        if INSTALL:
            self.call("dpkg", "--install", self.packed("*.deb"))
            self.addCleanup(self.call, "dpkg", "--purge", "boato")
        else:
            self.call("dpkg-deb", "--extract", self.packed("*.deb"), root)
        self.assertIn(f"{root}/usr/share/boato/scenarios", self.call(f"{root}/usr/bin/boato", "sim", "--help"))
        self.assertIn("quiet-1000", self.call(f"{root}/usr/bin/boato", "sim", "list"))
        with tarfile.open(self.packed("*.tar.gz")) as tar:
            files = {name.partition("/")[2] for name in tar.getnames()}
            notices = tar.extractfile(f"{tar.getnames()[0]}/lib/boato/copyright").read().decode()
        self.check_licences(notices, ["libgnutls30", "libcli11-dev"], ["Apache-2.0", "GPL-3", "LGPL-2.1", "LGPL-3"])
        with zipfile.ZipFile(self.packed("*.whl")) as wheel:
            notices = wheel.read("boato/libraries/copyright").decode()
        self.check_licences(notices, ["libsodium23", "nlohmann-json3-dev"], ["Apache-2.0"])
        self.assertLessEqual(
            {
                "bin/boato",
                "bin/boato-topo",
                "share/boato/scenarios/quiet-1000.sim",
                "share/man/man1/boato-access.1.gz",
                "share/man/man5/boato.toml.5.gz",
                "share/bash-completion/completions/boato",
                "share/fish/vendor_completions.d/boato.fish",
                "share/zsh/vendor-completions/_boato",
                "lib/systemd/system/boato.service",
            },
            files,
        )
        self.check_unit(root)
        for page in pathlib.Path(f"{root}/usr/share/doc/boato").rglob("*.md"):
            for target in re.findall(r"\]\(([\w./-]+)[#)]", page.read_text()):
                self.assertTrue((page.parent / target).exists(), f"{page} links to {target}")
        self.call(f"{root}/usr/bin/boato", "--config", f"{root}/etc/boato/boato.toml", "config", "check")
        address = self.start_node(root)

        symbols = self.call("nm", "-D", "--defined-only", "-j", f"{root}/usr/lib/libboato_c.so.1").split()
        self.assertEqual([name for name in symbols if not name.lower().startswith("boato_")], [])
        flags = self.call(
            "pkg-config", "--cflags", "--libs", "boato-c", env={"PKG_CONFIG_PATH": f"{root}/usr/lib/pkgconfig"}
        )
        self.call(
            "gcc",
            "-std=c99",
            "-pedantic",
            "-Wall",
            "-Wextra",
            "-Werror",
            f"{EMBED}/exchange.c",
            "-o",
            "c-program",
            *flags.split(),
        )
        self.assertEqual(
            self.exchange("c", "./c-program", address, env={"LD_LIBRARY_PATH": f"{root}/usr/lib"}), "to c\n"
        )

        self.call("/usr/bin/python3", "-m", "venv", "--without-pip", "venv")
        self.call(
            "/usr/bin/python3",
            "-m",
            "pip",
            "--python",
            "venv/bin/python",
            "install",
            "--no-index",
            self.packed("*.whl"),
        )
        self.exchange("python", "venv/bin/python", f"{EMBED}/python_api.py", env={"BOATO_JOIN": address})

        without = [
            f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
            for name in ("CLI11", "spdlog", "nlohmann_json", "tomlplusplus", "GTest")
        ]
        self.call(
            "cmake",
            "-G",
            "Ninja",
            "-S",
            EMBED,
            "-B",
            "fetched",
            f"-DBOATO_URL=file://{SOURCE}",
            *without,
            *([] if INSTALL else [f"-DFETCHCONTENT_SOURCE_DIR_BOATO={SOURCE}"]),
        )
        if INSTALL:
            self.call("cmake", "--build", "fetched")
            self.assertEqual(self.exchange("c++", "fetched/exchange", address), "to c++\n")


if __name__ == "__main__":
    main()
