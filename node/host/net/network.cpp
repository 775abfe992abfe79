// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/network.hpp"

#include "node/host/base/clock.hpp"
#include "node/host/net/client_address.hpp"
#include "node/host/net/interfaces.hpp"
#include "node/loop/loop.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/membership/directory.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace boato {
namespace {

// Larger writes wake the receiver less often. Only fast links get them, because no frame overtakes sealed
// bytes.
constexpr std::size_t buffer_bytes = 64 << 10, fast_buffer_bytes = 256 << 10;

}  // namespace

// What a link tells while it takes bytes in.
struct Network::Sink {
  Network& network;
  Connection& connection;
  Time now;
  void on_up(const PeerHello& hello) const { network.on_up(now, connection, hello); }
  void on_frame(Flow flow, Bytes frame, const EventRef& ref) const {
    if (network.frame_log_.is_open())
      network.frame_log_.write(reinterpret_cast<const char*>(frame.data()), std::ssize(frame)).flush();
    if (connection.stage == Connection::Stage::up)
      network.parts_.core->on_frame(now, connection.id, flow, Frame{frame, ref, true});
  }
};

Network::Network(const Parts& parts, LinkSetup& setup)
    : parts_{parts},
      setup_{setup},
      acceptor_{&parts.loop->native()},
      gate_{parts.settings->admission},
      in_(buffer_bytes),
      out_(buffer_bytes) {
  if (!parts.settings->frame_log.empty())
    frame_log_.open(parts.settings->frame_log, std::ios::binary | std::ios::app);
}

Network::~Network() = default;

Result<Address> Network::listen(const Endpoint& endpoint, bool v6_only) {
  return acceptor_.listen(*endpoint.address, v6_only,
                          [this, &endpoint](int fd, const Address& from) { on_accept(fd, from, endpoint); });
}

Connection* Network::find(LinkId id) {
  const auto at = std::ranges::lower_bound(connections_, id, {}, [](const auto& c) { return c->id; });
  return at != connections_.end() && (*at)->id == id ? at->get() : nullptr;
}

std::string Network::name_of(const PeerId& peer) const {
  const auto at = std::ranges::find(connections_, peer, [](const auto& c) { return c->peer; });
  return at == connections_.end() ? std::string{} : (*at)->name;
}

std::string Network::name_at(LinkId id) const {
  const auto at = std::ranges::lower_bound(connections_, id, {}, [](const auto& c) { return c->id; });
  return at != connections_.end() && (*at)->id == id ? (*at)->name : std::string{};
}

std::optional<bool> Network::uses_previous_key(LinkId id) const {
  const auto at = std::ranges::lower_bound(connections_, id, {}, [](const auto& c) { return c->id; });
  if (at == connections_.end() || (*at)->id != id) return std::nullopt;
  for (const bool previous : {false, true})
    if ((*at)->key_print == renewal_.key_print(previous)) return previous;
  return std::nullopt;
}

// A relayed link keeps its id when it moves to a connection.
const Link* Network::link_to(const LinkInfo& direct) const {
  const auto at =
      began_relayed(direct.id)
          ? std::ranges::find_if(
                connections_,
                [&](const auto& c) { return c->peer == direct.peer && c->stage == Connection::Stage::up; })
          : std::ranges::lower_bound(connections_, direct.id, {}, [](const auto& c) { return c->id; });
  return at != connections_.end() && (*at)->peer == direct.peer ? (*at)->link.get() : nullptr;
}

Connection& Network::add(int fd, const Address& remote) {
  auto c = std::make_unique<Connection>();
  c->id = LinkId{++last_id_};
  c->remote = c->hop = remote;
  c->network = this;
  Connection& made = *c;
  connections_.push_back(std::move(c));
  has_restless_link_ = true;
  if (!made.socket.open(&parts_.loop->native(), fd, &made, on_poll)) {
    ::close(fd);
    made.stage = Connection::Stage::gone;
    any_gone_ = true;
  }
  return made;
}

