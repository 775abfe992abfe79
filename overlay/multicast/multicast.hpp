// SPDX-License-Identifier: Apache-2.0
// Spreads the events of one topic and repairs what is missing. It knows events as numbers and bytes, and
// returns new ones to the caller, who decides their delivery order.
// This class only composes the parts that docs/design/multicast.md lists. Each part documents its methods.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/leaves/leaf_feeder.hpp"
#include "overlay/multicast/publish/batch_sender.hpp"
#include "overlay/multicast/receive/cast_relay.hpp"
#include "overlay/multicast/receive/frontier_sync.hpp"
#include "overlay/multicast/repair/pull_server.hpp"
#include "overlay/multicast/selective/orphan_recovery.hpp"
#include "overlay/multicast/selective/vouch_server.hpp"
#include "overlay/multicast/start/start_requester.hpp"
#include "overlay/multicast/tree/fingers.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class LossJudge;

struct MulticastCounts {
  std::uint64_t received = 0, duplicates = 0, lost = 0;
};

class Multicast {
 public:
  Multicast(const MulticastContext& context, CastLedger& ledger, Rng rng);
  ~Multicast();
  // The parts refer to each other, so the object stays in place.
  Multicast(const Multicast&) = delete;
  Multicast& operator=(const Multicast&) = delete;

  // --- Membership and configuration.

  // The roster is ready, so the mesh and the fingers are maintained from here on.
  void start(Time now);
  void leave(Effects& fx);
  // Makes this peer a guest that publishes through the member at `entry`.
  void set_entry(Time now, std::optional<LinkId> entry, Effects& fx);
  void set_retention(Duration retention);
  void set_age_limit(Duration limit) { context_.retain_for = limit; }
  void set_kept(const KeptStreams* kept);
  void set_gate(BatchIntake::Gate gate) { intake_.set_gate(std::move(gate)); }
  void set_left_to_replica(Puller::LeftToReplica test) { puller_.set_left_to_replica(std::move(test)); }
  void set_memory(VouchServer::ReadMemory read) { vouch_server_.set_memory(std::move(read)); }
  // Retires a stream and drops its cached events. The caller's other users of the index must forget it.
  void retire(Time now, StreamIndex stream);

  // --- Stream starts.

  // Keeps batches that arrive before the start. Other members may send before the own roster is ready.
  void begin_receiving(Time now) { participation_.begin_receiving(now); }
  // Begins to receive and requests the start positions, first from `preferred`.
  void request_start(Time now, std::optional<LinkId> preferred, Effects& fx) {
    start_requester_.request(now, preferred, fx);
  }
  // This peer has created the topic.
  void on_created(Time now) { start_server_.on_created(now); }
  // A replica starts at what it has stored, and must get everything above.
  void start_from_store(Time now);
  void stop_receiving();
  // It takes effect with the next request for start positions.
  void want_history(bool wanted = true, Time owed_since = never) {
    participation_.want_history(wanted, owed_since);
  }
  [[nodiscard]] bool wants_history() const { return participation_.wants_history(); }
  [[nodiscard]] bool receiving() const { return participation_.receiving(); }
  // The link leads to a guest that cannot reach every receiver, in a reliable topic without replicas.
  [[nodiscard]] bool is_only_way_for(const LinkInfo& from) const;
  [[nodiscard]] bool started() const { return participation_.started(); }
  [[nodiscard]] bool awaits_start(LinkId from) const { return start_requester_.awaits(from); }
  std::optional<StreamIndex> start_late_stream(Time now, StreamTag tag, Seq upto, Duration within) {
    return start_positions_.start_late(now, tag, upto, within);
  }
  [[nodiscard]] Seq acknowledged_upto() const { return send_log_.acknowledged_upto(); }
  void on_joiner(Time now, const PeerId& peer) { start_server_.on_joiner(now, peer); }
  void set_first_waiting(std::function<Seq(StreamIndex)> read) {
    start_server_.set_first_waiting(std::move(read));
  }
  void raise_mark(const StartMark& value) { start_server_.raise_mark(value); }
  [[nodiscard]] std::uint64_t mark() const { return start_server_.mark().number; }
  [[nodiscard]] std::uint64_t mark_generation() const { return start_server_.mark().generation; }
  [[nodiscard]] std::set<StreamTag>& streams_beyond_mark() { return start_server_.streams_beyond_mark(); }
  void on(Time now, const LinkInfo& from, const wire::StartAsk& m, Effects& fx);
  template <class StartAt>
  void on(Time now, const LinkInfo& from, const wire::StartTell& m, Effects& fx, StartAt&& start_at) {
    if (participation_.started()) return detector_.on(now, from, m, fx);
    start_requester_.on(now, from, m, fx, std::forward<StartAt>(start_at));
  }

