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
  newest.own = own || newest.writing;  // the running write may store an older message
  newest.is_confirmed = false;
  newest.seconds = 0;
}

void RetainedWrites::forget(const std::string& name) {
  if (const auto old = names_.extract(name))
    for (const Done& done : old.mapped().waiting) done({});
}

std::uint64_t RetainedWrites::version(const std::string& name) const {
  const TableEntry* entry = table_.find(retained_key(name));
  return entry != nullptr ? entry->version : 0;
}

void RetainedWrites::await(const std::string& name, std::uint64_t earlier, Done done) {
  const auto at = names_.find(name);
  if (at == names_.end()) return done({});
  if (earlier == version(name)) at->second.older = earlier;
  at->second.waiting.push_back(std::move(done));
  settle(name);
}

void RetainedWrites::on_gap() {
  for (const auto& [name, newest] : std::exchange(names_, {}))
    for (const Done& done : newest.waiting)
      done(Error{Errc::timeout, "this gateway has fallen behind mqtt/kept"});
}

// An absent entry proves no deletion, because this copy of the table may be behind.
bool RetainedWrites::is_stored(const Newest& newest) const {
  const Message& message = *newest.message;
  const TableEntry* entry = table_.find(retained_key(message.name));
  return message.payload.empty() ? entry == nullptr && newest.is_confirmed
                                 : entry != nullptr && entry->value == encode_message(message);
}

// The entry's version is read before the barrier, and is the condition of the write. So the write never
// replaces a newer message. A gateway that has a client to answer writes another's message too.
void RetainedWrites::settle(const std::string& name) {
  const auto at = names_.find(name);
  if (at == names_.end()) return;
  Newest& newest = at->second;
  if (newest.writing || (!newest.own && newest.waiting.empty() && newest.seconds < owner_seconds)) return;
  if (is_stored(newest)) {
    for (const Done& done : std::exchange(newest.waiting, {})) done({});
    return;
  }
  newest.writing = true;
  const std::uint64_t present = version(name);
  if (std::exchange(newest.older, std::nullopt) == present || !newest.message->stores)
    return write(name, present);
  kept_.catch_up([this, name, present](const Result<void>& current) {
    current ? write(name, present) : on_written(name, current.error(), {});
  });
}

void RetainedWrites::write(const std::string& name, std::uint64_t version) {
  const auto at = names_.find(name);
  if (at == names_.end()) return;
  const MessagePtr message = at->second.message;
  TableChange change{retained_key(name), std::nullopt, version};
  if (!message->payload.empty()) change.value = encode_message(*message);
  table_.write({std::move(change)}, [this, name, message, waiting = std::exchange(at->second.waiting, {})](
                                        const Result<std::uint64_t>& written) {
    if (const auto known = names_.find(name);
        written && known != names_.end() && known->second.message == message) {
      known->second.is_confirmed = true;
      // The messages of a native topic have no order but that of the table.
      if (!message->stores) forget(name);
    }
    on_written(name, written, waiting);
  });
}

void RetainedWrites::on_written(const std::string& name, const Result<std::uint64_t>& written,
                                std::vector<Done> waiting) {
  const bool failed = !written && written.error().code != Errc::expect_failed;
  if (const auto at = names_.find(name); at != names_.end()) {
    at->second.writing = false;
    if (written) at->second.older = *written;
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
    } else if (newest.waiting.empty() && (newest.message->expired() || is_stored(newest))) {
      at = names_.erase(at);
    } else {
      due.push_back((at++)->first);
    }
  }
  for (const std::string& name : due) settle(name);
}

}  // namespace boato::gateway::mqtt