void Network::make_link(Time now, Connection& c, Link::Role role, std::optional<PeerId> expected) {
  c.local = local_address(c.socket.fd());
  c.other_host = c.is_forwarded || (!is_loopback(c.hop) && c.local.ip != c.hop.ip);
  setup_.peer_record = record_.get(c.other_host);
  setup_.dial_with_previous = previous_key_at_.contains(c.remote);
  // A handshake that times out has wasted the resource that is scarce.
  const Duration usual = setup_.limits.handshake_within;
  if (parts_.core->links().is_congested()) setup_.limits.handshake_within *= 3;
  setup_.keyless = c.accepts_ticket ? LinkSetup::Keyless::accepted : LinkSetup::Keyless::refused;
  setup_.keyless_record = record_.anonymous();
  c.link = std::make_unique<Link>(setup_, role, parts_.entropy(), now, expected);
  setup_.limits.handshake_within = usual;
  c.stage = Connection::Stage::greeting;
  c.give_up = never;
  c.socket.watch(UV_READABLE);
  mark(c);
}

// A trusted proxy speaks for many clients, so only the sums of the limits apply to it, as to loopback.
AdmissionGate::Ticket Network::admit(Time now, const Address& from) {
  const bool is_proxy = is_in_any(parts_.settings->web.trusted_proxies, from);
  const auto entry = gate_.enter(now, is_proxy ? parse_ip_address("::1")->ip : from.ip);
  if (entry.ticket == 0) {
    ++counts_.strangers_refused;
    parts_.log->line(now, LinkId{}, "limit.hit",
                     {.level = "warn",
                      .address = to_text(from),
                      .reason = "too many unauthenticated connections from this address"});
    return 0;
  }
  if (entry.evicted) {
    const auto oldest =
        std::ranges::find(connections_, *entry.evicted, [](const auto& c) { return c->ticket; });
    if (oldest != connections_.end()) {
      (*oldest)->ticket = 0;
      refuse_for_load(now, **oldest, "too many unauthenticated connections");
    }
  }
  return entry.ticket;
}

void Network::on_accept(int fd, const Address& from, const Endpoint& listener) {
  const Time now = monotonic_now();
  const AdmissionGate::Ticket ticket = admit(now, from);
  if (ticket == 0) return turn_away(fd);
  tune(fd);
  Connection& c = add(fd, from);
  c.ticket = ticket;
  if (c.stage == Connection::Stage::gone) return;
  const bool is_proxy = is_in_any(parts_.settings->web.trusted_proxies, from);
  if (!listener.is_url() && !is_proxy) return make_link(now, c, Link::Role::responder, std::nullopt);
  c.channel = std::make_unique<Channel>(
      [this, &listener](char first_byte, std::string& forwarded_for) {
        return web_.for_accept(monotonic_now(), listener, first_byte, forwarded_for);
      },
      is_proxy);
  c.stage = Connection::Stage::opening;
  c.give_up = now + setup_.limits.handshake_within;
  c.socket.watch(UV_READABLE);
}

// The channel of an accepted connection is open. From here on, the client's own address counts for the
// limits.
void Network::on_client_known(Time now, Connection& c) {
  const Address client = client_behind(c.channel->proxied_client().value_or(c.remote),
                                       c.channel->forwarded_for(), parts_.settings->web.trusted_proxies);
  c.is_forwarded = !c.channel->forwarded_for().empty();
  c.accepts_ticket = parts_.settings->tickets.accepts && !c.channel->is_plain();
  if (client != c.remote) {
    settle_stranger(now, c);
    c.remote = c.hop = client;
    c.ticket = admit(now, client);
  }
  if (c.channel->is_plain()) c.channel.reset();
  make_link(now, c, Link::Role::responder, std::nullopt);
  if (c.ticket == 0) refuse_for_load(now, c, "too many unauthenticated connections");
}

