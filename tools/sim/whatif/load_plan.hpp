// SPDX-License-Identifier: Apache-2.0
// The topics, publishers and subscribers of a layout, and how much of their load a run can afford.
#pragma once

#include "tools/sim/whatif/layout.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace boato::sim {

// A survey has no events to try a filter on. In a topic with filters, each event therefore carries a random
// mark, and a filter takes the share of the marks that its subscriber has received of the real events.
inline constexpr std::string_view mark_attribute = "m";
struct MarkRange {
  std::int64_t first = 10'000, end = 20'000;  // All marks have the same encoded size.

  [[nodiscard]] std::int64_t size() const { return end - first; }
  [[nodiscard]] bool contains(std::int64_t mark) const { return first <= mark && mark < end; }
};

struct PlannedPublisher {
  std::uint32_t machine = 0;
  double batches_per_s = 0, events_per_batch = 1;
  std::size_t payload_bytes = 0;
};

struct PlannedSubscriber {
  std::uint32_t machine = 0;
  bool has_filter = false;
  MarkRange marks{};
};

struct PlannedTopic {
  std::string name;
  Contract contract{};
  std::vector<std::uint32_t> replicas{};  // Scaling adds none.
  std::vector<PlannedPublisher> publishers{};
  std::vector<PlannedSubscriber> subscribers{};
  bool has_marks = false;
};

// How fast the publishers send, relative to the survey.
struct Pace {
  double share = 1;
  double batches_per_s_least = 0, batches_per_s_most = std::numeric_limits<double>::infinity();

  [[nodiscard]] double batches_per_s(const PlannedPublisher& publisher) const;
};

class LoadPlan {
 public:
  LoadPlan(const Layout& layout, Assumptions& assumptions);

  [[nodiscard]] const std::vector<PlannedTopic>& topics() const { return topics_; }
  // The work of simulating one second. The unit is one small batch at one receiver.
  [[nodiscard]] double work_per_s(Pace pace) const;
  // Slows the fastest publishers down until the work fits. Each one keeps sending, so its links stay open.
  [[nodiscard]] Pace limited(Pace pace, double work_per_s_max) const;

 private:
  std::vector<PlannedTopic> topics_;
};

}  // namespace boato::sim
