// SPDX-License-Identifier: Apache-2.0
// Forwards a topic's events from a parent to its leaves, each stream in its order.
//
// A leaf gets only what it wants, and LEAF_FRONTIERS names the numbers in between. Links lose nothing, so a
// leaf repairs only what it missed before it attached, while its link lagged, or what the parent lacks
// itself.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/start/start_server.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"

#include <functional>
#include <map>
#include <vector>

namespace boato {

class LossJudge;

class LeafFeeder {
 public:
  // The streams whose events a batch of the order channel numbers.
  using NumberedStreams = std::vector<StreamTag> (*)(const wire::BatchView&);

  LeafFeeder(const MulticastContext& context, CastLedger& ledger, BatchSignatures& signatures,
             ContentRouter& router, const LossJudge& judge, const StartServer& starts)
      : context_{context},
        ledger_{ledger},
        signatures_{signatures},
        router_{router},
        judge_{judge},
        starts_{starts} {}

  void set_numbered_streams(NumberedStreams read) { numbered_streams_ = read; }
  // Also call it when the leaf's entry changes. `stream` is the leaf's own one in the application's topic.
  void attach(const LinkInfo& link, const MemberRecord& entry, StreamTag stream, bool resumes, Effects& fx);
  void detach(const PeerId& leaf);
  [[nodiscard]] bool has_leaves() const { return !leaves_.empty(); }
  void on_batch(Time now, StreamIndex stream, Effects& fx) {
    if (!leaves_.empty()) advance(now, stream, false, fx);
  }
  // A lagging link has refused frames, so its leaf is told the head of each stream.
  void on_lag_ended(LinkId link);
  // Call it every second.
  void sweep(Time now, Effects& fx);

 private:
  struct Leaf {
    LinkId link;
    StreamTag stream;
    std::uint16_t filter = 0;  // 0: it gets no events
    std::uint64_t epoch = 0;   // Its filter has been applied since then.
    bool has_missed = false;
    bool polls = false;  // It asks for the skipped events when it has their sequence numbers.
  };
  struct Progress {
    Seq head;  // All leaves have been served up to here.
    Seq stuck_at{UINT64_MAX};
    std::map<std::uint64_t, Seq> heads;  // before the first batch of each epoch
    std::map<std::uint64_t, Seq> told;   // by the leaf's place

    // The newest events, of which none was for the leaf. The range may be empty.
    [[nodiscard]] SeqRange skipped(std::uint64_t place, const Leaf& leaf, Seq upto) const;
  };

  void advance(Time now, StreamIndex index, bool passes_holes, Effects& fx);
  void feed(Time now, StreamTag stream, Progress& progress, const CachedBatch& cached, Effects& fx);
  [[nodiscard]] std::vector<Audience> audiences(const wire::BatchView& batch);
  void cast(Time now, const LinkInfo& to, const EventRef& batch, std::uint8_t hops, Effects& fx);
  void pass_hole(StreamTag stream, Progress& progress, Seq upto, Effects& fx);
  void report_skipped(std::optional<StreamTag> only, Effects& fx);
  void report_heads(const Leaf& leaf, Effects& fx) const;
  void send(const Leaf& leaf, Bytes streams, Flow flow, Effects& fx) const;
  [[nodiscard]] bool follows(const Leaf& leaf) const { return leaf.filter != 0 || context_.to_all; }

  const MulticastContext& context_;
  CastLedger& ledger_;
  BatchSignatures& signatures_;
  ContentRouter& router_;
  const LossJudge& judge_;
  const StartServer& starts_;
  NumberedStreams numbered_streams_ = nullptr;
  std::map<std::uint64_t, Leaf> leaves_;  // by place
  std::map<StreamTag, Progress> streams_;
  std::uint64_t epoch_ = 0;
  Time report_at_{};
};

}  // namespace boato
