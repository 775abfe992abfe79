// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/catalog.hpp"

#include <algorithm>
#include <random>

namespace boato::gateway::amqp {

std::uint64_t random_id() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device() | std::uint64_t{1} << 63;
}

Catalog::Catalog(Context& context, std::unique_ptr<Table> table)
    : table_{std::move(table)}, self_{context.peer.id(), random_id()} {
  table_->each({}, [this](const std::string& key, const TableEntry& entry) { apply(key, &entry.value); });
  table_->watch([this](const std::string& key, const TableEntry* entry) {
    apply(key, entry ? &entry->value : nullptr);
    if (entry) restart_absence(key, entry->value);
  });
}

// A resumed gateway can write before the list has it again. Its former absence must not end its new entries.
void Catalog::restart_absence(const std::string& key, const std::string& value) {
  if (key.starts_with(consumers_kind)) absences_.erase(decode_consumers(value).owner.run);
  if (const QueueRecord* written = key.starts_with(queue_kind) ? queue(key.substr(1)) : nullptr;
      written && written->owner)
    absences_.erase(written->owner->run);
}

void Catalog::refresh(const Reply<>& reply) {
  table_->refresh([this, reply, begun = Clock::now()](const Result<void>& refreshed) {
    if (!refreshed) return reply(Refusal{AMQP_RESOURCE_ERROR, refusal_for(refreshed.error()).text});
    refreshed_ = begun;
    reply({});
  });
}

bool Catalog::is_fresh() const { return refreshed_ && Clock::now() - *refreshed_ < std::chrono::seconds{1}; }

void Catalog::write(const std::vector<TableChange>& changes, const Reply<bool>& reply) {
  const auto done = [reply](const Result<std::uint64_t>& written) {
    if (written || written.error().code == Errc::expect_failed) return reply(written.has_value());
    reply(refusal_for(written.error()));
  };
  table_->write(changes, done, Table::Visible::everywhere);
}

TableChange Catalog::erasure(const std::string& key) const {
  const TableEntry* entry = table_->find(key);
  return {key, std::nullopt, entry ? entry->version : 0};
}

bool Catalog::is_live(const Owner& owner) const {
  if (owner.peer == self_.peer) return owner.run == self_.run;
  return table_->presence().is_running(owner.peer);
}

bool Catalog::is_gone(const Owner& owner) {
  constexpr auto grace = std::chrono::seconds{5};
  const bool live = is_live(owner);
  if (live || owner.peer == self_.peer) {
    absences_.erase(owner.run);
    return !live;
  }
  const auto now = Clock::now();
  std::erase_if(absences_, [&](const auto& entry) { return now - entry.second.last_noticed > grace; });
  Absence& absence = absences_.try_emplace(owner.run, Absence{now, now}).first->second;
  absence.last_noticed = now;
  return now - absence.since > grace;
}

}  // namespace boato::gateway::amqp
