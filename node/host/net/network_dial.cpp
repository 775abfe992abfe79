// SPDX-License-Identifier: Apache-2.0
// Dialling, deadlines and sums of the connections.
#include "node/host/base/addresses.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/net/network.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/links/identity_watch.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace boato {

namespace {

constexpr Duration next_address_after = std::chrono::milliseconds{250};  // RFC 8305
// A listener of release 0.4.0 blocks an address after 20 failed handshakes in a minute.
constexpr unsigned quick_refusals_max = 12;
constexpr Duration after_refusals = std::chrono::seconds{9}, after_refusals_max = std::chrono::seconds{30};
constexpr std::size_t remembered_keys_max = 4096;
constexpr Duration renewal_within = std::chrono::seconds{3};
constexpr unsigned balanced_dials_max = 12;

// A proxy whose node is down closes connections as a node with another key does, so the pause grows slowly.
bool is_paused(Time now, const DialWish& wish, const DialFailure& failure) {
  if (failure.refusals < quick_refusals_max)
    return wish.peer == PeerId{} && failure.own && now - failure.at < after_refusals;
  return now - failure.at <
         std::clamp((failure.at - failure.refused_since) / 8, after_refusals, after_refusals_max);
}

// Port 0 leaves the choice to connect().
bool bind_port(int fd, const Address& remote, std::uint16_t port) {
  if (port == 0) return true;
  SocketAddress local = to_socket(remote);
  if (is_v4(remote)) {
    auto& v4 = reinterpret_cast<sockaddr_in&>(local.storage);
    v4.sin_addr = {};
    v4.sin_port = htons(port);
  } else {
    auto& v6 = reinterpret_cast<sockaddr_in6&>(local.storage);
    v6.sin6_addr = {};
    v6.sin6_port = htons(port);
  }
  return ::bind(fd, local.get(), local.size) == 0;
}

// The cause of a failed TCP connection.
std::string at_first_hop(const UrlRoute* route, const std::string& cause) {
  if (!route || !route->proxy) return cause;
  return route->proxy->name() + ", from " + route->proxy->variable + ", cannot be reached (" + cause + ')';
}

}  // namespace

void Network::dial(Time now, const DialWish& wish) {
  const std::uint64_t dial = ++last_dial_;
  Dial& added = dials_.emplace(dial, Dial{wish, {}}).first->second;
  added.renews = wish.punch_port != 0;
  added.tried_both_keys = added.renews;
  for (const Address& address : urls_.attempts(added.renews ? PeerId{} : wish.peer, wish.addresses)) {
    const auto failure = dial_failures_.find(address);
    if (failure == dial_failures_.end() || !is_paused(now, wish, failure->second))
      added.untried.push_back(address);
  }
  try_next(now, dial);
}

void Network::test_dial(Time now, const PeerId& peer, const wire::AddressList& addresses) {
  const wire::AddressList remote = without_loopback(addresses);
  const wire::AddressList& tried = remote.empty() ? addresses : remote;
  Dial dial{{peer, {}}, {tried.begin(), tried.end()}};
  dial.renews = dial.is_test = true;
  // A URL may lead to a load balancer, and so to any node.
  for (const auto& [address, route] : urls_.all()) dial.untried.push_back(address);
  dial.wrong_peers_left = balanced_dials_max;
  dials_.emplace(++last_dial_, std::move(dial));
  try_next(now, last_dial_);
}

void Network::test_urls(Time now) {
  for (const auto& [address, route] : urls_.all()) {
    urls_.find(address)->test_failure = "no answer";
    Dial dial{{}, urls_.attempts({}, {&address, 1})};
    dial.renews = dial.is_test = dial.tests_url = true;
    dials_.emplace(++last_dial_, std::move(dial));
    try_next(now, last_dial_);
  }
}

bool Network::is_testing_urls() const {
  return std::ranges::any_of(dials_, [](const auto& dial) { return dial.second.tests_url; });
}

