// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_fetcher.hpp"

#include <algorithm>

namespace boato {
namespace {

// Joining a large topic waits for round trips, and each interval receives its next pages in one round trip.
// More than four intervals are used only if their pages stay below the backlog at which the contact refuses.
std::uint64_t parallel_join_fetches(std::uint64_t members, std::size_t page_bytes,
                                    const RosterConfig& config) {
  constexpr std::uint64_t entries_per_answer = wire::roster_pages_max * wire::roster_statements_max;
  if (members <= entries_per_answer) return 1;
  const std::uint64_t answers_in_backlog =
      config.backlog_max / (wire::roster_pages_max * std::max<std::size_t>(page_bytes, 1));
  return std::clamp<std::uint64_t>(std::min(members / entries_per_answer, answers_in_backlog) + 1, 4, 8);
}

}  // namespace

void RosterFetcher::fetch_for_join(Time now, LinkId link, const wire::RosterWelcome& welcome,
                                   std::size_t page_bytes, Effects& fx) {
  if (welcome.upto == 0) return;
  const std::uint64_t parts = parallel_join_fetches(welcome.members, page_bytes, ctx_.config);
  const std::uint64_t step = (0 - welcome.upto) / parts;  // The ring ends at 2^64.
  for (std::uint64_t i = 0; i < parts; ++i) {
    const std::uint64_t lo = welcome.upto + i * step;
    start(now, {lo, i + 1 == parts ? 0 : lo + step}, link, true, fx);
  }
}

void RosterFetcher::fetch_all(Time now, LinkId link, Effects& fx) {
  constexpr Interval whole_ring;
  if (std::ranges::find(fetches_, whole_ring, &Fetch::rest) == fetches_.end())
    start(now, whole_ring, link, false, fx);
}

bool RosterFetcher::fetching_for_join() const { return std::ranges::any_of(fetches_, &Fetch::for_join); }

void RosterFetcher::start(Time now, Interval interval, LinkId link, bool for_join, Effects& fx) {
  if (interval.empty() || fetches_.size() >= ctx_.config.fetches_max) return;
  fetches_.push_back({interval, link, {}, 0, for_join});
  request(now, fetches_.back(), fx);
}

void RosterFetcher::request(Time now, Fetch& fetch, Effects& fx) {
  fetch.pages_expected = wire::roster_pages_max;
  fetch.timeout = now + ctx_.config.answer_after;
  fx.send(fetch.link, Flow::control,
          wire::RosterFetch{ctx_.tag, fetch.rest.lo, fetch.rest.hi, wire::roster_pages_max});
}

// A page advances a fetch only if it begins where the last one ended and stays within the requested interval.
bool RosterFetcher::on_page(Time now, LinkId from, Interval covered, Effects& fx) {
  if (covered.empty()) return false;
  const auto fetch = std::ranges::find_if(
      fetches_, [&](const Fetch& f) { return f.link == from && f.rest.lo == covered.lo; });
  if (fetch == fetches_.end()) return false;
  if (covered.hi == fetch->rest.hi) {
    fetches_.erase(fetch);
    return true;
  }
  if (covered.hi == 0 || (fetch->rest.hi != 0 && covered.hi > fetch->rest.hi)) return false;
  fetch->rest.lo = covered.hi;
  fetch->timeout = now + ctx_.config.answer_after;
  if (--fetch->pages_expected == 0) request(now, *fetch, fx);
  return false;
}

RosterFetcher::Failover RosterFetcher::fail_over(Time now, LinkId lost, Effects& fx) {
  const bool timeouts = lost == LinkId{};
  Failover result;
  for (std::size_t i = fetches_.size(); i-- > 0;) {
    Fetch& fetch = fetches_[i];
    if (timeouts ? now < fetch.timeout : fetch.link != lost) continue;
    const LinkId other = fetch.for_join ? ctx_.random_member_link(fetch.link) : LinkId{};
    if (other != LinkId{}) {
      fetch.link = result.moved_to = other;
      request(now, fetch, fx);
    } else if (fetch.for_join && timeouts && ctx_.links.find(fetch.link)) {
      request(now, fetch, fx);  // The member is slow, but no other one is linked.
    } else {
      result.join_failed |= fetch.for_join;
      fetches_.erase(fetches_.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  if (result.join_failed) std::erase_if(fetches_, [](const Fetch& f) { return f.for_join; });
  return result;
}

Time RosterFetcher::next_deadline() const {
  Time at = never;
  for (const Fetch& fetch : fetches_) at = std::min(at, fetch.timeout);
  return at;
}

void RosterFetcher::check_invariants() const { BOATO_CHECK(fetches_.size() <= ctx_.config.fetches_max); }

}  // namespace boato
