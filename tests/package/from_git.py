#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""pip and FetchContent take the committed source from a git URL, and run the manual's first examples.

The class Built compiles the library twice, which takes minutes. The class Quick compiles nothing.
"""
import glob
import pathlib
import re

from harness import SOURCE, LabTest, main

PROJECT = f"""cmake_minimum_required(VERSION 3.25)
project(hello LANGUAGES CXX)
include(FetchContent)
FetchContent_Declare(boato GIT_REPOSITORY file://{SOURCE} GIT_TAG HEAD)
FetchContent_MakeAvailable(boato)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE boato::host)
"""
PRINTED = "hot\n{'resize': 17}\n"


def first_example(page: str, language: str) -> str:
    return str(re.findall(rf"```{language}\n(.*?)```", pathlib.Path(SOURCE, page).read_text(), re.S)[0])


class FromGit(LabTest):
    def setUp(self) -> None:
        super().setUp()
        self.node, self.example = self.lab.node("a"), first_example("docs/guide/embedding.md", "python")

    def call(self, program: str, *words: str, **env: str) -> str:
        return str(self.lab.run(*words, program=program, env={"PYTHONPATH": "", **env}, within=None).ok().text)

    def install(self, library: str) -> None:
        """The system's setuptools builds the package, so that the test needs no package index."""
        self.call("/usr/bin/python3", "-m", "venv", "venv")
        self.call("venv/bin/pip", "install", "--no-index", "--no-build-isolation", f"git+file://{SOURCE}",
                  BOATO_BUILD_C=library, PYTHONPATH="/usr/lib/python3/dist-packages")

    def configure(self) -> None:
        pathlib.Path(self.lab.path("CMakeLists.txt")).write_text(PROJECT)
        pathlib.Path(self.lab.path("hello.cpp")).write_text(first_example("README.md", "cpp"))
        self.call("cmake", "-G", "Ninja", "-S", ".", "-B", "build")


class Quick(FromGit):
    def test_connect_needs_no_library(self) -> None:
        self.install("OFF")
        self.assertEqual(self.call("venv/bin/python", "-c", self.example, BOATO_LIBRARY="/missing"), PRINTED)
        version = self.lab.run("version").text.split()[1]
        self.assertTrue(glob.glob(self.lab.path(f"venv/lib/*/site-packages/boato-{version}.dist-info")))

    def test_fetch_content_configures(self) -> None:
        self.configure()


class Built(FromGit):
    def test_pip_builds_the_library_for_a_peer(self) -> None:
        self.install("ON")
        example = self.example.replace("boato.connect()", f"boato.Peer({self.node.address!r})")
        self.assertEqual(self.call("venv/bin/python", "-c", example), PRINTED)

    def test_fetch_content_builds_the_first_program(self) -> None:
        self.configure()
        self.call("cmake", "--build", "build")
        heard = self.lab.sub("hello", "hello/world", "-C", "1")
        self.call("build/hello", self.node.address)
        self.assertEqual((heard.wait(), heard.out()), (0, "bom dia\n"))


if __name__ == "__main__":
    main()
