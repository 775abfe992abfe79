// SPDX-License-Identifier: Apache-2.0
// Asks the neighbours about a topic name before this peer creates the topic. A record that is still on its
// way through gossip would otherwise get a competitor.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/directory/lookup_state.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class NameLookup {
 public:
  explicit NameLookup(PeerContext& peer) : peer_{peer} {}

  // Starts a lookup unless one is running, and forgets it once it has ended. It ends when every neighbour has
  // answered and the named records have arrived. After CoreConfig::name_lookup_within, a majority is enough.
  // A guest has no directory of its own, so it stays pending while it has no link.
  [[nodiscard]] LookupState poll(Time now, std::string_view name);
  // A guest or a leaf has no other source, so a node asks its own neighbours before it denies a name to one.
  [[nodiscard]] bool may_answer(Time now, std::string_view name);
  void on(Time now, const LinkInfo& from, const wire::NameQuery& message);
  // Answers the guests whose questions may_answer() has held up.
  void finish_step(Time now);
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
    std::size_t answers = 0;
    std::size_t blind_answers = 0;     // of those, the ones from guests and from peers that are out of touch
    bool is_blind = false;             // This peer is out of touch.
    bool has_admitted_answer = false;  // An admitted storage node has answered.
  };

  [[nodiscard]] Lookup start(Time now, std::string_view name);

  void answer(LinkId to, std::uint32_t token, std::string_view name);
  [[nodiscard]] LookupState poll_parent(Time now, std::string_view name);
  [[nodiscard]] bool awaits_answers(Time now, const Lookup& lookup) const;

  PeerContext& peer_;
  std::map<std::string, Lookup, std::less<>> lookups_;
  std::map<std::string, std::vector<std::pair<LinkId, std::uint32_t>>> questions_;  // with their tokens
  std::uint32_t last_token_ = 0;
};

}  // namespace boato
