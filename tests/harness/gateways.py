# SPDX-License-Identifier: Apache-2.0
"""A lab whose nodes serve Kafka, AMQP or MQTT."""
from .lab import Lab


class Gateways(Lab):
    """`nodes` holds the nodes a, b, c... Each has the gateway's `port`, and `ports` by the names in its ready line."""

    def __init__(self, protocol, *options, size=3, users=None, on_disk=True):
        """`users` maps a name to (password, read patterns, write patterns). It also turns on TLS."""
        super().__init__()
        self.protocol, self.options, self.on_disk, self.nodes = protocol, list(options), on_disk, []
        if users is not None:
            self._secure(users)
        for name in "abcdefgh"[:size]:
            self.add(name)

    def add(self, name):
        node = self.node(name, f"--{self.protocol}", self.address(), *self.options, disk=self.on_disk,
                         join=self.nodes[:1])
        self.nodes.append(self._note_ports(node))

    def restart(self, index):
        """Kills a node, and starts it again with the same data and addresses."""
        node = self.nodes[index]
        node.kill()
        node.join = next((other for other in self.nodes if other.running() and other.lines()), None)
        node.start()
        return self._note_ports(node)

    def _note_ports(self, node):
        node.ports = {name: int(address.rsplit(":", 1)[1]) for name, address in node.ready().items()
                      if name.startswith(self.protocol)}
        node.port = node.ports[self.protocol]
        return node

    def certificate(self, name):
        """Returns the files of a certificate and its key. The certificate "ca" signs all others."""
        files = self.path(f"{name}.pem"), self.path(f"{name}.key")
        signed = ["-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
                  "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost"]
        self.run("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                 f"/CN={name}", "-out", files[0], "-keyout", files[1], *(signed if name != "ca" else []),
                 program="openssl").ok()
        return files

    def _secure(self, users):
        with open(self.path("users"), "w") as file:
            for name, (password, read, write) in users.items():
                hashed = password and self.run("key", "password", "--scram", stdin=password.encode()).text.strip()
                file.write(f"{name} {hashed or '-'} read={read} write={write}\n")
        self.ca = self.certificate("ca")[0]
        certificate, key = self.certificate("localhost")
        for setting in ("gateway.users_file=users", f"gateway.tls_cert_file={certificate}",
                        f"gateway.tls_key_file={key}", f"gateway.tls_client_ca_file={self.ca}",
                        f"{self.protocol}.tls_listen=127.0.0.1:0"):
            self.options += ["--set", setting]
