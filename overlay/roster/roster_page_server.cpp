// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_page_server.hpp"

#include "overlay/roster/roster_frames.hpp"

#include <algorithm>
#include <vector>

namespace boato {

void RosterPageServer::on_fetch(Time now, const LinkInfo& from, const wire::RosterFetch& m, Effects& fx) {
  Interval rest{m.lo, m.hi};
  if (rest.empty()) return;
  for (std::size_t pages = std::min(m.pages, wire::roster_pages_max); pages > 0; --pages) {
    const PackedEntries page = pack_entries(ctx_.slabs, members_in(ctx_.roster.all(), rest));
    const bool last = page.next_place == 0;
    if (!send_page(now, from, {ctx_.tag, rest.lo, last ? rest.hi : page.next_place}, page.body, fx) || last)
      return;
    rest.lo = page.next_place;
  }
}

void RosterPageServer::on_want(Time now, const LinkInfo& from, const wire::RosterWant& m, Effects& fx) {
  const auto ring = ctx_.roster.all();
  std::vector<RingMember> wanted;
  for (const std::uint64_t place : m.places) {
    const auto at = std::ranges::lower_bound(ring, place, {}, &RingMember::place);
    if (at == ring.end() || at->place != place) continue;
    // In a mass failure all members request the same thousands of suspects, whose entries they already have.
    if (!ctx_.many_suspects() || !ctx_.roster.suspected(at->record->id)) wanted.push_back(*at);
  }
  send_entries(now, from, wanted, fx);
}

void RosterPageServer::send_entries(Time now, const LinkInfo& to, std::span<const RingMember> members,
                                    Effects& fx) {
  for (std::size_t pages = wire::roster_pages_max; pages > 0 && !members.empty(); --pages) {
    const PackedEntries page = pack_entries(ctx_.slabs, members);
    if (!send_page(now, to, loose_page(ctx_.tag), page.body, fx)) return;
    members = members.subspan(page.count);
  }
}

bool RosterPageServer::send_page(Time now, const LinkInfo& to, const wire::RosterPage& m,
                                 const EventRef& body, Effects& fx) {
  constexpr std::size_t envelope_bytes = 64;
  if (!reserve(now, to, body.size() + envelope_bytes, fx)) return false;
  fx.send(to.id, Flow::repair, m, body);
  return true;
}

bool RosterPageServer::reserve(Time now, const LinkInfo& to, std::size_t bytes, Effects& fx) {
  const auto refuse = [&] {
    fx.drop(DropReason::put_off, ctx_.tag, to.peer);
    return false;
  };
  if (to.backlog > ctx_.config.backlog_max) return refuse();
  constexpr std::int64_t second_us = 1'000'000;
  const auto elapsed_us =
      static_cast<std::uint64_t>(std::clamp<std::int64_t>((now - leaked_at_).count(), 0, second_us));
  bucket_bytes_ -=
      std::min<std::uint64_t>(bucket_bytes_, elapsed_us * ctx_.config.answer_bytes_per_s / second_us);
  leaked_at_ = now;
  if (bucket_bytes_ + bytes > ctx_.config.answer_bytes_burst) return refuse();
  bucket_bytes_ += bytes;
  return true;
}

}  // namespace boato
