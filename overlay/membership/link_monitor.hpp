// SPDX-License-Identifier: Apache-2.0
// Runs the keep-alives and indirect probes that Liveness schedules, and probes peers for others. It decides
// whether the peer of a cut link is dead. Keep-alives also show whether both ends count each other as
// neighbours.
#pragma once

#include "overlay/membership/partition_healer.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace boato {

class LinkMonitor {
 public:
  LinkMonitor(MembershipContext& context, Liveness& liveness, ActiveView& active, NeighbourFinder& finder,
              EdgeManager& edges, PartitionHealer& healer)
      : context_{context},
        liveness_{liveness},
        active_{active},
        finder_{finder},
        edges_{edges},
        healer_{healer} {}

  void on(Time now, const LinkInfo& from, const wire::Ping& m, Effects& fx);
  Duration on(Time now, const LinkInfo& from, const wire::Pong& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Probe& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::ProbeResult& m);

  // A cut link may be only a broken connection. This peer and its helpers dial again before the peer counts
  // as dead.
  void suspect(Time now, const LinkInfo& cut, Effects& fx);
  // The token 0 answers no PING.
  void send_pong(LinkId to, std::uint32_t token, Effects& fx) const;
  void confirm_alive(const PeerId& peer, Effects& fx);
  void declare_dead(Time now, const PeerId& peer);
  [[nodiscard]] std::span<const PeerId> deaths() const { return deaths_; }
  void clear_deaths() { deaths_.clear(); }
  [[nodiscard]] CloseReason local_close_reason(LinkId link, CloseReason why) const;

  // Events arrive on a link that may have been idle.
  void on_work(Time now, const LinkInfo& link) {
    if (now - link.last_work >= context_.config.quiet_after) liveness_.on_work(link.id);
  }
  void on_link_down(LinkId link);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  // A call of on_deadline() after this time shows that this peer is slow, and makes it slower to accuse
  // others.
  void expect_wakeup(Time at) { expected_wakeup_ = at; }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  // Afterwards the monitor still answers pings, but it changes no edge.
  void stop();

  void check_invariants() const;

 private:
  static constexpr std::size_t helpers_max = 4;
  using Helpers = wire::List<LinkId, helpers_max>;

  // An open question whether a peer is alive.
  struct Probe {
    PeerId target;
    LinkId requester{};            // Zero if this peer suspects the target itself.
    std::uint32_t token = 0;       // The token in PROBE and PROBE_RESULT.
    std::uint32_t ping_token = 0;  // Zero unless the target is linked and was pinged.
    Time deadline{};
    Time earliest_verdict{};  // The deadline moves up to this time once all attempts have failed.
    bool dialling = false;    // This peer's own dial has not failed yet.
    Helpers helpers{};        // These neighbours have not answered yet.

    [[nodiscard]] bool own() const { return requester == LinkId{}; }
    void shorten_if_hopeless(Time now);
  };

  void run_liveness(Time now, Effects& fx);
  void expire_probes(Time now, Effects& fx);
  void answer_requesters(const PeerId& target, bool alive, Effects& fx);
  Helpers request_probes(const LinkInfo& target, std::uint32_t token, Effects& fx);
  [[nodiscard]] std::uint32_t roles_of(LinkId link) const;
  void compare_roles(Time now, const LinkInfo& from, std::uint32_t their_degree, std::uint32_t roles,
                     Effects& fx);

  MembershipContext& context_;
  Liveness& liveness_;
  ActiveView& active_;
  NeighbourFinder& finder_;
  EdgeManager& edges_;
  PartitionHealer& healer_;
  std::vector<Probe> probes_;
  std::vector<PeerId> deaths_;
  std::vector<LivenessStep> steps_;  // Reused to avoid allocations.
  Time expected_wakeup_ = never;
  bool stopped_ = false;
};

}  // namespace boato
