// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/name_lookup.hpp"

#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t nodes_asked = 8;  // more only if there are more neighbours

bool has_lost_all_nodes(const PeerContext& peer) {
  const auto is_node = [](const LinkInfo& link) { return (link.flags & wire::flag_guest) == 0; };
  return peer.has_met_a_peer() && std::ranges::none_of(peer.links.all(), is_node);
}

bool has_genesis(Bytes statements) {
  for (wire::StatementView statement; !statements.empty() && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size()))
    if (statement.type == wire::StatementType::topic_genesis) return true;
  return false;
}

}  // namespace

NameLookup::Lookup NameLookup::start(Time now, std::string_view name) {
  Lookup lookup{now + peer_.config.name_lookup_within, ++last_token_};
  const auto ask = [&](const LinkInfo* link) {
    if (link && (link->flags & wire::flag_lifecycle) != 0 &&
        std::ranges::count(lookup.unanswered, link->id) == 0)
      lookup.unanswered.push_back(link->id);
  };
  for (const LinkId id : peer_.active_links()) ask(peer_.links.find(id));
  // After restarts, a small overlay can be linked before its nodes are neighbours again.
  for (const LinkInfo& link : peer_.links.all())
    if (lookup.unanswered.size() < nodes_asked && (link.flags & wire::flag_guest) == 0) ask(&link);
  peer_.fx.send(lookup.unanswered, Flow::control, wire::NameQuery{lookup.token, name});
  return lookup;
}

LookupState NameLookup::poll_parent(Time now, std::string_view name) {
  if (peer_.watches.want(now, name)) return LookupState::answered;
  if (peer_.is_offline(now)) return LookupState::out_of_touch;
  return peer_.membership.has_seeds() || peer_.links.parent() ? LookupState::pending : LookupState::answered;
}

// One frozen neighbour must not hold up every new name. A node that is in touch has a whole directory, and
// counts as an answer.
bool NameLookup::awaits_answers(Time now, const Lookup& lookup) const {
  const auto is_linked = [&](LinkId link) { return peer_.links.find(link) != nullptr; };
  const auto silent = static_cast<std::size_t>(std::ranges::count_if(lookup.unanswered, is_linked));
  if (silent == 0) return false;
  const bool counts_itself = (peer_.self.flags & wire::flag_guest) == 0 && peer_.in_touch_since() != never;
  return now < lookup.until || lookup.answers + (counts_itself ? 1 : 0) <= silent;
}

LookupState NameLookup::poll(Time now, std::string_view name) {
  if (peer_.self.is_leaf()) return poll_parent(now, name);
  auto at = lookups_.find(name);
  if (at == lookups_.end()) at = lookups_.emplace(name, start(now, name)).first;
  Lookup& lookup = at->second;
  const bool is_guest = (peer_.self.flags & wire::flag_guest) != 0;
  // A node has a version of the other records already, and in a busy topic a newer one is always on its way.
  const bool awaits_records =
      std::ranges::any_of(is_guest || now < lookup.until ? lookup.records : lookup.missing,
                          [&](TopicTag tag) { return peer_.directory.fetching(tag); });
  if (awaits_records || awaits_answers(now, lookup)) {
    lookup.until = std::max(lookup.until, now);
    return LookupState::pending;
  }
  if (lookup.answers == 0 || !lookup.missing.empty()) {
    Lookup again = start(now, name);
    const bool has_asked = !again.unanswered.empty();
    if (has_asked) lookup = std::move(again);
    lookup.until = std::max(lookup.until, now);
    // A guest that has lost its links keeps the unfinished lookup until it can ask again.
    if (has_asked || (is_guest && (lookup.answers > 0 || has_lost_all_nodes(peer_))))
      return LookupState::pending;
  }
  const bool is_complete = lookup.missing.empty() && !peer_.is_out_of_touch(now);
  lookups_.erase(at);
  return is_complete ? LookupState::answered : LookupState::out_of_touch;
}

void NameLookup::on(const LinkInfo& from, const wire::NameQuery& message) {
  wire::NameAnswer answer{message.token};
  const auto add = [&](const TopicRecord* record) {
    if (record && !answer.records.full()) answer.records.push_back({record->tag, record->version});
  };
  const TopicRecord* current = peer_.directory.find(message.name);
  add(peer_.domains.prefix_of(message.name));
  add(current);
  for (const TopicRecord* life : peer_.directory.lives(message.name))
    if (life != current) add(life);
  peer_.fx.send(from.id, Flow::control, answer);
}

void NameLookup::on(Time now, const LinkInfo& from, const wire::NameAnswer& message) {
  const auto at =
      std::ranges::find(lookups_, message.token, [](const auto& entry) { return entry.second.token; });
  if (at == lookups_.end() || std::erase(at->second.unanswered, from.id) == 0) return;
  ++at->second.answers;
  const auto lives = peer_.directory.lives(at->first);
  wire::TopicNames names;
  for (const wire::TopicVersion& record : message.records) {
    at->second.records.push_back(record.topic);
    if (!peer_.directory.find(record.topic) &&
        std::ranges::count(lives, record.topic, &TopicRecord::tag) == 0)
      at->second.missing.push_back(record.topic);
    names.topics.push_back(record);
  }
  peer_.directory.on(now, from, names, peer_.active_links(), peer_.fx);
}

void NameLookup::on_push(TopicTag tag, Bytes statements) {
  if (lookups_.empty() || !has_genesis(statements)) return;
  for (auto& [name, lookup] : lookups_) std::erase(lookup.missing, tag);
}

void NameLookup::expire(Time now) {
  std::erase_if(lookups_, [&](const auto& entry) {
    return entry.second.until + peer_.config.name_lookup_within < now;
  });
}

}  // namespace boato
