// SPDX-License-Identifier: Apache-2.0
// The message about the list of ended streams. It goes only to peers with flag_indexes.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>

namespace boato::wire {

enum class EndedVerb : std::uint8_t {
  read = 0,  // A replica answers with the `page` of entries after `position`.
  page = 1,
  find = 2,  // A replica answers `found`, with the newest entry of each tag up to `position`.
  found = 3,
  offer = 4,   // The first replica of configuration `position` proposes entries.
  accept = 5,  // The sender agrees to these entries of the offer.
};

// tags: 8 bytes each
// entry: | position varint | publisher 32 | incarnation varint | last varint | floor varint |
struct Ended {
  static constexpr Kind kind = Kind::ended;
  TopicTag topic;
  EndedVerb verb{};
  std::uint64_t position = 0;
  std::uint64_t end = 0;  // of the sender's list, if it is a replica
  Incarnation forgotten;  // The sender has forgotten no stream with a higher incarnation.
  Bytes tags, entries;
  static constexpr auto fields = Fields<&Ended::topic, &Ended::verb, &Ended::position, &Ended::end,
                                        &Ended::forgotten, &Ended::tags, &Ended::entries>{};
};

// With this value in its PAST_ASK, an heir gets no listed streams. `place` is the end of the list plus 1.
inline constexpr std::uint64_t heir_follows_list = 1;
// A member requests the listed streams that it has missed as this reader.
inline constexpr std::uint32_t missed_streams_reader = 0xfffe'ffff;

}  // namespace boato::wire
