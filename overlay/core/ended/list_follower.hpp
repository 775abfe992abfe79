// SPDX-License-Identifier: Apache-2.0
// Reads the list of ended streams in order. A replica stores the events of an entry and then the entry. A
// member receives the events, and then retires the stream.
#pragma once

#include "overlay/core/ended/ended_context.hpp"

namespace boato {

class ListFollower {
 public:
  explicit ListFollower(const EndedContext& context) : context_{context}, state_{context.state.following} {}

  // Asks for new entries, and does so less often while the topic is idle.
  void poll();
  // The list of a replica ends here.
  void on_end(ListPosition end, const PeerId& replica = {});
  // The same from a witness of a state transfer. It replaces the start positions, for which no replica asks.
  void on_witness(ListPosition end);
  void on_page(const PeerId& source, ListPosition after, std::vector<EndedEntry> entries);
  void on_deadline();
  [[nodiscard]] ListPosition position() const;

 private:
  void request();
  // Both return true when they are done with the page.
  bool store_page();
  bool receive_page();
  void fetch(std::span<const EndedEntry> missed);
  [[nodiscard]] bool has_subscribers() const;
  [[nodiscard]] bool has_received(const EndedEntry& entry) const;
  [[nodiscard]] bool is_behind() const;

  const EndedContext& context_;
  EndedState::Following& state_;
};

}  // namespace boato
