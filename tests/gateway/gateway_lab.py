# SPDX-License-Identifier: Apache-2.0
"""Nodes with a gateway, for the tests of the three protocols."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cli"))
from lab import BOATO, PATIENCE, Lab, Process, main, until  # noqa: E402

__all__ = ["BOATO", "PATIENCE", "Cluster", "Lab", "Process", "main", "until"]


class Cluster:
    """Nodes a, b, c... Each has `port`, and `ports` by the words of its ready line."""

    def __init__(self, protocol, *options, size=3, users=None, on_disk=True):
        """`users` maps a name to (password, read patterns, write patterns). It also turns on TLS."""
        self.lab, self.protocol, self.options, self.nodes = Lab(), protocol, list(options), []
        self.on_disk = on_disk
        try:
            if users is not None:
                self.secure(users)
            for name in "abcdefgh"[:size]:
                self.nodes.append(self.start(name, join=self.nodes[0] if self.nodes else None))
        except BaseException:
            self.close()
            raise

    def start(self, name, join=None, listen="127.0.0.1:0", port=0):
        node = self.lab.node(
            name,
            *(["--data-dir", f"data-{name}"] if self.on_disk else []),
            f"--{self.protocol}",
            f"127.0.0.1:{port}",
            *self.options,
            join=join,
            listen=listen,
        )
        words = node.ready()  # such as mqtt=, mqtt_tls= and mqtt_ws=
        node.ports = {
            key: int(value.rsplit(":", 1)[1]) for key, value in words.items() if key.startswith(self.protocol)
        }
        node.port, node.node_name = node.ports[self.protocol], name
        return node

    def restart(self, index):
        """Kills a node, and starts it again with the same data and addresses."""
        old = self.nodes[index]
        old.kill()
        other = next((node for node in self.nodes if node.running()), None)
        self.nodes[index] = self.start(old.node_name, join=other, listen=old.address, port=old.port)
        return self.nodes[index]

    def at(self, node):
        """The environment in which boato's commands use this node."""
        return {"BOATO_NODE_NAME": node.node_name}

    def run(self, node, *args, **more):
        return self.lab.run(*args, env=self.at(node), **more)

    def sub(self, node, name, *args):
        return self.lab.sub(name, *args, env=self.at(node))

    def write_users(self, users):
        with open(self.lab.path("users"), "w") as file:
            for name, (password, read, write) in users.items():
                digest = self.lab.run("key", "password", stdin=password.encode()).text.strip() if password else "-"
                file.write(f"{name} {digest} read={read} write={write}\n")

    def certificate(self, name):
        """Returns the files of a certificate and its key. The certificate "ca" signs all others."""
        files = self.lab.path(f"{name}.pem"), self.lab.path(f"{name}.key")
        signed = (
            []
            if name == "ca"
            else [
                "-CA",
                self.ca,
                "-CAkey",
                self.lab.path("ca.key"),
                "-addext",
                "basicConstraints=CA:FALSE",
                "-addext",
                "subjectAltName=IP:127.0.0.1,DNS:localhost",
            ]
        )
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-nodes",
                "-subj",
                f"/CN={name}",
                "-out",
                files[0],
                "-keyout",
                files[1],
                *signed,
            ],
            check=True,
            capture_output=True,
        )
        return files

    def secure(self, users):
        self.write_users(users)
        self.ca = self.certificate("ca")[0]
        certificate, key = self.certificate("localhost")
        for setting in (
            "gateway.users_file=users",
            f"gateway.tls_cert_file={certificate}",
            f"gateway.tls_key_file={key}",
            f"gateway.tls_client_ca_file={self.ca}",
            f"{self.protocol}.tls_listen=127.0.0.1:0",
        ):
            self.options += ["--set", setting]

    def close(self):
        self.lab.close()
