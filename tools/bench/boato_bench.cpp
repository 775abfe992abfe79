// SPDX-License-Identifier: Apache-2.0
// boato-bench: how fast events go from one publisher process to subscriber processes, encrypted and signed as
// by default.
#include <boato/boato.hpp>

#include "tools/bench/disk_receipts.hpp"
#include "tools/bench/harness.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstring>
#include <optional>
#include <thread>

namespace {

constexpr const char* usage =
    "boato-bench: throughput and latency between processes on this machine\n\n"
    "  boato-bench pub [options]       one publisher to one subscriber, at the maximum rate\n"
    "  boato-bench on-loop [options]   the same with the handler on the loop thread\n"
    "  boato-bench unreliable [options]  latency in an unreliable topic\n"
    "  boato-bench unsigned [options]  pub in an unsigned topic\n"
    "  boato-bench fanout [options]    one publisher to 8 subscribers\n"
    "  boato-bench latency [options]   latency at 10,000 events/s\n"
    "  boato-bench relay [options]     pub over a direct link and through a relay, five times; the median "
    "ratio\n"
    "  boato-bench receipt [options]   receipts of three disk replicas in $TMPDIR, one at a time\n"
    "  boato-bench table               pub and fanout at 16 B to 64 KiB, and latency\n\n"
    "  --payload BYTES   --subscribers N   --topics N   --seconds S   --rate EVENTS_PER_S  --spin  --json\n\n"
    "  boato-bench pub --payload 1024 --json\n"
    "  boato-bench fanout --subscribers 4 --seconds 5\n";

// `relayed`: publisher and subscribers accept no connections, and join through a third peer.
bench::System boato_system(bool relayed = false, bool on_loop = false,
                           const std::optional<boato::Contract>& contract = {}) {
  boato::Options common;
  if (relayed) common.listen.clear();
  bench::System system;
  system.name = relayed ? "boato relayed" : "boato";
  system.subscribe = [common, on_loop](const std::string& address, bench::Sink& sink,
                                       const std::function<void()>& ready) {
    boato::Options options = common;
    options.join = {address};
    // They stay until the process ends: others may get their last events through this peer.
    static auto peer = boato::Peer::start(options);
    static std::atomic<bool> told = false, done = false;
    if (!peer || !peer->ready(std::chrono::seconds{20})) return;
    static auto sub = peer->subscribe("bench/+", {.on_loop = on_loop}, [&](const boato::Item& item) {
      if (const auto* event = std::get_if<boato::Event>(&item)) {
        if (sink.take(event->payload())) done = true;
      } else if (const auto* status = std::get_if<boato::Status>(&item)) {
        if (status->kind == boato::Status::Kind::ready && !told.exchange(true)) ready();
      }
    });
    while (sub && !done) std::this_thread::sleep_for(std::chrono::milliseconds{5});
  };
  system.publish = [common, relayed, contract](bench::Sending& sending,
                                               const std::function<void(std::string)>& announce,
                                               const std::function<bool()>& all_ready) {
    std::optional<boato::Peer> relay;
    boato::Options own = common;
    if (relayed) {
      auto started = boato::Peer::start({});
      if (!started) return false;
      own.join = relay.emplace(std::move(*started)).addresses();
    }
    auto peer = boato::Peer::start(own);
    if (!peer) {
      std::fprintf(stderr, "boato-bench: %s\n", peer.error().detail.c_str());
      return false;
    }
    std::vector<boato::Topic> topics;
    while (topics.size() < sending.work.topics) {
      auto topic = peer->topic(bench::topic_name(topics.size()), contract);
      if (!topic) return false;
      topics.push_back(std::move(*topic));
    }
    announce((relay ? *relay : *peer).addresses().front());
    if (!all_ready()) return false;
    for (boato::Topic& topic : topics)
      if (!topic.wait_members(sending.work.subscribers, std::chrono::seconds{20})) return false;
    const boato::PublishOptions options{.receipt = boato::ReceiptLevel::accepted,
                                        .room_within = std::chrono::seconds{30}};
    const bool sent = sending.run([&](std::span<const std::byte> payload) {
      return topics[sending.topic()].publish(payload, options).has_value();
    });
    // Links stay up until every subscriber has had the time to get the rest: close waits for that.
    const auto report = peer->close(std::chrono::seconds{30});
    return sent && report && report->unsent == 0;
  };
  return system;
}

int run(const bench::Work& work, bool json, const bench::System& system = boato_system()) {
  const bench::Outcome outcome = bench::run(system, work);
  bench::print(outcome, json);
  return outcome.complete ? 0 : 7;
}

// The turns alternate, so that a change in the machine's load affects both rates of a ratio.
int compare_relayed(const bench::Work& work, bool json) {
  std::array<double, 5> ratios{};
  for (double& ratio : ratios) {
    const bench::Outcome direct = bench::run(boato_system(), work);
    bench::print(direct, json);
    const bench::Outcome relayed = bench::run(boato_system(true), work);
    bench::print(relayed, json);
    if (!direct.complete || !relayed.complete) return 7;
    ratio = relayed.events_per_s / direct.events_per_s;
  }
  std::ranges::sort(ratios);
  std::printf(json ? "{\"relayed_over_direct\":%.2f,\"lowest\":%.2f,\"highest\":%.2f}\n"
                   : "relayed / direct: %.2f (median; %.2f to %.2f)\n",
              ratios[ratios.size() / 2], ratios.front(), ratios.back());
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "--help" || command == "-h") return std::fputs(usage, stdout), 0;
  bench::Arguments arguments;
  if (command == "fanout") arguments.work.subscribers = 8;
  if (command == "relay") arguments.work.payload = 1024;
  if (command == "latency" || command == "unreliable") arguments.work.rate = 10000;
  if (command.empty() || !bench::parse(argc, argv, 2, arguments)) return std::fputs(usage, stderr), 2;
  if (command == "pub" || command == "fanout" || command == "latency")
    return run(arguments.work, arguments.json);
  if (command == "on-loop") return run(arguments.work, arguments.json, boato_system(false, true));
  if (command == "unreliable")
    return run(arguments.work, arguments.json,
               boato_system(false, false, boato::Contract{.reliability = boato::Reliability::unreliable}));
  if (command == "unsigned")
    return run(arguments.work, arguments.json,
               boato_system(false, false, boato::Contract{.signing = boato::Signing::none}));
  if (command == "receipt") return bench::compare_disk_receipts(arguments.work, arguments.json);
  if (command == "relay") return compare_relayed(arguments.work, arguments.json);
  if (command == "table") {
    int code = 0;
    for (unsigned subscribers : {1U, 8U})
      for (std::size_t payload : {16U, 64U, 256U, 1024U, 4096U, 16384U, 65536U}) {
        bench::Work work = arguments.work;
        work.payload = payload;
        work.subscribers = subscribers;
        code = std::max(code, run(work, arguments.json));
      }
    bench::Work work = arguments.work;
    work.rate = 10000;
    return std::max(code, run(work, arguments.json));
  }
  std::fprintf(stderr, "boato-bench: %s: no such benchmark\n%s", command.c_str(), usage);
  return 2;
}
