// SPDX-License-Identifier: Apache-2.0
// Knows which gateways of one protocol run. The roster lists a new gateway only after a round of gossip, and
// its first write to the table can arrive sooner. Such a writer counts as running until the roster has it.
#pragma once

#include <boato/topic.hpp>

#include <map>
#include <vector>

namespace boato::gateway {

class RunningGateways {
 public:
  void on_roster(std::vector<Member> members);
  void on_write(const PeerId& writer);
  void on_second();

  [[nodiscard]] const std::vector<Member>& listed() const { return listed_; }
  [[nodiscard]] bool contains(const PeerId& gateway) const;
  // The listed gateways and the other writers.
  [[nodiscard]] std::vector<PeerId> all() const;

 private:
  struct Unlisted {
    int seconds = 0;
    bool has_left = false;  // The last writes of a gateway can arrive after its farewell.
  };

  [[nodiscard]] bool is_listed(const PeerId& gateway) const;

  std::vector<Member> listed_;
  std::map<PeerId, Unlisted> unlisted_;
};

}  // namespace boato::gateway
