// SPDX-License-Identifier: Apache-2.0
// A member of a consumer group in the style of a Kafka client: subscribe, poll, print, commit, close.
// It runs until it gets SIGINT or SIGTERM. See producer.cpp.
//   example-consumer 127.0.0.1:7470 my-group
#include <boato/boato.hpp>

#include <csignal>
#include <cstdio>
#include <string>

namespace {
volatile std::sig_atomic_t stopping = 0;
}

int main(int argc, char** argv) {
  const auto fail = [](const boato::Error& error) {
    return std::fprintf(stderr, "%s\n", error.detail.c_str()), 1;
  };
  if (argc != 3) return std::fputs("usage: example-consumer ADDRESS GROUP\n", stderr), 2;
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

  auto consumer = boato::Peer::start({.join = {argv[1]}, .role = boato::Role::guest});
  if (!consumer) return fail(consumer.error());
  auto records = consumer->subscribe(
      "records", {.from = boato::Start::beginning(), .commit = boato::Commit::manual, .group = argv[2]});
  if (!records) return fail(records.error());
  std::fputs("subscribed\n", stderr);

  while (stopping == 0) {
    const auto items = records->poll(std::chrono::milliseconds{100});
    if (!items) return fail(items.error());
    for (const boato::Item& item : *items)
      if (const auto* record = std::get_if<boato::Event>(&item))
        std::printf("%s %s\n", std::string{record->topic()}.c_str(), std::string{record->text()}.c_str());
    std::fflush(stdout);
    if (const auto committed = records->commit(); !committed) return fail(committed.error());
  }
  return consumer->close() ? 0 : 1;  // the other members take over at once
}
