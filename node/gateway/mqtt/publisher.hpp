// SPDX-License-Identifier: Apache-2.0
// Publishes the messages of one session in their order, and acknowledges each after boato's receipt.
// It outlives the connection until all are done. A retained message is stored first: a subscription at
// another node then finds it in the table, or is in time for its event.
#pragma once

#include <boato/topic.hpp>

#include "node/gateway/mqtt/recent_names.hpp"
#include "node/gateway/mqtt/wire.hpp"
#include "node/loop/loop.hpp"

#include <deque>

namespace boato::gateway::mqtt {

struct Broker;

class Publisher : public std::enable_shared_from_this<Publisher> {
 public:
  Publisher(Broker& broker, const std::vector<std::uint16_t>& received);

  // The wire gets the acknowledgement, or the refusal if one is given.
  void publish(MessagePtr message, std::uint16_t id, std::shared_ptr<Wire> wire, Fault refusal = {});
  void publish_will(const Message& will);

  // QoS 2: whether a packet identifier awaits its PUBREC or its PUBREL, and how many do.
  [[nodiscard]] bool knows(std::uint16_t id) const { return received_.contains(id); }
  [[nodiscard]] bool awaits_receipt(std::uint16_t id) const { return knows(id) && !received_.at(id); }
  [[nodiscard]] std::size_t unreleased() const { return received_.size(); }
  [[nodiscard]] std::vector<std::uint16_t> received() const;
  // False: the identifier is unknown.
  bool release(std::uint16_t id) { return received_.erase(id) > 0; }

  [[nodiscard]] bool idle() const { return items_.empty(); }
  // The client should not be read.
  [[nodiscard]] bool full() const;
  // The task runs whenever messages are done. It replaces the former one.
  void on_progress(Loop::Task task) { on_progress_ = std::move(task); }

 private:
  enum class Stage : std::uint8_t { storing, ready, published, done };
  struct Pending {
    MessagePtr message;
    std::shared_ptr<Wire> wire;  // null for a will
    std::uint16_t id = 0;
    Fault fault;
    Stage stage = Stage::ready;
    bool repeat = false;
    bool is_live = false;      // it was sent to mqtt/live
    std::uint64_t ticket = 0;  // of Retained::begin_publication()
  };
  void store(Pending& item, std::uint64_t serial);
  // False: it has to be tried again.
  bool send(Pending& item, std::uint64_t serial);
  void on_receipt(std::uint64_t serial, const Result<Receipt>& receipt);
  void advance();
  void finish(Pending& item);

  Broker& broker_;
  std::deque<Pending> items_;
  std::uint64_t first_ = 0,
                unsent_ = 0;  // the serial numbers of the first item, and of the first that is not sent
  std::size_t bytes_ = 0;
  bool retrying_ = false;
  std::map<std::uint16_t, bool> received_;  // true: it has its receipt
  RecentNames kept_names_;
  Loop::Task on_progress_;
};

}  // namespace boato::gateway::mqtt