bool Network::is_dialling(const PeerId& peer) const {
  return std::ranges::any_of(dials_, [&](const auto& dial) { return dial.second.wish.peer == peer; });
}

// The next address of a wish, or its failure.
void Network::try_next(Time now, std::uint64_t dial) {
  const auto at = dials_.find(dial);
  if (at == dials_.end()) return;
  Dial& each = at->second;
  each.next_at = now + next_address_after;
  while (!each.untried.empty()) {
    const Address address = each.untried.front();
    each.untried.erase(each.untried.begin());
    if (connect(now, dial, address)) return;
  }
  if (each.open > 0) return;
  each.wish.vacant = each.vacant > 0 && each.vacant == each.wish.addresses.size();
  if (each.check == 0 && !each.renews) failed_dials_.push_back(each.wish);
  dials_.erase(at);
}

bool Network::connect(Time now, std::uint64_t dial, const Address& address) {
  Dial& each = dials_.at(dial);
  UrlRoute* route = urls_.find(address);
  if (route && route->hops.empty()) return false;
  const Address hop = route ? route->next_hop() : address;
  const auto zone = zones_.find(hop);
  if (zone == zones_.end() && is_link_local(hop)) {
    note_failure(now, each, address, "a link-local address needs a zone, as in [fe80::1%eth0]");
    return false;
  }
  const SocketAddress target = zone == zones_.end() ? to_socket(hop) : to_socket(hop, zone->second);
  const int fd = ::socket(target.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd >= 0) tune(fd);
  if (fd >= 0) path_tests_.before_connect(now, fd, address, route ? route->stalled_at : never);
  if (fd < 0 || !bind_port(fd, address, each.wish.punch_port) ||
      (::connect(fd, target.get(), target.size) != 0 && errno != EINPROGRESS)) {
    const int error = errno;
    if (fd >= 0) ::close(fd);
    if (error == ECONNREFUSED) note_vacant(each, address);
    note_failure(now, each, address, at_first_hop(route, std::strerror(error)));
    return false;
  }
  Connection& c = add(fd, address);
  if (c.stage == Connection::Stage::gone) return false;
  ++each.open;
  c.dial = dial;
  c.route = route;
  c.hop = hop;
  c.is_forwarded = route && route->proxy;
  c.give_up = now + parts_.settings->connect_within;
  c.socket.watch(UV_WRITABLE);
  return true;
}

// In an overlay of several hosts, a loopback address may be that of another host. A URL may lead to a proxy,
// whose absence says nothing about the peer.
void Network::note_vacant(Dial& dial, const Address& address) const {
  if (is_url_address(address)) return;
  if (!is_loopback(address) || !has_met_other_host_) ++dial.vacant;
}

