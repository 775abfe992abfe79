// SPDX-License-Identifier: Apache-2.0
// The fetched batches whose sequence numbers are not due yet, and a reader's position in its recent
// streams. A position shows that an event has two numbers, which happens only near the start of a generation.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/stream/stream.hpp"

#include <map>
#include <optional>

namespace boato {

class PayloadBuffer {
 public:
  // A replica of release 0.3.0 names all its streams at once, and has at most so many.
  static constexpr std::size_t recent_streams = 16'384;

  struct Entry {
    Seq last;
    EventRef batch;  // Empty: the events have expired, or are filtered.
    bool is_filtered = false;
  };

  // False: the buffer has these events, or the reader has passed them.
  bool add(StreamTag stream, Seq first, Entry entry);
  bool add_expired(StreamTag stream, SeqRange events);
  [[nodiscard]] const Entry* find(StreamTag stream, Seq seq) const;
  // The events of the run before the first buffered one.
  [[nodiscard]] SeqRange missing_start(const NumberedRun& run) const;

  void pass(StreamTag stream, Seq upto);
  [[nodiscard]] Seq passed(StreamTag stream) const;

  // A run has only the tag of its stream, and a request needs the key.
  void set_key(StreamTag stream, const StreamKey& key) { touch(stream).key = key; }
  [[nodiscard]] std::optional<StreamKey> key_of(StreamTag stream) const;

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t entries() const { return entries_.size(); }
  [[nodiscard]] std::size_t streams() const { return streams_.size() + older_streams_.size(); }
  void check_invariants() const;

 private:
  struct Position {
    std::optional<StreamKey> key;
    Seq passed;
  };

  Position& touch(StreamTag stream);
  [[nodiscard]] Position position_of(StreamTag stream) const;

  std::map<StreamTag, Position> streams_, older_streams_;
  std::map<std::pair<StreamTag, Seq>, Entry> entries_;  // by the first event
  std::size_t bytes_ = 0;
};

}  // namespace boato
