// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/name_lookup.hpp"

#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

NameLookup::Lookup NameLookup::start(Time now, std::string_view name) {
  Lookup lookup{now + peer_.config.name_lookup_within, ++last_token_};
  for (const LinkId id : peer_.active_links())
    if (const LinkInfo* link = peer_.links.find(id); link && (link->flags & wire::flag_lifecycle) != 0)
      lookup.unanswered.push_back(id);
  peer_.fx.send(lookup.unanswered, Flow::control, wire::NameQuery{lookup.token, name});
  return lookup;
}

bool NameLookup::poll(Time now, std::string_view name) {
  auto at = lookups_.find(name);
  if (at == lookups_.end()) at = lookups_.emplace(name, start(now, name)).first;
  const Lookup& lookup = at->second;
  const bool waiting =
      std::ranges::any_of(lookup.unanswered,
                          [&](LinkId link) { return peer_.links.find(link) != nullptr; }) ||
      std::ranges::any_of(lookup.records, [&](TopicTag tag) { return peer_.directory.fetching(tag); });
  if (waiting && now < lookup.until) return false;
  lookups_.erase(at);
  return true;
}

void NameLookup::on(const LinkInfo& from, const wire::NameQuery& message) {
  wire::NameAnswer answer{message.token, {}, 0};
  const TopicRecord* record = peer_.domains.prefix_of(message.name);
  if (!record) record = peer_.directory.find(message.name);
  if (!record) record = peer_.directory.newest(message.name);
  if (record) answer = {message.token, record->tag, record->version};
  peer_.fx.send(from.id, Flow::control, answer);
}

void NameLookup::on(Time now, const LinkInfo& from, const wire::NameAnswer& message) {
  const auto at =
      std::ranges::find(lookups_, message.token, [](const auto& entry) { return entry.second.token; });
  if (at == lookups_.end() || std::erase(at->second.unanswered, from.id) == 0 || message.topic == TopicTag{})
    return;
  at->second.records.push_back(message.topic);
  wire::TopicNames names;
  names.topics.push_back({message.topic, message.version});
  peer_.directory.on(now, from, names, peer_.active_links(), peer_.fx);
}

void NameLookup::expire(Time now) {
  std::erase_if(lookups_, [&](const auto& entry) {
    return entry.second.until + peer_.config.name_lookup_within < now;
  });
}

}  // namespace boato
