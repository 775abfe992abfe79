// SPDX-License-Identifier: Apache-2.0
// Sends own batches to the recipients that the ContentRouter chooses.
// A batch for a single member goes over a direct link, so that the acknowledgement is that member's own. If
// the member does not acknowledge it, the target's next candidate gets the events. They are published again
// for that purpose, because the candidate may already have skipped their numbers as filtered. If the target
// has no other candidate, other members carry the batch to its recipient.
#pragma once

#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/send_log.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/selective/courier.hpp"
#include "overlay/multicast/selective/sparse_streams.hpp"
#include "overlay/multicast/selective/voucher.hpp"

#include <span>
#include <vector>

namespace boato {

class SelectiveSender {
 public:
  SelectiveSender(const MulticastContext& context, SendLog& log, BatchSignatures& signatures,
                  Courier& courier, Voucher& voucher, ContentRouter& router, SparseStreams& sparse)
      : context_{context},
        log_{log},
        signatures_{signatures},
        courier_{courier},
        voucher_{voucher},
        router_{router},
        sparse_{sparse} {}

  // False: nothing was sent, because the batch must go to everybody.
  [[nodiscard]] bool send(Time now, const CachedBatch& cached, Effects& fx);
  // The single recipient of this duty has not acknowledged it, or cannot be reached.
  void on_direct_failed(Time now, Duty duty, Effects& fx);
  // Handles the direct duties for which the Courier has found no link.
  void drain_unreachable(Time now, Effects& fx);

 private:
  void send_divided(Time now, const wire::BatchView& batch, const Duty& whole,
                    std::span<const Chooser::Portion> portions, Effects& fx);
  // `list` holds the replicas, and the recipient if its filter matches.
  void send_direct(Time now, const wire::BatchView& batch, Duty duty, const PeerId& recipient,
                   std::span<const Recipient> list, Effects& fx);

  const MulticastContext& context_;
  SendLog& log_;
  BatchSignatures& signatures_;
  Courier& courier_;
  Voucher& voucher_;
  ContentRouter& router_;
  SparseStreams& sparse_;
  std::vector<SeqRange> runs_;  // Scratch space for one batch.
};

}  // namespace boato
