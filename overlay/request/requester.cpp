// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/requester.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/request/unsigned_event.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr Duration request_probe_every = std::chrono::seconds{1};
constexpr Duration request_busy_pause = std::chrono::milliseconds{50};
constexpr Duration request_topic_kept_for = std::chrono::seconds{60};
constexpr std::size_t failure_bytes_max = 1024;

}  // namespace

void Requester::start(Time now, OutgoingRequest request) {
  const std::uint64_t id = request.id;
  if (open_.size() >= open_max || open_bytes_ >= open_bytes_max) {
    progress_.push_back({id, {}, Error{Errc::would_block, "this peer has too many unanswered requests"}});
    return;
  }
  const std::string name = request_topic_of(request.name);
  auto topic = topics_.find(name);
  if (topic == topics_.end()) topic = topics_.emplace(name, Topic{{now, core_, outbox_, name}}).first;
  ++topic->second.open;
  topic->second.used_at = now;
  open_bytes_ += request.batch.size();
  const Time deadline = now + request.within;
  Open& open = open_.emplace(id, Open{std::move(request), &topic->second, deadline}).first->second;
  ResponderSurvey& survey = open.topic->survey;
  if (open.request.replies > 1 || !survey.may_choose(now))
    open.round = survey.begin_round(now);
  else
    survey.refresh(now);
  if (survey.running()) surveying_.insert(name);
  advance(now, open);
}

void Requester::begin_round(Time now, Open& open) {
  open.round = open.topic->survey.begin_round(now);
  surveying_.insert(request_topic_of(open.request.name));
}

void Requester::advance(Time now, Open& open) {
  const std::uint64_t id = open.request.id;
  const bool single = open.request.replies == 1;
  if (open.answers >= open.request.replies) return finish(open, {});
  if (single && open.failure) return finish(open, *open.failure);
  if (!single || open.attempts.empty()) send_to_responders(now, open);
  const bool placed = single && !open.attempts.empty();
  if (!placed && open.round == 0) begin_round(now, open);
  ResponderSurvey& survey = open.topic->survey;
  if (open.attempts.empty() && open.busy.empty() && survey.complete(open.round)) {
    // Only the failure of a dial shows that a responder is unreachable.
    if (open.answers > 0 || open.failure || std::exchange(open.awaits_dials, true) ||
        !survey.await_open_dials())
      return finish(open, result_when_exhausted(now, open));
    begin_round(now, open);
  }
  const bool surveyed = survey.complete(open.round);
  if (placed || surveyed)
    waiting_.erase(id);
  else
    waiting_.insert(id);
  const Time timer = std::min({open.deadline, open.probe_at, open.resume_at});
  if (timer == open.timer) return;
  timers_.erase({std::exchange(open.timer, timer), id});
  timers_.emplace(timer, id);
}

bool Requester::is_eligible(const Open& open, const ResponderSurvey::Match& match) {
  const ResponderRef& responder = match.responder;
  const auto covers = [&](const Attempt& attempt) {
    return attempt.responder == responder || (!match.group.empty() && attempt.group == match.group);
  };
  return open.request.to.value_or(responder.peer.id) == responder.peer.id &&
         std::ranges::count(open.excluded, std::pair{responder.peer.id, responder.id}) == 0 &&
         std::ranges::count(open.busy, responder) == 0 &&
         std::ranges::count(open.served_groups, match.group) == 0 &&
         std::ranges::none_of(open.attempts, covers);
}

