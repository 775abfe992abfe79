// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/path_dialer.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/effects/home_relays.hpp"

#include <algorithm>

namespace boato {
namespace {

using namespace std::chrono_literals;

constexpr Duration direct_patience_min = 250ms, direct_patience_max = 1s;
constexpr Duration circuit_within = 2s;  // and three round trips for each hop
constexpr Duration search_again_after = 1s;
constexpr Duration home_relay_within = 1s;
constexpr unsigned attempt_circuits_max = 2;
constexpr Duration upgrade_pause_first = 2s, upgrade_pause_max = 30s;
constexpr Duration extra_dial_cost = 125ms;
constexpr std::size_t remembered_peers_max = 256;

// A peer with relayed links allows for a search and a handshake over several slow hops.
Duration attempt_within(bool has_relayed_links) { return has_relayed_links ? 20s : 7s; }

Duration slowest_direct_rtt(const LinkTable& links) {
  Duration slowest{0};
  for (const LinkInfo& link : links.all())
    if (link.relays == 0) slowest = std::max(slowest, link.rtt);
  return slowest;
}

// A search and a handshake over two relays take about ten round trips of a link. The usual limit covers
// those of half a second.
Duration grace_for_long_links(const LinkTable& links) {
  return 10 * (std::clamp<Duration>(slowest_direct_rtt(links), 500ms, path_rtt_max) - 500ms);
}

}  // namespace

PathDialer::Attempt* PathDialer::find(const PeerId& peer) {
  const auto at = std::ranges::find_if(attempts_, [&](const Attempt& a) { return a.wish.peer == peer; });
  return at == attempts_.end() ? nullptr : &*at;
}

// A direct link needs three round trips. The slowest direct link tells how long they may be.
Duration PathDialer::direct_patience() const {
  return std::clamp(4 * slowest_direct_rtt(context_.links), direct_patience_min, direct_patience_max);
}

void PathDialer::dial(Time now, const DialWish& wish) {
  if (wish.peer == PeerId{} || (context_.self.flags & wire::flag_circuits) == 0)
    return direct_.push_back(wish);
  if (find(wish.peer)) return;
  Attempt attempt{wish, !wish.addresses.empty()};
  attempt.wish.attempt = ++last_attempt_;
  attempt.hurried = !attempt.dialing || std::ranges::count(were_relayed_, ring_place(wish.peer)) > 0;
  attempt.due = attempt.hurried || !wish.relays.empty() ? now : now + direct_patience();
  attempt.began = now;
  attempt.grace = grace_for_long_links(context_.links);
  if (attempt.dialing) direct_.push_back(attempt.wish);
  attempts_.push_back(attempt);
}

bool PathDialer::try_directly(Time now, const PeerId& peer, const wire::AddressList& addresses) {
  DialWish wish{peer, {}};
  for (const Address& address : addresses)  // hosts behind different NATs often have the same address
    if (std::ranges::count(context_.self.addresses, address) == 0) wish.addresses.push_back(address);
  if (wish.addresses.empty() || peer == context_.self.id || !extra_dials_.take(now, extra_dial_cost))
    return false;
  wish.attempt = ++last_attempt_;
  direct_.push_back(wish);
  return true;
}

void PathDialer::take_direct_dials(std::vector<DialWish>& out) {
  out.insert(out.end(), direct_.begin(), direct_.end());
  direct_.clear();
}

// A proxy can accept a connection and carry nothing. Under congestion, a search would only slow the
// handshake.
void PathDialer::on_connected(const DialWish& dial) {
  Attempt* attempt = find(dial.peer);
  if (attempt && attempt->wish.attempt == dial.attempt && attempt->dialing &&
      attempt->stage == Stage::waiting)
    attempt->due = context_.links.is_congested() ? never : attempt->began + direct_patience_max;
}

bool PathDialer::on_direct_failed(Time now, const DialWish& dial) {
  if (dial.attempt == 0) return true;
  Attempt* attempt = find(dial.peer);
  if (!attempt || attempt->wish.attempt != dial.attempt) return false;
  attempt->dialing = false;
  attempt->wish.vacant = dial.vacant;
  if (attempt->stage == Stage::waiting) search(now, *attempt);
  take_paths(now);
  return false;
}

const DialWish* PathDialer::next_search() const {
  const auto at = std::ranges::find(attempts_, Stage::unrated, &Attempt::stage);
  return at == attempts_.end() ? nullptr : &at->wish;
}

void PathDialer::search(Time now, const PeerId& peer, SearchEffort effort) {
  Attempt& attempt = *find(peer);
  attempt.effort = effort;
  search(now, attempt);
  take_paths(now);
}

void PathDialer::search(Time now, Attempt& attempt) {
  attempt.stage = attempt.effort ? Stage::searching : Stage::unrated;
  attempt.due = never;
  if (!attempt.effort) return;
  search_.start(now, attempt.wish.peer,
                attempt.path.empty() ? PeerId{} : attempt.path[attempt.path.size() - 2], *attempt.effort);
}

void PathDialer::take_paths(Time now) {
  while (const auto result = search_.next_result()) {
    Attempt* attempt = find(result->target);
    if (!attempt || attempt->stage != Stage::searching) continue;
    if (result->path.empty()) {
      on_no_path(now, *attempt);
    } else {
      attempt->path = result->path;
      on_path(now, *attempt);
    }
  }
  report_failures(now);
}

void PathDialer::on_path(Time now, Attempt& attempt) {
  const Self& self = context_.self;
  const LinkInfo* relay = context_.links.find(attempt.path[1]);
  const bool may_be_dialed = !self.addresses.empty() && !accepts_no_connections(self, context_.links);
  const bool was_relayed = std::ranges::count(were_relayed_, ring_place(attempt.wish.peer)) > 0;
  if (!relay || !may_be_dialed || attempt.circuits > 0) return open(now, attempt);
  context_.fx.send(relay->id, Flow::control, wire::DialBack{attempt.path, self.addresses});
  if (was_relayed) return open(now, attempt);
  attempt.stage = Stage::dialing_back;
  attempt.due = std::min(now + direct_patience(), attempt.began + direct_patience_max);
}

// A link to a relay that the peer's record names gives a path where the search has not reached.
void PathDialer::on_no_path(Time now, Attempt& attempt) {
  attempt.stage = Stage::exhausted;
  attempt.due = attempt.effort == SearchEffort::probe ? never : now + search_again_after;
  if (std::exchange(attempt.hinted, true)) return;
  for (const wire::RelayHint& relay : attempt.wish.relays)
    if (!context_.links.find(relay.id) && try_directly(now, relay.id, relay.addresses)) {
      attempt.stage = Stage::waiting;
      attempt.due = now + home_relay_within;
    }
}

void PathDialer::open(Time now, Attempt& attempt) {
  ++attempt.circuits;
  const auto circuit = relayed_.open(now, attempt.path);
  if (!circuit) return on_circuit_failed(now, attempt);
  const Duration rtt = context_.links.find(attempt.path[1])->rtt;
  attempt.stage = Stage::opening;
  attempt.circuit = *circuit;
  attempt.due = now + circuit_within + 3 * static_cast<int>(attempt.path.size() - 1) * rtt;
}

void PathDialer::on_circuit_failed(Time now, Attempt& attempt) {
  attempt.circuit = LinkId{};
  if (attempt.circuits < attempt_circuits_max) return search(now, attempt);
  attempt.stage = Stage::exhausted;
  attempt.due = never;
}

void PathDialer::on_circuit_down(Time now, LinkId link) {
  const auto at = std::ranges::find(attempts_, link, &Attempt::circuit);
  if (at == attempts_.end()) return;
  on_circuit_failed(now, *at);
  take_paths(now);
}

void PathDialer::report_failures(Time now) {
  std::erase_if(attempts_, [&](const Attempt& attempt) {
    if (attempt.began + attempt.grace + attempt_within(!upgrades_.empty()) > now &&
        (attempt.dialing || attempt.stage != Stage::exhausted))
      return false;
    search_.cancel(now, attempt.wish.peer);
    context_.events.emplace_back(DialFailed{std::make_unique<DialWish>(attempt.wish)});
    return true;
  });
}

void PathDialer::on(Time now, const LinkInfo& from, const wire::DialBack& message) {
  const Self& self = context_.self;
  const auto next = next_on_path(message.path, from.peer, self.id);
  if (!next) return context_.fx.refuse(DropReason::malformed, from.id, from.peer);
  if (*next == self.id) {
    const Attempt* own = find(message.path[0]);
    if (!context_.links.find(message.path[0]) && (!own || !own->dialing))
      try_directly(now, message.path[0],
                   from.other_host ? without_loopback(message.addresses) : message.addresses);
    return;
  }
  const LinkInfo* onward = context_.links.find(*next);
  if ((self.flags & wire::flag_relay) != 0 && onward && onward->relays == 0 &&
      (onward->flags & wire::flag_circuits) != 0)
    context_.fx.send(onward->id, Flow::control, message);
}

void PathDialer::on_link_up(Time now, const LinkInfo& link) {
  std::erase_if(attempts_, [&](const Attempt& a) { return a.wish.peer == link.peer; });
  std::erase(were_relayed_, ring_place(link.peer));
  search_.cancel(now, link.peer, true);
  if (link.relays > 0) {
    if (link.addresses.empty()) search_.expect_relays();
    upgrades_.push_back({link.id, now + rng_.jitter(upgrade_pause_first), upgrade_pause_first});
    return;
  }
  relayed_.cancel_handshakes(now, link.peer);
  for (Attempt& attempt : attempts_)
    if (attempt.stage == Stage::waiting &&
        std::ranges::count(attempt.wish.relays, link.peer, &wire::RelayHint::id) > 0)
      attempt.due = now;
}

void PathDialer::on_link_down(const LinkInfo& link) {
  if (link.relays == 0) return;
  if (were_relayed_.size() == remembered_peers_max) were_relayed_.erase(were_relayed_.begin());
  were_relayed_.push_back(ring_place(link.peer));
}

void PathDialer::on_deadline(Time now) {
  for (Attempt& attempt : attempts_) {
    if (attempt.due > now) continue;
    if (attempt.stage == Stage::dialing_back) {
      open(now, attempt);
    } else if (attempt.stage == Stage::opening) {
      relayed_.close(now, attempt.circuit, CloseReason::timeout);
      on_circuit_failed(now, attempt);
    } else {
      search(now, attempt);
    }
  }
  take_paths(now);
}

Time PathDialer::next_deadline() const {
  Time soonest = never;
  for (const Attempt& attempt : attempts_)
    soonest =
        std::min({soonest, attempt.due, attempt.began + attempt.grace + attempt_within(!upgrades_.empty())});
  return soonest;
}

void PathDialer::sweep(Time now) {
  std::erase_if(upgrades_, [&](const Upgrade& upgrade) {
    const LinkInfo* link = context_.links.find(upgrade.link);
    return !link || link->relays == 0 || link->addresses.empty();
  });
  std::ranges::stable_sort(upgrades_, {}, &Upgrade::due);
  constexpr std::size_t per_sweep_max = 4;  // leaves room for dial-backs
  for (std::size_t i = 0; i < std::min(upgrades_.size(), per_sweep_max) && upgrades_[i].due <= now; ++i) {
    const LinkInfo& link = *context_.links.find(upgrades_[i].link);
    if (upgrades_[i].pause > upgrade_pause_first) search_.expect_relays();  // the first upgrade has failed
    if (!extra_dials_.open(now)) return;
    try_directly(now, link.peer, link.addresses);
    upgrades_[i].pause = std::min(2 * upgrades_[i].pause, upgrade_pause_max);
    upgrades_[i].due = now + rng_.jitter(upgrades_[i].pause);
  }
}

}  // namespace boato
