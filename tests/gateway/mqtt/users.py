#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Rights, and what ends with a user, an authority or a certificate."""
import os
import pathlib
import signal
import socket
import ssl
import time
import unittest

import raw
from harness import Gateways, main, until
from raw import Raw

USERS = {"ana": ("secret", "home/#", "home/+/lamp"), "bo": ("other", "#", "#"), "sensor": ("", "", "home/*")}
ANA, BO = ("ana", "secret"), ("bo", "other")
WILL = {"name": "home/ana/lamp", "payload": "gone"}


class Case(unittest.TestCase):
    def start(self, *settings, users=USERS):
        self.lab = Gateways("mqtt", *(word for setting in settings for word in ("--set", setting)), size=0, users=users)
        self.addCleanup(self.lab.close)

    def add_node(self):
        self.lab.add("a")
        self.node = self.lab.nodes[0]

    def connect(self, client=None, certificate=None, **more):
        context = ssl.create_default_context(cafile=self.lab.path("server-ca.pem")) if certificate is not None else None
        if certificate:
            context.load_cert_chain(*certificate)
        connection = Raw(self.node.ports["mqtt_tls"] if context else self.node.port,
                         wrap=context and (lambda plain: context.wrap_socket(plain, server_hostname="localhost")))
        self.addCleanup(connection.close)
        return connection.connect(client, **more)

    def file(self, name):
        return pathlib.Path(self.lab.path(name))

    def watcher(self):
        watcher = self.connect(login=BO)
        watcher.subscribe("#", 1)
        return watcher

    def assert_silence(self, watcher):
        watcher.publish("end", "marker", 1)
        self.assertEqual(watcher.message().name, "end")


class Files(Case):
    def setUp(self) -> None:
        self.start()
        self.digest = self.file("users").read_text().split()[1]

    def test_quoted_rights_and_lines_that_end_in_cr(self) -> None:
        self.file("users").write_text(f"# users\rana {self.digest} read=\"s/*\",'living room/#' write=\"t, s/*\"\r")
        self.add_node()
        ana = self.connect(login=ANA)
        self.assertEqual([ana.subscribe(text) for text in ("s/#", "living room/lamp", "t")], [0, 0, 0x87])
        self.assertEqual((ana.publish("s/1", "x", 1), ana.message().name), (0, "s/1"))

    def test_literal_signs_of_amqp_names_load_and_are_no_wildcards(self) -> None:
        self.file("users").write_text(f"ana {self.digest} read=c++,jobs#1,c++.*,'a/#/b'\n")
        self.add_node()
        self.node.need(lambda: "users:1: 'c++'" in self.node.err(), "a warning")
        self.assertEqual(self.connect(login=ANA).subscribe("a/x"), 0x87)
        self.file("users").write_text(f"ana {self.digest} read=logs.#,c#\n")
        self.file("c.toml").write_text('gateway.users_file = "users"\namqp.listen = "5672"\nmqtt.listen = "1883"\n')
        self.lab.run("config", "check", "--config", "c.toml").ok()

    def test_amqp_names_load_at_a_node_without_amqp(self) -> None:
        self.file("c.toml").write_text('gateway.users_file = "users"\nmqtt.listen = "1883"\n')
        for users in ("ana - read=logs.#", "ana - read=c#\nbo - read=home/*"):
            self.file("users").write_text(users)
            self.lab.run("config", "check", "--config", "c.toml").ok()

    def test_a_configuration_with_cr_names_an_open_quote(self) -> None:
        self.file("users").write_text("# users\rana - read=\"s/*\r")
        self.file("c.toml").write_text('# settings\r[gateway]\rusers_file = "users"\r')
        self.assertIn("users:2: a quote is not closed", self.lab.run("config", "check", "--config", "c.toml").error)

    def test_cr_is_named_where_it_ends_no_line(self) -> None:
        self.add_node()
        self.assertIn("CR alone", self.node.run("pub", "t", "--lines", stdin=b"a\rb\r").error)
        self.assertIn("one line", self.lab.run("key", "password", stdin=b"a\rb\r").error)
        authority = self.file("ca.pem").read_text()
        self.file("ca.pem").write_text(authority + authority.replace("\n", "\r"))
        self.node.send(signal.SIGHUP)
        self.node.need(lambda: "CR alone" in self.node.err(), "the cause")


