// SPDX-License-Identifier: Apache-2.0
// The part of a peer's report that lists the changes which it has observed. The file `timeline` stores the
// same entries. node_report.hpp describes the encoding.
#pragma once

#include <boato/types.hpp>

#include "overlay/wire/fields.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace boato::report {

using wire::Fields;

// Each area has its own bound, so a storm of one kind of change cannot evict the others. The values are
// stored.
enum class ChangeArea : std::uint8_t { nodes, leaves, links, topics, problems };
inline constexpr std::size_t areas = 5;

struct Change {
  std::uint64_t at_us = 0;
  ChangeArea area{};
  std::string kind;     // as in TimelineEntry
  std::string key;      // Observers of the same change give it the same key.
  std::string subject;  // The name of a peer or a topic, or the names of a link's ends.
  std::string detail{};
  std::vector<PeerId> peers{};  // The subject, or the ends of a link.
  static constexpr auto fields = Fields<&Change::at_us, &Change::area, &Change::kind, &Change::key,
                                        &Change::subject, &Change::detail, &Change::peers>{};
};

struct ChangeQuestion {
  std::uint64_t last_us = 0;  // The length of the period that ends now. A time would depend on the clocks.
  bool of_register = false;   // All nodes observe the same changes of the register, so few need to list them.
  static constexpr auto fields = Fields<&ChangeQuestion::last_us, &ChangeQuestion::of_register>{};
};

struct Changes {
  std::vector<Change> all{};
  bool is_truncated = false;  // Some changes of the period have been evicted.
  static constexpr auto fields = Fields<&Changes::all, &Changes::is_truncated>{};
};

[[nodiscard]] std::string encode(const Change& change);
[[nodiscard]] bool decode(std::string_view bytes, Change& change);

}  // namespace boato::report
