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
Result<Topic> find_declared(Peer& peer, std::string_view name) {
  auto found = peer.find_topic(name);
  if (found ? found->contract() == Contract{} : found.error().code == Errc::closed) return Errc::no_such;
  return found;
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

Result<TopicLayout> find_layout(Peer& peer, std::string_view topic) {
  const auto whole = find_declared(peer, topic);
  if (whole && is_log(whole->contract())) return TopicLayout{};
  if (whole)
    return Error{Errc::bad_name, std::string{topic} + " is a boato topic without a total order of its own"};
  if (whole.error().code != Errc::no_such) return whole.error();
  const auto first = find_declared(peer, std::string{topic} + "/0");
  if (!first) return first.error();
  if (const std::int32_t count = partitions_in(first->contract()); count > 0) return TopicLayout{count, true};
  return Error{Errc::bad_name, first->name() + " is a boato topic, but no totally ordered partition"};
}

std::map<std::string, std::int32_t> list_topics(const Peer& peer) {
  std::map<std::string, std::int32_t> topics;
  for (const TopicInfo& info : peer.topics()) {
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
Result<void> create_topic(Peer& peer, std::string_view topic, std::int32_t partitions, Contract contract) {
  const TopicLayout layout{partitions, partitions > 1};
  if (layout.split) contract.note = std::string{partitions_note} + std::to_string(partitions);
  for (std::int32_t index = partitions; index-- > 0;)
    if (const auto made = peer.topic(layout.log_name(topic, index), contract); !made) return made.error();
  return {};
}

Result<void> delete_topic(Peer& peer, std::string_view topic) {
  const auto layout = find_layout(peer, topic);
  if (!layout) return layout.error();
  for (std::int32_t index = layout->partitions; index-- > 0;)
    if (auto removed = peer.remove_topic(layout->log_name(topic, index));
        !removed && removed.error().code != Errc::no_such)
      return removed;
  return {};
}

Result<Topic> PartitionLog::open() {
  std::unique_lock lock{mutex_};
  std::string name = name_;
  lock.unlock();
  Result<Topic> found = name.empty() ? Result<Topic>{Errc::no_such} : find_declared(peer_, name);
  if (!found && found.error().code == Errc::no_such) {
    const auto layout = find_layout(peer_, topic_);
    if (!layout) return layout.error();
    if (index_ >= layout->partitions) return Errc::no_such;
    name = layout->log_name(topic_, index_);
    found = find_declared(peer_, name);
  }
  if (!found) return found;
  if (!is_log(found->contract())) return Error{Errc::bad_name, name + " has no total order of its own"};
  lock.lock();
  name_ = std::move(name);
  held_ = *found;
  return found;
}

}  // namespace boato::gateway::kafka
