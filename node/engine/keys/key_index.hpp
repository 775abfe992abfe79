// SPDX-License-Identifier: Apache-2.0
// Where a compacted topic's log has the newest event of each key. It is a function of the committed log, and
// holds neither keys nor values.
#pragma once

#include "node/engine/delivery/compacted_part.hpp"
#include "node/engine/delivery/endorsements.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"

#include <map>
#include <optional>

namespace boato {

class KeyIndex {
 public:
  static constexpr std::size_t bytes_per_key = 96;
  struct Location {
    std::uint64_t revision = 0;
    // The rest names the event itself, or the part of a checkpoint that has a copy of it.
    std::uint64_t number = 0;
    const StreamKey* stream = nullptr;
    Seq seq;
  };

  // The output of a reader that starts at the beginning.
  void on_events(const TopicRecord& topic, const Delivery& delivery);
  void on_gap(const GapNotice& gap);

  [[nodiscard]] std::uint64_t position() const { return position_; }
  // False: some events are missing, and no checkpoint has replaced them yet.
  [[nodiscard]] bool is_complete() const { return missing_upto_ == 0; }
  [[nodiscard]] std::size_t size() const { return locations_.size(); }
  // The result is valid until the index changes. It may locate a tombstone.
  [[nodiscard]] const Location* find(Bytes key) const;
  // Empty if the batch lacks the event.
  [[nodiscard]] static std::optional<CompactedPart::Survivor> extract(const Location& location, Bytes batch);

 private:
  using KeyHash = std::pair<std::uint64_t, std::uint64_t>;

  [[nodiscard]] static KeyHash hash_of(Bytes key);
  void add(const TopicRecord& topic, const wire::EventView& event, const Location& location);
  void release(const StreamKey& writer, std::uint64_t keep_from);
  void add_survivors(const CompactedPart& part, Location location);

  std::map<KeyHash, Location> locations_;
  std::map<StreamKey, std::uint64_t> streams_;  // Each has the number of its last event.
  Endorsements endorsements_;
  std::map<StreamKey, std::uint64_t> copied_upto_;  // The admitted parts of a writer cover these numbers.
  std::uint64_t position_ = 0, floor_ = 0, missing_upto_ = 0;
};

}  // namespace boato
