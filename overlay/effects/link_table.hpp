// SPDX-License-Identifier: Apache-2.0
// The links a machine may address, and what is known of each. One link per peer is in use; peer_core is the
// only writer.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/effects/link_transfer.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/records.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato {

// Hosts number their links from 1. Relayed links are numbered from here.
inline constexpr std::uint32_t first_relayed_link = 0x80000000U;
[[nodiscard]] constexpr bool began_relayed(LinkId link) { return link.raw() >= first_relayed_link; }

// A link that has just come up, as its handshake proved it.
struct LinkUp {
  LinkId link;
  PeerId peer;
  Incarnation incarnation;
  bool dialed = false;                 // we began it
  std::array<std::uint8_t, 16> tag{};  // the same at both ends, unlike any other link's
  std::uint32_t flags = 0;             // wire::PeerFlags of the peer's record
  wire::AddressList addresses;         // as the peer's record says; empty if it says none
  Address remote{};                    // the other end of the connection; zero if it is unknown
  bool other_host = false;             // loopback addresses mean nothing on this link
  std::uint8_t relays = 0;             // between the two ends; 0: the link is direct
  std::string name{};                  // these two are from the peer's record
  std::vector<std::byte> attributes{};
  bool punched = false;      // both ends have connected at once, through their NATs
  bool interleaves = false;  // Frames of different topics may overtake each other.
  bool is_keyless = false;   // The handshake has proved no network key, because one end holds a ticket.
  std::vector<std::byte> ticket{};  // that the other end has presented
};

// What waits at this end of a link, as its host tells it.
struct LinkBacklog {
  std::size_t bytes = 0;      // of reliable and repair class
  std::size_t of_repair = 0;  // of them
  bool refused = false;       // a class took no more, whatever the bytes say: it is over its budget or age
  bool operator==(const LinkBacklog&) const = default;
};

struct LinkInfo {
  LinkId id;
  PeerId peer;
  Incarnation incarnation;
  bool dialed = false;
  std::array<std::uint8_t, 16> tag{};
  std::uint32_t flags = 0;
  wire::AddressList addresses;
  Time since{};
  Time last_heard{};        // any frame
  Time last_work{};         // a frame that carried events, answered them or asked for some; Time{}: none
  Duration rtt{0};          // 0 = not measured yet
  std::size_t backlog = 0;  // bytes of reliable and repair class that wait at this end
  std::size_t repair_backlog = 0;  // of them, of repair class
  bool crowded = false;            // the other end has more links than it likes
  bool lagging = false;            // over its data budget: no CAST goes here until it is below half
  bool other_host = false;         // as in LinkUp
  bool seedless = false;           // the peer has no seeds
  Address remote{};                // as in LinkUp
  std::uint8_t relays = 0;         // between the two ends; 0: the link is direct
  bool hidden = false;             // the other end says that it accepts no connections
  bool awaited = false;            // it is about to lag, and publishers wait for it
  bool other_site = false;         // the two ends named different sites in the handshake
  bool punched = false;            // as in LinkUp
  Address observed{};              // this end of the connection as the other end sees it; zero if unknown
  std::uint32_t site = 0;          // of the other end
  LinkTransfer transfer{};
  bool congested = false, peer_congested = false;  // as this end and the other one see it (CongestionWatch)
  std::uint32_t reach = 0,
                peer_reach = 0;  // the roles by which this end and the other one describe their Reach

  bool peer_receiving = false;  // The other end of this relayed link reports a slow transfer.
  bool is_parent = false;       // This peer is a leaf, and the other end is its parent.
  bool is_keyless = false;      // as in LinkUp
  Duration keep_alive{0};       // of the leaf at either end; 0: neither end is one
  [[nodiscard]] bool was_accepted_directly() const { return relays == 0 && !dialed && !punched; }
  [[nodiscard]] bool leads_to_leaf() const { return (flags & wire::flag_leaf) != 0; }

  // A slow transfer takes events of the topic to the other end.
  [[nodiscard]] bool carries(TopicTag topic) const { return peer_receiving || transfer.sent.has(topic); }
  // Events that go over `other` are meant for this link's peer too.
  [[nodiscard]] bool shares_way_with(const LinkInfo& other) const {
    return id == other.id || other.is_parent || (other_site && site == other.site);
  }
};

// A direct link to a peer that carries circuits.
[[nodiscard]] inline bool leads_to_relay(const LinkInfo& link) {
  return link.relays == 0 && (link.flags & wire::flag_relay) != 0;
}

class LinkTable {
 public:
  [[nodiscard]] const LinkInfo* find(LinkId id) const;
  [[nodiscard]] const LinkInfo* find(const PeerId& peer) const;
  [[nodiscard]] std::span<const LinkInfo> all() const { return links_; }  // by rising LinkId
  [[nodiscard]] std::size_t size() const { return links_.size(); }
  [[nodiscard]] std::uint64_t revision() const { return revision_; }  // rises when a link comes or goes
  [[nodiscard]] bool has_keyless() const { return keyless_ > 0; }
  [[nodiscard]] std::size_t index_of(LinkId id) const;  // in all(), or where it would be

  // A slow transfer takes the topic's events to that link's peer, or brings some to this peer.
  [[nodiscard]] bool is_sending(TopicTag topic, const LinkInfo& to) const;
  [[nodiscard]] bool is_receiving(TopicTag topic) const;
  // This peer needs circuits, and a relay that may carry them is congested. A failed dial then says nothing
  // about its target.
  [[nodiscard]] bool is_behind_slow_relay() const;
  // Most links are congested, or a needed relay is, so this peer has a narrow way out.
  [[nodiscard]] bool is_congested() const;
  // Links to leaves do not count as load.
  [[nodiscard]] std::size_t without_leaves() const { return links_.size() - leaves_; }
  // Null unless this peer is a leaf that has a parent.
  [[nodiscard]] const LinkInfo* parent() const { return parent_ == LinkId{} ? nullptr : find(parent_); }

  // For peer_core only.
  LinkInfo& add(const LinkUp& up, Time now);  // the peer has no link yet (checked)
  void remove(LinkId id);
  void set_parent(LinkId id);
  [[nodiscard]] LinkInfo* edit(LinkId id);

 private:
  struct Placed {
    std::uint64_t place = 0;  // ring_place of the peer: finding compares 8 bytes, not 32
    LinkId link;
  };
  std::vector<LinkInfo> links_;   // by id
  std::vector<LinkId> ids_;       // the same ids, dense: finding touches few cache lines
  std::vector<Placed> by_place_;  // by place
  std::uint64_t revision_ = 0;
  std::size_t leaves_ = 0, keyless_ = 0;
  LinkId parent_;
};

}  // namespace boato