void Network::on_poll(void* owner, int status, int events) {
  Connection& c = *static_cast<Connection*>(owner);
  Network& network = *c.network;
  const Time now = monotonic_now();
  if (c.stage == Connection::Stage::gone) return;
  if (c.stage == Connection::Stage::connecting) {
    network.on_connected(now, c);
  } else {
    // A listener's last answer may have arrived just before its reset.
    if (status < 0 && (c.stage == Connection::Stage::opening || c.stage == Connection::Stage::greeting))
      network.on_readable(now, c);
    if (status < 0) network.gone(now, c, CloseReason::cut, uv_strerror(status));
    if ((events & UV_READABLE) != 0 && c.stage != Connection::Stage::gone) network.on_readable(now, c);
    if ((events & UV_WRITABLE) != 0 && c.stage != Connection::Stage::gone) network.mark(c);
  }
  network.has_restless_link_ = network.has_restless_link_ || (!c.dirty && c.is_restless());
  network.parts_.after_read();
}

void Network::on_readable(Time now, Connection& c) {
  c.is_calm = false;
  for (std::size_t read = 0; read < parts_.settings->read_bytes_max;) {
    const std::size_t room = std::min(in_.size(), parts_.settings->read_bytes_max - read);
    const auto n = ::recv(c.socket.fd(), in_.data(), room, 0);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return;
    if (n < 0) return gone(now, c, CloseReason::cut, "connection lost");
    if (n == 0) return gone(now, c, CloseReason::cut, "the other side closed the connection");
    read += static_cast<std::size_t>(n);
    if (c.stage == Connection::Stage::ending) continue;  // nothing is heard any more
    const Bytes bytes = Bytes{in_}.first(static_cast<std::size_t>(n));
    if (c.channel)
      feed_channel(now, c, bytes);
    else
      feed_link(now, c, bytes);
    if (c.stage == Connection::Stage::gone || bytes.size() < room || c.paused)
      return;  // dry, most likely: asking again costs a call
    in_.resize(fast_buffer_bytes);
  }
}

void Network::feed_channel(Time now, Connection& c, Bytes bytes) {
  // A listener may turn a connection away before it knows which protocol that speaks.
  if (c.route && c.stage == Connection::Stage::opening && std::ranges::equal(bytes, busy_answer))
    return gone(now, c, CloseReason::full);
  const std::string payload = c.channel->receive(bytes);
  const std::optional<std::string> cause = c.channel->end();
  if (c.channel->has_output()) mark(c);
  if (c.stage == Connection::Stage::opening && c.channel->is_open()) {
    if (c.dial == 0)
      on_client_known(now, c);
    else
      greet(now, c);
  }
  if (!payload.empty() && c.stage != Connection::Stage::gone)
    feed_link(now, c, std::as_bytes(std::span{payload}));
  if (!cause || c.stage == Connection::Stage::ending) return;
  if (c.stage != Connection::Stage::opening || c.dial != 0 || cause->empty()) {
    c.channel->finish();
    if (c.socket.is_open()) c.flush(now, out_);  // a browser reports a close without an answer as an error
    return gone(now, c, CloseReason::cut, cause->empty() ? "the other side closed the connection" : *cause);
  }
  // The client must get the refusal before the socket closes.
  ++counts_.handshakes_refused;
  const Address client = c.channel->proxied_client().value_or(c.remote);
  parts_.log->line(now, LinkId{}, "handshake.refused",
                   {.level = "warn", .address = to_text(client), .reason = *cause});
  c.stage = Connection::Stage::ending;
  c.give_up = now + parts_.settings->flush_within;
  mark(c);
}

