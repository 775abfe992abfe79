// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/outage_check.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

// Within this time, the host of an ended node refuses a connection, and a reachable node links again.
constexpr Duration nodes_answer_within = std::chrono::seconds{2};
constexpr std::size_t unreached_nodes_max = 64;
// A restarted neighbour has met the other nodes by then.
constexpr Duration outage_queried_after = std::chrono::seconds{4};
// A longer pause between two sweeps means that the process was suspended.
constexpr Duration outage_sweep_pause_max = std::chrono::seconds{4};
// Release 0.4.0 does not answer.
constexpr Duration outage_judged_after = std::chrono::seconds{8};

std::uint64_t whole_ms(Duration span) {
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(span).count());
}

}  // namespace

void OutageCheck::start(Time now) {
  started_at_ = in_touch_at_ = now;
  for (const auto& [id, node] : peer_.nodes.all())
    if (node.up() || id == peer_.self.id) stored_runs_.push_back({id, node.incarnation});
  first_contact_.start(now, peer_.self.role != NodeRole::program && remembers_other_nodes());
}

bool OutageCheck::remembers_other_nodes() const {
  return std::ranges::any_of(stored_runs_, [&](const Run& run) { return run.peer != peer_.self.id; });
}

bool OutageCheck::is_away(Time now) const {
  const bool needs_neighbour = peer_.self.role == NodeRole::program && peer_.membership.has_seeds();
  return peer_.reach.is_out_of_touch(now) || peer_.reach.is_outside_majority() || peer_.reach.cut_off() ||
         (needs_neighbour && peer_.membership.active().empty());
}

void OutageCheck::note_unreached_nodes(Time now) {
  may_be_split_ = may_be_split_ || peer_.reach.has_silent_nodes();
  for (const auto& [id, node] : peer_.nodes.all()) {
    if (unreached_.size() >= unreached_nodes_max) return;
    if (id == peer_.self.id || node.gone() || peer_.links.find(id)) continue;
    may_be_split_ = may_be_split_ || (node.up() && now - in_touch_at_ >= nodes_answer_within);
    if (std::ranges::count(unreached_, id, &Run::peer) == 0) unreached_.push_back({id, node.incarnation});
  }
}

bool OutageCheck::still_runs(const Run& run) const {
  if (const LinkInfo* link = peer_.links.find(run.peer)) return link->incarnation == run.incarnation;
  const NodeEntry* node = peer_.nodes.find(run.peer);
  return run.peer != peer_.self.id && node && node->up() && node->incarnation == run.incarnation;
}

void OutageCheck::sweep(Time now) {
  const bool is_node = peer_.self.role != NodeRole::program;
  const bool was_suspended =
      !has_outage_ && !neighbours_.empty() && now - in_touch_at_ >= outage_sweep_pause_max;
  if (is_away(now) || was_suspended) {
    has_outage_ = true;
    has_asked_ = false;
    returned_at_ = never;
    if (is_node) note_unreached_nodes(now);
  } else if (has_outage_) {
    returned_at_ = std::min(returned_at_, now);
    const Duration wait = is_node               ? nodes_answer_within
                          : neighbours_.empty() ? Duration{0}
                                                : outage_judged_after;
    if (now >= returned_at_ + wait)
      end_outage(now, returned_at_ - in_touch_at_);
    else if (now >= returned_at_ + outage_queried_after && !std::exchange(has_asked_, true))
      ask(now);
  } else {
    note_in_touch(now);
  }
}

// A program can lose its only neighbour, and gain another, between two sweeps.
void OutageCheck::on_neighbours_changed(Time now) {
  if (peer_.self.role == NodeRole::program && !peer_.leaving) sweep(now);
}

void OutageCheck::note_in_touch(Time now) {
  in_touch_at_ = now;
  neighbours_.clear();
  for (const ActivePeer& neighbour : peer_.membership.active())
    if (const LinkInfo* link = peer_.links.find(neighbour.link))
      neighbours_.push_back({link->peer, link->incarnation});
}

