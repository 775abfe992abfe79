// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/path_search.hpp"

#include "overlay/effects/home_relays.hpp"

#include <algorithm>
#include <functional>

namespace boato {
namespace {

constexpr std::uint8_t search_depth_max = wire::circuit_hops_max - 1;
constexpr std::size_t search_first_fan_out = 8, search_fan_out = 32, search_last_fan_out = 12;
constexpr std::size_t minimal_fan_out = 2, minimal_member_fan_out = 4;
constexpr std::uint32_t answer_queries_max = 1024;
constexpr std::uint32_t search_visited_max = 128;  // a round that reached more relays is the last
constexpr std::size_t search_seen_max = 512;
constexpr Duration search_hop_within = std::chrono::milliseconds{300};
constexpr std::ptrdiff_t few_hidden_relays = 2;
constexpr Duration search_forward_cost = std::chrono::milliseconds{2};
constexpr std::size_t busy_relay_circuits = 256;

std::uint32_t short_key(const PeerId& peer) { return static_cast<std::uint32_t>(ring_place(peer) >> 32); }

}  // namespace

void PathSearch::start(Time now, const PeerId& target, const PeerId& avoid, SearchEffort effort) {
  cancel(now, target);
  if ((context_.self.flags & wire::flag_no_inbound) != 0) budget_.expect_relays();
  const bool minimal = !budget_.allows(now, effort);
  if (minimal && effort == SearchEffort::probe && !budget_.relays_needed())
    return results_.push_back({target, {}});
  context_.fx.count(Counter::path_searches);
  Query query{rng_.next(), target, LinkId{}, 1};
  query.avoid = avoid;
  query.effort = effort;
  query.minimal = minimal;
  const bool likely_alive = effort == SearchEffort::thorough && budget_.relays_needed();
  const std::size_t least = likely_alive ? minimal_member_fan_out : minimal_fan_out;
  ask(now, std::move(query), minimal ? least : search_first_fan_out);
}

void PathSearch::cancel(Time now, const PeerId& target, bool is_linked) {
  const auto at = std::ranges::find_if(
      queries_, [&](const Query& q) { return q.asker == LinkId{} && q.target == target; });
  if (at != queries_.end()) {
    if (is_linked) set_charge(now, *at, 0);
    queries_.erase(at);
  }
  std::erase_if(results_, [&](const Result& r) { return r.target == target; });
}

std::optional<PathSearch::Result> PathSearch::next_result() {
  if (results_.empty()) return std::nullopt;
  const Result result = results_.front();
  results_.erase(results_.begin());
  return result;
}

// Relays that accept connections come first, because they have more direct links. The others rarely lead
// anywhere new, and a hub has hundreds of them.
std::vector<const LinkInfo*> PathSearch::relays_for(const Query& query) {
  std::vector<const LinkInfo*> relays;
  for (const LinkInfo& link : context_.links.all())
    if (leads_to_relay(link) && link.id != query.asker && link.peer != query.target) relays.push_back(&link);
  const auto hidden = [](const LinkInfo* link) {
    return link->hidden || (link->flags & wire::flag_no_inbound) != 0;
  };
  const bool skips_hidden = !query.thorough && std::ranges::count_if(relays, hidden) > few_hidden_relays;
  std::erase_if(relays, [&](const LinkInfo* link) {
    return (skips_hidden && hidden(link)) || std::ranges::count(query.asked, short_key(link->peer)) > 0;
  });
  rng_.shuffle(std::span{relays});
  std::ranges::stable_partition(relays, std::not_fn(hidden));
  return relays;
}

void PathSearch::ask(Time now, Query query, std::size_t fan_out) {
  const bool own = query.asker == LinkId{};
  const auto depth = static_cast<std::uint8_t>(own ? query.depth : query.depth - 1);
  std::vector<const LinkInfo*> relays = relays_for(query);
  query.left_out = relays.size() > fan_out && fan_out == search_first_fan_out;
  relays.resize(std::min(relays.size(), fan_out));
  if (relays.empty()) return on_round_failed(now, std::move(query));
  Duration slowest{0};
  if (own) query.asked.push_back(short_key(context_.self.id));
  for (const LinkInfo* link : relays) {
    query.awaited.push_back(link->id);
    if (!query.asked.full()) query.asked.push_back(short_key(link->peer));
    slowest = std::max(slowest, link->rtt);
  }
  query.queries += static_cast<std::uint32_t>(relays.size());
  wire::PathQuery message{query.id, query.target, depth, query.thorough, {}};
  if (depth > 1) message.asked = query.asked;
  if (own) static_cast<void>(note_seen(query.id, search_depth_max));
  context_.fx.send(query.awaited, Flow::control, message);
  // Where no relays are needed, waiting for every hop's round trip would only delay the news of a death.
  const int round_trips = budget_.relays_needed() ? depth : static_cast<int>(own);
  query.until = now + depth * search_hop_within + round_trips * std::min(slowest, path_rtt_max);
  deadline_ = std::min(deadline_, query.until);
  queries_.push_back(std::move(query));
}

// Returns the greatest depth with which the query has come before, or 0.
std::uint8_t PathSearch::note_seen(std::uint64_t query, std::uint8_t depth) {
  if (const auto at = std::ranges::find(seen_, query, &Seen::id); at != seen_.end())
    return std::exchange(at->depth, std::max(at->depth, depth));
  if (seen_.size() < search_seen_max) seen_.emplace_back();
  seen_[seen_next_++ % search_seen_max] = {query, depth};
  return 0;
}

// A peer behind a NAT often has a narrow uplink.
bool PathSearch::busy() const {
  return circuits_.circuits() >= busy_relay_circuits || accepts_no_connections(context_.self, context_.links);
}

void PathSearch::on(Time now, const LinkInfo& from, const wire::PathQuery& message) {
  const std::uint8_t before = note_seen(message.query, message.depth);
  wire::PathAnswer answer{message.query, {}, before == 0 ? 1U : 0U, busy()};
  const LinkInfo* link = context_.links.find(message.target);
  if ((context_.self.flags & wire::flag_relay) == 0 || message.target == context_.self.id) {
    answer.visited = 0;
  } else if (link && link->relays == 0) {
    if ((link->flags & wire::flag_circuits) != 0) answer.relays.push_back(context_.self.id);
  } else if (message.depth > std::max<std::uint8_t>(before, 1) && forwards_.take(now, search_forward_cost)) {
    Query query{message.query, message.target, from.id, std::min(message.depth, search_depth_max),
                message.thorough};
    query.visited = answer.visited;
    query.asked = message.asked;
    return ask(now, std::move(query), message.depth > 2 ? search_fan_out : search_last_fan_out);
  }
  send_answer(from.id, answer);
}

void PathSearch::send_answer(LinkId asker, wire::PathAnswer answer) {
  answer.hidden = accepts_no_connections(context_.self, context_.links);
  context_.fx.send(asker, Flow::control, answer);
}

PathSearch::Query PathSearch::take(std::vector<Query>::iterator at) {
  Query query = std::move(*at);
  queries_.erase(at);
  return query;
}

void PathSearch::on(Time now, const LinkInfo& from, const wire::PathAnswer& message) {
  const auto at = std::ranges::find_if(queries_, [&](const Query& q) {
    return q.id == message.query && std::ranges::count(q.awaited, from.id) > 0;
  });
  if (at == queries_.end()) return;
  std::erase(at->awaited, from.id);
  at->visited += std::min(message.visited, search_visited_max);
  at->queries += std::min(message.queries, answer_queries_max);
  const PeerId& self = context_.self.id;
  const auto has = [&](const PeerId& peer) { return std::ranges::count(message.relays, peer) > 0; };
  const bool own = at->asker == LinkId{};
  if (!message.relays.empty() && message.relays[0] == from.peer && !has(self) && !has(at->target) &&
      (own || !message.relays.full())) {
    // The path skips to the last of its relays that this peer has a direct link to.
    const PeerId* first = message.relays.end() - 1;
    const auto linked = [&](const PeerId& peer) {
      const LinkInfo* link = context_.links.find(peer);
      return link && leads_to_relay(*link);
    };
    while (first != message.relays.begin() && !linked(*first)) --first;
    wire::Path path;
    path.push_back(self);
    for (; first != message.relays.end(); ++first) path.push_back(*first);
    if (!own) {
      wire::PathAnswer answer{at->id, {}, at->visited, message.busy || busy()};
      for (const PeerId& relay : path) answer.relays.push_back(relay);
      return send_answer(take(at).asker, answer);
    }
    path.push_back(at->target);
    if (!message.busy && !has(at->avoid)) return finish(now, take(at), path);
    if (at->fallback.empty()) at->fallback = path;
  }
  if (at->awaited.empty()) on_round_failed(now, take(at));
}

void PathSearch::on_round_failed(Time now, Query query) {
  if (query.asker != LinkId{})
    return send_answer(query.asker, {query.id, {}, query.visited, false, false, query.queries});
  if (query.minimal) return finish(now, query, query.fallback);
  set_charge(now, query, query.queries);
  // Where relays are needed, a search that has begun may go to its end.
  const bool allowed = budget_.allows(now, query.effort, budget_.relays_needed() ? query.charged : 0);
  query.awaited.clear();
  if (query.left_out && allowed) return ask(now, std::move(query), search_fan_out - search_first_fan_out);
  if (allowed && expands(query)) {
    query.depth = static_cast<std::uint8_t>(query.depth + (query.depth < 3 ? 1 : 2));
    query.visited_before = query.visited;
  } else if (turns_thorough(now, query)) {
    query.thorough = true;
    query.depth = std::max<std::uint8_t>(query.depth, 3);
    query.visited_before = 0;
  } else {
    return finish(now, query, query.fallback);
  }
  // An estimate for the next round keeps concurrent searches from all starting theirs.
  set_charge(now, query,
             query.queries + query.visited * std::min<std::uint32_t>(query.visited, search_last_fan_out));
  query.id = rng_.next();
  query.visited = 0;
  query.asked.clear();
  ask(now, std::move(query), search_fan_out);
}

// If many relays were asked and only busy ones lead to the target, a longer path would only add to their
// load.
bool PathSearch::expands(const Query& query) {
  if (!query.fallback.empty()) return query.depth == 1 && query.visited < search_first_fan_out;
  return query.visited > query.visited_before && query.visited < search_visited_max &&
         query.depth < search_depth_max;
}

// A peer that accepts no connections may be the only bridge between two groups of relays.
// One search at a time asks them all, because its cost is known only when it has failed.
bool PathSearch::turns_thorough(Time now, const Query& query) const {
  if (std::ranges::any_of(queries_, [](const Query& q) { return q.thorough && q.asker == LinkId{}; }))
    return false;
  const bool skipped =
      budget_.relays_needed() || std::ranges::any_of(context_.links.all(), &LinkInfo::hidden);
  return query.effort == SearchEffort::thorough && !query.thorough && skipped && query.fallback.empty() &&
         query.visited < search_visited_max && budget_.allows_all_relays(now, query.charged);
}

void PathSearch::set_charge(Time now, Query& query, std::int64_t queries) {
  budget_.charge(now, query.effort, queries - std::exchange(query.charged, queries));
}

void PathSearch::finish(Time now, Query query, const wire::Path& path) {
  if (path.empty())
    context_.fx.count(Counter::path_searches_failed);
  else
    set_charge(now, query, 0);
  results_.push_back({query.target, path});
}

void PathSearch::on_link_down(Time now, LinkId link) {
  std::erase_if(queries_, [&](const Query& q) { return q.asker == link; });
  for (Query& query : queries_) std::erase(query.awaited, link);
  end_rounds(now);
}

void PathSearch::on_deadline(Time now) {
  if (deadline_ <= now) end_rounds(now);
}

void PathSearch::end_rounds(Time now) {
  const auto over = [&](const Query& q) { return q.awaited.empty() || q.until <= now; };
  for (auto at = std::ranges::find_if(queries_, over); at != queries_.end();
       at = std::ranges::find_if(queries_, over))
    on_round_failed(now, take(at));
  deadline_ = never;
  for (const Query& query : queries_) deadline_ = std::min(deadline_, query.until);
}

}  // namespace boato
