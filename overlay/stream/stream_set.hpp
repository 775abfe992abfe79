// SPDX-License-Identifier: Apache-2.0
// The streams of one topic, found by tag or by publisher; the vector of their frontiers is what members
// compare, repair and start from. A stream may be known by its tag alone (a start position from a welcome)
// until its first batch names it. Tags that a neighbour only spoke of are hearsay: kept apart, bounded, and
// without any effect on what counts as accounted.
// A retired stream leaves a tombstone. Adding the stream again revives it at its old frontier.
// Knows no bytes, links or order. Invariants: (1) one stream or one tombstone per tag; (2) digest() is a pure
// function of the frontiers.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/crypto.hpp"
#include "overlay/stream/config.hpp"
#include "overlay/stream/hearsay.hpp"
#include "overlay/stream/retired_streams.hpp"
#include "overlay/stream/stream.hpp"
#include "overlay/wire/fields.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

class StreamSet {
 public:
  using Config = StreamSetConfig;

  // `crypto` outlives this.
  StreamSet(const Config& config, const TopicId& topic, const Crypto& crypto)
      : config_{config}, topic_{topic}, crypto_{&crypto} {}

  enum class Found : std::uint8_t {
    known,
    added,
    full,  // streams_max, or its tag is taken by another stream
  };
  // Others may fill the set; our own stream finds room all the same.
  enum class Room : std::uint8_t { shared, reserved };
  struct Place {
    Found found{};
    StreamIndex index;  // if known or added
    Seq heard{};        // added: the highest number that neighbours told of it
  };
  // The stream of a batch. One that was used last costs one comparison; a known one a binary search and
  // no hash.
  Place find_or_add(Time now, const StreamKey& key, Room room = Room::shared);

  [[nodiscard]] std::optional<StreamIndex> find(StreamTag tag) const;
  [[nodiscard]] std::optional<StreamIndex> find(const StreamKey& key) const;  // costs the same
  [[nodiscard]] const Stream& operator[](StreamIndex index) const { return slots_[index.raw()].stream; }
  [[nodiscard]] std::size_t size() const { return by_tag_.size(); }
  [[nodiscard]] std::size_t slots() const { return slots_.size(); }  // all indexes are below

  [[nodiscard]] bool full() const { return by_tag_.size() >= config_.streams_max; }
  // A disk topic with so many streams may have listed others.
  [[nodiscard]] bool has_many() const { return 2 * (size() + retired_.size()) >= config_.ended_kept; }
  [[nodiscard]] bool has_room_for(const StreamKey& key) const;
  // The named streams of one publisher, oldest incarnation first. Valid until the set changes.
  [[nodiscard]] std::span<const StreamIndex> streams_of(const PeerId& publisher) const;

  // Replaces a stream by its tombstone. The index will be reused, so its other users must forget it first.
  void retire(Time now, StreamIndex index);
  // Adds the tombstone of a stream that is not in the set. An existing tombstone stays as it is.
  void add_tombstone(const Tombstone& tombstone);
  [[nodiscard]] RetiredStreams& retired() { return retired_; }
  [[nodiscard]] const RetiredStreams& retired() const { return retired_; }
  // The streams that were revived since the last call, each with the frontier of its tombstone.
  [[nodiscard]] std::vector<std::pair<StreamIndex, Seq>> take_revived() {
    return std::exchange(revived_, {});
  }
  [[nodiscard]] bool has_revived() const { return !revived_.empty(); }

  // The only ways in which a frontier moves.
  void account(Time now, StreamIndex index, SeqRange range, Fresh& fresh);
  void skip(Time now, StreamIndex index, Seq upto);
  bool raise_floor(Time now, StreamIndex index, Seq floor);
  void widen(StreamIndex index) { slots_[index.raw()].stream.widen(); }
  void make_sparse(StreamIndex index);  // from now on it is left out of digest(Among::common)
  void refit(Time now, StreamIndex index, std::span<const SeqRange> held);

