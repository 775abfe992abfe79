#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the tutorial with the packages for 64-bit ARM under qemu, together with the native nodes of BOATO_BIN.

`tools/package/build --arm64` must have written the packages, to BOATO_PACKAGES or its default folder.
"""
import glob
import os
import pathlib
import re
import shlex
import sys
import zipfile

from harness import BOATO, SOURCE, LabTest, main

SYSROOT = f"{SOURCE}/build/arm64-root"
ONLY_GLIBC = "/usr/aarch64-linux-gnu"  # the cross compiler's folder, which has none of boato's other libraries
PACKAGES = os.environ.get("BOATO_PACKAGES") or f"{SOURCE}/build/packages"


def packed(pattern):
    (path,) = glob.glob(f"{PACKAGES}/arm64/{pattern}")
    return path


class Arm64(LabTest):
    def call(self, program, *args, env=None):
        return self.lab.run(*args, program=program, env=env, within=None).ok().text

    def run_tutorial(self, program, libraries, native_nodes):
        """The named nodes are native. The other nodes and all commands are the ARM program."""
        wrapper = pathlib.Path(self.lab.path("bin/boato"))
        wrapper.parent.mkdir()
        started = self.lab.path("native-nodes")
        wrapper.write_text(f"""#!/bin/sh
case "$1 $3" in "node "[{native_nodes}]) echo "$3" >>{shlex.quote(started)}; exec {shlex.quote(BOATO)} "$@" ;; esac
exec qemu-aarch64 -L {shlex.quote(libraries)} {shlex.quote(self.lab.path(program))} "$@"
""")
        wrapper.chmod(0o755)
        self.call(sys.executable, f"{SOURCE}/tests/cli/readme.py", "Manual.test_the_tutorial_works_when_pasted_whole",
                  env={"BOATO_BIN": str(wrapper.parent)})
        self.assertEqual(sorted(pathlib.Path(started).read_text().split()), list(native_nodes))

    def test_the_tarball_needs_only_glibc_and_runs_the_tutorial(self):
        self.call("tar", "xf", packed("boato-*-linux-aarch64.tar.gz"), "--one-top-level=tar", "--strip-components=1")
        notices = pathlib.Path(self.lab.path("tar/lib/boato/copyright")).read_text()
        self.assertIn("==== libsodium23\nSource code: https://", notices)
        # The tutorial kills c, so that the last majority has one node of each architecture.
        self.run_tutorial("tar/bin/boato", ONLY_GLIBC, "bc")

    def test_the_debian_package_runs_the_tutorial(self):
        package = packed("boato_*_arm64.deb")
        self.call("lintian", "--fail-on", "error", package)
        depends = re.findall(r"(?:^|, )([\w.+-]+)", self.call("dpkg-deb", "--field", package, "Depends"))
        self.assertLessEqual({"libc6", "libsodium23", "libsqlite3-0", "libssl3", "libuv1"}, set(depends))
        self.call("dpkg-deb", "--extract", package, "root")
        self.assertTrue(os.path.exists(self.lab.path("root/usr/share/man/man1/boato-pub.1.gz")))
        self.run_tutorial("root/usr/bin/boato", SYSROOT, "a")

    def test_the_wheel_embeds_a_peer_that_joins_a_native_node(self):
        with zipfile.ZipFile(packed("boato-*_aarch64.whl")) as wheel:
            wheel.extractall(self.lab.path("site"))
        node = self.lab.node("a", disk=True)
        node.run("topic", "create", "orders", "--durability", "disk", "--order", "total").ok()
        script = (f"import boato, platform\nwith boato.Peer(join='{node.address}') as peer:\n"
                  "    peer.topic('orders', durability='disk', order='total').publish(platform.machine())")
        self.call("qemu-aarch64", "-L", SYSROOT, f"{SYSROOT}/usr/bin/python3", "-c", script,
                  env={"PYTHONPATH": self.lab.path("site")})
        self.assertEqual(node.history("orders"), ["aarch64"])


if __name__ == "__main__":
    main()
