#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Decodes the frames of two real nodes with nothing but docs/protocol.md.

The test made both nodes' identities, so it can stand between them and record their link in clear.
"""
import hashlib
import hmac
import os
import socket
import struct
import threading

import msgpack
from cryptography.hazmat.primitives.asymmetric import ed25519, x25519
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from harness import LabTest, main, until


def digest(label, data):
    return hashlib.blake2b(data, digest_size=32, person=label).digest()


def public(key):
    return key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)


def sized(data):
    return struct.pack(">H", len(data)) + data


NETWORK = digest(b"boato/1 network", b"default")
PREFACE = b"BOAT\1\1\0\0"


class Cipher:
    def __init__(self, key):
        self.aead, self.count = ChaCha20Poly1305(key[:32]), 0

    def use(self, function, data, associated=b""):
        self.count += 1
        return getattr(self.aead, function)(struct.pack("<IQ", 0, self.count - 1), data, associated)


class Link:
    """One end of Noise_XX_25519_ChaChaPoly_BLAKE2b, and of the records behind it."""

    def __init__(self, connection, initiator):
        self.socket, self.input, self.initiator = connection, connection.makefile("rb"), initiator
        self.h = self.chain = b"Noise_XX_25519_ChaChaPoly_BLAKE2b".ljust(64, b"\0")
        self.e, self.s, self.cipher = x25519.X25519PrivateKey.generate(), x25519.X25519PrivateKey.generate(), None
        self.mix(b"boato-link-v1" + PREFACE + NETWORK)

    def mix(self, data):
        self.h = hashlib.blake2b(self.h + data).digest()
        return data

    def derive(self, secret):
        key = hmac.digest(self.chain, secret, "blake2b")
        first = hmac.digest(key, b"\1", "blake2b")
        return first, hmac.digest(key, first + b"\2", "blake2b")

    def exchange(self, own, other):
        self.chain, key = self.derive(own.exchange(x25519.X25519PublicKey.from_public_bytes(other)))
        self.cipher = Cipher(key)

    def seal(self, data):
        return self.mix(self.cipher.use("encrypt", data, self.h))

    def unseal(self, data):
        plain = self.cipher.use("decrypt", data, self.h)
        self.mix(data)
        return plain

    def read(self):
        return self.input.read(struct.unpack(">H", self.input.read(2))[0])

    def identity(self, key, theirs):
        """Another node's identity payload, signed anew and without features."""
        signature = key.sign(b"boato/1 link\0" + bytes([not self.initiator]) + NETWORK + public(self.s) + self.h)
        return self.seal(theirs[:33] + signature + theirs[97:105] + bytes(8) + theirs[113:])

    def split(self):
        ciphers = [Cipher(key) for key in self.derive(b"")]
        self.sending, self.receiving = ciphers if self.initiator else reversed(ciphers)


def stand_between(dialler, listener, dialler_key, listener_key):
    """Returns the two links after their handshakes."""
    near, far = Link(dialler, False), Link(listener, True)
    assert near.input.read(8) == PREFACE
    near_e = near.mix(near.read())
    near.mix(b"")
    far.socket.sendall(PREFACE + sized(far.mix(public(far.e)) + far.mix(b"")))
    second = far.read()
    far.exchange(far.e, far.mix(second[:32]))
    far.exchange(far.e, far.unseal(second[32:80]))
    listener_identity = far.unseal(second[80:])
    message = near.mix(public(near.e))
    near.exchange(near.e, near_e)
    message += near.seal(public(near.s))
    near.exchange(near.s, near_e)
    near.socket.sendall(sized(message + near.identity(listener_key, listener_identity)))
    third = near.read()
    near.exchange(near.e, near.unseal(third[:48]))
    dialler_identity = near.unseal(third[48:])
    message = far.seal(public(far.s))
    far.exchange(far.s, second[:32])
    far.socket.sendall(sized(message + far.identity(dialler_key, dialler_identity)))
    near.split()
    far.split()
    return near, far


def record(source, sink, frames):
    flows = [b""] * 4
    try:
        while True:
            plain = source.receiving.use("decrypt", source.read())
            sink.socket.sendall(sized(sink.sending.use("encrypt", plain)))
            if plain[0] > 3:
                continue
            stream = flows[plain[0]] + plain[1:]
            while len(stream) >= 4 and len(stream) >= (end := 4 + int.from_bytes(stream[:4], "big")):
                frames.append(stream[4:end])
                stream = stream[end:]
            flows[plain[0]] = stream
    except (OSError, struct.error):
        pass  # the test has ended


