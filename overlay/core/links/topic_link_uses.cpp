// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/topic_link_uses.hpp"

#include "overlay/core/base/topic_state.hpp"

namespace boato {
namespace {

bool leads_to_replica(const TopicState& topic, const LinkInfo& link) {
  return topic.replication && topic.replication->links.uses(link.peer);
}

bool topic_uses(const TopicState& topic, const LinkInfo& link) {
  return topic.multicast.uses(link.id) || leads_to_replica(topic, link);
}

bool topic_watches(const TopicState& topic, const LinkInfo& link) {
  return topic.multicast.mesh().has(link.id) || leads_to_replica(topic, link);
}

}  // namespace

TopicLinkUses::Use TopicLinkUses::of(const LinkInfo& link, std::span<const TopicState* const> edited) {
  Witnesses& witnesses = witnesses_[link.id];
  return {any(topic_uses, link, edited, witnesses.uses), any(topic_watches, link, edited, witnesses.watches)};
}

bool TopicLinkUses::any(Test test, const LinkInfo& link, std::span<const TopicState* const> edited,
                        std::optional<TopicTag>& witness) const {
  const auto passes = [&](const TopicState& topic) {
    if (test(topic, link)) witness = topic.tag;
    return witness.has_value();
  };
  const std::optional<TopicTag> last = std::exchange(witness, std::nullopt);
  if (!last)
    return std::ranges::any_of(edited, [&](const TopicState* topic) {
      return passes(*topic) || (topic->ordering && passes(topic->channel()));
    });
  const TopicState* topic = topics_.find(*last);
  return (topic && passes(*topic)) ||
         std::ranges::any_of(topics_.all(), [&](const auto& other) { return passes(*other); });
}

}  // namespace boato
