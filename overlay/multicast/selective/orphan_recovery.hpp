// SPDX-License-Identifier: Apache-2.0
// Spreads the last events of a sparse stream whose publisher is gone. Possibly no member has the whole
// stream, and a member that lacks an event does not know of it, so the holders must act:
//   1. Each holder resends its recent events once. This is fast, but misses members that are cut off.
//   2. For a minute, each holder then offers its events by number to a few members that want them (OFFER).
//      This is anti-entropy within the audience of each event.
// The Voucher schedules the rounds.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/selective/voucher.hpp"

#include <vector>

namespace boato {

class OrphanRecovery {
 public:
  OrphanRecovery(const MulticastContext& context, const Participation& participation, Rng& rng,
                 BatchSignatures& signatures, const Courier& courier, Voucher& voucher, ContentRouter& router)
      : context_{context},
        participation_{participation},
        rng_{rng},
        signatures_{signatures},
        courier_{courier},
        voucher_{voucher},
        router_{router} {}

  // Runs the rounds that the Voucher has found due.
  void run_due_rounds(Time now, Effects& fx);
  // Requests the offered events that this member lacks.
  void on(Time now, const LinkInfo& from, const wire::Offer& offer, Effects& fx);

 private:
  struct Offerable {
    Time arrived{};
    std::vector<Audience> audiences;
  };

  void run_round(Time now, StreamIndex stream, Effects& fx);
  void resend_recent(Time now, StreamIndex stream, Effects& fx);
  void send_offers(Time now, StreamIndex stream, Effects& fx);
  // The batches to offer in one round, newest first.
  [[nodiscard]] std::vector<Offerable> newest_batches(Time now, StreamIndex stream);

  const MulticastContext& context_;
  const Participation& participation_;
  Rng& rng_;
  BatchSignatures& signatures_;
  const Courier& courier_;
  Voucher& voucher_;
  ContentRouter& router_;
};

}  // namespace boato
