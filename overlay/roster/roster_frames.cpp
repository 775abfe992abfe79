// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_frames.hpp"

#include "overlay/wire/records.hpp"

namespace boato {

PackedEntries pack_entries(SlabPool& slabs, std::span<const RingMember> members) {
  const auto size_at = [&](std::size_t i) { return members[i].record->statement().size(); };
  std::size_t count = 0, bytes = 0;
  while (count < members.size() && count < wire::roster_statements_max &&
         bytes + size_at(count) <= wire::roster_body_bytes_max)
    bytes += size_at(count++);
  // Members with the same place stay on one page, because the next page begins at a place.
  while (count < members.size() && count > 1 && members[count].place == members[count - 1].place)
    bytes -= size_at(--count);

  PackedEntries packed{{}, count, count < members.size() ? members[count].place : 0};
  if (bytes == 0) return packed;
  SlabRef slab = slabs.take(bytes);
  ByteWriter out{{slab.data(), bytes}};
  for (const RingMember& member : members.first(count)) out.bytes(member.record->statement());
  packed.body = slab.slice(0, static_cast<std::uint32_t>(bytes));
  return packed;
}

wire::RosterSpread new_roster_broadcast(const RosterContext& ctx) {
  wire::RosterSpread m{ctx.tag, 0, 0, {}, 0};
  m.except.push_back(ring_place(ctx.self.id));
  return m;
}

void send_roster_statement(const RosterContext& ctx, LinkId link, Bytes statement, Effects& fx) {
  fx.send(link, Flow::repair, loose_page(ctx.tag), ctx.slabs.copy(statement));
}

void send_roster_digest(const RosterContext& ctx, LinkId link, Effects& fx, Bytes ranges) {
  fx.send(link, Flow::control, wire::RosterRanges{ctx.tag, ctx.roster.size(), ctx.roster.digest(), ranges});
}

void RemovalEvidence::add(const Gone& gone, Effects& fx, bool with_entry) {
  if ((gone.last->flags & wire::flag_leaving) != 0) return add_statement(gone.last->statement(), fx);
  if (gone.accusers.size() == 0) return;  // An expired entry has no evidence.
  if (with_entry) add_statement(gone.last->statement(), fx);
  add(gone.accusers, fx);
}

void RemovalEvidence::add(const Accusers& accusers, Effects& fx) {
  for (const Accusation* accusation : accusers.by)
    if (accusation) add_statement(accusation->statement, fx);
}

void RemovalEvidence::add_statement(Bytes statement, Effects& fx) {
  if (count_ == wire::roster_statements_max || body_.size() + statement.size() > wire::roster_body_bytes_max)
    flush(fx);
  body_.insert(body_.end(), statement.begin(), statement.end());
  ++count_;
}

void RemovalEvidence::flush(Effects& fx) {
  if (count_ == 0) return;
  fx.send(link_, Flow::repair, loose_page(ctx_.tag), ctx_.slabs.copy(body_));
  body_.clear();
  count_ = 0;
}

}  // namespace boato
