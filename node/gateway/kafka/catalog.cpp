// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/catalog.hpp"

#include "node/util/units.hpp"

#include <algorithm>

namespace boato::gateway::kafka {
namespace {

constexpr std::string_view partitions_note = "partitions=";
constexpr std::size_t topic_bytes_max = 249;

bool is_log(const Contract& contract) { return contract.order >= Order::total && contract.domain.empty(); }

// 0 unless this is the contract of a partition.
std::int32_t partitions_in(const Contract& contract) {
  if (!is_log(contract) || !contract.note.starts_with(partitions_note)) return 0;
  const std::string_view note = std::string_view{contract.note}.substr(partitions_note.size());
  const std::uint64_t count = parse_count(note.substr(0, note.find('\n'))).value_or(0);
  return count <= partitions_max ? static_cast<std::int32_t>(count) : 0;
}

// An implicit topic counts as absent, because a declaration replaces it.
Async<Result<Topic>> find_declared(AsyncPeer& peer, std::string name) {
  const auto found = co_await peer.find_topic(std::move(name));
  if (found ? found->contract() == Contract{} : found.error().code == Errc::closed) co_return Errc::no_such;
  co_return found;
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
  return split ? std::string{topic} + '/' + std::to_string(index) : std::string{topic};
}

Async<Result<TopicLayout>> find_layout(AsyncPeer& peer, std::string topic) {
  const auto whole = co_await find_declared(peer, topic);
  if (whole && is_log(whole->contract())) co_return TopicLayout{};
  if (whole) co_return Error{Errc::bad_name, topic + " is a boato topic without a total order of its own"};
  if (whole.error().code != Errc::no_such) co_return whole.error();
  const auto first = co_await find_declared(peer, topic + "/0");
  if (!first) co_return first.error();
  if (const std::int32_t count = partitions_in(first->contract()); count > 0)
    co_return TopicLayout{count, true};
  co_return Error{Errc::bad_name, first->name() + " is a boato topic, but no totally ordered partition"};
}

std::map<std::string, std::int32_t> list_topics(const std::vector<TopicInfo>& known) {
  std::map<std::string, std::int32_t> topics;
  for (const TopicInfo& info : known) {
    if (!is_log(info.contract)) continue;
    if (is_legal_topic(info.name)) topics[info.name] = 1;
    if (!info.name.ends_with("/0")) continue;
    const std::string stem = info.name.substr(0, info.name.size() - 2);
    if (const std::int32_t count = partitions_in(info.contract); count > 0 && is_legal_topic(stem))
      topics.emplace(stem, count);
  }
  return topics;
}

// Partition 0 comes last here and in delete_topic(), because it makes the others count as partitions.
Async<Result<void>> create_topic(AsyncPeer& peer, std::string topic, std::int32_t partitions,
                                 Contract contract) {
  const TopicLayout layout{partitions, partitions > 1};
  if (layout.split) contract.note = std::string{partitions_note} + std::to_string(partitions);
  for (std::int32_t index = partitions; index-- > 0;) {
    const auto made = co_await peer.topic(layout.log_name(topic, index), contract);
    if (!made) co_return made.error();
  }
  co_return {};
}

Async<Result<void>> delete_topic(AsyncPeer& peer, std::string topic) {
  const auto layout = co_await find_layout(peer, topic);
  if (!layout) co_return layout.error();
  for (std::int32_t index = layout->partitions; index-- > 0;) {
    const auto removed = co_await peer.remove_topic(layout->log_name(topic, index));
    if (!removed && removed.error().code != Errc::no_such) co_return removed;
  }
  co_return {};
}

Async<Result<Topic>> PartitionLog::open() {
  std::string name = name_;
  Result<Topic> found{Errc::no_such};
  if (!name.empty()) found = co_await find_declared(peer_, name);
  if (!found && found.error().code == Errc::no_such) {
    const auto layout = co_await find_layout(peer_, topic_);
    if (!layout) co_return layout.error();
    if (index_ >= layout->partitions) co_return Errc::no_such;
    name = layout->log_name(topic_, index_);
    found = co_await find_declared(peer_, name);
  }
  if (!found) co_return found;
  if (!is_log(found->contract())) co_return Error{Errc::bad_name, name + " has no total order of its own"};
  name_ = std::move(name);
  held_ = *found;
  co_return found;
}

}  // namespace boato::gateway::kafka
