// SPDX-License-Identifier: Apache-2.0
// Finds out whether some keeper has been subscribed to the bound topics in memory without interruption.
// Each keeper that knows so says it in the log when another replica restarts. A restarted keeper that finds
// no such report of a running process concludes that all keepers were down at once.
#pragma once

#include "overlay/base/mix.hpp"
#include "overlay/queue/context.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace boato::queue {

class BindingWitnesses {
 public:
  enum class Verdict : std::uint8_t {
    nothing,
    confirm,      // report that the binding is in place
    interrupted,  // report that an unknown number of events were missed
  };

  explicit BindingWitnesses(const Context& context) : context_{context} {}

  void on_report(const StreamKey& keeper) {
    Incarnation& newest = reporters_[keeper.publisher];
    newest = std::max(newest, keeper.incarnation);
  }

  // Call it while the keeper serves and its subscription is ready. `delay` staggers the keepers.
  [[nodiscard]] Verdict judge(Time now, Duration delay) {
    if (!is_witness_ && !has_running_reporter()) {
      waits_since_ = std::min(waits_since_, now);
      if (now - waits_since_ < answer_within + delay) return Verdict::nothing;
      is_witness_ = true;
      return Verdict::interrupted;
    }
    is_witness_ = true;
    const std::uint64_t processes = linked_processes();
    return std::exchange(confirmed_for_, processes) == processes ? Verdict::nothing : Verdict::confirm;
  }

 private:
  static constexpr Duration answer_within = std::chrono::seconds{3};

  [[nodiscard]] bool has_running_reporter() const {
    const Self& self = context_.core.self();
    return std::ranges::any_of(reporters_, [&](const auto& reporter) {
      const LinkInfo* link = context_.core.links().find(reporter.first);
      return link ? link->incarnation == reporter.second
                  : reporter.first == self.id && reporter.second == self.incarnation;
    });
  }
  [[nodiscard]] std::uint64_t linked_processes() const {
    std::uint64_t digest = 1;
    if (const TopicRecord* record = context_.core.directory().find(context_.tag))
      for (const PeerId& replica : record->replicas.voters())
        if (const LinkInfo* link = context_.core.links().find(replica))
          digest += mix(link->incarnation.raw());
    return digest;
  }

  const Context& context_;
  std::map<PeerId, Incarnation> reporters_;
  Time waits_since_ = never;
  std::uint64_t confirmed_for_ = 0;
  bool is_witness_ = false;
};

}  // namespace boato::queue
