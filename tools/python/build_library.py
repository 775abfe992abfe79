# SPDX-License-Identifier: Apache-2.0
"""Adds the C library to a package that pip builds from the repository. Only boato.Peer needs it.

The library is built if CMake finds a compiler and all dependencies. BOATO_BUILD_C=ON requires it, and OFF omits it.
"""
import os
import shutil
import subprocess
import sys
import tempfile

from setuptools.command.build_py import build_py  # type: ignore[import]

OPTIONS = ["-DCMAKE_BUILD_TYPE=Release", "-DBOATO_BUILD_C=ON", "-DBOATO_BUILD_NODE=OFF", "-DBOATO_BUILD_TOOLS=OFF",
           "-DBOATO_BUILD_TESTS=OFF", "-DBOATO_HARDEN=ON"]


class BuildWithLibrary(build_py):  # type: ignore[misc]
    def run(self) -> None:
        super().run()
        wanted = os.environ.get("BOATO_BUILD_C", "")
        if wanted not in ("", "ON", "OFF"):
            sys.exit("BOATO_BUILD_C must be ON or OFF")
        if wanted == "OFF":
            return
        with tempfile.TemporaryDirectory() as folder:
            if not shutil.which("cmake") or subprocess.run(["cmake", "-S", ".", "-B", folder, *OPTIONS]).returncode:
                if wanted:
                    sys.exit("the C library cannot be built: docs/guide/embedding.md lists what it needs")
                self.warn("the C library cannot be built, so boato.Peer needs an installed one")
                return
            jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(min(len(os.sched_getaffinity(0)), 8))
            subprocess.run(["cmake", "--build", folder, "--target", "boato_c", "--parallel", jobs], check=True)
            shutil.copy(f"{folder}/node/libboato_c.so.1", f"{self.build_lib}/boato")
