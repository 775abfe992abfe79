# SPDX-License-Identifier: Apache-2.0
"""An MQTT client that sends and checks single packets, and a mosquitto to compare with."""
import itertools
import os
import socket
import struct
import types

from harness import PATIENCE, Gateways, Lab, Process

CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE, SUBACK = range(1, 10)
UNSUBSCRIBE, UNSUBACK, PINGREQ, PINGRESP, DISCONNECT, AUTH = range(10, 16)
NO_LOCAL, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW, NO_RETAINED = 4, 8, 16, 32
# The identifier and the kind: a struct format, s for a string, x for binary data, v for a variable byte integer.
PROPERTIES = {
    "utf8": (1, "B"), "expiry": (2, "I"), "content_type": (3, "s"), "response_topic": (8, "s"), "correlation": (9, "x"),
    "subscription_id": (11, "v"), "session_expiry": (17, "I"), "assigned": (18, "s"), "keep_alive": (19, "H"),
    "auth_method": (21, "s"), "auth_data": (22, "x"), "problem_information": (23, "B"), "will_delay": (24, "I"),
    "response_information": (25, "B"), "reason_string": (31, "s"), "receive_max": (33, "H"), "alias_max": (34, "H"),
    "alias": (35, "H"), "user": (38, "ss"), "packet_max": (39, "I"),
}
BY_IDENTIFIER = {identifier: (name, kind) for name, (identifier, kind) in PROPERTIES.items()}
# MQTT_BROKER=mosquitto runs the scripts against mosquitto, which may never answer.
REFERENCE = os.environ.get("MQTT_BROKER") == "mosquitto"
TIMEOUT = 5 if REFERENCE else int(os.environ.get("MQTT_PATIENCE", PATIENCE))
COUNTER = itertools.count(1)


def unique(stem="n"):
    return f"{stem}{next(COUNTER)}"


def as_bytes(text):
    return text.encode() if isinstance(text, str) else text


def string(text):
    return struct.pack("!H", len(as_bytes(text))) + as_bytes(text)


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def packet(kind, body=b"", flags=0):
    return bytes([kind << 4 | flags]) + varint(len(body)) + body


def properties(values):
    """A list stands for a property that occurs several times."""
    out = b""
    for name, given in values.items():
        identifier, kind = PROPERTIES[name]
        for value in given if isinstance(given, list) else [given]:
            out += bytes([identifier])
            if kind == "ss":
                out += string(value[0]) + string(value[1])
            else:
                out += string(value) if kind in "sx" else varint(value) if kind == "v" else struct.pack("!" + kind,
                                                                                                        value)
    return varint(len(out)) + out


def connect_packet(client, version=5, clean=True, keep_alive=0, will=None, login=(), flags=0, protocol="MQTT",
                   **values):
    """`will` has a name and a payload, and may have qos, retain and properties."""
    tail = string(client)
    if will is not None:
        will = dict(will)
        flags |= 4 | will.pop("qos", 0) << 3 | will.pop("retain", False) << 5
        message = string(will.pop("name")) + string(will.pop("payload"))
        tail += (properties(will) if version >= 5 else b"") + message
    for flag, text in zip((128, 64), login):
        if text is not None:
            flags, tail = flags | flag, tail + string(text)
    head = string(protocol) + struct.pack("!BBH", version, flags | clean << 1, keep_alive)
    return packet(CONNECT, head + (properties(values) if version >= 5 else b"") + tail)


class Fields:
    def __init__(self, data):
        self.data = data

    def take(self, size):
        assert size <= len(self.data), "a field extends beyond the packet"
        taken, self.data = self.data[:size], self.data[size:]
        return taken

    def read(self, kind):
        if kind == "v":
            digit = self.read("B")
            return digit if digit < 128 else digit & 127 | self.read("v") << 7
        if kind == "ss":
            return self.read("s"), self.read("s")
        if kind in "sx":
            data = self.take(self.read("H"))
            return data.decode() if kind == "s" else data
        return struct.unpack("!" + kind, self.take(struct.calcsize(kind)))[0]

    def properties(self):
        fields, values = Fields(self.take(self.read("v")) if self.data else b""), {}
        while fields.data:
            name, kind = BY_IDENTIFIER[fields.read("B")]
            if name in ("user", "subscription_id"):
                values.setdefault(name, []).append(fields.read(kind))
            else:
                assert name not in values, f"{name} occurs twice"
                values[name] = fields.read(kind)
        return values


def parse(first, body, version):
    got, fields = types.SimpleNamespace(kind=first >> 4, reason=0, properties={}), Fields(body)
    if got.kind == PUBLISH:
        got.dup, got.qos, got.retain, got.name = bool(first & 8), first >> 1 & 3, bool(first & 1), fields.read("s")
        got.id = fields.read("H") if got.qos else None
    else:
        assert first & 15 == (2 if got.kind == PUBREL else 0), "the reserved flags are wrong"
    if got.kind == CONNACK:
        got.present = fields.read("B")
    if PUBACK <= got.kind <= UNSUBACK:
        got.id = fields.read("H")
    if got.kind not in (PUBLISH, SUBACK, UNSUBACK) and fields.data:
        got.reason = fields.read("B")
    if version >= 5:
        got.properties = fields.properties()
    got.payload = fields.data
    return got


