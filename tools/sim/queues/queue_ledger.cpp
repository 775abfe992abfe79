// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_ledger.hpp"

#include "overlay/wire/attributes.hpp"

namespace boato::sim {
namespace {

// The clock of a keeper may run one percent fast.
Duration at_least(Duration span) { return span - span / 90; }

std::uint64_t after(const queue::LogEvent& event, Duration span) {
  return queue::Message{event.bytes}.view().time_us + static_cast<std::uint64_t>(span.count());
}

std::string message_name(std::uint64_t number) { return "message " + std::to_string(number); }

}  // namespace

const QueueLedger::Lease* QueueLedger::lease(queue::LeaseId id) const {
  const auto at = leases_.find(id);
  return at == leases_.end() ? nullptr : &at->second;
}

std::uint64_t QueueLedger::number_of(MessageId id) const {
  const auto at = numbers_.find(id);
  return at == numbers_.end() ? 0 : at->second;
}

std::vector<QueueLedger::Forward> QueueLedger::add(const Applied& applied) {
  std::vector<Forward> forwards;
  place_ = applied.event.place;
  if (const auto* one = std::get_if<queue::Put>(&applied.operation)) put(applied, *one);
  if (const auto* many = std::get_if<queue::Settle>(&applied.operation))
    for (const queue::Settle::Entry& entry : many->entries)
      for (std::uint64_t i = 0; i < entry.count; ++i) settle(applied, entry, entry.first + i);
  if (const auto* step = std::get_if<queue::AckAndPut>(&applied.operation);
      step && live_.contains(step->lease)) {
    settle(applied, {queue::Action::ack}, step->lease);
    forwards.push_back({std::string{step->target}, identify(step->message).value_or(0), place_.number});
  }
  if (const auto* move = std::get_if<queue::Move>(&applied.operation))
    if (const auto at = open_.find(move->number); at != open_.end()) {
      at->second.position = place_.number;
      if (identify(move->message) != at->second.id)
        complain_("payload", "the copy of " + message_name(move->number) + " differs from it");
    }
  end_other_leases(applied);
  for (const queue::Forward& letter : applied.changes.dead) bury(applied, letter, forwards);
  for (const queue::LeaseId id : applied.changes.grants) grant(applied, id);
  check_totals(applied);
  return forwards;
}

void QueueLedger::put(const Applied& applied, const queue::Put& put) {
  const std::uint64_t number = place_.number;
  const bool admitted = applied.state.messages().find(number).has_value();
  if (put.origin.id == 0) {
    const auto key = once_keys_.find(put.once);
    const bool full = settings_.depth_max > 0 && open_.size() >= settings_.depth_max;
    const bool repeated = key != once_keys_.end() && applied.now < key->second + at_least(once_for_);
    if (admitted ? full || repeated : !full && key == once_keys_.end())
      complain_("admission", "put " + std::to_string(number) + (admitted ? " was taken" : " was refused"));
  }
  if (!admitted) return;
  const std::optional<MessageId> id = identify(put.message);
  if (!id) complain_("payload", message_name(number) + " is none that was sent");
  Open message{id.value_or(0), number};
  message.put_with_delay = put.delay > Duration{0};
  if (message.put_with_delay) message.not_before_us = after(applied.event, put.delay);
  if (put.ttl > Duration{0}) message.dies_us = after(applied.event, put.ttl);
  if (put.once != queue::OnceKey{}) once_keys_[put.once] = applied.now;
  numbers_.emplace(message.id, number);
  open_.emplace(number, message);
  ++put_;
}

void QueueLedger::settle(const Applied& applied, const queue::Settle::Entry& entry, queue::LeaseId id) {
  if (!live_.contains(id)) return;
  Lease& lease = leases_.at(id);
  if (entry.action == queue::Action::detach) {
    lease.detached = true;
    return;
  }
  if (entry.action == queue::Action::extend) {
    lease.extended = true;
    lease.until = std::max(lease.until, applied.now + at_least(entry.duration));
    return;
  }
  lease.live = false;
  lease.settled_by = entry.action;
  live_.erase(id);
  const auto message = open_.find(lease.number);
  if (message == open_.end()) return;
  message->second.leased = false;
  if (entry.action == queue::Action::release) --message->second.tries;
  if (entry.action == queue::Action::nack && entry.duration > Duration{0})
    message->second.not_before_us = after(applied.event, entry.duration);
  if (entry.action != queue::Action::ack) return;
  open_.erase(message);
  ++acked_;
}

void QueueLedger::end_other_leases(const Applied& applied) {
  const auto* gone = std::get_if<queue::Gone>(&applied.operation);
  std::erase_if(live_, [&](queue::LeaseId id) {
    if (applied.state.leases().find(id)) return false;
    Lease& lease = leases_.at(id);
    if (!std::holds_alternative<queue::Due>(applied.operation)) {
      if (!gone || gone->consumer != lease.holder || lease.detached)
        complain_("lease", "the lease of " + message_name(lease.number) + " ended without a reason");
    } else if (applied.now < lease.until) {
      complain_("lease", "the lease of " + message_name(lease.number) + " expired " +
                             std::to_string((lease.until - applied.now).count()) + " us early");
    }
    lease.live = false;
    if (const auto message = open_.find(lease.number); message != open_.end()) {
      message->second.leased = false;
      if (gone && gone->unseen_from != 0 && id >= gone->unseen_from) --message->second.tries;
    }
    return true;
  });
}

void QueueLedger::bury(const Applied& applied, const queue::Forward& letter, std::vector<Forward>& forwards) {
  const auto at = open_.find(letter.number);
  if (at == open_.end())
    return complain_("final", message_name(letter.number) + " died after it was settled");
  const Open& message = at->second;
  const bool justified = letter.cause == queue::Cause::ttl
                             ? message.dies_us <= applied.wall_us.value_or(UINT64_MAX - 1)
                             : settings_.tries_max > 0 && message.tries == settings_.tries_max;
  if (!justified || message.leased)
    complain_("final", message_name(letter.number) + " died without a reason");
  if (!settings_.dead_letter.empty() && settings_.dead_letter != queue::discarding_target)
    forwards.push_back({settings_.dead_letter, message.id, message.position});
  open_.erase(at);
  ++dead_;
}

void QueueLedger::grant(const Applied& applied, queue::LeaseId id) {
  const queue::LeaseEntry& entry = *applied.state.leases().find(id);
  const auto at = open_.find(entry.number);
  if (at == open_.end())
    return complain_("final", message_name(entry.number) + " was leased after it was settled");
  Open& message = at->second;
  if (message.leased) complain_("lease", message_name(entry.number) + " has two leases");
  if (applied.wall_us.value_or(UINT64_MAX) < message.not_before_us)
    complain_("lease", message_name(entry.number) + " was leased during its delay");
  if (++message.tries != entry.tries || (settings_.tries_max > 0 && entry.tries > settings_.tries_max))
    complain_("lease", message_name(entry.number) + " has a wrong count of tries");
  check_order(entry.number, message);
  message.leased = message.ever_leased = true;
  const Lease lease{entry.number, message.id, entry.holder.value_or(StreamKey{}),
                    applied.now + at_least(settings_.lease)};
  if (!leases_.emplace(id, lease).second) complain_("lease", "a lease ID was used twice");
  live_.insert(id);
}

void QueueLedger::check_order(std::uint64_t number, const Open& message) {
  const std::uint8_t key = key_for(message.id);
  for (const auto& [other_number, other] : open_) {
    const bool earlier = other_number < number && !other.put_with_delay;
    const bool blocks = settings_.keyed ? key != 0 && key_for(other.id) == key && (other.leased || earlier)
                                        : earlier && !other.ever_leased;
    if (blocks && other_number != number)
      return complain_("order",
                       message_name(number) + " was leased in spite of " + message_name(other_number));
  }
}

void QueueLedger::check_totals(const Applied& applied) {
  const queue::Figures figures = applied.state.figures(0);
  const queue::Totals& totals = figures.totals;
  if (totals.put != put_ || totals.acked != acked_ || totals.dead != dead_ ||
      figures.leased != live_.size() || figures.waiting > open_.size() ||
      totals.put != totals.acked + totals.dead + figures.depth())
    complain_("balance", "the figures after event " + std::to_string(place_.number) + " are wrong");

  wire::EventExt ext;
  if (!wire::decode_ext(queue::Message{applied.event.bytes}.view().ext, ext) || ext.keep_from == 0) return;
  for (const auto& [number, message] : open_)
    if (message.position < ext.keep_from)
      return complain_("trimmed", "a checkpoint releases " + message_name(number));
}

}  // namespace boato::sim
