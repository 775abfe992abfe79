// SPDX-License-Identifier: Apache-2.0
// boato-bench-leaves FIRST COUNT SEED...: leaves in one process, for tools/bench/devices.
//
// Leaf N subscribes to `commands` with the filter `device = N`, and publishes each command again in
// `telemetry`. For each line on stdin, the program prints the bytes that each leaf's links have carried.
#include <boato/boato.hpp>

#include <cstdlib>
#include <deque>
#include <iostream>
#include <string>
#include <vector>

namespace {

using namespace boato;

constexpr Duration join_within = std::chrono::minutes{2};

template <class T>
T or_exit(Result<T> result) {
  if (result) return std::move(*result);
  std::cerr << result.error().detail << '\n';
  std::_Exit(1);
}

class EchoLeaf {
 public:
  EchoLeaf(const std::string& number, const std::vector<std::string>& seeds)
      : peer_{or_exit(Peer::start({.name = "leaf" + number, .join = seeds, .leaf = true}))},
        telemetry_{or_exit(peer_.topic("telemetry", std::nullopt, join_within))},
        commands_{or_exit(peer_.subscribe("commands", {.where = "device = " + number},
                                          [this](const Item& item) { echo(item); }))} {}

  [[nodiscard]] std::uint64_t link_bytes() {
    double sum = 0;
    for (const Metric& metric : peer_.metrics())
      sum += metric.name == "boato_wire_bytes_total" ? metric.value : 0;
    return static_cast<std::uint64_t>(sum);
  }

 private:
  void echo(const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) or_exit(telemetry_.publish(event->payload()));
    if (std::holds_alternative<Gap>(item)) or_exit(telemetry_.publish(bytes("gap")));
  }

  Peer peer_;
  Topic telemetry_;
  Subscription commands_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 4) {
    std::cerr << "usage: boato-bench-leaves FIRST COUNT SEED...\n";
    return 2;
  }
  const long first = std::strtol(argv[1], nullptr, 10), count = std::strtol(argv[2], nullptr, 10);
  std::deque<EchoLeaf> leaves;
  for (long number = first; number < first + count; ++number)
    leaves.emplace_back(std::to_string(number), std::vector<std::string>{argv + 3, argv + argc});
  for (std::string line; std::getline(std::cin, line); std::cout << '\n' << std::flush)
    for (EchoLeaf& leaf : leaves) std::cout << leaf.link_bytes() << ' ';
  std::_Exit(0);
}
