// SPDX-License-Identifier: Apache-2.0
// Finds out whether any topic uses or watches a link. It remembers one topic for each answer, and otherwise
// asks only the topics that have changed.
#pragma once

#include "overlay/core/base/topic_table.hpp"

#include <map>
#include <optional>
#include <span>

namespace boato {

class TopicLinkUses {
 public:
  struct Use {
    bool used = false, watched = false;
  };

  explicit TopicLinkUses(const TopicTable& topics) : topics_{topics} {}

  // `edited` has the topics that were edited since the last call for this link.
  [[nodiscard]] Use of(const LinkInfo& link, std::span<const TopicState* const> edited);
  void on_link_down(LinkId link) { witnesses_.erase(link); }

 private:
  using Test = bool (*)(const TopicState&, const LinkInfo&);
  struct Witnesses {
    std::optional<TopicTag> uses, watches;
  };

  [[nodiscard]] bool any(Test test, const LinkInfo& link, std::span<const TopicState* const> edited,
                         std::optional<TopicTag>& witness) const;

  const TopicTable& topics_;
  std::map<LinkId, Witnesses> witnesses_;
};

}  // namespace boato
