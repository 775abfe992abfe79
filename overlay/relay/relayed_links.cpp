// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/relayed_links.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/effects/peer_record.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t handshake_room = 2048;

}  // namespace

struct RelayedLinks::Sink {
  RelayedLinks& links;
  LinkId id;
  End& end;
  void on_up(const PeerHello& hello) const { links.on_up(id, end, hello); }
  void on_frame(Flow, Bytes frame, const EventRef& ref) const {
    RelayContext& context = links.context_;
    if (!end.released)
      context.events.emplace_back(FrameArrived{id, ref ? ref : context.slabs.copy(frame), {}});
  }
};

RelayedLinks::~RelayedLinks() { wipe(entropy_.data(), entropy_.size()); }

void RelayedLinks::secure(const LinkSetup& setup, const Key32& entropy) {
  setup_ = &setup;
  entropy_ = entropy;
}

Key32 RelayedLinks::next_secret() {
  const Self& self = context_.self;
  std::array<std::byte, 64 + 8 + 8> input{};
  ByteWriter writer{input};
  writer.bytes(view(*self.secret));
  writer.be(self.incarnation.raw());
  writer.be(++secrets_);
  const Key32 secret = self.crypto->keyed_hash(entropy_, input);
  wipe(input.data(), input.size());
  return secret;
}

RelayedLinks::End* RelayedLinks::find(LinkId id) {
  const auto at = ends_.find(id);
  return at == ends_.end() ? nullptr : &at->second;
}

LinkId RelayedLinks::add(Time now, LegId leg, const wire::Path& path, Link::Role role) {
  const Self& self = context_.self;
  LinkSetup setup = setup_ ? *setup_ : LinkSetup{};
  if (!setup.identity && !identity_) {
    identity_ = std::make_unique<Identity>();
    identity_->id = self.id;
    identity_->secret = *self.secret;
    identity_->incarnation = self.incarnation;
    identity_->link_secret = next_secret();
    self.crypto->dh_public(identity_->link_secret, identity_->link_public);
  }
  const std::vector<std::byte> record = sign_peer_record(self, self.addresses, 1);
  setup.crypto = self.crypto;
  setup.features |= feature_interleaving;
  setup.features &= ~feature_acknowledgements;  // The credit of its circuit paces a relayed link.
  if (!setup.identity) setup.identity = identity_.get();
  setup.network = self.network;
  setup.slabs = &context_.slabs;
  const LinkInfo* carrier = context_.links.find(leg.carrier);
  const Duration path_rtt = static_cast<int>(path.size() - 1) *
                            std::min<Duration>(carrier ? carrier->rtt : Duration{0}, std::chrono::seconds{1});
  setup.limits.first_byte_within += path_rtt;
  setup.limits.handshake_within += 2 * path_rtt;
  // A busy relay may pause in the middle of a record.
  setup.limits.partial_record_within = setup.limits.partial_frame_within;
  setup.peer_record = record;

  const LinkId id{next_id_++};
  End& end = ends_[id];
  end.leg = leg;
  end.peer = role == Link::Role::initiator ? path[path.size() - 1] : path[0];
  end.relays.assign(path.begin() + 1, path.end() - 1);
  if (role == Link::Role::responder) std::ranges::reverse(end.relays);
  setup.dial_with_previous = previous_key_at_.contains(end.peer);
  // The other end may be a holder too, so no ticket is shown. Nodes have got it from the holder's parent.
  setup.ticket = {};
  const bool dials_holder =
      role == Link::Role::initiator && context_.holds_ticket && context_.holds_ticket(end.peer);
  setup.keyless = self.holds_ticket || dials_holder ? LinkSetup::Keyless::always
                  : context_.holds_ticket           ? LinkSetup::Keyless::accepted
                                                    : LinkSetup::Keyless::refused;
  if (context_.holds_ticket && anonymous_record_.empty()) anonymous_record_ = sign_anonymous_record(self);
  setup.keyless_record = anonymous_record_;
  end.link = std::make_unique<Link>(setup, role, next_secret(), now, end.peer);
  for (std::optional<Key32>* key : {&setup.network_key, &setup.previous_key})
    if (*key) wipe((*key)->data(), sizeof(Key32));
  by_leg_[leg] = id;
  mark(id, end);
  return id;
}