// A former neighbour can also account for its own restart.
void OutageCheck::ask(Time now) {
  const LinkInfo* asked = nullptr;
  wire::OutageQuery query{.since_ms = whole_ms(now - in_touch_at_)};
  for (const ActivePeer& neighbour : peer_.membership.active()) {
    const LinkInfo* link = peer_.links.find(neighbour.link);
    if (!link || (link->flags & wire::flag_guest) != 0) continue;
    asked = link;
    const auto former = std::ranges::find(neighbours_, link->peer, &Run::peer);
    if (former == neighbours_.end()) continue;
    query.last_run = former->incarnation;
    break;
  }
  if (!asked) return;
  queried_outage_ = in_touch_at_;
  peer_.fx.send(asked->id, Flow::control, query);
}

void OutageCheck::on(Time now, const LinkInfo& from, const wire::OutageQuery& message) {
  const std::uint64_t uptime_ms = whole_ms(now - started_at_);
  const bool follows_last_run = std::ranges::count(stored_runs_, Run{peer_.self.id, message.last_run}) > 0;
  const bool has_witness = std::ranges::any_of(stored_runs_, [&](const Run& run) { return still_runs(run); });
  const bool has_lost_traces =
      traces_lost_at_ != never && whole_ms(now - traces_lost_at_) <= message.since_ms;
  const bool is_only_node = follows_last_run && peer_.nodes.present() == 1;
  const bool has_memory = uptime_ms >= message.since_ms || is_only_node || (follows_last_run && has_witness);
  // The hosts of the seeds have shown that no node ran there, and no other node is known to have run.
  const bool had_no_overlay = message.saw_no_silence && !remembers_other_nodes();
  const bool is_unbroken = (has_memory || had_no_overlay) && !has_lost_traces;
  if (is_unbroken && message.is_first_contact && !first_contact_.is_judged()) return;
  peer_.fx.send(from.id, Flow::control,
                wire::OutageAnswer{.is_unbroken = is_unbroken,
                                   .running_ms = is_only_node ? uptime_ms : message.since_ms,
                                   .is_first_contact = message.is_first_contact});
}

void OutageCheck::judge_first_contact(Time now, bool is_unbroken) {
  if (first_contact_.is_judged()) return;
  first_contact_.on_answer();
  if (is_unbroken) return;
  if (traces_lost_at_ == never) traces_lost_at_ = first_contact_.time();
  if (first_contact_.had_subscribers()) absences_.on_traces_lost(now, started_at_, AbsenceWatch::Traces::all);
}

void OutageCheck::on(Time now, const LinkInfo& from, const wire::OutageAnswer& message) {
  if ((from.flags & wire::flag_guest) != 0) return;
  if (message.is_first_contact) return judge_first_contact(now, message.is_unbroken);
  const Time since = std::exchange(queried_outage_, never);
  if (since == never) {
    const std::chrono::milliseconds span{std::min(message.running_ms, whole_ms(now - started_at_))};
    if (!message.is_unbroken) absences_.on_traces_lost(now, now - span, AbsenceWatch::Traces::all);
    return;
  }
  if (!message.is_unbroken) absences_.on_traces_lost(now, since, AbsenceWatch::Traces::all);
  if (!has_asked_ || since != in_touch_at_) return;
  const std::chrono::milliseconds running{std::min(message.running_ms, whole_ms(returned_at_ - since))};
  end_outage(now, running);
}

// A lease is renewed when a third has passed, and an outage is noticed some seconds after it has begun.
void OutageCheck::end_outage(Time now, Duration unobserved) {
  // A node that still runs is no witness for one that has restarted, since they may not have been linked.
  if (may_be_split_ && !std::ranges::all_of(unreached_, [&](const Run& run) { return still_runs(run); })) {
    traces_lost_at_ = now;
    absences_.on_traces_lost(now, in_touch_at_, AbsenceWatch::Traces::all);
    // Those who were linked throughout have noticed no outage if this node was in the older half of a split.
    for (const LinkInfo& link : peer_.links.all())
      if (!peer_.nodes.find(link.peer) && link.since <= in_touch_at_)
        peer_.fx.send(link.id, Flow::control, wire::OutageAnswer{false, whole_ms(now - in_touch_at_)});
  }
  if (unobserved >= peer_.config.directory.lease_min / 2)
    absences_.on_traces_lost(now, in_touch_at_, AbsenceWatch::Traces::of_implicit_topics);
  has_outage_ = has_asked_ = may_be_split_ = false;
  unreached_.clear();
  note_in_touch(now);
  returned_at_ = never;
}

}  // namespace boato
