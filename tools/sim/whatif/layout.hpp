// SPDX-License-Identifier: Apache-2.0
// The machines of a simulated overlay and the network between them: the peers of a survey, and their copies.
// A machine's index is its index in the world, and the surveyed peers keep theirs.
#pragma once

#include "tools/sim/engine/network_map.hpp"
#include "tools/sim/whatif/bottlenecks.hpp"
#include "tools/sim/whatif/delay_table.hpp"
#include "tools/sim/whatif/dial_rules.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace boato::sim {

class Layout final : public NetworkMap {
 public:
  // Each running peer exists `scale` times. `survey` must outlive the layout.
  Layout(const Survey& survey, std::uint32_t scale, Assumptions& assumptions);

  [[nodiscard]] const Survey& survey() const { return survey_; }
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(machines_.size()); }
  [[nodiscard]] const SurveyedPeer& original(std::uint32_t machine) const {
    return survey_.peers[machines_[machine].original];
  }
  // The surveyed peer and its copies.
  [[nodiscard]] std::span<const std::uint32_t> instances(std::uint32_t peer) const {
    return instances_[peer];
  }
  // The copies of the peer "a" are "a#2", "a#3" and so on.
  [[nodiscard]] std::string name(std::uint32_t machine) const;
  [[nodiscard]] std::vector<std::string> names(std::span<const std::uint32_t> machines) const;
  // The machine itself, or the parent of a leaf.
  [[nodiscard]] std::uint32_t home(std::uint32_t machine) const { return machines_[machine].home; }

  [[nodiscard]] bool listens(std::uint32_t machine) const override { return original(machine).listens; }
  [[nodiscard]] bool can_dial(std::uint32_t from, std::uint32_t to) const override;
  [[nodiscard]] Duration delay(std::uint32_t from, std::uint32_t to) const override;
  [[nodiscard]] Lane lane(std::uint32_t from, std::uint32_t to) const override;

 private:
  struct Machine {
    std::uint32_t original = 0, copy = 0, home = 0;
    std::uint32_t place = 0;      // the surveyed node whose connections and delays it has
    bool stays_at_place = false;  // It connects only to machines with the same place.
  };

  void add_machine(std::uint32_t peer, std::uint32_t copy);
  void move_behind_gateway(Machine& machine) const;

  const Survey& survey_;
  DialRules rules_;
  DelayTable delays_;
  std::vector<Bottleneck> bottlenecks_;
  std::vector<Machine> machines_;
  std::vector<std::vector<std::uint32_t>> instances_;
};

}  // namespace boato::sim
