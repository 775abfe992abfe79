// SPDX-License-Identifier: Apache-2.0
// boato-bench-publishers [COUNT [fifo|total]]: one process a second of virtual time publishes one event into
// a disk topic that retains everything. It prints the heap of three nodes and a subscriber together, and the
// cost of a replay. At the end, one node restarts and another loses its disk.
#include "tests/core/disk_guests.hpp"

#include <malloc.h>

#include <ctime>
#include <iostream>

namespace {

using boato::lab::DiskGuests;

double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

std::size_t heap_kib() {
  const auto info = ::mallinfo2();
  return (info.uordblks + info.hblkhd) / 1024;
}

// False: the event was refused, or was not delivered once.
bool publish_once(DiskGuests& guests) {
  const bool is_delivered =
      guests.run(guests.events) && guests.lab.at(DiskGuests::subscriber).got.size() == 1;
  for (std::size_t i = 0; i < DiskGuests::guest; ++i) {
    auto& peer = guests.lab.at(i);
    peer.got.clear();
    peer.taken.clear();
    peer.notices.clear();
    peer.drops.clear();
    peer.closed.clear();
  }
  guests.lab.casts.clear();
  return is_delivered && guests.lab.at(DiskGuests::subscriber).gaps.empty();
}

bool report_replay(DiskGuests& guests) {
  const double began = cpu_seconds();
  const std::vector<std::string> history = guests.replay();
  std::cout << "  replay: " << (cpu_seconds() - began) * 1e6 / guests.events << " us of CPU per event";
  return history.size() == guests.events && std::set(history.begin(), history.end()).size() == guests.events;
}

int failure(std::string_view what, const DiskGuests& guests) {
  std::cerr << what << " has failed at publisher " << guests.events << '\n';
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace boato;
  const unsigned long count = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 200'000;
  const std::string_view order = argc > 2 ? argv[2] : "fifo";
  if (count < 20 || (order != "fifo" && order != "total")) {
    std::cerr << "usage: boato-bench-publishers [COUNT [fifo|total]]\n";
    return 2;
  }
  DiskGuests guests{
      {}, {.order = order == "total" ? Order::total : Order::fifo, .retain_for = std::chrono::days{30}}};
  guests.lab.checks_invariants = false;
  for (unsigned part = 1; part <= 20; ++part) {
    while (guests.events < count * part / 20)
      if (!publish_once(guests)) return failure("A publish", guests);
    std::cout << guests.events << " publishers  heap: " << heap_kib() << " KiB  CPU: " << cpu_seconds()
              << " s";
    if ((part == 2 || part % 10 == 0) && !report_replay(guests)) return failure("The replay", guests);
    std::cout << '\n' << std::flush;
  }
  for (const bool loses_disk : {false, true}) {
    const std::size_t node = loses_disk ? 1 : 2;
    const double began = cpu_seconds();
    if (!guests.restart(node, loses_disk) || !publish_once(guests)) return failure("A restart", guests);
    guests.lab.pass(std::chrono::minutes{2});
    if (guests.lab.at(node).core->topic(guests.tag)->kept_events != guests.events)
      return failure("A copy", guests);
    std::cout << (loses_disk ? "refill" : "restart") << "  heap: " << heap_kib()
              << " KiB  CPU: " << cpu_seconds() - began << " s\n"
              << std::flush;
  }
  return 0;
}
