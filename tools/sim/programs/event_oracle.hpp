// SPDX-License-Identifier: Apache-2.0
// Judges what publishers and subscribers are told. It never asks a peer for its state. Its rules:
//   receipt    A process that lives gets one answer for each event. Two events never have one number.
//   partition  An event is in the partition of its key.
//   repeat     A subscription gets no event twice. With Commit::before, nor does a later one of its cursor.
//   order      It gets each stream in order, and a total order by rising numbers.
//   filter     It gets only events that its filter takes.
//   start      It gets no event below the number at which it has asked to start.
//   early      A subscription from now gets no event that was acknowledged before it was called.
//   missed     It gets every acknowledged event that it is owed, or a gap for it.
//   loss       No acknowledged event of a disk topic becomes a gap, because these worlds lose no disk.
//   idle       A disk topic gives no gap with a period in which nothing was missed.
//   refused    No subscription gets an event whose publisher was told anything but a receipt or `unknown`.
#pragma once

#include <boato/event.hpp>
#include <boato/topic.hpp>

#include "tools/sim/programs/stage.hpp"

#include <deque>
#include <map>
#include <set>

namespace boato::sim {

struct EventTopicSpec {
  std::string_view name;
  Order order = Order::fifo;
  Durability durability = Durability::disk;
  std::uint32_t partitions = 0;
  std::string_view group{};  // The topic is that of this group.

  [[nodiscard]] Contract contract(Signing signing) const {
    return {.order = order, .durability = durability, .signing = signing};
  }
};
inline constexpr std::array<EventTopicSpec, 5> event_topics{
    {{"log/fifo"},
     {"log/total", Order::total},
     {"log/parts", Order::total, Durability::disk, 3},
     {"log/memory", Order::fifo, Durability::memory},
     {"boato/group/crew", Order::fifo, Durability::memory, 0, "crew"}}};
inline constexpr std::string_view all_event_topics = "log/#", event_filter = "rest = 0";

// What one subscription has asked for and has got. A durable one keeps it across its processes.
struct Subscribed {
  std::string label;
  const EventTopicSpec* topic = nullptr;  // Null: all that are no group.
  bool is_filtered = false;
  bool may_repeat = false;                      // across processes
  bool may_skip = false;                        // the same
  std::optional<std::uint64_t> first_number{};  // It reads the history from here. Empty: it starts now.

  ProcessId process{};
  Time called_at{};                                        // of the call that has made the subscription
  WallTime called_on{};                                    // by the subscriber's clock
  std::map<std::string, Time, std::less<>> ready_at{};     // by topic; a pattern has one for each
  std::map<std::string, Time, std::less<>> declared_at{};  // It had followed an implicit topic until then.
  std::set<std::uint64_t> events{};
  std::vector<std::pair<Time, Gap>> gaps{};
  // The rest is of the present process.
  std::set<std::uint64_t> recent{};
  std::map<std::tuple<std::string, PeerId, std::uint64_t>, std::uint64_t> last_seq{};
  std::map<std::string, std::uint64_t> last_number{};
};

class EventOracle {
 public:
  explicit EventOracle(Stage& stage) : stage_{stage} {}

  // Events have the numbers from 1 on as their payloads.
  [[nodiscard]] std::uint64_t next_event() const { return events_.size() + 1; }
  [[nodiscard]] static std::string key_of(std::uint64_t event) { return "k" + std::to_string(event % 7); }
  [[nodiscard]] static std::int64_t rest_of(std::uint64_t event) {
    return static_cast<std::int64_t>(event % 3);
  }
  void on_published(ProcessId process, const EventTopicSpec& topic, const boato::Publication& publication);
  void on_receipt(std::uint64_t event, const Result<Receipt>& receipt);
  [[nodiscard]] std::vector<std::uint64_t> acknowledged_in(const EventTopicSpec& topic) const;

  // A publisher has had an event acknowledged, so the topic's declaration has returned.
  [[nodiscard]] bool is_declared(const EventTopicSpec& topic) const {
    return !acknowledged_in(topic).empty();
  }

  // A reading with the label of an earlier one continues that one.
  Subscribed& begin_reading(ProcessId process, const Subscribed& wanted);
  void on_ready(Subscribed& reading, const std::string& topic) {
    reading.ready_at.try_emplace(topic, stage_.now());
  }
  void on_item(Subscribed& reading, const Item& item);
  void on_store_started() { store_starts_.push_back(stage_.now()); }
  void check_end();
  // Judges the subscriptions with Commit::before, or all others.
  void check_readings(bool commit_first);

 private:
  struct Published {
    ProcessId process;
    const EventTopicSpec* spec = nullptr;
    std::string topic;  // It may be a partition.
    EventId id;
    Time at;
    bool is_answered = false, is_refused = false, is_delivered = false;
    Time acknowledged_at = never;
    std::uint64_t number = 0;
  };

  void on_event(Subscribed& reading, const Event& event);
  void check_start(const Subscribed& reading, std::uint64_t index, const Event& event);
  void check_gaps(const Subscribed& reading);
  [[nodiscard]] bool is_of_unknown_age(const Subscribed& reading, Time told_at, const Gap& gap) const;
  void note_number(std::uint64_t event, std::uint64_t number);
  [[nodiscard]] bool is_owed(const Subscribed& reading, std::uint64_t event) const;
  void check_missing(const Subscribed& reading, std::uint64_t event);
  [[nodiscard]] std::string name_of(std::uint64_t event) const;

  Stage& stage_;
  std::vector<Published> events_;
  std::vector<Time> store_starts_;
  std::map<std::pair<std::string, std::uint64_t>, std::uint64_t> by_number_;
  std::map<std::string, Subscribed> readings_;
};

}  // namespace boato::sim
