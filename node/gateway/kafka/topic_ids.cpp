// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_ids.hpp"

#include <sodium.h>

namespace boato::gateway::kafka {
namespace {

constexpr std::string_view offsets_topic_id = "consumer_offsets";
static_assert(offsets_topic_id.size() == uuid_bytes);

std::string topic_id_key(std::string_view topic) { return "s/" + std::string{topic} + "/id"; }

}  // namespace

TopicIds::TopicIds(Context& context, Table& table) : context_{context}, table_{table} {
  names_.emplace(offsets_topic_id, offsets_topic);
  table_.watch([this](const std::string& key, const TableEntry* entry) {
    if (!key.starts_with("s/") || !key.ends_with("/id")) return;
    const std::string topic = key.substr(2, key.rfind('/') - 2);
    if (entry)
      names_[id_of(topic)] = topic;
    else
      std::erase_if(names_, [&](const auto& named) { return named.second == topic; });
  });
}

std::string TopicIds::id_of(std::string_view topic) const {
  if (topic == offsets_topic) return std::string{offsets_topic_id};
  const TableEntry* entry = table_.find(topic_id_key(topic));
  return std::string{entry ? Reader{entry->value}.uuid() : ""};
}

std::string TopicIds::name_of(std::string_view id) const {
  const auto named = names_.find(id);
  return named != names_.end() && id_of(named->second) == id ? named->second : std::string{};
}

Async<Result<TopicOrigin>> TopicIds::origin_of(std::string log) {
  co_return co_await context_.loop.call<Result<TopicOrigin>>(
      [&](const auto& done) { topic_origin_async(context_.peer, log, done); });
}

Async<Result<TopicIds::Binding>> TopicIds::observe(std::string log) {
  const std::string table_topic = "boato/kafka/state";
  const auto table = co_await origin_of(table_topic);
  Binding binding{table ? static_cast<std::int64_t>(table->creation) : 0};
  if (log.empty()) co_return binding;
  const auto origin = co_await origin_of(log);
  if (!origin) co_return origin.error();
  binding.life = static_cast<std::int64_t>(origin->life);
  co_return binding;
}

std::optional<TopicIds::Binding> TopicIds::stored(std::string_view topic) const {
  const TableEntry* entry = table_.find(topic_id_key(topic));
  if (!entry) return std::nullopt;
  Reader in{entry->value};
  in.uuid();
  return Binding{in.int64(), in.int64()};
}

Async<Result<void>> TopicIds::store(std::string topic, Binding binding) {
  std::string id = id_of(topic);
  if (id.empty()) {
    id.resize(uuid_bytes);
    randombytes_buf(id.data(), id.size());
  }
  const TableEntry* entry = table_.find(topic_id_key(topic));
  std::vector<TableChange> changes{{topic_id_key(topic),
                                    Writer{}.uuid(id).int64(binding.table).int64(binding.life).take(),
                                    entry ? entry->version : 0}};
  const auto written = co_await table_.await_write(std::move(changes));
  if (!written) co_return written.error();
  co_return {};
}

Async<bool> TopicIds::is_bound(std::string topic, TopicLayout layout) {
  const auto seen = co_await observe(layout.log_name(topic, 0));
  const auto known = stored(topic);
  co_return seen&& known && known->table == seen->table && known->life >= seen->life;
}

// Only a higher life proves a removal. This node may not have heard of the newest one, and in a restored
// backup the table and the lives are new.
Async<Result<void>> TopicIds::bind(std::string topic, TopicLayout layout) {
  for (;;) {
    const auto seen = co_await observe(layout.log_name(topic, 0));
    if (!seen) co_return seen.error();
    const auto known = stored(topic);
    const bool comparable = known && known->table == seen->table;
    if (comparable && known->life >= seen->life) co_return {};
    auto step = comparable ? forget(topic) : store(topic, *seen);
    const auto done = co_await step;
    if (!done && done.error().code != Errc::expect_failed)
      co_return Error{Errc::no_quorum, done.error().detail};
  }
}

Async<Result<TopicLayout>> TopicIds::find(std::string topic) {
  const auto layout = co_await find_layout(context_.calls, topic);
  if (!layout) co_return layout;
  const auto bound = co_await bind(topic, *layout);
  if (!bound) co_return bound.error();
  co_return layout;
}

Async<Result<void>> TopicIds::begin_creation(std::string topic) {
  const std::string no_log;
  const auto binding = co_await observe(no_log);
  co_return co_await store(topic, *binding);
}

Async<Result<void>> TopicIds::end_creation(std::string topic, TopicLayout layout) {
  const auto seen = co_await observe(layout.log_name(topic, 0));
  if (!seen) co_return seen.error();
  co_return co_await store(topic, *seen);
}

// The ID sorts last, so that an interrupted call is repeated. The conditions keep a late call from erasing a
// successor's entries.
Async<Result<void>> TopicIds::forget(std::string topic) {
  constexpr std::size_t keys_per_write = 64;
  std::vector<std::vector<TableChange>> writes;
  for (const char* kind : {"o/", "k/", "s/"})
    table_.each(kind + topic + '/', [&](const std::string& key, const TableEntry& entry) {
      if (writes.empty() || writes.back().size() == keys_per_write) writes.emplace_back();
      writes.back().push_back({key, std::nullopt, entry.version});
    });
  for (std::vector<TableChange>& changes : writes) {
    const auto written = co_await table_.await_write(std::move(changes));
    if (!written) co_return written.error();
  }
  co_return {};
}

}  // namespace boato::gateway::kafka
