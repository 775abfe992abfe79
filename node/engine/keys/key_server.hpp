// SPDX-License-Identifier: Apache-2.0
// A replica's side of reading a key. The first query for a topic builds its index, which then follows the
// log. Loop thread only.
#pragma once

#include "node/engine/keys/key_index.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/request/direct_outbox.hpp"
#include "overlay/wire/key_messages.hpp"

#include <map>
#include <string>
#include <vector>

namespace boato {

class KeyServer {
 public:
  KeyServer(PeerCore& core, DirectOutbox& outbox, std::size_t bytes_max)
      : core_{core}, outbox_{outbox}, keys_max_{bytes_max / KeyIndex::bytes_per_key} {}

  void on_query(Time now, const LinkedPeer& from, TopicTag topic, const wire::KeyQuery& query, Bytes key);
  // These return false for the output of other readers.
  bool on_delivery(const Delivery& delivery);
  bool on_gap(const GapNotice& gap);
  bool on_notice(Time now, const TopicNotice& notice);
  // Answers the queries that are ready, and drops the indexes that are no longer valid.
  void step(Time now);

  // An index that was too large counts as the whole limit.
  [[nodiscard]] std::size_t keys() const { return oversized_.empty() ? indexed_keys() : keys_max_; }
  [[nodiscard]] std::size_t keys_max() const { return keys_max_; }

 private:
  struct Indexed {
    ReaderId reader;
    std::uint64_t generation = 0;
    Time live_since = never;
    bool is_void = false;
    KeyIndex index{};
  };
  struct Query {
    LinkedPeer from;
    TopicTag topic;
    std::uint64_t id = 0;
    std::string key;
    Time arrived{};
    std::uint64_t barrier = 0;  // The log ended here when the query arrived.
    std::uint64_t reading = 0;  // The store was asked for the event with this number.
  };

  [[nodiscard]] Indexed* find(TopicTag topic, ReaderId reader);
  [[nodiscard]] std::size_t indexed_keys() const;
  bool ensure_index(Time now, TopicTag topic, std::uint64_t generation);
  void drop(Time now, TopicTag topic);
  void review(Time now);
  // Empty: the query must wait.
  std::optional<wire::KeyAnswer> answer(Time now, Query& query, std::span<const StoredEvents> reads,
                                        Bytes& event);

  PeerCore& core_;
  DirectOutbox& outbox_;
  const std::size_t keys_max_;
  std::map<TopicTag, Indexed> indexes_;
  std::map<TopicTag, Time> oversized_;  // These topics get no index before that time.
  std::vector<Query> queries_;
  Time review_at_{};
};

}  // namespace boato