void Network::on_connected(Time now, Connection& c) {
  const auto at = dials_.find(c.dial);
  BOATO_CHECK(at != dials_.end());
  Dial& each = at->second;
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(c.socket.fd(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) {
    std::string cause = std::strerror(error);
    if (error == ECONNREFUSED) {
      if (!c.is_forwarded) cause += ": no peer is listening at this address";
      note_vacant(each, c.remote);
    }
    return gone(now, c, CloseReason::cut, cause);
  }
  // The slower addresses get another turn if this handshake fails.
  for (const auto& other : connections_) {
    if (other.get() == &c || other->dial != c.dial || other->stage == Connection::Stage::gone) continue;
    each.untried.push_back(other->remote);
    --each.open;
    other->dial = 0;
    gone(now, *other, CloseReason::duplicate);
  }
  each.next_at = never;
  if (!c.route) return greet(now, c);
  c.channel = std::make_unique<Channel>(web_.for_dial(c.route->url, c.route->proxy));
  c.stage = Connection::Stage::opening;
  c.give_up = now + 2 * setup_.limits.handshake_within;  // a proxy resolves a name and connects in this time
  mark(c);
}

// A dial has reached the other peer.
void Network::greet(Time now, Connection& c) {
  const Dial& each = dials_.at(c.dial);
  if (each.tests_url) {
    c.route->test_failure.clear();
    dials_.erase(std::exchange(c.dial, 0));
    return gone(now, c, CloseReason::idle);
  }
  parts_.core->on_dial_connected(each.wish);
  std::optional<PeerId> expected;
  if (each.wish.peer != PeerId{}) {
    expected = each.wish.peer;
  } else {
    const auto known = std::ranges::find(expected_, c.remote, &std::pair<Address, PeerId>::first);
    if (known != expected_.end()) expected = known->second;
  }
  if (each.wish.responds) return make_link(now, c, Link::Role::responder, std::nullopt);
  make_link(now, c, Link::Role::initiator, expected);
}

void Network::on_attempt_failed(Time now, const Connection& c, bool greeting, CloseReason why,
                                const std::string& cause) {
  const auto at = dials_.find(c.dial);
  if (at == dials_.end()) return;
  Dial& each = at->second;
  --each.open;
  std::string text = cause.empty() ? std::string{to_string(why)} : cause;
  if (!c.channel)
    text = at_first_hop(c.route, text);
  else if (!c.channel->is_open() && c.channel->end().value_or("").empty())
    text += " during " + c.channel->opening_step();
  // The certificates of a TLS handshake are the first bytes that fill a packet.
  if (c.channel && !c.channel->is_open() && why == CloseReason::timeout) {
    c.route->stalled_at = now;
    text += ": the server is overloaded, or the path drops full-sized packets (a path MTU black hole)";
  }
  // A listener that has sent a valid answer has the same key.
  const bool refused = greeting && !c.link->has_exchanged_keys() &&
                       (why == CloseReason::cut || why == CloseReason::handshake_failed);
  const bool own_id = why == CloseReason::self || why == CloseReason::duplicate;
  // While the network key is rotated, the peer may have only the other key.
  if (refused && setup_.previous_key && !std::exchange(each.tried_both_keys, true)) {
    if (previous_key_at_.size() >= remembered_keys_max) previous_key_at_.clear();
    if (previous_key_at_.erase(c.remote) == 0) previous_key_at_.insert(c.remote);
    each.untried.insert(each.untried.begin(), c.remote);
    return try_next(now, c.dial);
  }
  // A load balancer may pass the next connection to the right peer.
  if (why == CloseReason::wrong_peer && c.route && each.wrong_peers_left > 0) {
    --each.wrong_peers_left;
    each.untried.insert(each.untried.begin(), c.remote);
    return try_next(now, c.dial);
  }
  if (refused) text = "the peer refused the handshake: check that the network name and the network key match";
  if (why == CloseReason::full) text = "the peer is busy with other handshakes; this peer will try again";
  if (why == CloseReason::wrong_peer) text = "a peer with a different id answered at this address";
  if (why == CloseReason::self) text = "this is the address of this peer";
  if (why == CloseReason::self && !c.other_host && !c.channel) parts_.core->remove_seed(c.remote);
  if (why == CloseReason::duplicate) {
    text = "another peer with this peer's identity answered at this address";
    wire::AddressList twin;
    twin.push_back(c.remote);
    parts_.core->identities().on_twin(now, twin);
  }
  if (own_id || why == CloseReason::wrong_peer) note_vacant(each, c.remote);
  note_failure(now, each, c.remote, std::move(text), refused);
  if (const auto failure = dial_failures_.find(c.remote); failure != dial_failures_.end()) {
    failure->second.own |= own_id;
    failure->second.timed_out = why == CloseReason::timeout;
  }
  try_next(now, c.dial);
}

void Network::note_failure(Time now, const Dial& dial, const Address& address, std::string cause,
                           bool refused) {
  if (dial.tests_url) urls_.find(address)->test_failure = cause;
  if (!dial.is_remembered()) return;
  constexpr std::size_t causes_max = 64;
  if (dial_failures_.size() >= causes_max && !dial_failures_.contains(address))
    dial_failures_.erase(
        std::ranges::min_element(dial_failures_, {}, [](const auto& f) { return f.second.at; }));
  DialFailure& failure = dial_failures_[address];
  const Time refused_since = failure.refusals > 0 ? failure.refused_since : now;
  failure = {std::move(cause), now, refused ? failure.refusals + (setup_.previous_key ? 2 : 1) : 0};
  failure.refused_since = refused_since;
}

// The expected peer has proven its identity. Completing the handshake would replace the existing link.
void Network::finish_check(Time now, Connection& c) {
  const auto dial = dials_.find(std::exchange(c.dial, 0));
  wire::AddressList& reached = checks_.at(dial->second.check).reached;
  reached.push_back(c.remote);
  dials_.erase(dial);
  gone(now, c, CloseReason::idle);
}

void Network::answer_checks(Time now) {
  AddressChecks& core = parts_.core->address_checks();
  for (const AddressChecks::Request& request : core.take_requests()) {
    const std::uint64_t check = ++last_dial_;
    checks_.emplace(check, Check{request});
    for (const Address& address : request.addresses) {
      Dial dial{{request.peer, {}}, {address}};
      dial.check = check;
      dials_.emplace(++last_dial_, std::move(dial));
      try_next(now, last_dial_);
    }
  }
  std::erase_if(checks_, [&](const auto& check) {
    if (std::ranges::any_of(dials_, [&](const auto& dial) { return dial.second.check == check.first; }))
      return false;
    core.answer(check.second.request, check.second.reached);
    return true;
  });
}

void Network::on_keys_changed() {
  renewal_.on_keys_changed();
  visit_all_at_ = {};
  previous_key_at_.clear();
  dial_failures_.clear();
}

// The new link replaces this one in the core. If there is none in time, the core dials when it needs the
// peer.
void Network::renew(Time now, Connection& c) {
  c.retire_at = now + renewal_within;
  parts_.log->debug(now, "link.renew", {.peer = &c.peer});
  Dial dial{{c.peer, {}}, {}};
  dial.renews = true;
  dial.wrong_peers_left = balanced_dials_max;
  if (c.link->role() == Link::Role::initiator)
    dial.untried.push_back(c.remote);
  else if (const LinkInfo* link = parts_.core->links().find(c.peer))
    dial.untried.assign(link->addresses.begin(), link->addresses.end());
  dials_.emplace(++last_dial_, std::move(dial));
  try_next(now, last_dial_);
}

void Network::cut_from(Time now, const Address& local) {
  for (std::size_t i = 0; i < connections_.size(); ++i)  // grows when a dial goes on to its next address
    if (connections_[i]->local.ip == local.ip)
      gone(now, *connections_[i], CloseReason::timeout, "this host's address has changed");
}

bool Network::is_restless() const {
  return has_restless_link_ || !dials_.empty() || !checks_.empty() || acceptor_.is_resting() ||
         parts_.core->address_checks().has_requests();
}

void Network::tick(Time now) {
  acceptor_.tick(now);
  has_restless_link_ = false;
  const bool visits_all = now >= visit_all_at_;
  if (visits_all) {
    visit_all_at_ = now + std::chrono::seconds{1};
    web_.refresh();
  }
  for (std::size_t i = 0; i < connections_.size(); ++i) {  // grows when a dial goes on to its next address
    Connection& c = *connections_[i];
    if (c.stage == Connection::Stage::gone || (c.is_calm && !visits_all)) continue;
    if (c.give_up <= now) {
      gone(now, c, CloseReason::timeout, "no answer");
    } else if (c.link && c.stage != Connection::Stage::ending && c.link->next_deadline() <= now) {
      const CloseReason why = c.link->on_deadline(now);
      if (why != CloseReason::none) gone(now, c, why);
    } else if (c.stage == Connection::Stage::up && c.retire_at <= now) {
      end(now, c, CloseReason::idle);
    } else if (c.stage == Connection::Stage::up) {
      if (c.paused && c.verified_until <= now) {
        c.paused = false;
        mark(c);
      }
      if (c.retire_at == never && renewal_.take_turn(now, c)) {
        renew(now, c);
        visit_all_at_ = now;
      }
      if (c.channel && c.channel->keep_alive(now)) mark(c);
      if (c.is_calm) continue;
      c.link->trim();
      if (c.measure(now))
        parts_.core->on_transfer(now, c.id, c.link->meter().transfer(), c.link->last_received());
      if (!path_tests_.on_tick(now, c)) gone(now, c, CloseReason::timeout);
      if (c.link->wants_to_send()) mark(c);
      c.is_calm = !c.paused && c.idle() && !c.link->probe().is_running() && c.link->partial_bytes() == 0 &&
                  c.link->meter().transfer() == LinkTransfer{} &&
                  c.link->meter().acknowledged() == c.link->counters().wire_bytes_out;
      if (c.backlog_told != LinkBacklog{}) mark(c);  // tells the core when a lagging link has caught up
    }
    has_restless_link_ = has_restless_link_ || c.is_restless();
  }
  std::vector<std::uint64_t> slow;
  for (const auto& [id, each] : dials_)
    if (!each.untried.empty() && each.next_at <= now) slow.push_back(id);
  for (const std::uint64_t id : slow) try_next(now, id);
  answer_checks(now);
  shed_partial_bytes(now);
}

// Half frames of all links together have a bound: beyond it the oldest goes. The largest one does not count
// if it exceeds the bound alone, because its stream could never continue.
void Network::shed_partial_bytes(Time now) {
  std::size_t sum = 0, largest = 0;
  Connection* oldest = nullptr;
  for (const auto& c : connections_) {
    if (c->is_calm || !c->link || c->stage == Connection::Stage::gone) continue;
    sum += c->link->partial_bytes();
    largest = std::max(largest, c->link->partial_bytes());
    if (c->link->partial_bytes() > 0 && (!oldest || c->link->partial_since() < oldest->link->partial_since()))
      oldest = c.get();
  }
  if (largest > parts_.settings->partial_bytes_max) sum -= largest;
  if (sum <= parts_.settings->partial_bytes_max || !oldest) return;
  parts_.log->line(now, oldest->id, "limit.hit",
                   {.level = "warn", .reason = "partly received frames exceed limits.partial_bytes_max"});
  end(now, *oldest, CloseReason::slow);
}

void Network::close_all(Time now, CloseReason why) {
  for (const auto& c : connections_)
    if (c->stage != Connection::Stage::gone && c->stage != Connection::Stage::ending) {
      c->dial = 0;
      end(now, *c, why);
    }
  dials_.clear();
}

bool Network::flushed() const {
  return std::ranges::all_of(connections_,
                             [](const auto& c) { return c->stage != Connection::Stage::up || c->idle(); });
}

void Network::count(Connection& c) {
  const LinkCounters& now = c.link->counters();
  for (std::size_t i = 0; i < flows; ++i) {
    counts_.bytes_in[i] += now.flow_bytes_in[i] - c.counted.flow_bytes_in[i];
    counts_.bytes_out[i] += now.flow_bytes_out[i] - c.counted.flow_bytes_out[i];
  }
  counts_.wire_in += now.wire_bytes_in - c.counted.wire_bytes_in;
  counts_.wire_out += now.wire_bytes_out - c.counted.wire_bytes_out;
  counts_.dropped_oldest += now.dropped_oldest - c.counted.dropped_oldest;
  counts_.refused_lagging += now.refused_lagging - c.counted.refused_lagging;
  c.counted = now;
}

NetworkCounts Network::counts() {
  for (const auto& c : connections_)
    if (c->stage == Connection::Stage::up) count(*c);
  return counts_;
}

std::size_t Network::queued_bytes(Flow flow) const {
  std::size_t sum = 0;
  for (const auto& c : connections_)
    if (c->stage == Connection::Stage::up) sum += c->link->queued_bytes(flow);
  return sum;
}

}  // namespace boato
