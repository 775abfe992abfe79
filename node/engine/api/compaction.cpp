// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/compaction.hpp"

#include "node/engine/api/history_items.hpp"
#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/delivery/endorsements.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/membership/checkpoint_seal.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/log_start.hpp"

namespace boato {

namespace {

constexpr std::size_t part_envelope_bytes = std::size_t{16} << 10,
                      endorsement_bytes_max = 256 * sizeof(Digest);
constexpr std::size_t unconfirmed_parts_max = 32;

}  // namespace

std::optional<CompactionRules> CompactionRules::of(PeerCore& core, TopicTag tag) {
  const TopicRecord* record = core.directory().find(tag);
  const auto standing = core.local_replicas().standing(tag);
  if (!record || !is_compacted(record->contract) || !standing || !standing->member) return std::nullopt;
  const LogFloor start = log_start_of(*record);
  return CompactionRules{compaction_policy(record->contract), standing->generation,
                         start.generation == standing->generation ? start.keep_from : 0};
}

ApiCall<void> Compaction::survey() {
  driver_.begin();
  auto scanned = co_await scan(&Compaction::note_key);
  if (terms_.horizon == 0) terms_.horizon = position_;
  co_return scanned;
}

bool Compaction::is_worthwhile() const {
  const auto topic = peer_.engine->core().topic(tag_);
  const std::uint64_t floor = topic && topic->order ? topic->order->floor.keep_from : 0;
  // No checkpoint stands for the events that the retention took before the topic became compacted.
  if (rules_.policy.since > 0 && floor <= rules_.policy.since && events_ < terms_.horizon) return true;
  // A log that was never compacted may have the fillers of a restored backup.
  return 2 * (floor == 0 ? terms_.horizon : events_) > 3 * survivors();
}

ApiCall<Digest> Compaction::endorse() {
  auto done = co_await make_parts(Role::endorser);
  if (!done) co_return done.error();
  for (Bytes rest = digests_; !rest.empty();) {
    const Bytes some = rest.first(std::min(rest.size(), endorsement_bytes_max));
    driver_.add({some.begin(), some.end()});
    rest = rest.subspan(some.size());
  }
  done = co_await publish_parts(0);
  if (!done) co_return done.error();
  co_return endorsed_digest(digests_);
}

ApiCall<void> Compaction::write(std::optional<Digest> endorsed) {
  const Role role = endorsed ? Role::endorsed_writer : Role::sole_writer;
  const auto made = co_await make_parts(role);
  if (!made) co_return made.error();
  if (endorsed && *endorsed != endorsed_digest(digests_))
    co_return Error{Errc::conflict, "another replica has endorsed a different checkpoint"};
  co_return co_await publish_parts(0);
}

// The last part stays unsent.
ApiCall<void> Compaction::make_parts(Role role) {
  role_ = role;
  auto opened = co_await find_topic_call(peer_, name_, compaction_stall_max);
  if (!opened) co_return opened.error();
  topic_ = std::move(*opened);
  position_ = 0;
  auto copied = co_await scan(&Compaction::copy_if_newest);
  if (copied) close_part(terms_.horizon);
  co_return copied;
}

// An event without a key is from before the topic became compacted.
bool Compaction::is_protected(const Event& event) const {
  return event.number() >= protected_from_ ||
         (event.key().empty() && rules_.policy.since > 0 && event.number() >= rules_.first);
}

void Compaction::note_key(const Event& event) {
  ++events_;
  if (event.number() < rules_.first) return;
  const WallTime now{Duration{static_cast<Duration::rep>(terms_.time_us)}};
  const CompactionPolicy& policy = rules_.policy;
  if (policy.keeps_outdated || (policy.delay > Duration{0} && event.time() > now - policy.delay))
    protected_from_ = std::min(protected_from_, event.number());
  if (is_protected(event)) {
    ++protected_;
  } else if (is_tombstone(event) && event.time() < now - policy.tombstones_for) {
    newest_.erase(std::string{event.key()});
    purged_ = std::max(purged_, event.number());
  } else {
    newest_[std::string{event.key()}] = event.number();
  }
}

void Compaction::copy_if_newest(const Event& event) {
  const auto newest = newest_.find(std::string{event.key()});
  if (!is_protected(event) && (newest == newest_.end() || newest->second != event.number())) return;
  const CompactedPart::Survivor survivor{event.number(), event.id(), bytes_of(event)};
  const std::size_t size = CompactedPart::size_of(survivor);
  if (part_bytes_ > 0 && part_bytes_ + size > terms_.part_bytes) close_part(survivor.number - 1);
  part_bytes_ += size;
  part_.survivors.push_back(survivor);
  part_events_.push_back(event);
}

void Compaction::close_part(std::uint64_t upto) {
  part_.upto = upto;
  std::vector<std::byte> payload = part_.encode();
  const Digest digest = endorsed_digest(payload);
  std::ranges::copy(view(digest), std::back_inserter(digests_));
  if (role_ != Role::endorser) driver_.add(std::move(payload), upto == terms_.horizon ? upto + 1 : 0);
  part_ = {upto};
  part_events_.clear();
  part_bytes_ = 0;
}

// True: the scan is complete.
Result<bool> Compaction::take(const Item& item, Visit visit) {
  if (const auto* event = std::get_if<Event>(&item)) {
    position_ = event->number();
    (this->*visit)(*event);
  } else if (const auto* gap = std::get_if<Gap>(&item)) {
    if (is_loss(*gap))
      return Error{Errc::no_quorum, "event " + std::to_string(gap->first) + " cannot be read"};
    position_ = gap->last;
  } else if (const auto* status = std::get_if<Status>(&item)) {
    if (const auto healthy = error_of_scan(*status); !healthy) return healthy.error();
    if (status->kind == Status::Kind::live && terms_.horizon == 0) return true;
  }
  return terms_.horizon > 0 && position_ >= terms_.horizon;
}

// Reads up to the horizon, or without one to the present end.
ApiCall<void> Compaction::scan(Visit visit) {
  SubscribeOptions options;
  options.from = Start::beginning();
  options.show_filtered = true;
  auto history = start_subscription(peer_, name_, std::move(options));
  if (!history) co_return history.error();
  Result<std::vector<Item>> items{Errc::timeout};
  const auto arrived = [&] {
    items = SubscriptionAccess::source(*history)->take_items(4096);
    return !items || !items->empty();
  };
  for (;;) {
    co_await peer_.engine->calls().sleep_until(peer_.engine->now());  // other work has its turn
    const bool in_time =
        co_await peer_.engine->calls().until(arrived, deadline_after(peer_, compaction_stall_max));
    if (!in_time) co_return Error{Errc::timeout, "the replicas do not send the history"};
    if (!items) co_return items.error();
    purged_ = std::max(purged_,
                       peer_.engine->topics().subscriptions().purged_in(SubscriptionAccess::state(*history)));
    for (const Item& item : *items) {
      const auto complete = take(item, visit);
      if (!complete) co_return complete.error();
      if (*complete) co_return {};
    }
    const auto published = co_await publish_parts(unconfirmed_parts_max);
    if (!published) co_return published;
  }
}

ApiCall<void> Compaction::publish_parts(std::size_t unconfirmed_max) {
  while (driver_.has_unsent() || unconfirmed_.size() > unconfirmed_max) {
    Result<void> step;
    const auto advanced = [&] {
      step =
          !driver_.has_unsent() || unconfirmed_.size() > unconfirmed_parts_max ? confirm_part() : send_part();
      return step || (step.error().code != Errc::would_block && step.error().code != Errc::timeout);
    };
    co_await peer_.engine->calls().until(advanced, deadline_after(peer_, compaction_stall_max));
    if (!step) co_return step;
  }
  co_return {};
}

// A start that has risen meanwhile waits for the next compaction.
bool Compaction::is_outdated() const {
  PeerCore& core = peer_.engine->core();
  const auto rules = CompactionRules::of(core, tag_);
  if (!rules || rules->policy != rules_.policy || rules->generation != rules_.generation) return true;
  return role_ == Role::sole_writer &&
         (is_sealed(*core.directory().find(tag_)) || core.local_replicas().can_seal(tag_));
}

Result<void> Compaction::send_part() {
  if (is_outdated()) return Error{Errc::conflict, "the policy or the replicas have changed meanwhile"};
  Result<void> result;
  driver_.send_next([&](const CheckpointDriver::Part& part) {
    PublishOptions options{.content_type = role_ == Role::endorser ? endorsement_type : compacted_part_type,
                           .keep_from = part.keep_from};
    if (purged_ > 0) options.attributes.push_back({purged_attribute, static_cast<std::int64_t>(purged_)});
    auto sent = TopicAccess::publish_to(topic_, part.data, options, target_nobody(), {}, part_envelope_bytes);
    if (sent)
      unconfirmed_.push_back(std::move(*sent));
    else
      result = sent.error();
    return result.has_value();
  });
  return result;
}

Result<void> Compaction::confirm_part() {
  if (const auto receipt = TopicAccess::receipt(unconfirmed_.front()); !receipt) return receipt.error();
  unconfirmed_.pop_front();
  return {};
}

}  // namespace boato
