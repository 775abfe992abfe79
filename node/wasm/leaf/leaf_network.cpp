// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/leaf/leaf_network.hpp"

#include "node/wasm/platform/imports.hpp"
#include "overlay/effects/peer_record.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>

namespace boato::wasm {
namespace {

// The link orders the bytes that wait, so a socket gets few of them.
constexpr std::size_t write_bytes_max = 64 << 10, unsent_bytes_max = 256 << 10;
constexpr std::size_t control_bytes_per_topic = 1024;
// A seed may need a name lookup, a proxy and TLS.
constexpr Duration connect_within = std::chrono::seconds{2}, connect_seed_within = std::chrono::seconds{10};

std::string attempt_failure(const Link* link, CloseReason why, const std::string& cause, bool holds_ticket) {
  if (link && !link->has_exchanged_keys() &&
      (why == CloseReason::cut || why == CloseReason::handshake_failed))
    return holds_ticket
               ? "the node refused the handshake: a ticket needs a URL of its own overlay, with "
                 "tickets.accept"
               : "the peer refused the handshake: check that the network name and the network key match";
  if (why == CloseReason::full) return "the peer is busy with other handshakes; this peer will try again";
  if (why == CloseReason::wrong_peer) return "a peer with a different id answered at this address";
  return cause.empty() ? std::string{to_string(why)} : cause;
}

// False: the record is malformed.
bool read_peer_record(const PeerHello& hello, LinkUp& up) {
  if (hello.record.empty()) return true;
  wire::StatementView statement;
  wire::PeerRecord record;
  if (!wire::parse_statement(hello.record, statement) || statement.type != wire::StatementType::peer_record ||
      statement.issuer != hello.id || !wire::decode_record(statement.body, record))
    return false;
  up.flags = record.flags;
  up.name = record.name.substr(0, 64);
  up.attributes.assign(record.attributes.begin(), record.attributes.end());
  up.addresses = up.other_host ? without_loopback(record.addresses) : record.addresses;
  return true;
}

}  // namespace

struct LeafNetwork::Sink {
  LeafNetwork& network;
  Connection& connection;
  Time now;
  void on_up(const PeerHello& hello) const { network.on_up(now, connection, hello); }
  void on_frame(Flow flow, Bytes frame, const EventRef& ref) const {
    if (connection.unjudged_ticket != 0) network.report_judgement(connection, CloseReason::none);
    if (connection.stage == Stage::up)
      network.engine_.core().on_frame(now, connection.id, flow, Frame{frame, ref, true});
  }
};

LeafNetwork::LeafNetwork(LeafSetup& setup, Engine& engine, EngineObserver& observer)
    : setup_{setup},
      engine_{engine},
      observer_{observer},
      routes_{setup},
      record_{sign_peer_record(setup.self, {}, 1)},
      out_(write_bytes_max) {
  setup.link.peer_record = record_;
}

LeafNetwork::Connection* LeafNetwork::find(LinkId id) {
  const auto found = connections_.find(id);
  return found == connections_.end() || found->second.stage == Stage::gone ? nullptr : &found->second;
}

void LeafNetwork::dial(Time now, const DialWish& wish) {
  if (wish.punch_port == 0) try_next(now, wish, routes_.attempts(wish));
}

void LeafNetwork::try_next(Time now, const DialWish& wish, std::vector<Address> untried) {
  if (is_closed_) return;
  if (untried.empty()) return failed_dials_.push_back(wish);
  const Address address = untried.front();
  untried.erase(untried.begin());
  const LinkId id{++last_id_};
  const Time give_up = now + (routes_.seed_at(address) ? connect_seed_within : connect_within);
  connections_.emplace(id, Connection{id, wish, address, std::move(untried), give_up});
  const std::string target = routes_.target_of(address);
  js::open_socket(id.raw(), target.data(), target.size());
}

void LeafNetwork::on_opened(Time now, LinkId socket) {
  Connection* c = find(socket);
  if (!c || c->stage != Stage::connecting) return;
  engine_.core().on_dial_connected(c->wish);
  std::optional<PeerId> expected;
  if (const Seed* seed = routes_.seed_at(c->remote)) expected = seed->endpoint.id;
  if (c->wish.peer != PeerId{}) expected = c->wish.peer;
  c->link = std::make_unique<Link>(setup_.link, Link::Role::initiator, random_key(), now, expected);
  c->unjudged_ticket = setup_.tickets_held;
  c->stage = Stage::greeting;
  c->give_up = never;
}

void LeafNetwork::on_received(Time now, LinkId socket, Bytes data) {
  Connection* c = find(socket);
  if (!c || (c->stage != Stage::greeting && c->stage != Stage::up)) return;
  const CloseReason why = c->link->receive(data, now, Sink{*this, *c, now});
  if (why != CloseReason::none) drop(now, *c, why);
}

void LeafNetwork::on_closed(Time now, LinkId socket, const std::string& cause) {
  if (Connection* c = find(socket)) drop(now, *c, CloseReason::cut, cause);
}

void LeafNetwork::on_up(Time now, Connection& c, const PeerHello& hello) {
  LinkUp up;
  up.link = c.id;
  up.peer = c.peer = hello.id;
  up.incarnation = hello.incarnation;
  up.dialed = true;
  up.tag = hello.link_tag;
  up.remote = c.remote;
  up.interleaves = c.link->interleaves();
  up.is_keyless = hello.is_keyless;
  up.other_host = routes_.is_other_host(c.remote);
  if (!read_peer_record(hello, up))
    return drop(now, c, CloseReason::protocol, "the peer record is malformed");
  c.stage = Stage::up;
  if (Seed* seed = routes_.seed_at(c.remote)) {
    seed->last_peer = hello.id;
    seed->last_close = CloseReason::none;
    seed->failure.clear();
  }
  engine_.log().line(now, c.id, "link.up", {.peer = &c.peer, .address = routes_.target_of(c.remote)});
  engine_.core().on_link_up(now, up);
}

void LeafNetwork::send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body) {
  Connection* c = find(link);
  if (!c || c->stage != Stage::up) return;
  const std::uint64_t dropped_before = c->link->counters().dropped_oldest;
  const auto note_drop = [&](DropReason why, std::uint64_t frames = 1) {
    observer_.on_drop(now, {why, topic_of_frame(flow, envelope), c->peer, frames});
  };
  if (flow == Flow::control)
    c->link->allow_control_bytes(setup_.link.limits.queued_bytes_max[0] +
                                 control_bytes_per_topic * engine_.core().directory().size());
  switch (c->link->queue(flow, envelope, std::move(body), now)) {
    case Link::Queued::dropped_oldest:
      return note_drop(DropReason::queue_full, c->link->counters().dropped_oldest - dropped_before);
    case Link::Queued::full: note_drop(DropReason::queue_full); return end(now, *c, CloseReason::slow);
    case Link::Queued::lagging: c->has_refused = true; return note_drop(DropReason::link_lagging);
    case Link::Queued::too_large: return note_drop(DropReason::too_large);
    case Link::Queued::ok:
    case Link::Queued::closed: break;
  }
}

