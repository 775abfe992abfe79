// SPDX-License-Identifier: Apache-2.0
// The answers of a topic's replicas about one key. They carry no signature, so one counts only if a quorum
// gives the same. That quorum also includes a replica whose log had every completed write.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/wire/key_messages.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace boato {

class KeyVotes {
 public:
  struct Vote {
    wire::KeyAnswer answer;
    EventRef event;
  };

  void add(const PeerId& replica, Vote vote) { votes_.insert_or_assign(replica, std::move(vote)); }
  [[nodiscard]] bool has(const PeerId& replica) const { return votes_.contains(replica); }
  [[nodiscard]] std::size_t known() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(votes_, [](const auto& entry) { return entry.second.answer.is_known; }));
  }
  // The newest answer that so many replicas have given, or null.
  [[nodiscard]] const Vote* newest(std::size_t replicas) const {
    const Vote* best = nullptr;
    for (const auto& entry : votes_) {
      const Vote& vote = entry.second;
      const auto equal =
          std::ranges::count_if(votes_, [&](const auto& other) { return agree(vote, other.second); });
      if (vote.answer.is_known && static_cast<std::size_t>(equal) >= replicas &&
          (!best || vote.answer.position > best->answer.position))
        best = &vote;
    }
    return best;
  }

 private:
  [[nodiscard]] static bool agree(const Vote& one, const Vote& other) {
    const auto claim = [](const wire::KeyAnswer& a) {
      return std::tie(a.is_known, a.generation, a.number, a.publisher, a.incarnation, a.seq);
    };
    return claim(one.answer) == claim(other.answer) &&
           std::ranges::equal(one.event.bytes(), other.event.bytes());
  }

  std::map<PeerId, Vote> votes_;
};

}  // namespace boato
