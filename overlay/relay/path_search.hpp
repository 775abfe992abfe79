// SPDX-License-Identifier: Apache-2.0
// Finds relays that lead to a peer: an expanding ring search over direct links. Every query is answered, with
// a path or with the number of relays that it reached. A search goes deeper only while that number grows and
// stays small, so its cost does not depend on the size of the overlay.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/relay/circuit_switch.hpp"
#include "overlay/relay/search_budget.hpp"

#include <optional>
#include <vector>

namespace boato {

// Searches and dials allow for links with round trips up to this one. A longer sample is probably a pause.
inline constexpr Duration path_rtt_max = std::chrono::milliseconds{2500};

class PathSearch {
 public:
  struct Result {
    PeerId target;
    wire::Path path;  // empty: none was found
  };

  PathSearch(RelayContext& context, const CircuitSwitch& circuits, Rng rng)
      : context_{context}, circuits_{circuits}, rng_{rng} {}

  // One Result follows. A path through `avoid` is taken only if no other is near.
  void start(Time now, const PeerId& target, const PeerId& avoid, SearchEffort effort);
  // A search that has run out of time counts as failed. One whose target is linked now gets its refund.
  void cancel(Time now, const PeerId& target, bool is_linked = false);
  [[nodiscard]] std::optional<Result> next_result();
  void expect_relays() { budget_.expect_relays(); }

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
    wire::AskedRelays asked{};
    std::uint32_t visited = 0;
    std::uint32_t queries = 0;  // sent so far, here and by other relays
    Time until{};
    // Of an own search:
    PeerId avoid{};
    SearchEffort effort = SearchEffort::normal;
    wire::Path fallback{};
    std::uint32_t visited_before = 0;  // in the previous round
    std::int64_t charged = 0;          // to the budget
    bool minimal = false;              // it began without budget, and has only one small round
    bool left_out = false;             // the first round did not ask all linked relays
  };
  struct Seen {
    std::uint64_t id = 0;
    std::uint8_t depth = 0;
  };

  [[nodiscard]] std::vector<const LinkInfo*> relays_for(const Query& query);
  void ask(Time now, Query query, std::size_t fan_out);
  void on_round_failed(Time now, Query query);
  [[nodiscard]] static bool expands(const Query& query);
  [[nodiscard]] bool turns_thorough(Time now, const Query& query) const;
  void send_answer(LinkId asker, wire::PathAnswer answer);
  void set_charge(Time now, Query& query, std::int64_t queries);
  void finish(Time now, Query query, const wire::Path& path);
  [[nodiscard]] Query take(std::vector<Query>::iterator at);
  [[nodiscard]] std::uint8_t note_seen(std::uint64_t query, std::uint8_t depth);
  [[nodiscard]] bool busy() const;
  void end_rounds(Time now);

  RelayContext& context_;
  const CircuitSwitch& circuits_;
  Rng rng_;
  std::vector<Query> queries_;
  std::vector<Seen> seen_;  // a ring
  std::size_t seen_next_ = 0;
  std::vector<Result> results_;
  SearchBudget budget_;
  RateLimit forwards_{std::chrono::seconds{2}};
  Time deadline_ = never;
};

}  // namespace boato
