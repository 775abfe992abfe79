// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/machine_checkpoints.hpp"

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

Result<Publication> publish_checkpoint(CheckpointDriver& driver, Topic& topic,
                                       const Machine::Snapshot& snapshot, std::size_t part_bytes,
                                       const PublishWaits& waits) {
  Result<Publication> sent{Errc::internal};
  const auto send = [&](const CheckpointDriver::Part& part) {
    PublishOptions options{.content_type = checkpoint_type, .keep_from = part.keep_from};
    options.attributes = {{"version", static_cast<std::int64_t>(snapshot.version)},
                          {"offset", static_cast<std::int64_t>(part.offset)},
                          {"size", static_cast<std::int64_t>(snapshot.state.size())}};
    sent = TopicAccess::publish(topic, part.data, options, waits);
    return sent.has_value();
  };
  const bool releases = topic.contract().hold == Hold::checkpoint;
  driver.write(bytes(snapshot.state), part_bytes, releases ? snapshot.version + 1 : 0, send);
  return sent;
}

std::uint64_t stored_bytes_of(const Event& event) { return event.payload().size() + stored_event_overhead; }

std::optional<Machine::Snapshot> CheckpointSearch::add(const Event& event) {
  events_.push_back(event);
  bytes_ += stored_bytes_of(event);
  const auto part = CheckpointPart::of(event);
  if (!part || part->version + 1 < events_.front().number()) return std::nullopt;
  has_progress_ = true;
  const EventId id = original_id(event);
  const Bytes data = event.payload();
  auto state = assembler_.add({id.publisher, Incarnation{id.incarnation}},
                              {part->version, part->offset, part->offset + data.size(), part->last, data});
  if (!state) return std::nullopt;
  return Machine::Snapshot{part->version, std::move(*state)};
}

}  // namespace boato
