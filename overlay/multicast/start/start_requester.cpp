// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/start/start_requester.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/roster/member_dial.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration start_answer_timeout = std::chrono::seconds{1};
constexpr Duration start_dial_wait = std::chrono::milliseconds{200};
constexpr Duration start_replica_link_wait = std::chrono::milliseconds{100};
// If all members are new, the first on the ring starts sooner, so that the others can ask it.
constexpr Duration bootstrap_wait_first = std::chrono::seconds{1};
constexpr Duration bootstrap_wait_others = std::chrono::seconds{5};
// From this age of the subscription, silence counts as declining. The linked peer may have left the topic.
constexpr Duration start_silence_max = std::chrono::seconds{20};
constexpr std::size_t start_declined_max = 32;  // After so many, no further member is dialled.
constexpr int start_dial_draws = 8;
constexpr std::size_t start_publisher_dials_max = 8;

}  // namespace

void StartRequester::request(Time now, std::optional<LinkId> preferred, Effects& fx) {
  participation_.begin_receiving(now);
  if (participation_.started()) return;
  // The parent forwards everything above the positions that it names.
  if (const LinkInfo* parent = context_.links.parent(); parent && context_.has_sponsor())
    preferred = parent->id;
  const bool waits = ask_replica(now, fx) || ask_receiver(now, preferred, fx) || dial_receiver(now, fx) ||
                     ask_publishers(now, fx) || wait_for_others(now);
  if (!waits) finish(now);
}

void StartRequester::finish(Time now) {
  participation_.finish_start();
  retry_at_ = never;
  declined_ = {};
  publishers_asked_ = false;
  positions_.repair_early_holes(now);
}

// A late answer is ignored, so a timeout below the round-trip time would never let the subscription start.
Duration StartRequester::answer_timeout(LinkId link) {
  const LinkInfo* info = context_.links.find(link);
  return rng_.jitter(std::max(start_answer_timeout, info ? 3 * info->rtt : Duration{0}));
}

// Only replicas know where the history begins, so a member that is no replica waits for a link to one.
bool StartRequester::ask_replica(Time now, Effects& fx) {
  if (!participation_.wants_history() || !context_.replicas) return false;
  const auto link = random_replica_link(context_, rng_);
  if (!link && context_.replicas->has(context_.self.id)) return false;
  asked_ = link;
  if (link) send_request(*link, fx);
  retry_at_ = now + (link ? answer_timeout(*link) : rng_.jitter(start_replica_link_wait));
  return true;
}

bool StartRequester::ask_receiver(Time now, std::optional<LinkId> preferred, Effects& fx) {
  const LinkInfo* silent = asked_ ? context_.links.find(*asked_) : nullptr;
  if (silent && now - participation_.receiving_since() >= start_silence_max) on_declined(now, silent->peer);
  const LinkInfo* first_choice = preferred ? context_.links.find(*preferred) : nullptr;
  asked_ = first_choice && !has_declined(first_choice->peer) ? preferred : pick_receiver();
  if (!asked_) return false;
  send_request(*asked_, fx);
  retry_at_ = now + answer_timeout(*asked_);
  return true;
}

bool StartRequester::dial_receiver(Time now, Effects& fx) {
  if (declined_.size() >= start_declined_max) return false;
  for (int draw = 0; draw < start_dial_draws; ++draw) {
    const MemberRecord* member = context_.roster.random(rng_, context_.self.id);
    if (!member || !context_.receives(*member) || !member->dialable || context_.links.find(member->id) ||
        context_.roster.suspected(member->id) || has_declined(member->id))
      continue;
    fx.dial(dial_member(*member));
    retry_at_ = now + rng_.jitter(start_dial_wait);
    return true;
  }
  return false;
}

