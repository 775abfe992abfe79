// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/circuit_switch.hpp"

#include "overlay/effects/home_relays.hpp"
#include "overlay/link/record_cipher.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::uint64_t circuit_window_max = std::uint64_t{1} << 20;
// Seven whole records of the relayed link. The frame still fits into one receive slab of the carrier.
constexpr std::size_t chunk_bytes_max = 7 * (2 + record_bytes_max);
constexpr std::size_t chunk_bytes_min = 4096;
constexpr std::uint64_t handshake_bytes = 1024;
constexpr Duration circuit_open_cost = std::chrono::milliseconds{4};
constexpr Duration drain_within = std::chrono::seconds{5};

}  // namespace

std::optional<PeerId> next_on_path(const wire::Path& path, const PeerId& from, const PeerId& self) {
  const PeerId* here = std::ranges::find(path, self);
  if (path.size() < 3 || std::ranges::count(path, self) != 1 || here == path.begin() || here[-1] != from)
    return std::nullopt;
  return here + 1 == path.end() ? self : here[1];
}

CircuitSwitch::Leg* CircuitSwitch::find(LegId id) {
  const auto at = legs_.find(id);
  return at == legs_.end() ? nullptr : &at->second;
}

CircuitSwitch::Leg& CircuitSwitch::add(Time now, LegId id, bool transit) {
  Carrier& carrier = carriers_[id.carrier];
  Leg& leg = legs_[id];
  leg.transit = transit;
  leg.granted_at = now;
  ++carrier.legs;
  if (transit) {
    ++carrier.transit_legs;
    carrier.windows += leg.window;
    windows_ += leg.window;
  }
  return leg;
}

void CircuitSwitch::remove(LegId id) {
  const auto at = legs_.find(id);
  Carrier& carrier = carriers_.at(id.carrier);
  --carrier.legs;
  if (const Leg& leg = at->second; leg.transit) {
    --carrier.transit_legs;
    carrier.windows -= leg.window;
    windows_ -= leg.window;
  }
  std::erase(carrier.waiting, id.circuit);
  legs_.erase(at);
}

LegId CircuitSwitch::extend(Time now, const LinkInfo& link, const wire::Path& path, bool transit) {
  const LegId id{link.id, 2 * ++carriers_[link.id].last_circuit + (context_.self.id < link.peer ? 1 : 0)};
  add(now, id, transit);
  context_.fx.send(link.id, Flow::reliable, wire::CircuitOpen{id.circuit, path});
  return id;
}

std::optional<LegId> CircuitSwitch::open(Time now, const wire::Path& path) {
  const LinkInfo* link = context_.links.find(path[1]);
  if (!link || !leads_to_relay(*link)) return std::nullopt;
  return extend(now, *link, path, false);
}

bool CircuitSwitch::admits(LinkId link) {
  const Carrier& carrier = carriers_[link];
  return carrier.transit_legs < context_.config.circuits_max &&
         carrier.windows + wire::circuit_first_window <= context_.config.buffer_bytes_max;
}

std::optional<LegId> CircuitSwitch::on(Time now, const LinkInfo& from, const wire::CircuitOpen& message) {
  const Self& self = context_.self;
  const LegId id{from.id, message.circuit};
  const auto next = next_on_path(message.path, from.peer, self.id);
  if (!next || find(id) || (message.circuit % 2 == 1) != (from.peer < self.id)) {
    context_.fx.refuse(DropReason::malformed, from.id, from.peer);
    return std::nullopt;
  }
  const bool paced = carriers_[from.id].opens.take(now, circuit_open_cost);
  if (paced && *next == self.id) {
    add(now, id, false);
    return id;
  }
  const LinkInfo* onward = context_.links.find(*next);
  if (!paced || (self.flags & wire::flag_relay) == 0 || !onward || onward->id == from.id ||
      onward->relays > 0 || (onward->flags & wire::flag_circuits) == 0 || !admits(from.id) ||
      !admits(onward->id)) {
    context_.fx.count(Counter::circuits_refused);
    context_.fx.send(from.id, Flow::control, wire::CircuitClose{message.circuit});
    return std::nullopt;
  }
  const LegId other = extend(now, *onward, message.path, true);
  add(now, id, true).other = other;
  find(other)->other = id;
  ++circuits_;
  context_.fx.count(Counter::circuits_relayed);
  return std::nullopt;
}

void CircuitSwitch::on(Time now, const LinkInfo& from, const wire::CircuitData& message,
                       const EventRef& body) {
  if (message.acknowledge) context_.fx.send(from.id, Flow::control, wire::CarrierAck{message.total});
  const LegId id{from.id, message.circuit};
  Leg* leg = find(id);
  if (!leg || leg->close_by != never || message.offset < leg->received || body.size() == 0) return;
  if (message.offset > leg->received) {
    context_.fx.send(from.id, Flow::control, wire::CircuitClose{id.circuit});
    return lose(now, id);
  }
  if (body.size() > leg->granted - leg->received)
    return context_.fx.refuse(DropReason::malformed, from.id, from.peer);
  leg->received += body.size();
  if (leg->other) return write(now, *leg->other, body);
  events_.push_back({Event::Kind::data, id, body});
  leg->consumed = leg->received;
  grant(now, id, *leg);
}

