# SPDX-License-Identifier: Apache-2.0
"""A disk that fails on request. bad_disk.c lists the troubles."""
import os
import pathlib
import subprocess

from .environment import preload_variables


class BadDisk:
    """Give `env` to a node."""

    def __init__(self, lab, name):
        self.path, library = lab.path(f"{name}.disk"), lab.path("bad_disk.so")
        pathlib.Path(self.path).write_bytes(b" ")
        if not os.path.exists(library):
            source = pathlib.Path(__file__).with_suffix(".c")
            subprocess.run(["cc", "-O1", "-shared", "-fPIC", source, "-o", library, "-ldl"], check=True)
        self.env = {"BOATO_TEST_DISK": self.path, **preload_variables(library)}

    def set(self, trouble=" "):
        with open(self.path, "r+b") as file:
            file.write(trouble.encode())


def spoil(store, text):
    """Changes one byte of every copy of the text. It writes in place, so the node may be running."""
    copies = 0
    paths = list(pathlib.Path(store).glob("events.[dl]*"))
    while paths:
        try:
            with open(paths.pop(), "r+b") as file:
                content, at = file.read(), -1
                while (at := content.find(text, at + 1)) >= 0:
                    file.seek(at)
                    copies += file.write(bytes([text[0] ^ 1]))
        except FileNotFoundError:  # The node has deleted the file, and may have moved the text to another one.
            paths = list(pathlib.Path(store).glob("events.[dl]*"))
    assert copies > 0, f"{store} lacks {text}"
