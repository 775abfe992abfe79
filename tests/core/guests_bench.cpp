// SPDX-License-Identifier: Apache-2.0
// boato-bench-guests [RUNS [fifo|total [new|same]]]: the heap of three subscribing nodes while guests publish
// one event each, one guest per second of virtual time, with ever new keys or with the same key.
#include "tests/core/guest_runs.hpp"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <span>
#include <string_view>
#include <vector>

namespace {

std::size_t heap_bytes() {
  const auto info = ::mallinfo2();
  return info.uordblks + info.hblkhd;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace boato;
  using lab::GuestRuns;
  const std::vector<std::string_view> words{argv + 1, argv + argc};
  const auto word = [&](std::size_t i, std::string_view standard) {
    return i < words.size() ? words[i] : standard;
  };
  const auto runs = static_cast<std::uint32_t>(std::strtoul(word(0, "20000").data(), nullptr, 10));
  const std::string_view order = word(1, "fifo"), keys = word(2, "new");
  if (runs == 0 || (order != "fifo" && order != "total") || (keys != "new" && keys != "same")) {
    std::cerr << "usage: boato-bench-guests [RUNS [fifo|total [new|same]]]\n";
    return 2;
  }

  GuestRuns guests{CoreConfig{}, Contract{.order = order == "total" ? Order::total : Order::fifo}};
  guests.lab.checks_invariants = false;
  const std::size_t heap_before = heap_bytes();
  std::uint64_t stored = 0, delivered = 0, wrong = 0, gaps = 0;
  std::cout << "guests  stored  delivered  wrong  gaps  heap per node (KiB)\n";
  for (std::uint32_t run = 1; run <= runs; ++run) {
    const Time began = guests.lab.now();
    stored += guests.run(keys == "new" ? run : 0) ? 1U : 0U;
    guests.lab.pass(std::max<Duration>(began + std::chrono::seconds{1} - guests.lab.now(), Duration{0}));
    for (std::size_t i = 0; i < GuestRuns::nodes; ++i) {
      lab::Lab::Peer& node = guests.lab.at(i);
      for (const lab::Got& got : node.got) ++(got.payload == std::to_string(run - 1) ? delivered : wrong);
      gaps += node.gaps.size();
      node.got.clear();
      node.gaps.clear();
      node.notices.clear();
      node.drops.clear();
      node.closed.clear();
    }
    guests.lab.casts.clear();
    if (run % std::max(runs / 20, 1U) == 0)
      std::cout << run << "  " << stored << "  " << delivered << "  " << wrong << "  " << gaps << "  "
                << (heap_bytes() - std::min(heap_before, heap_bytes())) / GuestRuns::nodes / 1024 << '\n'
                << std::flush;
  }
  return stored == runs && delivered == GuestRuns::nodes * runs && wrong + gaps == 0 ? 0 : 1;
}