  // A joiner's start: nothing up to `frontier` is wanted. A stream that is not known yet is kept by its tag.
  // Null: no room.
  std::optional<StreamIndex> start_at(Time now, StreamTag tag, Seq frontier);

  // A neighbour has `upto` of a stream that no batch has named here. False: no room; it will tell again.
  bool hear(StreamTag tag, Seq upto);
  struct Heard {
    StreamTag tag;
    Seq upto;
    Time again{};         // for whoever asks: not before then, ...
    Duration in_vain{0};  // ... which makes so long in all
    Hearsay hearsay{};
    wire::List<PeerId, 2> claimants{};  // The first members that have claimed its events.
    bool is_retired = false;            // This peer may have delivered its events before, and refuses them.
  };
  [[nodiscard]] std::span<const Heard> heard() const { return heard_; }  // by rising tag
  [[nodiscard]] Heard* find_heard(StreamTag tag);
  Seq take_heard(StreamTag tag);  // forgets it, and returns its `upto`; 0 if there is none

  // f(StreamIndex, const Stream&) for each stream, by rising tag.
  template <class F>
  void each(F&& f) const {
    for (const auto& [tag, index] : by_tag_) f(index, slots_[index.raw()].stream);
  }
  // f(StreamIndex, const Stream&) for each stream that changed after `version`, newest first, until f answers
  // false. Costs what it emits.
  template <class F>
  void each_changed(std::uint64_t version, F&& f) const {
    for (std::uint32_t i = newest_; i != none && slots_[i].version > version; i = slots_[i].older)
      if (!f(StreamIndex{i}, slots_[i].stream)) return;
  }
  [[nodiscard]] std::uint64_t version() const { return version_; }  // rises with each change
  [[nodiscard]] std::uint64_t version(StreamIndex index) const { return slots_[index.raw()].version; }
  [[nodiscard]] Time last_change(StreamIndex index) const { return slots_[index.raw()].last_change; }
  [[nodiscard]] Time last_change() const { return newest_ == none ? Time{} : slots_[newest_].last_change; }

  // Members that want different things have different parts of sparse streams; replicas have all of them.
  enum class Among : std::uint8_t { common, all };
  // Equal for equal frontiers and runs above them, whatever the order in which they came about. Kept up to
  // date with each change. 64 bits, not keyed: tells of differences, proves nothing.
  [[nodiscard]] std::uint64_t digest(Among what = Among::common) const {
    return what == Among::all ? digest_all_ : digest_;
  }
  [[nodiscard]] static std::uint64_t digest(const Stream& stream, Among what = Among::common);

  void check_invariants() const;

 private:
  static constexpr std::uint32_t none = ~std::uint32_t{0};
  struct Slot {
    Stream stream;
    Incarnation incarnation;  // of its key, or of its tombstone while it has no name
    Time last_change{};
    std::uint64_t version = 0;                 // 0: not in use
    std::uint32_t newer = none, older = none;  // streams by last change
  };
  StreamIndex take_slot(Time now, StreamTag tag);  // there is room
  [[nodiscard]] std::vector<StreamIndex>::const_iterator key_position(const StreamKey& key) const;
  void touch(Time now, std::uint32_t slot);
  void redigest(const Stream& stream, std::uint64_t before);
  void unlink(std::uint32_t slot);

  Config config_;
  TopicId topic_;
  const Crypto* crypto_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::vector<std::pair<StreamTag, StreamIndex>> by_tag_;  // sorted
  std::vector<StreamIndex> by_key_;                        // the named streams, sorted by key
  RetiredStreams retired_;
  std::vector<std::pair<StreamIndex, Seq>> revived_;
  std::vector<Heard> heard_;  // sorted by tag
  std::size_t unnamed_ = 0;
  std::uint32_t last_used_ = none;
  std::uint32_t newest_ = none;
  std::uint64_t version_ = 0;
  std::uint64_t digest_ = 0, digest_all_ = 0;
};

}  // namespace boato
