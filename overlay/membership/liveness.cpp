// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/liveness.hpp"

#include "overlay/base/mutant.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration late_step = std::chrono::milliseconds{100};

// The start of an upload overflows the queue of a thin link, before any link counts as congested. Links
// over loopback are no exception, because they may lead into a tunnel.
bool is_hit_by_upload(const Self& self, const LinkTable& links, const LinkInfo& link) {
  return link.transfer.is_receiving || std::ranges::any_of(links.all(), [&](const LinkInfo& other) {
           return other.id != link.id && !other.transfer.sent.empty() && other.last_heard > link.last_heard &&
                  (self.role != NodeRole::storage || link.shares_way_with(other));
         });
}

}  // namespace

Liveness::Liveness(const MembershipConfig& config, const Self& self, const LinkTable& links)
    : config_{config}, self_{self}, links_{links} {}

Liveness::State* Liveness::find(LinkId link) { return const_cast<State*>(std::as_const(*this).find(link)); }

// Unless a link is just coming or going, states lie as the links do, whose search has warmed the cache.
const Liveness::State* Liveness::find(LinkId link) const {
  if (const std::size_t same = links_.index_of(link); same < states_.size() && states_[same].link == link)
    return &states_[same];
  const auto at = std::ranges::lower_bound(states_, link, {}, &State::link);
  return at != states_.end() && at->link == link ? &*at : nullptr;
}

// Both ends ping once at the start: each learns the round trip.
void Liveness::on_link_up(Time now, const LinkInfo& link) {
  if (find(link.id)) return;
  State state;
  state.link = link.id;
  states_.insert(std::ranges::lower_bound(states_, link.id, {}, &State::link), state);
  next_check_ = std::min(next_check_, now);
}

void Liveness::on_link_down(LinkId link) {
  if (State* state = find(link)) states_.erase(states_.begin() + (state - states_.data()));
}

void Liveness::set_active(LinkId link, bool active) {
  State* state = find(link);
  if (!state || state->active == active) return;
  state->active = active;
  if (active) look_at_once(*state);
}

void Liveness::set_busy(LinkId link, bool busy, bool watched) {
  State* state = find(link);
  if (!state) return;
  if (!std::exchange(state->watched, watched) && watched) look_at_once(*state);
  if (state->busy == busy) return;
  state->busy = busy;
  const LinkInfo* info = links_.find(link);
  state->tell = !info || info->keep_alive == Duration{0};
  look_at_once(*state);
}

bool Liveness::busy(LinkId link) const {
  const State* state = find(link);
  return state && state->busy;
}

void Liveness::set_used_there(LinkId link, bool used) {
  if (State* state = find(link)) state->used_there = used;
}

bool Liveness::used_there(LinkId link) const {
  const State* state = find(link);
  return state && state->used_there;
}

bool Liveness::gave_up(LinkId link) const {
  const State* state = find(link);
  return state && state->stage == Stage::ended;
}

void Liveness::doubt(LinkId link) {
  State* state = find(link);
  if (!state || state->doubted) return;
  state->doubted = true;
  look_at_once(*state);
}

void Liveness::on_work(LinkId link) {
  if (State* state = find(link)) look_at_once(*state);
}

Duration Liveness::on_pong(Time now, LinkId link, std::uint32_t token) {
  State* state = find(link);
  if (!state || token == 0 || token != state->token) return Duration{0};
  state->token = 0;
  if (health_ > 1) {
    --health_;
    for (State& other : states_)  // who is waited for has less time now
      if (other.stage != Stage::calm) other.due = Time{};
  }
  const Duration most = BOATO_MUTANT(106) ? Duration{std::chrono::minutes{1}} : config_.answer_most;
  const auto sample = std::clamp<std::int64_t>((now - state->sent).count(), 1, most.count());
  // Jacobson and Karels 1988: an eighth of the difference into the mean, a quarter into the deviation.
  if (state->rtt_us == 0) {
    state->rtt_us = static_cast<std::uint32_t>(sample);
    state->rtt_var_us = static_cast<std::uint32_t>(sample / 2);
    look_at_once(*state);  // it was to be looked at after answer_first
  } else {
    const std::int64_t off = sample - state->rtt_us;
    state->rtt_us = static_cast<std::uint32_t>(std::max<std::int64_t>(1, state->rtt_us + off / 8));
    state->rtt_var_us = static_cast<std::uint32_t>((3 * std::int64_t{state->rtt_var_us} + std::abs(off)) / 4);
  }
  return Duration{state->rtt_us};
}

// Others reach the peer and we do not: some of the fault may be ours.
void Liveness::on_probe_result(std::uint32_t token, bool alive) {
  if (!alive || token == 0) return;
  const auto at = std::ranges::find(states_, token, &State::probe_token);
  if (at == states_.end() || at->alive_told) return;
  at->alive_told = true;
  if (const LinkInfo* link = links_.find(at->link); link && link->relays > 0) return;  // or a relay's
  health_ = std::min(config_.health_max, health_ + 1);
}

