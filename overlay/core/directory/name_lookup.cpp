// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/name_lookup.hpp"

#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t nodes_asked = 8;  // more only if there are more neighbours

bool has_lost_all_nodes(const PeerContext& peer) {
  const auto is_node = [](const LinkInfo& link) { return (link.flags & wire::flag_guest) == 0; };
  return peer.reach.has_met_a_peer() && std::ranges::none_of(peer.links.all(), is_node);
}

// A node of an older release is listed by its neighbours, and may count as up although it is not.
std::vector<const NodeEntry*> admitted_nodes(const PeerContext& peer) {
  std::vector<const NodeEntry*> nodes;
  for (const auto& [id, node] : peer.nodes.all())
    if (node.up() && node.seniority > 0 && !node.by_neighbour) nodes.push_back(&node);
  return nodes;
}

bool awaits_own_admission(const PeerContext& peer) {
  const NodeEntry* own = peer.nodes.find(peer.self.id);
  return own && own->is_storage_node() && own->seniority == 0;
}

bool has_genesis(Bytes statements) {
  for (wire::StatementView statement; !statements.empty() && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size()))
    if (statement.type == wire::StatementType::topic_genesis) return true;
  return false;
}

}  // namespace

// A new node may have compared its directory only with other newcomers. A topic that it learns of later may
// be from one of those too, so only the answer of an admitted node ends the need.
bool NameLookup::needs_admitted_witness() {
  if (peer_.self.role != NodeRole::storage && (peer_.self.flags & wire::flag_guest) == 0 &&
      peer_.directory.size() == 0)
    is_newcomer_ = true;
  return (is_newcomer_ || awaits_own_admission(peer_)) && !admitted_nodes(peer_).empty();
}

NameLookup::Lookup NameLookup::start(Time now, std::string_view name) {
  Lookup lookup{now, now + peer_.config.name_lookup_within, ++last_token_};
  const auto ask = [&](const LinkInfo* link) {
    if (link && (link->flags & wire::flag_lifecycle) != 0 &&
        std::ranges::count(lookup.unanswered, link->id) == 0)
      lookup.unanswered.push_back(link->id);
  };
  for (const LinkId id : peer_.active_links()) ask(peer_.links.find(id));
  // After restarts, a small overlay can be linked before its nodes are neighbours again.
  for (const LinkInfo& link : peer_.links.all())
    if (lookup.unanswered.size() < nodes_asked && (link.flags & wire::flag_guest) == 0) ask(&link);
  if (needs_admitted_witness()) {
    const std::vector<const NodeEntry*> nodes = admitted_nodes(peer_);
    const auto linked =
        std::ranges::find_if(nodes, [&](const NodeEntry* node) { return peer_.links.find(node->id); });
    if (linked != nodes.end())
      ask(peer_.links.find((*linked)->id));
    else if (!awaits_own_admission(peer_))
      peer_.dial_node(*nodes[peer_.rng.index(nodes.size())]);
  }
  lookup.is_blind = peer_.reach.is_out_of_touch(now);
  peer_.fx.send(lookup.unanswered, Flow::control, wire::NameQuery{lookup.token, name});
  return lookup;
}

// An earlier answer does not show that a name is absent, because the parent may have died unnoticed since.
LookupState NameLookup::poll_parent(Time now, std::string_view name, Time since) {
  const auto at = lookups_.try_emplace(std::string{name}, Lookup{now}).first;
  at->second.until = now;
  const Time asked_since = peer_.domains.carrier(name) ? Time{} : std::max(since, at->second.began);
  if (peer_.watches.want_since(now, name, asked_since)) {
    const LookupState state = at->second.has_open_vote ? LookupState::undecided : LookupState::answered;
    lookups_.erase(at);
    return peer_.reach.is_out_of_touch(now) ? LookupState::out_of_touch : state;
  }
  if (peer_.is_offline(now)) return LookupState::out_of_touch;
  return peer_.membership.has_seeds() || peer_.links.parent() ? LookupState::pending : LookupState::answered;
}