void Requester::send_to_responders(Time now, Open& open) {
  const ResponderSurvey& survey = open.topic->survey;
  if (!survey.may_choose(now)) return;
  std::vector<ResponderSurvey::Match> matches = survey.matching(now, open.request.name);
  if (matches.size() > 1) {
    std::rotate(matches.begin(), matches.begin() + static_cast<std::ptrdiff_t>(++turn_ % matches.size()),
                matches.end());
    std::ranges::stable_sort(matches, {}, [&](const ResponderSurvey::Match& match) {
      const auto load = load_.find(match.responder);
      return std::pair{match.other_site, load == load_.end() ? 0 : load->second};
    });
  }
  const auto within_us = static_cast<std::uint64_t>(std::max(open.deadline - now, Duration{0}).count());
  for (const ResponderSurvey::Match& match : matches) {
    if (!is_eligible(open, match)) continue;
    outbox_.send(match.responder.peer, survey.tag(), wire::Service::responder,
                 wire::Request{open.request.id, match.responder.id, within_us, open.request.name},
                 open.request.batch);
    open.attempts.push_back({match.responder, std::string{match.group}});
    ++load_[match.responder];
    open.probe_at = std::min(open.probe_at, now + request_probe_every);
    if (open.request.replies == 1) return;
  }
}

void Requester::release(const ResponderRef& responder) {
  if (const auto load = load_.find(responder); --load->second == 0) load_.erase(load);
}

void Requester::on(Time now, const LinkedPeer& from, TopicTag topic, const wire::ResponderList& list,
                   Bytes body) {
  for (const std::string& name : surveying_)
    if (ResponderSurvey& survey = topics_.at(name).survey; survey.tag() == topic)
      survey.on(now, from, list, body);
}

void Requester::on(Time now, const PeerId& from, const wire::Reply& reply, const EventRef& body) {
  using enum wire::RequestOutcome;
  const auto found = open_.find(reply.request);
  if (found == open_.end() || reply.outcome == working) return;
  Open& open = found->second;
  const auto at = std::ranges::find_if(open.attempts, [&](const Attempt& attempt) {
    return attempt.responder.peer.id == from && attempt.responder.id == reply.responder;
  });
  if (at == open.attempts.end()) return;
  const Attempt attempt = std::move(*at);
  open.attempts.erase(at);
  release(attempt.responder);
  if (reply.outcome == busy) {
    open.busy.push_back(attempt.responder);
    open.resume_at = std::min(open.resume_at, now + request_busy_pause);
  } else if (reply.outcome != unknown) {
    open.excluded.emplace_back(from, reply.responder);
    if (reply.outcome == answered || reply.outcome == failed)
      on_answer(open, attempt, reply.outcome, body);
    else
      begin_round(now, open);  // the responder may have been replaced
  }
  advance(now, open);
}

void Requester::on_answer(Open& open, const Attempt& attempt, wire::RequestOutcome outcome,
                          const EventRef& body) {
  if (!attempt.group.empty()) open.served_groups.push_back(attempt.group);
  const PeerId& peer = attempt.responder.peer.id;
  const auto fail = [&](Errc code, std::string_view why) {
    if (!open.failure)
      open.failure.emplace(code, "the responder of " + open.request.name + " at " +
                                     core_.nodes().name_of(peer) + " failed: " + std::string{why});
  };
  if (outcome == wire::RequestOutcome::failed)
    return fail(Errc::not_allowed, text(body.bytes()).substr(0, failure_bytes_max));
  const auto valid = check_unsigned_event(body.bytes(), peer, payload_max_);
  if (!valid && valid.error() == Errc::too_large)
    return fail(Errc::too_large, "its reply exceeds this peer's limits.payload_max");
  if (!valid) return fail(Errc::not_allowed, "its reply is malformed");
  ++open.answers;
  progress_.push_back({open.request.id, body});
}

void Requester::retry_after_link_loss(Time now) {
  const auto is_lost = [&](const ResponderRef& responder) { return !outbox_.is_up(responder.peer); };
  if (std::ranges::none_of(load_, [&](const auto& load) { return is_lost(load.first); })) return;
  std::erase_if(load_, [&](const auto& load) { return is_lost(load.first); });
  for (auto at = open_.begin(); at != open_.end();) {
    Open& open = (at++)->second;
    if (std::erase_if(open.attempts, [&](const Attempt& a) { return is_lost(a.responder); }) == 0) continue;
    begin_round(now, open);
    advance(now, open);
  }
}

