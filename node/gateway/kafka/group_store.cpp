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

// The key begins with "o/". It has no group if it is malformed.
std::string_view read_offset_key(std::string_view key, CommittedOffset& offset) {
  const std::size_t topic_end = key.find('/', 2), index_end = key.find('/', topic_end + 1);
  if (index_end == std::string_view::npos) return {};
  offset.topic = key.substr(2, topic_end - 2);
  offset.index = static_cast<std::int32_t>(
      parse_count(key.substr(topic_end + 1, index_end - topic_end - 1)).value_or(0));
  return key.substr(index_end + 1);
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

void GroupStore::save_members(std::string_view group, std::int32_t generation, std::string members,
                              Done done) {
  enqueue(group, {false, generation, {{"m/" + std::string{group}, std::move(members)}}, std::move(done)});
}

void GroupStore::enqueue(std::string_view group, Update update) {
  const auto [at, fresh] = queues_.try_emplace(std::string{group});
  at->second.push_back(std::move(update));
  if (fresh) write_next(std::string{group});
}

// Commits that have queued up share one write.
void GroupStore::write_next(const std::string& group) {
  std::deque<Update>& queue = queues_.at(group);
  const std::string key = "g/" + group;
  const TableEntry* entry = table_.find(key);
  std::int32_t generation = entry ? Reader{entry->value}.int32() : 0;
  const auto outdated = [&](const Update& update) {
    return is_fenced(group) || (update.generation >= 0 && update.generation != generation);
  };
  for (; !queue.empty() && outdated(queue.front()); queue.pop_front())
    queue.front().done(is_fenced(group) ? Code::not_coordinator : Code::illegal_generation, generation);
  if (queue.empty()) {
    queues_.erase(group);
    return;
  }
  std::vector<TableChange> changes;
  std::size_t updates = 0, size = 0;
  for (const Update& update : queue) {
    for (const TableChange& change : update.changes)
      size += change.key.size() + (change.value ? change.value->size() : 0);
    if (outdated(update) || (updates > 0 && size > merged_bytes_max)) break;
    if (update.advances) generation = generation % INT32_MAX + 1;
    changes.insert(changes.end(), update.changes.begin(), update.changes.end());
    ++updates;
    if (update.advances || update.ends) break;
  }
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  changes.push_back({key, Writer{}.int32(generation).int64(now.time_since_epoch().count()).take(),
                     entry ? entry->version : 0});
  if (queue[updates - 1].ends) changes.back().value.reset();
  table_.write(changes, [this, group, updates, generation](const Result<std::uint64_t>& written) {
    on_written(group, updates, generation, written);
  });
}

void GroupStore::on_written(const std::string& group, std::size_t updates, std::int32_t generation,
                            const Result<std::uint64_t>& written) {
  if (written) epochs_.at(group) = *written;
  Code code = Code::none;
  if (!written)
    code = written.error().code == Errc::too_large ? Code::invalid_commit_offset_size
                                                   : Code::coordinator_not_available;
  // After a failed condition the local copy has the other write, so write_next() refuses the updates.
  if (written || written.error().code != Errc::expect_failed)
    for (std::deque<Update>& queue = queues_.at(group); updates-- > 0; queue.pop_front())
      queue.front().done(code, generation);
  write_next(group);
}

// The group's own entry goes last, so that an interrupted deletion can be repeated.
void GroupStore::forget(std::string_view group, Done done) {
  Update update{.generation = generation(group), .done = std::move(done)};
  for (const CommittedOffset& offset : all(group))
    if (update.changes.size() < erased_keys_max)
      update.changes.push_back({offset_key(offset.topic, offset.index, group)});
  update.ends = update.changes.size() < erased_keys_max;
  if (update.ends)
    update.changes.push_back({"m/" + std::string{group}});
  else
    update.done = [this, name = std::string{group}, before = update.generation,
                   last = std::move(update.done)](Code code, std::int32_t now) {
      if (code == Code::none && now == before) return forget(name, last);
      last(code == Code::none ? Code::illegal_generation : code, now);
    };
  enqueue(group, std::move(update));
}

std::uint64_t GroupStore::version(const std::string& group) const {
  const TableEntry* entry = table_.find("g/" + group);
  return entry ? entry->version : 0;
}

std::int32_t GroupStore::generation(std::string_view group) const {
  const TableEntry* entry = table_.find("g/" + std::string{group});
  return entry ? Reader{entry->value}.int32() : 0;
}

std::string_view GroupStore::members(std::string_view group) const {
  const TableEntry* entry = table_.find("m/" + std::string{group});
  return entry ? entry->value : std::string_view{};
}

bool GroupStore::exists(std::string_view group) const {
  return table_.find("g/" + std::string{group}) != nullptr;
}

std::vector<std::string> GroupStore::names() const {
  std::vector<std::string> groups;
  table_.each("g/", [&](const std::string& key, const TableEntry&) { groups.push_back(key.substr(2)); });
  return groups;
}

std::int64_t GroupStore::written_at(std::string_view group) const {
  const TableEntry* entry = table_.find("g/" + std::string{group});
  Reader in{entry ? entry->value : std::string_view{}};
  in.int32();
  return in.int64();
}

CommittedOffset GroupStore::find(std::string_view group, const PartitionName& partition) const {
  CommittedOffset offset{std::string{partition.topic}, partition.index};
  if (const TableEntry* entry = table_.find(offset_key(partition.topic, partition.index, group)))
    read_offset(*entry, offset);
  return offset;
}

std::vector<CommittedOffset> GroupStore::all(std::string_view group) const {
  std::vector<CommittedOffset> offsets;
  each_offset(0, [&](std::string_view owner, const CommittedOffset& offset, std::uint64_t) {
    if (owner == group) offsets.push_back(offset);
  });
  return offsets;
}

void GroupStore::each_offset(
    std::uint64_t since,
    const std::function<void(std::string_view, const CommittedOffset&, std::uint64_t)>& visit) const {
  CommittedOffset offset;
  table_.each("o/", [&](std::string_view key, const TableEntry& entry) {
    const std::string_view group = entry.version >= since ? read_offset_key(key, offset) : "";
    if (group.empty()) return;
    read_offset(entry, offset);
    visit(group, offset, entry.version);
  });
}

}  // namespace boato::gateway::kafka
