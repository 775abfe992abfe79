// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/catalog.hpp"

#include <boato/compaction_policy.hpp>

#include "node/util/partition_layout.hpp"

#include <algorithm>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t topic_bytes_max = 249;

bool is_log(const Contract& contract) { return contract.order >= Order::total && contract.domain.empty(); }

// 0 unless this is the contract of a partition.
std::int32_t partitions_in(const Contract& contract) {
  return is_log(contract) ? static_cast<std::int32_t>(PartitionLayout::count_in(contract)) : 0;
}

// An implicit topic counts as absent, because a declaration replaces it.
Async<Result<Topic>> find_declared(AsyncPeer& peer, std::string name) {
  const auto found = co_await peer.find_topic(std::move(name));
  if (found && found->partitions() > 0) co_return Errc::no_such;  // no log has this name
  if (found ? found->contract() == Contract{} : found.error().code == Errc::closed) co_return Errc::no_such;
  co_return found;
}

// It looks only at what this peer knows, and opens nothing.
Async<std::optional<Contract>> known_contract(AsyncPeer& peer, std::string name) {
  std::vector<std::string> names{std::move(name)};
  const auto known = co_await peer.describe(std::move(names));
  if (known.empty() || known.front().contract == Contract{}) co_return std::nullopt;
  co_return known.front().contract;
}

Async<Result<Contract>> find_contract(AsyncPeer& peer, std::string name) {
  const auto found = co_await find_declared(peer, std::move(name));
  if (!found) co_return found.error();
  co_return found->contract();
}

// The neighbours are asked only if this peer knows neither of the two names.
Async<Result<TopicLayout>> find_first_partition(AsyncPeer& peer, const std::string& topic) {
  auto whole = co_await known_contract(peer, topic);
  auto first = co_await known_contract(peer, topic + "/0");
  for (auto* contract : {&whole, &first}) {
    if (whole || first) break;
    const std::string name = contract == &whole ? topic : topic + "/0";
    const auto found = co_await find_contract(peer, name);
    if (!found && found.error().code != Errc::no_such) co_return found.error();
    if (found) *contract = *found;
  }
  if (whole && is_log(*whole)) co_return TopicLayout{1, false, *whole};
  if (whole) co_return Error{Errc::bad_name, topic + " is a boato topic without a total order of its own"};
  if (!first) co_return Errc::no_such;
  if (const std::int32_t count = partitions_in(*first); count > 0) co_return TopicLayout{count, true, *first};
  co_return Error{Errc::bad_name, topic + "/0 is a boato topic, but no totally ordered partition"};
}

}  // namespace

bool is_legal_topic(std::string_view name) {
  return !name.empty() && name.size() <= topic_bytes_max && name != "." && name != ".." &&
         std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
                  c == '_' || c == '-';
         });
}

std::string TopicLayout::log_name(std::string_view topic, std::int32_t index) const {
  return split || index > 0 ? std::string{topic} + '/' + std::to_string(index) : std::string{topic};
}

Async<Result<TopicLayout>> find_layout(AsyncPeer& peer, std::string topic) {
  auto layout = co_await find_first_partition(peer, topic);
  while (layout) {
    const auto added = co_await known_contract(peer, layout->log_name(topic, layout->partitions));
    if (!added || partitions_in(*added) <= layout->partitions) break;
    layout->partitions = partitions_in(*added);
  }
  co_return layout;
}

std::set<std::string> list_topics(const std::vector<TopicInfo>& known) {
  std::set<std::string> topics;
  for (const TopicInfo& info : known) {
    const bool is_first = info.name.ends_with("/0") && partitions_in(info.contract) > 0;
    const std::string name = info.name.substr(0, info.name.size() - (is_first ? 2 : 0));
    if (is_log(info.contract) && is_legal_topic(name)) topics.insert(name);
  }
  return topics;
}

// The lowest partition comes last, because it makes the others count.
Async<Result<void>> create_partitions(AsyncPeer& peer, std::string topic, TopicLayout layout,
                                      std::int32_t first) {
  Contract contract = layout.contract;
  if (layout.partitions > 1)
    contract.note = std::string{PartitionLayout::label} + std::to_string(layout.partitions);
  CompactionPolicy policy = compaction_policy(layout.contract);
  policy.since = 0;
  if (is_compacted(layout.contract)) contract = compacted(std::move(contract), policy);
  for (std::int32_t index = layout.partitions; index-- > first;) {
    const auto made = co_await peer.topic(layout.log_name(topic, index), contract);
    if (!made) co_return made.error();
  }
  co_return {};
}

Refusal topic_refusal(const Error& error, Code otherwise) {
  switch (error.code) {
    case Errc::no_such: return {Code::unknown_topic_or_partition, error.detail};
    case Errc::bad_name: return {Code::invalid_topic, error.detail};
    case Errc::not_allowed: return {Code::topic_authorization_failed, error.detail};
    default: return {otherwise, error.detail};
  }
}

Async<Result<Topic>> PartitionLog::open() {
  std::string name = name_;
  Result<Topic> found{Errc::no_such};
  if (!name.empty()) found = co_await find_declared(peer_, name);
  if (!found && found.error().code == Errc::no_such) {
    const auto layout = co_await find_layout(peer_, topic_);
    if (!layout) co_return layout.error();
    name = layout->log_name(topic_, index_);
    found = co_await find_declared(peer_, name);
    // This peer may not have heard of added partitions before.
    if (found && index_ >= std::max(layout->partitions, partitions_in(found->contract())))
      co_return Errc::no_such;
  }
  if (!found) co_return found;
  if (!is_log(found->contract())) co_return Error{Errc::bad_name, name + " has no total order of its own"};
  name_ = std::move(name);
  held_ = *found;
  co_return found;
}

}  // namespace boato::gateway::kafka
