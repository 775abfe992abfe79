// SPDX-License-Identifier: Apache-2.0
// Fetches intervals of another member's roster, page by page. A join needs all of its fetches, so they are
// retried. A fetch that a comparison started is dropped when it fails: the next comparison starts another.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace boato {

class RosterFetcher {
 public:
  // What a lost link or a timeout means for the join.
  struct Failover {
    LinkId moved_to;           // A fetch of the join continues on this link.
    bool join_failed = false;  // No member is left to fetch from. All fetches of the join have been dropped.
  };

  explicit RosterFetcher(const RosterContext& ctx) : ctx_{ctx} {}

  // Fetches the entries that did not fit into a welcome, whose body had `page_bytes`.
  void fetch_for_join(Time now, LinkId link, const wire::RosterWelcome& welcome, std::size_t page_bytes,
                      Effects& fx);
  // Fetches the whole roster, unless such a fetch is still waiting for its first page.
  void fetch_all(Time now, LinkId link, Effects& fx);
  [[nodiscard]] bool fetching_for_join() const;
  void clear() { fetches_.clear(); }

  // Returns true if the page completes a fetch.
  [[nodiscard]] bool on_page(Time now, LinkId from, Interval covered, Effects& fx);
  [[nodiscard]] Failover on_link_down(Time now, LinkId link, Effects& fx) { return fail_over(now, link, fx); }
  [[nodiscard]] Failover on_deadline(Time now, Effects& fx) { return fail_over(now, LinkId{}, fx); }
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  struct Fetch {
    Interval rest;  // The interval shrinks as pages arrive.
    LinkId link;
    Time timeout{};
    std::uint8_t pages_expected = 0;  // The last request is answered after this many more pages.
    bool for_join = false;
  };

  void start(Time now, Interval interval, LinkId link, bool for_join, Effects& fx);
  void request(Time now, Fetch& fetch, Effects& fx);
  // Handles the fetches on the link `lost`. For LinkId{} it handles those that have timed out.
  [[nodiscard]] Failover fail_over(Time now, LinkId lost, Effects& fx);

  const RosterContext& ctx_;
  std::vector<Fetch> fetches_;
};

}  // namespace boato
