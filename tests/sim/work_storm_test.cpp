// SPDX-License-Identifier: Apache-2.0
// Peers create and use two queues, a consumer group and a map, while they stop, start and lose touch. What is
// on disk must lose and repeat nothing, and everything must work for all afterwards.
#include "node/engine/api/key_value.hpp"
#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "tests/sim/storm.hpp"

#include <map>

namespace boato::sim {
namespace {

class WorkStorm : public Storm {
 protected:
  static constexpr const char *in_memory = "in-memory", *durable = "on-disk", *grouped = "grouped";

  struct Message {
    std::string queue;
    Time began{};
    Duration clock{};  // of its producer
    bool has_receipt = false, is_acknowledged = false;
    int deliveries = 0;
  };

  struct Wait {
    int takers = 0;
    Time since{};
  };

  // Only a node creates. A name that exists must never be denied.
  template <class T>
  void note_opening(const std::string& name, Time began, const Result<T>& opened) {
    if (opened && created_.try_emplace(name, site.now()).second) note(no_peer, name + " exists");
    if (opened || opened.error().code != Errc::no_such || !has_folders_ || !created_.contains(name)) return;
    EXPECT_LE(began, created_.at(name)) << name << " is denied";
  }
  ApiCall<Queue> open_queue(std::uint32_t peer, std::string name) {
    std::optional<QueueOptions> options;
    if (peer < node_count && (!created_.contains(name) || !has_folders_))
      options = {.durability = name == durable ? Durability::disk : Durability::memory,
                 .lease = seconds{2},
                 .tries_max = 0};
    const Time began = site.now();
    auto queue = co_await queue_by_name_call(site.peer(peer), name, options, patience_);
    note_opening(name, began, queue);
    co_return queue;
  }
  void await_receipt(std::size_t index, const Result<boato::Publication>& sent) {
    if (!sent) return;
    TopicAccess::on_outcome(*sent, [this, index](const Result<Receipt>& receipt) {
      messages_[index].has_receipt = receipt && receipt->reached != ReceiptLevel::accepted;
      if (receipt) note(no_peer, "a receipt for m" + std::to_string(index));
    });
  }
  ApiCall<void> put(std::uint32_t peer, std::size_t index) {
    const std::string text = std::to_string(index), name = messages_[index].queue;
    if (name == grouped) {
      const std::optional<Contract> contract =
          peer < node_count && has_folders_ ? std::optional{on_disk} : std::nullopt;
      const auto topic = co_await open_name_call(site.peer(peer), name, contract, patience_);
      if (!topic) co_return topic.error();
      if (contract) created_.try_emplace(name, site.now());
      await_receipt(index, TopicAccess::publish(*topic, bytes(text), {}));
      co_return {};
    }
    const auto queue = co_await open_queue(peer, name);
    if (!queue) co_return queue.error();
    await_receipt(index, put_message(QueueAccess::handle(*queue), bytes(text), {}));
    co_return {};
  }
  void begin_put(std::uint32_t peer, const std::string& queue) {
    const std::size_t index = messages_.size();
    messages_.push_back({queue, site.now(), peers_[peer].clock});
    attempt(peer, "the put of m" + std::to_string(index) + " into " + queue, put(peer, index));
  }
  Message& on_delivery(std::uint32_t peer, const Event& event) {
    Message& message = messages_.at(std::stoul(std::string{event.text()}));
    note(peer, "gets m" + std::string{event.text()} + " from " + message.queue + ", number " +
                   std::to_string(event.number()));
    ++message.deliveries;
    return message;
  }
  ApiCall<void> take(std::uint32_t peer, std::string name, int count) {
    const auto queue = co_await open_queue(peer, name);
    if (!queue) co_return queue.error();
    for (; count > 0; --count) {
      // Guarantees: an expired lease can arrive if consumers "have been waiting for messages without a
      // pause".
      Wait& wait = waits_[{site.peer(peer).incarnation, peer, name}];
      if (wait.takers++ == 0) wait.since = site.now();
      const Time began = wait.since;
      auto lease = co_await get_call(QueueAccess::handle(*queue), patience_);
      --wait.takers;
      if (!lease) co_return lease.error();
      const std::string text{lease->event().text()};
      const Message& message = on_delivery(peer, lease->event());
      if (name == durable && message.is_acknowledged) {
        EXPECT_LE(began, acknowledged_at_.at(text)) << "m" << text << " has come twice";
      }
      lease->ack([this, text](const Result<void>& done) {
        if (done) note(no_peer, "an acknowledgement of m" + text);
        if (done && acknowledged_at_.try_emplace(text, site.now()).second)
          messages_.at(std::stoul(text)).is_acknowledged = true;
      });
    }
    co_return {};
  }
  ApiCall<void> join_group(std::uint32_t peer) {
    const auto handler = [this, peer](const Item& item) {
      if (const auto* event = std::get_if<Event>(&item)) on_delivery(peer, *event);
      const auto* gap = std::get_if<Gap>(&item);
      if (gap) note(peer, "gets a gap in the group: " + gap->cause);
      if (gap) group_gap_at_ = site.now();
      const auto* status = std::get_if<Status>(&item);
      if (status && status->kind == Status::Kind::ready) group_ready_ = std::min(group_ready_, site.now());
    };
    if (!created_.contains(grouped)) is_group_on_disk_ = false;
    const SubscribeOptions options{.group = "g"};
    auto member = co_await subscribe_name_call(site.peer(peer), grouped, options, handler);
    if (!member) co_return member.error();
    members_[peer] = std::move(*member);
    co_return {};
  }
  ApiCall<void> use_key(std::uint32_t peer) {
    const Time began = site.now();
    const auto map = co_await open_keys_call(site.peer(peer), "map", peer < node_count, patience_);
    if (!map) note_opening("map", began, map);
    if (!map) co_return map.error();
    const std::uint64_t least = revision_;
    const auto found = co_await get_key_call(*map, "k", patience_);
    if (!found && found.error().code != Errc::no_such) co_return found.error();
    note_opening("map", began, map);  // Only this answer shows that the replicas have accepted the map.
    const std::uint64_t seen = found ? found->number() : 0;
    EXPECT_GE(seen, least) << "a stale read at " << peer;
    revision_ = std::max(revision_, seen);
    const PublishOptions options{.key = "k"};
    const auto written = co_await write_key_call(*map, bytes("v"), options, seen, patience_);
    if (!written) co_return written.error();
    EXPECT_TRUE(successors_.emplace(seen, *written).second) << "two writes follow revision " << seen;
    revision_ = std::max(revision_, *written);
    co_return {};
  }