  // --- Publishing.

  // Null: another process publishes with this identity.
  const Arrived* publish(Time now, const wire::BatchView& batch, const EventRef& bytes, bool flood,
                         Effects& fx) {
    return sender_.publish(now, batch, bytes, flood, fx);
  }
  [[nodiscard]] bool await_receipts(Seq upto) { return send_log_.await_receipts(upto); }
  void send_pending(Time now, Effects& fx) { sender_.send_pending(now, fx); }
  // The child has not acknowledged the duty in time, and nobody else can bring it the batch.
  void remind(const LinkInfo& child, const Duty& duty, Effects& fx);
  void reroute(Time now, Duty duty, Effects& fx) { sender_.reroute(now, std::move(duty), fx); }
  void on_acknowledged(const Duty& duty, Effects& fx) {
    send_log_.on_acknowledged(wire::view_of(duty.batch.bytes()), router_.selective(), fx);
  }
  // No other member may read the batch.
  void on_unreadable(const Duty& duty, Effects& fx);
  [[nodiscard]] std::uint64_t unacknowledged() const { return send_log_.unacknowledged(); }
  [[nodiscard]] StreamTag own_tag() const { return context_.own_tag; }

  // --- Receiving. Null: the batch has no new event. An invalid batch closes the link.

  const Arrived* on(Time now, const LinkInfo& from, const wire::Cast& m, const EventRef& batch, bool flood,
                    Effects& fx) {
    return relay_.on(now, from, m, batch, flood, fx);
  }
  const Arrived* on(Time now, const LinkInfo& from, const wire::CastTo& m, const EventRef& batch,
                    Effects& fx) {
    return relay_.on(now, from, m, batch, fx);
  }
  const Arrived* on(Time now, const LinkInfo& from, const wire::Repair& m, const EventRef& batch,
                    Effects& fx) {
    return intake_.on(now, from, m, batch, fx);
  }
  [[nodiscard]] const Arrived* last_received() const { return intake_.last_received(); }
  bool verify_last_received(const LinkInfo& from, Effects& fx) {
    return intake_.verify_for_storing(from, fx);
  }
  bool verify(const wire::BatchView& batch, Effects& fx) { return signatures_.verify(batch, fx); }
  void forward_sequenced(Time now, StreamTag stream, SeqRange events, Effects& fx) {
    relay_.forward_sequenced(now, stream, events, fx);
  }

  // --- Repair.

  [[nodiscard]] LossJudge& judge() { return *judge_; }
  [[nodiscard]] const LossJudge& judge() const { return *judge_; }
  [[nodiscard]] bool is_cause_lost(Time now, StreamTag stream, Seq cause, Effects& fx) {
    return detector_.is_cause_lost(now, stream, cause, fx);
  }
  // The events of the stream up to here exist, because the sequencer has proposed or committed them.
  void expect(Time now, StreamTag tag, Seq upto);
  // An event that is here waits for this one, which may have been filtered.
  void hurry(Time now, StreamTag tag, Seq awaited) {
    if (const auto stream = sparse_.expect(now, tag)) voucher_.hurry(now, *stream, awaited);
  }
  void on(Time now, const LinkInfo& from, const wire::Have& m, Effects& fx) {
    detector_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::Rumour& m, Effects& fx) {
    detector_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::Abstention& m, Effects& fx) {
    detector_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::HaveNot& m, Effects& fx) {
    detector_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::Expired& m, Effects& fx) {
    detector_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo&, const wire::Coming& m, Effects&) { puller_.on_bulky(now, m.bytes); }
  void on(Time now, const LinkInfo& from, const wire::Pull& m, Effects& fx) {
    pull_server_.on(now, from, m, fx);
  }
  // A replica completes the answer to a PULL from its store.
  [[nodiscard]] const PullServer& pull_server() const { return pull_server_; }

