// SPDX-License-Identifier: Apache-2.0
// Sarama, set to each of some Kafka versions. The arguments are the versions and a broker's address.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/IBM/sarama"
)

const partitions, each = 3, 20

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect[T comparable](got, wanted T) {
	if got != wanted {
		panic(fmt.Sprint(got, " came in place of ", wanted))
	}
}

type member struct{ unread sync.WaitGroup }

func (*member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		expect(string(record.Value), fmt.Sprint(record.Offset))
		session.MarkMessage(record, "")
		m.unread.Done()
	}
	return nil
}

func produce(brokers []string, config *sarama.Config, topic string) {
	producer := must(sarama.NewSyncProducer(brokers, config))
	for n := int32(0); n < partitions*each; n++ {
		value := sarama.StringEncoder(fmt.Sprint(n / partitions))
		_, offset, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Partition: n % partitions, Value: value})
		expect(must(offset, err), int64(n/partitions))
	}
	check(producer.Close())
}

func consume(brokers []string, config *sarama.Config, admin sarama.ClusterAdmin, name string) {
	group, reader := must(sarama.NewConsumerGroup(brokers, name, config)), &member{}
	reader.unread.Add(partitions * each)
	running, stop := context.WithCancel(context.Background())
	go func() {
		reader.unread.Wait()
		expect(must(admin.DescribeConsumerGroups([]string{name}))[0].State, "Stable")
		stop()
	}()
	for running.Err() == nil {
		check(group.Consume(running, []string{name}, reader))
	}
	check(group.Close())
}

func run(brokers []string, version string) {
	config, name, retention := sarama.NewConfig(), "v"+version, "60000000"
	config.Version = must(sarama.ParseKafkaVersion(version))
	config.Net.SASL.Enable, config.Net.SASL.User, config.Net.SASL.Password = true, "ann", "secret"
	config.Net.MaxOpenRequests, config.Producer.Idempotent, config.Producer.RequiredAcks = 1, true, sarama.WaitForAll
	config.Producer.Return.Successes, config.Producer.Partitioner = true, sarama.NewManualPartitioner
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	admin := must(sarama.NewClusterAdmin(brokers, config))
	check(admin.CreateTopic(name, &sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 3}, false))
	check(admin.CreatePartitions(name, partitions, nil, false))
	change := map[string]sarama.IncrementalAlterConfigsEntry{"retention.ms": {Value: &retention}}
	check(admin.IncrementalAlterConfig(sarama.TopicResource, name, change, false))
	produce(brokers, config, name)
	consume(brokers, config, admin, name)
	expect(*must(admin.ListTopics())[name].ConfigEntries["retention.ms"], retention)
	expect(must(admin.ListConsumerGroups())[name], "consumer")
	expect(must(admin.ListConsumerGroupOffsets(name, nil)).GetBlock(name, 2).Offset, each)
	check(admin.DeleteRecords(name, map[int32]int64{0: 5}))
	check(admin.DeleteConsumerGroup(name))
	check(admin.DeleteTopic(name))
	check(admin.Close())
	fmt.Println("Sarama as", version)
}

func main() {
	for _, version := range strings.Split(os.Args[1], ",") {
		run(os.Args[2:], version)
	}
}
