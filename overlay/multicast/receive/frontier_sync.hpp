// SPDX-License-Identifier: Apache-2.0
// Anti-entropy for one topic: two members compare their frontiers, so that each learns what it lacks.
// Recently changed streams differ most often, so FRONTIERS lists them and carries a digest of the others. If
// the digests differ, the members narrow the difference down by ranges of stream tags (base/ranges.hpp).
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/receive/loss_detector.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/selective/voucher.hpp"
#include "overlay/multicast/tree/warm_links.hpp"

#include <cstdint>
#include <optional>
#include <span>

namespace boato {

class FrontierSync {
 public:
  FrontierSync(const MulticastContext& context, const Participation& participation, Rng& rng,
               const WarmLinks& receivers, Mesh& mesh, Voucher& voucher, LossDetector& detector)
      : context_{context},
        participation_{participation},
        rng_{rng},
        receivers_{receivers},
        mesh_{mesh},
        voucher_{voucher},
        detector_{detector} {}

  // Whether this member's frontiers can be compared with those of another receiver.
  [[nodiscard]] bool comparable() const { return repairs() && participation_.started(); }
  // Two replicas compare all streams. Other members compare only the streams that go to everybody.
  [[nodiscard]] StreamSet::Among shared_with(const PeerId& peer) const;
  // Picks the link to compare with in this round. It may also dial a member for a later comparison.
  [[nodiscard]] std::optional<LinkId> pick_partner(std::uint64_t round, Effects& fx);

  void compare(Time now, LinkId with, Effects& fx, std::chrono::milliseconds wait = {});
  void on(Time now, const LinkInfo& from, const wire::Frontiers& message, Effects& fx);

  // After each of these three, one end of the link may lack events, so frontiers are exchanged at once.
  void on(Time now, const LinkInfo& from, const wire::Mesh& message, Effects& fx);
  void on_new_receiver(Time now, LinkId link, Effects& fx);
  void on_lag_ended(Time now, LinkId link, Effects& fx);

 private:
  [[nodiscard]] bool repairs() const { return participation_.joined() && context_.reliable; }
  [[nodiscard]] bool has_recent_change(Time now, StreamSet::Among among) const;
  void begin_ranges(LinkId with, StreamSet::Among among, Effects& fx);
  void send_have(LinkId to, std::span<StreamIndex> streams, Effects& fx) const;

  const MulticastContext& context_;
  const Participation& participation_;
  Rng& rng_;
  const WarmLinks& receivers_;
  Mesh& mesh_;
  Voucher& voucher_;
  LossDetector& detector_;
};

}  // namespace boato