// All publishers are asked at the same time. One that must be dialled is asked in on_link_up().
bool StartRequester::ask_publishers(Time now, Effects& fx) {
  if (std::exchange(publishers_asked_, true)) return false;
  publishers_awaited_ = 0;
  std::size_t dials = 0;
  for (const RingMember& entry : context_.roster.routers()) {
    const MemberRecord& member = *entry.record;
    if (member.id == context_.self.id || context_.receives(member) || has_declined(member.id)) continue;
    if (const LinkInfo* link = context_.links.find(member.id)) {
      send_request(link->id, fx);
      ++publishers_awaited_;
    } else if (member.dialable && dials < start_publisher_dials_max) {
      fx.dial(dial_member(member));
      ++dials;
      ++publishers_awaited_;
    }
  }
  if (publishers_awaited_ == 0) return false;
  retry_at_ = now + start_answer_timeout;
  return true;
}

bool StartRequester::wait_for_others(Time now) {
  const auto members = context_.receivers();
  const std::size_t others = members.size() - (context_.roster.find(context_.self.id) ? 1 : 0);
  const bool first_on_ring = !members.empty() && members.front().record->id == context_.self.id;
  const Duration wait = first_on_ring ? bootstrap_wait_first : bootstrap_wait_others;
  if (others == 0 || now - participation_.receiving_since() >= wait) return false;
  declined_.clear();
  publishers_asked_ = false;
  retry_at_ = now + rng_.jitter(start_answer_timeout / 2);
  return true;
}

// Picks a random linked receiver. The one that ignored the last request is picked only if there is no other.
std::optional<LinkId> StartRequester::pick_receiver() {
  std::optional<LinkId> chosen, silent;
  std::uint64_t candidates = 0;
  for (const WarmLink& warm : receivers_.all()) {
    const LinkInfo* link = context_.links.find(warm.link);
    if (!link || has_declined(link->peer)) continue;
    if (asked_ == warm.link)
      silent = warm.link;
    else if (rng_.below(++candidates) == 0)
      chosen = warm.link;
  }
  return chosen ? chosen : silent;
}

bool StartRequester::has_declined(const PeerId& peer) const {
  return std::ranges::find(declined_, peer) != declined_.end();
}

void StartRequester::send_request(LinkId to, Effects& fx) const {
  fx.send(to, Flow::control, wire::StartAsk{context_.tag, participation_.wants_history()});
}

bool StartRequester::accept(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx) {
  if (!participation_.starting()) return false;
  if (!well_formed_have(tell.streams)) {
    refuse_malformed(context_, from, fx);
    return false;
  }
  if (asked_ == from.id) {
    retry_at_ = now + start_answer_timeout;  // The remaining pages may never arrive.
    server_.raise_mark({tell.generation, tell.mark});
    return true;
  }
  // Any other peer may supply the position of its own stream only, and cannot finish the start.
  HaveReader reader{tell.streams};
  HaveEntry entry;
  return tell.more && reader.next(entry) &&
         entry.tag == stream_tag_in(context_, {from.peer, from.incarnation}) && !reader.next(entry);
}

void StartRequester::on_declined(Time now, const PeerId& peer) {
  if (!participation_.starting() || has_declined(peer)) return;
  declined_.push_back(peer);
  if (retry_at_ == never) return;
  // The next attempt follows as soon as no other answer is outstanding.
  if (publishers_asked_ && publishers_awaited_ > 1)
    --publishers_awaited_;
  else
    retry_at_ = std::min(retry_at_, now);
}

void StartRequester::on_link_up(const LinkInfo& link, Effects& fx) const {
  if (!participation_.starting() || !publishers_asked_) return;
  const MemberRecord* member = context_.roster.find(link.peer);
  if (member && !context_.roster.is_leaf(*member) && !context_.receives(*member)) send_request(link.id, fx);
}

void StartRequester::on_link_down(Time now, LinkId link) {
  if (asked_ != link) return;
  asked_.reset();
  if (retry_at_ != never) retry_at_ = now;
}

void StartRequester::on_deadline(Time now, Effects& fx) {
  if (retry_at_ > now || participation_.started()) return;
  retry_at_ = never;
  request(now, std::nullopt, fx);
}

}  // namespace boato
