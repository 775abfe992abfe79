// SPDX-License-Identifier: Apache-2.0
// The queue service of one simulated process, driven as a host drives it, with its producers and workers.
#pragma once

#include "overlay/queue/service.hpp"
#include "tools/sim/queues/queue_feed.hpp"
#include "tools/sim/queues/queue_outlet.hpp"
#include "tools/sim/queues/queue_user.hpp"
#include "tools/sim/world/world.hpp"

namespace boato::sim {

class QueueProcess final : public Application {
 public:
  // A command that returns false is repeated at the next tick.
  using Command = std::function<bool(Time now)>;

  // `ending` is called while the core still exists.
  QueueProcess(World& world, std::uint32_t peer, const QueuePlan& plan, QueueOracle& oracle, Rng rng,
               std::function<void()> ending);

  void on_delivery(Time now, const Delivery& delivery) override;
  void on_notice(const TopicNotice& notice) override;
  void on_ordered(Time now, const OrderedNotice& ordered) override;
  void run(Time now) override;
  [[nodiscard]] Time next_deadline() const override;
  void finish(Time now) override;
  void on_end() override { ending_(); }

  // The process acts on these at its next tick.
  void command(Command command) { commands_.push_back(std::move(command)); }
  void probe(std::size_t queue, MessageId id) { queues_[queue].probe = id; }
  void set_resting(bool resting) { resting_ = resting; }

  // Null if the process keeps no replica of the queue.
  [[nodiscard]] queue::Keeper* keeper(std::size_t queue) const;

 private:
  struct Attachment {
    std::string topic;
    bool produces = false, works = false;
    QueueFeed feed;
    TopicTag tag{};  // of the user
    std::unique_ptr<QueueUser> user{};
    MessageId probe = 0;
    std::uint64_t applied = 0;  // the number of the last event that the keeper applied
  };

  [[nodiscard]] queue::Port port();
  void observe(const queue::Context& context, const queue::State& state, const queue::LogEvent& event,
               const queue::Changes& changes);
  [[nodiscard]] QueueUser::Role role_in(std::size_t queue) const;
  void use(Time now, std::size_t queue);

  World& world_;
  const std::uint32_t peer_;
  PeerCore& core_;
  const QueuePlan& plan_;
  QueueOracle& oracle_;
  Rng rng_;
  const std::function<void()> ending_;
  QueueOutlet outlet_;
  queue::Service service_;
  std::vector<Attachment> queues_;
  std::vector<Command> commands_;
  Time now_{}, tick_at_{};
  bool resting_ = false, finished_ = false;
};

}  // namespace boato::sim
