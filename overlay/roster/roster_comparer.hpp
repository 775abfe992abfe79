// SPDX-License-Identifier: Apache-2.0
// Answers one message of a roster comparison. A comparison begins with a digest. If the digests differ, both
// sides exchange ranges (base/ranges.hpp) until they know which entries differ, and then they send those
// entries. A side that has far fewer members fetches the whole roster instead.
// The messages carry all state of a comparison, so the class has none and is constructed for each message.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_fetcher.hpp"
#include "overlay/roster/roster_page_server.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstdint>

namespace boato {

class RosterComparer {
 public:
  RosterComparer(const RosterContext& ctx, ComparisonScheduler& scheduler, RosterPageServer& server,
                 RosterFetcher& fetcher)
      : ctx_{ctx}, scheduler_{scheduler}, server_{server}, fetcher_{fetcher} {}

  void on_ranges(Time now, const LinkInfo& from, const wire::RosterRanges& m, Effects& fx);

 private:
  void open_comparison(Time now, const LinkInfo& from, std::uint64_t their_members, Effects& fx);
  void continue_comparison(Time now, const LinkInfo& from, Bytes ranges, Effects& fx);

  const RosterContext& ctx_;
  ComparisonScheduler& scheduler_;
  RosterPageServer& server_;
  RosterFetcher& fetcher_;
};

}  // namespace boato
