// SPDX-License-Identifier: Apache-2.0
// Evaluates a requester's filter over the stored and cached batches of one stream, to answer a VOUCH.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/selective/filtered_causes.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/stream/have_codec.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class VouchScanner {
 public:
  struct Query {
    StreamIndex stream;
    bool own = false;  // This peer publishes the stream.
    const MemberRecord& requester;
    const HaveEntry& held;              // The events that the requester has.
    bool filter_was_known = false;      // Recent events were already routed with the requester's filter.
    Seq from, upto;                     // The scan covers the numbers in (from, upto].
    Seq vouch_limit;                    // Events above it are sent, but the answer does not cover them.
    const ReadAnswer* store = nullptr;  // These batches are scanned before the cache.
  };
  struct Findings {
    // Exactly the runs in `matching` are for the requester, among the numbers in (from, vouched_upto].
    Seq vouched_upto;
    wire::List<SeqRange, RangeSet::ranges_max> matching;
    std::vector<EventRef> missing;  // The matching events that the requester must be sent.
    FilteredCausesWriter causes{};
  };

  VouchScanner(const MulticastContext& context, const CastLedger& ledger, BatchSignatures& signatures,
               ContentRouter& router)
      : context_{context}, ledger_{ledger}, signatures_{signatures}, router_{router} {}

  [[nodiscard]] Findings scan(Time now, const Query& query, Effects& fx);

 private:
  // The state of one call of scan().
  struct Scan {
    Time now;
    const Query& query;
    const LinkInfo* link;  // The link to the requester, if there is one.
    Seq position;          // The scan has covered the numbers up to here.
    std::size_t work = 0;
    std::size_t missing_bytes = 0;
    Findings findings{};

    void exclude_from(Seq seq);
  };

  // Each of these three returns false to end the scan.
  [[nodiscard]] bool scan_batch(Scan& state, const CachedBatch& cached, Effects& fx);
  [[nodiscard]] bool add_match(Scan& state, const CachedBatch& cached, const wire::BatchView& batch,
                               SeqRange match);
  [[nodiscard]] bool collect_missing(Scan& state, const CachedBatch& cached, const wire::BatchView& batch,
                                     SeqRange match);
  [[nodiscard]] bool in_flight(const Scan& state, const CachedBatch& cached, Seq seq) const;
  void exclude_unscanned(Scan& state) const;

  const MulticastContext& context_;
  const CastLedger& ledger_;
  BatchSignatures& signatures_;
  ContentRouter& router_;
  std::vector<SeqRange> matches_, not_held_;  // Scratch space for one batch.
};

}  // namespace boato
