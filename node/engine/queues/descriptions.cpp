// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/descriptions.hpp"

#include "overlay/membership/placement_rule.hpp"

#include <array>

namespace boato {
namespace {

constexpr std::size_t queues_with_metrics_max = 1000;

constexpr std::array<std::pair<Start::Kind, PastKind>, 6> start_kinds{{
    {Start::Kind::now, PastKind::now},
    {Start::Kind::beginning, PastKind::beginning},
    {Start::Kind::number, PastKind::number},
    {Start::Kind::events, PastKind::events},
    {Start::Kind::time, PastKind::time},
    {Start::Kind::last, PastKind::last},
}};

Start start_of(const queue::Settings& settings) {
  switch (settings.from) {
    case PastKind::now: break;
    case PastKind::beginning: return Start::beginning();
    case PastKind::number: return Start::number(settings.from_value);
    case PastKind::events: return Start::events(settings.from_value);
    case PastKind::time:
      return Start::time(WallTime{Duration{static_cast<Duration::rep>(settings.from_value)}});
    case PastKind::last: return Start::last();
  }
  return Start::now();
}

}  // namespace

Contract contract_of(const QueueOptions& options) {
  const auto* const kind =
      &*std::ranges::find(start_kinds, options.from.kind(), &std::pair<Start::Kind, PastKind>::first);
  Contract contract =
      queue::contract_of({options.lease, options.tries_max, options.depth_max, options.keyed,
                          options.discard ? std::string{queue::discarding_target} : options.dead_letter,
                          options.pattern, options.where, kind->second, options.from.value(),
                          options.priority, options.priority.empty() ? std::uint8_t{0} : options.priority_max,
                          options.single_consumer, options.bytes_max, options.drop_oldest},
                         options.durability, options.replicas);
  contract.place = options.place;
  return contract;
}

std::string dead_letter_queue(std::string_view name, const QueueOptions& options) {
  if (options.discard) return {};
  return options.dead_letter.empty() ? queue::default_dead_letter_queue(name) : options.dead_letter;
}

std::optional<QueueInfo> describe_queue(const TopicRecord* record) {
  if (!record || !record->name.starts_with(queue::topic_prefix) || !record->understood()) return std::nullopt;
  const std::optional<queue::Settings> settings = queue::settings_of(record->contract);
  if (!settings) return std::nullopt;
  QueueInfo info;
  info.name = queue::name_of(record->name);
  info.options = {record->contract.durability,
                  record->contract.replicas,
                  settings->lease,
                  static_cast<std::uint32_t>(settings->tries_max),
                  settings->dead_letter,
                  settings->depth_max,
                  settings->pattern,
                  settings->where,
                  start_of(*settings),
                  settings->keyed,
                  std::string{placement_of(*record)}};
  info.options.discard = settings->dead_letter == queue::discarding_target;
  if (info.options.discard) info.options.dead_letter.clear();
  info.options.priority = settings->priority;
  if (!settings->priority.empty()) info.options.priority_max = settings->priority_max;
  info.options.single_consumer = settings->single_consumer;
  info.options.bytes_max = settings->bytes_max;
  info.options.drop_oldest = settings->drop_oldest;
  info.replicas.assign(record->replicas.voters().begin(), record->replicas.voters().end());
  return info;
}

void add_figures(QueueInfo& info, const queue::Figures& figures) {
  info.measured = true;
  info.waiting = figures.waiting;
  info.leased = figures.leased;
  info.delayed = figures.delayed;
  info.forwarding = figures.forwarding;
  info.consumers = figures.consumers;
  info.oldest_age = Duration{static_cast<Duration::rep>(figures.oldest_age_us)};
  info.log_bytes = figures.log_bytes;
  info.full = figures.lacks_room;
  info.put = figures.totals.put;
  info.acked = figures.totals.acked;
  info.redelivered = figures.totals.redelivered;
  info.dead = figures.totals.dead;
  info.missed = figures.totals.missed;
}

void add_queue_metrics(const std::vector<QueueInfo>& queues, std::vector<Metric>& metrics) {
  std::size_t listed = 0;
  for (const QueueInfo& info : queues) {
    if (!info.measured || ++listed > queues_with_metrics_max) continue;
    const auto add = [&](const char* name, auto value) {
      metrics.push_back({name, {{"queue", info.name}}, static_cast<double>(value)});
    };
    add("boato_queue_depth", info.depth());
    add("boato_queue_waiting", info.waiting);
    add("boato_queue_leases", info.leased);
    add("boato_queue_forwarding", info.forwarding);
    add("boato_queue_consumers", info.consumers);
    add("boato_queue_oldest_age_seconds", std::chrono::duration<double>{info.oldest_age}.count());
    add("boato_queue_full", info.full ? 1 : 0);
    add("boato_queue_puts_total", info.put);
    add("boato_queue_acks_total", info.acked);
    add("boato_queue_redeliveries_total", info.redelivered);
    add("boato_queue_dead_letters_total", info.dead);
    add("boato_queue_missed_total", info.missed);
  }
}

}  // namespace boato