  void on(Time now, const LinkInfo& from, const wire::Mesh& m, Effects& fx) { sync_.on(now, from, m, fx); }
  void on(Time now, const LinkInfo& from, const wire::Frontiers& m, Effects& fx) {
    sync_.on(now, from, m, fx);
  }
  [[nodiscard]] bool comparable() const { return sync_.comparable(); }
  [[nodiscard]] StreamSet::Among shared_with(const PeerId& peer) const { return sync_.shared_with(peer); }
  void compare(Time now, LinkId with, Effects& fx) { sync_.compare(now, with, fx); }
  [[nodiscard]] std::optional<LinkId> pick_partner(std::uint64_t round, Effects& fx) {
    return sync_.pick_partner(round, fx);
  }

  // --- Content routing and gap verification.

  [[nodiscard]] bool routes_targets() const { return router_.routes_targets(); }
  [[nodiscard]] bool is_filtered() const { return sparse_.is_filtered(); }
  // Why publishers may send this member every event, whatever its filter is. Empty: they do not.
  [[nodiscard]] std::string obstacle_to_routing() const;
  [[nodiscard]] bool awaits_questions(Time now) const { return voucher_.awaits_questions(now); }
  [[nodiscard]] bool delays_sending() const { return summaries_.delays_sending(); }
  const std::string& set_own_summary(const FilterSummary& summary) { return summaries_.set_own(summary); }
  void on(Time, const LinkInfo& from, const wire::SummaryAsk& m, Effects& fx) { summaries_.on(from, m, fx); }
  void on(Time now, const LinkInfo& from, const wire::SummaryPart& m, Effects& fx) {
    summaries_.on(now, from, m, fx);
  }
  [[nodiscard]] bool selective() const { return router_.selective(); }
  [[nodiscard]] bool needs_divisible_batch() const { return router_.needs_divisible_batch(); }
  [[nodiscard]] bool matches_self(Bytes batch, Seq seq) { return router_.matches_self(batch, seq); }
  [[nodiscard]] const std::vector<const MemberRecord*>& matching_members(const wire::EventView& event,
                                                                         std::string_view where) {
    return router_.matching_members(event, where);
  }
  // True: the filter has changed.
  bool on_own_entry_changed(Time now) { return sparse_.on_own_entry_changed(now); }
  void on(Time now, const LinkInfo& from, const wire::News& m, Effects&) { sparse_.on(now, from, m); }
  void on(Time now, const LinkInfo& from, const wire::Vouched& m, const EventRef& body, Effects& fx) {
    sparse_.on(now, from, m, body, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::Offer& m, Effects& fx) {
    orphans_.on(now, from, m, fx);
  }
  void on(Time now, const LinkInfo& from, const wire::Vouch& m, const EventRef& body, Effects& fx) {
    if (m.to == context_.own_place()) summaries_.need(now, fx);
    vouch_server_.on(now, from, m, body, fx);
  }
  // The store has completed a read of VouchServer::store_reader.
  void on_store_read(Time now, const StreamSpan& span, const ReadAnswer& answer, Effects& fx) {
    vouch_server_.on_store_read(now, span, answer, fx);
  }
  // The caller passes these on to the delivery queue.
  [[nodiscard]] std::span<const Voucher::Moved> moved() const { return sparse_.moved(); }
  [[nodiscard]] std::optional<SeqRange> filtered_before(StreamIndex stream, Seq event) const {
    return voucher_.filtered_before(stream, event);
  }
  [[nodiscard]] std::vector<FilteredRun> take_filtered() { return voucher_.take_filtered(); }
  [[nodiscard]] bool may_start_too_low() const { return start_positions_.may_be_too_low(); }
  [[nodiscard]] bool take_unconfirmed_loss() { return puller_.unconfirmed().take_unreported(); }
  void report_unproven(Time now, LossCause cause, Effects& fx) {
    start_positions_.report_unproven(now, cause, fx);
  }
  void clear_moved() { sparse_.clear_moved(); }
  void on_absence(Time now, Time since) { sparse_.on_absence(now, since); }
  [[nodiscard]] Time orphans_revealed_at() const { return sparse_.orphans_revealed_at(); }

  // --- Links, members and time.

  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_link_down(Time now, LinkId link);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  void on_lag_ended(Time now, LinkId link, Effects& fx) {
    sync_.on_lag_ended(now, link, fx);
    feeder_.on_lag_ended(link);
  }
  void on_member_joined(Time now, const PeerId& peer, Effects& fx);
  void on_member_changed(Time now, const PeerId& peer, Effects& fx);
  void on_member_left(Time now, Effects& fx) { retransmitter_.complete_if_alone(now, fx); }
  [[nodiscard]] Time next_deadline() const;
  // `repairs_waiting`: answers to PULL have arrived and are not processed yet, so no request is repeated.
  // The ranges that are given up go to `lost`, and the caller reports them as gaps.
  void on_deadline(Time now, bool repairs_waiting, Effects& fx, std::vector<Puller::Lost>& lost);

  // --- Inspection.

  [[nodiscard]] bool uses(LinkId link) const {
    return mesh_.has(link) || fingers_.uses(link) || caster_.entry() == link;
  }
  // The flags wire::view_mesh and wire::view_finger of the link.
  [[nodiscard]] std::uint32_t roles(LinkId link) const;
  [[nodiscard]] LeafFeeder& feeder() { return feeder_; }
  // Accounts for announcements of an order channel whose numbers have come with a poll.
  void pass_announcements(Time now, const HaveEntry& entry) {
    static_cast<void>(sparse_.on_parent(now, entry, 0));
  }
  // This leaf's parent has admitted it.
  void set_parent(Time now, LinkId parent, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::LeafFrontiers& m, Effects& fx);
  // Sends a batch of an earlier incarnation of this peer to all members.
  void send_earlier(Time now, const EventRef& batch, Effects& fx);
  [[nodiscard]] const Caster& caster() const { return caster_; }
  [[nodiscard]] const Mesh& mesh() const { return mesh_; }
  [[nodiscard]] const Fingers& fingers() const { return fingers_; }
  [[nodiscard]] const Puller& puller() const { return puller_; }
  [[nodiscard]] MulticastCounts counts() const {
    return {intake_.received(), intake_.duplicates(), detector_.lost() + sparse_.lost()};
  }
  void check_invariants() const;

 private:
  // A part uses only the parts that are declared before it.
  MulticastContext context_;
  Rng rng_;
  Participation participation_;
  BatchSignatures signatures_;
  SendLog send_log_;

  Caster caster_;
  Mesh mesh_;
  Fingers fingers_;
  std::unique_ptr<LossJudge> judge_;  // A pointer, so that only its users depend on its header.
  Puller puller_;
  PullServer pull_server_;

  SummaryExchange summaries_{context_};
  Courier courier_;
  Voucher voucher_;
  ContentRouter router_;
  SparseStreams sparse_;
  VouchServer vouch_server_;
  OrphanRecovery orphans_;

  StartServer start_server_;
  StartPositions start_positions_;
  StartRequester start_requester_;

  BatchIntake intake_;
  CastRelay relay_;
  LossDetector detector_;
  FrontierSync sync_;

  SelectiveSender selective_sender_;
  Retransmitter retransmitter_;
  BatchSender sender_;
  LeafFeeder feeder_;
};

}  // namespace boato
