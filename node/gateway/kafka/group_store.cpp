// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/group_store.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t merged_bytes_max = std::size_t{32} << 10, erased_keys_max = 64;

std::string offset_key(std::string_view topic, std::int32_t index, std::string_view group) {
  return "o/" + std::string{topic} + '/' + std::to_string(index) + '/' + std::string{group};
}

void read_offset(const TableEntry& entry, CommittedOffset& offset) {
  Reader in{entry.value};
  offset.offset = in.int64();
  offset.metadata = in.rest();
}

}  // namespace

void GroupStore::next_generation(std::string_view group, Done done) {
  enqueue(group, {.advances = true, .done = std::move(done)});
}

void GroupStore::commit(std::string_view group, std::int32_t generation,
                        const std::vector<CommittedOffset>& offsets, Done done) {
  Update update{.generation = generation, .done = std::move(done)};
  for (const CommittedOffset& offset : offsets)
    update.changes.push_back({offset_key(offset.topic, offset.index, group),
                              Writer{}.int64(offset.offset).raw(offset.metadata).take()});
  enqueue(group, std::move(update));
}

void GroupStore::enqueue(std::string_view group, Update update) {
  const auto [at, fresh] = queues_.try_emplace(std::string{group});
  at->second.push_back(std::move(update));
  if (fresh) write_next(std::string{group});
}

// Every write is conditional on the version of the group's entry. A former coordinator thus cannot overwrite
// the offsets of a newer generation. Commits that have queued up share one write.
void GroupStore::write_next(const std::string& group) {
  std::deque<Update>& queue = queues_.at(group);
  const std::string key = "g/" + group;
  const TableEntry* entry = table_.find(key);
  std::int32_t generation = entry ? Reader{entry->value}.int32() : 0;
  const auto outdated = [&](const Update& update) {
    return update.generation >= 0 && update.generation != generation;
  };
  for (; !queue.empty() && outdated(queue.front()); queue.pop_front())
    queue.front().done(Code::illegal_generation, generation);
  if (queue.empty()) {
    queues_.erase(group);
    return;
  }
  std::vector<TableChange> changes;
  std::size_t updates = 0, size = 0;
  for (const Update& update : queue) {
    for (const TableChange& change : update.changes) size += change.key.size() + change.value->size();
    if (outdated(update) || (updates > 0 && size > merged_bytes_max)) break;
    if (update.advances) generation = generation % INT32_MAX + 1;
    changes.insert(changes.end(), update.changes.begin(), update.changes.end());
    ++updates;
    if (update.advances) break;
  }
  changes.push_back({key, Writer{}.int32(generation).take(), entry ? entry->version : 0});
  table_.write(changes, [this, group, updates, generation](const Result<std::uint64_t>& written) {
    on_written(group, updates, generation, written);
  });
}

void GroupStore::on_written(const std::string& group, std::size_t updates, std::int32_t generation,
                            const Result<std::uint64_t>& written) {
  Code code = Code::none;
  if (!written)
    code = written.error().code == Errc::too_large ? Code::invalid_commit_offset_size
                                                   : Code::coordinator_not_available;
  // After a failed condition the local copy has the other write, and the updates are judged again.
  if (written || written.error().code != Errc::expect_failed)
    for (std::deque<Update>& queue = queues_.at(group); updates-- > 0; queue.pop_front())
      queue.front().done(code, generation);
  write_next(group);
}

void GroupStore::forget_topic(const std::string& topic, const std::function<void(bool)>& done) {
  table_.refresh([this, topic, done](const Result<void>& refreshed) {
    std::vector<TableChange> changes;
    table_.each("o/" + topic + '/', [&](const std::string& key, const TableEntry&) {
      if (changes.size() < erased_keys_max) changes.push_back({key});
    });
    if (!refreshed || changes.empty()) return done(refreshed.has_value());
    table_.write(changes, [this, topic, done](const Result<std::uint64_t>& written) {
      return written ? forget_topic(topic, done) : done(false);
    });
  });
}

CommittedOffset GroupStore::find(std::string_view group, const PartitionName& partition) const {
  CommittedOffset offset{std::string{partition.topic}, partition.index};
  if (const TableEntry* entry = table_.find(offset_key(partition.topic, partition.index, group)))
    read_offset(*entry, offset);
  return offset;
}

std::vector<CommittedOffset> GroupStore::all(std::string_view group) const {
  std::vector<CommittedOffset> offsets;
  table_.each("o/", [&](std::string_view key, const TableEntry& entry) {
    const std::size_t topic_end = key.find('/', 2), index_end = key.find('/', topic_end + 1);
    if (index_end == std::string_view::npos || key.substr(index_end + 1) != group) return;
    const auto index = parse_count(key.substr(topic_end + 1, index_end - topic_end - 1)).value_or(0);
    offsets.push_back({std::string{key.substr(2, topic_end - 2)}, static_cast<std::int32_t>(index)});
    read_offset(entry, offsets.back());
  });
  return offsets;
}

}  // namespace boato::gateway::kafka
