// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/reader_table.hpp"

#include "overlay/effects/past.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr Duration reader_progress_within = std::chrono::seconds{10};
constexpr std::uint64_t processing_time_max_us = 50'000;  // The application needs up to this for one batch.

}  // namespace

const SimReader& ReaderTable::add(SimReader reader) {
  reader.index = readers_.size();
  if (reader.durable > 0) durables_[reader.durable - 1].reader = reader.id;
  return readers_.emplace_back(reader);
}

const SimReader* ReaderTable::find(std::uint32_t peer, ReaderId id) const {
  const ProcessId process = peers_[peer].process();
  const auto it = std::ranges::find_if(
      readers_, [&](const SimReader& reader) { return reader.process == process && reader.id == id; });
  return it == readers_.end() ? nullptr : &*it;
}

bool ReaderTable::reads(std::uint32_t peer, std::uint32_t topic) const {
  const ProcessId process = peers_[peer].process();
  return std::ranges::any_of(
      readers_, [&](const SimReader& reader) { return reader.process == process && reader.topic == topic; });
}

bool ReaderTable::catching_up(const SimReader& reader) const {
  return !reader.live && scheduler_.now() - reader.last_delivery <= reader_progress_within &&
         peers_.is_latest(reader.process);
}

std::size_t ReaderTable::add_durable(std::uint32_t topic, const std::optional<Filter>& filter) {
  durables_.push_back({topic, filter});
  return durables_.size();
}

void ReaderTable::on_events(std::uint32_t peer, ReaderId id, const StreamKey& stream, SeqRange range,
                            std::uint64_t number) {
  const SimReader* found = find(peer, id);
  if (!found) return;
  SimReader& reader = readers_[found->index];
  const Time now = scheduler_.now();
  reader.first_delivery = std::min(reader.first_delivery, now);
  reader.last_delivery = now;
  if (reader.durable == 0) return;
  // The application finishes its batches in order. Unfinished work is lost with the process.
  const Duration work{static_cast<std::int64_t>(rng_.below(processing_time_max_us))};
  reader.busy_until = std::max(reader.busy_until, now + work);
  scheduler_.input_at(reader.busy_until, peer, [this, peer, id, stream, range, number] {
    return acknowledge(peer, id, stream, range, number);
  });
}

bool ReaderTable::acknowledge(std::uint32_t peer, ReaderId id, const StreamKey& stream, SeqRange range,
                              std::uint64_t number) {
  const SimReader* reader = find(peer, id);
  const SimPeer& owner = peers_[peer];
  if (!reader || !owner.staying()) return false;
  std::vector<bool>& processed = durables_[reader->durable - 1].processed[stream];
  if (processed.size() <= range.last.raw()) processed.resize(range.last.raw() + 1);
  for (std::uint64_t seq = range.first.raw(); seq <= range.last.raw(); ++seq) processed[seq] = true;
  if (owner.paused()) return false;
  StreamSpan span{stream.publisher, stream.incarnation, Seq{range.first.raw() - 1}, range.last};
  if (number > 0) span = {{}, {}, Seq{number - 1}, Seq{number + range.count() - 1}};
  owner.core().take(owner.now(), topics_[reader->topic].tag, id, std::span{&span, 1});
  return true;
}

void ReaderTable::on_notice(std::uint32_t peer, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::live) {
    if (const SimReader* reader = find(peer, notice.reader)) readers_[reader->index].live = true;
  } else if (notice.kind == TopicNotice::Kind::fenced) {
    // If the intended owner is fenced, the peer that took over has died on the way. The subscription then
    // needs a new owner.
    for (DurableSubscription& subscription : durables_)
      if (subscription.owner.peer == peer && subscription.reader == notice.reader) subscription.owner = {};
  }
}

}  // namespace boato::sim