std::optional<LinkId> RelayedLinks::open(Time now, const wire::Path& path) {
  if (ends_.size() >= context_.config.relayed_links_max) return std::nullopt;
  const auto leg = circuits_.open(now, path);
  if (!leg) return std::nullopt;
  return add(now, *leg, path, Link::Role::initiator);
}

void RelayedLinks::accept(Time now, LegId leg, const wire::Path& path) {
  if (ends_.size() < context_.config.relayed_links_max && !leaving_) {
    add(now, leg, path, Link::Role::responder);
    return;
  }
  context_.fx.count(Counter::circuits_refused);
  circuits_.close(now, leg);
}

void RelayedLinks::on_up(LinkId id, End& end, const PeerHello& hello) {
  wire::StatementView statement;
  wire::PeerRecord record;
  if (!wire::parse_statement(hello.record, statement) || statement.type != wire::StatementType::peer_record ||
      statement.issuer != hello.id || !wire::decode_record(statement.body, record)) {
    end.link->close(CloseReason::protocol);
    return report_down(id, end, CloseReason::protocol);
  }
  end.tag = hello.link_tag;
  LinkUp up{id, hello.id, hello.incarnation, hello.we_dialed, hello.link_tag, record.flags, record.addresses};
  up.name = record.name;
  up.is_keyless = hello.is_keyless;
  up.interleaves = end.link->interleaves();
  up.attributes.assign(record.attributes.begin(), record.attributes.end());
  const LinkInfo* carrier = context_.links.find(end.leg.carrier);
  up.other_host = end.relays.size() > 1 || !carrier || carrier->other_host;
  if (up.other_host) up.addresses = without_loopback(up.addresses);
  up.relays = static_cast<std::uint8_t>(end.relays.size());
  context_.events.emplace_back(up);
}

std::optional<LinkId> RelayedLinks::handle(Time now, const CircuitSwitch::Event& event) {
  const auto at = by_leg_.find(event.leg);
  if (at == by_leg_.end()) return std::nullopt;
  const LinkId id = at->second;
  End& end = *find(id);
  mark(id, end);
  if (event.kind == CircuitSwitch::Event::Kind::writable) return std::nullopt;
  if (event.kind == CircuitSwitch::Event::Kind::closed) {
    remove(now, id, CloseReason::cut);
    return std::nullopt;
  }
  const CloseReason why = end.link->receive(event.bytes.bytes(), now, Sink{*this, id, end});
  // A relay may have damaged the bytes, so a bad record is not held against the peer.
  if (why != CloseReason::none) remove(now, id, end.link->peer_closed() ? why : CloseReason::cut);
  return id;
}

void RelayedLinks::mark(LinkId id, End& end) {
  if (!std::exchange(end.dirty, true)) dirty_.push_back(id);
}

void RelayedLinks::send(Time now, const Send& frame, std::size_t extra_control_bytes) {
  End* end = find(frame.link);
  if (!end || end->released || !end->link->up()) return;
  Link& link = *end->link;
  const Bytes envelope = context_.fx.envelope(frame);
  const std::uint64_t dropped_before = link.counters().dropped_oldest;
  link.allow_control_bytes((setup_ ? setup_->limits : LinkLimits{}).queued_bytes_max[0] +
                           extra_control_bytes);
  const Link::Queued queued = link.queue(frame.flow, envelope, frame.body, now);
  mark(frame.link, *end);
  if (queued == Link::Queued::ok || queued == Link::Queued::closed) return;
  end->refused |= queued == Link::Queued::lagging;
  DropReason reason = queued == Link::Queued::lagging ? DropReason::link_lagging : DropReason::queue_full;
  if (queued == Link::Queued::too_large) reason = DropReason::too_large;
  context_.fx.drop(reason, topic_of_frame(frame.flow, envelope), end->peer,
                   std::max<std::uint64_t>(link.counters().dropped_oldest - dropped_before, 1));
  if (queued == Link::Queued::full) remove(now, frame.link, CloseReason::slow);
}

void RelayedLinks::report_down(LinkId id, End& end, CloseReason why) {
  if (!std::exchange(end.released, true)) context_.events.emplace_back(LinkDown{id, why});
}

