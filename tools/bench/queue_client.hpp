// SPDX-License-Identifier: Apache-2.0
// The work of a producer and a consumer in tools/bench/queue_compare. Every system does the same.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace bench {

struct QueueWork {
  static constexpr std::uint32_t window = 1000;  // unconfirmed puts, and unacknowledged messages

  std::string address, queue;
  std::uint64_t count = 0;
  std::size_t bytes = 0;
  bool disk = false;
};

// Prints `ready` and waits for a line on stdin, so that connecting is not measured.
void await_start();
// Prints the time. The work is done when the system has confirmed it.
void report_done();

// Each creates the queue if necessary, and returns an error message or nothing.
std::string produce_boato(const QueueWork& work);
std::string consume_boato(const QueueWork& work);
std::string produce_amqp(const QueueWork& work);
std::string consume_amqp(const QueueWork& work);
std::string produce_jetstream(const QueueWork& work);
std::string consume_jetstream(const QueueWork& work);

}  // namespace bench