class Users(Case):
    def setUp(self):
        self.start()
        self.add_node()

    def remove_ana(self):
        lines = self.file("users").read_text().splitlines(keepends=True)
        self.file("users").write_text("".join(line for line in lines if not line.startswith("ana ")))
        self.node.send(signal.SIGHUP)

    def test_rights_have_the_wildcards_of_grants(self):
        ana, bo = self.connect(login=ANA), self.connect(login=BO)
        self.assertEqual([ana.subscribe(text) for text in ("home/+/temp", "home/#", "work/#", "#")], [0, 0, 0x87, 0x87])
        self.assertEqual([ana.publish(name, "x", 1) for name in ("home/a/b/lamp", "home/a/lamp")], [0x87, 0])
        bo.publish("home", "y", 1)
        self.assertEqual([ana.message().name for _ in range(2)], ["home/a/lamp", "home"])

    def test_a_useless_right_or_a_damaged_hash_is_refused(self):
        digest = self.file("users").read_text().split()[1]
        for line, cause in ((f"a {digest} read=home/#/x", "can match nothing"),
                            (f"a {digest} write=home#", "can match nothing"),
                            (f"a {digest} read=*/#", "can match nothing"), (f"a {digest[:-5]}", "key password"),
                            (f"a {digest.replace('m=', 'x=')}", "key password")):
            self.file("bad").write_text(line)
            result = self.lab.run("node", "--listen", "127.0.0.1:0", "--mqtt", "0", "--set", "gateway.users_file=bad")
            self.assertEqual((result.code, cause in result.error, "bad:1" in result.error), (2, True, True),
                             result.error)

    def test_a_removed_user_leaves_no_will_and_no_session(self):
        watcher = self.watcher()
        online = self.connect("online", login=ANA, session_expiry=600, will=WILL)
        offline = self.connect("offline", login=ANA, session_expiry=600, will={**WILL, "will_delay": 500})
        offline.subscribe("home/#", 1)
        offline.disconnect(4)
        self.file("localhost.pem").write_text("broken")

        self.remove_ana()

        online.ending()
        for client in ("online", "offline"):
            successor = self.connect(client, login=BO, clean=False)
            self.assertEqual((successor.connack.reason, successor.connack.present), (0, 0))
        self.assert_silence(watcher)
        self.node.need(lambda: "the certificates are unchanged" in self.node.err(), "the error")

    def test_wrong_passwords_do_not_keep_another_user_waiting(self):
        guessers = []
        for number in range(300):
            guessers.append(Raw(self.node.port))
            self.addCleanup(guessers[-1].close)
            guessers[-1].send(raw.connect_packet("x", login=("ana", f"guess{number}")))

        self.assertEqual(self.connect(login=BO).connack.reason, 0)

        self.assertLess(self.node.status()["counters"]["boato_gateway_logins_refused_total{protocol=mqtt}"], 150)


