// SPDX-License-Identifier: Apache-2.0
// The receiver's side of gap verification. A stream is sparse if its publisher routes it by content, so that
// a missing number is either filtered or lost. Two things tell these apart:
//   1. A CAST_TO tells each recipient how many numbers before the batch did not match its filter.
//   2. The Voucher requests the remaining numbers with VOUCH, and VOUCHED lists those that did match.
// This class passes both to the stream set and the Voucher, and collects the frontiers that they move.
#pragma once

#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/multicast/selective/voucher.hpp"
#include "overlay/stream/have_codec.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace boato {

class SparseStreams {
 public:
  SparseStreams(const MulticastContext& context, const Participation& participation, Mesh& mesh,
                Puller& puller, const Courier& courier, Voucher& voucher)
      : context_{context},
        participation_{participation},
        mesh_{mesh},
        puller_{puller},
        courier_{courier},
        voucher_{voucher} {}

  // Marks the stream as sparse. From then on the Voucher finds its holes, unless this member is a replica.
  void make_sparse(StreamIndex stream);
  // Accounts for the numbers before `first` that a recipient list declares as filtered for this member.
  void skip_filtered(Time now, StreamIndex stream, const Recipient& self, Seq first);
  // This member's roster entry was replaced, and its filter may have changed. True: it has.
  bool on_own_entry_changed(Time now);
  // Whether publishers send this member only what matches its filter.
  [[nodiscard]] bool is_filtered() const;
  // Delivery needs events of this stream. Returns it if the Voucher is the one to find them.
  [[nodiscard]] std::optional<StreamIndex> expect(Time now, StreamTag tag);
  void forget(StreamIndex stream);
  // Takes an entry of LEAF_FRONTIERS. False: this leaf gets the whole stream, so repair applies.
  [[nodiscard]] bool on_parent(Time now, const HaveEntry& entry, std::uint16_t filter);
  // Applies the NEWS that came before this member's roster entry.
  void on_member(Time now, const PeerId& peer);
  // Publishers may have come and gone while this member was absent. For a while it follows the streams that
  // NEWS names, because a neighbour may still hold their events.
  void on_absence(Time now, Time since);

  void on(Time now, const LinkInfo& from, const wire::News& news);
  void on(Time now, const LinkInfo& from, const wire::Vouched& vouched, const EventRef& body, Effects& fx);
  void on_deadline(Time now, Effects& fx);

  // The sparse streams whose frontier may have moved since clear_moved(), with any range that is lost.
  [[nodiscard]] std::span<const Voucher::Moved> moved() const { return moved_; }
  void note_moved(StreamIndex stream) { moved_.push_back({stream}); }
  void clear_moved() { moved_.clear(); }
  // The number of events that a VOUCHED has shown to be lost.
  [[nodiscard]] std::uint64_t lost() const { return lost_; }
  // When a NEWS last revealed events whose publisher is gone. No member can say for whom they all were.
  [[nodiscard]] Time orphans_revealed_at() const;

 private:
  struct EarlyNews {
    wire::StreamNews news;
    Time orphaned_at = Time::min();
  };

  void hear(Time now, StreamIndex stream, Seq upto, LinkId from);
  [[nodiscard]] bool follow(Time now, const wire::StreamNews& item);
  void keep_early(const wire::StreamNews& item, Time orphaned_at);
  [[nodiscard]] bool reveals_orphans(const wire::StreamNews& item) const;
  [[nodiscard]] std::optional<StreamIndex> find_or_add(Time now, const StreamKey& key, Seq upto);

  const MulticastContext& context_;
  const Participation& participation_;
  Mesh& mesh_;
  Puller& puller_;
  const Courier& courier_;
  Voucher& voucher_;
  std::vector<Voucher::Moved> moved_;
  // The newest NEWS of streams whose publisher is not in the roster. A neighbour sends each only once.
  std::vector<EarlyNews> early_news_;
  std::uint16_t filter_tag_ = 0;  // The interest_tag() of this member's filter, or 0 if it receives nothing.
  Time follows_strangers_until_ = Time::min();
  std::uint64_t lost_ = 0;
  Time orphans_revealed_at_ = Time::min();
};

}  // namespace boato
