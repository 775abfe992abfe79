// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/responder_table.hpp"

#include "overlay/access/access_table.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/request/unsigned_event.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// After the neighbours have answered, gossip gets this long to carry the contact further.
constexpr Duration contact_spreads_within = std::chrono::milliseconds{100};
constexpr Duration record_check_every = std::chrono::milliseconds{250};
// Joining takes seconds if the contacts are dead. A contact can be found before it has joined.
constexpr Duration announce_after = std::chrono::milliseconds{200};
constexpr Duration replace_topic_after = std::chrono::seconds{4};
constexpr Duration contacts_redialled_after = std::chrono::seconds{25};  // longer than a dial takes
constexpr std::size_t listed_members_max = 1024;

void append_short_text(std::vector<std::byte>& out, std::string_view text) {
  out.push_back(static_cast<std::byte>(text.size()));
  out.insert(out.end(), bytes(text).begin(), bytes(text).end());
}

}  // namespace

void ResponderTable::add(std::uint64_t id, std::string pattern, std::string group) {
  if (responders_.size() >= responders_max) {
    started_.emplace_back(id, Errc::too_large);
    return;
  }
  memberships_[request_topic_of(pattern)].responders.push_back(id);
  responders_.emplace(id, Responder{std::move(pattern), std::move(group)});
  starting_ = true;
}

void ResponderTable::remove(Time now, std::uint64_t id) {
  const auto responder = responders_.extract(id);
  if (!responder) return;
  const auto at = memberships_.find(request_topic_of(responder.mapped().pattern));
  std::erase(at->second.responders, id);
  if (!at->second.responders.empty()) return;
  if (at->second.tag != TopicTag{}) core_.close_topic(now, at->second.tag, Use::subscribe);
  memberships_.erase(at);
}

void ResponderTable::step(Time now) {
  if (!starting_ && now < check_at_) return;
  check_at_ = now + record_check_every;
  starting_ = false;
  for (auto& [topic, membership] : memberships_) {
    if (membership.tag != TopicTag{}) check_record(now, topic, membership);
    advance(now, topic, membership);
    starting_ |= membership.stage != Stage::ready;
  }
}

bool ResponderTable::is_findable(TopicTag tag) const {
  const TopicRecord* record = core_.directory().find(tag);
  const Roster* roster = core_.roster(tag);
  return record && roster && std::ranges::any_of(record->contacts, [&](const TopicContact& contact) {
           return outbox_.find(contact.peer) && roster->find(contact.peer);
         });
}

// A record keeps the eight contacts that started last, even dead ones, and then has no room for an older
// peer. That peer removes the topic if it can dial none of them. All responders then meet in a new one.
void ResponderTable::check_record(Time now, const std::string& topic, Membership& membership) {
  const TopicRecord* record = core_.directory().find(membership.tag);
  const auto is_tried = [&](const TopicContact& c) {
    return outbox_.find(c.peer) || core_.dial_failed(c.peer);
  };
  if (!record) {
    membership = {Stage::looking_up, {}, never, never, std::move(membership.responders)};
  } else if (membership.stage == Stage::joining || is_findable(membership.tag)) {
    membership.hidden_since = never;
  } else if (membership.hidden_since == never || now >= membership.hidden_since + contacts_redialled_after) {
    membership.hidden_since = now;
    for (const TopicContact& contact : std::vector{record->contacts})
      core_.dial_member(now, contact.statement);
    core_.announce_contact(now, membership.tag);
  } else if (now >= membership.hidden_since + replace_topic_after &&
             std::ranges::all_of(record->contacts, is_tried)) {
    static_cast<void>(core_.remove_topic(now, topic));
  }
}

void ResponderTable::advance(Time now, const std::string& topic, Membership& membership) {
  Stage& stage = membership.stage;
  if (stage == Stage::looking_up && core_.joined() && core_.look_up(now, topic)) {
    const auto tag = core_.open_topic(now, topic, std::nullopt, Use::subscribe);
    if (!tag) return report(membership, tag.error());
    membership.tag = *tag;
    membership.due = now + announce_after;
    stage = Stage::joining;
  }
  if (stage == Stage::joining && (core_.topic_ready(membership.tag) || now >= membership.due)) {
    core_.announce_contact(now, membership.tag);
    membership.due = never;
    stage = Stage::announcing;
  }
  // The lookup follows the announcement on the same links, so its answers confirm that.
  if (stage == Stage::announcing && is_findable(membership.tag) && core_.look_up(now, topic)) {
    membership.due = core_.links().size() == 0 ? now : now + contact_spreads_within;
    stage = Stage::spreading;
  }
  if (stage == Stage::spreading && now >= membership.due) {
    membership.due = never;
    stage = Stage::ready;
  }
  if (stage == Stage::ready) report(membership, {});
}

