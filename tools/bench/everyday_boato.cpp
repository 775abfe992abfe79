// SPDX-License-Identifier: Apache-2.0
// boato-bench-everyday: a boato peer for tools/bench/everyday. everyday_peer.hpp describes its commands.
#include <boato/boato.hpp>

#include "tools/bench/everyday_peer.hpp"
#include "tools/bench/harness.hpp"

#include <iostream>
#include <utility>

namespace {

constexpr auto everyday_patience = std::chrono::seconds{30};

template <class T>
bool succeeded(const boato::Result<T>& result) {
  if (!result) std::cerr << "boato-bench-everyday: " << result.error().detail << '\n';
  return result.has_value();
}

class EverydayBoato final : public bench::EverydaySystem {
 public:
  EverydayBoato(boato::Peer peer, bool is_signed) : peer_{std::move(peer)} {
    if (!is_signed) contract_.emplace().signing = boato::Signing::none;
  }

  bool open(std::size_t topic) override {
    auto opened = peer_.topic(bench::topic_name(topic), contract_, everyday_patience);
    if (!succeeded(opened)) return false;
    topics_.push_back(std::move(*opened));
    return true;
  }

  bool subscribe(bool to_all, Handler handler) override {
    auto made = peer_.subscribe(to_all ? "bench/#" : bench::topic_name(0), {},
                                [handler = std::move(handler)](const boato::Item& item) {
                                  if (const auto* event = std::get_if<boato::Event>(&item))
                                    handler(event->payload());
                                });
    if (!succeeded(made)) return false;
    subscriptions_.push_back(std::move(*made));
    return true;
  }

  bool publish(std::size_t topic, std::span<const std::byte> payload, bool await_receipt) override {
    const auto sent = topics_[topic].publish(payload);
    return succeeded(sent) && (!await_receipt || succeeded(sent->wait(everyday_patience)));
  }

  std::optional<std::uint64_t> stored() override {
    if (topics_.empty()) return std::nullopt;
    const auto bounds = topics_.front().bounds({}, everyday_patience);
    if (!succeeded(bounds)) return std::nullopt;
    return bounds->last + 1 - bounds->first;
  }

 private:
  boato::Peer peer_;
  std::optional<boato::Contract> contract_;
  std::vector<boato::Topic> topics_;
  std::vector<boato::Subscription> subscriptions_;
};

}  // namespace

int main(int argc, char** argv) {
  const auto arguments = bench::everyday_arguments(argc, argv);
  if (!arguments || (arguments->kind != "boato" && arguments->kind != "boato-unsigned")) {
    std::cerr << "usage: boato-bench-everyday boato|boato-unsigned PORT [SEED_PORT...]\n";
    return 2;
  }
  boato::Options options;
  options.listen = {"127.0.0.1:" + arguments->port};
  for (const std::string& port : arguments->connect) options.join.push_back("127.0.0.1:" + port);
  auto peer = boato::Peer::start(options);
  if (!succeeded(peer) || !succeeded(peer->ready(everyday_patience))) return 1;
  EverydayBoato system{std::move(*peer), arguments->kind == "boato"};
  bench::serve_everyday(system);
}
