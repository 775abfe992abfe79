// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/everyday_peer.hpp"

#include <unistd.h>

#include <array>
#include <chrono>
#include <cstring>
#include <iostream>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>

namespace bench {
namespace {

constexpr std::size_t everyday_payload_bytes = 200;

// The start of each payload.
struct EventLabel {
  std::uint32_t round = 0, publisher = 0;
  std::uint64_t number = 0;
};

class EverydayCommands {
 public:
  explicit EverydayCommands(EverydaySystem& system) : system_{system} {}

  // Returns the members of the answer, or nothing if the command has failed.
  std::optional<std::string> run(const std::string& line) {
    std::istringstream words{line};
    std::string verb;
    words >> verb;
    if (verb == "open" && open_next()) return R"("open":true,"leader":")" + system_.leader() + '"';
    if (verb == "subscribe" && subscribe(words)) return R"("subscribed":true)";
    if (verb == "publish" && publish(words)) return R"("published":true)";
    if (verb == "received") return received(words);
    if (const auto count = verb == "stored" ? system_.stored() : std::nullopt)
      return R"("stored":)" + std::to_string(*count);
    return std::nullopt;
  }

 private:
  bool open_next() { return system_.open(topics_++); }

  bool subscribe(std::istream& words) {
    std::string scope;
    words >> scope;
    return system_.subscribe(scope == "all", [this](std::span<const std::byte> payload) {
      EventLabel label;
      if (payload.size() < sizeof label) return;
      std::memcpy(&label, payload.data(), sizeof label);
      const std::scoped_lock lock{mutex_};
      arrivals_.push_back(label);
    });
  }

  bool publish(std::istream& words) {
    EventLabel label{.publisher = static_cast<std::uint32_t>(::getpid())};
    std::int64_t start_ns = 0, interval_ns = 0;
    std::uint64_t count = 0;
    std::string mode;
    if (!(words >> label.round >> start_ns >> interval_ns >> count >> mode) || topics_ == 0) return false;
    std::array<std::byte, everyday_payload_bytes> payload{};
    for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<std::byte>(i * 131);
    std::chrono::steady_clock::time_point due{std::chrono::nanoseconds{start_ns}};
    const bool to_new_topics = mode == "new";
    for (; label.number < count; ++label.number, due += std::chrono::nanoseconds{interval_ns}) {
      std::this_thread::sleep_until(due);
      std::memcpy(payload.data(), &label, sizeof label);
      if (to_new_topics && !open_next()) return false;
      if (!system_.publish(to_new_topics ? topics_ - 1 : 0, payload, mode == "stored")) return false;
    }
    return true;
  }

  std::optional<std::string> received(std::istream& words) {
    std::uint32_t round = 0;
    if (!(words >> round)) return std::nullopt;
    std::size_t events = 0;
    std::set<std::pair<std::uint32_t, std::uint64_t>> distinct;
    const std::scoped_lock lock{mutex_};
    for (const EventLabel& label : arrivals_) {
      if (label.round != round) continue;
      ++events;
      distinct.emplace(label.publisher, label.number);
    }
    return R"("events":)" + std::to_string(events) + R"(,"distinct":)" + std::to_string(distinct.size());
  }

  EverydaySystem& system_;
  std::size_t topics_ = 0;
  std::mutex mutex_;
  std::vector<EventLabel> arrivals_;
};

}  // namespace

std::optional<EverydayArguments> everyday_arguments(int argc, char** argv) {
  if (argc < 3) return std::nullopt;
  return EverydayArguments{argv[1], argv[2], {argv + 3, argv + argc}};
}

void serve_everyday(EverydaySystem& system) {
  EverydayCommands commands{system};
  for (std::string line; std::getline(std::cin, line);) {
    const auto answer = commands.run(line);
    if (!answer) {
      std::cerr << "the command failed: " << line << '\n';
      ::_exit(1);
    }
    std::cout << '{' << *answer << "}\n" << std::flush;
  }
  ::_exit(0);  // The system's threads may still call the handler, so no destructor must run.
}

}  // namespace bench