void Requester::on_timer(Time now, Open& open) {
  if (now >= open.deadline) return finish(open, timeout_error(open));
  if (now >= open.resume_at) {
    open.resume_at = never;
    open.busy.clear();
  }
  // A probe follows the request on its link, and the answer follows any reply. It thus reveals a loss.
  if (now >= open.probe_at) {
    open.probe_at = open.attempts.empty() ? never : now + request_probe_every;
    for (const Attempt& attempt : open.attempts)
      outbox_.send(attempt.responder.peer, open.topic->survey.tag(), wire::Service::responder,
                   wire::RequestProbe{open.request.id, attempt.responder.id});
  }
  advance(now, open);
}

void Requester::step(Time now) {
  retry_after_link_loss(now);
  while (!timers_.empty() && timers_.begin()->first <= now) on_timer(now, open_.at(timers_.begin()->second));
  bool changed = false;
  for (auto at = surveying_.begin(); at != surveying_.end();) {
    ResponderSurvey& survey = topics_.at(*at).survey;
    changed |= survey.step(now);
    at = survey.running() ? std::next(at) : surveying_.erase(at);
  }
  if (changed)
    for (const std::uint64_t id : std::vector<std::uint64_t>{waiting_.begin(), waiting_.end()})
      advance(now, open_.at(id));
  if (now < sweep_at_) return;
  sweep_at_ = now + request_topic_kept_for / 8;
  std::erase_if(topics_, [&](const auto& topic) {
    if (topic.second.open > 0 || now < topic.second.used_at + request_topic_kept_for) return false;
    surveying_.erase(topic.first);
    return true;
  });
}

Time Requester::next_deadline() const {
  Time soonest = timers_.empty() ? never : timers_.begin()->first;
  for (const std::string& name : surveying_)
    soonest = std::min(soonest, topics_.at(name).survey.next_deadline());
  return soonest;
}

void Requester::finish(Open& open, Result<void> result) {
  const std::uint64_t id = open.request.id;
  for (const Attempt& attempt : open.attempts) release(attempt.responder);
  if (progress_.empty() || progress_.back().request != id) progress_.push_back({id});
  progress_.back().end = std::move(result);
  --open.topic->open;
  open_bytes_ -= open.request.batch.size();
  timers_.erase({open.timer, id});
  waiting_.erase(id);
  open_.erase(id);
}

Result<void> Requester::result_when_exhausted(Time now, const Open& open) const {
  const std::string& name = open.request.name;
  if (open.failure) return *open.failure;
  if (open.answers == 0 && core_.is_out_of_touch(now))
    return Error{Errc::no_quorum,
                 "this peer is cut off from its overlay, and reaches no responder for " + name};
  if (open.answers == 0) return Error{Errc::no_responders, "there are no responders for " + name};
  if (open.request.replies == OutgoingRequest::all) return {};
  return Error{Errc::timeout, name + " got " + std::to_string(open.answers) + " of " +
                                  std::to_string(open.request.replies) +
                                  " replies, and has no further responder"};
}

Error Requester::timeout_error(const Open& open) {
  const std::string cause = !open.attempts.empty() ? "a responder has not replied"
                            : !open.busy.empty()   ? "its responders are busy"
                                                   : "a peer that may have responders has not answered";
  const std::string after = open.answers == 0 ? "" : " after " + std::to_string(open.answers) + " replies";
  return {Errc::timeout, "the request to " + open.request.name + " timed out" + after + ": " + cause};
}

void Requester::check_limits(TightLimits& limits) const {
  limits.check("open requests", open_.size(), open_max);
  limits.check("bytes of open requests", open_bytes_, open_bytes_max);
}

}  // namespace boato
