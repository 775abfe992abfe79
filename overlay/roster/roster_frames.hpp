// SPDX-License-Identifier: Apache-2.0
// Builds the frames that several classes of the roster send.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

struct PackedEntries {
  EventRef body;
  std::size_t count = 0;
  std::uint64_t next_place = 0;  // This is the place of the first member that did not fit, or 0 if all fit.
};

// Packs as many of the first `members` as one body holds.
[[nodiscard]] PackedEntries pack_entries(SlabPool& slabs, std::span<const RingMember> members);

// The envelope of a page that holds single statements and covers no interval.
[[nodiscard]] inline wire::RosterPage loose_page(TopicTag topic) { return {topic, 1, 1}; }

// The envelope of a broadcast that this peer starts.
[[nodiscard]] wire::RosterSpread new_roster_broadcast(const RosterContext& ctx);

void send_roster_statement(const RosterContext& ctx, LinkId link, Bytes statement, Effects& fx);

// Without `ranges` this starts a comparison. With them it continues one.
void send_roster_digest(const RosterContext& ctx, LinkId link, Effects& fx, Bytes ranges = {});

// Shows one peer why entries that it holds are no longer valid. The evidence is a leaving entry or signed
// accusations. A page holds many of them, because one comparison finds hundreds after a mass failure.
class RemovalEvidence {
 public:
  RemovalEvidence(const RosterContext& ctx, LinkId link) : ctx_{ctx}, link_{link} {}

  // `with_entry` is for a receiver with an older entry, to which the accusations do not apply.
  void add(const Gone& gone, Effects& fx, bool with_entry = false);
  void add(const Accusers& accusers, Effects& fx);
  // Sends the last page. Full pages have been sent by add().
  void flush(Effects& fx);

 private:
  void add_statement(Bytes statement, Effects& fx);

  const RosterContext& ctx_;
  LinkId link_;
  std::vector<std::byte> body_;
  std::size_t count_ = 0;
};

}  // namespace boato
