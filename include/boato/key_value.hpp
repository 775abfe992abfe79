// SPDX-License-Identifier: Apache-2.0
// A compacted topic as a map. A key's revision is the number of its newest event. Any method from any thread.
//
//   auto settings = boato::KeyValue::open(peer, "settings");
//   auto colour = settings->get("colour");
//   auto written = settings->put("colour", boato::bytes("blue"), colour ? colour->number() : 0);
#pragma once

#include <boato/compaction.hpp>
#include <boato/peer.hpp>

#include <cstdint>
#include <optional>
#include <string_view>

namespace boato {

class KeyValue {
 public:
  static constexpr Duration default_within = std::chrono::seconds{10};

  // With `create`, a missing topic is created on disk. The peer must outlive the result, and must not be
  // moved. Errors: no_such, not_allowed (the topic is not compacted), and those of Peer::topic.
  [[nodiscard]] static Result<KeyValue> open(Peer& peer, std::string_view topic, bool create = true,
                                             Duration within = default_within);

  // The key's newest event. It sees every write that had completed before the call.
  // Errors: no_such, no_quorum, timeout.
  [[nodiscard]] Result<Event> get(std::string_view key, Duration within = default_within) const;
  // Returns the new revision. With `expect`, it writes only if the key has this revision; 0 means that the
  // key is absent. Errors: expect_failed (Error::number is the key's revision), and those of Topic::publish
  // and Publication::wait.
  Result<std::uint64_t> put(std::string_view key, Bytes value, std::optional<std::uint64_t> expect = {},
                            Duration within = default_within);
  // Writes a tombstone, also if the key is absent. It is otherwise like put().
  Result<std::uint64_t> remove(std::string_view key, std::optional<std::uint64_t> expect = {},
                               Duration within = default_within);
  // The newest event of each key, the status `live`, and then every change. See is_tombstone().
  [[nodiscard]] Result<Subscription> watch() const;

 private:
  KeyValue(Peer& peer, Topic topic) : peer_{&peer}, topic_{std::move(topic)} {}
  Result<std::uint64_t> write(Bytes value, PublishOptions options, std::optional<std::uint64_t> expect,
                              Duration within);

  Peer* peer_;
  Topic topic_;
};

}  // namespace boato