// One frozen neighbour must not hold up every new name. A node that is in touch has a whole directory, and
// counts as an answer. A guest has none. The silent neighbours may be the deciding side of a partition.
bool NameLookup::awaits_answers(Time now, const Lookup& lookup) const {
  bool has_silent_link = false;
  std::vector<PeerId> silent_nodes;
  for (const LinkId id : lookup.unanswered)
    if (const LinkInfo* link = peer_.links.find(id)) {
      has_silent_link = true;
      if ((link->flags & wire::flag_guest) == 0) silent_nodes.push_back(link->peer);
    }
  if (now < lookup.until) return has_silent_link || peer_.reach.doubts_majority;
  if (silent_nodes.empty()) return false;
  const bool is_guest = (peer_.self.flags & wire::flag_guest) != 0;
  const bool counts_itself = !is_guest && peer_.reach.in_touch_since() != never;
  if (lookup.answered.size() - lookup.blind_answers + (counts_itself ? 1 : 0) <= silent_nodes.size())
    return true;
  // A large overlay has too many nodes to ask, so the register speaks for those without a link.
  const auto is_silent = [&](const PeerId& node) {
    if (is_guest || peer_.nodes.storage_nodes() > nodes_asked)
      return std::ranges::count(silent_nodes, node) > 0;
    return node != peer_.self.id && std::ranges::count(lookup.answered, node) == 0;
  };
  return peer_.reach.may_decide_elsewhere(is_silent) && !peer_.reach.may_decide_elsewhere();
}

// A voter does not know whether the others have accepted too. If all storage nodes have answered without the
// record, the creation has failed or is still running. A guest has its node's word for that.
// A refused connection does not show that a stopped node has not run meanwhile.
bool NameLookup::is_undecided(std::string_view name, const Lookup& lookup) const {
  if ((peer_.self.flags & wire::flag_guest) != 0) return lookup.has_open_vote;
  const auto is_silent = [&](const NodeEntry* node) {
    return std::ranges::count(lookup.answered, node->id) == 0;
  };
  if (std::ranges::any_of(peer_.reach.stopped_deciders(), is_silent)) return true;
  const auto is_unheard = [&](const auto& entry) {
    const auto& [id, node] = entry;
    const bool was_asked = peer_.nodes.storage_nodes() <= nodes_asked;
    return node.is_storage_node() && id != peer_.self.id &&
           (was_asked ? std::ranges::count(lookup.answered, id) == 0 : !node.up());
  };
  return (lookup.has_open_vote || votes_.accepted(name)) &&
         std::ranges::any_of(peer_.nodes.all(), is_unheard);
}

NameLookup::Outcome NameLookup::advance(Time now, std::string_view name) {
  auto at = lookups_.find(name);
  if (at == lookups_.end()) at = lookups_.emplace(name, start(now, name)).first;
  Lookup& lookup = at->second;
  // The answers from a time out of touch may all be those of a minority.
  if (const bool is_out = peer_.reach.is_out_of_touch(now); std::exchange(lookup.is_blind, is_out) && !is_out)
    lookup = start(now, name);
  const bool is_guest = (peer_.self.flags & wire::flag_guest) != 0;
  // A node has a version of the other records already, and in a busy topic a newer one is always on its way.
  const bool awaits_records =
      std::ranges::any_of(is_guest || now < lookup.until ? lookup.records : lookup.missing,
                          [&](TopicTag tag) { return peer_.directory.fetching(tag); });
  if (awaits_records || awaits_answers(now, lookup)) {
    lookup.until = std::max(lookup.until, now);
    return {};
  }
  // The admission or the failure of the other nodes ends this wait.
  if (!lookup.has_admitted_answer && !lookup.is_blind && needs_admitted_witness()) {
    if (now >= lookup.until) lookup = start(now, name);
    return {};
  }
  if (!is_guest && !peer_.domains.carrier(name) && stopped_nodes_.awaits_refusals(now, lookup.began)) {
    lookup.until = std::max(lookup.until, now);
    lookup.has_dialled = true;
    return {};
  }
  // A stopped node that accepts the dial runs again, and has not been asked.
  const auto is_new_node = [&](const LinkInfo& link) {
    return (link.flags & wire::flag_guest) == 0 && link.since >= lookup.began &&
           std::ranges::count(lookup.answered, link.peer) == 0;
  };
  if (lookup.has_dialled && std::ranges::any_of(peer_.links.all(), is_new_node)) {
    lookup = start(now, name);
    return {};
  }
  if (lookup.answered.empty() || !lookup.missing.empty()) {
    Lookup again = start(now, name);
    const bool has_asked = !again.unanswered.empty();
    if (has_asked) lookup = std::move(again);
    lookup.until = std::max(lookup.until, now);
    // A guest that has lost its links keeps the unfinished lookup until it can ask again.
    if (has_asked || (is_guest && (!lookup.answered.empty() || has_lost_all_nodes(peer_)))) return {};
  }
  const bool is_complete = lookup.missing.empty() && !peer_.reach.is_out_of_touch(now);
  const bool is_open = !peer_.domains.carrier(name) && is_undecided(name, lookup);
  const Outcome outcome{is_open ? LookupState::undecided : LookupState::answered, lookup.began};
  lookups_.erase(at);
  return is_complete ? outcome : Outcome{LookupState::out_of_touch, now};
}

