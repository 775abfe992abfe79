// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/responder_survey.hpp"

#include "overlay/access/access_table.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr Duration survey_choice_delay = std::chrono::milliseconds{100};
constexpr Duration survey_refresh_every = std::chrono::seconds{1};
constexpr Duration survey_repeat_after = std::chrono::seconds{1};  // a query or a dial
constexpr Duration survey_unreachable_wait = std::chrono::milliseconds{30};
constexpr Duration survey_forget_after = std::chrono::seconds{30};
constexpr std::size_t survey_candidates_max = 2048;

std::string read_short_text(ByteReader& in) { return std::string{text(in.bytes(in.be<std::uint8_t>()))}; }

}  // namespace

ResponderSurvey::ResponderSurvey(Time now, PeerCore& core, DirectOutbox& outbox, std::string topic)
    : core_{core}, outbox_{outbox}, topic_{std::move(topic)}, choose_from_{now + survey_choice_delay} {}

std::uint64_t ResponderSurvey::begin_round(Time now) {
  round_at_ = due_ = now;
  return ++round_;
}

void ResponderSurvey::refresh(Time now) {
  if (round_ == 0 || now >= round_at_ + survey_refresh_every) begin_round(now);
}

bool ResponderSurvey::await_open_dials() {
  bool found = false;
  for (auto& [id, candidate] : candidates_)
    if (candidate.dialling && std::exchange(candidate.unreachable, false)) found = true;
  return found;
}

std::vector<ResponderSurvey::Match> ResponderSurvey::matching(Time now, std::string_view name) const {
  std::vector<Match> matches;
  for (const auto& [id, candidate] : candidates_) {
    if (candidate.offers.empty() || !outbox_.is_up(candidate.link)) continue;
    if (!core_.access().allows(now, id, Right::subscribe, name)) continue;
    const LinkInfo* link = core_.links().find(id);
    for (const Offer& offer : candidate.offers)
      if (pattern_takes(offer.pattern, name))
        matches.push_back({{candidate.link, offer.id}, offer.group, link && link->other_site});
  }
  return matches;
}

// The entry is not verified. It only says where to dial, and the handshake proves the identity.
ResponderSurvey::Candidate* ResponderSurvey::learn(Bytes statement) {
  wire::StatementView entry;
  if (!wire::parse_statement(statement, entry)) return nullptr;
  if (candidates_.size() >= survey_candidates_max && !candidates_.contains(entry.issuer)) return nullptr;
  Candidate& candidate = candidates_[entry.issuer];
  if (const auto version = wire::precedence(entry.incarnation, entry.version); candidate.version < version) {
    candidate.version = version;
    candidate.statement.assign(entry.whole.begin(), entry.whole.end());
    candidate.done = 0;  // it may have restarted, or got a responder
    candidate.dialling = candidate.unreachable = false;
  }
  return &candidate;
}

void ResponderSurvey::read_directory(Time now) {
  if (looking_up_ == 0 && looked_up_ < round_ && core_.joined()) {
    looking_up_ = round_;
    looking_up_since_ = round_at_;
  }
  if (looking_up_ != 0 && core_.look_up(now, topic_, looking_up_since_)) {
    looked_up_ = std::exchange(looking_up_, 0);
    if (looked_up_ < round_) due_ = now;
  }
  for (auto& [id, candidate] : candidates_) candidate.contact = false;
  const TopicRecord* record = core_.directory().find(topic_);
  if (!record) return;
  if (std::exchange(tag_, record->tag) != record->tag) candidates_.clear();
  candidates_[core_.self().id].contact = true;
  for (const TopicContact& contact : record->contacts)
    if (Candidate* candidate = learn(contact.statement)) candidate->contact = true;
  // Other members may not have heard the farewell yet.
  for (const TopicContact& left : record->farewells)
    if (const auto at = candidates_.find(left.peer);
        at != candidates_.end() && left.peer != core_.self().id &&
        at->second.version < wire::precedence(left.incarnation, left.version)) {
      changed_ |= !at->second.offers.empty();
      candidates_.erase(at);
    }
}

