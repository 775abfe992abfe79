// SPDX-License-Identifier: Apache-2.0
// Opens the topics of queues and publishes operations there, in the stream of the application's puts.
// Loop thread only.
#pragma once

#include "node/engine/topics/local_topics.hpp"

#include <deque>

namespace boato {

class OperationOutlet {
 public:
  OperationOutlet(std::shared_ptr<PeerCommon> common, PeerCore& core, LocalTopics& topics)
      : common_{std::move(common)}, core_{core}, topics_{topics} {}

  // See queue::Port.
  std::optional<TopicTag> open(Time now, const std::string& topic);
  void create(Time now, const std::string& topic, const Contract& contract);
  std::optional<Seq> publish(TopicTag tag, Bytes operation, std::uint64_t keep_from);

  // The application has opened the topic.
  void adopt(std::shared_ptr<TopicHandle> handle);
  void on_ordered(const OrderedNotice& ordered);
  void forget(TopicTag tag) { open_.erase(tag); }
  // Operations without a sequence number. No message is lost if the peer stops without them.
  [[nodiscard]] std::uint64_t unordered() const;

 private:
  struct Open {
    std::shared_ptr<TopicHandle> handle;
    std::deque<Seq> unordered;
  };

  const std::shared_ptr<PeerCommon> common_;
  PeerCore& core_;
  LocalTopics& topics_;
  std::map<TopicTag, Open> open_;
  std::map<std::string, std::shared_ptr<TopicRequest>> opening_;
};

}  // namespace boato