void CircuitSwitch::on(Time now, const LinkInfo& from, const wire::CircuitClose& message) {
  if (const LegId id{from.id, message.circuit}; find(id)) lose(now, id);
}

void CircuitSwitch::on(Time now, const LinkInfo& from, const wire::CircuitCredit& message) {
  const LegId id{from.id, message.circuit};
  Leg* leg = find(id);
  if (!leg) return;
  leg->limit = std::max(leg->limit, message.limit);
  schedule(id, *leg);
  pump(now, from.id);
}

void CircuitSwitch::on(Time now, const LinkInfo& from, const wire::CarrierAck& message) {
  carriers_[from.id].window.on_acknowledged(now, message.total, from);
  pump(now, from.id);
}

void CircuitSwitch::lose(Time now, LegId id) {
  const Leg& leg = *find(id);
  const std::optional<LegId> other = leg.other;
  if (!leg.transit && leg.close_by == never) events_.push_back({Event::Kind::closed, id});
  remove(id);
  if (!other) return;
  --circuits_;
  find(*other)->other.reset();
  close(now, *other);
}

void CircuitSwitch::close(Time now, LegId id) {
  Leg* leg = find(id);
  if (!leg) return;
  if (!leg->buffer.empty() && now < leg->close_by) {
    leg->close_by = std::min(leg->close_by, now + drain_within);
    deadline_ = std::min(deadline_, leg->close_by);
    return;
  }
  context_.fx.send(id.carrier, Flow::reliable, wire::CircuitClose{id.circuit});
  remove(id);
}

void CircuitSwitch::on_link_down(Time now, LinkId link) {
  for (auto at = legs_.lower_bound({link, 0}); at != legs_.end() && at->first.carrier == link;
       at = legs_.lower_bound({link, 0}))
    lose(now, at->first);
  carriers_.erase(link);
}

std::size_t CircuitSwitch::room(LegId id) const {
  const auto at = legs_.find(id);
  if (at == legs_.end() || at->second.buffer.size() > 0) return 0;
  return static_cast<std::size_t>(
      std::clamp<std::uint64_t>(at->second.limit - at->second.sent, chunk_bytes_min, chunk_bytes_max));
}

std::size_t CircuitSwitch::carrier_room(LinkId link, const Carrier& carrier) const {
  const LinkInfo* info = context_.links.find(link);
  return info ? static_cast<std::size_t>(std::min<std::uint64_t>(carrier.window.room(*info), SIZE_MAX)) : 0;
}

// Bytes that cannot leave at once are copied, because a reference would keep a whole slab alive.
void CircuitSwitch::write(Time now, LegId id, const EventRef& bytes) {
  Leg& leg = *find(id);
  const Carrier& carrier = carriers_.at(id.carrier);
  std::size_t at_once = 0;
  if (leg.buffer.empty() && carrier.waiting.empty())
    at_once = static_cast<std::size_t>(
        std::min<std::uint64_t>({bytes.size(), leg.limit - leg.sent, carrier_room(id.carrier, carrier)}));
  leg.buffer.append(bytes.bytes().subspan(at_once));
  if (at_once > 0) transmit(now, id, leg, bytes.part(0, static_cast<std::uint32_t>(at_once)));
  schedule(id, leg);
  pump(now, id.carrier);
}

void CircuitSwitch::transmit(Time now, LegId id, Leg& leg, const EventRef& bytes) {
  CarrierWindow& window = carriers_.at(id.carrier).window;
  const LinkInfo* link = context_.links.find(id.carrier);
  const bool acknowledge = window.on_sent(now, bytes.size(), link ? link->backlog : 0);
  context_.fx.send(id.carrier, Flow::reliable,
                   wire::CircuitData{id.circuit, leg.sent, window.sent(), acknowledge}, bytes);
  if (written_.empty() || written_.back() != id.carrier) written_.push_back(id.carrier);
  leg.sent += bytes.size();
  if (leg.transit) context_.fx.count(Counter::bytes_relayed, bytes.size());
  if (!leg.other) return;
  Leg& source = *find(*leg.other);
  source.consumed += bytes.size();
  grant(now, *leg.other, source);
}

// A new circuit goes first, because its handshake has a time limit.
void CircuitSwitch::schedule(LegId id, Leg& leg) {
  if (leg.scheduled || leg.buffer.empty() || leg.sent == leg.limit) return;
  leg.scheduled = true;
  auto& waiting = carriers_.at(id.carrier).waiting;
  waiting.insert(leg.sent + leg.buffer.size() <= handshake_bytes ? waiting.begin() : waiting.end(),
                 id.circuit);
}

