// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/named_members.hpp"

#include "overlay/membership/topic_record.hpp"

namespace boato {

std::vector<StreamKey> named_members(const TopicRecord& record) {
  std::vector<StreamKey> processes;
  for (const auto* list : {&record.contacts, &record.farewells})
    for (const TopicContact& contact : *list) {
      processes.push_back({contact.peer, contact.incarnation});
      if (contact.former_run != Incarnation{}) processes.push_back({contact.peer, contact.former_run});
    }
  return processes;
}

Incarnation former_run_of(const TopicRecord& record, const StreamKey& present) {
  for (const StreamKey& process : named_members(record))
    if (process.publisher == present.publisher && process != present) return process.incarnation;
  return {};
}

}  // namespace boato
