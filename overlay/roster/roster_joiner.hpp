// SPDX-License-Identifier: Apache-2.0
// Both sides of a join. A newcomer asks one contact after another until one sends a welcome, and then it
// fetches the rest of that contact's roster. It is ready when the fetch is complete. If no contact answers in
// time, it becomes ready alone and keeps asking.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/join_contacts.hpp"
#include "overlay/roster/local_member.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_fetcher.hpp"
#include "overlay/roster/roster_reaper.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

class RosterJoiner {
 public:
  RosterJoiner(const RosterContext& ctx, LocalMember& local, ComparisonScheduler& scheduler,
               RosterFetcher& fetcher, RosterReaper& reaper, const Cohort& cohort)
      : ctx_{ctx},
        local_{local},
        scheduler_{scheduler},
        fetcher_{fetcher},
        reaper_{reaper},
        cohort_{cohort},
        contacts_{ctx, cohort} {}

  // The own entry is set already. Without a contact, this peer waits for one if `expects_contact` is true.
  void start(Time now, std::span<const Bytes> contacts, bool expects_contact, Effects& fx);
  // Ends the join without a contact, because the roster was set directly.
  void skip(Time now, Effects& fx);
  void leave(Time now, Effects& fx);

  // The directory lists `contact`, and this peer is still joining.
  void on_contact(Time now, const RecordRef& contact, Effects& fx);
  // A peer that is ready also takes a late answer, because it may name members that hold events.
  [[nodiscard]] bool expects_welcome(const PeerId& from) const {
    return ctx_.status.ready() ? contacts_.contains(from) : contacts_.asked(from);
  }
  // These three methods are called after the body of the message has been merged.
  void on_join(const LinkInfo& from, bool is_of_cohort, Effects& fx);
  void on_welcome(Time now, const LinkInfo& from, const wire::RosterWelcome& m, std::size_t body_bytes,
                  Effects& fx);
  void on_page(Time now, const LinkInfo& from, const wire::RosterPage& m, Effects& fx);
  // Welcomes the newcomers that need wait no longer. Call it after the roster has changed.
  void welcome_waiting(Effects& fx);

  void on_link_up(Time now, const PeerId& peer, Effects& fx);
  void on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  [[nodiscard]] bool welcomed() const { return source_ != LinkId{}; }
  [[nodiscard]] bool seeking_welcome() const { return ctx_.status.joining() && !welcomed(); }
  [[nodiscard]] bool would_miss_members(const LinkInfo& joiner) const;
  void try_contacts(Time now, Effects& fx);
  void extend_wait(Time now);
  void look_for_contact(Time now, Effects& fx);
  void on_failover(Time now, RosterFetcher::Failover failover, Effects& fx);
  void finish_if_fetched(Time now, Effects& fx);
  // `welcomed_by` is LinkId{} if this peer goes on alone.
  void become_ready(Time now, LinkId welcomed_by, Effects& fx);
  void send_welcome(LinkId to, std::span<const RingMember> members, Effects& fx);

  const RosterContext& ctx_;
  LocalMember& local_;
  ComparisonScheduler& scheduler_;
  RosterFetcher& fetcher_;
  RosterReaper& reaper_;
  const Cohort& cohort_;
  JoinContacts contacts_;
  std::uint64_t requested_version_ = 0;  // The last join request carried this version of the own entry.
  LinkId source_;                        // After a welcome, the roster is fetched over this link.
  Time alone_at_ = never;                // Without a welcome, this peer goes on alone at this time.
  Time alone_latest_{};                  // Signs of life postpone `alone_at_` up to this time.
  std::vector<LinkId> waiting_joiners_;  // These links still wait for their welcome.
  bool expects_contact_ = false;
};

}  // namespace boato
