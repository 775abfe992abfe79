// SPDX-License-Identifier: Apache-2.0
// One process of tools/bench/everyday. It answers each line of its standard input with one JSON object:
//
//   open                  opens the first topic; answers {"open": true, "leader": NAME}
//   subscribe one|all     subscribes to the first topic, or to a pattern that matches all topics
//   publish ROUND START_NS INTERVAL_NS COUNT same|new|stored
//                         publishes to the first topic, to a new topic each time, or with a receipt each time
//   received ROUND        answers how many events of the round have arrived, and how many of them differ
//   stored                answers how many events the replicas of the first topic hold
//
// START_NS is a time of the monotonic clock. Nothing polls, so the process uses only the system's CPU time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace bench {

// A system under test. A method returns false or nothing if it fails, or if the system lacks the feature.
class EverydaySystem {
 public:
  // The first 16 bytes of a payload are enough. Any thread may call it.
  using Handler = std::function<void(std::span<const std::byte>)>;

  virtual ~EverydaySystem() = default;
  // Topics are opened once each, in the order of their indexes.
  virtual bool open(std::size_t topic) = 0;
  virtual bool subscribe(bool to_all, Handler handler) = 0;
  virtual bool publish(std::size_t topic, std::span<const std::byte> payload, bool await_receipt) = 0;
  virtual std::optional<std::uint64_t> stored() { return std::nullopt; }
  virtual std::string leader() { return {}; }
};

// The command line is KIND PORT [PORT...]: the port to listen on, and the ports to connect to.
struct EverydayArguments {
  std::string kind, port;
  std::vector<std::string> connect;
};
[[nodiscard]] std::optional<EverydayArguments> everyday_arguments(int argc, char** argv);

// Ends the process at the end of the input, or with code 1 when a command fails.
[[noreturn]] void serve_everyday(EverydaySystem& system);

}  // namespace bench
