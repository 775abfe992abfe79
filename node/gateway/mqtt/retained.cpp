// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/retained.hpp"

#include "node/gateway/mqtt/names.hpp"

namespace boato::gateway::mqtt {
namespace {

std::string retained_key(const std::string& name) { return "r/" + name; }

}  // namespace

Retained::Retained(Context& context, Table& table)
    : table_{table}, bytes_max_{context.settings.number("mqtt.retained_max")} {
  table_.watch([this](const std::string& key, const TableEntry* entry) {
    if (key.starts_with("r/")) on_change(key.substr(2), entry);
  });
  // Subscriptions also wait for the first copy of the table.
  table_.refresh([this, ticket = begin_publication()](const Result<void>&) { end_publication(ticket); });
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

bool Retained::store(const Message& message, Table::Done done) {
  TableChange change{retained_key(message.name)};
  std::size_t growth = 0;
  if (!message.payload.empty()) {
    change.value = encode_message(message);
    const auto old = names_.find(message.name);
    growth =
        change.value->size() - std::min(change.value->size(), old == names_.end() ? 0 : old->second.bytes);
    if (growth > 0 && bytes_ + unwritten_bytes_ + growth > bytes_max_) return false;
  }
  unwritten_bytes_ += growth;
  table_.write(
      {std::move(change)},
      [this, growth, done = std::move(done)](const Result<std::uint64_t>& written) {
        unwritten_bytes_ -= growth;
        done(written);
      },
      Table::Visible::everywhere);
  return true;
}

MessagePtr Retained::next(RetainedScan& scan) const {
  const std::string_view filter = scan.filter.text, prefix = literal_prefix(filter);
  const bool exact = prefix.size() == filter.size();
  for (auto at = scan.last_name.empty() ? names_.lower_bound(prefix) : names_.upper_bound(scan.last_name);
       at != names_.end() && (exact ? at->first == prefix : at->first.starts_with(prefix)); ++at) {
    const TableEntry* entry = matches(filter, at->first) ? table_.find(retained_key(at->first)) : nullptr;
    MessagePtr message = entry != nullptr ? decode_message(entry->value) : nullptr;
    if (!message || message->expired()) continue;
    scan.last_name = at->first;
    return message;
  }
  return nullptr;
}

std::uint64_t Retained::begin_publication() {
  tickets_.insert(++last_ticket_);
  return last_ticket_;
}

void Retained::end_publication(std::uint64_t ticket) {
  tickets_.erase(ticket);
  while (!waiting_.empty() && (tickets_.empty() || *tickets_.begin() > waiting_.front().first)) {
    const Loop::Task task = std::move(waiting_.front().second);
    waiting_.pop_front();
    task();
  }
}

void Retained::after_publications(Loop::Task task) {
  if (tickets_.empty()) return task();
  waiting_.emplace_back(last_ticket_, std::move(task));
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
