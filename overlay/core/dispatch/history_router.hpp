// SPDX-License-Identifier: Apache-2.0
// Passes history and cursor messages to the replica's history server, to a reader, or to a state transfer.
#pragma once

#include "overlay/core/delivery/history_readers.hpp"
#include "overlay/core/replicas/replica_storage.hpp"
#include "overlay/wire/past_messages.hpp"

namespace boato {

class HistoryRouter {
 public:
  HistoryRouter(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, HistoryReaders& readers)
      : peer_{peer}, topics_{topics}, storage_{storage}, readers_{readers} {}

  // Requests to this peer as a replica.
  void on(Time now, const LinkInfo& from, const wire::PastAsk& message);
  void on(Time now, const LinkInfo& from, const wire::PastRead& message, std::uint64_t window = 0);
  void on(Time now, const LinkInfo& from, const wire::LongPastRead& message) {
    on(now, from, message, message.window);
  }
  void on(const LinkInfo& from, const wire::IndexRead& message);
  void on(Time now, const LinkInfo& from, const wire::CursorAsk& message);
  void on(Time now, const LinkInfo& from, const wire::Trimmed& message);
  // Answers to this peer's requests.
  void on(Time now, const LinkInfo& from, const wire::PastTell& message, std::uint64_t log_end = 0);
  void on(Time now, const LinkInfo& from, const wire::OpenPastTell& message) {
    on(now, from, message, message.log_end);
  }
  void on(Time now, const LinkInfo& from, const wire::PastGive& message, const EventRef& body);
  void on(Time now, const LinkInfo& from, const wire::IndexPage& message, const EventRef& body);
  void on(Time now, const LinkInfo& from, const wire::CursorTell& message);

 private:
  // Both count a drop if they return null.
  [[nodiscard]] TopicState* find_open(const LinkInfo& from, TopicTag tag);
  [[nodiscard]] TopicState* find_served(const LinkInfo& from, TopicTag tag);
  void send_floor(const LinkInfo& to, TopicState& topic);
  template <class M, class... Body>
  void route_answer(Time now, const LinkInfo& from, const M& message, const Body&... body);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  HistoryReaders& readers_;
};

}  // namespace boato
