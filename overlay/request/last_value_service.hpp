// SPDX-License-Identifier: Apache-2.0
// Last values of unreliable topics. Every member keeps the newest event of each key that it has published
// or received. A late subscriber collects them from the other members.
#pragma once

#include "overlay/request/direct_outbox.hpp"
#include "overlay/request/last_value_store.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/wire/request_messages.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace boato {

class LastValueService {
 public:
  explicit LastValueService(PeerCore& core) : core_{core}, outbox_{core} {}

  // The topic must be ready. Returns the number of the query.
  std::uint64_t collect(Time now, TopicTag topic);
  // Whether every member has answered, is unreachable, or has had enough time.
  [[nodiscard]] bool collected(std::uint64_t query) const { return !queries_.contains(query); }
  // Whether values may be missing: members have evicted some, or were not asked, or did not answer in time.
  // Call it once, when the query is collected.
  [[nodiscard]] bool take_incomplete(std::uint64_t query, TopicTag topic) {
    return incomplete_.erase(query) > 0 || store_.has_evicted(topic);
  }
  [[nodiscard]] std::vector<LastValueStore::Values> values(TopicTag topic);

  // For the service `last_values`. False: the message is malformed or of an unknown kind.
  bool on_message(const DirectMessage& message);
  // Call it in every loop iteration, and at least ten times a second. True: the core may have effects.
  bool step(Time now);

 private:
  struct Query {
    TopicTag topic;
    Time until{};
    std::map<PeerId, std::optional<LinkedPeer>> awaited{};  // empty until the member is linked and asked
  };

  // Moves new events from the event cache to the store. Publishing and receiving thus do no extra work.
  void harvest();
  // A signed declaration may have replaced an unsigned one.
  void forget_unsigned_if_signed(TopicTag topic);
  void on_value(const PeerId& from, std::uint64_t query, Bytes batch);
  void advance(std::uint64_t number, Query& query);

  PeerCore& core_;
  DirectOutbox outbox_;
  LastValueStore store_;
  std::map<std::uint64_t, Query> queries_;
  std::set<std::uint64_t> incomplete_;
  std::uint64_t last_query_ = 0;
  CacheId harvested_;
  Time harvest_at_{}, sweep_at_{};
  bool answering_ = false;
};

}  // namespace boato
