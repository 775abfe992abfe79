// SPDX-License-Identifier: Apache-2.0
// The progress of this peer's own stream: how far it was sent, and how many members acknowledged each batch.
// In a topic without replicas, these counts are the publisher's receipts.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"

#include <cstdint>
#include <span>

namespace boato {

class SendLog {
 public:
  // One batch, or a run of its events that has recipients of its own.
  struct Entry {
    SeqRange events;
    Time published{};
    std::uint32_t holders = 0;
    bool ack_pending = false;  // The only holder is known from its VOUCH, and its TAKEN may still arrive.
  };

  explicit SendLog(const MulticastContext& context) : context_{context} {}

  void append(Time now, SeqRange events);
  // Replaces the entry of a batch by one entry for each of these runs, which cover the batch.
  void split(std::span<const SeqRange> runs);
  [[nodiscard]] const Ring<Entry>& entries() const { return entries_; }

  // A program waits for the receipts up to this event, which need not be published yet. True: some of those
  // batches have left without saying so.
  [[nodiscard]] bool await_receipts(Seq upto);
  // The flags of the CASTs that this peer sends for its batch.
  [[nodiscard]] std::uint8_t cast_flags(Seq first) const;

  [[nodiscard]] Seq sent_upto() const { return sent_upto_; }
  void set_sent_upto(Seq seq) { sent_upto_ = seq; }

  // A member has acknowledged the batch with TAKEN. A batch of another publisher is ignored.
  // `selective`: the own stream is routed by content.
  void on_acknowledged(const wire::BatchView& batch, bool selective, Effects& fx);
  // A member's VOUCH lists these runs as held. This stands in for a TAKEN that was lost.
  void on_reported_held(std::span<const SeqRange> runs, Effects& fx);
  // Stops waiting for an acknowledgement of the entry that begins at `first`. No receipt is issued.
  void abandon(Seq first);
  // Nobody wants these events, so their receipt counts no holder.
  void complete_unwanted(SeqRange events, Effects& fx);
  // The topic has no other receiver. Issues all outstanding receipts and empties the log.
  void complete_all(Effects& fx);

  // The number of events that no member has acknowledged.
  [[nodiscard]] std::uint64_t unacknowledged() const;
  // No own event up to here waits for its receipt.
  [[nodiscard]] Seq acknowledged_upto() const;

 private:
  // The index of the first entry that begins at or after `first`.
  [[nodiscard]] std::size_t lower_bound(Seq first) const;
  void issue_receipt(SeqRange events, std::uint32_t holders, Effects& fx) const;

  const MulticastContext& context_;
  Ring<Entry> entries_;
  Seq sent_upto_{};
  Seq awaited_upto_{};
};

}  // namespace boato
