// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/pattern_set.hpp"

#include "overlay/base/text.hpp"
#include "overlay/core/base/topic_state.hpp"

#include <algorithm>

namespace boato {

std::vector<PatternSet::Pattern>::iterator PatternSet::find(std::string_view text,
                                                            std::optional<Order> order) {
  return std::ranges::find_if(patterns_,
                              [&](const Pattern& p) { return p.text == text && p.order == order; });
}

Result<bool, Errc> PatternSet::add(Time now, std::string_view text, std::optional<Order> order) {
  if (!is_topic_pattern(text)) return Errc::bad_name;
  if (const auto at = find(text, order); at != patterns_.end()) {
    ++at->uses;
    return false;
  }
  if (patterns_.size() >= peer_.config.patterns_max) return Errc::too_large;
  patterns_.push_back({std::string{text}, order, 1, peer_.bootstrapped(), now});
  if (peer_.self.is_leaf()) peer_.watches.pin(text, 1);
  return true;
}

bool PatternSet::remove(std::string_view text, std::optional<Order> order) {
  const auto at = find(text, order);
  if (at == patterns_.end() || --at->uses > 0) return false;
  if (peer_.self.is_leaf()) peer_.watches.pin(text, -1);
  patterns_.erase(at);
  return true;
}

std::vector<std::string> PatternSet::texts(std::size_t most) const {
  std::vector<std::string> texts;
  for (auto at = patterns_.begin(); at != patterns_.end() && texts.size() < most; ++at)
    if (std::ranges::find(texts, at->text) == texts.end()) texts.push_back(at->text);
  return texts;
}

PatternSet::Match PatternSet::match(Time now, const TopicRecord& named, Order offered,
                                    std::optional<Time> arrived) const {
  Match result;
  for (const Pattern& pattern : patterns_) {
    if (!pattern_reaches(pattern.text, named.name)) continue;
    if (!gives(offered, pattern.order.value_or(Order::none))) {
      result.order_too_weak = true;
      continue;
    }
    result.wanted = true;
    // The records that arrive while the peer bootstraps are older than the subscription.
    const bool was_ready = now - pattern.since >= peer_.bootstrap_timeout() ||
                           (peer_.self.is_leaf() ? peer_.watches.was_answered(pattern.text)
                                                 : pattern.began_ready || peer_.directory.was_exchanged());
    if (arrived && pattern.since <= *arrived && was_ready)
      result.owed_since = std::min(result.owed_since, pattern.since);
  }
  return result;
}

bool PatternSet::matches(const Pattern& pattern, const TopicState& topic) const {
  return gives(topic.contract().order, pattern.order.value_or(Order::none)) &&
         peer_.domains.takes_any(pattern.text, topic.name);
}

bool PatternSet::wants(const TopicState& topic) const {
  return std::ranges::any_of(patterns_, [&](const Pattern& p) { return matches(p, topic); });
}

OrderSet PatternSet::orders_for(const TopicState& topic) const {
  OrderSet orders;
  // Any pattern may match the next topic of a domain, and must then get that topic's first event.
  const bool domain = peer_.domains.has(topic.name);
  for (const Pattern& pattern : patterns_)
    if (pattern.order && gives(topic.contract().order, *pattern.order) && (domain || matches(pattern, topic)))
      orders.add(served_as(topic.contract().order, *pattern.order));
  return orders;
}

}  // namespace boato
