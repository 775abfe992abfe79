// SPDX-License-Identifier: Apache-2.0
// A producer in the style of a Kafka client: connect, send several records, close. See consumer.cpp.
//   example-producer 127.0.0.1:7470 100
#include <boato/boato.hpp>

#include <cstdio>
#include <cstdlib>
#include <string>

int main(int argc, char** argv) {
  const auto fail = [](const boato::Error& error) {
    return std::fprintf(stderr, "%s\n", error.detail.c_str()), 1;
  };
  if (argc != 3) return std::fputs("usage: example-producer ADDRESS COUNT\n", stderr), 2;

  auto producer = boato::Peer::start({.join = {argv[1]}, .role = boato::Role::guest});
  if (!producer) return fail(producer.error());
  auto topic = producer->topic("records", boato::Contract{.durability = boato::Durability::disk});
  if (!topic) return fail(topic.error());

  for (long i = 0; i < std::strtol(argv[2], nullptr, 10); ++i) {
    const std::string key = "user" + std::to_string(i % 10), value = std::to_string(i);
    if (const auto sent = topic->publish(boato::bytes(value), {.key = key}); !sent) return fail(sent.error());
  }

  const auto report = producer->close();  // waits until the replicas have every record
  return report && report->unsent == 0 ? 0 : 8;
}
