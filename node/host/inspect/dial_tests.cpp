// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/dial_tests.hpp"

#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"

#include <algorithm>

namespace boato {

report::Dials DialTests::answer(Time now, const report::DialQuestion& question) {
  std::erase_if(tests_, [&](const auto& test) { return !core_.nodes().find(test.first); });
  const Duration age = std::max(
      dial_within,
      bounded(Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(question.age_us, INT64_MAX))}));
  report::Dials dials;
  for (const PeerId& id : std::span{question.nodes}.first(std::min(question.nodes.size(), nodes_max))) {
    const NodeEntry* node = core_.nodes().find(id);
    if (!node || id == core_.self().id) continue;
    const LinkInfo* link = core_.links().find(id);
    const bool is_direct = link && link->relays == 0;
    const auto [test, is_new] = tests_.try_emplace(id);
    if (is_direct) {
      test->second = {now, true};
    } else if (is_new || now - test->second.began > age) {
      test->second = {now, false};
      network_.test_dial(now, id, node->addresses);
    }
    if (test->second.reached) dials.reached.push_back(id);
    if (!test->second.reached && now - test->second.began < dial_within && network_.is_dialling(id))
      dials.is_running = true;
  }
  return dials;
}

}  // namespace boato
