#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A data folder with a topic ID, a log start, a changed compaction policy and an append time opens whole.

With WRITE_FIXTURE=1, the test writes the archive first. The key in it protects nothing.
"""
import os
import pathlib
import subprocess
from typing import Any

from kafka.admin import NewTopic
from effects import POLICY, EffectTest
from harness import Gateways, main, until

ARCHIVE = pathlib.Path(__file__).absolute().parent / "formats-0.4.0.tar.xz"


class Formats(EffectTest):
    @classmethod
    def setUpClass(cls) -> None:
        pass

    def setUp(self) -> None:
        if os.environ.get("WRITE_FIXTURE"):
            self.write_fixture()
        self.start(ARCHIVE)

    def start(self, archive: pathlib.Path | None) -> Any:
        self.cluster = self.closing(Gateways("kafka", size=0))
        if archive:
            subprocess.run(["tar", "-xf", archive, "-C", self.cluster.folder], check=True)
        self.cluster.add("a")
        self.a = self.b = self.cluster.nodes[0]
        self.client = self.wire(self.a)
        return self.a

    def write_fixture(self) -> None:
        node, configs = self.start(None), {"retention.ms": "-1", "message.timestamp.type": "LogAppendTime"}
        for topic in ("plain", "turned"):
            self.admin(node).create_topics([NewTopic(topic, 1, 1, topic_configs=configs)])
            self.put(topic, [b"x"] * 4, b"key")
            self.delete_records(topic, 2)
            self.commit("g", topic, 3)
        self.alter("turned", {POLICY: "compact", "min.compaction.lag.ms": str(2**62)})
        node.stop()
        subprocess.run(["tar", "-cJf", ARCHIVE, "--numeric-owner", "-C", self.cluster.folder, "a"], check=True)

    def check(self) -> None:
        for topic in ("plain", "turned"):
            until(lambda: self.committed("g", topic) == 3, "the committed offset")
            self.assertEqual((self.earliest(topic), self.stored(topic)), (2, [2, 3]))
            self.assertEqual([record.timestamp_type for record in self.read(self.a, topic, 2)], [1, 1])
        self.assertTrue(self.a.info("turned")["contract"]["compact"])

    def test_the_folder_opens_and_its_backup_is_restored(self) -> None:
        self.check()
        backup = self.cluster.path("backup")
        self.a.run("backup", backup).ok()
        self.start(None).run("restore", backup).ok()
        self.check()


if __name__ == "__main__":
    main()
