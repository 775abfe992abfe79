// SPDX-License-Identifier: Apache-2.0
// Answers PULL from the event cache: REPAIR carries the cached batches, HAVE_NOT names what is not here, and
// EXPIRED names what was evicted. A range that only a replica's store has is left to the caller.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/wire/event_messages.hpp"

#include <optional>
#include <span>

namespace boato {

class LossJudge;

class PullServer {
 public:
  struct StoreRead {
    StreamTag stream;
    SeqRange range;
  };

  PullServer(const MulticastContext& context, const CastLedger& ledger, const LossJudge& judge,
             BatchSignatures& signatures)
      : context_{context}, ledger_{ledger}, judge_{judge}, signatures_{signatures} {}

  void on(Time now, const LinkInfo& from, const wire::Pull& pull, Effects& fx);

  // The first range of the last PULL that must be read from the store. The requester repeats the others.
  // The caller answers with one of the three methods below.
  [[nodiscard]] const std::optional<StoreRead>& store_read() const { return store_read_; }
  // The first range of own events in the last PULL that the cache lacks. The publisher may still hold them.
  [[nodiscard]] const std::optional<SeqRange>& own_read() const { return own_read_; }
  void send_batches(LinkId to, std::span<const EventRef> batches, Effects& fx) const;
  void send_have_not(LinkId to, StreamTag stream, SeqRange range, Effects& fx) const;
  // Declines a PULL for lack of capacity, and tells its sender to keep asking.
  void send_busy(const LinkInfo& to, Effects& fx) const;

 private:
  struct Answer {
    LinkId to;
    std::size_t bytes = 0;
    EventRef held_back;  // Each batch waits for the next, because the last REPAIR carries a flag.
    std::vector<LinkId> transfers{};  // These links are taking events of the topic to the requester.
  };

  [[nodiscard]] bool has_capacity(const LinkInfo& to) const;
  // False: the cache has no valid batch in the range.
  [[nodiscard]] bool answer_from_cache(StreamIndex stream, SeqRange range, Answer& answer, Effects& fx);
  // False: the store has nothing in these ranges.
  [[nodiscard]] bool leave_to_store(StreamTag stream, std::span<const SeqRange> ranges);
  void send_denial(LinkId to, Bytes streams, Effects& fx) const;
  void send_expired(LinkId to, Bytes requested, Effects& fx) const;
  [[nodiscard]] Seq evicted_upto(StreamTag stream) const;

  const MulticastContext& context_;
  const CastLedger& ledger_;
  const LossJudge& judge_;
  BatchSignatures& signatures_;
  std::optional<StoreRead> store_read_;
  std::optional<SeqRange> own_read_;
};

// Sends nothing to a peer of an earlier release.
void send_abstention(const LinkInfo& to, TopicTag topic, Bytes streams, Effects& fx);

}  // namespace boato
