// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/compactor.hpp"

#include <boato/compaction_policy.hpp>

#include "node/host/api/history_scan.hpp"
#include "node/host/api/subscribing.hpp"
#include "node/host/api/topic_calls.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/delivery/compacted_part.hpp"
#include "node/host/topics/unfinished_restore.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/log_start.hpp"

#include <unordered_map>

namespace boato {
namespace {

constexpr Duration compaction_look_every = std::chrono::seconds{2},
                   compaction_retry = std::chrono::seconds{10},
                   delayed_compaction_pause = std::chrono::minutes{5},
                   compaction_stall_max = std::chrono::seconds{30};
constexpr std::uint64_t compaction_events_min = 16;
constexpr std::size_t part_bytes_soft = std::size_t{96} << 10, part_envelope_bytes = std::size_t{16} << 10;
constexpr std::size_t unconfirmed_parts_max = 32;

struct CompactionRules {
  CompactionPolicy policy;
  std::uint64_t first = 0;  // lower numbers are deleted
  bool operator==(const CompactionRules&) const = default;
};

// One compaction. It reads the log twice, so that it needs memory only for the keys.
class Compaction {
 public:
  Compaction(PeerCommon& peer, std::string name, const CompactionRules& rules)
      : peer_{peer}, name_{std::move(name)}, rules_{rules} {}

  // The policy's delay has protected some events.
  [[nodiscard]] bool was_delayed() const {
    return protected_from_ != UINT64_MAX && !rules_.policy.keeps_outdated;
  }

  // Returns the number at which the next compaction may be worth its cost.
  ApiCall<std::uint64_t> run() {
    const auto surveyed = co_await scan(&Compaction::note_key);
    if (!surveyed) co_return surveyed.error();
    const std::uint64_t survivors = newest_.size() + protected_;
    const std::uint64_t growth = std::max<std::uint64_t>(survivors / 2, compaction_events_min);
    // No checkpoint stands for the events that the retention took before the topic became compacted.
    const bool lacks_beginning =
        rules_.policy.since > 0 && floor() <= rules_.policy.since && events_ < position_;
    // A log that was never compacted may have the fillers of a restored backup.
    if (floor() == 0) events_ = position_;
    if (2 * events_ <= 3 * survivors && !lacks_beginning) co_return position_ + growth;

    auto opened = co_await find_topic_call(peer_, name_, compaction_stall_max);
    if (!opened) co_return opened.error();
    topic_ = std::move(*opened);
    horizon_ = std::exchange(position_, 0);
    auto copied = co_await scan(&Compaction::copy_if_newest);
    if (!copied) co_return copied.error();
    close_part(horizon_);
    copied = co_await publish_parts(0);
    if (!copied) co_return copied.error();
    co_return horizon_ + parts_sent_ + growth;
  }

 private:
  [[nodiscard]] std::uint64_t floor() const {
    const PeerCore& core = peer_.host->core();
    const TopicRecord* record = core.directory().find(name_);
    const auto topic = record ? core.topic(record->tag) : std::nullopt;
    return topic && topic->order ? topic->order->floor.keep_from : 0;
  }

  // An event without a key is from before the topic became compacted.
  [[nodiscard]] bool is_protected(const Event& event) const {
    return event.number() >= protected_from_ ||
           (event.key().empty() && rules_.policy.since > 0 && event.number() >= rules_.first);
  }

  void note_key(const Event& event) {
    ++events_;
    if (event.number() < rules_.first) return;
    const WallTime now{Duration{static_cast<Duration::rep>(wall_now_us())}};
    const CompactionPolicy& policy = rules_.policy;
    if (policy.keeps_outdated || (policy.delay > Duration{0} && event.time() > now - policy.delay))
      protected_from_ = std::min(protected_from_, event.number());
    if (is_protected(event))
      ++protected_;
    else if (is_tombstone(event) && event.time() < now - policy.tombstones_for)
      newest_.erase(std::string{event.key()});
    else
      newest_[std::string{event.key()}] = event.number();
  }

  void copy_if_newest(const Event& event) {
    const auto newest = newest_.find(std::string{event.key()});
    if (!is_protected(event) && (newest == newest_.end() || newest->second != event.number())) return;
    const CompactedPart::Survivor survivor{event.number(), event.id(), bytes_of(event)};
    const std::size_t size = CompactedPart::size_of(survivor);
    if (part_bytes_ > 0 && part_bytes_ + size > std::min(part_bytes_soft, peer_.payload_max))
      close_part(survivor.number - 1);
    part_bytes_ += size;
    part_.survivors.push_back(survivor);
    part_events_.push_back(event);
  }

  void close_part(std::uint64_t upto) {
    part_.upto = upto;
    unsent_.emplace_back(part_.encode(), upto == horizon_ ? upto + 1 : 0);
    part_ = {upto};
    part_events_.clear();
    part_bytes_ = 0;
  }

  // True: the scan is complete.
  Result<bool> take(const Item& item, void (Compaction::*visit)(const Event&)) {
    if (const auto* event = std::get_if<Event>(&item)) {
      position_ = event->number();
      (this->*visit)(*event);
    } else if (const auto* gap = std::get_if<Gap>(&item)) {
      if (is_loss(*gap))
        return Error{Errc::no_quorum, "event " + std::to_string(gap->first) + " cannot be read"};
      position_ = gap->last;
    } else if (const auto* status = std::get_if<Status>(&item)) {
      if (const auto healthy = error_of_scan(*status); !healthy) return healthy.error();
      if (status->kind == Status::Kind::live && horizon_ == 0) return true;
    }
    return horizon_ > 0 && position_ >= horizon_;
  }

