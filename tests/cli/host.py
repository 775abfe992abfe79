#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node and its host: blocked or closed descriptors, too few of them, files of others, OpenSSL and HTTP."""
import contextlib
import itertools
import os
import pathlib
import re
import resource
import select
import socket
import subprocess
import unittest

from harness import BOATO, PATIENCE, SANITIZED, Control, LabTest, Process, main, until

NODE = ["node", "--name", "a", "--listen", "127.0.0.1:0", "--set", "node.broadcast=true"]


def fill(writer):
    """Fills a pipe, and leaves its descriptor blocking."""
    with open(f"/proc/self/fd/{writer}", "wb", buffering=0) as pipe:
        os.set_blocking(pipe.fileno(), False)
        while pipe.write(b"\n" * 4096) or pipe.write(b"\n"):
            pass


class Descriptors(LabTest):
    def spawn(self, *words, **streams):
        node = Process(self.lab, "a", words, **streams)
        until(lambda: '"joined":true' in self.lab.run("--set", "node.name=a", "status", "--json").text, "the node")
        return node

    def pipe(self):
        ends = os.pipe()
        for end in ends:
            self.addCleanup(os.close, end)
        fill(ends[1])
        return ends

    def broadcast(self, count, first=0):
        lines = "".join(f"line {n}\n" for n in range(first, first + count)).encode()
        self.assertEqual(self.lab.run("pub", "boato/all", "--lines", stdin=lines).code, 0)

    def test_blocked_output_blocks_neither_receipts_nor_term(self):
        _, writer = self.pipe()
        node = self.spawn(BOATO, *NODE, stdout=writer, stderr=writer)
        self.broadcast(10)
        sub = self.lab.sub("s", "t", "-C", "1")
        self.assertEqual(self.lab.run("pub", "t", "after").code, 0)
        self.assertEqual((sub.wait(), sub.lines()), (0, ["after"]))
        self.assertEqual(node.stop(), 0)

    def test_dropped_log_lines_are_counted(self):
        reader, writer = self.pipe()
        self.spawn(BOATO, *NODE, stdout=subprocess.DEVNULL, stderr=writer)
        log, count = bytearray(), itertools.count()

        def read(size):
            if select.select([reader], [], [], 0)[0]:
                log.extend(os.read(reader, size))

        def dropped():
            # The test reads far fewer lines than it causes, so even a slow node runs out of room.
            self.broadcast(500, first=500 * next(count))
            read(4096)
            numbers = [int(number) for number in re.findall(rb'line (\d+)"', log)]
            return numbers != list(range(len(numbers)))
        until(dropped, "a hole in the log")

        def reported():
            self.lab.run("pub", "boato/all", f"more {next(count)}")
            read(1 << 20)
            return b"log.dropped" in log
        until(reported, "a count of the dropped lines")

    def test_closed_standard_descriptors(self):
        closing = ["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh"]
        node = self.spawn(*closing, BOATO, *NODE, "--data-dir", self.lab.path("a"))
        self.assertEqual({os.readlink(f"/proc/{node.pid}/fd/{fd}") for fd in range(3)}, {"/dev/null"})
        self.assertEqual(self.lab.run("pub", "t", "x").code, 0)
        self.need_exit(self.lab.run("status", enter=["sh", "-c", 'exec "$@" >&-', "sh"]), 8, "stdout")
        self.assertEqual(node.stop(), 0)

    @unittest.skipIf(SANITIZED, "without a free descriptor, the vptr check of UBSan reports valid objects")
    def test_descriptors_run_out(self):
        node = self.lab.node("a", enter=["prlimit", "--nofile=100:500"])
        limits = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)
        self.assertEqual(limits, (500, 500))
        used = {int(fd) for fd in os.listdir(f"/proc/{node.pid}/fd")}
        resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (max(used) + 4, limits[1]))
        host, port = node.address.rsplit(":", 1)
        with contextlib.ExitStack() as connections:
            for _ in range(12):
                connections.enter_context(socket.create_connection((host, int(port))))
            node.need(lambda: "descriptors.exhausted" in node.err(), "a line in the log")
            self.assertIn("file descriptors", self.lab.run("status").error)
        resource.prlimit(node.pid, resource.RLIMIT_NOFILE, limits)
        self.assertEqual(self.lab.run("pub", "t", "x").code, 0)

    @unittest.skipIf(SANITIZED, "a sanitizer reserves terabytes of address space")
    def test_a_limited_address_space_serves_every_client(self):
        node = self.lab.node("a", enter=["prlimit", f"--as={512 << 20}"])

        def new_client():
            client = Control(self.lab, "a")
            client.send(do="peers")
            return client.outcome()
        self.assertEqual([new_client() for _ in range(60)], [None] * 60)
        in_use = node.memory("VmSize")
        resource.prlimit(node.pid, resource.RLIMIT_AS, (in_use + (512 << 10), 512 << 20))
        self.assertIsNone(new_client())
        resource.prlimit(node.pid, resource.RLIMIT_AS, (512 << 20, 512 << 20))
        self.assertEqual(self.lab.run("pub", "t", "x").code, 0)