void LeafNetwork::close(Time now, LinkId link, CloseReason why) {
  if (Connection* c = find(link)) end(now, *c, why);
}

void LeafNetwork::close_all(Time now, CloseReason why) {
  is_closed_ = true;
  for (auto& [id, c] : connections_) end(now, c, why);
}

void LeafNetwork::report_judgement(Connection& c, CloseReason why) const {
  const std::string_view reason = to_string(why);
  js::ticket_judged(reason.data(), reason.size(), std::exchange(c.unjudged_ticket, 0) == setup_.tickets_held);
}

void LeafNetwork::note_down(Time now, Connection& c, CloseReason why) {
  if (setup_.self.holds_ticket && c.link->peer_closed() && why >= CloseReason::denied)
    report_judgement(c, why);
  if (Seed* seed = routes_.seed_at(c.remote)) {
    seed->last_close = why;
    seed->failure = "the link has ended (" + std::string{to_string(why)} + ')';
  }
  engine_.log().line(now, c.id, "link.down", {.peer = &c.peer, .reason = to_string(why)});
  downs_.emplace_back(c.id, why);
}

void LeafNetwork::end(Time now, Connection& c, CloseReason why) {
  if (c.stage == Stage::ending) return;
  if (c.stage != Stage::up) return drop(now, c, why);
  note_down(now, c, why);
  c.stage = Stage::ending;
  c.give_up = now + setup_.engine.flush_within;
  c.link->close(why);
}