void CircuitSwitch::pump(Time now, LinkId link) {
  Carrier& carrier = carriers_.at(link);
  while (!carrier.waiting.empty()) {
    const std::size_t space = carrier_room(link, carrier);
    if (space == 0) return;
    const LegId id{link, carrier.waiting.front()};
    carrier.waiting.pop_front();
    Leg& leg = *find(id);
    leg.scheduled = false;
    const std::size_t size = static_cast<std::size_t>(
        std::min<std::uint64_t>({leg.buffer.size(), leg.limit - leg.sent, space, chunk_bytes_max}));
    const SlabRef slab = context_.slabs.take(size);
    leg.buffer.copy(0, {slab.data(), size});
    leg.buffer.drop_front(size);
    transmit(now, id, leg, slab.slice(0, static_cast<std::uint32_t>(size)));
    if (!leg.buffer.empty())
      schedule(id, leg);
    else if (leg.close_by != never)
      close(now, id);
    else if (!leg.transit)
      events_.push_back({Event::Kind::writable, id});
  }
}

// Returns credit when half of the window is used up. The rate limit works by delaying the credit.
void CircuitSwitch::grant(Time now, LegId id, Leg& leg) {
  if (leg.granted - leg.consumed > leg.window / 2) return;
  RateLimit& rate = carriers_.at(id.carrier).bytes;
  if (leg.transit && !rate.open(now)) {
    deadline_ = std::min(deadline_, rate.open_at());
    return;
  }
  tune_window(now, id, leg);
  const std::uint64_t more = leg.consumed + leg.window - leg.granted;
  if (leg.transit)
    rate.charge(now, Duration{more * 1'000'000 / std::max<std::size_t>(context_.config.bytes_per_s, 1)});
  leg.granted += more;
  leg.granted_at = now;
  context_.fx.send(id.carrier, Flow::control, wire::CircuitCredit{id.circuit, leg.granted});
}

// A window grows while it is used up within a few round trips, and shrinks when it lasts for long. Growth
// leaves half of a peer's buffer limit to its new circuits.
void CircuitSwitch::tune_window(Time now, LegId id, Leg& leg) {
  Carrier& carrier = carriers_.at(id.carrier);
  const RelayConfig& config = context_.config;
  const LinkInfo* link = context_.links.find(id.carrier);
  const Duration quick = std::chrono::milliseconds{50} + (link ? 2 * link->rtt : Duration{0});
  std::uint64_t window = leg.window;
  if (now - leg.granted_at > 8 * quick) {
    window = std::max(window / 2, wire::circuit_first_window);
  } else if (now - leg.granted_at < quick) {
    const bool affordable = carrier.windows + window <= config.buffer_bytes_max / 2 &&
                            windows_ + window <= config.all_buffer_bytes_max &&
                            16 * window <= config.bytes_per_s;
    if (affordable || !leg.transit) window = std::min(2 * window, circuit_window_max);
  }
  if (leg.transit) {
    carrier.windows += window - leg.window;
    windows_ += window - leg.window;
  }
  leg.window = window;
}

void CircuitSwitch::on_deadline(Time now) {
  if (now < deadline_) return;
  deadline_ = never;
  std::vector<std::pair<Time, LegId>> open, closing;
  for (const auto& [id, leg] : legs_)
    (leg.close_by == never ? open : closing).emplace_back(leg.granted_at, id);
  std::ranges::sort(open);  // the circuit that has waited longest gets credit first
  for (const auto& [since, id] : open) grant(now, id, *find(id));
  for (const auto& [since, id] : closing) close(now, id);
}

std::optional<CircuitSwitch::Event> CircuitSwitch::next_event() {
  if (events_.empty()) return std::nullopt;
  Event event = std::move(events_.front());
  events_.pop_front();
  return event;
}

bool CircuitSwitch::uses(LinkId link) const {
  const auto at = carriers_.find(link);
  return at != carriers_.end() && at->second.legs > 0;
}

bool CircuitSwitch::carries_own(LinkId link) const {
  const auto at = carriers_.find(link);
  return at != carriers_.end() && at->second.legs > at->second.transit_legs;
}

bool CircuitSwitch::flushed() const {
  return std::ranges::all_of(legs_,
                             [](const auto& at) { return at.second.transit || at.second.buffer.empty(); });
}

RelayLoad CircuitSwitch::load() const {
  RelayLoad load{circuits_, 0};
  for (const auto& [id, leg] : legs_) load.buffered_bytes += leg.transit ? leg.buffer.size() : 0;
  return load;
}

void CircuitSwitch::trim() {
  for (auto& [id, leg] : legs_)
    if (leg.buffer.empty() && leg.buffer.capacity() > 0) leg.buffer = {};
}

void CircuitSwitch::check_invariants() const {
  for (const auto& [link, carrier] : carriers_)
    BOATO_CHECK(carrier.transit_legs <= context_.config.circuits_max &&
                carrier.windows <= context_.config.buffer_bytes_max);
  for (const auto& [id, leg] : legs_) {
    BOATO_CHECK(leg.sent <= leg.limit && leg.received <= leg.granted);
    BOATO_CHECK(leg.granted - leg.consumed <= leg.window);
    BOATO_CHECK(!leg.other || legs_.at(*leg.other).buffer.size() == leg.received - leg.consumed);
  }
}

}  // namespace boato