  // Reads up to the horizon, or without one to the present end.
  ApiCall<void> scan(void (Compaction::*visit)(const Event&)) {
    SubscribeOptions options;
    options.from = Start::beginning();
    options.show_filtered = true;
    auto history = start_subscription(peer_, name_, std::move(options));
    if (!history) co_return history.error();
    Result<std::vector<Item>> items{Errc::timeout};
    const auto arrived = [&] {
      items = history->poll(Duration{0}, 4096);
      return !items || !items->empty();
    };
    for (;;) {
      co_await peer_.host->calls().sleep_until(peer_.host->now());  // other work has its turn
      const bool in_time =
          co_await peer_.host->calls().until(arrived, deadline_after(peer_, compaction_stall_max));
      if (!in_time) co_return Error{Errc::timeout, "the replicas do not send the history"};
      if (!items) co_return items.error();
      for (const Item& item : *items) {
        const auto complete = take(item, visit);
        if (!complete) co_return complete.error();
        if (*complete) co_return {};
      }
      const auto published = co_await publish_parts(unconfirmed_parts_max);
      if (!published) co_return published;
    }
  }

  ApiCall<void> publish_parts(std::size_t unconfirmed_max) {
    while (!unsent_.empty() || unconfirmed_.size() > unconfirmed_max) {
      Result<void> step;
      const auto advanced = [&] {
        step = unsent_.empty() || unconfirmed_.size() > unconfirmed_parts_max ? confirm_part() : send_part();
        return step || (step.error().code != Errc::would_block && step.error().code != Errc::timeout);
      };
      co_await peer_.host->calls().until(advanced, deadline_after(peer_, compaction_stall_max));
      if (!step) co_return step;
    }
    co_return {};
  }

  Result<void> send_part() {
    if (compaction_policy(topic_.contract()) != rules_.policy)
      return Error{Errc::conflict, "the policy has changed meanwhile"};
    const auto& [payload, keep_from] = unsent_.front();
    auto sent = TopicAccess::try_publish(topic_, payload,
                                         {.content_type = compacted_part_type, .keep_from = keep_from},
                                         target_nobody(), part_envelope_bytes);
    if (!sent) return sent.error();
    unconfirmed_.push_back(std::move(*sent));
    unsent_.pop_front();
    ++parts_sent_;
    return {};
  }

  Result<void> confirm_part() {
    if (const auto receipt = unconfirmed_.front().wait(Duration{0}); !receipt) return receipt.error();
    unconfirmed_.pop_front();
    return {};
  }

  PeerCommon& peer_;
  const std::string name_;
  const CompactionRules rules_;
  std::uint64_t protected_from_ = UINT64_MAX, protected_ = 0;  // a number, and a count
  Topic topic_;
  std::unordered_map<std::string, std::uint64_t> newest_;  // numbers by key
  std::uint64_t events_ = 0, position_ = 0, parts_sent_ = 0;
  std::uint64_t horizon_ = 0;  // the last number that the checkpoint stands for
  CompactedPart part_;
  std::vector<Event> part_events_;  // they own the bytes of its survivors
  std::size_t part_bytes_ = 0;
  std::deque<std::pair<std::vector<std::byte>, std::uint64_t>> unsent_;  // payloads with their keep_from
  std::deque<Publication> unconfirmed_;
};

// The next look at a topic is due at this place in its log, and not before this time.
struct CompactionDue {
  std::string name;
  std::uint64_t generation = 0, number = 0;
  Time time{};
  CompactionRules rules{};
  Time again = never;  // It is also due then, wherever the log is.
};
using CompactionSchedule = std::map<TopicTag, CompactionDue>;

// Leaves the topics in the schedule that this peer must compact, and returns those that are due.
std::vector<TopicTag> update_schedule(PeerCore& core, Time now, CompactionSchedule& schedule) {
  CompactionSchedule before = std::exchange(schedule, {});
  std::vector<TopicTag> topics;
  core.directory().each([&](const TopicRecord& record) {
    const auto standing =
        is_compacted(record.contract) ? core.local_replicas().standing(record.tag) : std::nullopt;
    if (!standing || !standing->member || standing->minority || standing->rank > 0) return;
    CompactionDue& due = schedule[record.tag] = before[record.tag];
    if (due.name.empty() || due.generation != standing->generation) due = {record.name, standing->generation};
    const LogFloor start = log_start_of(record);
    const CompactionRules rules{compaction_policy(record.contract),
                                start.generation == due.generation ? start.keep_from : 0};
    if (std::exchange(due.rules, rules) != rules) due.again = now;
    if (now >= due.time &&
        (now >= due.again || standing->number >= std::max(due.number, compaction_events_min)))
      topics.push_back(record.tag);
  });
  return topics;
}

}  // namespace

Async<> run_compactor(PeerCommon& peer) {
  Host& host = *peer.host;
  for (CompactionSchedule schedule;;) {
    co_await host.calls().sleep_until(host.now() + compaction_look_every);
    if (peer.has_older_replicas || unfinished_restore(host.core().directory())) continue;
    for (const TopicTag tag : update_schedule(host.core(), host.now(), schedule)) {
      if (host.core().directory().find(tag) == nullptr) continue;  // a subscription would create it again
      CompactionDue& due = schedule.at(tag);
      Compaction compaction{peer, due.name, due.rules};
      const auto next = co_await compaction.run();
      if (next) {
        due.number = *next;
        due.again = compaction.was_delayed()
                        ? deadline_after(peer, std::max(due.rules.policy.delay, delayed_compaction_pause))
                        : never;
        continue;
      }
      due.time = host.now() + compaction_retry;
      host.log().line(host.now(), LinkId{}, "compaction.failed",
                      {.level = "warn", .topic = due.name, .reason = next.error().detail});
    }
  }
}

}  // namespace boato
