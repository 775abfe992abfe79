// SPDX-License-Identifier: Apache-2.0
// A sender and a receiver in the style of a RabbitMQ client. Both declare the queue, so either may start
// first.
//   example-tasks 127.0.0.1:7470 send 'Hello World!'
//   example-tasks 127.0.0.1:7470 receive ack-after     a task comes again if the receiver dies during it
//   example-tasks 127.0.0.1:7470 receive ack-before    a task is lost then, and never done twice
// Each dot in a task stands for a second of work.
#include <boato/boato.hpp>

#include <algorithm>
#include <cstdio>
#include <string>
#include <thread>

namespace {

int fail(const boato::Error& error) { return std::fprintf(stderr, "%s\n", error.detail.c_str()), 1; }

int send(boato::Queue& queue, const std::string& task) {
  const auto sent = queue.put(boato::bytes(task));
  if (!sent) return fail(sent.error());
  const auto receipt = sent->wait(std::chrono::seconds{10});
  return receipt ? 0 : fail(receipt.error());
}

int receive(boato::Queue& queue, bool ack_before) {
  const auto consumer = queue.notify([ack_before](boato::Lease lease) {
    if (ack_before && !lease.ack()) return;
    const std::string task{lease.event().text()};
    std::printf("%s\n", task.c_str());
    std::fflush(stdout);
    std::this_thread::sleep_for(std::chrono::seconds{std::ranges::count(task, '.')});
    if (!ack_before)
      if (const auto acked = lease.ack(); !acked) fail(acked.error());
  });
  if (!consumer) return fail(consumer.error());
  while (!queue.closed()) std::this_thread::sleep_for(std::chrono::seconds{1});
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string verb = argc == 4 ? argv[2] : "", word = argc == 4 ? argv[3] : "";
  if (verb != "send" && (verb != "receive" || (word != "ack-before" && word != "ack-after")))
    return std::fputs("usage: example-tasks ADDRESS send TASK | receive ack-before | receive ack-after\n",
                      stderr),
           2;
  auto peer = boato::Peer::start({.join = {argv[1]}, .role = boato::Role::guest});
  if (!peer) return fail(peer.error());
  auto queue = peer->queue("tasks", boato::QueueOptions{.durability = boato::Durability::disk});
  if (!queue) return fail(queue.error());
  return verb == "send" ? send(*queue, word) : receive(*queue, word == "ack-before");
}
