// SPDX-License-Identifier: Apache-2.0
// Asks the neighbours about a topic name before this peer creates the topic. A record that is still on its
// way through gossip would otherwise get a competitor.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/directory/lookup_state.hpp"
#include "overlay/core/directory/stopped_nodes.hpp"
#include "overlay/fleet/vote_book.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class NameLookup {
 public:
  NameLookup(PeerContext& peer, const VoteBook& votes) : peer_{peer}, votes_{votes} {}

  // Starts a lookup unless one is running, and forgets it once it has ended. It ends when every neighbour has
  // answered and the named records have arrived. After CoreConfig::name_lookup_within, a majority is enough.
  // A guest has no directory of its own, so it stays pending while it has no link.
  // Answers to questions from before `since` do not count, because the name may have been created since.
  [[nodiscard]] LookupState poll(Time now, std::string_view name, Time since);

  // From a guest or a leaf.
  struct Question {
    LinkId link;
    Time arrived{};
    std::uint32_t token = 0;
  };
  // Such a peer has no other source, so a node asks its own neighbours before it denies a name to one. This
  // removes and returns the questions that it may answer now. The oldest question comes first.
  [[nodiscard]] std::vector<Question> take_answerable(Time now, std::string_view name,
                                                      std::vector<Question>& questions);
  void on(Time now, const LinkInfo& from, const wire::NameQuery& message);
  // Answers the guests whose questions have waited for a lookup.
  void finish_step(Time now);
  void on(Time now, const LinkInfo& from, const wire::NameAnswer& message);
  void on(Time now, const LinkInfo& from, const wire::NameUndecided& message);
  // A push with a genesis counts as the record's arrival, whether or not the directory has accepted it.
  void on_push(TopicTag tag, Bytes statements);
  // Forgets the lookups that nobody polls any more.
  void expire(Time now);
  [[nodiscard]] StoppedNodes& stopped_nodes() { return stopped_nodes_; }

 private:
  struct Outcome {
    LookupState state = LookupState::pending;
    Time holds_since{};  // The answer is valid for the callers that had begun by then.
  };
  struct Lookup {
    Time began{}, until{};
    std::uint32_t token = 0;
    std::vector<LinkId> unanswered{};
    std::vector<TopicTag> records{};  // that the answers have named
    std::vector<TopicTag> missing{};  // of those, the ones that this peer has never received
    std::vector<PeerId> answered{};
    std::size_t blind_answers = 0;     // of those, the ones from guests and from peers that are out of touch
    bool is_blind = false;             // This peer is out of touch.
    bool has_admitted_answer = false;  // An admitted storage node has answered.
    bool has_dialled = false;          // It has waited for the hosts of stopped nodes.
    bool has_open_vote = false;        // A peer has sent NAME_UNDECIDED.
    // A lookup that has ended, but was too old for one of its callers. The others may use it.
    std::optional<Outcome> earlier{};
  };

  [[nodiscard]] Lookup start(Time now, std::string_view name);

  void answer(LinkId to, std::uint32_t token, std::string_view name);
  [[nodiscard]] LookupState poll_parent(Time now, std::string_view name, Time since);
  [[nodiscard]] Outcome poll_neighbours(Time now, std::string_view name, Time since);
  [[nodiscard]] Outcome advance(Time now, std::string_view name);
  [[nodiscard]] bool needs_admitted_witness();
  [[nodiscard]] bool awaits_answers(Time now, const Lookup& lookup) const;
  [[nodiscard]] bool is_undecided(std::string_view name, const Lookup& lookup) const;

  PeerContext& peer_;
  const VoteBook& votes_;
  StoppedNodes stopped_nodes_{peer_};
  std::map<std::string, Lookup, std::less<>> lookups_;
  std::map<std::string, std::vector<Question>> questions_;
  std::uint32_t last_token_ = 0;
  bool is_newcomer_ = false;  // It knew no topic at a lookup, and no admitted node has answered since.
};

}  // namespace boato
