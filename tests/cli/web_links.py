#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Links in WebSockets on one host: URLs, certificates, proxies, and what a wrong setup is told."""
import json
import re
import shutil
import socket
import sys

from guarded_lab import SMALL_GRANT, GuardedTest, Host, Program
from harness import PATIENCE, LabTest, as_lines, library_variables, main, payloads
from harness.web import QUOTED_PASSWORD, HaProxy, Nginx, Squid, certificate

JSON_LOG = ("--set", "log.format=json")
UPGRADE = ("GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
           "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n{more}\r\n")


def upgrade(path="/boato", more=""):
    return UPGRADE.format(path=path, more=more).encode()


def port_of(address):
    return int(re.search(r":(\d+)", address)[1])


class WebTest(LabTest):
    def setUp(self):
        super().setUp()
        self.lab.use_network_key()
        self.authority = certificate(self.lab, "authority")
        self.tls = certificate(self.lab, "server", "127.0.0.1", "boato.test", authority=self.authority)
        self.trust = ("--set", f"network.tls_ca_file={self.authority[0]}")

    def server(self, scheme, *args):
        files = ("--set", f"network.tls_cert_file={self.tls[0]}", "--set", f"network.tls_key_file={self.tls[1]}")
        return self.lab.node(scheme, *files, *JSON_LOG, *args, listen=f"{scheme}://{self.lab.address()}/boato")

    def need_exchange(self, one, other):
        lines = ["small", "x" * 300_000, "last"]
        for publisher, subscriber in ((one, other), (other, one)):
            topic = f"{publisher.name}/{subscriber.name}"
            sub = subscriber.sub(topic)
            publisher.run("pub", topic, "--lines", "--wait-subs", "1", "-W", "40s", stdin=as_lines(lines)).ok()
            sub.need(lambda: len(payloads(sub)) >= len(lines), "all events")
            self.assertEqual(payloads(sub), lines)

    def need_diagnosis(self, url, words, *args, env=None):
        """A leaf that cannot join through the URL names the cause, and never the proxy's password."""
        leaf = self.lab.node(f"leaf{next(self.lab.serial)}", "--leaf", *args, join=url, env=env)
        result = leaf.run("doctor", "net")
        self.assertNotEqual(result.code, 0, result.text)
        self.assertRegex(result.text, f"seed +{re.escape(url)}: .*{re.escape(words)}")
        self.assertNotRegex(result.text + leaf.err(), "p%40ss|p@ss|wrong-password")
        leaf.kill()


