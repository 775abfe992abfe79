// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/domains.hpp"

#include "overlay/base/text.hpp"

namespace boato {
namespace {

// A field that is left as it is says nothing; one that is set says what the domain does.
bool inherits(const Contract& said, const Contract& domain) {
  const Contract unsaid;
  const auto agrees = [&](auto Contract::*field) {
    return said.*field == unsaid.*field || said.*field == domain.*field;
  };
  return agrees(&Contract::reliability) && agrees(&Contract::order) && agrees(&Contract::durability) &&
         agrees(&Contract::replicas) &&
         (said.age_limit() == unsaid.age_limit() || said.age_limit() == domain.age_limit()) &&
         agrees(&Contract::retain_bytes) && agrees(&Contract::retain_count) && agrees(&Contract::hold) &&
         agrees(&Contract::sequencer) && agrees(&Contract::min_replicas) && agrees(&Contract::note) &&
         agrees(&Contract::signing);
}

// A name under a prefix topic can be declared only with the contract that it has already.
bool agrees_with_prefix(const Contract& said, const TopicRecord& prefix) {
  return said.domain == prefix.name ? inherits(said, prefix.contract) : said == prefix.contract;
}

}  // namespace

const TopicRecord* Domains::carrier(const TopicRecord& topic) const {
  if (topic.contract.domain.empty()) return &topic;
  const TopicRecord* domain = directory_.find(topic.contract.domain);
  return domain && domain->contract.domain.empty() ? domain : nullptr;
}

const TopicRecord* Domains::prefix_of(std::string_view name) const {
  const TopicRecord* own = directory_.find(name);
  return own && !own->implicit ? nullptr : enclosing(name);
}

const TopicRecord* Domains::enclosing(std::string_view name) const {
  for (std::string candidate{name};; candidate.resize(candidate.rfind('/'))) {
    if (const TopicRecord* prefix = directory_.find(candidate + "/#"); prefix && !prefix->implicit)
      return prefix;
    if (candidate.find('/') == std::string::npos) return nullptr;
  }
}

const TopicRecord* Domains::shadowed(std::string_view name) const {
  const TopicRecord* own = directory_.find(name);
  return own && prefix_of(name) ? own : nullptr;
}

const TopicRecord* Domains::carrier(std::string_view name) const {
  if (const TopicRecord* prefix = prefix_of(name)) return prefix;
  const TopicRecord* topic = directory_.find(name);
  return topic ? carrier(*topic) : nullptr;
}

Result<std::string, Errc> Domains::of(std::string_view name, const std::optional<Contract>& declared) const {
  if (const TopicRecord* prefix = prefix_of(name)) {
    if (declared && (has_wildcard(name) || !agrees_with_prefix(*declared, *prefix))) return Errc::conflict;
    return prefix->name;
  }
  const TopicRecord* known = directory_.find(name);
  if (known && known->implicit && declared) known = nullptr;
  if (has_wildcard(name) && !known && !declared) return Errc::no_such;
  if (declared && !declared->domain.empty() && (has_wildcard(name) || has_wildcard(declared->domain)))
    return Errc::not_allowed;
  const std::string domain = known ? known->contract.domain : declared ? declared->domain : std::string{};
  if (domain.empty()) return domain;
  const TopicRecord* carries = directory_.find(domain);
  if (!carries) return Errc::no_such;
  if (!carries->contract.domain.empty()) return Errc::not_allowed;
  if (declared && (declared->domain != domain || !inherits(*declared, carries->contract)))
    return Errc::conflict;
  return domain;
}

void Domains::learn(const TopicRecord& topic) {
  const auto add = [this](const TopicRecord& record) {
    if (!record.contract.domain.empty()) names_.insert(record.contract.domain);
  };
  add(topic);
  if (names_.size() <= directory_.size()) return;
  names_.clear();  // some of them are gone
  directory_.each(add);
}

bool Domains::takes_any(std::string_view pattern, std::string_view name) const {
  bool taken = pattern_reaches(pattern, name);
  if (!taken) each_in(name, [&](const TopicRecord& other) { taken |= pattern_takes(pattern, other.name); });
  return taken;
}

}  // namespace boato
