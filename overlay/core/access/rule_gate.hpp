// SPDX-License-Identifier: Apache-2.0
// Holds a leaf's frames back until it has the rules that decide about them. Every check behind the gate thus
// sees a subject's rules or their true absence. The frames of a link keep their order.
#pragma once

#include "overlay/core/access/rule_scope.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class RuleGate {
 public:
  struct HeldFrame {
    LinkId link;
    Flow flow{};  // of an outgoing frame
    std::vector<std::byte> bytes;
    EventRef body;  // empty: it is part of `bytes`
  };

  RuleGate(PeerContext& peer, RuleScope& scope) : peer_{peer}, scope_{scope} {}

  // True: the frame waits here.
  [[nodiscard]] bool hold(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind) {
    return peer_.access.is_partial() && hold_at_leaf(now, from, frame, kind);
  }
  // A received frame that has waited, and can be handled now.
  [[nodiscard]] std::optional<HeldFrame> take_ready(Time now);
  // Takes the payloads for peers with unknown rules out of the pending frames, and puts back the others.
  void hold_sends(Time now);
  // True: hold_sends() has something to put back.
  [[nodiscard]] bool has_ready_sends() const {
    return !outgoing_.empty() && sends_seen_ != scope_.revision();
  }
  void on_link_down(LinkId link);

 private:
  struct Queue {
    std::deque<HeldFrame> frames;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool hold_at_leaf(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind);
  [[nodiscard]] bool has_rules_for(Time now, const LinkInfo& from, const Frame& frame);
  void push(Queue& queue, HeldFrame frame);
  void release_sends(Time now);

  PeerContext& peer_;
  RuleScope& scope_;
  std::map<LinkId, Queue> incoming_, outgoing_;
  std::vector<PeerId> subjects_;
  std::uint64_t frames_seen_ = 0, sends_seen_ = 0;  // revisions of the scope at which nothing was ready
};

}  // namespace boato
