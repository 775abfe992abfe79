# SPDX-License-Identifier: Apache-2.0
"""Certificates, and other people's proxies: nginx, HAProxy and Squid."""
import contextlib
import glob
import os
import pathlib
import sys

os.environ["PATH"] += ":/usr/sbin"
PROXY_USER, PROXY_PASSWORD, QUOTED_PASSWORD = "pump", "p@ss:word/1", "p%40ss%3Aword%2F1"


def certificate(lab, name, *hosts, authority=None, days=30):
    """Returns the files of a certificate and its key. Without an `authority` it signs itself, and can sign others."""
    files = lab.path(f"{name}.pem"), lab.path(f"{name}.key")
    names = ",".join(("IP:" if host[0].isdigit() else "DNS:") + host for host in hosts)
    lab.run("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
            "-days", str(days), "-out", files[0], "-keyout", files[1],
            *(["-addext", f"subjectAltName={names}"] if hosts else []),
            *(["-CA", authority[0], "-CAkey", authority[1], "-addext", "basicConstraints=CA:FALSE"]
              if authority else []),
            program="openssl").ok()
    return files


class WebServer:
    """A program that listens at `address`. `enter` is a command prefix, such as nsenter."""

    def __init__(self, lab, program, address, enter):
        self.lab, self.program, self.address, self.enter = lab, program, address, enter
        self.name = f"{program}{os.getpid()}x{next(lab.serial)}"
        self.config, self.arguments, self.process = lab.path(f"{self.name}.conf"), [], None

    def configure(self, text, *arguments):
        pathlib.Path(self.config).write_text(text)
        self.arguments = arguments
        self.start()

    def start(self):
        self.process = self.lab.start(self.name, *self.arguments, program=self.program, enter=self.enter)
        host, port = self.address.rsplit(":", 1)
        probe = f"import socket; socket.create_connection(({host!r}, {port})).close()"
        self.process.need(lambda: self.lab.run("-c", probe, program=sys.executable, enter=self.enter).code == 0,
                          f"{self.program} listens")

    def kill(self):
        self.process.kill()


class Nginx(WebServer):
    """Ends TLS, and passes /boato on to the `nodes`. The path /plain lacks the headers for WebSocket."""

    def __init__(self, lab, address, nodes, tls, enter=(), idle_timeout="60s"):
        super().__init__(lab, "nginx", address, enter)
        folders = "".join(f"{kind}_temp_path {lab.path(self.name)}; "
                          for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        self.configure(f"""daemon off; master_process off; pid {lab.path(self.name)}.pid; events {{}}
            http {{
              access_log off; {folders}
              upstream boato {{ {"".join(f"server {node}; " for node in nodes)} }}
              server {{
                listen {address} ssl; ssl_certificate {tls[0]}; ssl_certificate_key {tls[1]};
                location /boato {{
                  proxy_pass http://boato;
                  proxy_http_version 1.1;
                  proxy_set_header Upgrade $http_upgrade;
                  proxy_set_header Connection upgrade;
                  proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
                  proxy_read_timeout {idle_timeout};
                }}
                location /plain {{ proxy_pass http://boato/boato; }}
                location /moved {{ return 301 https://example.org/boato; }}
              }}
            }}
            """, "-e", "stderr", "-c", self.config)


class HaProxy(WebServer):
    """`mode` is http or tcp. `server_options` may ask for the PROXY protocol."""

    def __init__(self, lab, address, node, mode, server_options="", enter=()):
        super().__init__(lab, "haproxy", address, enter)
        self.configure(f"""global
              maxconn 100
            listen boato
              mode {mode}
              timeout connect 5s
              timeout client 50s
              timeout server 50s
              bind {address}
              {"option forwardfor" if mode == "http" else ""}
              server node {node} {server_options}
            \n""", "-db", "-f", self.config)


class Squid(WebServer):
    """Needs a password, and opens tunnels only to `port`. It resolves only the names in `hosts`."""

    def __init__(self, lab, address, port, hosts, enter=()):
        super().__init__(lab, "squid", address, enter)
        hashed = lab.run("passwd", "-apr1", PROXY_PASSWORD, program="openssl").ok().text
        users, hosts_file = pathlib.Path(lab.path(f"{self.name}.users")), pathlib.Path(lab.path(f"{self.name}.hosts"))
        users.write_text(f"{PROXY_USER}:{hashed}")
        hosts_file.write_text("".join(f"{ip} {name}\n" for name, ip in hosts.items()))
        for path in (lab.folder, users, hosts_file):
            os.chmod(path, 0o755)  # Squid gives up the rights of root
        lab.resources.callback(self._remove_shared_memory)
        self.configure(f"""http_port {address}
            auth_param basic program /usr/lib/squid/basic_ncsa_auth {users}
            acl users proxy_auth REQUIRED
            acl allowed_port port {port}
            http_access deny !allowed_port
            http_access allow users
            http_access deny all
            hosts_file {hosts_file}
            dns_nameservers {address.rsplit(":", 1)[0]}
            visible_hostname proxy.test
            pid_filename none
            access_log none
            cache_log /dev/null
            netdb_filename none
            cache deny all
            pinger_enable off
            shutdown_lifetime 0 seconds
            \n""", "-N", "-d", "1", "-n", self.name, "-f", self.config)

    def url(self, password=QUOTED_PASSWORD):
        return f"http://{PROXY_USER}:{password}@{self.address}"

    def _remove_shared_memory(self):
        for path in glob.glob(f"/dev/shm/{self.name}-*"):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)
