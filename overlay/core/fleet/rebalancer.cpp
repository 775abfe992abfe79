// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/rebalancer.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr Duration move_poll_every = std::chrono::milliseconds{50};
constexpr unsigned move_backoff_steps = 7;
constexpr Duration move_given_up_after = std::chrono::minutes{30};
// Grants expire, and topics become healthy, without a change of the register or the directory.
constexpr Duration next_search_after = std::chrono::seconds{30};
constexpr Duration needless_search_after =
    std::chrono::minutes{10};  // if all topics were healthy and well placed
constexpr std::size_t topics_examined_at_once = 128;

}  // namespace

void Rebalancer::on_nodes_changed(Time now) {
  calm_from_ = now + peer_.config.replication.succession.grow_after;
}

void Rebalancer::sweep(Time now) {
  if (due_ != never || now < calm_from_ || peer_.nodes.storage_nodes() == 0) return;
  const std::uint64_t state =
      peer_.directory.declarations_revision() + peer_.nodes.revision() + peer_.access.digest();
  const bool is_due =
      now - searched_at_ >=
      (may_have_missed_ || peer_.access.has_authority() ? next_search_after : needless_search_after);
  if (std::exchange(searched_state_, state) == state && !is_due) return;
  may_have_missed_ = false;
  searched_at_ = now;
  unexamined_ = topics_.all().size();
  if (placer_.load_of(peer_.self.id) > 0) due_ = now;
}

void Rebalancer::on_deadline(Time now) {
  if (now < due_) return;
  due_ = never;
  if (peer_.leaving || peer_.handing_over) return move_.reset();
  if (!move_) return search(now);
  if (advance_move(now)) {
    due_ = now + move_poll_every;
    return;
  }
  // The pause is at least as long as the move, so moves take at most half of the time.
  due_ = now + std::max(peer_.config.fleet.move_every, now - move_->began);
  unexamined_ = topics_.all().size();
  move_.reset();
}

bool Rebalancer::is_healthy(const TopicState& topic) const {
  const Replication& r = *topic.replication;
  return r.succession && r.is_whole() && r.links.reachable() == r.set.size() &&
         (!topic.ordering || (topic.voter() && topic.voter()->has_committed_slot()));
}

bool Rebalancer::advance_move(Time now) {
  const TopicRecord* record = peer_.directory.find(move_->topic);
  const TopicState* topic = topics_.find(move_->topic);
  if (!record || !topic || !topic->replica() || peer_.nodes.is_absent(move_->to) ||
      now - move_->began > move_given_up_after)
    return false;
  if (record->configuration() != move_->configuration) {
    const CatchUpSurvey::Tally tally = survey_.poll(now, *record, move_->began);
    return !record->replicas.has(peer_.self.id) && !tally.lagging.empty();
  }
  if (!is_healthy(*topic)) return false;
  if (topic->replication->succession->proposing() || now < move_->propose_at) return true;
  // Another replica that lags would leave the new set without a spare vote.
  if (std::ranges::any_of(survey_.poll(now, *record, move_->began).lagging,
                          [&](const PeerId& replica) { return replica != peer_.self.id; }))
    return now - move_->began < next_search_after;
  // Several replicas may propose moves at once, and each ballot would interrupt the others for ever.
  if (const unsigned failed = move_->proposals++; failed > 0) {
    const Duration backoff = move_poll_every * (1 << std::min(failed, move_backoff_steps));
    move_->propose_at = now + peer_.rng.jitter(backoff);
  }
  std::vector<PeerId> next{record->replicas.voters().begin(), record->replicas.voters().end()};
  std::ranges::replace(next, peer_.self.id, move_->to);
  topics_.edit(*topic).replication->succession->propose_now(now, wire::ReplicaSet{next}, peer_.fx);
  return true;
}

void Rebalancer::search(Time now) {
  if (now < calm_from_) {
    searched_state_ = 0;
    return;
  }
  const auto& topics = topics_.all();
  // Nodes begin at different topics, so that two of them seldom propose a change of the same one.
  const std::size_t offset = ring_place(peer_.self.id) >> 32;
  for (std::size_t examined = 0; unexamined_ > 0 && !topics.empty(); --unexamined_) {
    const TopicState& topic = *topics[(offset + cursor_++) % topics.size()];
    const TopicRecord* record = topic.is_channel() ? nullptr : peer_.directory.find(topic.tag);
    if (!record || !topic.replica() || !record->replicas.has(peer_.self.id)) continue;
    const bool healthy = is_healthy(topic);
    const std::optional<PeerId> to = healthy ? placer_.better_host(now, *record) : std::nullopt;
    if (!healthy || to) may_have_missed_ = true;
    if (to) {
      move_ = Move{topic.tag, record->configuration(), *to, now};
      due_ = now;
      return;
    }
    if (++examined < topics_examined_at_once) continue;
    due_ = now + move_poll_every;
    return;
  }
}

}  // namespace boato
