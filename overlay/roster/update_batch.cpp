// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/update_batch.hpp"

#include "overlay/roster/pattern_entry.hpp"
#include "overlay/wire/records.hpp"

#include <utility>

namespace boato {

bool UpdateBatch::parse(const RosterContext& ctx, Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  clear();
  const std::uint64_t verified_before = ctx.records.verified();
  const auto reject = [&](DropReason why) {
    fx.refuse(why, from.id, from.peer, ctx.tag);
    clear();
    return false;
  };
  for (std::size_t count = 0; !body.empty(); ++count) {
    if (count == wire::roster_statements_max) return reject(DropReason::malformed);
    Interned one = ctx.records.take(now, body);
    if (one.verdict == Verdict::malformed) return reject(DropReason::malformed);
    if (one.verdict == Verdict::forged) return reject(DropReason::forged);
    body = body.subspan(one.size);
    if (one.verdict == Verdict::full) {
      fx.count(Counter::roster_refused);
      fx.drop(DropReason::roster_full, ctx.tag, from.peer);
      continue;
    }
    if (one.record ? !is_valid_in(*one.record, ctx.topic, ctx.name) : one.accusation->topic != ctx.topic)
      return reject(DropReason::malformed);
    if (one.record)
      entries_.push_back(std::move(one.record));
    else
      accusations_.push_back(std::move(one.accusation));
  }
  if (const std::uint64_t verified = ctx.records.verified() - verified_before; verified > 0)
    fx.count(Counter::signatures_checked, verified);
  return true;
}

void UpdateBatch::drop_entries_of(const PeerId& peer) {
  std::erase_if(entries_, [&](const RecordRef& entry) { return entry->id == peer; });
}

void UpdateBatch::clear() {
  clear_entries();
  clear_accusations();
}

RecordRef parse_roster_contact(const RosterContext& ctx, Time now, Bytes statement) {
  RecordRef record = ctx.records.take(now, statement).record;
  if (!record || record->topic() != ctx.topic || record->id == ctx.self.id ||
      (record->flags & wire::flag_leaving) != 0)
    return {};
  return record;
}

}  // namespace boato
