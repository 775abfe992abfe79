// SPDX-License-Identifier: Apache-2.0
// Requests the payloads of a reader's next runs from the replicas, and puts the answers into its buffer.
// One request is open at a time. Link zero leads to this peer's own replica.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/past/answer_match.hpp"
#include "overlay/past/answer_timer.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/expiry_claims.hpp"
#include "overlay/past/numbered_context.hpp"
#include "overlay/past/payload_buffer.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/past/run_queue.hpp"
#include "overlay/stream/stream_set.hpp"

#include <bitset>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class PayloadFetcher {
 public:
  static constexpr Duration retry_after = std::chrono::milliseconds{100};

  PayloadFetcher(const NumberedContext& context, ReaderId id, const RunQueue& queue, PayloadBuffer& buffer)
      : context_{context}, id_{id}, queue_{queue}, buffer_{buffer} {}

  // Ends a request that has timed out. Returns when the next one may be sent.
  Time next_request_at(Time now);
  // The queue must not be empty. Returns when to look again.
  Time request(Time now, const StreamSet& streams, std::size_t buffer_max, Effects& fx);

  // False: the answer is malformed or forged.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void cancel() { asked_.reset(); }
  // The reader waits for another event now.
  void on_progress();
  void on_backpressure() { window_.on_backpressure(); }
  void release_unused_budget();

  [[nodiscard]] bool awaits(LinkId link) const { return asked_ == link; }
  [[nodiscard]] bool has_long_window() const { return window_.bytes() > 0; }
  // A replica has answered without the next event.
  [[nodiscard]] bool was_denied() const { return denied_by_.any(); }
  [[nodiscard]] std::size_t reachable_replicas() const;

 private:
  [[nodiscard]] StreamTag tag_of_stream(const PeerId& publisher, Incarnation incarnation) const;
  [[nodiscard]] std::optional<StreamKey> find_key(StreamTag stream, const StreamSet& streams);
  [[nodiscard]] std::vector<StreamSpan> missing_spans(const StreamSet& streams, std::size_t buffer_max);
  [[nodiscard]] std::optional<LinkId> choose_replica();
  [[nodiscard]] std::string unnamed_streams(const StreamSet& streams);
  [[nodiscard]] bool note_unknown(StreamTag stream, const PeerId& replica, std::uint64_t configuration);
  void expire_forgotten();
  void expire(StreamTag stream, Seq upto);
  void extend_timeout(Time now) { timeout_ = now + timer_.timeout(*asked_); }
  void end_request(Time now, const LinkInfo& from, bool has_helped, bool denies);

  const NumberedContext& context_;
  const ReaderId id_;
  const RunQueue& queue_;
  PayloadBuffer& buffer_;
  ReadWindow window_{context_.config.budget};
  AnswerTimer timer_{2 * context_.config.again_after};
  AnswerMatch match_;
  ExpiryClaims claims_{context_.set, context_.links, context_.self.id};
  std::optional<LinkId> asked_;
  Time timeout_{}, pause_until_{};
  bool answer_has_news_ = false, answer_is_empty_ = true;
  bool answer_has_claim_ = false;  // It names events from before the replica's start.
  bool has_timed_out_ = false;     // The distant replicas then take their turns too.
  bool own_store_lacks_ = false;
  bool asks_next_only_ = false;  // A replica has lacked the next event.
  std::bitset<wire::voters_max> denied_by_;
  std::map<StreamTag, std::bitset<wire::voters_max>> unknown_at_;
  std::uint64_t unknown_in_ = 0;  // the configuration of those replicas
  std::size_t turn_ = 0;
  std::size_t claimed_in_row_ = 0;  // Answers that had nothing but such a claim.
};

}  // namespace boato
