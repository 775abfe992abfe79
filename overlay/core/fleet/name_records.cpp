// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/name_records.hpp"

#include "overlay/base/bytes.hpp"

#include <algorithm>

namespace boato {

bool has_only_joining_nodes(const NodeRegister& nodes) {
  return nodes.storage_nodes() > 0 &&
         std::ranges::none_of(nodes.all(), [](const auto& entry) { return entry.second.seniority > 0; });
}

Electorate topic_electorate(Time now, const PeerContext& peer, std::string_view name) {
  return {peer.nodes, Electorate::Subject::topic, name,
          [&](const PeerId& id) { return peer.may_store(now, id, name); }};
}

Electorate node_electorate(Time now, const PeerContext& peer, const PeerId& node) {
  return {peer.nodes, Electorate::Subject::node, text(view(node)),
          [&](const PeerId& id) { return peer.may_store(now, id, std::nullopt); }};
}

wire::NameRecords records_of_name(const Directory& directory, std::string_view name) {
  wire::NameRecords records;
  const TopicRecord* live = directory.find(name);
  if (live) records.push_back({live->tag, live->version});
  for (const TopicRecord* life : directory.lives(name))
    if (life != live && !records.full()) records.push_back({life->tag, life->version});
  return records;
}

void fetch_records(Time now, PeerContext& peer, const LinkInfo& from, const wire::NameRecords& records) {
  if (from.peer == peer.self.id) return;
  wire::TopicNames names;
  for (const wire::TopicVersion& record : records) names.topics.push_back(record);
  peer.directory.on(now, from, names, peer.active_links(), peer.fx);
}

bool is_declared(const Directory& directory, std::string_view name) {
  const TopicRecord* live = directory.find(name);
  return live && !live->implicit;
}

std::uint64_t first_free_life(const Directory& directory, std::string_view name) {
  for (const TopicRecord* record : directory.lives(name))
    if (record->alive() ? record->scope() == RemovalScope::all : record->removed_scope == RemovalScope::all)
      return record->life + 1;
  return 0;
}

}  // namespace boato