class Urls(WebTest):
    def test_nodes_leaves_and_guests_join_through_a_url(self):
        for scheme in ("ws", "wss"):
            with self.subTest(scheme):
                server = self.server(scheme)
                self.assertRegex(server.address, rf"^{scheme}://127\.0\.0\.1:\d+/boato$")
                for name, role in ((f"{scheme}-leaf", ["--leaf"]), (f"{scheme}-node", [])):
                    peer = self.lab.node(name, *role, *self.trust, join=f"{server.id}@{server.address}/?v=1")
                    self.need_exchange(server, peer)
                self.assertIn("opens without a proxy", peer.run("doctor", "net").ok().text)
                sub = server.sub("from/guest")
                self.lab.run("pub", "from/guest", "hello", "--wait-subs", "1", "--join", server.address,
                             *self.trust).ok()
                sub.need(lambda: payloads(sub) == ["hello"], "the guest's event")
                plain = self.lab.node(f"{scheme}-plain", join=f"127.0.0.1:{port_of(server.address)}")
                self.need_exchange(server, plain)

    def test_python_listens_and_joins(self):
        script = """if True:
            import boato, sys
            certificate, key, authority = sys.argv[1:]
            with boato.Peer(listen="wss://127.0.0.1:0/caminho/é", key_file="network.key",
                            settings={"network.tls_cert_file": certificate, "network.tls_key_file": key}) as first:
                events = first.subscribe("news")
                with boato.Peer(first.address, leaf=True, key_file="network.key", wait=True,
                                settings={"network.tls_ca_file": authority}) as second:
                    second.topic("news").publish("bom dia")
                    print(first.address[:6], events.get(60).text)"""
        result = self.lab.run("-c", script, *self.tls, self.authority[0], program=sys.executable,
                              env=library_variables())
        self.assertEqual(result.ok().text, "wss:// bom dia\n")

    def test_a_wrong_setting_is_named_before_the_start(self):
        for words, arguments, env in (
                ("network.tls_cert_file", ["--listen", "wss://127.0.0.1:0"], {}),
                ("network.tls_key_file", ["--listen", "wss://127.0.0.1:0",
                                          "--set", f"network.tls_cert_file={self.tls[0]}",
                                          "--set", f"network.tls_key_file={self.authority[1]}"], {}),
                ("network.tls_ca_file", ["--join", "wss://127.0.0.1:1",
                                         "--set", f"network.tls_ca_file={self.tls[1]}"], {}),
                ("IP address", ["--listen", "ws://localhost:0/boato"], {}),
                ("wss://", ["--join", "https://127.0.0.1:1/boato"], {}),
                ("10.0.0.0/8", ["--set", "network.trusted_proxies=10.0.0.0/33"], {}),
                ("HTTPS_PROXY", ["--join", "ws://127.0.0.1:1"], {"HTTPS_PROXY": "socks5://me:secret@127.0.0.1:1"})):
            with self.subTest(words):
                result = self.lab.run("node", *arguments, env=env)
                self.need_exit(result, 2, words)
                self.assertNotIn("secret", result.error)

    def test_a_wrong_url_is_explained(self):
        plain, secure, raw = self.server("ws").address, self.server("wss").address, self.lab.node("raw").address
        for url, words in ((plain + "/other", "404 Not Found: the node listens at another path"),
                           (plain.replace("ws:", "wss:"), "this port does not speak TLS"),
                           (secure.replace("wss:", "ws:"), "this port needs TLS"),
                           (secure.replace("127.0.0.1", "localhost"), "hostname mismatch"),
                           (f"ws://{raw}", "during the WebSocket upgrade")):
            with self.subTest(words):
                self.need_diagnosis(url, words, *self.trust)
        self.need_diagnosis(secure, "network.tls_ca_file")

    def test_the_system_s_trust_store_is_the_default(self):
        server = self.server("wss")
        leaf = self.lab.node("leaf", "--leaf", join=server, env={"SSL_CERT_FILE": self.authority[0]})
        self.need_exchange(server, leaf)

    def test_certificates_reload_and_a_bad_one_is_reported(self):
        server = self.server("wss")
        early = self.lab.node("early", "--leaf", *self.trust, join=server)
        early.need(lambda: early.status().get("parent"), "a parent")
        other = certificate(self.lab, "other")
        renewed = certificate(self.lab, "renewed", "127.0.0.1", authority=other, days=3)
        shutil.copy(renewed[0], self.tls[0])
        self.assertIn("network.tls_key_file", server.logged("network.settings")["reason"])
        self.lab.run("status", "--join", server.address, *self.trust).ok()
        shutil.copy(renewed[1], self.tls[1])
        self.need_diagnosis(server.address, "certificate verify failed", *self.trust)
        self.assertIn("expires in less than 3 days", server.run("doctor", "net").text)
        self.assertIn("expires in less than 3 days", early.run("health").text)
        self.need_exchange(server, early)
        shutil.copy(other[0], self.authority[0])
        server.restart()
        self.need_exchange(server, early)


