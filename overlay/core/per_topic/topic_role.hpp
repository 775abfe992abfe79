// SPDX-License-Identifier: Apache-2.0
// How this peer takes part in one topic: as a member of its roster, as a guest outside it, or not at all.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/effects/link_table.hpp"

#include <span>
#include <vector>

namespace boato {

class TopicRole {
 public:
  [[nodiscard]] bool joined() const { return kind_ == Kind::member; }
  // The peer only publishes, and sends its events through one member.
  [[nodiscard]] bool outside() const { return kind_ == Kind::outside; }
  [[nodiscard]] bool takes_part() const { return kind_ != Kind::none; }

  void join() { kind_ = Kind::member; }
  void leave() { kind_ = Kind::none; }
  // A member stays a member.
  void set_outside(bool stays_outside) {
    if (!joined()) kind_ = stays_outside ? Kind::outside : Kind::none;
  }

  // A guest that publishes much joins the roster, because only a member can route by content.
  [[nodiscard]] bool publishes_much() const { return published_outside_ >= outside_bytes_max; }
  // So does a guest whose application waits for members.
  void require_roster() { requires_roster_ = true; }
  [[nodiscard]] bool needs_roster() const { return requires_roster_ || publishes_much(); }
  // True: the guest must join now.
  [[nodiscard]] bool note_published_outside(std::size_t bytes) {
    if (!outside()) return false;
    published_outside_ += bytes;
    return publishes_much();
  }

  // The links of the repair mesh that the roster machine has been notified of.
  [[nodiscard]] std::span<const LinkId> reported_mesh() const { return reported_mesh_; }
  void note_mesh_reported(std::span<const LinkId> links) {
    reported_mesh_.assign(links.begin(), links.end());
  }

  // A member that forwards the events of a guest counts as using the topic.
  [[nodiscard]] Time last_guest_batch() const { return last_guest_batch_; }
  void note_guest_batch(Time now) { last_guest_batch_ = now; }

 private:
  enum class Kind : std::uint8_t { none, outside, member };

  static constexpr std::size_t outside_bytes_max = std::size_t{64} << 10;

  Kind kind_ = Kind::none;
  bool requires_roster_ = false;
  std::size_t published_outside_ = 0;
  std::vector<LinkId> reported_mesh_;
  Time last_guest_batch_{};
};

}  // namespace boato
