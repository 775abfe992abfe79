// SPDX-License-Identifier: Apache-2.0
// Asks the neighbours about a topic name before this peer creates the topic. A record that is still on its
// way through gossip would otherwise get a competitor.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class NameLookup {
 public:
  explicit NameLookup(PeerContext& peer) : peer_{peer} {}

  // Starts a lookup unless one is running. Returns true, once, when every neighbour has answered and their
  // records have arrived, or after CoreConfig::name_lookup_within. A guest has no other way to learn of
  // removed topics, so it waits for at least one answer. It asks again until the named records have arrived.
  [[nodiscard]] bool poll(Time now, std::string_view name);
  void on(const LinkInfo& from, const wire::NameQuery& message);
  void on(Time now, const LinkInfo& from, const wire::NameAnswer& message);
  // A push with a genesis counts as the record's arrival, whether or not the directory has accepted it.
  void on_push(TopicTag tag, Bytes statements);
  // Forgets the lookups that nobody polls any more.
  void expire(Time now);

 private:
  struct Lookup {
    Time until{};
    std::uint32_t token = 0;
    std::vector<LinkId> unanswered{};
    std::vector<TopicTag> records{};  // that the answers have named
    std::vector<TopicTag> missing{};  // of those, the ones that this peer has never received
    bool is_answered = false;
  };

  [[nodiscard]] Lookup start(Time now, std::string_view name);

  PeerContext& peer_;
  std::map<std::string, Lookup, std::less<>> lookups_;
  std::uint32_t last_token_ = 0;
};

}  // namespace boato
