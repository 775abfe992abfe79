// SPDX-License-Identifier: Apache-2.0
// Learns from other members which events are missing here, and whether they can still be had. HAVE reveals
// missing events, and HAVE_NOT and EXPIRED are the negative answers to a PULL. The Puller sends the requests.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/multicast/selective/voucher.hpp"
#include "overlay/multicast/start/start_positions.hpp"
#include "overlay/multicast/start/start_requester.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <cstdint>
#include <span>

namespace boato {

class LossJudge;

class LossDetector {
 public:
  LossDetector(const MulticastContext& context, LossJudge& judge, const Participation& participation,
               Mesh& mesh, Puller& puller, Voucher& voucher, StartPositions& positions,
               StartRequester& requester)
      : context_{context},
        judge_{judge},
        participation_{participation},
        mesh_{mesh},
        puller_{puller},
        voucher_{voucher},
        positions_{positions},
        requester_{requester} {}

  void on(Time now, const LinkInfo& from, const wire::Have& have, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Rumour& rumour, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::HaveNot& have_not, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Expired& expired, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Abstention& abstention, Effects& fx);
  // A replica names its frontiers to the LossJudge.
  void on(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx);
  // True if no peer has the cause, and repair will report no gap for it. The subscribers then get a gap with
  // a period, unless the stream's publisher has denied the cause itself.
  [[nodiscard]] bool is_cause_lost(Time now, StreamTag stream, Seq cause, Effects& fx);
  // Compares a peer's well-formed list of frontiers with the own ones.
  void on_frontiers(Time now, const LinkInfo& from, Bytes frontiers, Effects& fx);
  // The stream is known to reach `upto`. Events that do not arrive by themselves are requested.
  void expect(Time now, StreamTag tag, Seq upto);

  // Moves the frontiers past the ranges that the Puller has given up.
  void skip_lost(Time now, std::span<Puller::Lost> ranges);
  // The number of events that were requested in vain.
  [[nodiscard]] std::uint64_t lost() const { return lost_; }

 private:
  void on_known_stream(Time now, const LinkInfo& from, StreamIndex index, Seq frontier, Seq highest);
  // False: the claim was not recorded.
  [[nodiscard]] bool on_unknown_stream(const LinkInfo& from, StreamTag tag, Seq highest);
  [[nodiscard]] bool is_replica(const PeerId& peer) const {
    return context_.replicas && context_.replicas->has(peer);
  }

  const MulticastContext& context_;
  LossJudge& judge_;
  const Participation& participation_;
  Mesh& mesh_;
  Puller& puller_;
  Voucher& voucher_;
  StartPositions& positions_;
  StartRequester& requester_;
  std::uint64_t lost_ = 0;
};

}  // namespace boato