class Certificates(Case):
    def start(self, *settings, **more):
        super().start(*settings, **more)
        self.file("server-ca.pem").write_bytes(self.file("ca.pem").read_bytes())
        self.sensor = self.lab.certificate("sensor")

    def assert_refused(self, certificate):
        with self.assertRaises((ssl.SSLError, AssertionError, ConnectionError)):
            self.connect(certificate=certificate, login=BO)

    def assert_reload_ends_sensor(self, change):
        watcher = self.watcher()
        sensor = self.connect("s", self.sensor, will=WILL, session_expiry=600)
        self.assertEqual(sensor.connack.reason, 0)
        change()
        self.node.send(signal.SIGHUP)
        sensor.ending()
        self.assert_refused(self.sensor)
        until(lambda: self.connect("s", login=BO).connack.reason == 0, "the session has ended")
        self.assert_silence(watcher)

    def test_a_new_authority_ends_the_clients_of_the_old_one(self):
        self.start()
        self.add_node()
        self.assert_reload_ends_sensor(lambda: self.lab.certificate("ca"))

    def start_with_revocations(self) -> None:
        self.start("gateway.tls_crl_file=crl.pem")
        self.file("index").write_text("")
        self.file("ca.conf").write_text(
            "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=1\n")
        self.authority("-gencrl", "-out", "crl.pem")
        self.add_node()

    def authority(self, *args: str) -> None:
        self.lab.run("ca", "-config", "ca.conf", "-cert", "ca.pem", "-keyfile", "ca.key", *args, program="openssl").ok()

    def test_a_revoked_certificate_ends_its_client(self):
        def revoke():
            self.authority("-revoke", self.sensor[0])
            self.authority("-gencrl", "-out", "crl.pem")
        self.start_with_revocations()
        self.assert_reload_ends_sensor(revoke)

    def test_health_names_a_revocation_list_that_expires(self) -> None:
        def reload(first_day: int, last_day: int, *expected: str) -> None:
            first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * 86400))
                           for day in (first_day, last_day))
            self.authority("-gencrl", "-crl_lastupdate", first, "-crl_nextupdate", last, "-out", "crl.pem")
            self.node.send(signal.SIGHUP)
            until(lambda: severities() == list(expected), f"health reports {expected}")

        def severities() -> list[str]:
            return [problem["severity"] for problem in self.node.run("health", "--json").objects()[0]["problems"]
                    if problem["kind"] == "revocation_list_expiring"]
        self.start_with_revocations()
        reload(-9, -1, "critical")
        self.assert_refused(self.sensor)
        self.node.need(lambda: "CRL has expired: gateway.tls_crl_file" in self.node.err(), "the cause")
        reload(-9, 1, "warning")
        reload(1, 9, "critical")
        reload(-1, 1)
        self.assertEqual(self.connect(certificate=self.sensor).connack.reason, 0)

    def test_each_form_of_a_common_name_logs_in(self) -> None:
        self.start(users={**USERS, "s\u00e9nsor": ("", "", "home/*")})
        self.add_node()
        bmp_string, t61_string, utf8_string = 0x800, 0x4, 0x2000
        for subject, form, reason in (("/CN=sensor", bmp_string, 0), ("/CN=s\u00e9nsor", t61_string, 0),
                                      ("/CN=Users/CN=sensor", utf8_string, 0), ("/CN=sensor/CN=x", utf8_string, 0),
                                      ("/CN=Users/CN=nobody", bmp_string, 0x86)):
            self.file("req.conf").write_text(f"[req]\ndistinguished_name=dn\nstring_mask=MASK:{form:#x}\n[dn]\n")
            self.lab.run("req", "-config", "req.conf", "-x509", "-key", self.sensor[1], "-utf8", "-subj", subject,
                         "-CA", "ca.pem", "-CAkey", "ca.key", "-out", self.sensor[0], program="openssl").ok()
            with self.subTest(subject=subject, form=form):
                self.assertEqual(self.connect(certificate=self.sensor).connack.reason, reason)

    def test_a_setting_requires_certificates(self):
        self.start("gateway.require_certificate=true")
        self.add_node()
        self.assert_refused(())
        self.assertEqual(self.connect(certificate=self.sensor).connack.reason, 0)

    def test_an_authority_without_users_requires_them_too(self):
        self.start()
        self.lab.options += ["--set", "gateway.users_file="]
        self.add_node()
        self.assert_refused(())
        self.assertEqual(self.connect(certificate=self.sensor).connack.reason, 0)


class Origins(Case):
    def status(self, origin):
        headers = ["GET /mqtt HTTP/1.1", "Host: evil.example", "Upgrade: websocket", "Connection: keep-alive, Upgrade",
                   f"Sec-WebSocket-Key: {os.urandom(12).hex()}", "Sec-WebSocket-Version: 13",
                   "Sec-WebSocket-Protocol: mqtt",
                   *([f"Origin: {origin}"] if origin else [])]
        with socket.create_connection(("127.0.0.1", self.node.ports["mqtt_ws"]), raw.TIMEOUT) as connection:
            connection.sendall("\r\n".join([*headers, "", ""]).encode())
            return int(connection.recv(1000).split()[1])

    def test_only_local_pages_reach_a_gateway_on_loopback(self):
        self.start("mqtt.ws_listen=0", users=None)
        self.add_node()
        origins = ("", "http://localhost:3000", "http://evil.example", "null")
        self.assertEqual([self.status(origin) for origin in origins],
                         [101, 101, 403, 403])

    def test_a_list_names_the_pages(self):
        self.start("mqtt.ws_listen=0", "mqtt.ws_origins=https://App.example", users=None)
        self.add_node()
        self.assertEqual([self.status(origin) for origin in ("https://app.example", "http://localhost")], [101, 403])


if __name__ == "__main__":
    main()
