// SPDX-License-Identifier: Apache-2.0
// boato-bench-order: one peer in a topic of order total, for tools/bench/order_compare. It is a process of
// its own like any other peer; encryption and signatures are on, as always.
#include <boato/boato.hpp>

#include "tools/bench/ordered.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

namespace {

constexpr const char* usage =
    "boato-bench-order: one member of an ordered topic, driven by tools/bench/order_compare\n\n"
    "  boato-bench-order NAME LISTEN DATA_DIR memory|disk [JOIN]...\n\n"
    "  NAME is a number; commands are read from stdin (tools/bench/ordered.hpp).\n"
    "  boato-bench-order 1 127.0.0.1:7470 /tmp/one memory\n";

constexpr std::chrono::seconds patience{20};

std::string state(const boato::Peer& peer) {
  const std::size_t links = peer.topology().links.size();
  std::string text = "{\"id\":\"" + to_text(peer.id()) + "\",\"links\":" + std::to_string(links);
  for (const boato::TopicInfo& topic : peer.topics())
    if (topic.name == "ordered") {
      text += ",\"replicas\":" + std::to_string(topic.replicas.size());
      if (!topic.order) continue;
      text += ",\"voter\":" + std::string{topic.order->voter ? "true" : "false"} +
              ",\"epoch\":" + std::to_string(topic.order->epoch) +
              ",\"reachable\":" + std::to_string(topic.order->reachable) +
              ",\"seated\":" + std::to_string(topic.order->seated);
      if (topic.order->holder) text += ",\"holder\":\"" + to_text(*topic.order->holder) + "\"";
    }
  return text + "}";
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view{argv[1]} == "--help") return std::fputs(usage, stdout), 0;
  if (argc < 5) return std::fputs(usage, stderr), 2;
  boato::Options options;
  options.listen = {argv[2]};
  options.data_dir = argv[3];
  options.join.assign(argv + 5, argv + argc);
  options.set = {{"network.open", "true"}};
  const bool disk = std::string_view{argv[4]} == "disk";

  bench::OrderedMember member{static_cast<std::uint32_t>(std::atoi(argv[1]))};
  auto peer = boato::Peer::start(options);
  if (!peer) return std::fprintf(stderr, "boato-bench-order: %s\n", peer.error().detail.c_str()), 1;
  std::optional<boato::Topic> topic;
  boato::Subscription subscription;
  std::atomic<bool> ready = false;

  bench::OrderedSystem system;
  system.open = [&] {
    auto opened =
        peer->topic("ordered",
                    boato::Contract{.order = boato::Order::total,
                                    .durability = disk ? boato::Durability::disk : boato::Durability::memory},
                    patience);
    if (!opened) return std::fprintf(stderr, "boato-bench-order: %s\n", opened.error().detail.c_str()), false;
    topic.emplace(std::move(*opened));
    auto subscribed = peer->subscribe("ordered", {}, [&](const boato::Item& item) {
      if (const auto* event = std::get_if<boato::Event>(&item)) member.delivered(event->payload());
      if (const auto* status = std::get_if<boato::Status>(&item))
        if (status->kind == boato::Status::Kind::ready) ready = true;
    });
    if (!subscribed) return false;
    subscription = std::move(*subscribed);
    for (int i = 0; i < 2000 && !ready; ++i) std::this_thread::sleep_for(std::chrono::milliseconds{10});
    return ready.load();
  };
  const boato::PublishOptions publishing{.on_receipt =
                                             [&](const boato::Result<boato::Receipt>& receipt) {
                                               member.settled(receipt ? receipt->id.seq : 0,
                                                              receipt.has_value());
                                             },
                                         .room_within = patience};
  system.publish = [&](std::uint64_t, std::span<const std::byte> payload) {
    return topic->publish(payload, publishing).has_value();
  };
  system.ask = [&](const std::string&) { return state(*peer); };
  const int code = member.serve(system);
  static_cast<void>(peer->close(std::chrono::seconds{1}));
  return code;
}
