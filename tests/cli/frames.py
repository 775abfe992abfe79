#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Binary frames on the control socket, read with Debian's python3-msgpack, and many clients at one node."""
import base64
import json
import os
import resource
import signal
import socket
import struct
import threading

import msgpack
from harness import PATIENCE, Control, LabTest, main


def frame_of(*values):
    body = b"".join(map(msgpack.packb, values))
    return b"\xc1" + struct.pack(">I", len(body)) + body


class FramedControl(Control):
    def __init__(self, place, name):
        super().__init__(place, name)
        self.send(do="frames")
        self.offer = self.outcome()

    def publish(self, first_id, payloads, **request):
        self.socket.sendall(frame_of([1, first_id, json.dumps(request).encode()], *payloads))

    def read(self):
        """A line as a dictionary, or a frame as a list of its values."""
        if self.answers.peek(1)[:1] != b"\xc1":
            return super().read()
        unpacker = msgpack.Unpacker()
        unpacker.feed(self.answers.read(struct.unpack(">xI", self.answers.read(5))[0]))
        return list(unpacker)

    def outcomes(self, count):
        """Maps each id to the sequence number in its receipt, or to the item that ends it."""
        accepted, ended = {}, {}
        while len(ended) < count:
            answer = self.read()
            if isinstance(answer, dict):
                ended[answer["id"]] = answer["item"]
                continue
            (kind, first_id, length, _, _, seq, _), = answer
            run = {first_id + i: seq + i for i in range(length)}
            assert kind == 2 or run.items() <= accepted.items()
            (accepted if kind == 2 else ended).update(run)
        return ended


