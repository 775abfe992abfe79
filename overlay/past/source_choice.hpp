// SPDX-License-Identifier: Apache-2.0
// Chooses the replica that a catch-up reads from, and how long it waits for that replica.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <vector>

namespace boato {

class SourceChoice {
 public:
  SourceChoice(const LinkTable& links, const wire::ReplicaSet& replicas)
      : links_{links}, replicas_{replicas} {}

  // These peers are sources too, although they may have been replaced.
  void set_former(std::vector<PeerId> peers) { former_ = std::move(peers); }

  // The linked sources. Those that have helped come first, and of those the nearest.
  [[nodiscard]] std::vector<const LinkInfo*> linked() const {
    std::vector<const LinkInfo*> found;
    for (const std::span<const PeerId> peers : {std::span{former_}, replicas_.voters()})
      for (const PeerId& peer : peers)
        if (const LinkInfo* link = links_.find(peer); link && std::ranges::count(found, link) == 0)
          found.push_back(link);
    std::ranges::stable_sort(found, {}, [&](const LinkInfo* link) {
      return std::pair{record_of(link->peer).failed_turn, link->other_site};
    });
    return found;
  }

  [[nodiscard]] Duration patience(const LinkInfo& source) const {
    return 4 * source.rtt + patience_least * (1 << std::min(record_of(source.peer).silences, 5U));
  }
  // It has not answered its latest request.
  [[nodiscard]] bool is_late(const PeerId& source) const { return record_of(source).silences > 0; }
  // It has left several requests in a row unanswered.
  [[nodiscard]] bool is_silent(const PeerId& source) const { return record_of(source).silences > 2; }

  void on_answer(const PeerId& source, bool has_helped) { records_[source] = {has_helped ? 0 : ++turn_, 0}; }
  void on_silence(const PeerId& source) { records_[source] = {++turn_, record_of(source).silences + 1}; }
  void forget() { records_.clear(); }

  static constexpr Duration patience_least = std::chrono::seconds{2};

 private:
  struct Record {
    std::uint64_t failed_turn = 0;
    unsigned silences = 0;
  };

  [[nodiscard]] Record record_of(const PeerId& source) const {
    const auto at = records_.find(source);
    return at == records_.end() ? Record{} : at->second;
  }

  const LinkTable& links_;
  const wire::ReplicaSet& replicas_;
  std::vector<PeerId> former_;
  std::map<PeerId, Record> records_;
  std::uint64_t turn_ = 0;
};

}  // namespace boato