class FilesOfOthers(LabTest):
    def test_a_file_at_the_socket_path_stays(self):
        path = pathlib.Path(self.lab.path("notes"))
        env = {"BOATO_SOCKET": str(path)}
        path.write_text("mine")
        self.need_exit(self.lab.run(*NODE, env=env), 2, "is not a socket")
        self.assertEqual(path.read_text(), "mine")
        path.unlink()
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
            other.bind(str(path))
            self.need_exit(self.lab.run(*NODE, env=env), 2, "cannot replace")
        node = self.lab.node("a", env=env)  # nobody has the socket open any more
        path.unlink()
        path.write_text("mine")
        self.assertEqual((node.stop(), path.read_text()), (0, "mine"))

    def test_a_new_key_touches_no_other_file(self):
        other = pathlib.Path(self.lab.path("key.new"))
        other.write_text("mine")
        self.assertEqual(self.lab.run("key", "new", "key").code, 0)
        self.need_exit(self.lab.run("key", "new", "key.new"), 4, "already exists")
        self.assertEqual((other.read_text(), sorted(os.listdir(self.lab.folder))), ("mine", ["key", "key.new", "run"]))

    def test_a_key_file_that_an_editor_saved(self):
        self.lab.run("key", "new", "key")
        path = pathlib.Path(self.lab.path("key"))
        digits, fingerprint = path.read_text().strip(), self.lab.run("key", "show", "key").text
        path.write_bytes((digits + "\r\n").encode("utf-8-sig"))
        self.assertEqual(self.lab.run("key", "show", "key").text, fingerprint)
        path.write_bytes(digits.encode("utf-16"))
        self.need_exit(self.lab.run("key", "show", "key"), 2, "byte order mark")


class Libraries(LabTest):
    def test_openssl_without_the_cipher(self):
        config = pathlib.Path(self.lab.path("openssl.cnf"))
        config.write_text("openssl_conf = init\n[init]\nalg_section = algorithms\n"
                          "[algorithms]\ndefault_properties = fips=yes\n")
        a = self.lab.node("a", env={"OPENSSL_CONF": str(config)})
        self.lab.node("b", join=a)
        lines = [letter * 1_000_000 for letter in "abcdefghijklmnopqrst"]  # enough for the node to try OpenSSL
        sub = self.lab.sub("s", "t", "-C", str(len(lines)), env={"BOATO_NODE_NAME": "b"})
        self.at("a", "pub", "t", "--lines", "--wait-subs", "1", "--wait-for-slow", stdin="\n".join(lines).encode()).ok()
        self.assertEqual((sub.wait(), sub.lines() == lines), (0, True))

    def test_an_address_is_not_read_as_octal(self):
        self.need_exit(self.lab.run("node", "--listen", "127.0.0.010:0"), 2, "leading zeros")


class Http(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a", "--http", "0", "--set", "log.format=json", "--set", "node.broadcast=true")
        host, port = self.node.logged("node.ready")["http"].split(":")
        self.address = host, int(port)

    def ask(self, request):
        with socket.create_connection(self.address, PATIENCE) as client, client.makefile("rb") as answer:
            client.sendall(request.encode())
            text = b""
            with contextlib.suppress(ConnectionResetError):
                while part := answer.read1():
                    text += part
        head, _, body = text.decode().partition("\r\n\r\n")
        return int(head.split()[1]), head, body

    def test_requests(self):
        host = " HTTP/1.1\r\nHost: a\r\n"
        for request in ("GET /healthz" + host + "\r\n", "GET /healthz?x=1 HTTP/1.0\r\n\r\n",
                        "GET /healthz HTTP/1.1\nhost: [::1]:80\n\n",
                        "GET http://a/healthz" + host + "\r\n", "GET /health%7a" + host + "\r\n",
                        "GET /healthz" + host + "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"):
            status, head, body = self.ask(request)
            self.assertEqual((status, body), (200, "ok\n"), request)
            self.assertIn("Date: ", head)
        status, head, body = self.ask("HEAD /healthz" + host + "\r\n")
        self.assertEqual((status, body), (200, ""))
        self.assertIn("Content-Length: 3", head)
        status, head, _ = self.ask("POST /metrics" + host + "Content-Length: 2\r\n\r\nxx")
        self.assertEqual(status, 405)
        self.assertIn("Allow: GET, HEAD", head)
        for headers in ("", "Host: a\r\nHost: b\r\n", "Host: a b\r\n"):
            self.assertEqual(self.ask(f"GET /healthz HTTP/1.1\r\n{headers}\r\n")[0], 400, headers)
        self.assertEqual(self.ask("GET /healthz HTTP/2.0\r\n\r\n")[0], 505)
        self.assertEqual(self.ask("GET /healthz" + host + "X: " + "x" * 20_000 + "\r\n\r\n")[0], 431)

    def test_silent_clients_lose_their_places(self):
        with contextlib.ExitStack() as clients:
            for _ in range(64):
                clients.enter_context(socket.create_connection(self.address)).sendall(b"GET /hea")
            self.assertEqual(self.ask("GET /readyz HTTP/1.0\r\n\r\n")[2], "ready\n")

    def test_a_broadcast_is_logged_as_it_is(self):
        self.lab.run("pub", "boato/all", "two\nlines")
        self.assertEqual(self.node.logged("node.broadcast")["reason"], "two\nlines")


if __name__ == "__main__":
    main()
