// SPDX-License-Identifier: Apache-2.0
// Circuits: byte streams that cross several direct links, their carriers. The switch forwards the circuits of
// other peers, and is the end of this peer's own. It never looks at the bytes.
//
// A leg is a circuit's part on one carrier. Each leg has its own credit, which the receiver returns when it
// has passed the bytes on. A stalled circuit therefore puts nothing on its carriers.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/relay/carrier_window.hpp"
#include "overlay/relay/link_events.hpp"
#include "overlay/relay/rate_limit.hpp"
#include "overlay/relay/status.hpp"
#include "overlay/wire/relay_messages.hpp"

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace boato {

struct LegId {
  LinkId carrier;
  std::uint64_t circuit = 0;
  auto operator<=>(const LegId&) const = default;
};

// The peer behind `self` on a path, if `from` stands before it. It is `self` at the end of the path.
[[nodiscard]] std::optional<PeerId> next_on_path(const wire::Path& path, const PeerId& from,
                                                 const PeerId& self);

class CircuitSwitch {
 public:
  // News of a circuit that ends here.
  struct Event {
    enum class Kind : std::uint8_t { data, writable, closed };
    Kind kind{};
    LegId leg;
    EventRef bytes{};
  };

  explicit CircuitSwitch(RelayContext& context) : context_{context} {}

  // Returns the leg if a new circuit ends here.
  std::optional<LegId> on(Time now, const LinkInfo& from, const wire::CircuitOpen& message);
  void on(Time now, const LinkInfo& from, const wire::CircuitData& message, const EventRef& body);
  void on(Time now, const LinkInfo& from, const wire::CircuitClose& message);
  void on(Time now, const LinkInfo& from, const wire::CircuitCredit& message);
  void on(Time now, const LinkInfo& from, const wire::CarrierAck& message);
  void on_link_down(Time now, LinkId link);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const { return deadline_; }

  // Begins a circuit. The path starts with this peer. Empty: there is no direct link to its first relay.
  std::optional<LegId> open(Time now, const wire::Path& path);
  // How many bytes write() takes now. After 0, Event::Kind::writable follows.
  [[nodiscard]] std::size_t room(LegId id) const;
  void write(Time now, LegId id, const EventRef& bytes);
  // Ends a circuit behind the bytes that were written. No event follows.
  void close(Time now, LegId id);
  [[nodiscard]] bool has_events() const { return !events_.empty(); }
  [[nodiscard]] std::optional<Event> next_event();

  // The carriers that data was sent on since clear_written().
  [[nodiscard]] std::span<const LinkId> written() const { return written_; }
  void clear_written() { written_.clear(); }

  [[nodiscard]] bool uses(LinkId link) const;
  [[nodiscard]] bool carries_own(LinkId link) const;  // a circuit on it ends here
  [[nodiscard]] bool flushed() const;                 // no bytes of this peer's own circuits wait
  [[nodiscard]] std::size_t circuits() const { return circuits_; }  // carried for others
  [[nodiscard]] RelayLoad load() const;
  void trim();
  void check_invariants() const;

 private:
  struct Leg {
    bool transit = false;        // the circuit belongs to other peers
    std::optional<LegId> other;  // the circuit's second leg, while it exists
    Time close_by = never;       // set: the leg ends when its buffer is empty, at the latest then
    bool scheduled = false;      // it is in its carrier's queue
    // Sending
    Ring<std::byte> buffer;
    std::uint64_t sent = 0, limit = wire::circuit_first_window;
    // Receiving
    std::uint64_t received = 0, consumed = 0, granted = wire::circuit_first_window;
    std::uint64_t window = wire::circuit_first_window;
    Time granted_at{};
  };
  struct Carrier {
    std::uint64_t last_circuit = 0;
    CarrierWindow window;
    std::size_t legs = 0, transit_legs = 0;
    std::uint64_t windows = 0;          // of the transit legs: the most that this peer can make us buffer
    std::deque<std::uint64_t> waiting;  // circuits with bytes and credit, in turn
    RateLimit opens{std::chrono::seconds{2}};
    RateLimit bytes{std::chrono::milliseconds{100}};
  };

  [[nodiscard]] Leg* find(LegId id);
  Leg& add(Time now, LegId id, bool transit);
  LegId extend(Time now, const LinkInfo& link, const wire::Path& path, bool transit);
  [[nodiscard]] bool admits(LinkId link);
  void remove(LegId id);
  // Removes a leg whose carrier will carry no more of it, and ends the rest of the circuit.
  void lose(Time now, LegId id);
  [[nodiscard]] std::size_t carrier_room(LinkId link, const Carrier& carrier) const;
  void transmit(Time now, LegId id, Leg& leg, const EventRef& bytes);
  void schedule(LegId id, Leg& leg);
  void pump(Time now, LinkId link);
  void grant(Time now, LegId id, Leg& leg);
  void tune_window(Time now, LegId id, Leg& leg);

  RelayContext& context_;
  std::map<LinkId, Carrier> carriers_;
  std::map<LegId, Leg> legs_;
  std::deque<Event> events_;
  std::vector<LinkId> written_;
  std::size_t circuits_ = 0;
  std::uint64_t windows_ = 0;  // of all transit legs
  Time deadline_ = never;
};

}  // namespace boato
