// SPDX-License-Identifier: Apache-2.0
// Finds the responders of one request topic without joining the topic.
//
// A round refreshes the directory record from the neighbours, and queries the record's contacts. Each answer
// lists that peer's responders and the topic's members, which are queried in turn. A round is complete when
// every such peer has answered or cannot be dialled. It then covers each responder that was ready before it
// began.
#pragma once

#include "overlay/request/direct_outbox.hpp"
#include "overlay/wire/precedence.hpp"
#include "overlay/wire/request_messages.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

struct ResponderRef {
  LinkedPeer peer;
  std::uint64_t id = 0;
  auto operator<=>(const ResponderRef&) const = default;
};

class ResponderSurvey {
 public:
  struct Match {
    ResponderRef responder;
    std::string_view group;  // valid until the survey changes
    bool other_site = false;
  };

  ResponderSurvey(Time now, PeerCore& core, DirectOutbox& outbox, std::string topic);

  // Returns the number of the new round.
  std::uint64_t begin_round(Time now);
  // Begins a round if the last one is old, so that new responders get their share.
  void refresh(Time now);
  [[nodiscard]] bool complete(std::uint64_t round) const { return completed_ >= round; }
  // A round may have completed while a dial was still open. Later rounds then wait for such dials. Returns
  // false if there is none.
  bool await_open_dials();
  [[nodiscard]] bool running() const { return completed_ < round_; }
  // False during the first moments. The first peer to answer would otherwise get every guest's request.
  [[nodiscard]] bool may_choose(Time now) const { return completed_ > 0 || now >= choose_from_; }
  // It leaves out the peers that may not subscribe to the name.
  [[nodiscard]] std::vector<Match> matching(Time now, std::string_view name) const;
  [[nodiscard]] TopicTag tag() const { return tag_; }

  void on(Time now, const LinkedPeer& from, const wire::ResponderList& list, Bytes body);
  // True if matching(), complete() or may_choose() may have changed.
  bool step(Time now);
  [[nodiscard]] Time next_deadline() const { return due_; }

 private:
  struct Offer {
    std::uint64_t id = 0;
    std::string pattern, group;
  };
  struct Candidate {
    std::vector<std::byte> statement;  // its roster entry, for dialling
    wire::Precedence version{};
    bool contact = false;     // in the directory record
    bool listed = false;      // in the roster with `roster_digest_`
    std::uint64_t named = 0;  // the last round in which an answer named it
    std::uint64_t asked = 0;  // the round of the open query or dial; 0: none
    std::uint64_t done = 0;   // the last round that no longer waits for it
    bool dialling = false;
    bool unreachable = false;  // its last dial failed
    Time asked_at{}, dialled_at{}, used_at{};
    LinkedPeer link;  // of the query and the offers
    std::vector<Offer> offers;
  };

  Candidate* learn(Bytes statement);
  void read_directory(Time now);
  // Queries or dials the candidate. True while a round waits for it.
  bool advance(Time now, const PeerId& id, Candidate& candidate);
  void dial(Time now, const PeerId& id, Candidate& candidate, std::uint64_t round);

  PeerCore& core_;
  DirectOutbox& outbox_;
  const std::string topic_;
  const Time choose_from_;
  TopicTag tag_;
  std::map<PeerId, Candidate> candidates_;
  std::uint64_t round_ = 0, completed_ = 0;
  std::uint64_t looking_up_ = 0, looked_up_ = 0;  // rounds; `looking_up_` is 0 without an open lookup
  std::uint64_t roster_digest_ = 0;
  Time round_at_{}, looking_up_since_{}, due_ = never;
  bool changed_ = false, choosing_ = false;
};

}  // namespace boato
