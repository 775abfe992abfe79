// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/state.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/queue/mutants.hpp"
#include "overlay/wire/attributes.hpp"

#include <charconv>

namespace boato::queue {
namespace {

constexpr std::uint64_t snapshot_format = 1;

// Two keys with one hash only share their order.
std::uint64_t key_of(const Message& message) {
  wire::EventExt ext;
  if (!wire::decode_ext(message.view().ext, ext) || ext.key.empty()) return 0;
  return hash_of(ext.key) | 1;
}

std::uint8_t priority_of(const Message& message, const Settings& settings) {
  std::vector<Attribute> attributes;
  if (settings.priority.empty() || !wire::decode_attributes(message.view().attributes, attributes)) return 0;
  const auto at = std::ranges::find(attributes, settings.priority, &Attribute::name);
  if (at == attributes.end()) return 0;
  std::int64_t value = 0;
  if (const auto* number = std::get_if<std::int64_t>(&at->value)) value = *number;
  if (const auto* digits = std::get_if<std::string_view>(&at->value))
    std::from_chars(digits->data(), digits->data() + digits->size(), value);
  return static_cast<std::uint8_t>(std::clamp<std::int64_t>(value, 0, settings.priority_max));
}

}  // namespace

void Changes::clear() {
  grants.clear();
  extensions.clear();
  delayed.clear();
  mortal.clear();
  outcomes.clear();
  dead.clear();
  bound = false;
}

void State::Step::report(Outcome outcome) const {
  outcome.seq = event.seq;
  changes.outcomes.push_back(outcome);
}

State State::salvaged(Settings settings, std::uint64_t from, std::uint64_t position) {
  State state{std::move(settings)};
  state.place_.number = from - 1;
  state.salvaged_at_ = state.checkpoint_wanted_at_ = position;
  return state;
}

void State::apply(const LogEvent& event, const Operation& operation, Changes& changes) {
  BOATO_CHECK(event.place.number == place_.number + 1);
  const Step step{event,
                  {event.stream, event.seq, event.place.number, log_bytes_},
                  get_be<std::uint64_t>(event.bytes.data()),
                  changes};
  if (event.place.generation != place_.generation) begin_epoch(step);
  place_ = event.place;
  log_bytes_ += event.bytes.size() + event_overhead;
  std::visit([&](const auto& fields) { this->on(step, fields); }, operation);
  grant(changes);
  if (settings_.drop_oldest && std::holds_alternative<Put>(operation)) drop_excess(step);
}

// A new generation of the log may lack the last events of the one before. Lease IDs and outbox numbers that
// those events had used must not get another meaning. The event's time only serves as a random number.
void State::begin_epoch(const Step& step) {
  while (!leases_.all().empty()) requeue(step, leases_.end(leases_.all().begin()->first), Cause::none);
  const std::uint64_t seed = mix(step.time_us ^ mix(step.event.place.generation + salvaged_at_));
  leases_.begin_epoch(seed);
  origin_ = mix(seed ^ ring_place(step.event.stream.publisher)) | 1;
}

// A forwarded message is never refused for depth, because its sender has no way to take it back.
bool State::admits(const Step& step, const Put& put) const {
  if (put.origin.id != 0) return !origins_.has(put.origin) || BOATO_MUTANT(mutant::forward_is_taken_twice);
  if (const OnceKeys::First* first = once_keys_.find(put.once)) {
    step.report({.kind = Outcome::Kind::duplicate, .subject = first->number, .first = first->id});
    return false;
  }
  const bool too_many = settings_.depth_max > 0 && messages_.size() >= settings_.depth_max;
  const bool too_large =
      settings_.bytes_max > 0 && sizes_.total() + put.message.view().payload.size() > settings_.bytes_max;
  if (settings_.drop_oldest || (!too_many && !too_large)) return true;
  step.report({.kind = Outcome::Kind::full});
  return false;
}

void State::on(const Step& step, const Put& put) {
  if (!admits(step, put)) return;
  const std::uint64_t number = step.at.position;
  const bool delayed = put.delay > Duration{0};
  if (put.origin.id != 0) origins_.add(put.origin, number);
  if (put.once != OnceKey{})
    once_keys_.add(put.once,
                   {number, {step.at.stream.publisher, step.at.stream.incarnation.raw(), step.at.seq.raw()}});
  messages_.add(
      {step.at, log_bytes_ - step.at.offset, step.time_us, settings_.keyed ? key_of(put.message) : 0});
  ++totals_.put;
  if (delayed) {
    backlog_.delay(number, {number, step.time_us, put.delay});
    step.changes.delayed.push_back(number);
  }
  if (const std::uint8_t priority = priority_of(put.message, settings_); priority > 0)
    backlog_.prefer(number, priority);
  if (settings_.bytes_max > 0) sizes_.add(number, put.message.view().payload.size());
  if (put.ttl > Duration{0}) {
    mortal_.emplace_hint(mortal_.end(), number, Countdown{number, step.time_us, put.ttl});
    step.changes.mortal.push_back(number);
  }
}

void State::on(const Step& step, const Settle& settle) {
  for (std::size_t index = 0; index < settle.entries.size(); ++index) {
    const Settle::Entry& entry = settle.entries[index];
    for (std::uint64_t i = 0; i < entry.count; ++i) {
      if (leases_.find(entry.first + i))
        settle_lease(step, entry.first + i, entry);
      else
        step.report({.kind = Outcome::Kind::fenced, .entry = index, .subject = entry.first + i});
    }
  }
  if (settle.want) leases_.want(step.event.stream, *settle.want);
}

void State::settle_lease(const Step& step, LeaseId id, const Settle::Entry& entry) {
  switch (entry.action) {
    case Action::ack: return acknowledge(id);
    case Action::nack: return requeue(step, leases_.end(id), Cause::nacked, entry.duration);
    case Action::release: return requeue(step, leases_.end(id), Cause::none);
    case Action::detach: return leases_.detach(id);
    case Action::extend:
      if (entry.duration == Duration{0}) return;  // it only asks whether the lease is current
      leases_.extend(id, entry.duration);
      step.changes.extensions.emplace_back(id, entry.duration);
  }
}

void State::on(const Step& step, const AckAndPut& next) {
  if (!leases_.find(next.lease)) return step.report({.kind = Outcome::Kind::fenced, .subject = next.lease});
  acknowledge(next.lease);
  outboxes_.add(next.target, {step.at});
}

void State::on(const Step& step, const Due& due) {
  if (due.origin != origin_) return;
  for (const Timeout& timeout : due.timeouts) time_out(step, timeout);
}

void State::on(const Step& step, const Move& move) {
  if (move.origin == origin_) messages_.move(move.number, step.at, log_bytes_ - step.at.offset);
}

void State::time_out(const Step& step, const Timeout& timeout) {
  switch (timeout.kind) {
    case Timeout::Kind::delay:
      return backlog_.end_delay(timeout.subject, timeout.stamp,
                                messages_.find(timeout.subject).value_or(Stored{}).key);
    case Timeout::Kind::once: return once_keys_.forget_upto(timeout.subject);
    case Timeout::Kind::lease: {
      const LeaseEntry* lease = leases_.find(timeout.subject);
      if (!lease || (lease->extensions != timeout.stamp && !BOATO_MUTANT(mutant::stale_expiry_counts)))
        return;
      if (BOATO_MUTANT(mutant::expired_lease_stays_valid)) return backlog_.give_back(lease->number);
      return requeue(step, leases_.end(timeout.subject), Cause::expired);
    }
    case Timeout::Kind::ttl: {
      if (mortal_.erase(timeout.subject) == 0) return;
      // Its consumer may still acknowledge a leased message.
      if (const auto leased = leased_.find(timeout.subject); leased != leased_.end()) {
        leased->second = true;
        return;
      }
      const auto tried = tries_.find(timeout.subject);
      bury(step, timeout.subject, tried == tries_.end() ? 0 : tried->second, Cause::ttl);
    }
  }
}

void State::on(const Step& step, const Gone& gone) {
  for (const LeaseId id : leases_.held_by(gone.consumer)) {
    const bool unseen = epoch_of(id) == epoch_of(gone.unseen_from) && id >= gone.unseen_from;
    requeue(step, leases_.end(id), unseen ? Cause::none : Cause::gone);
  }
  leases_.want(gone.consumer, {});
}

void State::on(const Step&, const Forwarded& forwarded) {
  if (forwarded.origin == origin_) outboxes_.remove_upto(forwarded.target, forwarded.upto);
}

bool State::accepts(const Checkpoint& checkpoint, LogPlace at) const {
  return checkpoint.generation == at.generation && checkpoint.version < at.number &&
         checkpoint.version >= std::max(checkpoint_version_, salvaged_at_);
}

bool State::accepts(const Salvage& salvage, LogPlace at) const {
  return at.number > salvaged_at_ && (checkpoint_version_ == 0 || checkpoint_version_ + 1 < salvage.from);
}

void State::on(const Step& step, const Checkpoint& checkpoint) {
  if (checkpoint.part + 1 < checkpoint.parts || !accepts(checkpoint, step.event.place)) return;
  checkpoint_version_ = checkpoint.version;
  trimmed_bytes_ = checkpoint.trimmed_bytes;
}

void State::on(const Step& step, const Bound& bound) {
  step.changes.bound = true;
  bound_ = true;
  totals_.missed += bound.missed;
}

std::optional<std::uint64_t> State::first_message_in(std::uint64_t first, std::uint64_t last) const {
  const std::optional<std::uint64_t> number = messages_.next_in_log(first);
  const std::optional<Stored> message = messages_.find(number.value_or(0));
  return message && message->at.position <= last ? number : std::nullopt;
}

bool State::needs(std::uint64_t first, std::uint64_t last) const {
  return first_message_in(first, last) || outboxes_.has_entry_in(first, last);
}

void State::on(const Step&, const Lost& lost) {
  if (lost.origin != origin_) return;
  for (; const auto number = first_message_in(lost.first, lost.last); ++totals_.missed) remove(*number);
  std::vector<LeaseId> ended;
  for (const auto& [id, lease] : leases_.all())
    if (!leased_.contains(lease.number)) ended.push_back(id);
  for (const LeaseId id : ended) leases_.end(id);
  totals_.missed += outboxes_.give_up(lost.first, lost.last);
}

void State::acknowledge(LeaseId id) {
  remove(leases_.end(id).number);
  ++totals_.acked;
}

void State::requeue(const Step& step, const LeaseEntry& lease, Cause cause, Duration delay) {
  const std::uint64_t tries = lease.tries - (cause == Cause::none ? 1 : 0);
  const auto leased = leased_.extract(lease.number);
  if (!leased) return;
  if (leased.mapped()) return bury(step, lease.number, tries, Cause::ttl);
  if (cause != Cause::none && settings_.tries_max > 0 && tries >= settings_.tries_max)
    return bury(step, lease.number, tries, cause);
  if (tries > 0) tries_[lease.number] = tries;
  if (cause != Cause::none) ++totals_.redelivered;
  if (delay == Duration{0}) return backlog_.give_back(lease.number);
  backlog_.delay(lease.number, {step.at.position, step.time_us, delay});
  step.changes.delayed.push_back(lease.number);
}

void State::bury(const Step& step, std::uint64_t number, std::uint64_t tries, Cause cause) {
  const std::optional<Stored> message = messages_.find(number);
  if (!message) return;
  const Forward& letter = step.changes.dead.emplace_back(Forward{message->at, number, tries, cause});
  ++totals_.dead;
  if (!settings_.dead_letter.empty()) {
    outboxes_.add(settings_.dead_letter, letter);
  } else if (cause != Cause::ttl) {
    // A snapshot of release 0.2.0 lacks this outbox. The count keeps its entries from using a number again.
    outboxes_.skip_to(default_target, totals_.dead);
    outboxes_.add(default_target, letter);
  }
  remove(number);
}

void State::remove(std::uint64_t number) {
  const std::optional<Stored> message = messages_.find(number);
  if (!message) return;
  backlog_.remove(number, message->key);
  messages_.erase(number);
  sizes_.erase(number);
  tries_.erase(number);
  mortal_.erase(number);
  leased_.erase(number);
}

void State::grant(Changes& changes) {
  while (leases_.has_credit()) {
    const auto number = backlog_.take(messages_);
    if (!number) return;
    const auto tried = tries_.extract(*number);
    leased_.emplace_hint(leased_.end(), *number, false);
    changes.grants.push_back(leases_.grant(*number, (tried ? tried.mapped() : 0) + 1));
  }
}

void State::drop_excess(const Step& step) {
  std::uint64_t held_bytes = 0;
  if (sizes_.total() > settings_.bytes_max) {
    for (const auto& [number, over] : leased_) held_bytes += sizes_.of(number);
    for (const auto& [number, countdown] : backlog_.delayed()) held_bytes += sizes_.of(number);
  }
  const std::uint64_t held = leased_.size() + backlog_.delayed().size();
  while ((settings_.depth_max > 0 && messages_.size() - held > settings_.depth_max) ||
         sizes_.total() - held_bytes > settings_.bytes_max) {
    const auto number = backlog_.take(messages_);
    if (!number) return;
    const auto tried = tries_.find(*number);
    bury(step, *number, tried == tries_.end() ? 0 : tried->second, Cause::full);
  }
}

Figures State::figures(std::uint64_t wall_us) const {
  Figures figures;
  figures.totals = totals_;
  figures.leased = leases_.all().size();
  figures.delayed = backlog_.delayed().size();
  figures.waiting = messages_.size() - figures.leased - figures.delayed;
  figures.forwarding = outboxes_.size();
  figures.consumers = leases_.consumers().size();
  figures.log_bytes = log_bytes_ - std::min(log_bytes_, trimmed_bytes_);
  if (const auto oldest = messages_.find(messages_.next(0).value_or(0)))
    figures.oldest_age_us = wall_us - std::min(wall_us, oldest->time_us);
  figures.bound = bound_;
  return figures;
}

Location State::keep_from() const {
  Location oldest{{}, {}, place_.number + 1, log_bytes_};
  if (const auto message = messages_.find(messages_.next_in_log(0).value_or(0))) oldest = message->at;
  const auto forward = outboxes_.oldest();
  if (forward && forward->position < oldest.position && !BOATO_MUTANT(mutant::trimming_ignores_forwards))
    return *forward;
  return oldest;
}

std::size_t State::entries() const {
  return messages_.entries() + backlog_.entries() + 2 * leases_.all().size() + 2 * outboxes_.size() +
         leases_.consumers().size() + origins_.entries() + 2 * once_keys_.size() + tries_.size() +
         mortal_.size() + sizes_.entries();
}

Buffer State::snapshot() const {
  Buffer buffer;
  Writer out{buffer};
  out.numbers(snapshot_format, place_.generation, place_.number, origin_, salvaged_at_, log_bytes_,
              trimmed_bytes_, checkpoint_version_, checkpoint_wanted_at_, bound_);
  totals_.write(out);
  messages_.write(out);
  backlog_.write(out);
  leases_.write(out);
  outboxes_.write(out);
  origins_.write(out);
  once_keys_.write(out);
  out.number(tries_.size());
  for (const auto& [number, tries] : tries_) out.numbers(number, tries);
  out.number(mortal_.size());
  for (const auto& [number, countdown] : mortal_) countdown.write(out);
  out.number(leased_.size());
  for (const auto& [number, over] : leased_) out.numbers(number, over);
  if (settings_.is_extended()) {
    backlog_.write_priorities(out);
    leases_.write_line(out);
    sizes_.write(out);
  }
  return buffer;
}

std::optional<State> State::restore(Settings settings, Bytes snapshot) {
  State s{std::move(settings)};
  Reader in{snapshot};
  if (in.number() != snapshot_format) return std::nullopt;
  in.numbers(s.place_.generation, s.place_.number, s.origin_, s.salvaged_at_, s.log_bytes_, s.trimmed_bytes_,
             s.checkpoint_version_, s.checkpoint_wanted_at_);
  s.bound_ = in.flag();
  s.totals_.read(in);
  s.messages_.read(in);
  s.backlog_.read(in);
  s.leases_.read(in);
  s.outboxes_.read(in);
  s.origins_.read(in);
  s.once_keys_.read(in);
  for (auto left = in.count(); left > 0; --left) s.tries_.insert({in.number(), in.number()});
  for (auto left = in.count(); left > 0; --left) {
    const Countdown countdown = Countdown::read(in);
    s.mortal_.emplace(countdown.position, countdown);
  }
  for (auto left = in.count(); left > 0; --left) s.leased_.insert({in.number(), in.flag()});
  if (s.settings_.is_extended()) {
    s.backlog_.read_priorities(in);
    s.leases_.read_line(in);
    s.sizes_.read(in);
  }
  if (!in.done() || s.place_.number > UINT64_MAX / 2 || s.messages_.next(s.place_.number + 1))
    return std::nullopt;
  return s;
}

}  // namespace boato::queue