def open_frame(frame):
    unpacker = msgpack.Unpacker()
    unpacker.feed(frame)
    return unpacker.unpack(), frame[unpacker.tell():]


def pairs(packed):
    flat = msgpack.unpackb(packed) if packed else []
    return dict(zip(flat[::2], flat[1::2]))


def events_in(batch, topic_id):
    """Checks the signature of a flat batch."""
    version, kind, count, publisher, incarnation, first, signature = struct.unpack_from(">BBH32sQQ64s", batch)
    assert (version, kind) == (1, 1)
    rest = batch[116:]
    ed25519.Ed25519PublicKey.from_public_bytes(publisher).verify(
        signature,
        b"boato/1 batch\0"
        + NETWORK
        + topic_id
        + publisher
        + struct.pack(">QQH", incarnation, first, count)
        + digest(b"boato/1 flat", rest),
    )
    for seq in range(first, first + count):
        parts, lengths, rest = [], struct.unpack_from(">III", rest, 20), rest[32:]
        for length in lengths:
            parts, rest = parts + [rest[:length]], rest[length:]
        yield seq, pairs(parts[0]), pairs(parts[1]), parts[2]
    assert not rest


def statements_in(data):
    while data:
        _, kind, issuer, _, _, length = struct.unpack_from(">BB32sQQH", data)
        signed, signature, data = data[:52 + length], data[52 + length:116 + length], data[116 + length:]
        ed25519.Ed25519PublicKey.from_public_bytes(issuer).verify(signature, b"boato/1 statement\0" + NETWORK + signed)
        yield kind, msgpack.unpackb(signed[52:])


class SecondDecoder(LabTest):
    def key_of(self, name):
        self.lab.run("key", "new", "--identity", name)
        with open(self.lab.path(os.path.join(name, "identity")), "rb") as file:
            return ed25519.Ed25519PrivateKey.from_private_bytes(file.read())

    def test_recorded_frames_hold_what_was_published(self):
        keys, frames = (self.key_of("b"), self.key_of("a")), []
        a = self.lab.node("a", "--data-dir", "a")
        with socket.create_server(("127.0.0.1", self.lab.port())) as server:
            b = self.lab.node("b", "--data-dir", "b", join=f"127.0.0.1:{server.getsockname()[1]}", wait=False)
            links = stand_between(
                server.accept()[0], socket.create_connection(("127.0.0.1", int(a.address.split(":")[1]))), *keys
            )
        for source, sink in (links, reversed(links)):
            self.addCleanup(source.socket.close)
            threading.Thread(target=record, args=(source, sink, frames), daemon=True).start()
        b.ready()
        heard = self.lab.sub("a", "ticks", env={"BOATO_NODE_NAME": "a"})
        payloads = [b'{"price": 12.5}', b"x" * 40000]  # the second one spans records
        for payload in payloads:
            b.run("pub", "ticks", "-", "--wait-subs", "1", "-k", "ACME", "--type", "application/json",
                  "-a", "lot:i64=-3", stdin=payload)
        heard.need(lambda: heard.lines() == [payload.decode() for payload in payloads], "the payloads")

        topic_id = digest(b"boato/1 topic", bytes(32) + b"ticks" + bytes(8))
        tag = int.from_bytes(topic_id[:8], "big")

        def of_topic(*kinds):
            return [
                (fields, body)
                for fields, body in map(open_frame, list(frames))
                if fields[0] in kinds and fields[1] == tag
            ]

        def events():
            return {event[0]: event[1:] for _, body in of_topic(48, 53) for event in events_in(body, topic_id)}

        until(lambda: len(events()) == 2, "both batches are recorded")
        self.assertEqual(
            events(),
            {
                seq: ({1: "application/json", 2: b"ACME"}, {"lot": -3}, payload)
                for seq, payload in enumerate(payloads, 1)
            },
        )
        pushed = [
            statement
            for fields, _ in of_topic(16)
            for field in fields
            if isinstance(field, bytes)
            for statement in statements_in(field)
        ]
        self.assertEqual({body[0] for kind, body in pushed if kind == 3}, {"ticks"})


if __name__ == "__main__":
    main()
