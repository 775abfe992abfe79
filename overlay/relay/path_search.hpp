// SPDX-License-Identifier: Apache-2.0
// Finds relays that lead to a peer: an expanding ring search over direct links. Every query is answered, with
// a path or with the number of relays that it reached. A search goes deeper only while that number grows and
// stays small, so its cost does not depend on the size of the overlay.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/relay/circuit_switch.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class PathSearch {
 public:
  enum class Effort : std::uint8_t {
    probe,     // like normal, but after a failure only the linked relays are asked for a while
    normal,    // most relays that accept no connections are left out
    thorough,  // they are asked too, after a normal search has failed
  };
  struct Result {
    PeerId target;
    wire::Path path;  // empty: none was found
  };

  PathSearch(RelayContext& context, const CircuitSwitch& circuits, Rng rng)
      : context_{context}, circuits_{circuits}, rng_{rng} {}

  // One Result follows. A path through `avoid` is taken only if no other is near.
  void start(Time now, const PeerId& target, const PeerId& avoid, Effort effort);
  void cancel(const PeerId& target);
  [[nodiscard]] std::optional<Result> next_result();
  // Relayed links have been needed here, so deep searches may fail more often.
  void expect_relays() { relays_needed_ = true; }

  void on(Time now, const LinkInfo& from, const wire::PathQuery& message);
  void on(Time now, const LinkInfo& from, const wire::PathAnswer& message);
  void on_link_down(Time now, LinkId link);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const { return deadline_; }

 private:
  // One round of an own search, or a query that was forwarded for `asker`.
  struct Query {
    std::uint64_t id = 0;
    PeerId target;
    LinkId asker;  // none: the search is this peer's
    std::uint8_t depth = 0;
    bool thorough = false;
    std::vector<LinkId> awaited{};
    std::uint32_t visited = 0;
    Time until{};
    // Of an own search:
    PeerId avoid{};
    Effort effort = Effort::normal;
    wire::Path fallback{};
    std::uint32_t visited_before = 0;  // in the previous round
    Duration paid{0};
  };
  struct Seen {
    std::uint64_t id = 0;
    std::uint8_t depth = 0;
  };

  void ask(Time now, Query query);
  void on_round_failed(Time now, Query query);
  [[nodiscard]] bool turns_thorough(Time now, Query& query);
  void send_answer(LinkId asker, wire::PathAnswer answer);
  void finish(const Query& query, const wire::Path& path);
  [[nodiscard]] Query take(std::vector<Query>::iterator at);
  [[nodiscard]] std::uint8_t note_seen(const wire::PathQuery& message);
  [[nodiscard]] bool busy() const;
  void end_rounds(Time now);

  RelayContext& context_;
  const CircuitSwitch& circuits_;
  Rng rng_;
  std::vector<Query> queries_;
  std::vector<Seen> seen_;  // a ring
  std::size_t seen_next_ = 0;
  std::vector<Result> results_;
  RateLimit deep_searches_{std::chrono::seconds{20}};
  RateLimit thorough_searches_{std::chrono::seconds{20}};
  RateLimit probes_{Duration{0}};
  RateLimit forwards_{std::chrono::seconds{2}};
  bool relays_needed_ = false;
  Time deadline_ = never;
};

}  // namespace boato