void LeafNetwork::drop(Time now, Connection& c, CloseReason why, const std::string& cause) {
  const Stage was = std::exchange(c.stage, Stage::gone);
  if (was == Stage::gone) return;
  js::close_socket(c.id.raw());
  if (was == Stage::up) return note_down(now, c, why);
  if (was == Stage::ending) return;
  if (Seed* seed = routes_.seed_at(c.remote)) {
    seed->last_close = why;
    seed->failure = attempt_failure(c.link.get(), why, cause, setup_.self.holds_ticket);
  }
  try_next(now, c.wish, std::move(c.untried));
}

bool LeafNetwork::report(Time now) {
  const bool any = !downs_.empty() || !failed_dials_.empty();
  for (const auto& [link, why] : std::exchange(downs_, {})) engine_.core().on_link_down(now, link, why);
  for (const DialWish& wish : std::exchange(failed_dials_, {})) engine_.core().on_dial_failed(now, wish);
  return any;
}

void LeafNetwork::write(Time now, Connection& c) {
  while (c.link->wants_to_send()) {
    if (js::unsent_bytes(c.id.raw()) >= unsent_bytes_max) {
      is_blocked_ = true;
      break;
    }
    const std::size_t size = c.link->fill(out_, now);
    if (size == 0) break;
    js::write_socket(c.id.raw(), out_.data(), size);
  }
  if (c.stage == Stage::ending && !c.link->wants_to_send()) drop(now, c, CloseReason::none);
  if (c.stage != Stage::up) return;
  const std::size_t of_repair = c.link->queued_bytes(Flow::repair);
  const LinkBacklog backlog{c.link->queued_bytes(Flow::reliable) + of_repair, of_repair,
                            std::exchange(c.has_refused, false)};
  if (backlog != c.backlog_told) engine_.core().on_backlog(now, c.id, c.backlog_told = backlog);
}

void LeafNetwork::flush(Time now) {
  is_blocked_ = false;
  for (auto& [id, c] : connections_)
    if (c.link && c.stage != Stage::gone) write(now, c);
  std::erase_if(connections_, [](const auto& entry) { return entry.second.stage == Stage::gone; });
}

bool LeafNetwork::flushed() const {
  return std::ranges::all_of(connections_, [](const auto& entry) {
    return entry.second.stage != Stage::up || entry.second.is_idle();
  });
}

void LeafNetwork::tick(Time now) {
  for (auto& [id, c] : connections_) {
    if (c.stage == Stage::gone) continue;
    if (c.give_up <= now) {
      drop(now, c, CloseReason::timeout, "no answer");
    } else if (c.link && c.stage != Stage::ending && c.link->next_deadline() <= now) {
      if (const CloseReason why = c.link->on_deadline(now); why != CloseReason::none) drop(now, c, why);
    } else if (c.stage == Stage::up) {
      c.link->trim();
      if (c.link->measure(now, js::unsent_bytes(id.raw())))
        engine_.core().on_transfer(now, id, c.link->meter().transfer(), c.link->last_received());
    }
  }
}

bool LeafNetwork::is_restless() const {
  return std::ranges::any_of(connections_, [](const auto& entry) {
    const Connection& c = entry.second;
    return c.stage != Stage::up || !c.is_idle() || c.backlog_told != LinkBacklog{} ||
           c.link->partial_bytes() > 0 || c.link->meter().needs_samples(c.link->counters().wire_bytes_out);
  });
}

}  // namespace boato::wasm
