// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/state_log.hpp"

#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

// These lines have a rate limit of their own, so that strangers cannot crowd them out.
void StateLog::line(Time now, std::string_view event, const LogFields& fields) {
  log_.line(now, LinkId{first_relayed_link - 2}, event, fields);
}

std::string_view StateLog::name_of(TopicTag topic) const {
  const TopicRecord* record = core_.directory().find(topic);
  return record ? std::string_view{record->name} : std::string_view{};
}

void StateLog::tick(Time now) {
  if (now < next_) return;
  next_ = now + std::chrono::milliseconds{250};
  VitalSigns signs = core_.signs(signs_);
  follow_peers(now, signs);
  follow_links(now);
  follow_topics(now);
  follow_leaders(now, signs);
  signs_ = std::move(signs);
}

// A peer cannot tell a split from the failure of many others. It logs both as overlay.split.
void StateLog::follow_peers(Time now, const VitalSigns& signs) {
  for (const PeerId& peer : signs.suspects)
    if (!signs_.suspects.contains(peer)) line(now, "peer.suspect", {.peer = &peer});
  const Membership& membership = core_.membership();
  std::set<PeerId> dead;
  for (const KnownPeer& ghost : membership.lost_peers()) dead.insert(ghost.id);
  const auto is_new = [&](const PeerId& peer) { return !dead_.contains(peer); };
  for (const PeerId& peer : dead)
    if (is_new(peer)) line(now, "peer.dead", {.level = "warn", .peer = &peer});
  const bool returned =
      std::ranges::any_of(dead_, [&](const PeerId& peer) { return core_.links().find(peer) != nullptr; });
  if (split_ && returned) {
    split_ = false;
    line(now, "overlay.merged", {.reason = "peers that were unreachable are linked again"});
  } else if (!split_ && std::ranges::any_of(dead, is_new) &&
             (membership.mass_failure(now) || membership.active().empty())) {
    split_ = true;
    line(now, "overlay.split",
         {.level = "warn", .reason = "many neighbours are unreachable", .n = dead.size()});
  }
  dead_ = std::move(dead);
}

void StateLog::follow_links(Time now) {
  std::set<PeerId> lagging;
  for (const LinkInfo& link : core_.links().all()) {
    if (link.lagging) lagging.insert(link.peer);
    if (link.lagging == lagging_.contains(link.peer)) continue;
    if (link.lagging)
      line(now, "member.lagging", {.level = "warn", .peer = &link.peer, .n = link.backlog});
    else
      line(now, "member.caught_up", {.peer = &link.peer});
  }
  lagging_ = std::move(lagging);
}

void StateLog::follow_topics(Time now) {
  const Directory& directory = core_.directory();
  if (std::exchange(declarations_, directory.declarations_revision()) == declarations_) return;
  std::erase_if(leaders_, [&](const auto& entry) { return !directory.find(entry.first); });
  const std::uint64_t since = logged_until_us_;
  directory.each([&](const TopicRecord& record) {
    if (record.implicit || record.created_us <= since) return;
    logged_until_us_ = std::max(logged_until_us_, record.created_us);
    line(now, "topic.created", {.peer = &record.creator, .topic = record.name});
  });
}

// Turns change several times a second under load, so they are logged at the debug level.
void StateLog::follow_leaders(Time now, const VitalSigns& signs) {
  for (const auto& [topic, current] : signs.sequencers) {
    const VitalSigns::Leadership before = std::exchange(leaders_[topic], current);
    const PeerId* leader = current.leader ? &*current.leader : nullptr;
    if (current.epoch != before.epoch)
      line(now, "order.epoch", {.peer = leader, .topic = name_of(topic), .n = current.epoch});
    if (current.turn != before.turn)
      log_.debug(now, "order.turn", {.peer = leader, .topic = name_of(topic), .n = current.turn});
  }
}

void StateLog::on_notice(Time now, const TopicNotice& notice) {
  using Kind = TopicNotice::Kind;
  if (!log_.debugs()) return;
  const std::string_view topic = name_of(notice.topic);
  if (notice.kind == Kind::ready) log_.debug(now, "topic.ready", {.topic = topic});
  if (notice.kind == Kind::member_joined)
    log_.debug(now, "member.joined", {.peer = &notice.peer, .topic = topic});
  if (notice.kind == Kind::member_left)
    log_.debug(now, "member.left", {.peer = &notice.peer, .topic = topic});
  if (notice.kind == Kind::reconfigured)
    log_.debug(now, "topic.replicas", {.topic = topic, .n = notice.number});
}

void StateLog::on_dial(Time now, const DialWish& wish) {
  if (!log_.debugs()) return;
  std::string addresses;
  for (const Address& address : wish.addresses)
    addresses += (addresses.empty() ? "" : ",") + to_text(address);
  log_.debug(now, "link.dial", {.peer = wish.peer == PeerId{} ? nullptr : &wish.peer, .address = addresses});
}

}  // namespace boato
