// SPDX-License-Identifier: Apache-2.0
// Extends the list of ended streams. The first replica offers entries, and appends those that all others
// accept.
#pragma once

#include "overlay/core/ended/ended_context.hpp"

namespace boato {

class ListWriter {
 public:
  explicit ListWriter(const EndedContext& context) : context_{context}, state_{context.state.writing} {}

  void offer();
  void on_offer(const LinkInfo& from, EndedMessage offer);
  // `end` is that of the sender's list.
  void on_accept(const PeerId& from, ListPosition end, const EndedMessage& answer);

 private:
  [[nodiscard]] bool is_ready() const;
  [[nodiscard]] bool is_final(const KeptStream& stream, Seq last) const;
  [[nodiscard]] bool has_earlier_receiver() const;
  [[nodiscard]] std::vector<EndedEntry> choose();
  void append_if_accepted();

  const EndedContext& context_;
  EndedState::Writing& state_;
};

}  // namespace boato
