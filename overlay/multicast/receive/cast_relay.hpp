// SPDX-License-Identifier: Apache-2.0
// Handles the two messages that spread a batch. It acknowledges each, passes the batch to the intake, and
// forwards it: a CAST to the members in its ring interval, and a CAST_TO to its other listed recipients.
#pragma once

#include "overlay/base/slab_rest.hpp"
#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/receive/batch_intake.hpp"
#include "overlay/multicast/selective/courier.hpp"
#include "overlay/multicast/tree/accepted.hpp"
#include "overlay/multicast/tree/caster.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class CastRelay {
 public:
  CastRelay(const MulticastContext& context, const Participation& participation, CastLedger& ledger,
            BatchSignatures& signatures, Caster& caster, Mesh& mesh, Courier& courier, BatchIntake& intake)
      : context_{context},
        participation_{participation},
        ledger_{ledger},
        signatures_{signatures},
        caster_{caster},
        mesh_{mesh},
        courier_{courier},
        intake_{intake},
        accepted_{context.config.accepted_slots} {}

  // Both return null if the batch has no new event. `flood`: a new batch also goes to all mesh neighbours.
  const Arrived* on(Time now, const LinkInfo& from, const wire::Cast& cast, const EventRef& bytes, bool flood,
                    Effects& fx);
  const Arrived* on(Time now, const LinkInfo& from, const wire::CastTo& cast, const EventRef& bytes,
                    Effects& fx);

  // In a centralised topic only the voters get a batch from its publisher. This forwards the events that
  // were given sequence numbers to all other members.
  void forward_sequenced(Time now, StreamTag tag, SeqRange events, Effects& fx);

 private:
  using Outcome = BatchIntake::Outcome;

  void acknowledge(Time now, const LinkInfo& from, std::uint64_t cast, std::uint8_t flags,
                   const EventRef& bytes, bool has_duty, Effects& fx, bool is_declined = false);
  [[nodiscard]] bool must_decline(const LinkInfo& from, const EventRef& bytes) const;
  [[nodiscard]] Outcome receive(Time now, const LinkInfo& from, const EventRef& bytes, std::uint8_t hops,
                                Effects& fx, const Recipient* listed = nullptr);
  void forward_interval(Time now, const LinkInfo& from, const wire::Cast& cast, Outcome outcome, bool flood,
                        Effects& fx);
  [[nodiscard]] bool has_recipient(const AcceptedIntervals::Pieces& intervals, const Duty& duty) const;

  const MulticastContext& context_;
  const Participation& participation_;
  CastLedger& ledger_;
  BatchSignatures& signatures_;
  Caster& caster_;
  Mesh& mesh_;
  Courier& courier_;
  BatchIntake& intake_;
  AcceptedIntervals accepted_;
  SlabRest signed_copies_{context_.slabs, 4096};
  std::vector<Recipient> recipients_;  // Scratch space for one CAST_TO.
};

}  // namespace boato
