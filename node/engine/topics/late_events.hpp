// SPDX-License-Identifier: Apache-2.0
// Copies own events into a new prefix topic that has replicas. Loop thread only.
//
// A publisher learns of a prefix topic after its declaration has returned, and until then sends in the name's
// implicit topic. The events from that time would never get the declared contract. Those that are dated after
// the declaration, or have no receipt, are therefore published again with their first ID as $origin.
//
// Invariants: an event without a receipt at the move gets it from its copy, and from nothing else. The
// handle's `copied_upto` rises only after the copies are queued, so a publisher's later events never precede
// them.
#pragma once

#include "node/engine/topics/handle_table.hpp"

#include <map>
#include <memory>

namespace boato {

struct TopicRecord;

class LateEvents {
 public:
  LateEvents(PeerCore& core, HandleTable& handles) : core_{core}, handles_{handles} {}

  // Call it before the application can publish with the successor, so that the copies come first.
  void begin(const std::shared_ptr<TopicHandle>& implicit, std::shared_ptr<TopicHandle> successor,
             const TopicRecord& prefix);
  [[nodiscard]] bool is_moving(TopicTag implicit) const { return moves_.contains(implicit); }
  // Copies the events that were still queued at the move. Call it in every turn.
  void advance();

 private:
  struct Move {
    TopicTag from;
    std::shared_ptr<ReceiptBook> receipts;
    std::shared_ptr<TopicHandle> to;
    std::uint64_t declared_us = 0;
    Seq unanswered, next;
    // It keeps the implicit topic from being released as idle while a receipt is outstanding.
    std::shared_ptr<Outbox> pin;
    std::weak_ptr<TopicHandle> publisher;
    Seq last_copy{};
  };

  void copy_published(Move& move);
  void copy_batch(Move& move, const wire::BatchView& batch);

  PeerCore& core_;
  HandleTable& handles_;
  std::map<TopicTag, Move> moves_;
};

}  // namespace boato
