// SPDX-License-Identifier: Apache-2.0
// What a roster machine shows to its caller: its phase, and the changes that the caller has yet to apply.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

struct RosterChange {
  enum class Kind : std::uint8_t {
    // The roster has caught up with the member that welcomed this peer on `link`. Without a link this peer is
    // alone: it is the topic's first member, or it cannot reach the others.
    ready,
    joined,            // `peer` is a new member. Members that were known before `ready` are not reported.
    joins_here,        // `peer` has asked this peer for admission, so no member has learnt of it earlier.
    updated,           // `peer` has a newer entry.
    left,              // `peer` has left, has failed, or its entry has expired.
    announce_contact,  // The directory should list this peer's entry as a contact.
    doubted,  // `link` to `peer` should be tested now: others cannot reach the peer, or much depends on it.
  };
  Kind kind{};
  PeerId peer;
  LinkId link;
};

// The phases follow each other in one direction: idle, joining, ready, left. A joining peer may also leave.
class RosterStatus {
 public:
  [[nodiscard]] bool idle() const { return phase_ == Phase::idle; }
  [[nodiscard]] bool joining() const { return phase_ == Phase::joining; }
  [[nodiscard]] bool ready() const { return phase_ == Phase::ready; }
  [[nodiscard]] bool active() const { return joining() || ready(); }

  // This peer is a leaf, and its parent keeps the roster current.
  [[nodiscard]] bool has_sponsor() const { return has_sponsor_; }
  void set_sponsor(bool has_one) { has_sponsor_ = has_one; }

  void become_joining() { phase_ = Phase::joining; }
  void become_ready() { phase_ = Phase::ready; }
  void become_left() {
    phase_ = Phase::left;
    changes_.clear();
  }

  // Changes of members are not reported before the roster is ready. The caller reads the whole roster then.
  void report(RosterChange::Kind kind, const PeerId& peer, LinkId link = {}) {
    using Kind = RosterChange::Kind;
    if (!ready() && (kind == Kind::joined || kind == Kind::updated || kind == Kind::left)) return;
    changes_.push_back({kind, peer, link});
  }
  [[nodiscard]] std::span<const RosterChange> changes() const { return changes_; }
  void clear_changes() {
    changes_.clear();
    if (changes_.capacity() > kept_capacity_) changes_.shrink_to_fit();
  }

 private:
  enum class Phase : std::uint8_t { idle, joining, ready, left };
  static constexpr std::size_t kept_capacity_ = 64;

  Phase phase_ = Phase::idle;
  bool has_sponsor_ = false;
  std::vector<RosterChange> changes_;
};

}  // namespace boato