// The CLOSE record goes out if the circuit has room now. A stalled circuit is not waited for.
void RelayedLinks::close(Time now, LinkId id, CloseReason why) {
  End* end = find(id);
  if (!end) return;
  report_down(id, *end, why);
  end->finishing = false;
  end->link->close(why);
  flush(now, id, *end);
  if (find(id)) remove(now, id, why);
}

void RelayedLinks::remove(Time now, LinkId id, CloseReason why) {
  End& end = *find(id);
  // While the network key is rotated, a failed handshake makes the next dial use the other key.
  const bool failed =
      !end.link->up() && end.link->role() == Link::Role::initiator && why != CloseReason::duplicate;
  if (!setup_ || !setup_->previous_key)
    previous_key_at_.clear();
  else if (failed && previous_key_at_.erase(end.peer) == 0)
    previous_key_at_.insert(end.peer);
  report_down(id, end, why);
  circuits_.close(now, end.leg);
  by_leg_.erase(end.leg);
  ends_.erase(id);
}

void RelayedLinks::cancel_handshakes(Time now, const PeerId& peer) {
  std::vector<LinkId> handshakes;
  for (const auto& [id, end] : ends_)
    if (end.peer == peer && !end.link->up()) handshakes.push_back(id);
  for (const LinkId id : handshakes) remove(now, id, CloseReason::duplicate);
}

void RelayedLinks::finish(LinkId id) {
  End* end = find(id);
  if (!end) return;
  end->finishing = end->moved = true;
  mark(id, *end);
  context_.events.emplace_back(BacklogChanged{id, {}});
}

void RelayedLinks::release(LinkId id) {
  End* end = find(id);
  if (!end) return;
  end->released = true;
  mark(id, *end);
}

void RelayedLinks::leave() {
  if (std::exchange(leaving_, true)) return;
  for (auto& [id, end] : ends_) mark(id, end);
}

void RelayedLinks::flush(Time now) {
  for (const LinkId id : dirty_)
    if (End* end = find(id)) {
      end->dirty = false;
      flush(now, id, *end);
    }
  dirty_.clear();
}

void RelayedLinks::flush(Time now, LinkId id, End& end) {
  Link& link = *end.link;
  for (;;) {
    if (link.queued_bytes() == 0 && std::exchange(end.finishing, false)) {
      std::array<std::byte, 32> room;
      const auto size = wire::encode(wire::LinkMoved{view(end.tag)}, room);
      link.queue(Flow::control, Bytes{room}.first(*size), {});
    }
    if (leaving_ && !end.moved && link.queued_bytes() == 0) link.close(CloseReason::leaving);
    const std::size_t room = std::min(circuits_.room(end.leg), link.queued_bytes() + handshake_room);
    if (room == 0 || !link.wants_to_send()) break;
    const SlabRef slab = context_.slabs.take(room);
    const std::size_t size = link.fill({slab.data(), room});
    circuits_.write(now, end.leg, slab.slice(0, static_cast<std::uint32_t>(size)));
  }
  if ((end.released || link.closing()) && !link.wants_to_send()) return remove(now, id, CloseReason::leaving);
  const std::size_t repair = link.queued_bytes(Flow::repair);
  const LinkBacklog backlog{link.queued_bytes(Flow::reliable) + repair, repair,
                            std::exchange(end.refused, false)};
  if (!end.moved && backlog != std::exchange(end.reported, backlog))
    context_.events.emplace_back(BacklogChanged{id, backlog});
}

void RelayedLinks::sweep(Time now) {
  std::vector<LinkId> late;
  for (auto& [id, end] : ends_) {
    if (end.link->on_deadline(now) != CloseReason::none) late.push_back(id);
    end.link->trim();
    if (end.reported.refused) mark(id, end);
  }
  for (const LinkId id : late) remove(now, id, CloseReason::timeout);
}

bool RelayedLinks::flushed() const {
  return std::ranges::none_of(ends_, [](const auto& at) { return at.second.link->wants_to_send(); });
}

const Link* RelayedLinks::link_of(LinkId id) const {
  const auto end = ends_.find(id);
  return end == ends_.end() || end->second.moved ? nullptr : end->second.link.get();
}

std::vector<PeerId> RelayedLinks::relays_of(LinkId id) const {
  const auto at = ends_.find(id);
  return at == ends_.end() || at->second.released ? std::vector<PeerId>{} : at->second.relays;
}

}  // namespace boato