class Raw:
    def __init__(self, port, version=5, wrap=None):
        self.socket, self.version, self.ids = socket.create_connection(("127.0.0.1", port),
                                                                       TIMEOUT), version, itertools.count(1)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = wrap(self.socket) if wrap else self.socket
        self.file, self.early = self.socket.makefile("rb"), []

    def close(self):
        self.file.close()
        self.socket.close()

    def send(self, *packets):
        self.socket.sendall(b"".join(packets))

    def read(self):
        """The next packet on the wire, or None if the connection has ended."""
        try:
            head = self.file.read(2)
            while len(head) >= 2 and head[-1] & 128:
                head += self.file.read(1)
        except ConnectionResetError:
            return None
        return parse(head[0], self.file.read(Fields(head[1:]).read("v")), self.version) if head else None

    def expect(self, kind):
        """The next packet of this kind. Messages that come before it are kept."""
        if kind == PUBLISH and self.early:
            return self.early.pop(0)
        while (got := self.read()) and got.kind == PUBLISH != kind:
            self.early.append(got)
        assert got and got.kind == kind, f"expected packet type {kind}, got {got}"
        return got

    def ending(self):
        """Waits for the end of the connection. Returns the reason of its CONNACK or DISCONNECT, or None."""
        got = self.read()
        assert got is None or (got.kind in (CONNACK, DISCONNECT)
                               and self.read() is None), f"the connection goes on: {got}"
        return got and got.reason

    def properties(self, values):
        return properties(values) if self.version == 5 else b""

    def connect(self, client=None, **more):
        self.client = unique("client") if client is None else client
        self.send(connect_packet(self.client, self.version, **more))
        self.connack = self.read()
        assert self.connack and self.connack.kind == CONNACK, f"expected CONNACK, got {self.connack}"
        return self

    def disconnect(self, reason=0, **values):
        self.send(packet(DISCONNECT, bytes([reason]) + properties(values) if reason or values else b""))
        while self.read():
            pass
        self.close()

    def publish_packet(self, name, payload=b"", qos=0, id=1, retain=False, dup=False, **values):
        body = string(name) + (struct.pack("!H", id) if qos else b"") + self.properties(values) + as_bytes(payload)
        return packet(PUBLISH, body, dup << 3 | qos << 1 | retain)

    def ack(self, kind, id, reason=None):
        self.send(packet(kind, struct.pack("!H", id) + (b"" if reason is None else bytes([reason])),
                         2 * (kind == PUBREL)))

    def publish(self, name, payload=b"", qos=0, **more):
        """Completes the exchange, and returns its reason code."""
        id = next(self.ids) % 65535 + 1
        self.send(self.publish_packet(name, payload, qos, id, **more))
        if qos == 0:
            return 0
        got = self.expect(PUBACK if qos == 1 else PUBREC)
        assert got.id == id
        if qos == 2 and got.reason < 128:
            self.ack(PUBREL, id)
            assert self.expect(PUBCOMP).id == id
        return got.reason

    def subscribe_packet(self, filters, id=1, **values):
        body = b"".join(string(text) + bytes([options]) for text, options in filters)
        return packet(SUBSCRIBE, struct.pack("!H", id) + self.properties(values) + body, 2)

    def subscribe(self, text, options=0, **values):
        self.send(self.subscribe_packet([(text, options)], **values))
        return self.expect(SUBACK).payload[0]

    def unsubscribe(self, *filters):
        self.send(packet(UNSUBSCRIBE, b"\0\7" + self.properties({}) + b"".join(map(string, filters)), 2))
        got = self.expect(UNSUBACK)
        assert got.id == 7
        return list(got.payload)

    def message(self):
        """The next message, acknowledged."""
        got = self.expect(PUBLISH)
        if got.qos:
            self.ack(PUBACK if got.qos == 1 else PUBREC, got.id)
        if got.qos == 2:
            assert self.expect(PUBREL).id == got.id
            self.ack(PUBCOMP, got.id)
        return got

    def ping(self):
        """Returns the messages that came before the answer."""
        self.send(packet(PINGREQ))
        self.expect(PINGRESP)
        early, self.early = self.early, []
        return early


class Mosquitto(Lab):
    """It stands in for a cluster: all of its nodes are the one broker."""

    def __init__(self, *settings):
        super().__init__()
        port, ws_port = self.port(), self.port()
        with open(self.path("mosquitto.conf"), "w") as file:
            print("allow_anonymous true", "set_tcp_nodelay true", *settings, f"listener {port} 127.0.0.1",
                  f"listener {ws_port} 127.0.0.1",
                  "protocol websockets", "socket_domain ipv4", sep="\n", file=file)
        broker = Process(self, "mosquitto", ["/usr/sbin/mosquitto", "-c", "mosquitto.conf"])
        broker.need(lambda: "running" in broker.err(), "it runs")
        broker.port, broker.ports, self.nodes = port, {"mqtt_ws": ws_port}, [broker] * 3


def start_brokers(*options, **more):
    return Mosquitto() if REFERENCE else Gateways("mqtt", "--set", "mqtt.ws_listen=127.0.0.1:0", *options, **more)
