// SPDX-License-Identifier: Apache-2.0
// Sends this peer's requests to responders and collects the replies.
//
// A request for one reply goes to the responder with the fewest open requests of this peer. A request for
// more goes to every responder without a group, and to one of each group. If a responder declines or its link
// ends, another one gets the request: at least once.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/core/inspect/tight_limits.hpp"
#include "overlay/request/responder_survey.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace boato {

struct OutgoingRequest {
  static constexpr std::size_t all = SIZE_MAX;

  std::uint64_t id = 0;  // unique in this incarnation
  std::string name;
  std::vector<std::byte> batch;  // see unsigned_event.hpp
  std::size_t replies = 1;
  Duration within{};
  std::optional<PeerId> to{};  // only responders at this peer
};

// A reply, the end of the request, or both.
struct RequestProgress {
  std::uint64_t request = 0;
  EventRef reply{};  // one valid event
  std::optional<Result<void>> end{};
};

class Requester {
 public:
  // Beyond these limits a request ends with would_block.
  static constexpr std::size_t open_max = 65536, open_bytes_max = std::size_t{64} << 20;

  Requester(PeerCore& core, DirectOutbox& outbox, std::size_t payload_max, Rng rng)
      : core_{core}, outbox_{outbox}, payload_max_{payload_max}, turn_{rng.next()} {}

  void start(Time now, OutgoingRequest request);
  void on(Time now, const LinkedPeer& from, TopicTag topic, const wire::ResponderList& list, Bytes body);
  // A reply counts even if its link has ended since: a responder may exit right after it has replied.
  void on(Time now, const PeerId& from, const wire::Reply& reply, const EventRef& body);
  void step(Time now);
  [[nodiscard]] Time next_deadline() const;
  [[nodiscard]] std::vector<RequestProgress> take_progress() { return std::exchange(progress_, {}); }
  void check_limits(TightLimits& limits) const;

 private:
  struct Attempt {
    ResponderRef responder;
    std::string group;
  };
  struct Topic {
    ResponderSurvey survey;
    std::size_t open = 0;
    Time used_at{};
  };
  struct Open {
    OutgoingRequest request;
    Topic* topic = nullptr;
    Time deadline{}, probe_at = never, resume_at = never, timer = never;
    std::uint64_t round = 0;  // of the survey, which must be complete before the request gives up; 0: none
    std::vector<Attempt> attempts{};
    std::vector<std::pair<PeerId, std::uint64_t>> excluded{};  // responders that have had their say
    std::vector<ResponderRef> busy{};                          // until `resume_at`
    std::vector<std::string> served_groups{};
    std::size_t answers = 0;
    std::optional<Error> failure{};
    bool awaits_dials = false;
  };

  void begin_round(Time now, Open& open);
  // Sends the request where it is still needed, and ends it if nothing more can come.
  void advance(Time now, Open& open);
  void send_to_responders(Time now, Open& open);
  [[nodiscard]] static bool is_eligible(const Open& open, const ResponderSurvey::Match& match);
  void release(const ResponderRef& responder);
  void on_answer(Open& open, const Attempt& attempt, wire::RequestOutcome outcome, const EventRef& body);
  void retry_after_link_loss(Time now);
  void on_timer(Time now, Open& open);
  void finish(Open& open, Result<void> result);
  [[nodiscard]] Result<void> result_when_exhausted(Time now, const Open& open) const;
  [[nodiscard]] static Error timeout_error(const Open& open);

  PeerCore& core_;
  DirectOutbox& outbox_;
  const std::size_t payload_max_;
  std::uint64_t turn_;  // breaks ties between equally loaded responders
  std::map<std::string, Topic, std::less<>> topics_;
  std::set<std::string, std::less<>> surveying_;
  std::map<std::uint64_t, Open> open_;
  std::size_t open_bytes_ = 0;
  std::set<std::uint64_t> waiting_;  // the requests that a survey may advance
  std::set<std::pair<Time, std::uint64_t>> timers_;
  std::map<ResponderRef, std::size_t> load_;
  std::vector<RequestProgress> progress_;
  Time sweep_at_{};
};

}  // namespace boato
