// SPDX-License-Identifier: Apache-2.0
// The Java client with its default settings and a SCRAM login. The argument is a broker's address.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

class Trial {
  public static void main(String[] arguments) throws Exception {
    Map<String, Object> base = Map.of("bootstrap.servers", arguments[0], "group.id", "java",
        "auto.offset.reset", "earliest", "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "SCRAM-SHA-256",
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"ann\" password=\"secret\";");
    try (var admin = AdminClient.create(base);
         var producer = new KafkaProducer<>(base, new StringSerializer(), new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic("log", 2, (short) 3),
          new NewTopic("table", 1, (short) 3).configs(Map.of("cleanup.policy", "compact")))).all().get();
      admin.createPartitions(Map.of("log", NewPartitions.increaseTo(3))).all().get();
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, "log");
      var change = new AlterConfigOp(new ConfigEntry("segment.ms", "5000"), AlterConfigOp.OpType.SET);
      admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
      System.out.println(admin.describeConfigs(List.of(resource)).all().get().get(resource).get("segment.ms").value());
      System.out.println(admin.describeCluster().nodes().get().size());
      for (int i = 0; i < 5000; ++i) producer.send(new ProducerRecord<>("table", "k" + i % 10, "" + i));
      System.out.println(producer.send(new ProducerRecord<>("log", 2, "k", "v")).get().offset());
      producer.flush();
      var last = new TopicPartition("log", 2);
      System.out.println(admin.deleteRecords(Map.of(last, RecordsToDelete.beforeOffset(1))).lowWatermarks()
          .get(last).get().lowWatermark());
      try (var consumer = new KafkaConsumer<>(base, new StringDeserializer(), new StringDeserializer())) {
        var table = new TopicPartition("table", 0);
        var values = new HashMap<String, String>();
        consumer.subscribe(List.of("table"));
        while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(100));
        // As Kafka Streams and Connect do, it reads until its position is the end offset.
        for (int read = Integer.MAX_VALUE; read > 30;) {
          consumer.seekToBeginning(List.of(table));
          read = 0;
          for (long end = consumer.endOffsets(List.of(table)).get(table); consumer.position(table) < end;)
            for (var record : consumer.poll(Duration.ofMillis(100))) {
              values.put(record.key(), record.value());
              ++read;
            }
        }
        System.out.println(values.size() + " " + values.get("k9"));
        System.out.println(admin.describeConsumerGroups(List.of("java")).all().get().get("java").state());
      }
      System.out.println(admin.listConsumerGroups().all().get().size());
      admin.deleteConsumerGroups(List.of("java")).all().get();
      admin.deleteTopics(List.of("log", "table")).all().get();
    }
  }
}