void ResponderTable::report(const Membership& membership, Result<void, Errc> result) {
  for (const std::uint64_t id : membership.responders)
    if (!std::exchange(responders_.at(id).started, true)) started_.emplace_back(id, result);
}

Time ResponderTable::next_deadline() const {
  Time soonest = never;
  if (starting_)
    for (const auto& [topic, membership] : memberships_) soonest = std::min(soonest, membership.due);
  return soonest;
}

void ResponderTable::on(const LinkedPeer& from, TopicTag topic, const wire::ResponderQuery& query) {
  wire::ResponderList list{query.round, 0, 0};
  std::vector<std::byte> body;
  const TopicRecord* record = core_.directory().find(topic);
  // The holder of a ticket learns no name beyond its rights.
  const LinkInfo* link = core_.links().find(from.link);
  const Rights* rights = core_.access().grant_of(from.id);
  if (const auto at = record ? memberships_.find(record->name) : memberships_.end(); at != memberships_.end())
    for (const std::uint64_t id : at->second.responders) {
      if (link && link->is_keyless && !(rights && rights->overlaps(responders_.at(id).pattern))) continue;
      body.resize(body.size() + sizeof id);
      put_be(body.data() + body.size() - sizeof id, id);
      append_short_text(body, responders_.at(id).pattern);
      append_short_text(body, responders_.at(id).group);
      ++list.responders;
    }
  const Roster* roster = record && record->name.starts_with(request_topics) ? core_.roster(topic) : nullptr;
  if (roster) list.roster_digest = roster->digest();
  if (roster && list.roster_digest != query.roster_digest) {
    for (const auto members : {roster->receivers(), roster->receiving_leaves()})
      for (const RingMember& member : members.first(std::min(members.size(), listed_members_max)))
        body.insert(body.end(), member.record->statement().begin(), member.record->statement().end());
  }
  outbox_.send(from, topic, wire::Service::requester, list, body);
}

void ResponderTable::on(const LinkedPeer& from, TopicTag topic, const wire::Request& request,
                        const EventRef& batch) {
  using enum wire::RequestOutcome;
  const RequestTicket ticket{from, request.request, request.responder};
  if (open_.contains(ticket)) return;
  const auto at = responders_.find(request.responder);
  if (at == responders_.end() || !is_topic_name(request.name) ||
      !pattern_takes(at->second.pattern, request.name))
    return reply(ticket, topic, declined);
  if (const auto valid = check_unsigned_event(batch.bytes(), from.id, payload_max_); !valid)
    return reply(ticket, topic, failed,
                 bytes(valid.error() == Errc::too_large ? "the request exceeds its limits.payload_max"
                                                        : "the request is malformed"));
  Responder& responder = at->second;
  if (responder.open >= open_max || responder.open_bytes >= open_bytes_max) return reply(ticket, topic, busy);
  ++responder.open;
  responder.open_bytes += batch.size();
  open_.emplace(ticket, OpenRequest{topic, batch.size()});
  constexpr std::uint64_t within_us_max = std::uint64_t{1} << 52;
  incoming_.push_back({ticket, std::string{request.name},
                       Duration{static_cast<Duration::rep>(std::min(request.within_us, within_us_max))},
                       batch});
}

void ResponderTable::on(const LinkedPeer& from, TopicTag topic, const wire::RequestProbe& probe) {
  const RequestTicket ticket{from, probe.request, probe.responder};
  reply(ticket, topic,
        open_.contains(ticket) ? wire::RequestOutcome::working : wire::RequestOutcome::unknown);
}

void ResponderTable::answer(const RequestTicket& ticket, wire::RequestOutcome outcome, Bytes body) {
  const auto open = open_.extract(ticket);
  if (!open) return;
  if (const auto at = responders_.find(ticket.responder); at != responders_.end()) {
    --at->second.open;
    at->second.open_bytes -= open.mapped().bytes;
  }
  reply(ticket, open.mapped().topic, outcome, body);
}

void ResponderTable::reply(const RequestTicket& ticket, TopicTag topic, wire::RequestOutcome outcome,
                           Bytes body) {
  outbox_.send(ticket.requester, topic, wire::Service::requester,
               wire::Reply{ticket.request, ticket.responder, outcome}, body);
}

void ResponderTable::check_limits(TightLimits& limits) const {
  limits.check("responders", responders_.size(), responders_max);
  for (const auto& [id, responder] : responders_) {
    limits.check("unanswered requests", responder.open, open_max, responder.pattern);
    limits.check("bytes of unanswered requests", responder.open_bytes, open_bytes_max, responder.pattern);
  }
}

}  // namespace boato
