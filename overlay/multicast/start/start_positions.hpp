// SPDX-License-Identifier: Apache-2.0
// Applies start positions to this member's streams.
// The member that supplied them may have known little, because it was cut off or all members were new.
#pragma once

#include "overlay/effects/unknown_loss.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/multicast/selective/voucher.hpp"
#include "overlay/stream/have_codec.hpp"

#include <cstdint>
#include <optional>

namespace boato {

class StartPositions {
 public:
  // Delivery of the stream begins above `upto`.
  struct Start {
    StreamIndex stream;
    Seq upto;
    bool is_owed = false;  // Nothing is skipped, because delivery began before the position came.
  };

  StartPositions(const MulticastContext& context, const Participation& participation, Puller& puller,
                 Voucher& voucher)
      : context_{context}, participation_{participation}, puller_{puller}, voucher_{voucher} {}

  // Applies one entry of a START_TELL. Null: the stream is not in the stream set and cannot be added.
  [[nodiscard]] std::optional<Start> apply(Time now, LinkId from, const HaveEntry& entry);
  // Requests the holes that batches left while the start positions were unknown.
  void repair_early_holes(Time now);
  // Starts a stream after `upto`, unless this member was already receiving `within` ago or has some of the
  // stream. Null: nothing has changed.
  [[nodiscard]] std::optional<StreamIndex> start_late(Time now, StreamTag tag, Seq upto, Duration within);

  // Events above a start position may still be older than the subscription.
  [[nodiscard]] bool may_be_too_low() const;
  // Reports a gap for the whole time of the subscription.
  void report_unproven(Time now, LossCause cause, Effects& fx);

 private:
  [[nodiscard]] Seq adjust_to_received(StreamTag tag, Seq position) const;

  const MulticastContext& context_;
  const Participation& participation_;
  Puller& puller_;
  Voucher& voucher_;
  Time unproven_reported_at_ = never;
};

}  // namespace boato