void Network::feed_link(Time now, Connection& c, Bytes bytes) {
  // No handshake begins as an HTTP response or a TLS alert does.
  if (c.dial != 0 && !c.channel && c.link->counters().wire_bytes_in == 0 &&
      (text(bytes).starts_with("HTTP/") || text(bytes).starts_with("\x15\x03")))
    return gone(now, c, CloseReason::protocol,
                "a web server answers at this address: write a ws:// or wss:// URL");
  if (c.ticket != 0 && !c.greeted) {
    c.greeted = true;
    // A stranger must not use up the handshakes that are reserved for the holders of the network key.
    if (!gate_.begin(now, c.ticket,
                     setup_.network_key && (!c.accepts_ticket || announces_network_key(bytes))))
      return refuse_for_load(now, c, "too many handshakes");
  }
  const std::uint64_t verified = verifications_on_this_thread();
  const CloseReason why = c.link->receive(bytes, now, Sink{*this, c, now});
  if (c.stage == Connection::Stage::gone) return;
  if (why != CloseReason::none && c.stage != Connection::Stage::ending) return gone(now, c, why);
  if (c.link->wants_to_send()) {
    if (const auto at = dials_.find(c.dial); at != dials_.end() && at->second.check != 0)
      return finish_check(now, c);
    mark(c);
  }
  charge(now, c, verifications_on_this_thread() - verified, parts_.settings->verifications_per_s,
         "this peer exceeds limits.verifications_per_s");
  if (!c.has_ticket) return;
  charge(now, c, bytes.size(), parts_.settings->tickets.bytes_per_s,
         "this holder exceeds tickets.bytes_per_s");
  mark(c);  // flush_one() checks its memory
}

// A link may send a burst of two seconds. Beyond that, TCP slows its sender down.
void Network::charge(Time now, Connection& c, std::uint64_t used, std::uint64_t per_s,
                     std::string_view cause) {
  if (used == 0) return;
  const auto cost_us = static_cast<Duration::rep>(used * 1'000'000 / per_s);
  c.verified_until = std::max(c.verified_until, now - std::chrono::seconds{2}) + Duration{cost_us};
  if (c.verified_until <= now || c.stage != Connection::Stage::up) return;
  c.paused = true;
  ++counts_.reads_paused;
  parts_.log->line(now, c.id, "limit.hit", {.level = "warn", .peer = &c.peer, .reason = cause});
  mark(c);
}

void Network::mark(Connection& c) {
  c.is_calm = false;
  if (std::exchange(c.dirty, true)) return;
  dirty_.push_back(&c);
}

void Network::send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body) {
  Connection* c = find(link);
  if (!c || c->stage != Connection::Stage::up) return;
  const std::uint64_t dropped_before = c->link->counters().dropped_oldest;
  const auto drop = [&](DropReason why, std::uint64_t frames = 1) {
    parts_.dropped({why, topic_of_frame(flow, envelope), c->peer, frames});
  };
  // A new pattern, a new link or a shutdown sends a few frames for every topic and every leaf at once.
  constexpr std::size_t control_bytes_per_topic = 1024;
  if (flow == Flow::control)
    c->link->allow_control_bytes(parts_.settings->link.queued_bytes_max[0] +
                                 control_bytes_per_topic *
                                     (parts_.core->directory().size() + 4 * leaf_links_));
  switch (c->link->queue(flow, envelope, std::move(body), now)) {
    case Link::Queued::ok: break;
    case Link::Queued::dropped_oldest:
      drop(DropReason::queue_full, c->link->counters().dropped_oldest - dropped_before);
      break;
    case Link::Queued::full: drop(DropReason::queue_full); return end(now, *c, CloseReason::slow);
    case Link::Queued::lagging:
      drop(DropReason::link_lagging);
      c->refused = true;
      break;
    case Link::Queued::too_large: drop(DropReason::too_large); break;
    case Link::Queued::closed: break;
  }
  mark(*c);
}

void Network::close(Time now, LinkId link, CloseReason why) {
  if (Connection* c = find(link); c && c->stage != Connection::Stage::gone) end(now, *c, why);
}

void Network::note_down(Time now, Connection& c, CloseReason why) {
  constexpr std::size_t failed_links_max = 256;
  --links_up_;
  leaf_links_ -= c.is_leaf ? 1 : 0;
  count(c);
  parts_.log->line(now, c.id, "link.down", {.peer = &c.peer, .reason = to_string(why)});
  downs_.push_back({c.id, why});
  const bool is_fault = why == CloseReason::dead || why == CloseReason::protocol ||
                        why == CloseReason::slow || why == CloseReason::timeout || why == CloseReason::cut;
  path_tests_.on_down(now, c, is_fault);
  const LinkInfo* link = is_fault ? parts_.core->links().find(c.peer) : nullptr;
  const bool was_replaced = link && link->id != c.id && !began_relayed(link->id);
  if (is_fault && !was_replaced && !c.is_guest && failed_links_.size() < failed_links_max)
    failed_links_.emplace_back(c.peer, why);
}

