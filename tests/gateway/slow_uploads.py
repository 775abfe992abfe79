#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A client that takes longer for one message than its keep alive time is not cut off, because its bytes flow."""
import concurrent.futures
import contextlib
import socket
import ssl
import threading
import time
import unittest

import pika
from harness import PATIENCE, Gateways, main
from mqtt.raw import Raw
from proton import Delivery, Message
from proton.utils import BlockingConnection

BYTES_PER_STEP, STEP_SECONDS = 100, 0.1
PAYLOAD = bytes(7000)  # one packet, frame and TLS record, which takes 7 s


def copy(source: socket.socket, target: socket.socket, size: int, pause: float) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(size):
            target.sendall(data)
            time.sleep(pause)
        target.shutdown(socket.SHUT_WR)


class SlowUploads(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = self.enterContext(Gateways("mqtt", "--amqp", "127.0.0.1:0", "--set", "amqp.tls_listen=127.0.0.1:0",
                                              "--set", "amqp.heartbeat=2s", size=1, users={"ann": ("pw", "*", "*")}))
        self.tls = ssl.create_default_context(cafile=self.lab.ca)

    def thin_link(self, listener: str) -> int:
        """Returns a port that passes one connection on, slowly towards the node."""
        door = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port = int(self.lab.nodes[0].ready()[listener].split(":")[1])

        def serve() -> None:
            with door.accept()[0] as client, socket.create_connection(("127.0.0.1", port)) as node:
                threading.Thread(target=copy, args=(node, client, 1 << 16, 0), daemon=True).start()
                copy(client, node, BYTES_PER_STEP, STEP_SECONDS)
        threading.Thread(target=serve, daemon=True).start()
        return int(door.getsockname()[1])

    def mqtt(self, listener: str) -> None:
        wrap = (lambda plain: self.tls.wrap_socket(plain, server_hostname="localhost")) if "tls" in listener else None
        with contextlib.closing(Raw(self.thin_link(listener), wrap=wrap)) as client:
            client.connect(keep_alive=2, login=("ann", "pw"))
            self.assertLess(client.publish("upload", PAYLOAD, 1), 128)
            self.assertEqual(client.ending(), 0x8D)  # silence still ends the connection

    def amqp_0_9_1(self, listener: str) -> None:
        options = pika.ConnectionParameters("127.0.0.1", self.thin_link(listener), heartbeat=2,
                                            credentials=pika.PlainCredentials("ann", "pw"), stack_timeout=PATIENCE,
                                            ssl_options=pika.SSLOptions(self.tls, "localhost"))
        with pika.BlockingConnection(options) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.basic_publish("", "nowhere", PAYLOAD)

    def amqp_1_0(self, listener: str) -> None:
        connection = BlockingConnection(f"amqp://ann:pw@127.0.0.1:{self.thin_link(listener)}", timeout=PATIENCE)
        with contextlib.closing(connection):
            self.assertEqual(connection.create_sender("/queue/uploads").send(Message(PAYLOAD)).remote_state,
                             Delivery.ACCEPTED)

    def test_each_protocol_waits_for_the_end_of_a_message(self) -> None:
        cases = ((self.mqtt, "mqtt"), (self.mqtt, "mqtt_tls"), (self.amqp_0_9_1, "amqp_tls"), (self.amqp_1_0, "amqp"))
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            for listener, upload in [(listener, pool.submit(client, listener)) for client, listener in cases]:
                with self.subTest(listener):
                    upload.result()


if __name__ == "__main__":
    main()