class Frames(LabTest):
    def setUp(self):
        super().setUp()
        self.node = self.lab.node("a", "--set", "limits.payload_max=500KiB")

    def client(self, kind=FramedControl):
        return kind(self.lab, "a")

    def test_events_keep_every_field(self):
        reader, writer = self.client(), self.client()
        self.assertEqual(reader.offer, {"t": "frames", "version": 1})
        reader.send(id=7, do="sub", pattern="t")
        self.assertEqual(reader.read()["item"]["state"], "ready")
        payloads = [b"", b"\xc1\n\x00\xff", b"x" * 70_000]
        writer.publish(10, payloads, topic="t", key="k", type="a/b", attrs={"n": -3, "a": "text"})
        self.assertEqual(writer.outcomes(3), {10: 1, 11: 2, 12: 3})
        events = []
        while len(events) < 3:
            head, *some = reader.read()
            self.assertEqual(head, [4, 7])
            events += some
        for seq, (event, payload) in enumerate(zip(events, payloads), 1):
            self.assertEqual(base64.b32encode(event[1]).decode().lower().rstrip("="), self.node.id)
            self.assertEqual([event[0], event[3], event[6], event[7], event[9]], [b"t", seq, b"k", b"a/b", payload])
            self.assertEqual(msgpack.unpackb(event[8]), ["a", "text", "n", -3])

    def test_each_refused_payload_gets_its_own_answer(self):
        client = self.client()
        client.publish(1, [b"a", b"x" * 600_000, b"b"], topic="t")
        outcomes = client.outcomes(3)
        self.assertEqual((outcomes[1], outcomes[2]["code"], outcomes[3]), (1, "too_large", 2))
        for request, cause in (({"topic": "a/#/b"}, "a/#/b"), ({"topic": "t", "payload": "x"}, "'payload'"),
                               ({"topic": "t", "ttl": 1}, "'ttl'"), ({"topic": "t", "receipt": "x"}, "'receipt'")):
            client.publish(5, [b"a", b"b"], **request)
            for item in client.outcomes(2).values():
                self.assertEqual(item["t"], "refused")
                self.assertIn(cause, item["detail"])

    def test_a_malformed_frame_ends_only_its_connection(self):
        request = b'{"topic":"t"}'
        sub = self.lab.sub("sub", "t", "-C", "1")
        for bad in (frame_of(), frame_of([1, 1, request]), frame_of([1, 0, request], b"x"),
                    frame_of([4, 1, request], b"x"), frame_of([1, 1, request], b"x", 5),
                    frame_of([1, 1, request], b"xyz")[:-1], b"\xc1\xff\xff\xff\xff" + b"x" * (1 << 20)):
            client = self.client()
            client.socket.sendall(bad)
            client.socket.shutdown(socket.SHUT_WR)
            answer = client.read()
            self.assertEqual((answer["id"], answer["item"]["t"]), (0, "error"), bad[:30])
        self.assertEqual(self.lab.run("pub", "t", "first").code, 0)
        self.assertEqual((sub.wait(), sub.lines()), (0, ["first"]))

    def test_lines_of_every_size_arrive_in_order(self):
        self.lab.node("b", join=self.node)
        lines = [str(number) + "y" * (450_000 if number % 20_000 == 7 else 0) for number in range(100_000)]
        sub = self.lab.sub("sub", "t", "-C", str(len(lines)), "--format", r"%s %p\n", "--set", "node.name=b")
        pub = self.lab.run("pub", "t", "--lines", "--wait-subs", "1", "-W", "50s", stdin="\n".join(lines).encode())
        self.assertEqual((pub.code, sub.wait()), (0, 0), pub.error)
        self.assertTrue(sub.lines() == [f"{seq} {line}" for seq, line in enumerate(lines, 1)])

    def test_lines_without_receipts_are_reported(self):
        other = self.lab.node("b", join=self.node)
        self.lab.sub("sub", "t", "--set", "node.name=b")
        self.assertEqual(self.lab.run("pub", "t", "x", "--wait-subs", "1").code, 0)
        other.send(signal.SIGSTOP)
        pub = self.lab.run("pub", "t", "--lines", "--receipt", "stored", "-W", "700ms", stdin=b"1\n2\n3\n")
        other.send(signal.SIGCONT)
        self.assertEqual((pub.code, len(pub.error.splitlines())), (6, 3), pub.error)

    def test_sub_lets_no_lookup_delay_its_call(self):
        requests = []
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(self.lab.path("node.sock"))
            listener.listen()

            def node():
                with listener.accept()[0] as client, client.makefile("rb") as lines:
                    for request in map(json.loads, lines):
                        requests.append(request)
                        item = ({"t": "partitions", "partitions": 0, "resolved": True} if request["do"] == "topic"
                                else {"t": "error", "code": "bad_config"})
                        client.sendall(json.dumps({"id": request["id"], "done": True, "item": item}).encode() + b"\n")
            serving = threading.Thread(target=node, daemon=True)
            serving.start()
            self.lab.run("sub", "t", "--json", env={"BOATO_SOCKET": self.lab.path("node.sock")})
            serving.join(PATIENCE)
        self.assertIn("sub", [request["do"] for request in requests])
        self.assertEqual([request["within_us"] for request in requests if request["do"] == "topic"], [0])

    def test_pub_uses_lines_with_a_node_that_has_no_frames(self):
        requests = []
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(self.lab.path("old.sock"))
            listener.listen()

            def old_node():
                with listener.accept()[0] as client, client.makefile("rb") as lines:
                    for request in map(json.loads, lines):
                        requests.append(request)
                        item = {"t": "receipt"} if request["do"] == "pub" else {"t": "error", "code": "bad_config"}
                        client.sendall(json.dumps({"id": request["id"], "done": True, "item": item}).encode() + b"\n")
            serving = threading.Thread(target=old_node, daemon=True)
            serving.start()
            pub = self.lab.run("pub", "t", "--lines", stdin=b"1\n2\n", env={"BOATO_SOCKET": self.lab.path("old.sock")})
            serving.join(PATIENCE)
        self.assertEqual(pub.code, 0, pub.error)
        self.assertEqual([request["payload"] for request in requests if request["do"] == "pub"], ["1", "2"])

    def test_a_thousand_subscribers_share_threads(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        clients = []
        for _ in range(1000):
            clients.append(self.client(Control))
            clients[-1].send(do="sub", pattern="t")
            self.assertEqual(clients[-1].read()["item"]["state"], "ready")
        self.assertLess(len(os.listdir(f"/proc/{self.node.pid}/task")), 100)
        self.assertEqual(self.lab.run("pub", "t", "to all").code, 0)
        self.assertEqual({client.read()["item"]["payload"] for client in clients}, {"to all"})

    def test_requests_that_block_get_threads_of_their_own(self):
        """Asking for an unknown group blocks for a second."""
        waiting = [self.client(Control) for _ in range(40)]
        for number, client in enumerate(waiting):
            client.send(do="group", group=f"unknown{number}", members=True)
        self.assertEqual({client.outcome()["code"] for client in waiting}, {"no_such"})
        self.assertGreater(len(os.listdir(f"/proc/{self.node.pid}/task")), 20)


if __name__ == "__main__":
    main()
