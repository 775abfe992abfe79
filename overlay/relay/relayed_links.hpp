// SPDX-License-Identifier: Apache-2.0
// The links whose bytes travel in circuits. Each is an ordinary Link with the end-to-end handshake, so this
// class does for circuits what a host does for sockets.
#pragma once

#include "overlay/link/link.hpp"
#include "overlay/relay/circuit_switch.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace boato {

class RelayedLinks {
 public:
  RelayedLinks(RelayContext& context, CircuitSwitch& circuits) : context_{context}, circuits_{circuits} {}
  ~RelayedLinks();
  RelayedLinks(const RelayedLinks&) = delete;
  RelayedLinks& operator=(const RelayedLinks&) = delete;

  void secure(const LinkSetup& setup, const Key32& entropy);

  // Begins a link along a path that starts with this peer. LinkUp or LinkDown follows, unless it is empty.
  std::optional<LinkId> open(Time now, const wire::Path& path);
  void accept(Time now, LegId leg, const wire::Path& path);
  // `extra_control_bytes` raises the limit of the control queue.
  void send(Time now, const Send& frame, std::size_t extra_control_bytes);
  void close(Time now, LinkId id, CloseReason why);
  // Ends the handshakes with a peer that a direct link has reached.
  void cancel_handshakes(Time now, const PeerId& peer);
  // Sends LINK_MOVED behind all queued frames.
  void finish(LinkId id);
  // Ends the circuit of a finished link once its frames are out. No LinkDown follows.
  void release(LinkId id);
  // Closes each link when its queued frames are out.
  void leave();

  // Feeds the links with what their circuits have brought. Calls heard(LinkId) for each link that got bytes.
  template <class Heard>
  void receive(Time now, Heard&& heard) {
    while (const auto event = circuits_.next_event())
      if (const auto link = handle(now, *event)) heard(*link);
  }
  // Moves queued frames into the circuits, as far as they have room.
  void flush(Time now);
  [[nodiscard]] bool needs_flush() const { return !dirty_.empty(); }
  // Enforces the links' timeouts and frees idle memory.
  void sweep(Time now);

  [[nodiscard]] bool empty() const { return ends_.empty(); }
  [[nodiscard]] bool flushed() const;
  [[nodiscard]] std::vector<PeerId> relays_of(LinkId id) const;
  [[nodiscard]] const Link* link_of(LinkId id) const;

 private:
  struct End {
    LegId leg;
    PeerId peer;
    std::vector<PeerId> relays;  // nearest first
    std::unique_ptr<Link> link;
    std::array<std::uint8_t, 16> tag{};
    LinkBacklog reported{};
    bool refused = false;    // a flow class took no more since the last report
    bool dirty = false;      // it is in dirty_
    bool finishing = false;  // LINK_MOVED is still to be queued
    bool moved = false;      // the core sends on a direct connection now
    bool released = false;   // the core no longer knows the circuit
  };
  struct Sink;

  [[nodiscard]] End* find(LinkId id);
  [[nodiscard]] Key32 next_secret();
  LinkId add(Time now, LegId leg, const wire::Path& path, Link::Role role);
  std::optional<LinkId> handle(Time now, const CircuitSwitch::Event& event);
  void on_up(LinkId id, End& end, const PeerHello& hello);
  void mark(LinkId id, End& end);
  void flush(Time now, LinkId id, End& end);
  void report_down(LinkId id, End& end, CloseReason why);
  void remove(Time now, LinkId id, CloseReason why);

  RelayContext& context_;
  CircuitSwitch& circuits_;
  const LinkSetup* setup_ = nullptr;  // the host's
  std::vector<std::byte> anonymous_record_;
  std::unique_ptr<Identity> identity_;  // made on first use, unless the host has given one
  std::set<PeerId> previous_key_at_;    // the peers that have refused the current network key
  Key32 entropy_{};
  std::uint64_t secrets_ = 0;
  std::map<LinkId, End> ends_;
  std::map<LegId, LinkId> by_leg_;
  std::vector<LinkId> dirty_;
  std::uint32_t next_id_ = first_relayed_link;
  bool leaving_ = false;
};

}  // namespace boato
