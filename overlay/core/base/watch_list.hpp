// SPDX-License-Identifier: Apache-2.0
// The names and patterns whose records a leaf gets from its parent.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/parse/topic_pattern.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace boato {

class WatchList {
 public:
  // True if the present parent has answered.
  bool want(Time now, std::string_view pattern) {
    Watch& watch = find_or_add(pattern);
    watch.wanted_at = now;
    if (watch.state != State::sent && watch.state != State::answered) watch.asked_at = now;
    if (watch.state == State::outdated) {
      watch.state = State::repeated;
      ++unanswered_;
      has_unsent_ = true;
    }
    return watch.state == State::answered;
  }
  // The same for an answer to a question that has left at `since` or later.
  bool want_since(Time now, std::string_view name, Time since) {
    if (find_or_add(name).asked_at < since) outdate(name);
    return want(now, name);
  }
  // A pattern subscription keeps its watch.
  void pin(std::string_view pattern, int step) { find_or_add(pattern).pins += step; }
  // Some parent has answered, so a record that arrives now is of a new topic.
  [[nodiscard]] bool was_answered(std::string_view pattern) const {
    const auto at = watches_.find(pattern);
    return at != watches_.end() && at->second.was_answered;
  }
  [[nodiscard]] bool covers(std::string_view name) const {
    return watches_.contains(name) || std::ranges::any_of(watches_, [&](const auto& entry) {
             return entry.second.pins > 0 && pattern_reaches(entry.first, name);
           });
  }
  [[nodiscard]] bool is_answered() const { return unanswered_ == 0; }

  void on_answer(std::string_view pattern) {
    const auto at = watches_.find(pattern);
    if (at == watches_.end() || at->second.state != State::sent) return;
    at->second.state = State::answered;
    at->second.was_answered = true;
    --unanswered_;
  }
  // The next want() asks again. The leaf needs that after it has released a record, because the parent pushes
  // only changes.
  void outdate(std::string_view name) {
    const auto at = watches_.find(name);
    if (at != watches_.end() && at->second.state == State::answered) at->second.state = State::outdated;
  }
  void on_parent_changed() {
    for (auto& [pattern, watch] : watches_) watch.state = State::unsent;
    unanswered_ = watches_.size();
    has_unsent_ = true;
  }
  void send(LinkId parent, Effects& fx) {
    if (!std::exchange(has_unsent_, false)) return;
    for (auto& [pattern, watch] : watches_) {
      if (watch.state == State::repeated)
        fx.send(parent, Flow::control, wire::LeafWatch{pattern, wire::WatchVerb::remove});
      else if (watch.state != State::unsent)
        continue;
      watch.state = State::sent;
      fx.send(parent, Flow::control, wire::LeafWatch{pattern, wire::WatchVerb::add});
    }
  }
  // Ends the watches that nothing has wanted since `before`, unless `is_known` says that they have a record.
  template <class IsKnown>
  void prune(Time before, LinkId parent, Effects& fx, const IsKnown& is_known) {
    std::erase_if(watches_, [&](const auto& entry) {
      const Watch& watch = entry.second;
      if (watch.state < State::answered || watch.pins > 0 || watch.wanted_at >= before ||
          is_known(entry.first))
        return false;
      fx.send(parent, Flow::control, wire::LeafWatch{entry.first, wire::WatchVerb::remove});
      return true;
    });
  }

 private:
  enum class State : std::uint8_t { unsent, repeated, sent, answered, outdated };
  struct Watch {
    State state = State::unsent;
    bool was_answered = false;
    int pins = 0;
    Time wanted_at{};
    Time asked_at{};  // The last question was sent at this time or later.
  };

  Watch& find_or_add(std::string_view pattern) {
    const auto [at, is_new] = watches_.try_emplace(std::string{pattern});
    unanswered_ += is_new ? 1 : 0;
    has_unsent_ = has_unsent_ || is_new;
    return at->second;
  }

  std::map<std::string, Watch, std::less<>> watches_;
  std::size_t unanswered_ = 0;
  bool has_unsent_ = false;
};

}  // namespace boato
