// SPDX-License-Identifier: Apache-2.0
// The admin client, the producer and the consumer of kafkajs. The argument is a broker's address.
const { Kafka, ConfigResourceTypes, logLevel } = require("kafkajs");

async function main() {
  const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.NOTHING });
  const [admin, producer, consumer] = [kafka.admin(), kafka.producer({ idempotent: true }), kafka.consumer({ groupId: "js" })];
  await Promise.all([admin.connect(), producer.connect(), consumer.connect()]);
  const topic = "kafkajs", resource = { type: ConfigResourceTypes.TOPIC, name: topic };
  await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] });
  await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] });
  await admin.alterConfigs({ resources: [{ ...resource, configEntries: [{ name: "segment.ms", value: "5000" }] }] });
  const configs = await admin.describeConfigs({ resources: [{ ...resource, configNames: ["segment.ms"] }] });
  console.log(configs.resources[0].configEntries[0].configValue, (await admin.describeCluster()).brokers.length);
  await producer.send({ topic, messages: ["a", "b"].map((value) => ({ value, partition: 2 })) });
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 2, offset: "1" }] });
  await consumer.subscribe({ topic, fromBeginning: true });
  console.log(await new Promise((done) => consumer.run({ eachMessage: async ({ message }) => done(`${message.value}`) })));
  console.log((await admin.describeGroups(["js"])).groups[0].state);
  await consumer.disconnect();
  console.log((await admin.listGroups()).groups.some((group) => group.groupId === "js"));
  await admin.deleteGroups(["js"]);
  await admin.deleteTopics({ topics: [topic] });
  await Promise.all([admin.disconnect(), producer.disconnect()]);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
