// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/path_search.hpp"

#include "overlay/effects/home_relays.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::uint8_t search_depth_max = wire::circuit_hops_max - 1;
constexpr std::size_t search_fan_out = 32, search_last_fan_out = 12;
constexpr std::uint32_t search_visited_max = 128;  // a round that reached more relays is the last
constexpr std::size_t search_seen_max = 512;
constexpr Duration search_hop_within = std::chrono::milliseconds{300};
// A failed search beyond the linked relays costs this much of a rate limit. Where all peers can dial each
// other, only dead peers are searched for.
constexpr Duration deep_search_cost = std::chrono::milliseconds{250};
constexpr Duration unlikely_deep_search_cost = std::chrono::seconds{5};
constexpr Duration thorough_search_cost = std::chrono::seconds{5};
// A search among n relays takes up to n * n queries. So many units pass before the next probe goes as far.
constexpr Duration probe_pause_unit = std::chrono::seconds{1};
constexpr std::uint32_t probe_pause_relays_max = 17;
constexpr Duration unlikely_probe_cost = std::chrono::seconds{20};
constexpr std::size_t few_hidden_relays = 2;
constexpr Duration search_forward_cost = std::chrono::milliseconds{2};
constexpr std::size_t busy_relay_circuits = 256;

}  // namespace

void PathSearch::start(Time now, const PeerId& target, const PeerId& avoid, Effort effort) {
  cancel(target);
  if (effort == Effort::probe && !relays_needed_ && !probes_.take(now, unlikely_probe_cost))
    return results_.push_back({target, {}});
  context_.fx.count(Counter::path_searches);
  // While no link is relayed, a peer that cannot be dialled is most likely dead.
  const auto relayed = [](const LinkInfo& link) { return link.relays > 0; };
  if (effort == Effort::normal && std::ranges::none_of(context_.links.all(), relayed)) effort = Effort::probe;
  Query query{rng_.next(), target, LinkId{}, 1};
  query.avoid = avoid;
  query.effort = effort;
  ask(now, std::move(query));
}

void PathSearch::cancel(const PeerId& target) {
  std::erase_if(queries_, [&](const Query& q) { return q.asker == LinkId{} && q.target == target; });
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
void PathSearch::ask(Time now, Query query) {
  const bool own = query.asker == LinkId{};
  const auto depth = static_cast<std::uint8_t>(own ? query.depth : query.depth - 1);
  std::vector<const LinkInfo*> relays;
  for (const LinkInfo& link : context_.links.all())
    if (leads_to_relay(link) && link.id != query.asker && link.peer != query.target) relays.push_back(&link);
  rng_.shuffle(std::span{relays});
  const auto hidden = std::ranges::stable_partition(relays, [](const LinkInfo* link) {
    return !link->hidden && (link->flags & wire::flag_no_inbound) == 0;
  });
  if (!query.thorough && hidden.size() > few_hidden_relays) relays.erase(hidden.begin(), hidden.end());
  relays.resize(std::min(relays.size(), own || depth > 1 ? search_fan_out : search_last_fan_out));
  if (relays.empty()) return on_round_failed(now, std::move(query));
  Duration slowest{0};
  for (const LinkInfo* link : relays) {
    query.awaited.push_back(link->id);
    slowest = std::max(slowest, link->rtt);
  }
  const wire::PathQuery message{query.id, query.target, depth, query.thorough};
  if (own) static_cast<void>(note_seen({query.id, query.target, search_depth_max}));
  context_.fx.send(query.awaited, Flow::control, message);
  query.until = now + depth * search_hop_within +
                std::min<Duration>(own ? slowest : Duration{0}, std::chrono::seconds{1});
  deadline_ = std::min(deadline_, query.until);
  queries_.push_back(std::move(query));
}

// Returns the greatest depth with which the query has come before, or 0.
std::uint8_t PathSearch::note_seen(const wire::PathQuery& message) {
  if (const auto at = std::ranges::find(seen_, message.query, &Seen::id); at != seen_.end())
    return std::exchange(at->depth, std::max(at->depth, message.depth));
  if (seen_.size() < search_seen_max) seen_.emplace_back();
  seen_[seen_next_++ % search_seen_max] = {message.query, message.depth};
  return 0;
}

// A peer behind a NAT often has a narrow uplink.
bool PathSearch::busy() const {
  return circuits_.circuits() >= busy_relay_circuits || accepts_no_connections(context_.self, context_.links);
}

void PathSearch::on(Time now, const LinkInfo& from, const wire::PathQuery& message) {
  const std::uint8_t before = note_seen(message);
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
    return ask(now, std::move(query));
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
    if (!message.busy && !has(at->avoid)) return finish(take(at), path);
    if (at->fallback.empty()) at->fallback = path;
  }
  if (at->awaited.empty()) on_round_failed(now, take(at));
}

void PathSearch::on_round_failed(Time now, Query query) {
  if (query.asker != LinkId{}) return send_answer(query.asker, {query.id, {}, query.visited, false});
  const bool expands = query.visited > query.visited_before && query.visited < search_visited_max &&
                       query.depth < (query.fallback.empty() ? search_depth_max : 2);
  if (expands && query.paid == Duration{0}) {
    const Duration cost = relays_needed_ ? deep_search_cost : unlikely_deep_search_cost;
    const bool allowed = query.effort != Effort::probe || probes_.take(now, probe_pause_unit);
    if (allowed && deep_searches_.take(now, cost)) query.paid = cost;
  }
  if (!expands && query.effort == Effort::probe && query.paid > Duration{0} && query.fallback.empty()) {
    const std::uint32_t reached =
        std::min(std::max(query.visited, query.visited_before), probe_pause_relays_max);
    probes_.charge(now, reached * reached * probe_pause_unit);
  }
  if (expands && query.paid > Duration{0})
    query.depth = static_cast<std::uint8_t>(query.depth + (query.depth < 3 ? 1 : 2));
  else if (!turns_thorough(now, query))
    return finish(query, query.fallback);
  query.id = rng_.next();
  query.visited_before = std::exchange(query.visited, 0);
  query.awaited.clear();
  ask(now, std::move(query));
}

// A peer that accepts no connections may be the only bridge between two groups of relays.
bool PathSearch::turns_thorough(Time now, Query& query) {
  const bool skipped = relays_needed_ || std::ranges::any_of(context_.links.all(), &LinkInfo::hidden);
  if (query.effort != Effort::thorough || query.thorough || !skipped || !query.fallback.empty() ||
      query.visited >= search_visited_max || !thorough_searches_.take(now, thorough_search_cost))
    return false;
  query.thorough = true;
  query.depth = std::max<std::uint8_t>(query.depth, 3);
  query.visited = 0;
  return true;
}

void PathSearch::finish(const Query& query, const wire::Path& path) {
  if (path.empty())
    context_.fx.count(Counter::path_searches_failed);
  else if (query.paid > Duration{0})
    deep_searches_.refund(query.paid);
  if (query.thorough && !path.empty()) thorough_searches_.refund(thorough_search_cost);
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