class Strangers(WebTest):
    def exchange(self, server, request, source="127.0.0.1"):
        """Sends the bytes, and returns all that the node sends until it closes the connection."""
        with socket.create_connection(("127.0.0.1", port_of(server.address)), PATIENCE, (source, 0)) as connection:
            connection.sendall(request)
            return connection.makefile("rb").read()

    def test_bad_http_is_refused_in_words_without_waiting_for_a_timeout(self):
        server = self.server("ws", "--set", "limits.handshake_within=1h", "--set", "limits.first_byte_within=1h")
        for request, status, words in (
                (b"GET /boato HTTP/1.1\r\nHost: x\r\n\r\n", b"400", b"over WebSocket"),
                (b"POST /boato HTTP/1.1\r\nContent-Length: 99999999\r\n", b"400", b"over WebSocket"),
                (b"GET /boato HTTP/1.1\nHost: x\n\n", b"400", b"over WebSocket"),
                (b"GET /" + b"a" * 20_000, b"400", b"too long"),
                (b"\0\xff" * 50, b"400", b"over WebSocket"),
                (upgrade("/other"), b"404", b"another path"),
                (upgrade().replace(b": 13", b": 8"), b"400", b"version"),
                (upgrade(more="Sec-WebSocket-Protocol: mqtt\r\n"), b"400", b"must be boato"),
                (b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n" + upgrade(), b"400", b"over WebSocket"),
                (upgrade() + b"\x81\x81\0\0\0\0a", b"101", b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")):
            with self.subTest(request[:40]):
                response = self.exchange(server, request)
                self.assertEqual(response.split()[1], status)
                self.assertIn(words, response)
        self.need_exchange(server, self.lab.node("leaf", "--leaf", join=server))

    def test_a_client_that_stalls_is_cut(self):
        server = self.server("ws", "--set", "limits.handshake_within=300ms")
        for request in (b"", b"GET /boato HTTP/1.1\r\nHost"):
            self.assertEqual(self.exchange(server, request), b"")

    def test_a_foreign_page_cannot_join_a_node_without_a_key(self):
        server = self.lab.node("open", listen="ws://127.0.0.1:0", env={"BOATO_NETWORK_KEY_FILE": ""})
        self.assertIn(b"403", self.exchange(server, upgrade(more="Origin: https://example.org\r\n")))

    def test_only_a_trusted_proxy_names_the_client(self):
        # A knock without the network key, in a frame whose mask is zero.
        knock = b"\x82\x8c\0\0\0\0BOAT\x09\x09\x09\x09\0\0\0\0"
        for source, forwarded, client in (("127.0.0.2", "198.51.100.1, 192.0.2.7, 127.0.0.3", "192.0.2.7:"),
                                          ("127.0.0.1", "192.0.2.7", "127.0.0.1:")):
            with self.subTest(source):
                server = self.server("ws", "--set", "network.trusted_proxies=127.0.0.2/31")
                self.exchange(server, upgrade(more=f"X-Forwarded-For: {forwarded}\r\n") + knock, source)
                self.assertTrue(server.logged("handshake.refused")["address"].startswith(client), server.err())
                server.stop()


class Proxies(WebTest):
    def test_haproxy_names_the_client_in_every_mode(self):
        server = self.server("ws", "--set", "network.trusted_proxies=127.0.0.2")
        node = f"127.0.0.1:{port_of(server.address)}"
        for name, mode, options, form in (("header", "http", "", "ws://{}/boato"),
                                          ("text", "tcp", "send-proxy", "ws://{}/boato"),
                                          ("binary", "tcp", "send-proxy-v2 check", "{}")):
            with self.subTest(name):
                proxy = HaProxy(self.lab, self.lab.address(), node, mode, f"source 127.0.0.2 {options}")
                leaf = self.lab.node(name, "--leaf", join=form.format(proxy.address))
                self.need_exchange(server, leaf)
                links = [json.loads(line) for line in server.err().splitlines()
                         if leaf.id in line and "link.up" in line]
                self.assertEqual([link["address"].split(":")[0] for link in links], ["127.0.0.1"])

    def test_faults_of_nginx_are_explained(self):
        server = self.server("ws")
        nginx = Nginx(self.lab, self.lab.address(), [f"127.0.0.1:{port_of(server.address)}"], self.tls)
        self.need_diagnosis(f"wss://{nginx.address}/plain", "must pass on the headers Upgrade", *self.trust)
        self.need_diagnosis(f"wss://{nginx.address}/moved", "has moved to https://example.org/boato", *self.trust)
        server.stop()
        self.need_diagnosis(f"wss://{nginx.address}/boato", "502 Bad Gateway: no node answers behind it", *self.trust)

    def balancer(self):
        first = self.lab.node("a", listen=f"ws://{self.lab.address()}/boato")
        servers = [first, *(self.lab.node(name, join=first, listen=f"ws://{self.lab.address()}/boato")
                            for name in "bc")]
        return Nginx(self.lab, self.lab.address(), [f"127.0.0.1:{port_of(node.address)}" for node in servers], self.tls)

    def test_a_web_server_at_a_plain_address_is_named(self):
        leaf = self.lab.node("pump", "--leaf", join=self.balancer().address)
        leaf.need(lambda: "write a ws:// or wss:// URL" in leaf.run("doctor", "net").text, "the cause")

    def test_a_link_is_renewed_through_a_load_balancer(self):
        nginx = self.balancer()
        leaf = self.lab.node("pump", "--leaf", *self.trust, "--set", "limits.link_age_max=1s",
                             join=f"wss://{nginx.address}/boato")
        parent = leaf.need(lambda: leaf.status().get("parent"), "a parent")["id"]
        reasons = leaf.need(lambda: re.findall(f"link.down peer={parent} .*reason=(\\w+)", leaf.err()),
                            "the end of the first link")
        self.assertEqual(reasons[0], "duplicate")

    def test_squid_is_used_as_the_environment_says(self):
        server = self.server("wss")
        squid = Squid(self.lab, self.lab.address(), port_of(server.address), {"boato.test": "127.0.0.1"})
        url, dead = server.address.replace("127.0.0.1", "boato.test"), self.lab.address()
        leaf = self.lab.node("leaf", "--leaf", *self.trust, join=url, env={"HTTPS_PROXY": squid.url()})
        self.need_exchange(server, leaf)
        self.assertIn(f"opens through the proxy {squid.address}", leaf.run("doctor", "net").ok().text)
        exempt = {"https_proxy": dead, "NO_PROXY": "example.org, 127.0.0.0/8"}
        self.need_exchange(server, self.lab.node("exempt", "--leaf", *self.trust, join=server, env=exempt))
        for seed, proxy, words in ((url, squid.address, "needs a password"),
                                   (url, squid.url("wrong-password"), "or the password in HTTPS_PROXY"),
                                   (f"wss://{dead}", squid.url(), f"forbids a tunnel to {dead}"),
                                   (url, f"http://u:{QUOTED_PASSWORD}@{dead}", "be reached (Connection refused)")):
            with self.subTest(words):
                self.need_diagnosis(seed, words, *self.trust, env={"HTTPS_PROXY": proxy})
        server.stop()
        self.need_diagnosis(url, "cannot reach boato.test", *self.trust, env={"HTTPS_PROXY": squid.url()})


class Invitations(GuardedTest):
    def test_invited_devices_join_through_a_url_and_get_a_new_key_there(self):
        self.servers = [server := Host(self.lab, "server")]
        self.first, server.address = server, f"ws://{server.address}/boato"
        server.set_up("init", "--name", "server")
        server.start()
        self.create_topics()
        leaf = self.admit(Host(self.lab, "pump"), "--leaf", *SMALL_GRANT)
        program = self.admit(Program(self.lab, "program"), *SMALL_GRANT)
        self.assertIn(f"address={server.address}", leaf.log())
        self.new_key()
        self.install_key(server)
        leaf.process.need(lambda: "key.received" in leaf.log(), "the new key")
        self.await_lacking()
        self.withdraw_key(server)
        for peer in (leaf, program):
            self.need_service(peer.start())


if __name__ == "__main__":
    main()
