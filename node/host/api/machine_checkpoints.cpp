// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/machine_checkpoints.hpp"

#include <boato/backup.hpp>

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

namespace boato {
namespace {

constexpr std::string_view checkpoint_type = "application/vnd.boato.checkpoint";
constexpr std::uint64_t stored_event_overhead = 200;

std::optional<std::uint64_t> count_attribute(const Event& event, std::string_view name) {
  const auto* value = std::get_if<std::int64_t>(event.find(name));
  return value && *value >= 0 ? std::optional{static_cast<std::uint64_t>(*value)} : std::nullopt;
}

}  // namespace

std::optional<CheckpointPart> CheckpointPart::of(const Event& event) {
  if (event.content_type() != checkpoint_type) return std::nullopt;
  const auto version = count_attribute(event, "version"), offset = count_attribute(event, "offset"),
             size = count_attribute(event, "size");
  if (!version || !offset || !size || *version >= event.number()) return CheckpointPart{};  // never complete
  return CheckpointPart{*version, *offset, *size, *offset + event.payload().size() == *size};
}

Result<Publication> publish_checkpoint(Topic& topic, const Machine::Snapshot& snapshot,
                                       std::size_t part_bytes) {
  const std::string_view state = snapshot.state;
  PublishOptions options;
  options.content_type = checkpoint_type;
  for (std::size_t offset = 0;; offset += part_bytes) {
    const bool last = state.size() - offset <= part_bytes;
    options.attributes = {{"version", static_cast<std::int64_t>(snapshot.version)},
                          {"offset", static_cast<std::int64_t>(offset)},
                          {"size", static_cast<std::int64_t>(state.size())}};
    if (last) options.keep_from = snapshot.version + 1;
    auto sent = topic.publish(bytes(state.substr(offset, part_bytes)), options);
    if (!sent || last) return sent;
  }
}

std::uint64_t CheckpointSchedule::interval() const { return std::max(bytes_min_, 4 * state_bytes_); }

bool CheckpointSchedule::on_operation(const Event& operation) {
  growth_ += operation.payload().size() + stored_event_overhead;
  if (growth_ < due_at_) return false;
  due_at_ = growth_ + interval() / 2;
  return true;
}

void CheckpointSchedule::on_checkpoint(std::uint64_t state_bytes) {
  state_bytes_ = state_bytes;
  growth_ = 0;
  due_at_ = interval();
}

std::optional<Machine::Snapshot> CheckpointSearch::add(const Event& event) {
  events_.push_back(event);
  bytes_ += event.payload().size() + stored_event_overhead;
  const auto part = CheckpointPart::of(event);
  if (!part || part->version + 1 < events_.front().number()) return std::nullopt;
  const EventId id = original_id(event);
  const Bytes data = event.payload();
  auto state = assembler_.add({id.publisher, Incarnation{id.incarnation}},
                              {part->version, part->offset, part->offset + data.size(), part->last, data});
  if (!state) return std::nullopt;
  return Machine::Snapshot{part->version, std::move(*state)};
}

}  // namespace boato
