// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/retained/retained_writes.hpp"

#include <algorithm>
#include <iterator>

namespace boato::gateway::mqtt {
namespace {

constexpr int owner_seconds = 3;

}  // namespace

void RetainedWrites::put(MessagePtr message, bool own) {
  const std::string name = message->name;
  Newest& newest = names_[name];
  newest.message = std::move(message);
  newest.own = own;
  newest.seconds = 0;
  settle(name);
}

void RetainedWrites::forget(const std::string& name) {
  if (const auto old = names_.extract(name))
    for (const Done& done : old.mapped().waiting) done({});
}

void RetainedWrites::await(const std::string& name, Done done) {
  const auto at = names_.find(name);
  if (at == names_.end()) return done({});
  at->second.waiting.push_back(std::move(done));
  settle(name);
}

bool RetainedWrites::is_stored(const Message& message) const {
  const TableEntry* entry = table_.find(retained_key(message.name));
  return message.payload.empty() ? entry == nullptr
                                 : entry != nullptr && entry->value == encode_message(message);
}

// The write has a condition, so a gateway that was suspended cannot overwrite a newer message. A gateway that
// has a client to answer writes another's message too, because that gateway may have failed.
void RetainedWrites::settle(const std::string& name) {
  const auto at = names_.find(name);
  if (at == names_.end()) return;
  Newest& newest = at->second;
  if (newest.writing || (!newest.own && newest.waiting.empty() && newest.seconds < owner_seconds)) return;
  std::vector<Done> waiting = std::exchange(newest.waiting, {});
  if (is_stored(*newest.message)) {
    for (const Done& done : waiting) done({});
    return;
  }
  const TableEntry* entry = table_.find(retained_key(name));
  TableChange change{retained_key(name), std::nullopt, entry != nullptr ? entry->version : 0};
  if (!newest.message->payload.empty()) change.value = encode_message(*newest.message);
  newest.writing = true;
  table_.write(
      {std::move(change)},
      [this, name, waiting = std::move(waiting)](const Result<std::uint64_t>& written) {
        on_written(name, written, waiting);
      },
      Table::Visible::everywhere);
}

void RetainedWrites::on_written(const std::string& name, const Result<std::uint64_t>& written,
                                std::vector<Done> waiting) {
  const bool failed = !written && written.error().code != Errc::expect_failed;
  if (const auto at = names_.find(name); at != names_.end()) {
    at->second.writing = false;
    std::vector<Done>& later = at->second.waiting;
    if (failed) std::ranges::move(std::exchange(later, {}), std::back_inserter(waiting));
    if (failed && written.error().code == Errc::too_large) names_.erase(at);
    if (!failed && !written)
      std::ranges::move(std::exchange(waiting, {}), std::inserter(later, later.begin()));
  }
  for (const Done& done : waiting) done(failed ? written.error() : Result<void>{});
  if (!failed) settle(name);
}

void RetainedWrites::on_second() {
  std::vector<std::string> due;
  for (auto at = names_.begin(); at != names_.end();) {
    Newest& newest = at->second;
    if (++newest.seconds < owner_seconds || newest.writing) {
      ++at;
    } else if (newest.waiting.empty() && (newest.message->expired() || is_stored(*newest.message))) {
      at = names_.erase(at);
    } else {
      due.push_back((at++)->first);
    }
  }
  for (const std::string& name : due) settle(name);
}

}  // namespace boato::gateway::mqtt
