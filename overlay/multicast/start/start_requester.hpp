// SPDX-License-Identifier: Apache-2.0
// Obtains the start positions of a new subscription. Each attempt takes the first step that is possible:
//   1. Ask a replica, if the subscription wants history and the topic has replicas.
//   2. Ask a linked receiver. One that is new itself declines, and another one is asked.
//   3. Dial a receiver.
//   4. Ask the members that only publish, each for its own stream.
//   5. Wait briefly and begin again, because members that are all new may not have met the others yet.
//   6. Start with the positions that are known. All other streams must be delivered from their first event.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/start/start_positions.hpp"
#include "overlay/multicast/start/start_server.hpp"
#include "overlay/multicast/tree/warm_links.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace boato {

class StartRequester {
 public:
  StartRequester(const MulticastContext& context, Participation& participation, Rng& rng,
                 const WarmLinks& receivers, StartServer& server, StartPositions& positions)
      : context_{context},
        participation_{participation},
        rng_{rng},
        receivers_{receivers},
        server_{server},
        positions_{positions} {}

  // Begins to receive, and makes one attempt. `preferred` is the member to ask first.
  void request(Time now, std::optional<LinkId> preferred, Effects& fx);
  // Starts with the positions that are known.
  void finish(Time now);
  void cancel() { retry_at_ = never; }
  [[nodiscard]] bool awaits(LinkId link) const { return participation_.starting() && asked_ == link; }

  // Calls start_at(StartPositions::Start) for each start position that is applied, the owed ones first.
  template <class StartAt>
  void on(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx, StartAt&& start_at) {
    if (!accept(now, from, tell, fx)) return;
    HaveReader reader{tell.streams};
    std::vector<StartPositions::Start> starts;
    for (HaveEntry entry; reader.next(entry);)
      if (const auto start = positions_.apply(now, from.id, entry)) starts.push_back(*start);
    std::ranges::stable_partition(starts, &StartPositions::Start::is_owed);
    for (const StartPositions::Start& start : starts) start_at(start);
    if (!tell.more) finish(now);
  }
  // The peer cannot supply start positions: it is new itself, receives no events, or is unreachable.
  void on_declined(Time now, const PeerId& peer);
  void on_link_up(const LinkInfo& link, Effects& fx) const;
  void on_link_down(Time now, LinkId link);

  [[nodiscard]] Time next_deadline() const { return retry_at_; }
  void on_deadline(Time now, Effects& fx);

 private:
  // The steps of an attempt. Each returns false if it is not possible, and otherwise sets the next deadline.
  [[nodiscard]] bool ask_replica(Time now, Effects& fx);
  [[nodiscard]] bool ask_receiver(Time now, std::optional<LinkId> preferred, Effects& fx);
  [[nodiscard]] bool dial_receiver(Time now, Effects& fx);
  [[nodiscard]] bool ask_publishers(Time now, Effects& fx);
  [[nodiscard]] bool wait_for_others(Time now);

  [[nodiscard]] Duration answer_timeout(LinkId link);
  [[nodiscard]] std::optional<LinkId> pick_receiver();
  [[nodiscard]] bool has_declined(const PeerId& peer) const;
  void send_request(LinkId to, Effects& fx) const;
  [[nodiscard]] bool accept(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx);

  const MulticastContext& context_;
  Participation& participation_;
  Rng& rng_;
  const WarmLinks& receivers_;
  StartServer& server_;
  StartPositions& positions_;
  std::optional<LinkId> asked_;  // Only this link may supply the positions of other publishers' streams.
  std::vector<PeerId> declined_;
  bool publishers_asked_ = false;
  std::size_t publishers_awaited_ = 0;
  Time retry_at_ = never;
};

}  // namespace boato
