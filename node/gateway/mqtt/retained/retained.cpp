// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/retained/retained.hpp"

#include "node/gateway/mqtt/protocol/names.hpp"

namespace boato::gateway::mqtt {

Retained::Retained(Context& context, Table& table, KeptLog& kept)
    : table_{table},
      kept_{kept},
      has_native_names_{!context.settings.list("mqtt.native").empty()},
      bytes_max_{context.settings.number("mqtt.retained_max")} {
  table_.watch([this](const std::string& key, const TableEntry* entry) {
    if (!key.starts_with("r/")) return;
    on_change(key.substr(2), entry);
    writes_.on_change(key.substr(2));
  });
  // Subscriptions also wait for the first copy of the table.
  table_.refresh([this, ticket = begin_publication({})](const Result<void>&) { end_publication(ticket); });
}

void Retained::on_change(const std::string& name, const TableEntry* entry) {
  if (const auto old = names_.find(name); old != names_.end()) {
    bytes_ -= old->second.bytes;
    expiries_.erase({old->second.expires_at, name});
    names_.erase(old);
  }
  const MessagePtr message = entry != nullptr ? decode_message(entry->value) : nullptr;
  if (!message) return;
  names_[name] = {entry->value.size(), message->expires_at()};
  bytes_ += entry->value.size();
  if (message->expiry) expiries_.emplace(message->expires_at(), name);
}

MessagePtr Retained::find(const std::string& name) const {
  if (const auto at = writes_.names().find(name); at != writes_.names().end())
    return at->second.message->payload.empty() ? nullptr : at->second.message;
  const TableEntry* entry = table_.find(retained_key(name));
  return entry != nullptr ? decode_message(entry->value) : nullptr;
}

MessagePtr Retained::next(RetainedScan& scan) const {
  const std::string_view filter = scan.filter.text, prefix = literal_prefix(filter);
  const bool exact = prefix.size() == filter.size();
  const auto next_in = [&](const auto& names) -> const std::string* {
    const auto at = scan.last_name.empty() ? names.lower_bound(prefix) : names.upper_bound(scan.last_name);
    return at != names.end() && (exact ? at->first == prefix : at->first.starts_with(prefix)) ? &at->first
                                                                                              : nullptr;
  };
  for (;;) {
    const std::string *stored = next_in(names_), *recent = next_in(writes_.names());
    if (stored == nullptr && recent == nullptr) return nullptr;
    scan.last_name = recent == nullptr || (stored != nullptr && *stored < *recent) ? *stored : *recent;
    MessagePtr message = matches(filter, scan.last_name) ? find(scan.last_name) : nullptr;
    if (message && !message->expired()) return message;
  }
}

std::uint64_t Retained::begin_publication(const Message& message) {
  const std::size_t size = message.payload.empty() ? 0 : encode_message(message).size();
  const auto old = names_.find(message.name);
  const std::size_t growth = size - std::min(size, old == names_.end() ? 0 : old->second.bytes);
  if (growth > 0 && bytes_ + unwritten_bytes_ + growth > bytes_max_) return 0;
  unwritten_bytes_ += tickets_[++last_ticket_] = growth;
  return last_ticket_;
}

void Retained::end_publication(std::uint64_t ticket) {
  unwritten_bytes_ -= tickets_.extract(ticket).mapped();
  while (!waiting_.empty() && (tickets_.empty() || tickets_.begin()->first > waiting_.front().first)) {
    const Loop::Task task = std::move(waiting_.front().second);
    waiting_.pop_front();
    task();
  }
}

void Retained::after_publications(Loop::Task task) {
  if (tickets_.empty()) return task();
  waiting_.emplace_back(last_ticket_, std::move(task));
}

// Opening the log has refreshed the table. Later retained messages are in the log, except for native names.
void Retained::catch_up(Loop::Task task) {
  kept_.catch_up([this, task = std::move(task)](const Result<void>& current) {
    if (!current || (!has_native_names_ && repaired_gaps_ == gaps_)) return after_publications(task);
    table_.refresh([this, task, gaps = gaps_](const Result<void>& refreshed) {
      if (refreshed) repaired_gaps_ = gaps;
      after_publications(task);
    });
  });
}

void Retained::on_gap() {
  ++gaps_;
  writes_.on_gap();
}

void Retained::delete_expired() {
  constexpr std::size_t at_once = 1024;
  if (deleting_ > 0) return;
  const WallTime now = wall_now();
  for (const auto& [time, name] : expiries_) {
    if (time > now || deleting_ == at_once) break;
    ++deleting_;
    const std::string key = retained_key(name);
    table_.write({{key, std::nullopt, table_.find(key)->version}},
                 [this](const Result<std::uint64_t>&) { --deleting_; });
  }
}

}  // namespace boato::gateway::mqtt
