// SPDX-License-Identifier: Apache-2.0
// Publishes own batches in order, and picks the route of each: a list of recipients, the voters of a
// centralised topic, or the tree. It also reroutes any batch that the next hop did not acknowledge.
#pragma once

#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/base/send_log.hpp"
#include "overlay/multicast/publish/retransmitter.hpp"
#include "overlay/multicast/publish/selective_sender.hpp"
#include "overlay/multicast/receive/batch_intake.hpp"
#include "overlay/multicast/tree/caster.hpp"

namespace boato {

class BatchSender {
 public:
  BatchSender(const MulticastContext& context, const Participation& participation, SendLog& log,
              Caster& caster, Mesh& mesh, Courier& courier, Voucher& voucher, ContentRouter& router,
              BatchIntake& intake, SelectiveSender& selective, Retransmitter& retransmitter,
              SummaryExchange& summaries)
      : context_{context},
        participation_{participation},
        log_{log},
        caster_{caster},
        mesh_{mesh},
        courier_{courier},
        voucher_{voucher},
        router_{router},
        intake_{intake},
        selective_{selective},
        retransmitter_{retransmitter},
        summaries_{summaries} {}

  // `flood`: the batch also goes to all mesh neighbours. Null: see BatchIntake::add_own().
  const Arrived* publish(Time now, const wire::BatchView& batch, const EventRef& bytes, bool flood,
                         Effects& fx);
  // Sends the own batches that are not sent yet, once this peer has joined or, as a guest, has an entry.
  void send_pending(Time now, Effects& fx);
  // The next hop of this duty has disconnected or stayed silent.
  void reroute(Time now, Duty duty, Effects& fx);

 private:
  void send_unfiltered(Time now, const CachedBatch& cached, Effects& fx);

  const MulticastContext& context_;
  const Participation& participation_;
  SendLog& log_;
  Caster& caster_;
  Mesh& mesh_;
  Courier& courier_;
  Voucher& voucher_;
  ContentRouter& router_;
  BatchIntake& intake_;
  SelectiveSender& selective_;
  Retransmitter& retransmitter_;
  SummaryExchange& summaries_;
};

}  // namespace boato
