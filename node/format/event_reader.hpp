// SPDX-License-Identifier: Apache-2.0
// Events out of a file, to try predicates on: lines of `boato sub --json`, or objects of attributes.
#pragma once

#include <boato/result.hpp>

#include "node/format/item_json.hpp"
#include "node/host/config/predicates.hpp"

#include <functional>
#include <string>

namespace boato {

struct ReadEvent {
  AttributeSet attributes;
  std::string topic, publisher, key, type, payload;
  PayloadValues values{};
  EventFacts facts{};  // the numbers; the texts are set by subject()
  bool whole = false;  // more than attributes

  // Views into this.
  [[nodiscard]] Subject subject();
};

// Calls `each` for one event at a time. "-" is stdin. Gaps, states and rollbacks among the events are
// skipped. Errors: bad_config, with file and line; also if there is no event at all.
[[nodiscard]] Result<void> read_events(const std::string& file, const std::function<void(ReadEvent&)>& each);

}  // namespace boato
