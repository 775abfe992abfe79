// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/history_clients.hpp"

#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

#include <string>

namespace boato::sim {
namespace {

constexpr Duration reader_retry_interval = std::chrono::milliseconds{100};
constexpr Duration durable_poll_interval = std::chrono::seconds{1};
constexpr Duration durable_stay_min = std::chrono::seconds{10};
constexpr std::uint64_t durable_stay_spread_us = 20'000'000;

}  // namespace

void HistoryClients::add_replay(std::uint32_t peer, std::uint32_t topic) {
  clients_.open(peer, topic, Use::subscribe);
  replays_[peer].push_back(topic);
  open_reader(cluster_.peers[peer].process(), topic, 0);
}

void HistoryClients::on_start(const SimPeer& peer) {
  if (const auto it = replays_.find(peer.index()); it != replays_.end())
    for (const std::uint32_t topic : it->second) open_reader(peer.process(), topic, 0);
}

void HistoryClients::open_reader(ProcessId process, std::uint32_t topic, std::size_t durable) {
  if (!cluster_.peers.staying(process)) return;
  const SimPeer& peer = cluster_.peers[process.peer];
  const SimTopic& source = cluster_.topics[topic];
  if (peer.paused() || !source.created || !peer.core().topic(source.tag))
    return cluster_.scheduler.after(
        reader_retry_interval, [this, process, topic, durable] { open_reader(process, topic, durable); });
  const TopicUse* use = cluster_.subscriptions.find(process.peer, topic);
  std::optional<Filter> filter;
  if (durable > 0)
    filter = cluster_.readers.durable(durable).filter;
  else if (use)
    filter = use->filter;
  const auto id = peer.core().open_reader(peer.now(), source.tag, {PastKind::beginning, 0, {}},
                                          durable > 0 ? ReaderTable::cursor_name(durable) : "",
                                          filter ? text_of(*filter) : "");
  if (!id)
    return checkers_.reporter().violation(
        "open", process.peer,
        "may not read the history of " + source.name + ": " + std::string{to_string(id.error())});
  checkers_.on_reader_opened(
      cluster_.readers.add({.process = process,
                            .topic = topic,
                            .id = *id,
                            .durable = durable,
                            .filter = filter,
                            .creation_record = peer.core().directory().find(source.tag)->genesis_hash,
                            .opened = cluster_.now()}));
  if (use) clients_.update_interest(peer, *use);
  stepper_.finish_step(peer);
}

void HistoryClients::add_durable(std::uint32_t topic, const std::optional<Filter>& filter) {
  // One poll serves all subscriptions.
  if (cluster_.readers.add_durable(topic, filter) == 1) move_durables();
}

void HistoryClients::move_durables() {
  for (std::size_t number = 1; number <= cluster_.readers.durables(); ++number) {
    const bool due = voluntary_moves_ && cluster_.now() >= next_move_[number];
    if (due || !cluster_.peers.serving(cluster_.readers.durable(number).owner)) move_durable(number);
  }
  cluster_.scheduler.after(durable_poll_interval, [this] { move_durables(); });
}

// The previous owner is not closed. If it still runs, the replicas must fence it.
void HistoryClients::move_durable(std::size_t number) {
  const DurableSubscription& durable = cluster_.readers.durable(number);
  std::vector<ProcessId> candidates;
  for (const SimPeer& peer : cluster_.peers)
    if (peer.serving() && peer.index() != durable.owner.peer) candidates.push_back(peer.process());
  if (candidates.empty()) return;
  Rng& rng = cluster_.storage_rng;
  const ProcessId owner = candidates[rng.below(candidates.size())];
  cluster_.readers.assign_durable(number, owner);
  next_move_[number] = cluster_.now() + durable_stay_min +
                       Duration{static_cast<std::int64_t>(rng.below(durable_stay_spread_us))};
  clients_.open(owner.peer, durable.topic, Use::subscribe);
  open_reader(owner, durable.topic, number);
}

}  // namespace boato::sim
