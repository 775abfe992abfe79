// SPDX-License-Identifier: Apache-2.0
// Remembers where this peer's streams in closed topics ended, so that no event ID is used twice.
//
// When the record of a topic is gone, its number is folded into a fixed table of maxima by tag. A later
// implicit topic may then start above 1.
#pragma once

#include "overlay/membership/directory.hpp"
#include "overlay/wire/records.hpp"

#include <map>
#include <vector>

namespace boato {

class StreamEnds {
 public:
  // Keeps the greater number if the topic has one already.
  void note(Time now, TopicTag topic, Seq last);
  [[nodiscard]] wire::Resumption take(Time now, TopicTag topic, bool implicit);
  void fold_ended(const Directory& directory);

 private:
  struct End {
    Seq last;
    Time at{};
  };

  std::map<TopicTag, End> closed_;
  std::vector<Seq> ended_;  // empty until a topic ends
};

}  // namespace boato
