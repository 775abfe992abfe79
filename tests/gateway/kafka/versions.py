#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Versions of a request whose meaning differs, although their layout may not."""
import dataclasses
import io
import struct
import unittest

from harness import Gateways, main, until
from kafka.protocol.admin import DescribeGroupsRequest
from kafka.protocol.fetch import FetchRequest
from kafka.protocol.group import HeartbeatRequest, LeaveGroupRequest, SyncGroupRequest
from kafka_lab import KafkaTest, Wire, batch

JOIN_GROUP, FLEXIBLE = 11, 6
UNKNOWN_MEMBER_ID, REBALANCE_IN_PROGRESS, SESSION_NOT_FOUND, MEMBER_ID_REQUIRED = 25, 27, 70, 79
SUBSCRIPTION = b"\0\0" + b"\0\0\0\1\0\4jobs" + b"\0\0\0\0"


def setUpModule() -> None:
    global NODE
    NODE = unittest.enterModuleContext(Gateways("kafka", size=1)).nodes[0]


@dataclasses.dataclass
class Joined:
    code: int
    generation: int
    leader: str
    skips_assignment: bool
    member: str
    members: dict[str, bytes]


class Member:
    """Sends JoinGroup in the versions 2 to 9. All lengths are below 127."""

    def __init__(self, wire: Wire, group: str, version: int, instance: str | None = None) -> None:
        self.wire, self.group, self.version, self.instance, self.id = wire, group, version, instance, ""
        self.tags = b"\0" * (version >= FLEXIBLE)

    def length(self, size: int, form: str) -> bytes:
        return bytes([size + 1]) if self.tags else struct.pack(form, size)

    def text(self, value: str | None) -> bytes:
        return self.length(-1, ">h") if value is None else self.length(len(value), ">h") + value.encode()

    def send(self) -> None:
        body = self.tags + self.text(self.group) + struct.pack(">ii", 1_800_000, 1_800_000) + self.text(self.id)
        body += self.text(self.instance) * (self.version >= 5) + self.text("consumer") + self.length(1, ">i")
        body += self.text("range") + self.length(len(SUBSCRIPTION), ">i") + SUBSCRIPTION + self.tags
        self.wire.send_raw(JOIN_GROUP, self.version, body + self.text(None) * (self.version >= 8) + self.tags)

    def receive(self) -> Joined:
        data = io.BytesIO(self.wire.receive_raw()[len(self.tags):])

        def length(size: int) -> int:
            return data.read(1)[0] - 1 if self.tags else int.from_bytes(data.read(size), "big", signed=True)

        def field(size: int = 2) -> bytes:
            return data.read(max(length(size), 0))
        _, code, generation = struct.unpack(">ihi", data.read(10))
        for _ in range(2 if self.version >= 7 else 1):
            field()  # the protocol's type and name
        joined = Joined(code, generation, field().decode(), self.version >= 9 and data.read(1) == b"\1",
                        field().decode(), {})
        for _ in range(length(4)):
            member = field().decode()
            if self.version >= 5:
                field()  # its instance
            joined.members[member] = field(4)
            data.read(len(self.tags))
        assert data.read() == self.tags
        self.id = joined.member
        return joined

    def join(self) -> Joined:
        self.send()
        return self.receive()

    def sync(self, generation: int, *assignments: tuple[str, bytes]) -> bytes:
        return bytes(self.wire.ask(SyncGroupRequest[0](self.group, generation, self.id, assignments)).member_assignment)

    def heartbeat(self, generation: int) -> int:
        return int(self.wire.ask(HeartbeatRequest[0](self.group, generation, self.id)).error_code)


class Groups(KafkaTest):
    def member(self, version: int, instance: str | None = None) -> Member:
        return Member(self.wire(NODE), self._testMethodName[:60], version, instance)

    def members(self, group: str) -> int:
        return len(self.wire(NODE).ask(DescribeGroupsRequest[0]([group])).groups[0][5])

    def leader(self) -> tuple[Member, int]:
        leader = self.member(3)
        joined = leader.join()
        self.assertEqual(joined.code, 0)
        leader.sync(joined.generation)
        return leader, joined.generation

    def test_a_new_member_learns_its_id_before_it_waits(self) -> None:
        leader, generation = self.leader()
        for version in range(4, 10):
            new = self.member(version)
            self.assertEqual(new.join().code, MEMBER_ID_REQUIRED)
            self.assertEqual(leader.wire.ask(LeaveGroupRequest[0](new.group, new.id)).error_code, 0)
            self.assertEqual(new.join().code, UNKNOWN_MEMBER_ID)
        self.assertEqual(leader.heartbeat(generation), 0)
        self.assertEqual(new.join().code, MEMBER_ID_REQUIRED)
        promised = new.id
        new.send()
        until(lambda: leader.heartbeat(generation) == REBALANCE_IN_PROGRESS, "a rebalance")
        self.assertEqual(set(leader.join().members), {leader.id, promised})
        self.assertEqual(new.receive().member, promised)

    def test_a_member_that_hangs_up_in_its_first_join_gets_no_partitions(self) -> None:
        leader, _ = self.leader()
        for version in (3, 9):
            new = self.member(version)
            if version >= 4:
                new.join()
            new.send()
            until(lambda: self.members(leader.group) == 2, "the new member waits")
            new.wire.close()
            until(lambda: self.members(leader.group) == 1, "it is removed")
            self.assertEqual(list(leader.join().members), [leader.id])
        new.wire = self.wire(NODE)
        new.send()
        until(lambda: self.members(leader.group) == 2, "it joins again with its ID")
        self.assertIn(new.id, leader.join().members)

    def test_a_restarted_static_leader_leads_without_assigning(self) -> None:
        first = self.member(9, "instance")
        generation = first.join().generation
        first.sync(generation, (first.id, b"all"))
        for version in (9, 8):
            again = self.member(version, "instance")
            joined = again.join()
            self.assertEqual((joined.code, joined.generation), (0, generation))
            self.assertEqual((joined.skips_assignment, joined.leader == again.id, joined.members),
                             (True, True, {again.id: SUBSCRIPTION}) if version == 9 else (False, False, {}))
            self.assertEqual(again.sync(generation), b"all")


class Fetching(KafkaTest):
    def test_a_full_request_may_end_a_session(self) -> None:
        self.create(NODE, "sessions")
        wire = self.wire(NODE)
        wire.produce("sessions", batch([b"x"]))
        for epoch, code in ((-1, 0), (0, 0), (1, SESSION_NOT_FOUND)):
            request = FetchRequest[7](-1, 0, 1, 1 << 20, 0, 5, epoch, [("sessions", [(0, 0, -1, 1 << 20)])], [])
            self.assertEqual(wire.ask(request).error_code, code)


if __name__ == "__main__":
    main()
