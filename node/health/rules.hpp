// SPDX-License-Identifier: Apache-2.0
// The health model: what is wrong with an overlay. The rules read nothing but their argument, so every node
// that gets the same answers finds the same problems. docs/guide/console.md lists them.
#pragma once

#include "node/health/overlay.hpp"
#include "node/health/problem.hpp"

namespace boato::health {

inline constexpr Duration expiry_warned_of = std::chrono::hours{24 * 30};

// Each problem has one subject, except those of the device list.
[[nodiscard]] std::vector<Problem> find_problems(const Overlay& overlay);

// Settings and weak points that invite a later fault. They leave the state of the overlay as it is.
[[nodiscard]] std::vector<Problem> find_risks(const Overlay& overlay);
[[nodiscard]] Subject node_subject(const Overlay& overlay, const PeerId& id);
void find_node_problems(const Overlay& overlay, std::vector<Problem>& out);
// It must follow find_node_problems(), because it explains some of those.
void find_link_problems(const Overlay& overlay, std::vector<Problem>& out);
void find_device_problems(const Overlay& overlay, std::vector<Problem>& out);
void find_link_risks(const Overlay& overlay, std::vector<Problem>& out);
void find_topic_problems(const Overlay& overlay, std::vector<Problem>& out);

}  // namespace boato::health
