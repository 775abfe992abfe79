# SPDX-License-Identifier: Apache-2.0
"""A current librdkafka with a SCRAM login. The argument is a broker's address."""
import sys
import time
from typing import Any

import confluent_kafka as kafka
from confluent_kafka import admin as kinds

BASE = {"bootstrap.servers": sys.argv[1], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256",
        "sasl.username": "ann", "sasl.password": "secret"}
admin = kinds.AdminClient(BASE)


def result(futures: dict[Any, Any]) -> Any:
    return next(iter(futures.values())).result()


def expect(got: object, wanted: object) -> None:
    assert got == wanted, f"{got} came in place of {wanted}"


def describe() -> Any:
    return result(admin.describe_topics(kafka.TopicCollection(["log"]), include_authorized_operations=True))


def produce_and_consume(count: int) -> None:
    producer = kafka.Producer({**BASE, "enable.idempotence": True, "compression.type": "zstd"})
    for number in range(count):
        producer.produce("log", str(number), str(number), number % 3, timestamp=9000 if number == 6 else 1000)
    expect(producer.flush(), 0)
    consumer = kafka.Consumer({**BASE, "group.id": "readers", "auto.offset.reset": "earliest",
                               "enable.auto.commit": False, "partition.assignment.strategy": "cooperative-sticky"})
    consumer.subscribe(["log"])
    expect(sorted(int(consumer.poll().value()) for _ in range(count)), list(range(count)))
    consumer.commit(asynchronous=False)
    for state, names in ((kafka.ConsumerGroupState.STABLE, ["readers"]), (kafka.ConsumerGroupState.EMPTY, [])):
        expect([group.group_id for group in admin.list_consumer_groups(states={state}).result().valid], names)
    expect(len(result(admin.describe_consumer_groups(["readers"])).members[0].assignment.topic_partitions), 3)
    consumer.close()
    offsets = result(admin.list_consumer_group_offsets([kafka.ConsumerGroupTopicPartitions("readers")]))
    expect(sum(part.offset for part in offsets.topic_partitions), count)


def administer() -> None:
    expect(result(admin.delete_records([kafka.TopicPartition("log", 0, 1)])).low_watermark, 1)
    for spec, offset in ((kinds.OffsetSpec.earliest(), 1), (kinds.OffsetSpec.max_timestamp(), 2)):
        expect(result(admin.list_offsets({kafka.TopicPartition("log", 0): spec})).offset, offset)
    entry = kinds.ConfigEntry("cleanup.policy", "compact", incremental_operation=kinds.AlterConfigOpType.APPEND)
    result(admin.incremental_alter_configs([kinds.ConfigResource("topic", "log", incremental_configs=[entry])]))
    while result(admin.describe_configs([kinds.ConfigResource("topic", "log")]))[entry.name].value != "delete,compact":
        time.sleep(0.1)
    expect(kinds.AclOperation.WRITE in describe().authorized_operations, True)
    expect(list(admin.list_topics().topics), ["log"])


while len(admin.describe_cluster().result().nodes) < 3:
    time.sleep(0.1)
expect(len(admin.describe_cluster().result().cluster_id), 22)
ids = set()
for records in (100, 150):
    result(admin.create_topics([kinds.NewTopic("log", 2, 3)]))
    result(admin.create_partitions([kinds.NewPartitions("log", 3)]))
    produce_and_consume(records)
    ids.add(str(describe().topic_id))
    administer()
    result(admin.delete_topics(["log"]))
expect(len(ids), 2)
result(admin.delete_consumer_groups(["readers"]))
print("librdkafka", kafka.libversion()[0])
