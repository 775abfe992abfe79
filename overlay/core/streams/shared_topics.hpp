// SPDX-License-Identifier: Apache-2.0
// The topics that this peer shares with each linked peer, with their digests. Only the edited topics are
// read again, so that a comparison does not visit thousands of idle ones.
#pragma once

#include "overlay/core/base/topic_table.hpp"

#include <map>
#include <optional>
#include <span>
#include <vector>

namespace boato {

class SharedTopics {
 public:
  SharedTopics(const LinkTable& links, const TopicTable& topics) : links_{links}, topics_{topics} {}

  // The list is sorted by tag. It is valid until the next call.
  [[nodiscard]] std::span<const CommonTopic> with(const PeerId& peer);

 private:
  struct List {
    std::vector<CommonTopic> topics;
    std::uint64_t seen_edits = 0, seen_erased = 0;
  };

  [[nodiscard]] static std::optional<CommonTopic> describe(const TopicState& topic, const PeerId& peer);
  static void update(List& list, const TopicState& topic, const PeerId& peer);

  const LinkTable& links_;
  const TopicTable& topics_;
  std::map<PeerId, List> lists_;
};

}  // namespace boato