bool ResponderSurvey::step(Time now) {
  due_ = never;
  read_directory(now);
  std::uint64_t completed = looked_up_;
  for (auto& [id, candidate] : candidates_)
    if (advance(now, id, candidate)) completed = std::min(completed, candidate.done);
  std::erase_if(candidates_,
                [&](const auto& entry) { return entry.second.used_at + survey_forget_after <= now; });
  changed_ |= completed > completed_ || (!choosing_ && may_choose(now));
  completed_ = std::max(completed_, completed);
  choosing_ = may_choose(now);
  if (!choosing_) due_ = std::min(due_, choose_from_);
  if (!running()) due_ = never;
  return std::exchange(changed_, false);
}

bool ResponderSurvey::advance(Time now, const PeerId& id, Candidate& candidate) {
  const auto link = outbox_.find(id);
  const bool had_offers = !candidate.offers.empty();
  if (link != candidate.link && (had_offers || candidate.asked != 0)) {
    if (had_offers) candidate.named = round_;
    candidate.offers.clear();
    if (!candidate.dialling) candidate.asked = 0;
  }
  const std::uint64_t round = candidate.contact || had_offers ? round_ : candidate.named;
  if (candidate.done >= round) return false;
  candidate.used_at = now;
  if (!link) {
    dial(now, id, candidate, round);
    return candidate.done < round;
  }
  if (std::exchange(candidate.dialling, false)) candidate.asked = 0;
  candidate.unreachable = false;
  if (!outbox_.understands(*link)) {
    candidate.done = round;
    return false;
  }
  if (candidate.asked == 0 || now >= candidate.asked_at + survey_repeat_after) {
    candidate.asked = round;
    candidate.asked_at = now;
    candidate.link = *link;
    outbox_.send(*link, tag_, wire::Service::responder, wire::ResponderQuery{round, roster_digest_});
  }
  return true;
}

// A peer whose last dial failed is dialled again, but holds up a round only briefly.
void ResponderSurvey::dial(Time now, const PeerId& id, Candidate& candidate, std::uint64_t round) {
  if (candidate.dialling && core_.dial_failed(id)) {
    candidate.dialling = false;
    candidate.unreachable = true;
    candidate.asked = 0;
    candidate.done = round;
    return;
  }
  if (now >= candidate.dialled_at + survey_repeat_after || (!candidate.dialling && !candidate.unreachable)) {
    core_.dial_member(now, candidate.statement, candidate.listed || !candidate.unreachable);
    candidate.dialling = true;
    candidate.dialled_at = now;
    due_ = now;  // it may have failed at once
  }
  if (!candidate.unreachable) return;
  if (now >= candidate.dialled_at + survey_unreachable_wait)
    candidate.done = round;
  else
    due_ = std::min(due_, candidate.dialled_at + survey_unreachable_wait);
}

void ResponderSurvey::on(Time now, const LinkedPeer& from, const wire::ResponderList& list, Bytes body) {
  const auto at = candidates_.find(from.id);
  if (at == candidates_.end() || at->second.link != from || list.round > round_) return;
  ByteReader in{body};
  std::vector<Offer> offers;
  for (std::uint32_t i = 0; i < list.responders && in.ok(); ++i) {
    Offer offer{in.be<std::uint64_t>(), read_short_text(in), read_short_text(in)};
    if (in.ok() && is_topic_pattern(offer.pattern)) offers.push_back(std::move(offer));
  }
  Candidate& sender = at->second;
  sender.offers = std::move(offers);
  sender.done = std::max(sender.done, list.round);
  sender.asked = 0;
  changed_ = true;

  if (in.ok() && in.left() > 0) {
    roster_digest_ = list.roster_digest;
    for (auto& [id, candidate] : candidates_) candidate.listed = false;
    wire::StatementView entry;
    for (Bytes rest = in.rest(); wire::parse_statement(rest, entry); rest = rest.subspan(entry.whole.size()))
      if (Candidate* member = learn(entry.whole)) member->listed = true;
  }
  if (list.roster_digest == 0) return;  // the sender is not in the topic
  for (auto& [id, candidate] : candidates_) {
    if (!candidate.listed) continue;
    candidate.named = std::max(candidate.named, list.round);
    candidate.used_at = now;
  }
}

}  // namespace boato
