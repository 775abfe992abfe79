// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/names/name_oracle.hpp"

#include <algorithm>

namespace boato::sim {

void NameOracle::on_acknowledged(Time now, const NamedLog& log, Time published) {
  count("receipts");
  auto& logs = logs_[log.name];
  const auto [own, is_new] = logs.try_emplace(log.genesis, Receipts{log.life, now, published});
  own->second.last_published = std::max(own->second.last_published, published);
  if (is_new) count("logs");
  for (const auto& [genesis, other] : logs) {
    if (genesis == log.genesis) continue;
    if (other.life == log.life)
      verdicts_.add(now, "one-log", "two logs of " + log.name + " acknowledge in the same life");
    else if (other.life > log.life && published > other.first_at)
      verdicts_.add(now, "successor", "a log of " + log.name + " acknowledges after its successor has");
    else if (!removed_names_.contains(log.name))
      verdicts_.add(now, "removal", log.name + " has a second log, and no peer has removed the first");
  }
}

Time NameOracle::last_published(const std::string& name) const {
  Time newest{};
  if (const auto logs = logs_.find(name); logs != logs_.end())
    for (const auto& [genesis, receipts] : logs->second) newest = std::max(newest, receipts.last_published);
  return newest;
}

}  // namespace boato::sim