void Network::end(Time now, Connection& c, CloseReason why) {
  if (c.stage != Connection::Stage::up) return gone(now, c, why);
  note_down(now, c, why);
  c.stage = Connection::Stage::ending;
  c.give_up = now + parts_.settings->flush_within;
  c.link->close(why);
  mark(c);
}

void Network::settle_stranger(Time now, Connection& c) {
  if (c.ticket != 0) gate_.leave(now, std::exchange(c.ticket, 0));
}

void Network::refuse_for_load(Time now, Connection& c, const std::string& cause) {
  ++counts_.strangers_refused;
  if (c.link && c.socket.is_open()) {
    const Bytes answer = c.link->turn_away();
    if (c.channel)
      c.channel->send(answer);
    else
      c.rest.insert(c.rest.end(), answer.begin(), answer.end());
    c.flush(now, out_);
  }
  gone(now, c, CloseReason::full, cause);
}

void Network::gone(Time now, Connection& c, CloseReason why, const std::string& cause) {
  if (c.stage == Connection::Stage::gone) return;
  const bool was_up = c.stage == Connection::Stage::up;
  const bool greeting = c.stage == Connection::Stage::greeting;
  if (was_up) note_down(now, c, why);
  const bool tested = why == CloseReason::cut && now < checked_until_;
  if (greeting && c.dial == 0 && c.greeted && !tested) {
    ++counts_.handshakes_refused;
    if (const std::uint64_t refusals = gate_.refusals_to_log(now, c.remote.ip); refusals > 0)
      parts_.log->line(
          now, LinkId{}, "handshake.refused",
          {.level = "warn", .address = to_text(c.remote), .reason = to_string(why), .n = refusals});
  }
  // A wrong key costs no key exchange, so it must not use up the handshakes of members.
  if (greeting && c.ticket != 0 && !c.link->has_exchanged_keys()) gate_.refund(c.ticket);
  settle_stranger(now, c);
  c.stage = Connection::Stage::gone;
  c.socket.close();
  any_gone_ = true;
  if (c.dial != 0) on_attempt_failed(now, c, greeting, why, cause);
}

void Network::on_up(Time now, Connection& c, const PeerHello& hello) {
  settle_stranger(now, c);
  c.peer = hello.id;
  LinkUp up;
  up.link = c.id;
  up.peer = hello.id;
  up.incarnation = hello.incarnation;
  up.dialed = hello.we_dialed;
  up.tag = hello.link_tag;
  // The address of a WebSocket's client may be a proxy's, so it is not reported back as the client's own.
  if (!c.channel || hello.we_dialed) up.remote = c.remote;
  if (c.route) c.route->last_peer = hello.id;
  up.interleaves = c.link->interleaves();
  up.other_host = c.other_host;
  up.is_keyless = c.has_ticket = hello.is_keyless;
  up.ticket.assign(hello.ticket.begin(), hello.ticket.end());
  has_met_other_host_ |= c.other_host && !c.has_ticket;
  if (!hello.record.empty()) {
    wire::StatementView statement;
    wire::PeerRecord record;
    const bool fine = wire::parse_statement(hello.record, statement) &&
                      statement.type == wire::StatementType::peer_record && statement.issuer == hello.id &&
                      wire::decode_record(statement.body, record);
    if (!fine) return gone(now, c, CloseReason::protocol, "the peer record is malformed");
    up.flags = record.flags;
    up.name = c.name = record.name.substr(0, 64);
    up.attributes.assign(record.attributes.begin(), record.attributes.end());
    up.addresses = c.other_host ? without_loopback(record.addresses) : record.addresses;
  }
  c.stage = Connection::Stage::up;
  c.up_at = now;
  c.key_print = renewal_.key_print(hello.previous_key);
  ++links_up_;
  c.is_guest = (up.flags & wire::flag_guest) != 0;
  c.is_leaf = (up.flags & wire::flag_leaf) != 0;
  leaf_links_ += c.is_leaf ? 1 : 0;
  if (c.dial != 0) {
    if (const auto dial = dials_.find(c.dial); dial != dials_.end())
      up.punched = dial->second.wish.punch_port != 0;
    dial_failures_.erase(c.remote);
    dials_.erase(std::exchange(c.dial, 0));
  }
  parts_.log->line(now, c.id, "link.up", {.peer = &c.peer, .address = c.remote_text()});
  if (c.is_leaf ? leaf_links_ > parts_.settings->leaf_links_max
                : links_up_ - leaf_links_ > parts_.settings->links_max) {
    ++counts_.links_refused;
    return end(now, c, CloseReason::full);
  }
  has_met_a_node_ = has_met_a_node_ || ((up.flags & wire::flag_guest) == 0 && !c.has_ticket);
  path_tests_.on_up(now, c);
  parts_.core->on_link_up(now, up);
}

