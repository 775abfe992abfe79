// SPDX-License-Identifier: Apache-2.0
// A keeper's duty to report consumers whose peers have stopped. A false report is safe: the leases end, and
// the consumer asks for credit again.
#pragma once

#include "overlay/queue/context.hpp"
#include "overlay/queue/duty.hpp"
#include "overlay/queue/state.hpp"

namespace boato::queue {

class ConsumerWatch {
 public:
  explicit ConsumerWatch(const Context& context) : context_{context} {}

  // A lease for a consumer without a link counts as no try, unless the consumer links again.
  void on_grants(const State& state, const Changes& changes);
  void run(Time now, const State& state, Duration delay);
  // The keeper may have been cut off. Consumers get time to link to it again.
  void restart(Time now);
  // It has nothing to do until a link or the state changes.
  [[nodiscard]] bool is_at_rest(const State& state) const;

 private:
  [[nodiscard]] bool is_linked(const StreamKey& consumer) const;
  [[nodiscard]] bool is_present(const StreamKey& consumer) const;

  const Context& context_;
  std::map<StreamKey, Duty> absent_;
  std::map<StreamKey, LeaseId> unseen_from_;
  Time check_at_{};
};

}  // namespace boato::queue