  [[nodiscard]] std::vector<std::string> queues() const {
    if (has_folders_) return {in_memory, durable, grouped};
    return {in_memory, grouped};
  }
  void work() {
    const std::uint32_t peer = draw_peer();
    const std::string queue = queues().at(rng_.below(queues().size()));
    const std::uint64_t action = rng_.below(5);
    if (!is_running(peer)) return;
    if (action < 2) return begin_put(peer, queue);
    if (action == 4 && has_folders_) return attempt(peer, "a use of the key", use_key(peer));
    if (queue != grouped) return attempt(peer, "a take from " + queue, take(peer, queue, 3));
    if (members_.erase(peer) == 0) attempt(peer, "a join of the group", join_group(peer));
  }
  [[nodiscard]] bool is_owed(const Message& message) const {
    return message.has_receipt &&
           (message.queue == durable ||
            (message.queue == grouped && is_group_on_disk_ && message.began > group_ready_));
  }

  // Guarantees, without replicas: if the subscriber's clock "is ahead, the first new events may become a
  // `late_start` gap".
  [[nodiscard]] bool may_seem_old(const Message& message) const {
    return message.queue == grouped && !has_folders_ && group_gap_at_ >= message.began &&
           std::ranges::any_of(peers_, [&](const Process& each) { return each.clock > message.clock; });
  }

  Duration patience_ = seconds{3};
  std::deque<Message> messages_;
  std::map<std::string, Time> created_, acknowledged_at_;
  std::map<std::tuple<Incarnation, std::uint32_t, std::string>, Wait> waits_;
  std::map<std::uint32_t, Subscription> members_;
  Time group_ready_ = never, group_gap_at_ = Time::min();
  bool is_group_on_disk_ = true;
  std::uint64_t revision_ = 0;  // the newest one in any answer
  std::map<std::uint64_t, std::uint64_t> successors_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, WorkStorm, testing::ValuesIn(storm_seeds(8)));
INSTANTIATE_TEST_SUITE_P(Hurried, WorkStorm, testing::ValuesIn(storm_seeds(8, hurried_seeds)));
INSTANTIATE_TEST_SUITE_P(Mixed, WorkStorm, testing::ValuesIn(storm_seeds(8, mixed_seeds)));
INSTANTIATE_TEST_SUITE_P(Young, WorkStorm, testing::ValuesIn(storm_seeds(8, young_seeds)));
// A queue in memory loses its majority during a change of its voters, and the new voter restarts (200087,
// 200255). Its former voters lose their majority just after the change (200408).
// A lookup finds the answer to an earlier one (127, 209, 100025). It runs just after a partition has begun
// (100355) or ended (100154). A node that had stopped has restarted beyond a partition (87).
// The grant for an earlier get arrives late (285, 100138).
// Nodes get their admission beyond a partition (618). A stopped node accepts a dial during a lookup (200290).
// A leaf has had events numbered in two earlier generations (508, 669).
// The only replica in memory restarts before its successor has copied the queue (300379, 300533).
// A new node loses its only neighbour, which waited for its seed too (300342).
INSTANTIATE_TEST_SUITE_P(Saved, WorkStorm,
                         testing::Values(87, 127, 209, 285, 508, 618, 669, 100025, 100138, 100154, 100355,
                                         200087, 200255, 200290, 200408, 300342, 300379, 300533));

TEST_P(WorkStorm, KeepsWhatIsOnDiskAndWorksAfterwards) {
  begin(/*is_hasty=*/true);

  for (int step = 0; step < 50; ++step) {
    work();
    work();
    take_random_step();
  }
  cut_off({});
  start_all();
  members_.clear();
  patience_ = seconds{15};
  pass_seconds(60);
  attempt(node_count - 1, "a join of the group", join_group(node_count - 1));
  pass_seconds(10);
  const std::size_t first_late = messages_.size();
  for (std::uint32_t peer = 0; peer < peer_count; ++peer) {
    for (const std::string& queue : queues()) begin_put(peer, queue);
    if (has_folders_) {
      const auto used = site.await(peer, use_key(peer));
      EXPECT_TRUE(used) << "no answer for the key at " << peer << ": " << used.error().detail;
    }
    pass_seconds(1);
  }
  for (const std::string& queue : queues())
    if (queue != grouped) std::ignore = site.await(0, take(0, queue, 1000));
  pass_seconds(60);

  for (std::size_t index = 0; index < messages_.size(); ++index) {
    const Message& message = messages_[index];
    EXPECT_TRUE(message.deliveries > 0 || (index < first_late ? !is_owed(message) : may_seem_old(message)))
        << "m" << index << " is lost in " << message.queue << (index < first_late ? "" : " after the storm");
  }
}

}  // namespace
}  // namespace boato::sim
