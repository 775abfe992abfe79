// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/member.hpp"

#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>

namespace boato {
namespace {

wire::RosterEntry entry_of(const MemberRecord& record) {
  wire::RosterEntry entry;
  BOATO_CHECK(wire::decode_record(record.body(), entry));  // it did when the record was made
  return entry;
}

}  // namespace

Bytes MemberRecord::body() const {
  return statement().subspan(wire::statement_header_bytes, statement_bytes - wire::statement_overhead_bytes);
}

// The first field, without the others: each statement that arrives is asked.
TopicId MemberRecord::topic() const {
  wire::Cursor in{body()};
  std::uint32_t fields = 0;
  TopicId topic;
  BOATO_CHECK(in.array(fields) && wire::get(in, topic));
  return topic;
}

wire::AddressList MemberRecord::addresses() const { return entry_of(*this).addresses; }
std::string_view MemberRecord::interest_text() const { return entry_of(*this).interest; }
Bytes MemberRecord::attributes() const { return entry_of(*this).attributes; }

// Keys are uniform, so a place says where to look (interpolation search: Perl, Itai, Avni 1978): some three
// cache lines of a ring of 10,000 instead of twelve. Steps double from there, so keys that were made to crowd
// cost two binary searches at most.
std::size_t rank_of(std::span<const RingMember> ring, std::uint64_t place) {
  if (ring.empty()) return 0;
  const auto size = std::ssize(ring);
  const auto expected = [&](std::uint64_t p) {
    return static_cast<std::ptrdiff_t>((p >> 32) * ring.size() >> 32);
  };
  const auto at = ring.begin();
  const std::ptrdiff_t guess = expected(place);
  std::ptrdiff_t lo = std::clamp<std::ptrdiff_t>(2 * guess - expected(at[guess].place), 0, size), hi = lo;
  for (std::ptrdiff_t step = 4; lo > 0 && at[lo - 1].place >= place; step *= 2) lo -= std::min(lo, step);
  for (std::ptrdiff_t step = 4; hi < size && at[hi].place < place; step *= 2) hi += std::min(size - hi, step);
  return static_cast<std::size_t>(std::ranges::lower_bound(at + lo, at + hi, place, {}, &RingMember::place) -
                                  at);
}

}  // namespace boato