void Liveness::on_lateness(Duration late) {
  if (late <= late_step) return;
  const auto steps = static_cast<std::uint32_t>(std::min<std::int64_t>(late / late_step, config_.health_max));
  health_ = std::min(config_.health_max, health_ + steps);
  for (State& state : states_)  // whoever did not answer meanwhile is asked again: we were away, not they
    if (state.stage != Stage::ended) {
      state.stage = Stage::calm;
      state.due = Time{};
    }
}

// A relayed link's pings wait behind the data of other circuits. Its carriers detect failures sooner.
Duration Liveness::answer_within(const State& state, const LinkInfo& link) const {
  if (link.relays > 0 || link.congested || link.peer_congested) return config_.ping_spare;
  // The peer runs, so TCP gets the time to retransmit several times.
  if (state.stage == Stage::excused && (link.other_host || is_hit_by_upload(self_, links_, link)))
    return config_.answer_most;
  if (link.keep_alive > Duration{0}) return config_.answer_first * health_ + 4 * Duration{state.rtt_us};
  if (state.rtt_us == 0) return config_.answer_first * health_;
  const Duration expected{std::int64_t{state.rtt_us} + 8 * std::int64_t{state.rtt_var_us}};
  if (BOATO_MUTANT(106)) return std::max(config_.answer_least, expected) * health_;
  return std::clamp(expected, config_.answer_least, config_.answer_most) * health_;
}

Duration Liveness::silence_allowed(Time now, const State& state, const LinkInfo& link) const {
  if (state.doubted) return config_.answer_least;
  if (link.keep_alive > Duration{0})
    return self_.is_leaf() ? link.keep_alive : link.keep_alive + config_.ping_quiet;
  const bool awake = now - link.last_work < config_.quiet_after;
  Duration silence = config_.ping_spare;
  if (link.relays > 0 || link.congested || link.peer_congested) {
    if ((state.active || state.watched) && awake) silence = config_.ping_quiet;
  } else if ((state.active || state.watched) && awake) {
    silence = config_.ping_active;
  } else if (state.active || state.watched || (state.busy && awake)) {  // a silent child is doubted anyway
    silence = config_.ping_quiet;
  }
  const bool lower = self_.id < link.peer;
  return lower ? silence : silence + config_.answer_least;  // the higher key waits for the lower one's ping
}

// Takes the link one step on; returns when to look at it again.
Time Liveness::step(Time now, State& state, const LinkInfo& link, std::vector<LivenessStep>& steps) {
  const auto enter = [&](Stage stage) {
    state.stage = stage;
    state.since = now;
  };
  const auto ping = [&](Stage stage) {
    enter(stage);
    state.sent = now;
    state.doubted = state.tell = false;
    state.token = next_token_++;
    steps.push_back({LivenessStep::Kind::ping, state.link, state.token});
    return now + answer_within(state, link);
  };
  if (state.stage == Stage::ended) return never;
  if (state.stage != Stage::calm && link.last_heard > state.sent) {
    state.stage = Stage::calm;
    state.alive_told = false;
  }
  switch (state.stage) {
    case Stage::calm: {
      const Time at = link.last_heard + silence_allowed(now, state, link);
      const bool first = state.sent == Time{} && state.rtt_us == 0 && state.token == 0;
      if (now < at && !first && !state.tell) return at;
      return ping(Stage::pinged);
    }
    case Stage::pinged: {
      const Time at = state.sent + answer_within(state, link);
      if (now < at) return at;
      enter(Stage::probed);
      state.probe_token = next_token_++;
      if (BOATO_MUTANT(105)) return now;  // membership: a silent peer is dead at once, nobody else is asked
      steps.push_back({LivenessStep::Kind::probe, state.link, state.probe_token});
      return now + config_.probe_within * health_;
    }
    case Stage::probed: {
      if (now < state.sent + answer_within(state, link) && link.congested)
        return state.sent + answer_within(state, link);
      const Time at = state.since + config_.probe_within * health_;
      if (now < at && !BOATO_MUTANT(105)) return at;
      if ((state.alive_told || is_hit_by_upload(self_, links_, link)) && link.relays == 0)
        return ping(Stage::excused);
      enter(Stage::ended);
      steps.push_back(
          {state.alive_told ? LivenessStep::Kind::stuck : LivenessStep::Kind::dead, state.link, 0});
      return never;
    }
    case Stage::excused: {
      const Time at = state.sent + answer_within(state, link);
      if (now < at) return at;
      enter(Stage::ended);
      steps.push_back({LivenessStep::Kind::stuck, state.link, 0});
      return never;
    }
    case Stage::ended: break;
  }
  return never;
}

void Liveness::on_deadline(Time now, std::vector<LivenessStep>& steps) {
  steps.clear();
  if (now < next_check_) return;
  next_check_ = never;
  for (State& state : states_) {
    // What is due soon is looked at as well: mostly it has been heard of since, and need not wake us.
    if (state.due <= now + config_.ping_active / 4) {
      const LinkInfo* link = links_.find(state.link);
      state.due = link ? step(now, state, *link, steps) : never;
    }
    next_check_ = std::min(next_check_, state.due);
  }
}

}  // namespace boato