void Network::test_paths(Time now) {
  for (Connection* c : path_tests_.start(now, connections_)) mark(*c);
}

bool Network::report(Time now) {
  bool any = false;
  while (!downs_.empty()) {
    any = true;
    const std::vector<Down> downs = std::exchange(downs_, {});
    for (const Down& down : downs) parts_.core->on_link_down(now, down.link, down.why);
  }
  while (!failed_dials_.empty()) {
    any = true;
    const std::vector<DialWish> failed = std::exchange(failed_dials_, {});
    for (const DialWish& wish : failed) parts_.core->on_dial_failed(now, wish);
  }
  return any;
}

void Network::flush_one(Time now, Connection& c) {
  if ((!c.link && !c.channel) || !c.socket.is_open()) return;
  const int readable = c.paused ? 0 : UV_READABLE;
  if (c.is_fast) out_.resize(fast_buffer_bytes);
  switch (c.flush(now, std::span{out_}.first(c.is_fast ? fast_buffer_bytes : buffer_bytes))) {
    case Connection::Sent::broken: return gone(now, c, CloseReason::cut, "connection lost");
    case Connection::Sent::waits: c.socket.watch(readable | UV_WRITABLE); break;
    case Connection::Sent::all:
      c.socket.watch(readable);
      if (c.stage != Connection::Stage::ending) break;
      if (c.channel && c.channel->finish()) return mark(c);
      if (!std::exchange(c.shut, true)) ::shutdown(c.socket.fd(), SHUT_WR);
      break;
  }
  if (c.stage != Connection::Stage::up) return;
  if (c.has_ticket &&
      c.link->queued_bytes() + c.link->partial_bytes() > parts_.settings->tickets.memory_max) {
    parts_.log->line(now, c.id, "limit.hit",
                     {.level = "warn", .peer = &c.peer, .reason = "this holder exceeds tickets.memory_max"});
    return end(now, c, CloseReason::slow);
  }
  const LinkBacklog backlog{c.backlog(), c.link->queued_bytes(Flow::repair), std::exchange(c.refused, false)};
  if (backlog != c.backlog_told) parts_.core->on_backlog(now, c.id, c.backlog_told = backlog);
}

void Network::flush(Time now) {
  // Grows while it runs, if the core answers to a backlog.
  for (std::size_t i = 0; i < dirty_.size(); ++i) {
    Connection& c = *dirty_[i];
    c.dirty = false;
    if (c.stage != Connection::Stage::gone) flush_one(now, c);
    has_restless_link_ = has_restless_link_ || c.is_restless();
  }
  dirty_.clear();
  if (!std::exchange(any_gone_, false)) return;
  std::erase_if(connections_, [](const auto& c) { return c->stage == Connection::Stage::gone; });
}

}  // namespace boato