NameLookup::Outcome NameLookup::poll_neighbours(Time now, std::string_view name, Time since) {
  if (const auto at = lookups_.find(name);
      at != lookups_.end() && at->second.earlier && at->second.earlier->holds_since >= since)
    return *at->second.earlier;
  const Outcome outcome = advance(now, name);
  if (outcome.state == LookupState::pending || outcome.holds_since >= since) return outcome;
  lookups_.emplace(name, start(now, name)).first->second.earlier = outcome;
  return advance(now, name);
}

LookupState NameLookup::poll(Time now, std::string_view name, Time since) {
  return peer_.self.is_leaf() ? poll_parent(now, name, since) : poll_neighbours(now, name, since).state;
}

std::vector<NameLookup::Question> NameLookup::take_answerable(Time now, std::string_view name,
                                                              std::vector<Question>& questions) {
  if (peer_.domains.carrier(name) || (peer_.self.flags & wire::flag_guest) != 0)
    return std::exchange(questions, {});
  auto waiting = questions.begin();
  while (waiting != questions.end()) {
    const Outcome outcome = poll_neighbours(now, name, waiting->arrived);
    if (outcome.state == LookupState::pending) break;
    do {
      if (outcome.state == LookupState::undecided && peer_.links.find(waiting->link))
        peer_.fx.send(waiting->link, Flow::control, wire::NameUndecided{name});
    } while (++waiting != questions.end() && waiting->arrived <= outcome.holds_since);
  }
  std::vector<Question> answerable{questions.begin(), waiting};
  questions.erase(questions.begin(), waiting);
  return answerable;
}

void NameLookup::on(Time now, const LinkInfo& from, const wire::NameQuery& message) {
  constexpr std::size_t questions_max = 4096;
  const std::string name{message.name};
  if (peer_.domains.carrier(name)) return answer(from.id, message.token, name);
  if ((from.flags & wire::flag_guest) == 0) {
    if (votes_.accepted(name)) peer_.fx.send(from.id, Flow::control, wire::NameUndecided{name});
    return answer(from.id, message.token, name);
  }
  if (questions_.size() >= questions_max || questions_[name].size() >= questions_max)
    return peer_.fx.close(from.id, CloseReason::full);
  questions_[name].push_back({from.id, now, message.token});
}

void NameLookup::finish_step(Time now) {
  for (auto& [name, questions] : questions_)
    for (const Question& question : take_answerable(now, name, questions))
      if (peer_.links.find(question.link)) answer(question.link, question.token, name);
  std::erase_if(questions_, [](const auto& entry) { return entry.second.empty(); });
}

void NameLookup::answer(LinkId to, std::uint32_t token, std::string_view name) {
  wire::NameAnswer answer{token};
  const auto add = [&](const TopicRecord* record) {
    if (record && !answer.records.full()) answer.records.push_back({record->tag, record->version});
  };
  const TopicRecord* current = peer_.directory.find(name);
  add(peer_.domains.prefix_of(name));
  add(current);
  for (const TopicRecord* life : peer_.directory.lives(name))
    if (life != current) add(life);
  peer_.fx.send(to, Flow::control, answer);
}

void NameLookup::on(Time now, const LinkInfo& from, const wire::NameAnswer& message) {
  const auto at =
      std::ranges::find(lookups_, message.token, [](const auto& entry) { return entry.second.token; });
  if (at == lookups_.end() || std::erase(at->second.unanswered, from.id) == 0) return;
  at->second.answered.push_back(from.peer);
  if (const NodeEntry* node = peer_.nodes.find(from.peer); node && node->seniority > 0) {
    at->second.has_admitted_answer = true;
    is_newcomer_ = false;
  }
  at->second.blind_answers += (from.flags & wire::flag_guest) != 0 || from.peer_reach != 0 ? 1 : 0;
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

void NameLookup::on(Time, const LinkInfo&, const wire::NameUndecided& message) {
  if (const auto at = lookups_.find(message.name); at != lookups_.end()) at->second.has_open_vote = true;
}

void NameLookup::on_push(TopicTag tag, Bytes statements) {
  if (lookups_.empty() || !has_genesis(statements)) return;
  for (auto& [name, lookup] : lookups_) std::erase(lookup.missing, tag);
}

void NameLookup::expire(Time now) {
  if (peer_.self.is_leaf() && !peer_.watches.is_answered() && peer_.links.parent()) return;
  std::erase_if(lookups_, [&](const auto& entry) {
    return entry.second.until + peer_.config.name_lookup_within < now;
  });
}

}  // namespace boato
